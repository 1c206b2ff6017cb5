"""Wanted plain Nodes whose agent has not reported. For the first minutes, no condition calls that a fault."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import reason_of
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.phase import Phase
from fivespot.core.names import AGENT_PROGRAM
from fivespot.core.protocol import keys
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.texts.phrases import join_first_names

FIX: Final = f"none, if it is just starting; else install it, or run on the host: sudo {AGENT_PROGRAM} check"
_WANTED_PHASES: Final = (Phase.PENDING.value, Phase.ACTIVE.value)
_FIRST_HEARTBEAT: Final = timedelta(seconds=10)
"""An agent reads its Node this often."""


def awaits_agent(machine: MachineView) -> bool:
    """Whether a plain Node is lent, and its agent has yet to confirm the spec."""
    return _has_unconfirmed_loan(machine) and machine.status.phase == Phase.ACTIVE.value


def _has_unconfirmed_loan(machine: MachineView) -> bool:
    is_starting = reason_of(machine.status, reasons.AGENT_READY) == reasons.AGENT_STARTING
    return is_starting and machine.status.lent_since is not None and bool(machine.intent.node_name)


def due_to_report(machines: Iterable[MachineView], now: datetime) -> list[MachineView]:
    """Return the machines that await their agent, although it has had the time for a heartbeat."""
    wanted = (each for each in machines if each.status.phase in _WANTED_PHASES)
    waiting = filter(_has_unconfirmed_loan, wanted)
    return [each for each in waiting if now - (each.status.lent_since or now) >= _FIRST_HEARTBEAT]


def unconfirmed_text(machines: Sequence[MachineView]) -> str:
    """Return what the status of these machines shows about the node agent."""
    names = join_first_names([each.intent.node_name for each in machines])
    return f"has not confirmed the spec on {names} yet, so {_effect(machines)}"


def _effect(machines: Iterable[MachineView]) -> str:
    is_open = any(map(awaits_agent, machines))
    return "the owner may not get the host back" if is_open else "the Node stays closed"


def unreported_agents(due: Sequence[MachineView], nodes: Mapping[str, NodeView] | None) -> list[Remark]:
    """Return one remark for the Nodes without any heartbeat: a warning if such a Node is open, else a note.

    `nodes` are those of this cluster; None if they cannot be read. It is then always a note. A Node of
    another cluster counts as silent.
    """
    report = note
    if nodes is not None:
        silent = {name for name, node in nodes.items() if keys.HEARTBEAT.value_on(node) is None}
        due = [each for each in due if each.intent.node_name in silent or not each.intent.in_own_cluster]
        report = warning if any(map(awaits_agent, due)) else note
    text = unconfirmed_text(due)
    if nodes is not None and all(each.intent.in_own_cluster for each in due):
        names = join_first_names({each.intent.node_name for each in due})
        text = f"none has reported from {names} yet, so {_effect(due)}"
    machines = tuple(each.metadata.key for each in due)
    return [report("AgentUnconfirmed", "node agent", text, FIX, machines)] if due else []
