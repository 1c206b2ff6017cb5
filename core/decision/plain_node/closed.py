"""Plan for a Node that stays closed. A taint keeps out no pod that tolerates it, or that names the Node."""

from datetime import datetime

import attrs

from fivespot.core.decision.node.agent_features import is_asked
from fivespot.core.decision.node.messages import cordon_stays
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.phase import Existence
from fivespot.core.decision.plain_node import pods, steps
from fivespot.core.decision.plain_node.context import PlainContext
from fivespot.core.decision.plain_node.waking import wake_annotation_renewal_at
from fivespot.core.decision.plan import Plan, best_effort, groups_of
from fivespot.core.decision.status_fields import last_node, reclaim_record


def keep_closed(context: PlainContext, node: NodeView, state: Existence, reason: str, message: str) -> Plan:
    """Return the plan for a Node that stays closed: it ends and reports the pods that must not run there.

    If our taint was removed or has not kept pods out, the plan sets the taint again and adds a cordon.
    """
    urgent = pods.must_end_now(context, node)
    unwanted = pods.unwanted_pods(context)
    may_act = urgent or context.paused_by is None  # a pause stops taints and evictions, unless urgent
    taint_has_failed = context.taint_was_removed or any(not pod.deleting for pod in unwanted)
    plan = keep(context, node, state, reason, message, close=taint_has_failed and may_act)
    pod_endings, requeue_times = pods.next_pod_endings(context, node, urgent=urgent) if may_act else ((), ())
    if (renewal := _wake_at_renewal_while_asked(context, node)) is not None:
        requeue_times = [*requeue_times, renewal]
    pods_condition = pods.condition_of(context, node)
    return attrs.evolve(
        plan,
        groups=groups_of(*plan.groups, best_effort(*pod_endings)),
        disturbed=pods_condition,
        remedy=cordon_stays(context.machine_key) if steps.has_our_cordon(node) else "",
        remedy_if_stalled=pods_condition.message if unwanted and pods_condition is not None else "",
        requeue_times=(*plan.requeue_times, *requeue_times),
    )


def _wake_at_renewal_while_asked(context: PlainContext, node: NodeView) -> datetime | None:
    return wake_annotation_renewal_at(context, node) if is_asked(node, context.now) else None


def keep(
    context: PlainContext, node: NodeView, state: Existence, reason: str, message: str, *, close: bool = False
) -> Plan:
    """Return a plan that updates our claim on the Node, and ends no pod.

    With `close`, it also taints and cordons the Node, if that is still needed.
    """
    patch = steps.close(context, node) if close else ()
    if not patch:
        is_paused = context.paused_by is not None
        patch = steps.annotate_pods(context, node) if is_paused else steps.claim(context, node)
    return Plan(
        state=state,
        reason=reason,
        message=message,
        groups=groups_of(best_effort(*patch)),
        reclaim=reclaim_record(context),
        last_node=last_node(context, node),
    )
