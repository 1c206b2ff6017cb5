"""Refuses iCalendar data that the packages would silently misread or leave out. The error names the event."""

from collections.abc import Iterator, Sequence
from datetime import UTC, date, datetime, timedelta
from typing import Any, Final

from fivespot.cli.shared.calendars.home_zone import iana_name
from fivespot.cli.shared.calendars.properties import WITH_ZONES, property_values, times_in
from fivespot.cli.shared.calendars.zone_rules import overrides_package
from fivespot.core.texts.phrases import one_line
from fivespot.core.times import zones

_SINGLE_VALUED: Final = ("DTSTART", "DTEND", "DURATION", "RECURRENCE-ID", "UID")
_TIME_PROPERTIES: Final = (*WITH_ZONES, "DURATION", "RRULE")
_SIGNIFICANT: Final = (*_TIME_PROPERTIES, "STATUS", "SUMMARY")
"""If one of these differs, two events differ. The time of the export, or a reminder, does not count."""
_EARLIEST_YEAR: Final = 1000
_LONGEST: Final = timedelta(days=365_000)


def refuse_if_misread(calendars: Sequence[Any]) -> None:
    """Raise ValueError if a part of a file's parsed calendars is unreadable or ambiguous."""
    _refuse_ambiguous_zone_names(calendars)
    for calendar in calendars:
        if calendar.get("CALSCALE", "GREGORIAN") != "GREGORIAN":
            raise ValueError(
                f"CALSCALE is {_written(calendar, 'CALSCALE')}, but only GREGORIAN is supported; "
                "correct it, or export the calendar with Gregorian dates"
            )
        home = calendar.get("X-WR-TIMEZONE")
        if home is not None and iana_name(home) is None:
            raise ValueError(
                f"X-WR-TIMEZONE is {_written(calendar, 'X-WR-TIMEZONE')}, which is no time zone of IANA or "
                "Windows; correct it, or remove the line and use --timezone"
            )
        seen: dict[tuple[str, str, int], Any] = {}
        for event in calendar.walk("VEVENT"):
            problem = next(_problems(event, seen), None)
            if problem is not None:
                raise ValueError(f"{name_of(event)}: {problem}")


def name_of(part: Any) -> str:
    """Return the name of an event or of a time zone, for a message."""
    if part.name == "VTIMEZONE":
        return f"the VTIMEZONE {_written(part, 'TZID')}"
    titles = (*property_values(part, "SUMMARY"), *property_values(part, "UID"))
    return one_line(str(next(filter(None, titles), "an event without a name")), 200)


def version_key(event: Any) -> tuple[str, str, int]:
    """Return the UID, RECURRENCE-ID and SEQUENCE. Of the events that share them, the packages take one."""
    return str(event["UID"]), _recurrence_key(event.get("RECURRENCE-ID")), int(event.get("SEQUENCE", 0))


def periods(calendar: Any) -> Iterator[timedelta]:
    """Yield the length of each occurrence that has its own length (RDATE with periods)."""
    for event in calendar.walk("VEVENT"):
        for _, start, end in _times(event, "RDATE"):
            if isinstance(end, timedelta):
                yield end
            elif isinstance(start, datetime) and isinstance(end, datetime):
                yield end - start


def _written(part: Any, name: str) -> str:
    texts = (value if isinstance(value, str) else value.to_ical() for value in property_values(part, name))
    decoded = (text.decode() if isinstance(text, bytes) else text for text in texts)
    return " and ".join(repr(one_line(text, 100)) for text in decoded)


def _refuse_ambiguous_zone_names(calendars: Sequence[Any]) -> None:
    """Refuse different zones with one name, such as `Customized Time Zone`. Merged files may have them."""
    used_names = set[str | None]()
    for calendar in calendars:
        for event in calendar.walk("VEVENT"):
            for name in WITH_ZONES:
                used_names.update(line.params.get("TZID") for line in property_values(event, name))
    definitions: dict[tuple[str, int | None], bytes] = {}
    for number, calendar in enumerate(calendars):
        for zone in calendar.walk("VTIMEZONE"):
            name = str(zone.get("TZID"))
            definition = zone.to_ical()
            if name not in used_names or (name in zones.names() and not overrides_package(zone)):
                continue
            # A definition that overrides tzdata counts in its own calendar, and any other in the whole file.
            scope = number if name in zones.names() else None
            first_definition = definitions.setdefault((name, scope), definition)
            if definition != first_definition:
                raise ValueError(
                    f"two different time zones have the name {name!r}; "
                    "split the calendars into separate files"
                )


