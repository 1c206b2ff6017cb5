"""Spot schedules: compute from a spec whether it is active now, and until when, exact to the second.

No clock: the caller passes each instant. `spec.py` checks a spec. `precedence.py` turns it into a line of
local times (`week.py`, `dated.py`); `grammar.py` and `dates.py` read its texts. `engine.py` answers for
instants, with the offsets of the zone (`offsets.py`). `lint.py` warns about valid specs that may surprise.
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
