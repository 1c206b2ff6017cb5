"""Click parameter types for instants and spans of time."""

import re
from datetime import datetime, timedelta
from typing import Final

import click

from fivespot.core.errors import InvalidSpec
from fivespot.core.instant import parse_instant
from fivespot.core.zones import zone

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
SPAN: Final = When(instant=False, span=True)
INSTANT_OR_SPAN: Final = When(instant=True, span=True)
ZONE: Final = Zone()