def _problems(event: Any, seen: dict[tuple[str, str, int], Any]) -> Iterator[str]:
    """Yield each reason why an event would be misread.

    `seen` has the earlier events by `version_key`, to find duplicates. `event` is added.
    """
    if "DTSTART" not in event:
        yield "it has no DTSTART"
        return
    broken = [f"{name} cannot be read: {why}" for name, why in event.errors if name in _TIME_PROPERTIES]
    repeated = [
        f"it has more than one {name}" for name in _SINGLE_VALUED if isinstance(event.get(name), list)
    ]
    if broken or repeated:
        yield from (*broken, *repeated)
        return
    if not isinstance(event.get("SEQUENCE", 0), int | float):
        yield f"SEQUENCE is {_written(event, 'SEQUENCE')}; write one whole number from 0 to {2**31 - 1}"
        return
    if "EXRULE" in event:
        # RFC 5545 has removed EXRULE, so the iCalendar libraries ignore it.
        yield "EXRULE is not supported; export the excluded days as EXDATE"
    for name in WITH_ZONES:
        for zone, at, _ in _times(event, name):
            # The parser leaves a time without `tzinfo` if it does not know the zone that the line names.
            if zone and isinstance(at, datetime) and at.tzinfo is None:
                yield (
                    f"{name} is in the time zone {zone!r}, which is not known; export it with its VTIMEZONE, "
                    "or in UTC"
                )
    if any("FREQ" not in rule for rule in property_values(event, "RRULE")):
        yield "its RRULE cannot be read: it has no FREQ"
    yield from _length_problems(event)
    if "UID" in event:
        earlier = seen.setdefault(version_key(event), event)
        if any(earlier.get(name) != event.get(name) for name in _SIGNIFICANT):
            yield f"two different events have the UID {event['UID']}, and only one would count"


def _length_problems(event: Any) -> Iterator[str]:
    """See RFC 5545, sections 3.6.1, 3.8.2.2 and 3.8.2.5."""
    start = event["DTSTART"].dt
    length = timedelta()
    starts_with_time = isinstance(start, datetime)
    # Ignore a DURATION of zero beside a DTEND: Thunderbird writes both for a moved occurrence.
    uses_duration = "DURATION" in event and (bool(event["DURATION"].dt) or "DTEND" not in event)
    if uses_duration:
        length = event["DURATION"].dt
        if "DTEND" in event:
            yield "it has both DTEND and DURATION"
        if length < timedelta():
            yield f"its DURATION {length} is negative"
        if not starts_with_time and length % timedelta(days=1):
            yield f"its DTSTART is a date, but its DURATION {length} is not a number of whole days"
    elif "DTEND" in event:
        end = event["DTEND"].dt
        if starts_with_time != isinstance(end, datetime):
            yield "DTSTART and DTEND must both be dates, or both be times"
            return
        if starts_with_time and (start.tzinfo is None) != (end.tzinfo is None):
            yield "DTSTART and DTEND must both have a time zone, or both have none"
            return
        length = end - start
        if end < start:
            yield f"DTEND {end} is before DTSTART {start}"
    if start.year < _EARLIEST_YEAR or length > _LONGEST:
        # To find events that have begun earlier, the iCalendar libraries subtract the length from the start
        # of a search. With such extreme dates, that can fall before the year 1, which Python cannot express.
        yield f"it begins in the year {start.year} and lasts {length.days} days; correct its dates"


def _times(event: Any, name: str) -> Iterator[tuple[str | None, date, date | timedelta | None]]:
    """Yield `(TZID, start, end)` for each date or time in the event's property `name`.

    `end` is the end or the length of a period, and None for a value that is no period.
    """
    for line in property_values(event, name):
        for each in times_in(line):
            start, end = each.dt if isinstance(each.dt, tuple) else (each.dt, None)
            yield line.params.get("TZID"), start, end


def _recurrence_key(value: Any) -> str:
    """Return a RECURRENCE-ID as text that is the same for all time zones; empty for None."""
    if value is None:
        return ""
    at = value.dt
    has_zone = isinstance(at, datetime) and at.tzinfo is not None
    return str(at.astimezone(UTC) if has_zone else at)
