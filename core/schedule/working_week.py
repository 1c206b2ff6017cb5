"""The windows in which a host is lent, given the week in which its owner works.

They are not the exact opposite of that week: it would begin the drain as the owner arrives, and lend lunch.
A *span* is a start and an end, in seconds from Monday 00:00.
"""

from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import Final, NamedTuple

from fivespot.core.schedule.grammar import DAY_NAMES
from fivespot.core.schedule.line import DAY_SECONDS, WEEK_SECONDS, edges_of

type Span = tuple[int, int]

MARGIN_SECONDS: Final = 15 * 60
"""A loan ends this long before work begins."""
LONGEST_BREAK_SECONDS: Final = 2 * 3600
"""A gap between two shifts is lent only if it is longer."""


class WeeklyWindow(NamedTuple):
    """An entry of a schedule's `windows`."""

    days: list[str]
    start: str
    end: str


class WorkingWeek(NamedTuple):
    """The owner's hours with their breaks, and the lent ones. Equal weeks give equal values."""

    work: list[WeeklyWindow]
    lent: list[WeeklyWindow]


def working_week(shifts: Iterable[Span]) -> WorkingWeek | None:
    """Return the week of an owner who works in these shifts; None if they leave no time to lend."""
    weeks = (-WEEK_SECONDS, 0, WEEK_SECONDS)  # a shift or a gap may cross the end of the week
    edges = edges_of((week + start, week + end) for start, end in shifts for week in weeks)
    gaps = [
        (start, end)
        for start, end in zip(edges[1::2], edges[2::2], strict=False)
        if 0 <= start < WEEK_SECONDS and end - start > LONGEST_BREAK_SECONDS
    ]
    if not gaps:
        return None
    next_starts = [*(start for start, _ in gaps[1:]), gaps[0][0] + WEEK_SECONDS]
    work = zip((end for _, end in gaps), next_starts, strict=True)
    lent = ((start, end - MARGIN_SECONDS) for start, end in gaps)
    return WorkingWeek(work=[*_windows(work)], lent=[*_windows(lent)])


def _windows(spans: Iterable[Span]) -> Iterator[WeeklyWindow]:
    """Yield the spans as windows of at most a day, with the days of equal hours together."""
    # Cut from the end, so that Friday's window is like that of the other working days.
    cuts = ([start, *reversed(range(end, start, -DAY_SECONDS))] for start, end in spans)
    pieces = sorted((start % WEEK_SECONDS, end - start) for each in cuts for start, end in pairwise(each))
    days_by_hours: dict[Span, list[int]] = {}
    for start, length in pieces:
        days_by_hours.setdefault((start % DAY_SECONDS, length), []).append(start // DAY_SECONDS)
    for (start, length), days in days_by_hours.items():
        edges = edges_of((day, day + 1) for day in days)
        runs = (DAY_NAMES[first:after] for first, after in zip(edges[::2], edges[1::2], strict=True))
        names = [f"{run[0]}-{run[-1]}" if run[1:] else run[0] for run in runs]
        yield WeeklyWindow(names, _clock(start), _clock((start + length) % DAY_SECONDS or DAY_SECONDS))


def _clock(second: int) -> str:
    return f"{second // 3600:02}:{second // 60 % 60:02}"
