"""Plan for a Node that stays closed. A taint keeps out no pod that tolerates it, or that names the Node."""

from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.decision.actions import DeletePod, EvictPod
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.lending import is_due_back_now
from fivespot.core.decision.node.deadlines import drain_limit
from fivespot.core.decision.node.drain import Drain, drain_of, has_to_go
from fivespot.core.decision.node.drain_step import evictions, overdue_deletions
from fivespot.core.decision.node.stop_work import pod_deletions
from fivespot.core.decision.node.upkeep import NodeUpkeep, node_upkeep
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.phase import Presence
from fivespot.core.decision.plain_node import messages, steps
from fivespot.core.decision.plain_node.context import PlainContext
from fivespot.core.decision.plan import ConditionState, Plan, best_effort, groups_of
from fivespot.core.decision.records import last_node, reclaim_record
from fivespot.core.instant import later


def keep_closed(context: PlainContext, node: NodeView, state: Presence, reason: str, message: str) -> Plan:
    """Return the plan. It ends the pods that have arrived, and reports them."""
    plan = keep(context, node, state, reason, message, node_upkeep(context))
    pods = _unwanted(context)
    deadline = _deadline(context)
    drain = drain_of(node, pods, (), deadline=deadline, now=context.now, returning=context.obs.returning)
    ending = best_effort(*_ends(context, node, drain, deadline))
    return attrs.evolve(
        plan,
        groups=groups_of(*plan.groups, ending),
        disturbed=_disturbed(node, pods, drain) or _spared(context, node),
        wakes=(*plan.wakes, deadline) if drain.remaining else plan.wakes,
    )


def _unwanted(context: PlainContext) -> list[PodView]:
    """Return the pods that must not stay. The label that skips drains spares a pod, but not from a kill."""
    pods = [pod for pod in value_of(context.obs.pods) or () if has_to_go(pod)]
    if context.machine.intent.kill_switch:
        return [attrs.evolve(pod, skips_drain=False) for pod in pods]
    return [pod for pod in pods if not pod.skips_drain]


def _deadline(context: PlainContext) -> datetime:
    """Return when a disruption budget stops to protect them. The time runs from their first report.

    `onDrainTimeout: Hold` does not apply: on a closed Node, the owner has no reclaim to end the wait.
    """
    before = condition(context.status.conditions, reasons.NODE_UNDISTURBED)
    reported = before is not None and before.reason == reasons.PODS_ON_CLOSED_NODE
    since = before.last_transition_time if before is not None and reported else None
    return later(since or context.now.replace(microsecond=0), drain_limit(context.machine.intent))


def _ends(
    context: PlainContext, node: NodeView, drain: Drain, deadline: datetime
) -> list[EvictPod] | list[DeletePod]:
    if is_due_back_now(context.target.manner, context.target.decider):
        unwanted = {pod.uid for pod in drain.remaining}
        return [each for each in pod_deletions(context, node) if each.uid in unwanted]
    if context.paused_by is not None:
        return []
    if context.now >= deadline:
        return overdue_deletions(drain, node)
    return evictions(context, drain, node)


def _disturbed(node: NodeView, pods: list[PodView], drain: Drain) -> ConditionState | None:
    running = [pod for pod in drain.remaining if not (pod.deleting and pod.forced)]
    if running:
        return ConditionState("False", reasons.PODS_ON_CLOSED_NODE, messages.pods_arrived(node.name, running))
    if pods and not node.reachable:
        return ConditionState("Unknown", reasons.PODS_WAIT_FOR_HOST, messages.pods_wait(node.name, pods))
    return None


def _spared(context: PlainContext, node: NodeView) -> ConditionState | None:
    """Name the pods that stay by their label. Any borrower can set it, and no reset ends them."""
    pods = [pod for pod in value_of(context.obs.pods) or () if has_to_go(pod) and not pod.deleting]
    return (
        ConditionState("True", reasons.PODS_SPARED, messages.pods_spared(node.name, pods)) if pods else None
    )


def keep(
    context: PlainContext, node: NodeView, state: Presence, reason: str, message: str, upkeep: NodeUpkeep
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
