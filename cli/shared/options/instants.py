"""Click parameter types for times, durations and zones, and the instant that a typed time means."""

from collections.abc import Callable
from datetime import UTC, datetime
from typing import Final

import click

from fivespot.core.errors import InvalidSpec, short_repr_for_message
from fivespot.core.times import typed_time
from fivespot.core.times.instant import format_instant
from fivespot.core.times.local_time import format_local_time
from fivespot.core.times.typed_time import TypedTime
from fivespot.core.times.zones import DEFAULT_ZONE, zone
lazy from fivespot.core.library.fleet import Fleet
lazy from fivespot.core.library.selection import zones_of


class Typed[T](click.ParamType[T]):
    """A click parameter type whose text is parsed by a function of `core/times/typed_time.py`.

    `--help` calls the type `name`. `parse` raises InvalidSpec for an invalid text.
    """

    def __init__(self, name: str, parse: Callable[[str], T]) -> None:
        self.name = name
        self._parse = parse

    def convert(self, value: T | str, param: click.Parameter | None, ctx: click.Context | None) -> T:
        """Read the value, or fail with a usage error."""
        try:
            return self._parse(value) if isinstance(value, str) else value
        except InvalidSpec as error:
            self.fail(f"{short_repr_for_message(value)}: {error.remedy}", param, ctx)


def current_time() -> datetime:
    """Return this computer's time in whole seconds. A cluster may have another: `Connection.now`."""
    return datetime.now(UTC).replace(microsecond=0)


def instant_of(
    typed: TypedTime,
    flag: str,
    fleet: Fleet,
    now: datetime,
    *,
    after: datetime | None = None,
    display_tz: str | None = None,
) -> datetime:
    """Return the instant of a TIME option. If it lacks date or zone, print the instant on standard error.

    Args:
        typed: the value of the option.
        flag: the name of the option, for messages.
        fleet: the time zone of its schedules applies to a time without a zone.
        now: the present, also for a time without a date.
        after: the instant from which a relative time, such as `1h30m` or `friday`, counts; by default now.
        display_tz: the time zone to use if the schedules have none, or several.

    Raises:
        click.BadParameter: the time is ambiguous, or does not exist.
    """
    zones = zones_of(fleet) if typed.needs_zone else set()
    if display_tz and len(zones) != 1:
        zones = {display_tz}
    try:
        at = typed.resolve(now, zones, after=after)
    except InvalidSpec as error:
        raise click.BadParameter(f"{typed.text!r}: {error.remedy}", param_hint=f"'{flag}'") from error
    if typed.lacks_date_or_zone:
        local = typed.zone or zone(min(zones, default=DEFAULT_ZONE))
        click.echo(
            f"{flag} {typed.text} is {format_instant(at)} ({format_local_time(at, local)}, {local})", err=True
        )
    return at


class Zone(click.ParamType[str]):
    """A click parameter type for the name of an IANA time zone that the pinned tzdata has."""

    name = "zone"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Check that the zone exists, or fail with a usage error."""
        try:
            zone(str(value))
        except InvalidSpec as error:
            self.fail(f"{value!r}: {error.remedy}", param, ctx)
        return str(value)


TIME: Final = Typed("time", typed_time.parse_time)
SPAN: Final = Typed("duration", typed_time.parse_span)
SECONDS: Final = Typed("seconds", typed_time.parse_seconds)
ZONE: Final = Zone()
