"""Find short gaps between windows, as after `end: "23:59"`. Each removes and recreates the machines."""

from collections.abc import Iterator
from itertools import islice
from typing import Final, NamedTuple

import attrs

from fivespot.core.public.remarks import Remark, warning
from fivespot.core.schedule import grammar
from fivespot.core.schedule.dates import days_of, format_clock, weekday
from fivespot.core.schedule.line import DAY_SECONDS, WEEK_SECONDS, Line
from fivespot.core.schedule.local_timeline import compile_local_timeline, segment_of
from fivespot.core.schedule.spec import ScheduleSpec
from fivespot.core.texts.phrases import count_with_noun

SHORT_GAP_SECONDS: Final = 300
"""Seconds up to which a gap is probably a mistake: a host takes longer to leave and join again."""
_MAX_EDGES: Final = 10_000
_MAX_GAPS: Final = 100
"""The search on the dates of overrides ends after this many edges or gaps."""


class _LocalWindow(NamedTuple):
    """A window on one date, in local times, with the fields that set its start and its end."""

    start_field: str
    end_field: str
    start: int
    end: int
    may_exceed_day: bool = True
    """Whether an earlier start can make it last more than 24 hours, as with `open` or `startDay`."""


def short_gaps(spec: ScheduleSpec, line: Line) -> list[Remark]:
    """Return a warning for each field that causes a short gap in `line`, the line of `spec`.

    The search covers the usual week, and the dates of overrides.
    """
    # Without its dates, the schedule is the same in every week. So search the first week after time 0.
    usual = attrs.evolve(spec, holidays=(), overrides=(), valid_from=None, valid_through=None)
    remarks = [
        _gap_advice(usual, *gap)
        for gap in islice(_gaps(compile_local_timeline(usual), 0, WEEK_SECONDS), _MAX_GAPS)
    ]
    if dates := [days_of(text) for override in spec.overrides for text in override.dates]:
        # Include one more day on each side, because a gap may span midnight.
        first_day = min(dates).first - 1
        last_day = max(days.last for days in dates) + 1
        end_day = last_day + 1
        remarks += [
            _gap_advice(spec, *gap)
            for gap in islice(_gaps(line, first_day * DAY_SECONDS, end_day * DAY_SECONDS), _MAX_GAPS)
        ]
    last_by_field = {remark.field: remark for remark in remarks}
    return [last_by_field[field] for field in sorted(last_by_field)]


def gap_effect_text(seconds: float) -> str:
    """Return the part of a warning that says what happens if a schedule is inactive for only `seconds`."""
    return (
        f"inactive for only {count_with_noun(int(seconds // 60), 'minute')}, "
        "so the hosts are drained, and then lent again"
    )


def _gaps(line: Line, local: int, end: int) -> Iterator[tuple[int, int]]:
    """Yield the local start and end of each short gap that begins after `local`, up to `end`."""
    edge = line.after(local)
    for _ in range(_MAX_EDGES):
        if edge is None or edge > end:
            return
        following = line.after(edge)
        if following is not None and following - edge <= SHORT_GAP_SECONDS and not line.state(edge):
            yield edge, following
        edge = following


def _gap_advice(spec: ScheduleSpec, closes: int, opens: int) -> Remark:
    """Return the warning for the gap between two local times. The field is empty if unknown."""
    effect = f"from {format_clock(closes)} the schedule is {gap_effect_text(opens - closes)}"
    day = closes // DAY_SECONDS
    windows = [*_windows_on(spec, day), *_windows_on(spec, day - 1), *_windows_on(spec, day + 1)]
    following = [window for window in windows if window.start == opens]
    for window in windows:
        if window.end == closes and (remedy := _later_end_remedy(window, opens, following)):
            return warning.on_field("ShortGap", window.end_field, format_clock(closes), effect, remedy)
    # No window can end later, so advise an earlier start of the window after the gap.
    for window in following:
        if _can_start_at(window, closes):
            remedy = f'write "{format_clock(closes)}"'
            return warning.on_field("ShortGap", window.start_field, format_clock(opens), effect, remedy)
    return warning.on_field("ShortGap", "", format_clock(closes), effect, "let the two windows touch")


def _can_start_at(window: _LocalWindow, earlier: int) -> bool:
    """Whether `window` keeps its date and its end if it starts at the clock time of `earlier`."""
    is_same_day = earlier // DAY_SECONDS == window.start // DAY_SECONDS
    return is_same_day and (window.may_exceed_day or window.end - earlier <= DAY_SECONDS)


def _later_end_remedy(window: _LocalWindow, gap_end: int, following: list[_LocalWindow]) -> str:
    """Return the advice to extend `window` over the gap that follows it; empty if it cannot end later."""
    if window.end % DAY_SECONDS == 0:
        return ""  # the window ends at midnight already
    next_midnight = (window.end // DAY_SECONDS + 1) * DAY_SECONDS
    new_end = min(gap_end, next_midnight)
    # A window's `start` and `end` cannot describe more than 24 hours. An override's `close` has no limit.
    if new_end - window.start > DAY_SECONDS and not window.end_field.endswith("close"):
        return ""
    new_clock = "24:00" if new_end == next_midnight else format_clock(new_end)
    remedy = f'an end is not included, so write "{new_clock}"'
    if new_end != gap_end and any(_can_start_at(each, new_end) for each in following):
        remedy += ', and start the next window at "00:00"'
    return remedy


def _windows_on(spec: ScheduleSpec, day: int) -> Iterator[_LocalWindow]:
    """Yield the windows of a date. An override's time from `open` to `close` counts as the first window."""
    midnight = day * DAY_SECONDS
    segments = {
        f"windows[{index}]": segment_of(window)
        for index, window in enumerate(spec.windows or ())
        if weekday(day) in grammar.days(window.days)
    }
    for index, override in enumerate(spec.overrides):
        if any(days.first <= day <= days.last for days in map(days_of, override.dates)):
            path = f"overrides[{index}]"
            # Without `open` or `close`, use a time so far away that no gap touches it.
            opens = grammar.seconds(override.open) if override.open else -WEEK_SECONDS
            closes = grammar.seconds(override.close) if override.close else WEEK_SECONDS
            yield _LocalWindow(f"{path}.open", f"{path}.close", midnight + opens, midnight + closes)
            if override.windows is not None:
                segments = {
                    f"{path}.windows[{position}]": segment_of(window)
                    for position, window in enumerate(override.windows)
                }
            break
    for path, (start, end) in segments.items():
        yield _LocalWindow(
            f"{path}.start", f"{path}.end", midnight + start, midnight + end, may_exceed_day=start < 0
        )
