"""The windows in which a host is lent, given the week in which its owner works.

They are not the exact opposite of that week: it would begin the drain as the owner arrives, and lend lunch.
A *span* is a start and an end, in seconds from Monday 00:00.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import batched, pairwise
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
    """An owner's week. Equal weeks give equal values.

    Attributes:
        work: the owner's hours with their breaks.
        needed: the opposite of `lent`, as a schedule's `windows`. Each belongs to the day on which its shift
            begins, so a holiday removes just these shifts.
    """

    work: list[WeeklyWindow]
    lent: list[WeeklyWindow]
    needed: list[dict[str, object]]


def working_week(shifts: Sequence[Span]) -> WorkingWeek | None:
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
    return WorkingWeek(work=[*_windows(work)], lent=[*_windows(lent)], needed=[*_needed(shifts, edges)])


def _needed(shifts: Iterable[Span], edges: Sequence[int]) -> Iterator[dict[str, object]]:
    """Yield the windows of the shifts. Each includes the break before it, or else the margin."""
    gaps = {start: start - before for before, start in zip(edges[1::2], edges[2::2], strict=False)}
    spans_by_day: dict[int, list[Span]] = {}
    for start, end in shifts:
        day, second = divmod(start, DAY_SECONDS)
        gap = gaps.get(start, 0)
        lead = max(MARGIN_SECONDS, gap if gap <= LONGEST_BREAK_SECONDS else 0)
        spans_by_day.setdefault(day % 7, []).append((second - lead, second + end - start))
    days_by_span: dict[Span, list[int]] = {}
    for day, spans in sorted(spans_by_day.items()):
        for start, end in batched(edges_of(spans), 2, strict=True):
            # A window begins on its day or on the eve, and lasts at most a day. These may overlap.
            starts = [*range(start, end - DAY_SECONDS, DAY_SECONDS), max(start, end - DAY_SECONDS)]
            for first in starts:
                days_by_span.setdefault((first, min(end, first + DAY_SECONDS)), []).append(day)
    for (start, end), days in days_by_span.items():
        window = WeeklyWindow(_day_names(days), _clock(start % DAY_SECONDS), _end_clock(end))
        yield window._asdict() | ({"startDay": -1} if start < 0 else {})


def _windows(spans: Iterable[Span]) -> Iterator[WeeklyWindow]:
    """Yield the spans as windows of at most a day, with the days of equal hours together."""
    # Cut from the end, so that Friday's window is like that of the other working days.
    cuts = ([start, *reversed(range(end, start, -DAY_SECONDS))] for start, end in spans)
    pieces = sorted((start % WEEK_SECONDS, end - start) for each in cuts for start, end in pairwise(each))
    days_by_hours: dict[Span, list[int]] = {}
    for start, length in pieces:
        days_by_hours.setdefault((start % DAY_SECONDS, length), []).append(start // DAY_SECONDS)
    for (start, length), days in days_by_hours.items():
        yield WeeklyWindow(_day_names(days), _clock(start), _end_clock(start + length))


def _day_names(days: Iterable[int]) -> list[str]:
    edges = edges_of((day, day + 1) for day in days)
    runs = (DAY_NAMES[first:after] for first, after in batched(edges, 2, strict=True))
    return [f"{run[0]}-{run[-1]}" if run[1:] else run[0] for run in runs]


def _end_clock(second: int) -> str:
    return _clock(second % DAY_SECONDS or DAY_SECONDS)


def _clock(second: int) -> str:
    return f"{second // 3600:02}:{second // 60 % 60:02}"
