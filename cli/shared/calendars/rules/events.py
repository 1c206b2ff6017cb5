"""Turn events into overrides that close a schedule, or open it, while they last."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from datetime import date, datetime, timedelta
from typing import Any, Final
from zoneinfo import ZoneInfo

import attrs

from fivespot.cli.shared.calendars.rules.hours import (
    DAY_MINUTES,
    Hours,
    Shape,
    minute_of,
    override_for_windows,
    overrides,
    window,
)
from fivespot.core.api.schedules import MAX_ENTRIES, MAX_NAME_LENGTH
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.intervals import (
    Interval,
    clipped,
    days,
    differences,
    gaps,
    interval_of_days,
    merged,
)
from fivespot.core.schedule import TIME_BASED
from fivespot.core.texts.phrases import one_line

_ALL_DAY: Final[Hours] = (0, DAY_MINUTES)
_MORNING: Final = 9 * 60
"""The minute by which the night before is taken to have ended."""
_MOMENT: Final = timedelta(microseconds=1)


@attrs.frozen(order=True)
class CalendarEvent:
    """One occurrence of an event, from `start` to before `end`, in UTC. `name` may be empty."""

    start: datetime
    end: datetime
    name: str

    @property
    def label(self) -> str:
        """The name for a message; the start, if the event has no name."""
        return self.name or str(self.start)


@attrs.frozen(kw_only=True)
class EventCalendar:
    """Events over a range of days, and what a schedule does while they last.

    Attributes:
        events: the events, in any order. Those outside the range of days are ignored.
        zone: the time zone of the schedule.
        last: the last day, included.
        is_open_during_events: whether the schedule is open during the events and closed otherwise; else the
            reverse.
    """

    events: tuple[CalendarEvent, ...]
    zone: ZoneInfo
    first: date
    last: date
    is_open_during_events: bool

    def covered_interval(self) -> Interval:
        """Return the interval that the calendar covers: from the start of `first` to the end of `last`."""
        return interval_of_days(self.first, self.last, self.zone)

    def open_intervals(self) -> list[Interval]:
        """Return when a schedule that depends on the events alone is open, within `covered_interval()`."""
        return self.open_between(self.events, *self.covered_interval())

    def open_between(self, events: Iterable[CalendarEvent], start: datetime, end: datetime) -> list[Interval]:
        """Return the intervals from `start` to `end` in which the schedule is open, given these events."""
        during_events = clipped(merged((event.start, event.end) for event in events), start, end)
        return during_events if self.is_open_during_events else gaps(during_events, start, end)


def spec_of_events(calendar: EventCalendar, *, alone: bool = True) -> dict[str, Any]:
    """Return the spec of a TimeBasedSpotSchedule that opens and closes by the calendar's events.

    It knows only the calendar's days. `alone` is False if the caller copies only the overrides into another
    schedule, which has its own windows and days.

    Raises:
        InvalidSpec: no override can express the events of a day. The error names the day and its events.
            Or the days need more overrides than a schedule may have.
    """
    usual: Shape = () if calendar.is_open_during_events else (_ALL_DAY,)
    by_day = _events_by_day(calendar)
    override_by_day: dict[date, dict[str, Any]] = {}
    for day, events in sorted(by_day.items()):
        shape = _open_windows(day, events, calendar)
        if shape == usual:
            continue
        override = override_for_windows(shape, usual)
        name = _override_name(events)
        override_by_day[day] = {"name": name, **override} if name else override
        if not alone:
            _require_copyable(override, day, events, calendar)
            is_morning_open = any(start == 0 and end >= _MORNING for start, end in shape)
            if not is_morning_open:
                # The other schedule may have an overnight window that would reach into this morning.
                day_before = day - timedelta(days=1)
                _end_at_midnight(override_by_day.setdefault(day_before, {"name": "until midnight"}))
    windows = [{"days": ["mon-sun"], **window(hours)} for hours in usual]
    entries = overrides(sorted(override_by_day.items()))
    if len(entries) > MAX_ENTRIES:
        remedy = (
            f"these days need {len(entries):,} overrides, and a schedule may have {MAX_ENTRIES:,}; "
            "name fewer days with --years"
        )
        raise InvalidSpec("years", f"{calendar.first}/{calendar.last}", remedy)
    known = {"validFrom": str(calendar.first), "validThrough": str(calendar.last), "otherDaysUnknown": True}
    spec = {
        "timezone": str(calendar.zone),
        **(known if alone else {}),
        "windows": windows,
        "overrides": entries,
    }
    _require_exact(spec, calendar, by_day)
    return spec


def _require_copyable(
    override: Mapping[str, Any], day: date, events: list[CalendarEvent], calendar: EventCalendar
) -> None:
    """Events that close a schedule may only shorten its windows. A list of windows would replace them."""
    events_close_schedule = not calendar.is_open_during_events
    if events_close_schedule and override.get("windows"):
        remedy = (
            "an override closes a day's morning, its evening or all of it; make it one of these, "
            "write the day's windows by hand, or take a schedule of the events alone (--name)"
        )
        raise InvalidSpec(day.isoformat(), _describe_events(events, calendar.zone), remedy)


def _require_exact(
    spec: Mapping[str, Any], calendar: EventCalendar, by_day: Mapping[date, list[CalendarEvent]]
) -> None:
    """Raise InvalidSpec unless the schedule of `spec` is open exactly when the calendar is.

    The two can differ when daylight saving time ends, because the local clock then shows an hour twice.
    """
    if mismatches := differences(TIME_BASED, spec, calendar.open_intervals(), calendar.covered_interval()):
        day = mismatches[0].start.astimezone(calendar.zone).date()
        remedy = "the clock reads these minutes twice, so no window can say which; move the event by an hour"
        events = _describe_events(by_day[day], calendar.zone) or "an event"
        shown = f"{events}: {mismatches[0]}, and should not be"
        raise InvalidSpec(day.isoformat(), shown, remedy)


def _override_name(events: Iterable[CalendarEvent]) -> str:
    names = dict.fromkeys(event.name for event in events if event.name)
    return one_line("; ".join(names), MAX_NAME_LENGTH)


def _end_at_midnight(entry: dict[str, Any]) -> None:
    """Change an override so that the windows of its date end at midnight at the latest.

    A window that lasts overnight belongs to the day on which it starts. So only this override, and not that
    of the next day, can close the next morning. An override with its own windows or `close` stays as it is.
    """
    if "windows" not in entry:
        entry.setdefault("close", "24:00")


def _events_by_day(calendar: EventCalendar) -> Mapping[date, list[CalendarEvent]]:
    by_day = defaultdict(list)
    for event in sorted(calendar.events):
        for start, end in clipped([(event.start, event.end)], *calendar.covered_interval()):
            last = (end - _MOMENT).astimezone(calendar.zone).date()
            for day in days(start.astimezone(calendar.zone).date(), last):
                by_day[day].append(attrs.evolve(event, start=start, end=end))
    return by_day


def _open_windows(day: date, events: list[CalendarEvent], calendar: EventCalendar) -> Shape:
    begins, ends = interval_of_days(day, day, calendar.zone)
    events_for_error = _describe_events(events, calendar.zone)

    def minute(edge: datetime) -> int:
        # The start of the day is always minute 0, even where the clock skips from midnight to 01:00.
        if edge in (begins, ends):
            return 0 if edge == begins else DAY_MINUTES
        return minute_of(day, edge.astimezone(calendar.zone), events_for_error)

    opens = calendar.open_between(events, begins, ends)
    return tuple(merged((minute(start), minute(end)) for start, end in opens))


def _describe_events(events: Iterable[CalendarEvent], zone: ZoneInfo) -> str:
    return ", ".join(
        f"{event.name or 'an event'} from {event.start.astimezone(zone).isoformat()} to "
        f"{event.end.astimezone(zone).isoformat()}"
        for event in events
    )
