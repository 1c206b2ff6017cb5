"""Sets of instants, as sorted spans that do not overlap."""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime, timedelta
from typing import TypeAlias

Span: TypeAlias = tuple[datetime, datetime]
"""From the first instant up to, but without, the second one. Both are UTC."""


def hours_of(spans: Iterable[Span]) -> float:
    """Return the total length in hours."""
    return sum((end - start for start, end in spans), timedelta()) / timedelta(hours=1)


def within(spans: Sequence[Span], start: datetime, end: datetime) -> Iterator[Span]:
    """Yield the parts of the spans between two instants."""
    index = bisect_right(spans, start, key=lambda span: span[1])
    while index < len(spans) and spans[index][0] < end:
        yield max(spans[index][0], start), min(spans[index][1], end)
        index += 1


def without(spans: Iterable[Span], others: Sequence[Span]) -> Iterator[Span]:
    """Yield the parts of the spans that none of the others covers."""
    for start, end in spans:
        at = start
        for covered_from, covered_to in (*within(others, start, end), (end, end)):
            if at < covered_from:
                yield at, covered_from
            at = covered_to


def union(spans: Iterable[Span]) -> tuple[Span, ...]:
    """Return the set that any spans cover together."""
    merged: list[Span] = []
    for start, end in sorted(spans):
        if merged and start <= merged[-1][1]:
            merged[-1] = merged[-1][0], max(merged[-1][1], end)
        else:
            merged.append((start, end))
    return tuple(merged)
