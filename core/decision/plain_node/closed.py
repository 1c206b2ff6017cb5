"""Plan for a Node that stays closed. A taint keeps out no pod that tolerates it, or that names the Node."""

import attrs

from fivespot.core.decision.lending import is_due_back_now
from fivespot.core.decision.node.upkeep import NodeUpkeep, node_upkeep
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.phase import Presence
from fivespot.core.decision.plain_node import pods, steps
from fivespot.core.decision.plain_node.context import PlainContext
from fivespot.core.decision.plan import Plan, best_effort, groups_of
from fivespot.core.decision.reclaim.request import request_on
from fivespot.core.decision.records import last_node, reclaim_record


def keep_closed(context: PlainContext, node: NodeView, state: Presence, reason: str, message: str) -> Plan:
    """Return the plan. Where the taint has failed, it adds a cordon, and it ends and reports the pods."""
    # Without the taint, the agent takes the Node for lent. Its request starts no hold, but the owner waits.
    asked = context.stripped and context.machine.intent.reclaim_enabled and request_on(node) is not None
    urgent = asked or is_due_back_now(context.target.manner, context.target.decider)
    unwanted, may_act = pods.unwanted(context), urgent or context.paused_by is None
    failed = context.stripped or any(not pod.deleting for pod in unwanted)
    plan = keep(context, node, state, reason, message, node_upkeep(context), close=failed and may_act)
    ends, wakes = pods.next_ends(context, node, urgent=urgent) if may_act else ((), ())
    disturbed = pods.condition_of(context, node)
    return attrs.evolve(
        plan,
        groups=groups_of(*plan.groups, best_effort(*ends)),
        disturbed=disturbed,
        if_stalled=disturbed.message if unwanted and disturbed is not None else "",
        wakes=(*plan.wakes, *wakes),
    )


def keep(
    context: PlainContext,
    node: NodeView,
    state: Presence,
    reason: str,
    message: str,
    upkeep: NodeUpkeep,
    *,
    close: bool = False,
) -> Plan:
    """Claim the Node, or `close` it again, and then keep its taints, labels and agent up to date."""
    claim = steps.close(context, node) if close else ()
    claim = claim or (steps.claim(context, node) if context.paused_by is None else ())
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
