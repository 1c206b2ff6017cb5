"""Events from iCalendar files (RFC 5545). The packages of the extra `5spot[ical]` expand the recurrences."""

import hashlib
import os
import warnings
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, date, datetime, time, timedelta
from importlib.metadata import version
from pathlib import Path
from typing import Any, Final
from zoneinfo import ZoneInfo

import attrs

from fivespot.adapters.extras import how_to_install
from fivespot.cli.shared.calendars.guesses import periods, refuse_if_misread, version_key
from fivespot.cli.shared.calendars.home_zone import common_home, has_dates, has_floating_times
from fivespot.cli.shared.calendars.ics_lines import EVENT_PLACE_PROPERTY, prepare_for_parser
from fivespot.cli.shared.calendars.limits import MAX_BYTES, refuse_too_many
from fivespot.cli.shared.calendars.mixed_types import unify_types
from fivespot.cli.shared.calendars.properties import property_values
from fivespot.cli.shared.calendars.read_lines import only_read_lines
from fivespot.cli.shared.calendars.rules.arguments import OptionMissing
from fivespot.cli.shared.calendars.rules.dialects import instant_meant, is_shorter_than_a_day, whole_minutes
from fivespot.cli.shared.calendars.rules.events import CalendarEvent
from fivespot.cli.shared.calendars.rules.locations import words_of
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.selection import EventFile, Occurrence
from fivespot.cli.shared.calendars.unread import unread_parts
from fivespot.cli.shared.calendars.zone_rules import apply_own_zones, own_zones, zones_of_the_package
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.library.intervals import interval_of_days
from fivespot.core.public.arguments import one_or_many
from fivespot.core.texts.phrases import one_line
from fivespot.core.times import zones

type Paths = str | os.PathLike[str] | Iterable[str | os.PathLike[str]]

_PACKAGES: Final = ("icalendar", "recurring-ical-events")
_DAY: Final = timedelta(days=1)
_NO_MARGINS: Final = Margins()


class NoICalendar(FivespotError):  # noqa: N818 - a fact about the installation
    """The packages are not installed."""


@attrs.frozen
class Export:
    """The bytes of an iCalendar file. They are read once, because a pipe has them only once."""

    path: Path
    body: bytes = attrs.field(repr=False)


def read_exports(path: Paths) -> list[Export]:
    """Read one or more files. Raise InvalidSpec if that fails, or if one is too large."""
    paths = list(one_or_many("path", path, str | os.PathLike, "the path of an iCalendar file"))
    if not paths:
        raise InvalidSpec("path", paths, "name at least one iCalendar file")
    return [_read_export(Path(each)) for each in paths]


def _read_export(path: Path) -> Export:
    try:
        with path.open("rb") as file:
            body = file.read(MAX_BYTES + 1)
    except OSError as error:
        raise InvalidSpec("FILE", str(path), error.strerror or str(error)) from error
    if len(body) > MAX_BYTES:
        raise InvalidSpec(
            "FILE", str(path), f"it holds more than {MAX_BYTES // 2**20} MiB; export fewer years"
        )
    return Export(path, body)


def package_versions() -> str:
    """Return the names and versions of the packages that `event_file` has used."""
    return " and ".join(f"{package} {version(package)}" for package in _PACKAGES)


def event_file(
    export: Export,
    zone: ZoneInfo | None,
    first: date,
    last: date,
    margins: Margins = _NO_MARGINS,
    *,
    for_overrides: bool = False,
) -> EventFile:
    """Read every occurrence that, with its margins, touches the days from `first` to `last`, both included.

    All-day events and floating times (times without a zone) are read in `zone`. If `zone` is None, a file
    with such events or times is read in the zone that it names; any other file is read in UTC. A file
    `for_overrides` always needs a zone, because these are pasted into a schedule with the hosts' clock.

    If the file has the property X-WR-TIMEZONE, floating times are read in that property's zone instead. A
    series that is written in UTC then recurs at a fixed local time of that zone.

    Events marked as free time (TRANSP) count, because common calendar programs mark all-day events as free.

    Raises:
        NoICalendar: the packages are not installed.
        OptionMissing: a zone is needed, and neither `zone` nor the file names it.
        InvalidSpec: this is no iCalendar file, or a part of it is unreadable or ambiguous.
    """
    try:
        import icalendar  # noqa: PLC0415 - an extra
        import recurring_ical_events  # noqa: PLC0415
    except ImportError as error:
        raise NoICalendar(
            f"iCalendar files need the packages icalendar and recurring-ical-events; {how_to_install('ical')}"
        ) from error
    begin, end = _search_range(first, last, margins)
    path = export.path
    try:
        source = prepare_for_parser(export.body, begin, end)
        text = only_read_lines(source.text)
        with zones_of_the_package():
            with warnings.catch_warnings():
                # The packages warn about a vendor's name for a time zone, although they understand it.
                warnings.simplefilter("ignore")
                calendars = icalendar.Calendar.from_ical(text.encode(), multiple=True)
            refuse_too_many(calendars, "VTIMEZONE", begin, end)
            for calendar in calendars:
                apply_own_zones(calendar)
            refuse_if_misread(calendars)
            home = common_home(calendars)
            is_home_known = home is not None and not any(home in own_zones(each) for each in calendars)
            has_all_day_events = any(map(has_dates, calendars))
            floating_calendars = [calendar for calendar in calendars if has_floating_times(calendar)]
            needs_zone = has_all_day_events or any("X-WR-TIMEZONE" not in each for each in floating_calendars)
            if zone is None:
                if not is_home_known and (needs_zone or (for_overrides and source.labels)):
                    raise _zone_missing(path, has_local_times=needs_zone)
                needs_home = has_all_day_events or floating_calendars or for_overrides
                zone = zones.zone(home if home and needs_home else zones.DEFAULT_ZONE)
            for calendar in calendars:
                _share_locations(calendar)
                unify_types(calendar, zone)
            refuse_too_many(calendars, "VEVENT", begin, end, source.single_days)
            unread_part_warnings = tuple(unread_parts(calendars))
            search_start = begin - _longest_period(calendars)
            found = [
                (str(parsed.get(EVENT_PLACE_PROPERTY)), _occurrence(parsed, zone, margins))
                for calendar in calendars
                for parsed in recurring_ical_events.of(calendar).between(search_start, end)
            ]
    # The packages raise these if a file violates RFC 5545, or has a date in the year 10000.
    except (ValueError, LookupError, TypeError, AttributeError, OverflowError) as error:
        raise InvalidSpec("FILE", str(path), f"it cannot be read as iCalendar: {error}") from error
    if not calendars:
        raise InvalidSpec("FILE", str(path), "it has no VCALENDAR")
    range_start, range_end = interval_of_days(first, last, zone)
    found = [(place, each) for place, each in found if _touches(each.event, range_start, range_end)]
    return EventFile(
        name=one_line(path.name),
        label=one_line(str(path)),
        digest=f"sha256:{hashlib.sha256(export.body).hexdigest()}",
        occurrences=tuple(occurrence for _, occurrence in found),
        names_outside_range=_labels_without_occurrence(source.labels, {place for place, _ in found}),
        unread_part_warnings=unread_part_warnings,
        zone=zone,
        home=home if is_home_known else None,
        home_is_guessed=source.uses_zones and not any("X-WR-TIMEZONE" in calendar for calendar in calendars),
        needs_zone=needs_zone,
    )


