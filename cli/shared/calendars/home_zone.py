"""The time zone that an iCalendar file names for its dates, and for its times without a zone."""

from collections.abc import Sequence
from datetime import datetime
from typing import Any

lazy from icalendar.timezone.windows_to_olson import WINDOWS_TO_OLSON

from fivespot.core.times import zones


def iana_name(written: object) -> str | None:
    """Return the IANA name of a time zone as an iCalendar file writes it; None if it is unknown.

    The file may have a name of IANA, one of Windows, or a path such as `/vendor/1/Europe/Berlin`.
    """
    text = str(written).strip().strip('"')
    candidates = [text, WINDOWS_TO_OLSON.get(text)]
    if text.startswith("/"):
        parts = text.split("/")
        candidates += ["/".join(parts[index:]) for index in range(len(parts))]
    return next((name for name in candidates if name in zones.names()), None)


def home_zone_of(calendar: Any) -> str | None:
    """Return the IANA name of a calendar's own time zone; None if that is unknown or ambiguous.

    That is the zone in X-WR-TIMEZONE. Without that property, it is the only zone that the calendar defines.
    If the calendar defines no zone, it is the only zone in which its events start.
    """
    if "X-WR-TIMEZONE" in calendar:
        return iana_name(calendar["X-WR-TIMEZONE"])
    names = {
        iana_name(zone.get("TZID")) or iana_name(zone.get("X-LIC-LOCATION"))
        for zone in calendar.walk("VTIMEZONE")
    }
    if not names:
        names = {iana_name(start.params["TZID"]) for start in _starts(calendar) if "TZID" in start.params}
    return names.pop() if len(names) == 1 else None


def common_home(calendars: Sequence[Any]) -> str | None:
    """Return the time zone that all calendars of a file have as their own; None if there is no such zone."""
    names = {home_zone_of(calendar) for calendar in calendars}
    return names.pop() if len(names) == 1 else None


def has_dates(calendar: Any) -> bool:
    """Return whether a calendar has an all-day event."""
    if any(map(is_marked_all_day, calendar.walk("VEVENT"))):
        return True
    return any(not isinstance(start.dt, datetime) for start in _starts(calendar))


def has_floating_times(calendar: Any) -> bool:
    """Return whether an event begins at a time without a zone."""
    return any(isinstance(start.dt, datetime) and start.dt.tzinfo is None for start in _starts(calendar))


def is_marked_all_day(event: Any) -> bool:
    """Return whether Microsoft Exchange has marked the event as all-day, even if it has times of day."""
    return str(event.get("X-MICROSOFT-CDO-ALLDAYEVENT")).upper() == "TRUE"


def _starts(calendar: Any) -> list[Any]:
    return [event["DTSTART"] for event in calendar.walk("VEVENT")]
