"""Dates that a spec closes, and that the window of the day before or after still reaches into."""

from collections.abc import Iterator
from typing import Final

from fivespot.core.api.schedules import TimeBasedSpec
from fivespot.core.schedule import grammar
from fivespot.core.schedule.dates import Days, days_of, format_clock, format_day
from fivespot.core.schedule.line import DAY, Line
from fivespot.core.schedule.spec import ScheduleSpec

_WHOLE_DAY: Final = (0, DAY)
_OTHER_WAY: Final = "or keep the closed dates in a schedule of their own, and combine both with allOf"


def dates_still_open(spec: ScheduleSpec, line: Line, today: int | None) -> Iterator[tuple[str, str, str]]:
    """Yield field, value and `lint`'s advice for closed dates on which the schedule is still active.

    A holiday closes only the windows of its own date, so a night from the day before reaches into it. `line`
    has the active local times of `spec`. `holidays` and `overrides` each yield only their first such date.
    Dates before `today`, in days since 1970, do not count.
    """
    for entries in (_holidays(spec), _overrides(spec)):
        found = (
            (field, text, said)
            for field, text, days, closed in entries
            # The other dates of a range are like its second one, or end like its last one.
            for day in sorted({days.first, min(days.first + 1, days.last), days.last})
            if (today is None or day >= today) and (said := _advice(spec, line, day, *closed))
        )
        if first := next(found, None):
            field, text, advice = first
            others = len({other for other, _, _ in found} - {field})
            yield field, text, f"{advice}; the same goes for {others} more" if others else advice


def _holidays(spec: ScheduleSpec) -> Iterator[tuple[str, str, Days, tuple[int, int]]]:
    """Yield the first and the last day of each holiday, to check that they are really closed.

    Each item has the field, its value, the day, and the closed range in seconds after midnight. A day that an
    override gives its own windows is left out.
    """
    reopened = [
        days_of(text) for entry in spec.overrides if entry.windows is not None for text in entry.dates
    ]
    for index, text in enumerate(spec.holidays):
        days = days_of(text)
        for first in dict.fromkeys((days.first, days.last)):
            if not any(other.first <= first <= other.last for other in reopened):
                yield f"holidays[{index}]", text, Days(first, first), _WHOLE_DAY


def _overrides(spec: ScheduleSpec) -> Iterator[tuple[str, str, Days, tuple[int, int]]]:
    """Yield each part of a day that an override closes, to check that it is really closed.

    Each item has the field, its value, the days, and the closed range in seconds after midnight: the whole
    day, the time before `open`, or the time after `close`.
    """
    for index, entry in enumerate(spec.overrides):
        closed = [_WHOLE_DAY] if entry.windows == () else []
        closed += [(0, grammar.seconds(entry.open))] if entry.open is not None else []
        closed += [(grammar.seconds(entry.close), DAY)] if entry.close is not None else []
        for position, text in enumerate(entry.dates):
            for seconds in closed:
                yield f"overrides[{index}].dates[{position}]", text, days_of(text), seconds


def _advice(spec: ScheduleSpec, line: Line, day: int, start: int, end: int) -> str | None:
    """Return `lint`'s advice if a window of the day before or after reaches into a closed time; else None.

    The time from `start` to `end`, in seconds after midnight, is meant to be closed on `day`, in days since
    1970. `line` has the local times at which the schedule is active.
    """
    start = day * DAY + start
    end = day * DAY + end
    if start >= end:
        return None
    edge = line.after(start)
    if line.state(start) and line.state(day * DAY - 1) and line.state(day * DAY):
        until = f" until {format_clock(edge)}" if edge is not None and edge < (day + 1) * DAY else ""
        return (
            f"the window of the day before goes on past midnight, so {format_day(day)} is still open{until}; "
            f'to end it at midnight, give {format_day(day - 1)} an override with close: "24:00", {_OTHER_WAY}'
        )
    # On an exchange, the session of the next day is meant to begin on the evening of a holiday.
    if isinstance(spec, TimeBasedSpec) and (line.state(start) or (edge is not None and edge < end)):
        return (
            f"the window of the next day begins before midnight, so {format_day(day)} is open then; "
            f'to begin it at midnight, give {format_day(day + 1)} an override with open: "00:00", '
            f"{_OTHER_WAY}"
        )
    return None
