"""Read the source of a calendar: an exchange, or an iCalendar file."""

from datetime import timedelta
from pathlib import Path

from fivespot.adapters.calendars.exchanges import ExchangeCalendar, exchange_calendar
from fivespot.adapters.calendars.ics import EventFile, event_file
from fivespot.cli.terminal import progress
from fivespot.core.tools.calendar.events import CalendarEvent, EventCalendar
from fivespot.core.tools.calendar.margins import REACH, Margins, around_sessions
from fivespot.core.tools.calendar.origin import Days
from fivespot.core.tools.calendar.sessions import SessionCalendar
from fivespot.core.zones import zone


def read_events(
    path: Path, timezone: str, days: Days, during: str, margins: Margins
) -> tuple[EventFile, EventCalendar]:
    """Return the events of a file, and the calendar that they give."""
    where, (first, last) = zone(timezone), days
    beside = timedelta(days=bool(margins))
    with progress(f"reading {path}"):
        found = event_file(path, where, first - beside, last + beside)
    events = tuple(CalendarEvent(*margins.around((one.start, one.end)), one.name) for one in found.events)
    return found, EventCalendar(events=events, zone=where, first=first, last=last, active=during == "open")


def read_sessions(
    exchange: str, days: Days, during: str, margins: Margins
) -> tuple[ExchangeCalendar, SessionCalendar]:
    """Return the sessions of an exchange, and the calendar that they give."""
    beside = REACH if margins or during != "open" else timedelta()
    with progress(f"reading the calendar of {exchange}"):
        found = exchange_calendar(exchange, *days, beside)
    return found, around_sessions(found.calendar, margins, active=during == "open")
