"""The condition OwnerFirst: the spec puts the owner first, but the host does not. The host is still lent.

An agent in a pod cannot comply, and `install --no-owner-first` is a choice. So an agent without the service
`owner-first` is reported only if the spec has the field. A service that fails is always reported.
"""

from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.plan import ConditionState
from fivespot.core.names import AGENT_PROGRAM
from fivespot.core.protocol.heartbeat import Heartbeat


def owner_first_condition(node: str, spec: ScheduledMachineSpec, beat: Heartbeat) -> ConditionState | None:
    """Return OwnerFirst as False, with the remedy; None if there is nothing to report."""
    if not spec.puts_owner_first or beat.owner_first:
        return None
    if beat.owner_first_failed:
        remedy = "to see why its service fails, run on the host: sudo journalctl --unit 5spot-owner-first"
    elif spec.reclaim is not None and spec.reclaim.owner_first:
        remedy = (
            "if the agent was installed by hand, run on the host: "
            f"sudo {AGENT_PROGRAM} install --owner-first; "
            "otherwise check 5spot-owner-first.service there, which deploy/node-agent-pod does not have"
        )
    else:
        return None
    text = f"spec.reclaim.ownerFirst is not in force on Node {node}; {remedy}"
    return ConditionState("False", reasons.OWNER_NOT_FIRST, text)
