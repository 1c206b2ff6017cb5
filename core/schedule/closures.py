"""What a TimeBasedSpotSchedule closes: parts of days, as a timetable does, or only whole ones, as a freeze.

The result does not depend on today's date, so a timetable stays one after its last class.
"""

import enum
from collections.abc import Iterator
from itertools import pairwise
from typing import Final

import attrs

from fivespot.core.api.schedules import TimeBasedSpec
from fivespot.core.schedule.dates import days_of
from fivespot.core.schedule.line import DAY_SECONDS, WEEK_SECONDS, Line
from fivespot.core.schedule.local_timeline import compile_local_timeline

_MAX_EDGES: Final = 5000


class Closes(enum.Enum):
    """What a schedule keeps out of the loans."""

    NOTHING = enum.auto()
    SOME_DAYS = enum.auto()
    """Only whole days, and it lends most of a week without a break: a freeze."""
    MOST_DAYS = enum.auto()
    """Only whole days, but it never lends for that long, as if it lends only weekends."""
    HOURS = enum.auto()


def closures_of(spec: TimeBasedSpec, *, is_inverted: bool = False) -> Closes:
    """Return what a schedule closes while it is enabled. `is_inverted` says that it is below a `not`."""
    line = compile_local_timeline(attrs.evolve(spec, enabled=True))
    start = _first_day(spec) * DAY_SECONDS - 2 * WEEK_SECONDS
    closes = False
    lends_for_days = False
    for first, after in pairwise(_bounds(line, start)):
        if line.state(first) != is_inverted:
            lends_for_days |= 2 * (after - first) > WEEK_SECONDS
        elif after - first < DAY_SECONDS:
            return Closes.HOURS
        else:
            closes = True
    if not closes:
        return Closes.NOTHING
    return Closes.SOME_DAYS if lends_for_days else Closes.MOST_DAYS


def _first_day(spec: TimeBasedSpec) -> int:
    overridden = (dates for override in spec.overrides for dates in override.dates)
    dates = filter(None, (spec.valid_from, spec.valid_through, *spec.holidays, *overridden))
    return min((days_of(text).first for text in dates), default=0)


def _bounds(line: Line, start: int) -> Iterator[int]:
    """Yield the edges after `start`. An endless span at either end counts as at least a week."""
    if line.before(start) is None:
        yield start - WEEK_SECONDS
    last = start
    for _ in range(_MAX_EDGES):
        edge = line.after(last)
        if edge is None:
            yield last + WEEK_SECONDS
            return
        yield edge
        last = edge
