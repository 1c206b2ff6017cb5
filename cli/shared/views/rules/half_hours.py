"""The calendar of a timeline: a row for each local day, and a cell for each half hour of the wall clock.

When the clocks go forward, the skipped cells are empty. When they go back, a cell covers both half hours.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from datetime import datetime, timedelta
from enum import Enum
from functools import lru_cache
from typing import Final

import attrs

from fivespot.cli.shared.views.rules.activity import Activity
from fivespot.cli.shared.views.rules.days import STEP, Day, local_days
from fivespot.cli.shared.views.rules.timelines import Timeline
from fivespot.core.library.intervals import hours_of, within

CELLS: Final = 48
_JOIN_ALLOWANCE: Final = timedelta(minutes=3)
"""A cell counts as lent if less than this is missing.

A host needs a few minutes to join, so each window would otherwise begin with a partly lent cell.
"""


class Mark(Enum):
    """A cell that no single activity describes."""

    PARTLY_LENT = "partly lent"
    HELD_IN = "no answer: stays lent"
    HELD_OUT = "no answer: stays out"


type Cell = Activity | Mark | None
"""None: outside the run, skipped by a clock change, or after the deletion of the machine."""
type _Piece = tuple[Activity | None, timedelta, timedelta]
"""An activity, or None for a provider without an answer; its start and end after midnight."""


@attrs.frozen(kw_only=True)
class DayRow:
    """One day, and the hours for which one machine is lent on it."""

    day: Day
    cells: tuple[Cell, ...]
    hours: float


def rows(timeline: Timeline, start: datetime, end: datetime, timezone: str) -> Iterator[DayRow]:
    """Yield a calendar row of the timeline for each local day from `start` to `end`."""
    layers = {None: timeline.unanswered} | {activity: timeline.spans(activity) for activity in Activity}
    for day in local_days(start, end, timezone):
        pieces = tuple(
            (layer, begins - day.start, ends - day.start)
            for layer, spans in layers.items()
            for begins, ends in within(spans, day.start, day.end)
        )
        lent_hours = hours_of(within(layers[Activity.LENT], day.start, day.end))
        yield DayRow(day=day, cells=_cells(_columns(day), pieces), hours=lent_hours)


@lru_cache(maxsize=2048)
def _columns(day: Day) -> tuple[int, ...]:
    """Return the index of the cell for each `STEP` of the day."""
    return tuple(at.hour * 2 + at.minute // 30 for at in day.local_steps())


@lru_cache(maxsize=256)
def _cells(columns: tuple[int, ...], pieces: tuple[_Piece, ...]) -> tuple[Cell, ...]:
    """Return the cells of a day's row. Most days are alike, so the result is cached."""
    shares: list[dict[Activity | None, timedelta]] = [defaultdict(timedelta) for _ in range(CELLS)]
    for activity, start, end in pieces:
        end_step = -(-end // STEP)  # rounded up
        for step in range(start // STEP, min(end_step, len(columns))):
            overlap = min(end, (step + 1) * STEP) - max(start, step * STEP)
            shares[columns[step]][activity] += overlap
    return tuple(map(_cell, shares))


def _cell(shares: Mapping[Activity | None, timedelta]) -> Cell:
    """Return what a cell shows, given the time of each activity in it. The keys are as in `_Piece`.

    That is the longest activity, unless a shorter one must not be overlooked: an error, a reclaim, or lent
    time.
    """
    lengths = {activity: length for activity, length in shares.items() if activity is not None}
    unanswered = None in shares
    for urgent in (Activity.ERROR, Activity.RECLAIMED):
        if urgent in lengths:
            return urgent
    if Activity.LENT in lengths:
        if unanswered:
            return Mark.HELD_IN
        time_not_lent = sum(lengths.values(), timedelta()) - lengths[Activity.LENT]
        return Activity.LENT if time_not_lent < _JOIN_ALLOWANCE else Mark.PARTLY_LENT
    longest = max(lengths, key=lengths.__getitem__, default=None)
    return Mark.HELD_OUT if unanswered and longest is Activity.NOT_LENT else longest
