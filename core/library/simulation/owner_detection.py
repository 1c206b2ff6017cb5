"""How much a simulation depends on the programs and triggers by which an agent detects the owner.

In a real fleet, these differ from desk to desk. But a simulated owner runs no particular program, and a
simulated agent confirms each configuration at once (`agents.py`). So machines that differ in them can still
share a simulation (ADR/0012).
"""

from collections.abc import Hashable, Sequence
from typing import Final

import attrs

from fivespot.core.agent.config.patterns import read_entry
from fivespot.core.api.machine_spec import ReclaimPolicy
from fivespot.core.decision.observation import MachineView
from fivespot.core.library.simulation.plain_nodes import awaits_absence
from fivespot.core.library.simulation.script.events import ScriptEvent, Verb

DETECTION_FIELDS: Final = ("kill_if_commands", "reclaim")
"""The attributes of a spec that grouping compares only through `detection_key`."""
_VERBS_WITHOUT_AGENT: Final = (Verb.RECLAIM, Verb.RELEASE)
"""These events bring their own reason, whatever the agent watches for."""
_NO_POLICY: Final = ReclaimPolicy()


def detection_key(machine: MachineView, events: Sequence[ScriptEvent], *, shares_host: bool) -> Hashable:
    """Return as much of `killIfCommands` and `reclaim` as the machine's simulation depends on."""
    spec = machine.spec
    if spec is None:
        return None
    shares_node = shares_host and spec.node is not None
    if shares_node or any("killIfCommands" in event.spec for event in events):
        # The heartbeat may then have the digest of another list, which can be equal to this one or not.
        return spec.kill_if_commands, spec.reclaim
    # The agent leaves invalid entries out, so it may have a list and still watch for no program.
    has_pattern = any(not read_entry(entry).remedy_if_invalid for entry in spec.kill_if_commands or ())
    if awaits_absence(machine) or any(event.verb not in _VERBS_WITHOUT_AGENT for event in events):
        # If the owner comes, the request names a program or a trigger. An edit may remove the triggers.
        return bool(spec.kill_if_commands), has_pattern, spec.reclaim
    watches_anything = has_pattern or bool(spec.triggers)
    without_triggers = attrs.evolve(spec.reclaim or _NO_POLICY, on_unlock=None, on_load=None)
    return spec.accepts_reclaims, spec.has_agent, watches_anything, spec.away_for, without_triggers
