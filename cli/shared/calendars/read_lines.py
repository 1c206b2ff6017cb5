"""Give the parser only the lines that we read, so that a fault in any other line cannot refuse a file.

To read another property, in this package or through the iCalendar libraries, first name it here.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

import attrs
lazy from icalendar import Component
lazy from icalendar.parser import Contentline

from fivespot.cli.shared.calendars.home_zone import iana_name
from fivespot.cli.shared.calendars.ics_lines import EVENT_PLACE_PROPERTY
from fivespot.cli.shared.calendars.properties import WITH_ZONES
from fivespot.cli.shared.calendars.timing_lines import TIMING, misspelt_zone_parameter, timing_meant
from fivespot.cli.shared.calendars.zone_rules import is_fixed_name, listed_name, zones_of_the_package
from fivespot.core.texts.phrases import one_line

_OF_CALENDAR: Final = ("X-WR-TIMEZONE", "CALSCALE")
_TITLES: Final = ("SUMMARY", "UID")
_OF_EVENT: Final = (
    *TIMING,
    *_TITLES,
    "SEQUENCE",
    "TRANSP",
    "X-MICROSOFT-CDO-ALLDAYEVENT",
    EVENT_PLACE_PROPERTY,
)
_ZONE_NAMES: Final = ("TZID", "X-LIC-LOCATION")
_ZONE_NOTES: Final = ("X-", "COMMENT", "LAST-MODIFIED", "TZURL", "TZUNTIL", "TZID-ALIAS-OF")
"""The starts of the unread lines among a zone's rules. Any other line may be a misspelt rule."""
_BEFORE_VALUE: Final = re.compile(r'^(?:"[^"]*+"|[^":])*+:')
_HINT_OF_READ_LINE: Final = re.compile("VEVENT|VTIMEZONE|WR-TIMEZONE|CALSCALE|^TZID", re.IGNORECASE)
"""A broken line with such a word may hide an event or change its time, so it must not be dropped."""


@attrs.frozen(kw_only=True)
class _Line:
    """A line as the parser sees it.

    Attributes:
        name: empty if the line is broken: it has no name, or invalid parameters.
        parameters: their names.
        component: the innermost open component, also for its own BEGIN and END.
        depth: the number of open components.
        zone: the number of the line that begins the innermost open VTIMEZONE; None if there is none.
    """

    text: str
    name: str
    parameters: tuple[str, ...]
    tzid: str
    value: str
    component: str
    depth: int
    zone: int | None


def only_read_lines(text: str) -> str:
    """Return the text of `prepare_for_parser` without the lines that decide no time and no warning.

    Raises:
        ValueError: a line cannot be read, and may be needed.
    """
    lines = list(_without_repeated_header(_split(text)))
    _refuse_unread_timing(lines)
    used_names = {line.tzid for line in lines if line.name in WITH_ZONES and line.component == "VEVENT"}
    definitions: dict[int, list[_Line]] = {}
    for line in lines:
        if line.zone is not None:
            definitions.setdefault(line.zone, []).append(line)
    names = {zone: _zone_name(definition) for zone, definition in definitions.items()}
    wanted_names = {each for name in used_names for each in _names_looked_up(name)}
    read_zones = {
        zone: name for zone, name in names.items() if _has_read_rules(name, definitions[zone], wanted_names)
    }
    with zones_of_the_package():  # the trial of a line must not leave zones in the parser's cache
        kept = [_for_parser(line, read_zones) for line in lines]
    return "".join(f"{line}\r\n" for line in kept if line)


def _split(text: str) -> Iterator[_Line]:
    outer: list[tuple[str, int | None]] = []
    component = ""
    zone = None
    for number, line in enumerate(filter(None, text.split("\r\n"))):
        parameters: Mapping[str, Any]
        try:
            name, parameters, value = Contentline(line).parts()  # type: ignore[no-untyped-call]
        except ValueError:
            name, parameters, value = "", {}, ""
        name = name.upper()
        if name == "BEGIN":
            outer.append((component, zone))
            component = value.upper()
            zone = number if component == "VTIMEZONE" else zone
        tzid = str(parameters.get("TZID", ""))
        yield _Line(
            text=line,
            name=name,
            parameters=tuple(parameters),
            tzid=tzid,
            value=value,
            component=component,
            depth=len(outer),
            zone=zone,
        )
        if name == "END" and outer:
            component, zone = outer.pop()


def _without_repeated_header(lines: Iterable[_Line]) -> Iterator[_Line]:
    """A script that merges calendars into one may keep the header of each."""
    seen: set[tuple[str, str]] = set()
    for line in lines:
        if line.depth == 1 and line.name == "BEGIN":
            seen.clear()
        elif line.depth == 1 and line.name in _OF_CALENDAR:
            if (line.name, line.value) in seen:
                continue
            seen.add((line.name, line.value))
        yield line


