"""Read the source of a calendar: an exchange, or an iCalendar file."""

from datetime import date, timedelta
from pathlib import Path
from typing import Final

from fivespot.cli.shared.calendars.exchanges import ExchangeCalendar, exchange_calendar
from fivespot.cli.shared.calendars.ics import EventFile, OptionMissing, event_file
from fivespot.cli.shared.calendars.rules.coverage import days_of_events
from fivespot.cli.shared.calendars.rules.events import EventCalendar
from fivespot.cli.shared.calendars.rules.margins import MAX_SESSION_REACH, Margins, around_sessions
from fivespot.cli.shared.calendars.rules.origin import FIRST_YEAR, Days
from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar
from fivespot.core.times.zones import zone

_YEARS_AHEAD: Final = 3
_TERM: Final = timedelta(weeks=18)


def read_events(
    path: Path,
    timezone: str | None,
    days: Days,
    during: str,
    margins: Margins,
    *,
    for_overrides: bool = False,
) -> tuple[EventFile, EventCalendar]:
    """Read an iCalendar file; return its events, and the calendar of open and closed times for `days`.

    If `timezone` is None, the time zone is taken from the file.
    """
    local_zone = None if timezone is None else zone(timezone)
    first, last = days
    file = event_file(path, local_zone, first, last, margins, for_overrides=for_overrides)
    active = during == "open"
    return file, EventCalendar(
        events=file.events,
        zone=file.zone,
        first=first,
        last=last,
        is_open_during_events=active,
        is_timetable=bool(file.short_names) and not active,
    )


def days_of_file(
    path: Path,
    timezone: str | None,
    margins: Margins,
    today: date,
    since: date | None,
    *,
    for_overrides: bool,
) -> Days:
    """Return the days from the first event of an iCalendar file to its last: the default of `--years`.

    With `since`, the days begin then, and earlier events are not read.

    Raises:
        OptionMissing: its events go on for years, as in a series without an end.
    """
    widest_range = since or date(FIRST_YEAR, 1, 1), date(today.year + _YEARS_AHEAD, 12, 31)
    # `during` affects only the calendar, which is not used here.
    file, _calendar = read_events(
        path, timezone, widest_range, "closed", margins, for_overrides=for_overrides
    )
    if not file.events:
        return widest_range  # the caller reports that the file has no events
    first, last = days_of_events(file.events, file.zone)
    if last.year >= widest_range[1].year:
        coming = [event for event in file.events if event.end.date() >= today]
        start = max(days_of_events(coming, file.zone)[0], today)
        raise OptionMissing(
            f"--years is missing, and the events of {path} go on until {last.year} or longer; "
            f"name the days to print, such as --years {start.year} or --years {start}/{start + _TERM}"
        )
    return since or first, last


def read_sessions(
    exchange: str, days: Days, during: str, margins: Margins
) -> tuple[ExchangeCalendar, SessionCalendar]:
    """Return the trading sessions of an exchange on `days`, and the calendar of when to lend.

    With margins or `during="closed"`, the days just before and after `days` are read too, because their
    sessions can change the lending times within `days`.
    """
    extra_days = MAX_SESSION_REACH if margins or during != "open" else timedelta()
    source = exchange_calendar(exchange, *days, extra_days)
    return source, around_sessions(source.calendar, margins, active=during == "open")
