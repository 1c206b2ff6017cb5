"""Which rules the time zones of an iCalendar file have (ADR/0004).

A name that the package tzdata lists has its rules from there, because a file's copy may be out of date. Any
other name has those that the file defines. There is one exception: some programs call London `GMT`, or New
York `EST`. So a definition with summer time counts if its name is that of a fixed offset.
"""

import copy
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, tzinfo
from pickle import PicklingError
from typing import Any, Final

lazy from icalendar.timezone import tzp
lazy from icalendar.timezone.zoneinfo import ZONEINFO

from fivespot.cli.shared.calendars.properties import WITH_ZONES, property_values, times_in
from fivespot.core.times import zones

_FIXED_BUT_LINKED: Final = ("EST", "HST", "MST")
"""tzdata links these names to cities, which had other offsets long ago."""
_REQUIRED_IN_PART: Final = ("DTSTART", "TZOFFSETFROM", "TZOFFSETTO")
_PARSER_LOCK: Final = threading.Lock()


@contextmanager
def zones_of_the_package() -> Iterator[None]:
    """Make icalendar take zones from tzdata instead of the system, and forget those of earlier files.

    Its source of zones is global, and it has no way to ask for the present one. So its state is put back.
    """

    class PackageZones(ZONEINFO):
        def knows_timezone_id(self, tzid: str) -> bool:
            return listed_name(tzid) is not None

        def timezone(self, name: str) -> tzinfo | None:
            listed = listed_name(name)
            return zones.zone(listed) if listed else None

        def create_timezone(self, tz: Any) -> tzinfo | None:  # type: ignore[override]
            if not tz.subcomponents and "TZOFFSETTO" not in tz:
                return None  # `read_lines.py` leaves only the name of a zone that no event uses
            label = f"the VTIMEZONE {str(tz.get('TZID'))!r}"
            try:
                named = copy.deepcopy(tz)
            except PicklingError as error:  # a zone of `zones.zone` cannot be copied
                raise ValueError(f"{label} has a time with a TZID; remove `;TZID=...` there") from error
            for part in named.subcomponents:
                if missing := [name for name in _REQUIRED_IN_PART if name not in part]:
                    raise ValueError(f"{label} has a {part.name} without {missing[0]}; add that line")
                # With X-WR-TIMEZONE, the packages take a time whose offset has no name for a floating one.
                if not part.get("TZNAME"):
                    part["TZNAME"] = "local"
            try:
                return super().create_timezone(named)
            except ValueError as error:
                raise ValueError(f"{label}: {error}; correct it, or export the calendar in UTC") from error

    with _PARSER_LOCK:
        state = dict(vars(tzp))
        try:
            tzp.use(PackageZones())
            yield
        finally:
            vars(tzp).update(state)


def listed_name(tzid: object) -> str | None:
    """Return the name under which tzdata lists a TZID; None if it does not."""
    name = str(tzid).strip("/").removeprefix("posix/")
    return name if name in zones.names() else None


def is_fixed_name(tzid: object) -> bool:
    """Whether a TZID is a name of tzdata that means a fixed offset, such as `GMT`."""
    name = listed_name(tzid)
    return name is not None and (name in _FIXED_BUT_LINKED or zones.zone(name).utcoffset(None) is not None)


def overrides_package(definition: Any) -> bool:
    """Whether a VTIMEZONE counts although tzdata has its name."""
    if not is_fixed_name(definition.get("TZID")) or not definition.walk("DAYLIGHT"):
        return False
    # Outlook writes a DAYLIGHT with the standard offset for a zone without summer time.
    offsets = {
        offset.td
        for part in definition.subcomponents
        for offset in (*property_values(part, "TZOFFSETFROM"), *property_values(part, "TZOFFSETTO"))
    }
    return len(offsets) > 1


def own_zones(calendar: Any) -> dict[str, tzinfo]:
    """Return the zones of a calendar that override those of tzdata, by name."""
    definitions = filter(overrides_package, calendar.walk("VTIMEZONE"))
    return {str(listed_name(each["TZID"])): each.to_tz(lookup_tzid=False) for each in definitions}


def apply_own_zones(calendar: Any) -> None:
    """Give the times of a parsed calendar its `own_zones`, in place."""
    for name, zone in own_zones(calendar).items():
        for value in _readable_times(calendar):
            value.dt = _with_zone_replaced(value.dt, zones.zone(name), zone)


def _readable_times(calendar: Any) -> Iterator[Any]:
    for event in calendar.walk("VEVENT"):
        for name in set(WITH_ZONES) - {broken for broken, _ in event.errors}:
            for line in property_values(event, name):
                yield from times_in(line)


def _with_zone_replaced(value: object, old: tzinfo, new: tzinfo) -> object:
    if isinstance(value, tuple):  # a period
        return tuple(_with_zone_replaced(edge, old, new) for edge in value)
    return value.replace(tzinfo=new) if isinstance(value, datetime) and value.tzinfo is old else value
