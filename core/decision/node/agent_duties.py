"""What the agent of a Node has to confirm, and what its heartbeat confirms."""

from datetime import datetime

from fivespot.core.agent.config.digest import confirmation
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.node.agent_setup import agent_file
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import AWAKE_UNTIL, WAKE_AT, WANTED_UNTIL
from fivespot.core.protocol import keys
from fivespot.core.protocol.duties import AWAY_FOR, KEEP_AWAKE, WAKE_UP, Duty
from fivespot.core.protocol.heartbeat import Heartbeat


def is_asked(node: NodeView, now: datetime) -> bool:
    """Whether the Node asks its agent if the owner is away."""
    until = keys.WANTED_UNTIL.on(node)
    return until is not None and now < until


def duties_on(spec: ScheduledMachineSpec, node: NodeView) -> tuple[Duty, ...]:
    """Return the triggers of the spec, and the duties that the Node asks for."""
    asked = (
        (AWAY_FOR, WANTED_UNTIL in node.annotations),
        (KEEP_AWAKE, AWAKE_UNTIL in node.labels),
        (WAKE_UP, WAKE_AT in node.annotations),
    )
    return (*spec.triggers, *(duty for duty, is_on in asked if is_on))


def has_list(spec: ScheduledMachineSpec, beat: Heartbeat) -> bool:
    """Whether the heartbeat is for the programs of the spec."""
    return beat.digest == confirmation(agent_file(spec)).digest


def is_confirmed(spec: ScheduledMachineSpec, beat: Heartbeat) -> bool:
    """Whether the agent sees all that shows the owner: the programs, and each trigger."""
    return has_list(spec, beat) and beat.fulfilled >= {*spec.triggers, AWAY_FOR}
