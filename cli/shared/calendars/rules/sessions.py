"""Turn the sessions of an exchange into a usual week, holidays, and overrides for the days that differ."""

from collections import Counter
from collections.abc import Mapping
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
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.intervals import Interval, clipped, days, differences, interval_of_days, merged
from fivespot.core.schedule import CAPITAL_MARKETS
from fivespot.core.schedule.grammar import DAY_NAMES

_SHOWN: Final = 5


@attrs.frozen(kw_only=True)
class SessionCalendar:
    """The sessions of an exchange over a range of days.

    Attributes:
        zone: the time zone of the exchange.
        last: the last day, included.
        sessions: the open intervals of each trading day. The exchange is closed on a day without any.
    """

    zone: ZoneInfo
    first: date
    last: date
    sessions: Mapping[date, tuple[Interval, ...]]

    def covered_interval(self) -> Interval:
        """Return the interval for which `sessions` is known to be complete.

        It ends early if sessions begin on the evening before their day: the unknown session after the last
        day may then begin on the evening of the last day.
        """
        start, end = interval_of_days(self.first, self.last, self.zone)
        times_before_midnight = (
            interval_of_days(day, day, self.zone)[0] - opens
            for day, intervals in self.sessions.items()
            for opens, _ in intervals
        )
        return start, end - max(timedelta(), *times_before_midnight)

    def open_intervals(self) -> list[Interval]:
        """Return when the exchange is open, within `covered_interval()`."""
        all_sessions = (interval for intervals in self.sessions.values() for interval in intervals)
        return clipped(merged(all_sessions), *self.covered_interval())


def spec_of_sessions(calendar: SessionCalendar) -> dict[str, Any]:
    """Return the spec of a CapitalMarketsSchedule that opens and closes exactly as the exchange does.

    Raises:
        InvalidSpec: no spec can express this. The field is the day, or `windows`.
    """
    windows_by_day = {
        day: tuple(
            sorted(
                session_minutes(day, interval, calendar.zone) for interval in calendar.sessions.get(day, ())
            )
        )
        for day in days(calendar.first, calendar.last)
    }
    usual_week = _usual_week(windows_by_day)
    spec: dict[str, Any] = {"timezone": str(calendar.zone), "windows": _windows(usual_week)}
    unusual_days = {
        day: windows for day, windows in windows_by_day.items() if windows != usual_week[day.weekday()]
    }
    if holidays := [day.isoformat() for day, windows in unusual_days.items() if not windows]:
        spec["holidays"] = holidays
    if day_overrides := overrides(
        (day, override_for_windows(windows, usual_week[day.weekday()]))
        for day, windows in unusual_days.items()
        if windows
    ):
        spec["overrides"] = day_overrides
    if mismatches := differences(
        CAPITAL_MARKETS, spec, calendar.open_intervals(), calendar.covered_interval()
    ):
        shown = ", ".join(map(str, mismatches[:_SHOWN]))
        raise InvalidSpec("windows", shown, "the grammar cannot say these days as they are; take other years")
    return spec


def session_minutes(day: date, interval: Interval, zone: ZoneInfo) -> Hours:
    """Return start and end of a session of `day`, in minutes after the local midnight that begins `day`.

    Raises:
        InvalidSpec: no window can express the session: its start or end is no whole minute, it begins neither
            on `day` nor on the day before, or it is too long.
    """
    local = [edge.astimezone(zone) for edge in interval]
    text_for_errors = "/".join(edge.isoformat() for edge in local)

    def minute(edge: datetime) -> int:
        """Return a local time in minutes after the midnight of its own date."""
        # In some zones the clock skips midnight, so the day begins at 01:00. That counts as minute 0.
        day_start, _ = interval_of_days(edge.date(), edge.date(), zone)
        return 0 if edge == day_start else minute_of(day, edge, shown=text_for_errors)

    # Count from the midnight of `day`: an edge on the day before gets -24 hours, on the day after +24 hours.
    start, end = ((edge.date() - day).days * DAY_MINUTES + minute(edge) for edge in local)
    # A window that begins on the day before must end on `day`. Any other window may last 24 hours.
    begins_day_before = start < 0
    latest_end = DAY_MINUTES if begins_day_before else start + DAY_MINUTES
    is_start_valid = -DAY_MINUTES <= start < DAY_MINUTES
    is_end_valid = start < end and 0 <= end <= latest_end
    if not (is_start_valid and is_end_valid):
        remedy = "a window begins on its day or the evening before, and ends within a day"
        raise InvalidSpec(day.isoformat(), text_for_errors, remedy)
    return start, end


def _usual_week(shapes: Mapping[date, Shape]) -> list[Shape]:
    """Return the most common windows of each weekday. In a tie, an open day wins: `()` sorts first."""
    counts_by_weekday: list[Counter[Shape]] = [Counter() for _ in DAY_NAMES]
    for day, shape in shapes.items():
        counts_by_weekday[day.weekday()][shape] += 1
    return [max(counts, key=lambda shape: (counts[shape], shape), default=()) for counts in counts_by_weekday]


def _windows(week: list[Shape]) -> list[dict[str, Any]]:
    weekdays_by_hours: dict[Hours, list[int]] = {}
    for weekday, shape in enumerate(week):
        for hours in shape:
            weekdays_by_hours.setdefault(hours, []).append(weekday)
    return [
        {"days": _ranges(weekdays_by_hours[hours]), **window(hours)} for hours in sorted(weekdays_by_hours)
    ]


def _ranges(weekdays: list[int]) -> list[str]:
    """Return weekdays (0 is Monday) as a spec writes them, with consecutive days joined: `mon-fri`."""
    # Each day is a range with an exclusive end, so that the ranges of consecutive days merge.
    runs = merged((weekday, weekday + 1) for weekday in weekdays)
    names = ((DAY_NAMES[start], DAY_NAMES[end - 1]) for start, end in runs)
    return [first if first == last else f"{first}-{last}" for first, last in names]