def _zone_missing(path: Path, *, has_local_times: bool) -> OptionMissing:
    needing = "its all-day events and times without a zone" if has_local_times else "overrides"
    return OptionMissing(
        f"--timezone is missing: {path} names no single known time zone, and {needing} need one; "
        "name that of the hosts, such as --timezone Europe/London"
    )


def _search_range(first: date, last: date, margins: Margins) -> tuple[date, date]:
    """Return the dates between which to search for occurrences that touch the days from `first` to `last`.

    The range is wider than those days, so the caller has to drop the surplus occurrences.
    """
    # Two days, because time zones can be more than one day apart, and a third day for the margins.
    slack = (3 if margins else 2) * _DAY
    return first - slack, last + _DAY + slack


def _longest_period(calendars: Iterable[Any]) -> timedelta:
    """Return the greatest length of an occurrence that has its own period; one day if there is none.

    Such an occurrence may last longer than its event, but recurring_ical_events looks back only by the
    event's length. So a search has to start earlier by the result.
    """
    return max((period for calendar in calendars for period in periods(calendar)), default=_DAY)


def _labels_without_occurrence(label_by_place: Mapping[str, str], used_places: set[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(label for place, label in label_by_place.items() if place not in used_places))


def _share_locations(calendar: Any) -> None:
    """Give the copies of an event the locations of all, in place.

    An export may repeat a class for each of its rooms, and the packages take only one of the copies.
    """
    copies_by_version = defaultdict(list)
    for event in calendar.walk("VEVENT"):
        if "UID" in event:
            copies_by_version[version_key(event)].append(event)
    for copies in copies_by_version.values():
        if len(copies) > 1:
            named = [_locations(event) for event in copies]
            shared = sorted({each for locations in named for each in locations}) if all(named) else []
            for event in copies:
                event["LOCATION"] = shared


def _locations(event: Any) -> Sequence[str]:
    texts = (one_line(str(value)) for value in property_values(event, "LOCATION"))
    return [text for text in texts if words_of(text)]


def _touches(event: CalendarEvent, start: datetime, end: datetime) -> bool:
    """Whether an event overlaps the time from `start` up to `end`, or has no length and lies inside it."""
    return event.start < end and (event.end > start or event.start >= start)


def _occurrence(parsed: Any, zone: ZoneInfo, margins: Margins) -> Occurrence:
    if isinstance(parsed.start, datetime):
        midnight = time()  # the time of day for an end that is only a date
        exact = instant_meant(parsed.start, zone, midnight), instant_meant(parsed.end, zone, midnight)
        start, end = whole_minutes(*exact, zone)
    else:
        # The end date is exclusive. But for a one-day event, some programs write the start date as the end.
        last_day = max(parsed.start, parsed.end - _DAY)
        exact = interval_of_days(parsed.start, last_day, zone)
        start, end = exact
    status = str(parsed.get("STATUS", "")).upper()
    with_margins = margins.around((start, end))
    # An event without a length has only its margins.
    counted_time = (start, end) if start < end else with_margins
    return Occurrence(
        event=CalendarEvent(*with_margins, one_line(str(parsed.get("SUMMARY", "")))),
        own_time=(start, end),
        locations=tuple(_locations(parsed)),
        is_cancelled=status == "CANCELLED",
        is_free=status == "TENTATIVE" or str(parsed.get("TRANSP")).upper() == "TRANSPARENT",
        is_rounded=start < end and [start, end] != [edge.astimezone(UTC) for edge in exact],
        is_short=is_shorter_than_a_day(*counted_time, clocks=(zone, exact[0].tzinfo or zone)),
    )
