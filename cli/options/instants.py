"""Click parameter types for instants and spans of time."""

import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Final, TypeVar

import click

from fivespot.cli.output import clock
from fivespot.core import typed_time
from fivespot.core.errors import InvalidSpec, shown
from fivespot.core.instant import format_instant, parse_instant
from fivespot.core.typed_time import TypedTime
from fivespot.core.zones import DEFAULT, zone

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway
    from fivespot.core.fleet import Fleet

T = TypeVar("T")
_SANDBOX_TIME: Final = "fivespot.sandbox_time"

_UNITS: Final = {"s": 1, "m": 60, "h": 3600, "d": 86_400, "w": 604_800}
_SPAN: Final = re.compile(r"\+?([0-9]{1,6})([smhdw])")
_SPAN_HELP: Final = "a number and one of s, m, h, d, w, such as 90s or 7d"


def parse_span(text: str) -> timedelta | None:
    """Return the span that a text such as `7d` names; None if it names none."""
    match = _SPAN.fullmatch(text)
    return timedelta(seconds=int(match.group(1)) * _UNITS[match.group(2)]) if match else None


def _instant(text: str) -> datetime:
    """Return the instant that a text names. ValueError says what is wrong and, if that can be guessed, what to write."""
    try:
        return parse_instant(text)
    except ValueError:
        for missing in ("Z", "T00:00:00Z"):
            try:
                parse_instant(text + missing)
            except ValueError:
                continue
            message = f"the time zone is missing; write {text}{missing} if you mean UTC"
            raise ValueError(message) from None
        raise


class When(click.ParamType[datetime | timedelta]):
    """An RFC 3339 instant, a span of time, or either."""

    def __init__(self, *, instant: bool, span: bool) -> None:
        self._instant, self._span = instant, span
        self.name = "|".join(["instant"] * instant + ["duration"] * span)

    def convert(
        self, value: object, param: click.Parameter | None, ctx: click.Context | None
    ) -> datetime | timedelta:
        """Convert the value, or fail with a usage error."""
        if isinstance(value, datetime | timedelta):
            return value
        if self._span and (span := parse_span(str(value))) is not None:
            return span
        if not self._instant:
            self.fail(f"{value!r} is not a duration; write {_SPAN_HELP}", param, ctx)
        try:
            return _instant(str(value))
        except ValueError as error:
            nor = (
                f"; for a duration, write {_SPAN_HELP}"
                if self._span and str(error).startswith("not ")
                else ""
            )
            self.fail(f"{value!r}: {error}{nor}", param, ctx)


class Typed(click.ParamType[T]):
    """A value that a function of `core/typed_time.py` reads."""

    def __init__(self, name: str, parse: Callable[[str], T]) -> None:
        self.name, self._parse = name, parse

    def convert(self, value: T | str, param: click.Parameter | None, ctx: click.Context | None) -> T:
        """Read the value, or fail with a usage error."""
        try:
            return self._parse(value) if isinstance(value, str) else value
        except InvalidSpec as error:
            self.fail(f"{shown(value)}: {error.remedy}", param, ctx)


def present() -> datetime:
    """Return the present, in whole seconds; after `follow_clock`, that of a sandbox."""
    ctx = click.get_current_context(silent=True)
    of_sandbox: datetime | None = ctx.meta.get(_SANDBOX_TIME) if ctx else None
    return (of_sandbox or datetime.now(UTC)).replace(microsecond=0)


async def follow_clock(gateway: "Gateway") -> None:
    """If the cluster is a sandbox, let `present` return the time that it has now."""
    from fivespot.adapters.kube.client.sandbox_time import sandbox_time  # noqa: PLC0415 - not for --help

    click.get_current_context().meta[_SANDBOX_TIME] = await sandbox_time(gateway)


def instant_of(
    typed: TypedTime,
    flag: str,
    fleet: "Fleet",
    *,
    after: datetime | None = None,
    display_tz: str | None = None,
) -> datetime:
    """Return the instant of a TIME option. If the text lacks the date or the zone, print the instant on standard error.

    Args:
        typed: the value of the option.
        flag: its name.
        fleet: its schedules have the zone of a time without one.
        after: see `TypedTime.resolve`.
        display_tz: counts if the schedules have no zone, or several.

    Raises:
        click.BadParameter: the time is ambiguous, or does not exist.
    """
    from fivespot.core.selection import zones_of  # noqa: PLC0415 - commands without a TIME do not need it

    zones = zones_of(fleet) if typed.needs_zone else set()
    if display_tz and len(zones) != 1:
        zones = {display_tz}
    try:
        at = typed.resolve(present(), zones, after=after)
    except InvalidSpec as error:
        raise click.BadParameter(f"{typed.text!r}: {error.remedy}", param_hint=f"'{flag}'") from error
    if typed.incomplete:
        local = typed.zone or zone(min(zones, default=DEFAULT))
        click.echo(f"{flag} {typed.text} is {format_instant(at)} ({clock(at, local)}, {local})", err=True)
    return at


class Zone(click.ParamType[str]):
    """An IANA zone of the pinned tzdata."""

    name = "zone"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Check that the zone exists, or fail with a usage error."""
        try:
            zone(str(value))
        except InvalidSpec as error:
            self.fail(f"{value!r}: {error.remedy}", param, ctx)
        return str(value)


INSTANT: Final = When(instant=True, span=False)
TIME: Final = Typed("time", typed_time.parse_time)
SPAN: Final = Typed("duration", typed_time.parse_span)
INSTANT_OR_SPAN: Final = When(instant=True, span=True)
SECONDS: Final = Typed("seconds", typed_time.parse_seconds)
ZONE: Final = Zone()
