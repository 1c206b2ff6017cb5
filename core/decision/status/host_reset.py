"""The condition HostReset. A provider tries once to clean a host up, and reports no error if the host is off or asleep."""

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Delete
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.phase import Phase, State
from fivespot.core.decision.plan import ConditionState, Plan


def reset_condition(context: ReconcileContext, plan: Plan) -> ConditionState | None:
    """Return the condition; None unless the Node was unreachable when its Machine was deleted, and no Node was Ready since."""
    node, capi = context.joined, value_of(context.capi)
    if node is not None and capi is not None:
        # Later in a deletion, the reset itself makes the Node unreachable.
        just_deleted = capi.metadata.deleting and context.status.phase == Phase.ACTIVE.value
        deletes = any(isinstance(action, Delete) for group in plan.groups for action in group.actions)
        if not node.reachable and (deletes or just_deleted):
            return "False", reasons.HOST_UNREACHABLE, messages.host_unreachable(node.name)
        if node.ready and plan.state is State.JOINED:
            return None
    before = condition(context.status.conditions, reasons.HOST_RESET)
    return (before.status, before.reason, before.message) if before is not None else None
