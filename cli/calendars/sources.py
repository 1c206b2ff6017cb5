"""Read the source of a calendar: an exchange, or an iCalendar file."""

from datetime import timedelta
from pathlib import Path

from fivespot.adapters.calendars.exchanges import ExchangeCalendar, exchange_calendar
from fivespot.adapters.calendars.ics import EventFile, event_file
from fivespot.cli.terminal import progress
from fivespot.core.text import one_line
from fivespot.core.tools.calendar.events import CalendarEvent, EventCalendar
from fivespot.core.tools.calendar.margins import REACH, Margins, around_sessions
from fivespot.core.tools.calendar.origin import Days
from fivespot.core.tools.calendar.sessions import SessionCalendar
from fivespot.core.zones import canonical, zone


def read_events(
    path: Path, timezone: str | None, days: Days, during: str, margins: Margins
) -> tuple[EventFile, EventCalendar]:
    """Return the events of a file, and the calendar that they give. Without `timezone`, the file decides."""
    where, (first, last) = zone(timezone) if timezone else None, days
    beside = timedelta(days=bool(margins))
    with progress(f"reading {path}"):
        found = event_file(path, where, first - beside, last + beside)
    events = tuple(CalendarEvent(*margins.around((one.start, one.end)), one.name) for one in found.events)
    active = during == "open"
    return found, EventCalendar(events=events, zone=found.zone, first=first, last=last, active=active)


def zone_warning(file: EventFile, *, has_timezone: bool, has_name: bool) -> str | None:
    """Return a warning if the schedule's zone may be wrong. The flags say which options the user gave."""
    name = one_line(file.name)
    is_home = file.home is not None and canonical(file.home) == canonical(str(file.zone))
    if not (file.needs_zone or has_timezone or has_name or is_home):
        return (
            f"these overrides are by the clock of {file.zone}; for a schedule in another zone, add "
            f"--timezone {file.home or 'ZONE'}"
        )
    if not file.needs_zone or (has_timezone and file.home is None):
        return None
    if file.home is None:
        return (
            f"{name} names no single known time zone, so its all-day events and times without a zone are "
            f"read in {file.zone}; add --timezone with the zone of the machines"
        )
    if is_home:
        return None
    return (
        f"{name} names the time zone {file.home}, but its days are read as days of {file.zone}; "
        f"for those of {file.home}, remove --timezone"
    )


def read_sessions(
    exchange: str, days: Days, during: str, margins: Margins
) -> tuple[ExchangeCalendar, SessionCalendar]:
    """Return the sessions of an exchange, and the calendar that they give."""
    beside = REACH if margins or during != "open" else timedelta()
    with progress(f"reading the calendar of {exchange}"):
        found = exchange_calendar(exchange, *days, beside)
    return found, around_sessions(found.calendar, margins, active=during == "open")
