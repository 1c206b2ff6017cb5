"""Operations on intervals of time, and the comparison of a schedule with the times it should be open."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, date, datetime, timedelta
from itertools import chain, pairwise
from operator import itemgetter
from typing import Any
from zoneinfo import ZoneInfo

import attrs

from fivespot.core.schedule import compile_schedule

Interval = tuple[datetime, datetime]
"""Half-open, UTC."""
"""An edge: an instant, or a minute of a day."""


def merged[E: (datetime, int)](intervals: Iterable[tuple[E, E]]) -> list[tuple[E, E]]:
    """Return the union of the intervals, sorted. Touching ones become one, and empty ones are dropped."""
    joined: list[tuple[E, E]] = []
    for start, end in sorted(intervals):
        if joined and start <= joined[-1][1]:
            joined[-1] = (joined[-1][0], max(joined[-1][1], end))
        elif start < end:
            joined.append((start, end))
    return joined


def gaps[E: (datetime, int)](intervals: Iterable[tuple[E, E]], start: E, end: E) -> list[tuple[E, E]]:
    """Return the parts from `start` to `end` that no interval covers.

    The intervals must be merged, and lie within that range.
    """
    uncovered: list[tuple[E, E]] = []
    # The empty interval at `end` makes the loop find the gap after the last real interval.
    for begins, ends in chain(intervals, [(end, end)]):
        if start < begins:
            uncovered.append((start, begins))
        start = ends
    return uncovered


def clipped(intervals: Iterable[Interval], start: datetime, end: datetime) -> list[Interval]:
    """Return the parts of the intervals that lie between `start` and `end`."""
    return [(max(a, start), min(b, end)) for a, b in intervals if a < end and b > start]


def within(intervals: Sequence[Interval], start: datetime, end: datetime) -> list[Interval]:
    """Return the parts of merged intervals between `start` and `end`: as `clipped`, but by binary search."""
    first = bisect_right(intervals, start, key=itemgetter(1))
    last = bisect_left(intervals, (end,))
    return clipped(intervals[first:last], start, end)


def without(intervals: Iterable[Interval], others: Sequence[Interval]) -> list[Interval]:
    """Return the parts of `intervals` that `others` do not cover. `others` must be merged."""
    return [gap for start, end in intervals for gap in gaps(within(others, start, end), start, end)]


def hours_of(intervals: Iterable[Interval]) -> float:
    """Return the total length in hours."""
    return sum((end - start for start, end in intervals), timedelta()) / timedelta(hours=1)


def days(first: date, last: date) -> Iterable[date]:
    """Return every date from `first` to `last`, both included."""
    return map(date.fromordinal, range(first.toordinal(), last.toordinal() + 1))


def interval_of_days(first: date, last: date, zone: ZoneInfo) -> Interval:
    """Return the interval from the start of the day `first` to the end of `last`, in a zone."""
    begins, ends = (
        datetime(day.year, day.month, day.day, tzinfo=zone) for day in (first, last + timedelta(days=1))
    )
    return begins.astimezone(UTC), ends.astimezone(UTC)


@attrs.frozen
class Mismatch:
    """A half-open interval, in UTC, in which a schedule says `active`, and its source says the opposite."""

    start: datetime
    end: datetime
    active: bool

    def __str__(self) -> str:
        word = "open" if self.active else "closed"
        return f"{self.start:%Y-%m-%dT%H:%MZ}/{self.end:%Y-%m-%dT%H:%MZ} is {word}"


def differences(
    kind: str, spec: Mapping[str, Any], wanted: Iterable[Interval], known: Interval
) -> list[Mismatch]:
    """Return the intervals within `known` in which a schedule disagrees with `wanted`, in order.

    `wanted` says when it should be open; it is merged, and within `known`.

    Raises:
        InvalidSpec: the spec is invalid.
    """
    actual_edges = {
        edge
        for interval in compile_schedule(kind, spec).intervals(*known)
        for edge in (interval.start, interval.end)
    }
    wanted_edges = {edge for interval in wanted for edge in interval}
    mismatches: list[Mismatch] = []
    is_open = should_be_open = False
    # Each edge of a set of merged intervals switches between open and closed.
    for start, end in pairwise(sorted(actual_edges | wanted_edges)):
        is_open ^= start in actual_edges
        should_be_open ^= start in wanted_edges
        if is_open is not should_be_open:
            mismatches.append(Mismatch(start, end, is_open))
    return mismatches
