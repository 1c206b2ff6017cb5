"""Dates that a spec closes, and that the window of the day before or after still reaches into.

A holiday or an override closes only the windows of its own date. A night window of the day before goes on.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

import attrs

from fivespot.core.api.schedules import TimeBasedSpec
from fivespot.core.public.remarks import Remark, note
from fivespot.core.schedule import grammar
from fivespot.core.schedule.dates import Days, days_of, format_clock, format_day, index_containing
from fivespot.core.schedule.line import DAY_SECONDS, Line
from fivespot.core.schedule.precedence import days_with_own_windows
from fivespot.core.schedule.spec import ScheduleSpec

_WHOLE_DAY: Final = (0, DAY_SECONDS)
_OTHER_WAY: Final = "or keep the closed dates in a schedule of their own, and combine both with allOf"


class _Closure(NamedTuple):
    """A part of some days that a field means to close. `seconds` are its start and end after midnight."""

    field: str
    value: str
    days: Days
    seconds: tuple[int, int]


def dates_still_open(spec: ScheduleSpec, line: Line, today: int | None) -> Iterator[Remark]:
    """Yield notes on closed dates on which `line`, the line of `spec`, is still active.

    Only the first such date in `spec.holidays` and the first in `spec.overrides` are yielded. The note
    counts the further ones. Dates before the day number `today` do not count.
    """
    for closures in (_holiday_closures(spec), _override_closures(spec)):
        still_open = list(_closures_still_open(spec, line, closures, today))
        if not still_open:
            continue
        first = still_open[0]
        other_fields = {each.field for each in still_open} - {first.field}
        more = f"; the same goes for {len(other_fields)} more" if other_fields else ""
        yield attrs.evolve(first, remedy=first.remedy + more)


def _closures_still_open(
    spec: ScheduleSpec, line: Line, closures: Iterator[_Closure], today: int | None
) -> Iterator[Remark]:
    for closure in closures:
        days = closure.days
        # Check three days of a range: the first and the last, which border on days outside the range, and
        # the second as a sample of the days between them.
        for day in sorted({days.first, min(days.first + 1, days.last), days.last}):
            if today is not None and day < today:
                continue
            if advice := _advice_if_open(spec, line, day, *closure.seconds):
                yield note.on_field("ClosedDateOpen", closure.field, closure.value, *advice)


def _holiday_closures(spec: ScheduleSpec) -> Iterator[_Closure]:
    """Yield the first and the last day of each holiday, unless the windows of an override apply then.

    A holiday may be a range of days. The windows of other days can reach only into its two ends.
    """
    reopened = [days for days, _ in days_with_own_windows(spec)]
    for index, text in enumerate(spec.holidays):
        days = days_of(text)
        for day in dict.fromkeys((days.first, days.last)):
            if index_containing(reopened, day) is None:
                yield _Closure(f"holidays[{index}]", text, Days(day, day), _WHOLE_DAY)


def _override_closures(spec: ScheduleSpec) -> Iterator[_Closure]:
    for index, override in enumerate(spec.overrides):
        closed_parts: list[tuple[int, int]] = []
        if override.windows == ():
            closed_parts.append(_WHOLE_DAY)
        if override.open is not None:
            closed_parts.append((0, grammar.seconds(override.open)))
        if override.close is not None:
            closed_parts.append((grammar.seconds(override.close), DAY_SECONDS))
        for position, text in enumerate(override.dates):
            for seconds in closed_parts:
                yield _Closure(f"overrides[{index}].dates[{position}]", text, days_of(text), seconds)


def _advice_if_open(spec: ScheduleSpec, line: Line, day: int, start: int, end: int) -> tuple[str, str] | None:
    """Return text and remedy if a window of the day before or after reaches into the closed time of `day`.

    That time is from `start` to `end`, in seconds after midnight.
    """
    if start >= end:
        return None
    midnight = day * DAY_SECONDS
    next_change = line.after(midnight + start)
    is_open_at_start = line.state(midnight + start)
    is_open_from_day_before = is_open_at_start and line.state(midnight - 1) and line.state(midnight)
    if is_open_from_day_before:
        until = ""
        if next_change is not None and next_change < midnight + DAY_SECONDS:
            until = f" until {format_clock(next_change)}"
        remedy = _override_remedy(spec, day - 1, 'close: "24:00"')
        return (
            f"the window of the day before goes on past midnight, so {format_day(day)} is still open{until}",
            f"to end it at midnight, {remedy}, {_OTHER_WAY}",
        )
    # The day before is not the cause. So a window that is open in the closed time belongs to the next day.
    is_open_in_closed_time = is_open_at_start or (next_change is not None and next_change < midnight + end)
    # An exchange's next session is meant to begin on a holiday's evening, so that needs no advice.
    is_exchange = not isinstance(spec, TimeBasedSpec)
    if is_open_in_closed_time and not is_exchange:
        remedy = _override_remedy(spec, day + 1, 'open: "00:00"')
        return (
            f"the window of the next day begins before midnight, so {format_day(day)} is open then",
            f"to begin it at midnight, {remedy}, {_OTHER_WAY}",
        )
    return None


def _override_remedy(spec: ScheduleSpec, day: int, setting: str) -> str:
    """Return how to give `day` alone this setting. A second override of a date would be refused."""
    for index, override in enumerate(spec.overrides):
        dates = [days_of(text) for text in override.dates]
        if dates == [Days(day, day)]:
            return f"set {setting} in overrides[{index}]"
        if any(days.first <= day <= days.last for days in dates):
            return f"move {format_day(day)} from overrides[{index}] to a copy of it with {setting}"
    return f"give {format_day(day)} an override with {setting}"
