"""Release 0.2.0 had no condition OwnerFirst. Only fixed words in the message of AgentReady reported it."""

from fivespot.core.api.common import Condition, condition
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.api.reasons import AGENT_READY


def reports_owner_not_first(status: ScheduledMachineStatus) -> Condition | None:
    """Return AgentReady if it has these words."""
    agent = condition(status.conditions, AGENT_READY)
    return agent if agent is not None and "ownerFirst is not in force" in agent.message else None
