"""Facts that earlier releases reported only by fixed words in the message of a condition."""

from fivespot.core.api.common import Condition, condition
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.api.reasons import AGENT_READY


def reports_owner_not_first(status: ScheduledMachineStatus) -> Condition | None:
    """Return AgentReady if it has the words that 0.2.0 wrote instead of the condition OwnerFirst."""
    agent = condition(status.conditions, AGENT_READY)
    return agent if agent is not None and "ownerFirst is not in force" in agent.message else None


def reports_kept_connection(reachable: Condition) -> bool:
    """Whether ChildClusterReachable has the words that 0.5.0 wrote instead of `status.connectionKept`."""
    return "the controller keeps its connection to give hosts back" in reachable.message
