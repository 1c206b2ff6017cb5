"""Prepare iCalendar text for the parser: decode it, tidy its lines, and drop other years' events."""

import re
from datetime import date
from math import inf
from typing import Final

import attrs

from fivespot.cli.shared.calendars.limits import refuse_too_many_single
from fivespot.cli.shared.calendars.properties import WITH_ZONES
from fivespot.cli.shared.calendars.timing_lines import timing_meant
from fivespot.cli.shared.office_text import office_text
from fivespot.core.texts.phrases import one_line

EVENT_PLACE_PROPERTY: Final = "X-FIVESPOT-PLACE"
"""A property that is added to each event. Occurrences inherit it, so it shows which events have none."""

_FOLD: Final = re.compile(rb"(?:\r*\n|\r)[ \t]")
"""A folded line (RFC 5545, section 3.1). It may split a character, so remove it before decoding."""
_JOINT: Final = re.compile(
    rb"(?<=[\r\n]END:VCALENDAR)(?:[\s\0\x1a]|\xef\xbb\xbf)*+(?=BEGIN:VCALENDAR)", re.IGNORECASE
)
"""The place where `cat` has joined two files. It may lack a line break, or have a byte order mark."""
_LINE: Final = re.compile(r'([A-Za-z-]++)((?:"[^"]*+"|[^":])*+):(.*)')
_ZONE_OR_TYPE: Final = re.compile(r';(?:TZID|VALUE)=(?:"[^"]*"|[^;]*)', re.IGNORECASE)
_PARAMETER: Final = re.compile(r'"[^"]*+"|(;(?:VALUE|RANGE)=[^;"]*+)', re.IGNORECASE)
"""A quoted text, or in the group a parameter whose value is a keyword."""
_WITHOUT_CASE: Final = ("BEGIN", "END", "CALSCALE", "DURATION", "RRULE", "EXRULE", *WITH_ZONES)
"""Their values consist of keywords and numbers. Keywords have no case (RFC 5545, section 2)."""
_DATES: Final = re.compile(r"[0-9]{8}Z?(,[0-9]{8}Z?)*")
_SURPLUS_IN_RULE: Final = re.compile(r"(?:^|;)[A-Z]++=(?=;|$)|(?<=UNTIL=[0-9]{8})Z")
"""A part without a value, and the zone of a date."""
_DAY: Final = re.compile(r"([0-9]{4})([0-9]{2})([0-9]{2})")
_LENGTH: Final = re.compile(r"(?<![0-9])([0-9]{1,20})([WDHMS])")
_END_OF_PERIOD: Final = re.compile(r"/[^, ]*")
_UNIT_DAYS: Final = {"W": 7, "D": 1, "H": 1 / 24, "M": 1 / 1440, "S": 1 / 86_400}
_LONGEST_GAP_DAYS: Final = {"DAILY": 7, "WEEKLY": 7, "MONTHLY": 37, "YEARLY": 372}
_MAX_DEPTH: Final = 10
_FIRST_WORD: Final = re.compile(r"^[A-Z_-]*[ :;=]*")


@attrs.frozen
class Prepared:
    """The text for the parser, and facts about all events of the file, including the dropped ones.

    Attributes:
        labels: name and first date of each event, by its value of `EVENT_PLACE_PROPERTY`.
        uses_zones: whether an event names a time zone.
        single_days: the wanted days that the occurrences without a rule take, added up.
    """

    text: str
    labels: dict[str, str]
    uses_zones: bool
    single_days: int


def prepare_for_parser(body: bytes, begin: date, end: date) -> Prepared:
    """Return the text of a file without the events that cannot touch the days from `begin` to before `end`.

    Raises:
        ValueError: the file is cut off, its components do not nest, or it has too many events.
    """
    lines = _tidy_lines(body)
    events = [(place, _properties_of(lines[place])) for place in _event_places(lines)]
    starts_to_keep = _first_lines_of_needed_events(events, begin, end)
    kept = [event for place, event in events if place.start in starts_to_keep]
    single_days = sum(_single_days(event, begin, end) for event in kept)
    # Refuse now: the parser needs over a minute for so many events.
    refuse_too_many_single(max(single_days, len(kept)))
    uses_zones = any(";TZID=" in line.upper() for line in lines if line.startswith(WITH_ZONES))
    labels = {}
    id_by_content: dict[tuple[str, ...], str] = {}
    for place, event in events:
        # The id is the number of the event's first line. An exact copy of an earlier event gets that event's
        # id, so that the copy is not reported as an event without occurrences.
        event_id = id_by_content.setdefault(tuple(lines[place]), str(place.start))
        labels[event_id] = _label(event)
        lines[place.start] += f"\r\n{EVENT_PLACE_PROPERTY}:{event_id}"
        if place.start not in starts_to_keep:
            # Blank the lines instead of deleting them, so that the other places stay valid.
            lines[place] = [""] * (place.stop - place.start)
    return Prepared("".join(f"{line}\r\n" for line in lines if line), labels, uses_zones, single_days)


