"""Give all values of a parsed event the type of its start, by `core/tools/calendar/dialects.py`."""

from datetime import UTC, date, datetime, time, tzinfo
from typing import Any

from fivespot.adapters.calendars.guesses import property_values
from fivespot.adapters.calendars.home_zone import iana_name, is_marked_all_day
from fivespot.core import zones
from fivespot.core.tools.calendar.dialects import day_meant, end_meant, instant_meant


def unify_types(calendar: Any, zone: tzinfo) -> None:
    """Make the dates and times of each event all dates or all times, like the start of its series.

    Calendar programs mix the two types, which the iCalendar libraries would misread. The events change in
    place. Times without a zone get the file's zone, or else `zone`.
    """
    file_zone = zones.zone(iana_name(calendar["X-WR-TIMEZONE"])) if "X-WR-TIMEZONE" in calendar else None
    if file_zone is not None:
        # The iCalendar libraries accept only an IANA name in this property.
        calendar["X-WR-TIMEZONE"] = str(file_zone)
    events = calendar.walk("VEVENT")
    for event in events:
        _unify_edges(event, file_zone or zone)
    series_starts = {
        event.get("UID"): event["DTSTART"].dt for event in events if "RECURRENCE-ID" not in event
    }
    for event in events:
        start = event["DTSTART"].dt
        if "RECURRENCE-ID" in event:  # the event overrides one occurrence of the series with its UID
            start = series_starts.get(event.get("UID"), start)
        if file_zone and isinstance(start, datetime) and start.tzname() == "UTC":
            # `_unify_series` gives the zone of `start` to values without a zone. They need the file's zone.
            start = start.astimezone(file_zone)
        _unify_series(event, start, file_zone or zone)


def _unify_edges(event: Any, home: tzinfo) -> None:
    """Make DTSTART and DTEND dates in an event that is marked all-day; else give their times a zone.

    `home` is the zone for values without one. A DURATION beside a DTEND is dropped.
    """
    edges = [event[name] for name in ("DTSTART", "DTEND") if name in event]
    if "DTEND" in event:
        event.pop("DURATION", None)
    for edge, day_of_edge in zip(edges, (day_meant, end_meant), strict=False):
        if is_marked_all_day(event):
            edge.dt = day_of_edge(edge.dt, home)
        elif isinstance(edge.dt, datetime):
            edge.dt = instant_meant(edge.dt, home, time())


def _unify_series(event: Any, start: date, home: tzinfo) -> None:
    """Give EXDATE, RDATE, RECURRENCE-ID and each rule's UNTIL the type of the series' start.

    The type is a date, or a time with a zone. `home` is the zone for values without one. An UNTIL that is
    only a date includes its whole day.
    """

    def like_start(at: date, clock: time | None = None) -> date:
        if isinstance(start, datetime):
            return instant_meant(at, start.tzinfo or home, clock or start.time())
        return day_meant(at, home)

    for name in ("EXDATE", "RDATE", "RECURRENCE-ID"):
        # An EXDATE that is a date excludes all occurrences of its day. The iCalendar libraries wrongly also
        # exclude an occurrence at that date's midnight in UTC, so a time is safer. But if occurrences begin
        # at various times of day, no single time excludes them all, and the date has to stay.
        keeps_dates = name == "EXDATE" and has_other_times(event)
        type_to_convert = datetime if keeps_dates else date  # `date` includes its subclass `datetime`
        for line in property_values(event, name):
            for value in getattr(line, "dts", [line]):  # EXDATE and RDATE have a list of values, `dts`
                if isinstance(value.dt, type_to_convert):
                    value.dt = like_start(value.dt)
    for rule in property_values(event, "RRULE"):
        for until in rule.pop("UNTIL", []):
            # Programs write the year 9999 for "no end". Drop such an UNTIL: a change of zone could overflow.
            if until.year < date.max.year:
                last = like_start(until, clock=time(23, 59, 59))
                rule["UNTIL"] = [last.astimezone(UTC) if isinstance(last, datetime) else last]


def has_other_times(event: Any) -> bool:
    """Return whether an occurrence may begin at another time of day than the first one."""
    rules = (rule.to_ical() for rule in property_values(event, "RRULE"))
    return "RDATE" in event or any(unit in rule for rule in rules for unit in (b"HOUR", b"MINUTE", b"SECOND"))
