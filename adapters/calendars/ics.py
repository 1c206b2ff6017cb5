"""Events from iCalendar files (RFC 5545). The packages of the extra `5spot[ical]` expand the recurrences."""

import hashlib
import warnings
from collections.abc import Iterable
from datetime import date, datetime, time, timedelta
from importlib.metadata import version
from pathlib import Path
from typing import Any, Final
from zoneinfo import ZoneInfo

import attrs

from fivespot.adapters.calendars.guesses import periods, refuse_guesses
from fivespot.adapters.calendars.home_zone import common_home, has_dates, has_floating_times
from fivespot.adapters.calendars.ics_lines import prepared
from fivespot.adapters.calendars.limits import MAX_BYTES, refuse_too_many
from fivespot.adapters.calendars.mixed_types import unify_types
from fivespot.adapters.extras import how_to_install
from fivespot.core import zones
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.text import one_line
from fivespot.core.tools.calendar.dialects import instant_meant, whole_minutes
from fivespot.core.tools.calendar.events import CalendarEvent
from fivespot.core.tools.calendar.intervals import span

_PACKAGES: Final = ("icalendar", "recurring-ical-events")
_DAY: Final = timedelta(days=1)


class NoICalendar(FivespotError):  # noqa: N818 - a fact about the installation
    """The packages are not installed."""


@attrs.frozen(kw_only=True)
class EventFile:
    """The events of a file in a range of days.

    Attributes:
        name: of the file, without its folder.
        source: the hash of the file, and the packages that read it.
        events: in order, without those that are cancelled or have no length.
        cancelled: names of the cancelled ones.
        moments: names of those without length.
        zone: of the whole days, and of the range of days.
        home: the zone that the file names; None if it names none, or several.
        needs_zone: whether `zone` decides when an event is: it lasts whole days, or its times have no zone.
    """

    name: str
    source: str
    events: tuple[CalendarEvent, ...]
    cancelled: tuple[str, ...]
    moments: tuple[str, ...]
    zone: ZoneInfo
    home: str | None
    needs_zone: bool


def event_file(path: Path, zone: ZoneInfo | None, first: date, last: date) -> EventFile:
    """Read every occurrence that touches the days from `first` to `last`, both included.

    Whole days are days of `zone`. Times without a zone are in `zone`, unless the file has X-WR-TIMEZONE. Then
    they are in that one, and a series in UTC recurs at the same local time there. If `zone` is None, it is
    the zone that a file with whole days or such times names, and else UTC.
    Events marked as free time (TRANSP) count, since the large programs mark whole days so by default.

    Raises:
        NoICalendar: the packages are not installed.
        InvalidSpec: this is no iCalendar file, or a part of it is unreadable or ambiguous.
    """
    try:
        import icalendar  # noqa: PLC0415 - an extra
        import recurring_ical_events  # type: ignore[import-untyped]  # noqa: PLC0415
    except ImportError as error:
        raise NoICalendar(
            f"iCalendar files need the packages icalendar and recurring-ical-events; {how_to_install('ical')}"
        ) from error
    # One day more on either side, for zones that are a day apart, and another for what is counted from there.
    begin, end = first - 2 * _DAY, last + 3 * _DAY
    try:
        with path.open("rb") as file:
            body = file.read(MAX_BYTES + 1)
        if len(body) > MAX_BYTES:
            raise ValueError(f"it holds more than {MAX_BYTES // 2**20} MiB; export fewer years")  # noqa: TRY301
        # This also removes the time zones that an earlier file has defined.
        icalendar.use_zoneinfo()  # type: ignore[no-untyped-call]
        with warnings.catch_warnings():
            # The packages warn about a vendor's name for a time zone, although they understand it.
            warnings.simplefilter("ignore")
            calendars = icalendar.Calendar.from_ical(prepared(body, begin, end).encode(), multiple=True)
        refuse_too_many(calendars, ("STANDARD", "DAYLIGHT"), begin, end)
        refuse_guesses(calendars)
        home, dated = common_home(calendars), any(map(has_dates, calendars))
        floating = [calendar for calendar in calendars if has_floating_times(calendar)]
        zone = zone or zones.zone(home if home and (dated or floating) else zones.DEFAULT)
        for calendar in calendars:
            unify_types(calendar, zone)
        refuse_too_many(calendars, ("VEVENT",), begin, end)
        # The packages search by the length of the event, but an occurrence may have its own, longer one.
        longest = max((period for calendar in calendars for period in periods(calendar)), default=_DAY)
        found = sorted(
            (_event(occurrence, zone), str(occurrence.get("STATUS", "")).upper() == "CANCELLED")
            for calendar in calendars
            for occurrence in recurring_ical_events.of(calendar).between(begin - longest, end)
        )
    except OSError as error:
        raise InvalidSpec("FILE", str(path), error.strerror or str(error)) from error
    # The packages raise these if a file violates RFC 5545, or has a date in the year 10000.
    except (ValueError, LookupError, TypeError, AttributeError, OverflowError) as error:
        raise InvalidSpec("FILE", str(path), f"it cannot be read as iCalendar: {error}") from error
    if not calendars:
        raise InvalidSpec("FILE", str(path), "it has no VCALENDAR")
    start, end = span(first, last, zone)
    found = [
        entry for entry in found if entry[0].start < end and (entry[0].end > start or entry[0].start >= start)
    ]
    valid = [event for event, cancelled in found if not cancelled]
    read_by = " and ".join(f"{package} {version(package)}" for package in _PACKAGES)
    return EventFile(
        name=path.name,
        source=f"sha256:{hashlib.sha256(body).hexdigest()}, read by {read_by}",
        events=tuple(event for event in valid if event.start < event.end),
        cancelled=_names(event for event, cancelled in found if cancelled),
        moments=_names(event for event in valid if event.start >= event.end),
        zone=zone,
        home=home,
        needs_zone=dated or any("X-WR-TIMEZONE" not in calendar for calendar in floating),
    )


def _names(events: Iterable[CalendarEvent]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(event.name or str(event.start) for event in events))


def _event(occurrence: Any, zone: ZoneInfo) -> CalendarEvent:
    start, end = occurrence.start, occurrence.end
    if isinstance(start, datetime):
        start, end = whole_minutes(instant_meant(start, zone, time()), instant_meant(end, zone, time()), zone)
    else:
        # Some programs write the same date for the start and the end of one day.
        start, end = span(start, max(start, end - _DAY), zone)
    return CalendarEvent(start, end, one_line(str(occurrence.get("SUMMARY", ""))))