def _tidy_lines(body: bytes) -> list[str]:
    # `_FOLD` does not match the bytes of UTF-16, so convert such a file to UTF-8 first. Its first letter is
    # ASCII, and so has a zero byte.
    if b"\0" in body[:4]:
        body = office_text(body).encode()
    unfolded = _FOLD.sub(b"", body)
    text = office_text(_JOINT.sub(b"\n", unfolded))
    return [line for line in map(_tidy, re.split("[\r\n]+", text)) if line]


def _first_lines_of_needed_events(
    events: list[tuple[slice, dict[str, str]]], begin: date, end: date
) -> set[int]:
    # Keep all versions of an occurrence if any is relevant, because a version outside the wanted days may
    # replace a version inside them.
    relevant = {_identity(place, event) for place, event in events if _may_touch(event, begin, end)}
    # An event with RANGE changes all later occurrences of its series, so keep that whole series.
    moved_series = {event.get("UID") for _, event in events if "RANGE" in event}
    return {
        place.start
        for place, event in events
        if _identity(place, event) in relevant or event.get("UID") in moved_series
    }


def _label(event: dict[str, str]) -> str:
    """Return an event's unescaped SUMMARY and first date for a message, such as `Exam (2026-03-02)`."""
    summary = re.sub(r"\\(?:[nN]|(.))", lambda escape: escape[1] or " ", event.get("SUMMARY", ""))
    name = one_line(summary, 200) or "an event"
    day = _DAY.match(event.get("DTSTART", ""))
    first_date = "-".join(day.groups()) if day else "no date"
    return f"{name} ({first_date})"


def _tidy(line: str) -> str:
    """Return a line in the form of RFC 5545; an empty text for a time or a rule that has no value.

    Calendar programs write lower case, stray blanks, empty parts of rules, and dates with a time zone. The
    parser would refuse or misread these.
    """
    line = line.strip("\ufeff\x1a\0 \t")
    match = _LINE.match(line)
    if match is None:
        return line
    name, parameters, value = match.groups()
    name = name.upper()
    if name in _WITHOUT_CASE:
        value = value.strip().upper()
        parameters = _PARAMETER.sub(lambda found: found[0].upper() if found[1] else found[0], parameters)
    if name in (*WITH_ZONES, "RRULE", "EXRULE"):
        value = _SURPLUS_IN_RULE.sub("", "".join(value.split())).strip(";,")
        is_declared_date = "VALUE=DATE" in parameters.split(";")
        if is_declared_date and not re.search("T(?!000000)", value):  # no time other than midnight
            value = value.replace("T000000", "")
        if not value:
            return ""
        if _DATES.fullmatch(value):
            # The value has only dates. Drop its zone, or the parser would read each date as an instant.
            parameters = f"{_ZONE_OR_TYPE.sub('', parameters)};VALUE=DATE"
            value = value.replace("Z", "")
    return f"{name}{parameters}:{value}"


def _event_places(lines: list[str]) -> list[slice]:
    """Return the range of lines of each VEVENT. Raise ValueError if BEGIN and END lines do not match."""
    open_components: list[str] = []
    begin_lines: list[int] = []
    places = []
    for number, line in enumerate(lines):
        name, _, component = line.partition(":")
        if name == "BEGIN":
            if open_components and (component == "VCALENDAR" or len(open_components) == _MAX_DEPTH):
                break  # an END is missing; the error is raised below
            open_components.append(component)
            begin_lines.append(number)
        elif name == "END" and open_components:
            if open_components[-1] != component:
                break  # the END of the inner component is missing
            open_components.pop()
            start = begin_lines.pop()
            if component == "VEVENT":
                places.append(slice(start, number + 1))
        elif open_components == ["VCALENDAR"] and line.endswith("BEGIN:VCALENDAR"):
            break  # a file ends within this line, and the next file begins
    if open_components:
        innermost = open_components[-1]
        raise ValueError(f"it is truncated: END:{innermost[:40]} is missing; export or download it again")
    return places


def _properties_of(lines: list[str]) -> dict[str, str]:
    """Return the values of an event's own properties. Those of a repeated property are joined by blanks.

    Nested components such as alarms are skipped. The key `RANGE` is added if the event changes all later
    occurrences, too (THISANDFUTURE). A misspelt or broken line of the timing gets its intended name.
    Else a series with such a line would be dropped as a past event, instead of being refused.
    """
    properties: dict[str, list[str]] = {}
    depth = 0
    for line in lines:
        match = _LINE.match(line)
        name, parameters, value = match.groups() if match else ("", "", "")
        if name not in ("SUMMARY", "UID") and (meant := timing_meant(line)) and meant != name:
            name = meant
            value = _FIRST_WORD.sub("", line.upper())
        if name == "BEGIN":
            depth += 1
        elif name == "END":
            depth -= 1
        if depth == 1:
            properties.setdefault(name, []).append(value)
            if "THISANDFUTURE" in parameters:
                properties["RANGE"] = []
    return {name: " ".join(values) for name, values in properties.items()}


