"""Give all values of a parsed event the type of its series' start: a date, or a time with a zone.

Calendar programs mix the two types, which the iCalendar libraries would misread. `rules/dialects.py` says
what such values mean. `home` is the time zone for times that have none.
"""

from datetime import UTC, date, datetime, time, tzinfo
from typing import Any

from fivespot.cli.shared.calendars.home_zone import iana_name, is_marked_all_day
from fivespot.cli.shared.calendars.properties import property_values, times_in
from fivespot.cli.shared.calendars.rules.dialects import day_meant, end_meant, instant_meant
from fivespot.cli.shared.calendars.zone_rules import own_zones
from fivespot.core.times import zones


def unify_types(calendar: Any, zone: tzinfo) -> None:
    """Change the events in place. Times without a zone get the file's zone, or else `zone`."""
    file_zone = None
    if name := iana_name(calendar.get("X-WR-TIMEZONE")):
        file_zone = own_zones(calendar).get(name) or zones.zone(name)
        # The iCalendar libraries would look a name up in the system's zone files.
        calendar["X-WR-TIMEZONE"] = file_zone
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
    edges = [event[name] for name in ("DTSTART", "DTEND") if name in event]
    if "DTEND" in event:
        event.pop("DURATION", None)
    for edge, to_date in zip(edges, (day_meant, end_meant), strict=False):
        if is_marked_all_day(event):
            edge.dt = to_date(edge.dt, home)
        elif isinstance(edge.dt, datetime):
            edge.dt = instant_meant(edge.dt, home, clock=time())


def _unify_series(event: Any, start: date, home: tzinfo) -> None:
    # For an EXDATE that is a date, the iCalendar libraries wrongly also exclude an occurrence at that date's
    # midnight in UTC. So convert it to a time, unless one time cannot exclude all occurrences of the day.
    _unify_property(event, "EXDATE", start, home, keep_dates=has_other_times(event))
    _unify_property(event, "RDATE", start, home)
    _unify_property(event, "RECURRENCE-ID", start, home)
    for rule in property_values(event, "RRULE"):
        _unify_until(rule, start, home)


def _unify_property(event: Any, name: str, start: date, home: tzinfo, *, keep_dates: bool = False) -> None:
    type_to_convert = datetime if keep_dates else date  # `date` includes its subclass `datetime`
    for line in property_values(event, name):
        for value in times_in(line):
            if isinstance(value.dt, type_to_convert):
                value.dt = _like_start(value.dt, start, home)


def _unify_until(rule: Any, start: date, home: tzinfo) -> None:
    """An UNTIL that is a date includes its whole day."""
    for until in rule.pop("UNTIL", []):
        if until.year == date.max.year:
            # Programs write the year 9999 for "no end". Drop such an UNTIL: a change of zone could overflow.
            continue
        last = _like_start(until, start, home, time_of_day=time(23, 59, 59))
        rule["UNTIL"] = [last.astimezone(UTC) if isinstance(last, datetime) else last]


def _like_start(value: date, start: date, home: tzinfo, time_of_day: time | None = None) -> date:
    if isinstance(start, datetime):
        return instant_meant(value, start.tzinfo or home, time_of_day or start.time())
    return day_meant(value, home)


def has_other_times(event: Any) -> bool:
    """Return whether an occurrence may begin at another time of day than the first one."""
    rules = (rule.to_ical() for rule in property_values(event, "RRULE"))
    return "RDATE" in event or any(unit in rule for rule in rules for unit in (b"HOUR", b"MINUTE", b"SECOND"))
