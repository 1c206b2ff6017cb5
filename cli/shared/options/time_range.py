"""The range of `--from` and `--to`."""

from collections.abc import Callable
from datetime import datetime, timedelta

import click

from fivespot.adapters.options import F, setting
from fivespot.cli.shared.options.instants import TIME, instant_of
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.run import MAX_LENGTH
from fivespot.core.times.instant import format_instant
from fivespot.core.times.typed_time import TypedTime


def range_options(start_help: str, end_help: str) -> Callable[[F], F]:
    """Add `--from` and `--to` to a command, which gets them as `start` and `end`."""
    start = setting("--from", "--start", "start", type=TIME, default="now", help=start_help)
    end = setting("--to", "--for", "end", type=TIME, default="7d", help=end_help)
    return lambda command: start(end(command))


def time_range(
    start: TypedTime, end: TypedTime, fleet: Fleet, now: datetime, display_tz: str | None
) -> tuple[datetime, datetime]:
    """Return the instants of `--from` and `--to`. A range that is empty or too long is a usage error."""
    begin = instant_of(start, "--from", fleet, now, display_tz=display_tz)
    until = instant_of(end, "--to", fleet, now, after=begin, display_tz=display_tz)
    if not timedelta() < until - begin <= MAX_LENGTH:
        how = "after" if until <= begin else f"at most {MAX_LENGTH.days} days (ten years) after"
        raise click.UsageError(f"--to {format_instant(until)} must be {how} --from {format_instant(begin)}")
    return begin, until