def _identity(place: slice, event: dict[str, str]) -> tuple[object, str]:
    """Return the key that all versions of one occurrence share."""
    return event.get("UID", place.start), event.get("RECURRENCE-ID", "")


def _may_touch(event: dict[str, str], begin: date, end: date) -> bool:
    """Whether an event may have an occurrence from `begin` to before `end`; True if in doubt.

    This reads only the dates in the unparsed properties, so that an event of other years can be dropped even
    if it is invalid.
    """
    own_days = _day_ordinals(f"{event.get('DTSTART')} {event.get('DTEND')}")
    if not own_days:
        return True
    first_start = min(own_days)
    other_starts = _day_ordinals(f"{event.get('RDATE')} {event.get('RECURRENCE-ID')}")
    # An RDATE may have a duration of its own. The sum of all durations is an upper bound.
    duration_days = _duration_days(f"{event.get('DURATION')} {event.get('RDATE')}")
    last_starts_of_rules = [_last_start(rule, first_start) for rule in event.get("RRULE", "").split()]
    latest_start = max([first_start, *other_starts, *last_starts_of_rules])
    days_to_dtend = max(own_days) - first_start
    latest_end = latest_start + days_to_dtend + duration_days
    earliest_start = min([first_start, *other_starts])
    return earliest_start < end.toordinal() and latest_end >= begin.toordinal()


def _single_days(event: dict[str, str], begin: date, end: date) -> int:
    """Return about how many of the days from `begin` to `end` an event takes, apart from its RRULE."""
    own_days = _day_ordinals(f"{event.get('DTSTART')} {event.get('DTEND')}")
    if not own_days:
        return 0
    length = max(1, max(own_days) - min(own_days), int(_duration_days(event.get("DURATION", ""))))
    starts = _day_ordinals(_END_OF_PERIOD.sub("", event.get("RDATE", "")))
    if "RRULE" not in event:
        starts.append(min(own_days))
    overlaps = (min(start + length, end.toordinal()) - max(start, begin.toordinal()) for start in starts)
    return sum(days for days in overlaps if days > 0)


def _duration_days(text: str) -> float:
    return sum(int(count) * _UNIT_DAYS[unit] for count, unit in _LENGTH.findall(text))


def _last_start(rule: str, first: int) -> float:
    """Return a day after which an RRULE starts no occurrence; infinity if no such day is known.

    The result and `first`, the day on which the series begins, are ordinals. For a rule with COUNT, the
    result is an upper bound from the longest gap between two occurrences.
    """
    parts = {}
    for part in rule.split(";"):
        name, _, value = part.partition("=")
        parts[name] = value
    if until := _day_ordinals(parts.get("UNTIL", "")):
        return until[0]
    count = parts.get("COUNT", "")
    interval = parts.get("INTERVAL", "1")
    frequency = parts.get("FREQ", "")
    # With other filters, such as BYMONTH, many years may lie between two occurrences.
    other_filters = parts.keys() - {"FREQ", "COUNT", "INTERVAL", "WKST", "BYDAY"}
    if other_filters:
        return inf
    if frequency in ("MONTHLY", "YEARLY"):
        # The same holds for a day that not every month has: a fifth Monday, or a date after the 28th.
        names_fifth_weekday = "5" in parts.get("BYDAY", "")
        if names_fifth_weekday or date.fromordinal(first).day > 28:  # noqa: PLR2004
            return inf
    if not re.fullmatch("[0-9]{1,9} [0-9]{1,9}", f"{count} {interval}"):  # no COUNT, or no valid numbers
        return inf
    # For a frequency that the table lacks, such as HOURLY, assume 7 days, because BYDAY may skip six days.
    longest_gap_days = _LONGEST_GAP_DAYS.get(frequency, 7)
    return first + int(count) * int(interval) * longest_gap_days


def _day_ordinals(text: str) -> list[int]:
    """Return the ordinals of the dates in a text. A date that does not exist counts as one nearby."""
    ordinals = []
    for year, month, day in _DAY.findall(text):
        valid_year = max(int(year), 1)
        valid_month = min(max(int(month), 1), 12)
        day_of_month = min(max(int(day), 1), 31)
        ordinals.append(date(valid_year, valid_month, 1).toordinal() + day_of_month - 1)
    return ordinals
