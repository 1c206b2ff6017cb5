"""End the pods of a host that sleeps or shuts down, so that none runs on under its owner (ADR/0070).

A kubelet keeps the first grace period that it sees, and counts it from its waking. So the first deletion has
to be the short one, and has to come before Kubernetes' own.
"""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.decision.actions import DeletePod, EvictPod, PodEndCause, actions_in
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.node.agent_features import announces_stop
from fivespot.core.decision.node.disruption import explained
from fivespot.core.decision.node.drain import confirmed_deletion, has_to_go
from fivespot.core.decision.node.stop_work import stop_times
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.plan import Plan, best_effort, groups_of
from fivespot.core.instant import instant_or_none, later
from fivespot.core.names import UNREACHABLE

_HEAD_START: Final = timedelta(seconds=10)
"""How long before Kubernetes' own deletion we delete a pod. Clocks may differ, and the request takes time."""
_FOR_EVER: Final = 10**9
"""Seconds above which a toleration counts as endless. A longer one would overflow."""


def is_absent(node: NodeView) -> bool:
    """Whether the host has announced a suspend or a shutdown, or its Node has the taint `unreachable`."""
    return announces_stop(node) or _silent_since(node) is not None


def with_pods_ended(context: ReconcileContext, plan: Plan) -> Plan:
    """Extend a plan by the pod deletions that are due on a host that sleeps, shuts down or is unreachable.

    They replace the plan's evictions of the same pods, which a PodDisruptionBudget may refuse.
    """
    node = context.joined
    if node is None or not is_absent(node) or context.paused_by is not None:
        return plan
    cause, times = _deletion_times(context, node)
    deleted = {it.uid for it in actions_in(plan.groups) if isinstance(it, DeletePod)}
    due = [pod for pod, at in times if at <= context.now and pod.uid not in deleted]
    uids = {pod.uid for pod in due}
    groups = [
        attrs.evolve(group, actions=kept)
        for group in plan.groups
        if (kept := tuple([it for it in group.actions if not (isinstance(it, EvictPod) and it.uid in uids)]))
    ]
    deletions = best_effort(*explained(map(confirmed_deletion, due), cause, node, due))
    wakes = (*plan.wakes, *(at for _, at in times))
    return attrs.evolve(plan, groups=groups_of(*groups, deletions), wakes=wakes)


def _deletion_times(
    context: ReconcileContext, node: NodeView
) -> tuple[PodEndCause, list[tuple[PodView, datetime]]]:
    """Return why the pods of an absent host are ended, and each running pod with the time of its deletion.

    If the host has announced a suspend or a shutdown, they are due at once, apart from a back-off. If it is
    only unreachable, each is due shortly before its toleration ends: our short grace period has to come
    before Kubernetes' own deletion.
    """
    spec = context.machine.spec
    if announces_stop(node) and context.keeps_host and spec is not None and spec.has_agent:
        return PodEndCause.HOST_STOPS, [
            (pod, later(at, context.obs.clock_set_by)) for pod, at in stop_times(context)
        ]
    since = _silent_since(node)
    undeleted = [pod for pod in context.pods if has_to_go(pod) and not pod.deleting]
    ends = [(pod, since and _toleration_end(pod, since)) for pod in undeleted]
    return PodEndCause.HOST_SILENT, [(pod, later(end, -_HEAD_START)) for pod, end in ends if end is not None]


def _toleration_end(pod: PodView, since: datetime) -> datetime | None:
    """Return when a pod's toleration of a Node that is unreachable `since` then ends; None for never."""
    if pod.unreachable_seconds is None or pod.unreachable_seconds > _FOR_EVER:
        return None
    # A pod that was bound to the silent Node gets its whole toleration, or it would be replaced in a loop.
    start = since if pod.running else max(since, pod.arrived_at or since)
    return later(start, timedelta(seconds=max(pod.unreachable_seconds, 0)))


def _silent_since(node: NodeView) -> datetime | None:
    """Return when Kubernetes added the NoExecute taint `unreachable` to the Node; None without it.

    If too many Nodes are unreachable, Kubernetes does not add this taint.
    """
    if node.reachable:
        return None
    taints = (it for it in node.taints if it.key == UNREACHABLE and it.effect == "NoExecute")
    return next((instant_or_none(it.time_added) for it in taints), None)
