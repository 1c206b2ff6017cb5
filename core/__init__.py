"""The decision library: pure functions and frozen values. No I/O, no clock, no threads, no log, no client.

Everything public is exported here, and imported at first use: the node agent runs on every machine and needs
little of it. No module may be named like an exported function: importing it would replace the function.
"""

import importlib
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from fivespot.core.decision.actions import Decision, Event, Group
    from fivespot.core.decision.decide import decide
    from fivespot.core.decision.knowledge import Absent, Present, Unknown
    from fivespot.core.decision.observation import Observation
    from fivespot.core.decision.phase import Phase
    from fivespot.core.decision.policy import Policy
    from fivespot.core.decision.want.target import Step, Target
    from fivespot.core.decision.want.verdict import Verdict
    from fivespot.core.deprecated.pace import Pace
    from fivespot.core.errors import FivespotError, InvalidSpec
    from fivespot.core.schedule import Interval, Schedule, compile_schedule
    from fivespot.core.tools.explanation import Answer, Explanation, answers, explain, verdicts
    from fivespot.core.tools.fleet import Fleet, Machine, Problem, Provider
    from fivespot.core.tools.linting import Finding, Level, lint
    from fivespot.core.tools.simulation.delays import Delays
    from fivespot.core.tools.simulation.history import Change
    from fivespot.core.tools.simulation.results import (
        AnswerInterval,
        MachineStory,
        PhaseInterval,
        ProviderStory,
        Run,
    )
    from fivespot.core.tools.simulation.run import simulate
    from fivespot.core.tools.simulation.script.events import ScriptEvent

__all__ = [
    "Absent",
    "Answer",
    "AnswerInterval",
    "Change",
    "Decision",
    "Delays",
    "Event",
    "Explanation",
    "Finding",
    "FivespotError",
    "Fleet",
    "Group",
    "Interval",
    "InvalidSpec",
    "Level",
    "Machine",
    "MachineStory",
    "Observation",
    "Pace",
    "Phase",
    "PhaseInterval",
    "Policy",
    "Present",
    "Problem",
    "Provider",
    "ProviderStory",
    "Run",
    "Schedule",
    "ScriptEvent",
    "Step",
    "Target",
    "Unknown",
    "Verdict",
    "answers",
    "compile_schedule",
    "decide",
    "explain",
    "lint",
    "simulate",
    "verdicts",
]

_HOMES = {
    "decision.actions": ("Decision", "Event", "Group"),
    "decision.decide": ("decide",),
    "decision.knowledge": ("Absent", "Present", "Unknown"),
    "decision.observation": ("Observation",),
    "decision.phase": ("Phase",),
    "decision.policy": ("Policy",),
    "decision.want.target": ("Step", "Target"),
    "decision.want.verdict": ("Verdict",),
    "deprecated.pace": ("Pace",),
    "errors": ("FivespotError", "InvalidSpec"),
    "tools.explanation": ("Answer", "Explanation", "answers", "explain", "verdicts"),
    "tools.fleet": ("Fleet", "Machine", "Problem", "Provider"),
    "tools.linting": ("Finding", "Level", "lint"),
    "schedule": ("Interval", "Schedule", "compile_schedule"),
    "tools.simulation.delays": ("Delays",),
    "tools.simulation.results": ("AnswerInterval", "MachineStory", "PhaseInterval", "ProviderStory", "Run"),
    "tools.simulation.run": ("simulate",),
    "tools.simulation.history": ("Change",),
    "tools.simulation.script.events": ("ScriptEvent",),
}
_HOME = {name: f"{__name__}.{home}" for home, names in _HOMES.items() for name in names}


def __getattr__(name: str) -> object:
    if name not in _HOME:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    value = getattr(importlib.import_module(_HOME[name]), name)
    globals()[name] = value
    return value


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
