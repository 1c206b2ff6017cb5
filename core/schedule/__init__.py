"""Spot schedules: compute from a spec whether it is active now, and until when, exact to the second.

A spec is written in local times, so the work has two steps. First, the checked spec (`spec.py`) becomes a
line: the local times at which it is active, without a zone (`line.py`). Then `engine.py` answers for
instants, by reading that line at the zone's offset. There is no clock: the caller passes each instant.

Start with `line.py` and `engine.py`. `lint.py` warns about valid specs that may surprise, and `closures.py`
tells a freeze from a timetable.
`typed_hours.py` and `working_week.py` make a spec's windows from the hours at which an owner works.
"""

from fivespot.core.schedule.engine import Interval, Schedule, compile_schedule
from fivespot.core.schedule.lint import lint_schedule
from fivespot.core.schedule.spec import CAPITAL_MARKETS, KINDS, TIME_BASED, read_spec

__all__ = [
    "CAPITAL_MARKETS",
    "KINDS",
    "TIME_BASED",
    "Interval",
    "Schedule",
    "compile_schedule",
    "lint_schedule",
    "read_spec",
]
