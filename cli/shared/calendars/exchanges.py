"""Trading calendars from the package exchange_calendars, which the extra `5spot[exchanges]` installs."""

from contextlib import suppress
from datetime import UTC, date, timedelta, tzinfo
from typing import Any

import attrs

from fivespot.adapters.extras import how_to_install
from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.library.intervals import Interval, days
from fivespot.core.times import zones


class NoExchanges(FivespotError):  # noqa: N818 - a fact about the installation
    """The package is not installed."""


@attrs.frozen(kw_only=True)
class ExchangeCalendar:
    """A calendar, its `name` with aliases resolved (`XNYS`), and its `source`: package and version."""

    name: str
    source: str
    calendar: SessionCalendar


def exchange_calendar(
    name: str, first: date, last: date, beside: timedelta = timedelta()
) -> ExchangeCalendar:
    """Return the sessions of an exchange from `first` to `last`, both included.

    `beside` is a margin before and after that range. The result's `sessions` also has the days of the margin,
    as far as the package exchange_calendars has data. A closed day in the margin has an empty entry.

    Raises:
        NoExchanges: the package is not installed.
        InvalidSpec: the package does not know the exchange, or has no data for these years.
    """
    try:
        import exchange_calendars  # type: ignore[import-untyped]  # noqa: PLC0415 - half a second, and an extra
    except ImportError as error:
        raise NoExchanges(
            f"calendars of exchanges need the package exchange_calendars; {how_to_install('exchanges')}"
        ) from error
    names = exchange_calendars.get_calendar_names(include_aliases=True)
    if name not in names:
        known = ", ".join(sorted(exchange_calendars.get_calendar_names(include_aliases=False)))
        raise InvalidSpec("EXCHANGE", name, f"write one of {known}")
    try:
        exchange, start, end = _widest_calendar(exchange_calendars, name, first, last, beside)
    except ValueError as error:
        raise InvalidSpec(
            "years", f"{first:%Y}-{last:%Y}", f"{name} has no data for them: {error}"
        ) from error
    zone = zones.zone(_zone_name(str(exchange.tz)))
    sessions = {
        row.Index.date(): tuple(_session_intervals(row, exchange.tz, zone))
        for row in exchange.schedule.itertuples()
    }
    # `start` and `end` include the margin. The package omits closed days, so add those of the margin.
    margin_days = (day for day in days(start, end) if not first <= day <= last)
    sessions |= {day: sessions.get(day, ()) for day in margin_days}
    return ExchangeCalendar(
        name=exchange.name,
        source=f"exchange_calendars {exchange_calendars.__version__}",
        calendar=SessionCalendar(zone=zone, first=first, last=last, sessions=sessions),
    )


def _widest_calendar(
    package: Any, name: str, first: date, last: date, margin: timedelta
) -> tuple[Any, date, date]:
    """Return an exchange's calendar and its range: `first` to `last`, widened by `margin` where possible.

    The range cannot always be widened, because the data of some exchanges end with a year.
    """
    for start, end in ((first - margin, last + margin), (first - margin, last), (first, last + margin)):
        with suppress(ValueError):
            return package.get_calendar(name, start=start.isoformat(), end=end.isoformat()), start, end
    return package.get_calendar(name, start=first.isoformat(), end=last.isoformat()), first, last


def _session_intervals(row: Any, system_zone: tzinfo, zone: tzinfo) -> list[Interval]:
    """Return one interval for a session, or two if it has a break. pandas writes NaT if there is no break."""

    def instant(value: Any) -> Any:
        # exchange_calendars has converted its local times by the system's zone rules (ADR/0004).
        return value.tz_convert(system_zone).to_pydatetime().replace(tzinfo=zone).astimezone(UTC)

    opens = instant(row.open)
    closes = instant(row.close)
    if row.break_start != row.break_start:  # NaT alone is not equal to itself
        return [(opens, closes)]
    return [(opens, instant(row.break_start)), (instant(row.break_end), closes)]


def _zone_name(name: str) -> str:
    """Return the time zone name that `lint` accepts: exchange_calendars has old ones, like Asia/Tel_Aviv."""
    return name if name == zones.DEFAULT_ZONE else zones.canonical(name)
