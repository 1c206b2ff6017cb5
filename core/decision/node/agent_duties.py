"""What the agent of a Node has to confirm, and what its heartbeat confirms."""

from datetime import datetime

from fivespot.core.agent.heartbeat import digest_in, file_digest
from fivespot.core.agent.node import wanted_until
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.node.agent_setup import agent_file
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import AGENT_HEARTBEAT, AWAKE_UNTIL, WANTED_UNTIL
from fivespot.core.protocol.duties import AWAY_FOR, KEEP_AWAKE, Duty


def is_asked(node: NodeView, now: datetime) -> bool:
    """Whether the Node asks its agent if the owner is away."""
    until = wanted_until(node.annotations)
    return until is not None and now < until


def duties_on(spec: ScheduledMachineSpec, node: NodeView) -> tuple[Duty, ...]:
    """Return the triggers of the spec, and the duties that the Node asks for."""
    asked = ((AWAY_FOR, WANTED_UNTIL in node.annotations), (KEEP_AWAKE, AWAKE_UNTIL in node.labels))
    return (*spec.triggers, *(duty for duty, is_on in asked if is_on))


def has_list(spec: ScheduledMachineSpec, node: NodeView) -> bool:
    """Whether the heartbeat is for the programs of the spec."""
    return digest_in(node.annotations.get(AGENT_HEARTBEAT, "")) == file_digest(agent_file(spec))


def is_confirmed(spec: ScheduledMachineSpec, node: NodeView) -> bool:
    """Whether the agent sees all that shows the owner: the programs, and each trigger."""
    heartbeat = node.annotations.get(AGENT_HEARTBEAT, "")
    return has_list(spec, node) and all(it.confirmed_by(heartbeat) for it in (*spec.triggers, AWAY_FOR))
