"""Find short gaps between windows, as after `end: "23:59"`. Each removes and recreates the machines."""

from collections.abc import Iterator
from itertools import chain, islice
from typing import Final

import attrs

from fivespot.core.schedule import grammar
from fivespot.core.schedule.dates import days_of, format_clock, weekday
from fivespot.core.schedule.line import DAY, WEEK, Line
from fivespot.core.schedule.precedence import line_for, segment_of
from fivespot.core.schedule.spec import ScheduleSpec
from fivespot.core.text import counted

SHORT_GAP: Final = 300
"""Seconds up to which a gap is probably a mistake: a host takes longer to leave and join again."""
_EDGES: Final = 10_000
_GAPS: Final = 100
"""The search on the dates of overrides ends after this many edges or gaps."""


def short_gaps(spec: ScheduleSpec, line: Line) -> list[tuple[str, str, str]]:
    """Return field, value and `lint`'s advice for each field that closes the schedule for a few minutes.

    Such a gap, as after `end: "23:59"`, removes and recreates the machines. The search covers the usual week,
    and the dates of overrides. `line` has the active local times of `spec`.
    """
    usual = attrs.evolve(spec, holidays=(), overrides=(), valid_from=None, valid_through=None)
    found = [_advice(usual, *gap) for gap in islice(_gaps(line_for(usual), 0, WEEK), _GAPS)]
    if dates := [days_of(text) for override in spec.overrides for text in override.dates]:
        first = min(dates).first - 1
        last = max(days.last for days in dates) + 2
        found += [_advice(spec, *gap) for gap in islice(_gaps(line, first * DAY, last * DAY), _GAPS)]
    return sorted({advice[0]: advice for advice in found}.values())


def gap_effect(seconds: float) -> str:
    """Return the part of a warning that says what happens if a schedule is inactive for only `seconds`."""
    return (
        f"inactive for only {counted(int(seconds // 60), 'minute')}, "
        "so machines are removed and created again"
    )


def _gaps(line: Line, local: int, end: int) -> Iterator[tuple[int, int]]:
    """Yield the local start and end of each short gap that begins after `local`, up to `end`.

    A short gap is an inactive time of at most `SHORT_GAP` seconds in the schedule `line`. Times are seconds
    of the local clock. The search ends after `_EDGES` changes of state.
    """
    edge = line.after(local)
    for _ in range(_EDGES):
        if edge is None or edge > end:
            return
        following = line.after(edge)
        if following is not None and following - edge <= SHORT_GAP and not line.state(edge):
            yield edge, following
        edge = following


def _advice(spec: ScheduleSpec, closes: int, opens: int) -> tuple[str, str, str]:
    """Return field, value and advice for the gap between the local times `closes` and `opens`.

    The field is the one that ends a window at `closes`, or else the one that starts the next window.
    """
    effect = f"from {format_clock(closes)} the schedule is {gap_effect(opens - closes)}"
    day = closes // DAY
    parts = list(chain.from_iterable(_parts(spec, near) for near in (day, day - 1, day + 1)))
    # An end that passes the start of its own window would shorten the window by a day.
    until = min(opens, (day + 1) * DAY)
    for _, field, start, end in parts:
        if end == closes and closes % DAY and (until - start <= DAY or field.endswith("close")):
            better = format_clock(until) if until % DAY else "24:00"
            more = "" if until == opens else ', and start the next window at "00:00"'
            return field, format_clock(closes), f'{effect}; an end is not included, so write "{better}"{more}'
    for field, _, start, _ in parts:
        if start == opens:
            return field, format_clock(opens), f'{effect}; write "{format_clock(closes)}"'
    return "", format_clock(closes), f"{effect}; let the two windows touch"


def _parts(spec: ScheduleSpec, day: int) -> Iterator[tuple[str, str, int, int]]:
    """Yield `(start field, end field, start, end)` for each window of a date, and for its override's limits.

    Start and end are local times.

    `lint` uses this to name the field that causes a short gap. `day` counts from 1970. The windows of an
    override replace the usual ones.
    """
    windows = {
        f"windows[{index}]": segment_of(window)
        for index, window in enumerate(spec.windows or ())
        if weekday(day) in grammar.days(window.days)
    }
    for index, override in enumerate(spec.overrides):
        if any(days.first <= day <= days.last for days in map(days_of, override.dates)):
            path = f"overrides[{index}]"
            opens = grammar.seconds(override.open) if override.open else -WEEK
            closes = grammar.seconds(override.close) if override.close else WEEK
            yield f"{path}.open", f"{path}.close", day * DAY + opens, day * DAY + closes
            if override.windows is not None:
                windows = {f"{path}.windows[{at}]": segment_of(it) for at, it in enumerate(override.windows)}
            break
    for path, (start, end) in windows.items():
        yield f"{path}.start", f"{path}.end", day * DAY + start, day * DAY + end
