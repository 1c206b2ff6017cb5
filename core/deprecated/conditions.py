"""Facts that earlier releases reported only by fixed words in the message of a condition."""

from fivespot.core.api.common import Condition, condition
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.api.reasons import AGENT_READY


def reports_owner_not_first(status: ScheduledMachineStatus) -> Condition | None:
    """Return the condition AgentReady if its message says that `ownerFirst` does not work; else None.

    Release 0.2.0 reported this only in that message, and had no condition OwnerFirst. Commands still have to
    understand a status that it wrote.
    """
    agent = condition(status.conditions, AGENT_READY)
    return agent if agent is not None and "ownerFirst is not in force" in agent.message else None


def reports_kept_connection(reachable: Condition) -> bool:
    """Whether ChildClusterReachable says that the controller keeps a connection to give hosts back.

    Release 0.5.0 reported this only in the condition's message. Use this function for a status that lacks
    `connectionKept`.
    """
    return "the controller keeps its connection to give hosts back" in reachable.message
