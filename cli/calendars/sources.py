"""Read the source of a calendar: an exchange, or an iCalendar file."""

from datetime import timedelta
from pathlib import Path

from fivespot.adapters.calendars.exchanges import ExchangeCalendar, exchange_calendar
from fivespot.adapters.calendars.ics import EventFile, event_file
from fivespot.cli.terminal import progress
from fivespot.core.tools.calendar.events import EventCalendar
from fivespot.core.tools.calendar.margins import REACH, Margins, around_sessions
from fivespot.core.tools.calendar.origin import Days
from fivespot.core.tools.calendar.sessions import SessionCalendar
from fivespot.core.zones import zone


def read_events(
    path: Path, timezone: str | None, days: Days, during: str, margins: Margins
) -> tuple[EventFile, EventCalendar]:
    """Return the events of a file, and the calendar that they give. Without `timezone`, the file decides."""
    where, (first, last) = zone(timezone) if timezone else None, days
    with progress(f"reading {path}"):
        found = event_file(path, where, first, last, margins)
    active = during == "open"
    return found, EventCalendar(events=found.events, zone=found.zone, first=first, last=last, active=active)


def read_sessions(
    exchange: str, days: Days, during: str, margins: Margins
) -> tuple[ExchangeCalendar, SessionCalendar]:
    """Return the sessions of an exchange, and the calendar that they give."""
    beside = REACH if margins or during != "open" else timedelta()
    with progress(f"reading the calendar of {exchange}"):
        found = exchange_calendar(exchange, *days, beside)
    return found, around_sessions(found.calendar, margins, active=during == "open")
