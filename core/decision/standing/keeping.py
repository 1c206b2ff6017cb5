"""The plan for a Node that stays in its state."""

from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.node.upkeep import NodeUpkeep
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.phase import Presence
from fivespot.core.decision.plan import Plan, best_effort
from fivespot.core.decision.records import last_node, reclaim_record
from fivespot.core.decision.standing import steps


def keep(
    context: ReconcileContext, node: NodeView, state: Presence, reason: str, message: str, upkeep: NodeUpkeep
) -> Plan:
    """Claim the Node, and then keep its taints, labels and agent up to date."""
    claim = steps.claim(context, node) if context.paused_by is None else ()
    return Plan(
        state=state,
        reason=reason,
        message=message,
        groups=tuple([best_effort(action) for action in claim or upkeep.actions]),
        events=upkeep.events,
        reclaim=reclaim_record(context),
        last_node=last_node(context, node),
        taints=upkeep.taints,
        wakes=upkeep.wakes,
    )
