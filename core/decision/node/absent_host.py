"""End the pods of a host that sleeps or shuts down, so that none runs on under its owner (ADR/0070).

A kubelet keeps the first grace period that it sees, and counts it from its waking. So the first deletion has
to be the short one, and has to come before Kubernetes' own.
"""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.decision.actions import DeletePod, EvictPod, Group, PodEndCause, actions_in
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.node.agent_features import announces_stop
from fivespot.core.decision.node.disruption import with_disruption_cause
from fivespot.core.decision.node.drain import confirmed_deletion, has_to_go
from fivespot.core.decision.node.stop_work import stop_times
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.plan import Plan, best_effort, groups_of
from fivespot.core.instant import add_clamped, instant_or_none
from fivespot.core.names import UNREACHABLE_TAINT

_HEAD_START: Final = timedelta(seconds=10)
"""How long before Kubernetes' own deletion we delete a pod. Clocks may differ, and the request takes time."""
_ENDLESS_TOLERATION_SECONDS: Final = 10**9
"""Seconds above which a toleration counts as endless. A longer one would overflow."""


def is_absent(node: NodeView) -> bool:
    """Whether the host has announced a suspend or a shutdown, or its Node has the taint `unreachable`."""
    return announces_stop(node) or _silent_since(node) is not None


def with_pods_ended(context: ReconcileContext, plan: Plan) -> Plan:
    """Extend a plan by the pod deletions that are due on a host that sleeps, shuts down or is unreachable.

    The deletions replace the plan's evictions of the same pods, because a PodDisruptionBudget may refuse an
    eviction.
    """
    node = context.joined_node
    if node is None or not is_absent(node) or context.paused_by is not None:
        return plan
    cause, times = _deletion_times(context, node)
    already_deleted = {action.uid for action in actions_in(plan.groups) if isinstance(action, DeletePod)}
    due_pods = [pod for pod, at in times if at <= context.now and pod.uid not in already_deleted]
    due_uids = {pod.uid for pod in due_pods}
    groups = [_without_evictions(group, due_uids) for group in plan.groups]
    # `confirmed_deletion` leaves a pod in the API until its kubelet confirms that the pod has ended.
    deletions = with_disruption_cause(map(confirmed_deletion, due_pods), cause, node, pods=due_pods)
    deletion_group = best_effort(*deletions)
    requeue_times = (*plan.requeue_times, *(at for _, at in times))
    return attrs.evolve(plan, groups=groups_of(*groups, deletion_group), requeue_times=requeue_times)


def _without_evictions(group: Group, pod_uids: set[str]) -> Group:
    kept = [
        action for action in group.actions if not (isinstance(action, EvictPod) and action.uid in pod_uids)
    ]
    return attrs.evolve(group, actions=tuple(kept))


def _deletion_times(
    context: ReconcileContext, node: NodeView
) -> tuple[PodEndCause, list[tuple[PodView, datetime]]]:
    """Return why the pods of an absent host are ended, and each running pod with the time of its deletion.

    If the agent of a lent host has announced a suspend or a shutdown, the pods are due at once, apart from a
    back-off. Otherwise pods are due only if the Node is unreachable.
    """
    spec = context.machine.spec
    if announces_stop(node) and context.loan_goes_on and spec is not None and spec.has_agent:
        clock_jump = context.obs.clock_set_by  # `stop_times` ignores this jump of the wall clock
        wall_clock_times = [(pod, add_clamped(at, clock_jump)) for pod, at in stop_times(context)]
        return PodEndCause.HOST_STOPS, wall_clock_times
    return PodEndCause.HOST_SILENT, _times_if_unreachable(context, node)


def _times_if_unreachable(context: ReconcileContext, node: NodeView) -> list[tuple[PodView, datetime]]:
    """Return the pods to delete from an unreachable Node, each with a time just before its toleration ends.

    When the toleration ends, Kubernetes deletes the pod with a longer grace period than ours. Our deletion
    must come first, because a kubelet keeps the first grace period that it sees.
    """
    silent_since = _silent_since(node)
    if silent_since is None:
        return []
    times = []
    for pod in context.pods:
        if has_to_go(pod) and not pod.deleting:
            tolerated_until = _toleration_end(pod, silent_since)
            if tolerated_until is not None:
                times.append((pod, add_clamped(tolerated_until, -_HEAD_START)))
    return times


def _toleration_end(pod: PodView, since: datetime) -> datetime | None:
    """Return when a pod stops tolerating its unreachable Node; None for never.

    `since` is when the Node got the taint `unreachable`.
    """
    if pod.unreachable_seconds is None or pod.unreachable_seconds > _ENDLESS_TOLERATION_SECONDS:
        return None
    # For a pod that arrived after the taint and has not started, count from its arrival.
    # Otherwise each replacement pod on this Node would be deleted at once, in a loop.
    start = since if pod.running else max(since, pod.arrived_at or since)
    return add_clamped(start, timedelta(seconds=max(pod.unreachable_seconds, 0)))


def _silent_since(node: NodeView) -> datetime | None:
    """Return when Kubernetes added the NoExecute taint `unreachable` to the Node; None without it.

    If too many Nodes are unreachable, Kubernetes does not add this taint.
    """
    if node.reachable:
        return None
    for taint in node.taints:
        if taint.key == UNREACHABLE_TAINT and taint.effect == "NoExecute":
            return instant_or_none(taint.time_added)
    return None