def _refuse_unread_timing(lines: Iterable[_Line]) -> None:
    event: list[_Line] = []
    for line in lines:
        if line.component != "VEVENT":
            continue
        event.append(line)
        if line.name != "END":
            continue
        for each in event:
            if problem := _timing_problem(each):
                raise ValueError(f"{_event_name(event)}: the line {one_line(each.text, 100)!r} {problem}")
        event.clear()


def _timing_problem(line: _Line) -> str:
    if line.name in TIMING:
        wrong = misspelt_zone_parameter(line.parameters)
        return f"has the unknown parameter {wrong}; write TZID" if wrong else ""
    if line.name not in _OF_EVENT and (meant := timing_meant(line.text)):
        return f"is misspelt or broken; write it as {meant}:value, join it to the line before, or remove it"
    return ""


def _event_name(event: Sequence[_Line]) -> str:
    titles = (line.value for title in _TITLES for line in event if line.name == title)
    return one_line(next(filter(None, titles), "an event without a name"), 200)


def _zone_name(definition: Sequence[_Line]) -> str:
    names = [line.value for line in definition if line.name == "TZID" and line.component == "VTIMEZONE"]
    if len(names) > 1:
        raise ValueError(f"the VTIMEZONE {names[0]!r} has a second TZID, {names[1]!r}; remove one")
    if names == [""]:
        raise ValueError("a VTIMEZONE has an empty TZID; write the zone's name there, or remove the zone")
    if not names and (broken := next((line.text for line in definition if not line.name), None)):
        raise ValueError(
            f"a VTIMEZONE has no TZID, and its line {one_line(broken, 100)!r} cannot be read; "
            "write the zone's name as TZID:name"
        )
    return "".join(names)


def _names_looked_up(tzid: str) -> list[str]:
    """For a path such as `/vendor/1/Campus`, the parser tries each of its ends."""
    parts = tzid.strip("/").split("/")
    starts = range(len(parts) if tzid.startswith("/") else 1)
    return ["/".join(parts[start:]) for start in starts]


def _has_read_rules(name: str, definition: Sequence[_Line], wanted_names: set[str]) -> bool:
    if listed_name(name) is None:
        return bool(name) and name.strip("/") in wanted_names
    texts = [line.text.upper() for line in definition]
    offsets = {re.sub("^[A-Z]+", "", text) for text in texts if "TZOFFSET" in text.replace(" ", "")}
    has_summer_time = len(offsets) > 1 and any(re.match("BEGIN.*DAYLIGHT", text) for text in texts)
    return has_summer_time and is_fixed_name(name)


def _for_parser(line: _Line, read_zones: Mapping[int, str]) -> str:
    """Return the text that the parser gets for a line; empty for none."""
    if not line.depth:
        return line.text  # the parser refuses it; it may be the rest of a truncated calendar
    if line.component == "VEVENT":
        # The parser tolerates a broken line of an event, and `unread.py` warns about it.
        if line.name in ("", "BEGIN", "END", *_OF_EVENT):
            return line.text
        if line.name == "LOCATION":
            return _without_parameters(line)
    elif line.component == "VTIMEZONE" and line.name in _ZONE_NAMES:
        return _without_parameters(line)
    elif line.zone is not None and line.zone in read_zones:
        return _of_zone_rules(line, read_zones[line.zone])
    elif line.name in ("BEGIN", "END"):
        return line.text if line.zone is None or line.component == "VTIMEZONE" else ""
    elif not line.name and _HINT_OF_READ_LINE.search(line.text.replace(" ", "")):
        raise ValueError(f"the line {one_line(line.text, 100)!r} cannot be read; write it as NAME:value")
    if line.name in _OF_CALENDAR and line.depth == 1:
        return line.text
    if line.name in _TITLES and line.zone is None:
        return _without_parameters(line)  # for the warning on components that are left out
    if line.name in (*WITH_ZONES, "DUE") and iana_name(line.tzid) and '"' not in line.tzid:
        # If a name of Windows occurs before its VTIMEZONE, the parser prefers tzdata for the whole file.
        return f'DUE;TZID="{line.tzid}":20000101T000000'
    return ""


def _without_parameters(line: _Line) -> str:
    return f"{line.name}:{_BEFORE_VALUE.sub('', line.text)}"


def _of_zone_rules(line: _Line, zone_name: str) -> str:
    if line.text.upper().startswith(_ZONE_NOTES):
        return ""
    if line.name == "TZNAME":
        return _without_parameters(line)
    if line.name not in ("BEGIN", "END") and not _is_readable(line):
        form = ", such as +0100 or +005328" if line.name.startswith("TZOFFSET") else ""
        raise ValueError(
            f"the VTIMEZONE {zone_name!r} has the invalid line {one_line(line.text, 100)!r}; "
            f"write a valid value{form}, or export the calendar in UTC"
        )
    return line.text


def _is_readable(line: _Line) -> bool:
    try:
        part = Component.from_ical(f"BEGIN:STANDARD\r\n{line.text}\r\nEND:STANDARD\r\n".encode())
    except ValueError, TypeError, OverflowError:
        return False
    return line.name != "RRULE" or "FREQ" in part.get("RRULE")
