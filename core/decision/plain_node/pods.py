"""The pods of a closed Node: how they are ended and reported.

The annotation `has-pods` tells the agent whether borrowers' pods are left. Its value STOPPABLE invites a
reclaim request, because that would end a pod sooner.
"""

from collections.abc import Mapping
from datetime import datetime
from typing import NamedTuple

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.decision.actions import REQUEST_REMOVAL_PATCH, DeletePod, EvictPod
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.node.deadlines import drain_deadline
from fivespot.core.decision.node.drain import (
    LONGEST_WAIT,
    MAX_PODS_IN_STATUS,
    always_replacing_controllers,
    controller_of,
    drain_of,
    grace_period_cut,
    has_to_go,
    is_deletion_delayed,
    keeps_returning,
    may_run_to_completion,
    unstoppable_pods,
)
from fivespot.core.decision.node.drain_step import evictions, overdue_deletions
from fivespot.core.decision.node.stop_work import back_off, first_seen, pod_deletions, stop_times
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.plain_node import messages
from fivespot.core.decision.plain_node.context import PlainContext
from fivespot.core.decision.plan import ConditionState
from fivespot.core.decision.reclaim.request import request_on
from fivespot.core.names import HAS_PODS_ANNOTATION
from fivespot.core.protocol import keys
from fivespot.core.protocol.pods import ClosedPods
from fivespot.core.times.instant import add_clamped


def unwanted_pods(context: PlainContext) -> list[PodView]:
    """Return the pods that must not stay on a closed Node.

    The label that skips drains exempts a pod, except under the kill switch. The returned pods have
    `skips_drain` cleared, so that the functions of a drain do not skip them.
    """
    return [
        attrs.evolve(pod, skips_drain=False) for pod in _pods_to_go(context) if not _is_spared(context, pod)
    ]


def must_end_now(context: PlainContext, node: NodeView) -> bool:
    """Whether the pods of a closed Node are deleted at once, without regard to disruption budgets.

    A reclaim request has this effect, although it starts no hold on a closed Node.
    """
    return _request_applies(context, node) or context.is_due_back_now


def _request_applies(context: PlainContext, node: NodeView) -> bool:
    """Whether the Node has a reclaim request that applies to its present pods.

    A request that was made before each unwanted pod arrived is stale, apart from the exceptions below.
    """
    if not context.machine.intent.reclaim_enabled or request_on(node) is None:
        return False
    requested_at = node.requested_at
    if context.taint_was_removed or _invites_requests(node) or requested_at is None:
        return True
    return any(pod.arrived_at is None or pod.arrived_at <= requested_at for pod in unwanted_pods(context))


def pod_annotations(context: PlainContext, node: NodeView) -> Mapping[str, str | None]:
    """Return the annotations to patch on a closed Node: `has-pods`, and the removal of a needless request.

    The value None removes an annotation. Nothing changes until the controller has listed the pods.
    """
    if context.facts.lost_consent:
        return {HAS_PODS_ANNOTATION: None}  # after this loan, the machine could never remove it
    if not isinstance(context.obs.pods, Present):
        return {}
    has_pods = _has_pods_value(context, node)
    return {
        HAS_PODS_ANNOTATION: has_pods.value if has_pods else None,
        **(REQUEST_REMOVAL_PATCH if _must_remove_request(context, node, has_pods) else {}),
    }


def _must_remove_request(context: PlainContext, node: NodeView, new_has_pods: ClosedPods | None) -> bool:
    if new_has_pods is ClosedPods.STOPPABLE:
        # A request from before the pods arrived does not apply to them, but would apply after this patch.
        return not _request_applies(context, node)
    # If the Node has invited requests until now, this patch ends the invitation: a request has no use left.
    return _invites_requests(node)


def _invites_requests(node: NodeView) -> bool:
    return keys.HAS_PODS.value_on(node) is ClosedPods.STOPPABLE


def _has_pods_value(context: PlainContext, node: NodeView) -> ClosedPods | None:
    ends_pods_without_request = context.is_due_back_now  # under a hold or the kill switch
    if not ends_pods_without_request and any(not pod.deleting for pod in unwanted_pods(context)):
        accepts_requests = context.machine.intent.reclaim_enabled
        return ClosedPods.STOPPABLE if accepts_requests else ClosedPods.STAYING
    pods = _pods_to_go(context)
    if any(_is_spared(context, pod) for pod in pods):
        return ClosedPods.STAYING
    if pods:
        return ClosedPods.ENDING
    # No pod is left. If another is expected, keep the annotation: that saves two patches for each new pod.
    if _expects_replacement_pod(context) and HAS_PODS_ANNOTATION in node.annotations:
        return ClosedPods.ENDING
    return None


def _expects_replacement_pod(context: PlainContext) -> bool:
    return any(
        is_deletion_delayed(workload, context.now_without_clock_jumps) for workload in context.obs.returning
    )


def grace_period_cuts(context: PlainContext, node: NodeView) -> list[DeletePod]:
    """Return the deletions that shorten the grace periods of terminating pods, if the Node is unreachable."""
    if node.reachable:
        return []
    return [grace_period_cut(pod) for pod in _pods_to_go(context) if pod.has_long_grace]


class PodEndings(NamedTuple):
    """The evictions and deletions that are due now, and the times to requeue for later ones."""

    actions: list[EvictPod | DeletePod]
    requeue_times: list[datetime]


def next_pod_endings(context: PlainContext, node: NodeView, *, urgent: bool) -> PodEndings:
    """Return the evictions and deletions of unwanted pods that are due now, and the times to requeue.

    With `urgent`, the pods are deleted at once. Otherwise each is evicted, and deleted at its own deadline.
    """
    actions: list[EvictPod | DeletePod] = [*grace_period_cuts(context, node)]
    pods = unwanted_pods(context)
    now = context.now_without_clock_jumps
    due_times = [_deletion_deadline(context, pod) for pod in pods]
    if urgent:
        uids = {pod.uid for pod in pods}
        actions += [deletion for deletion in pod_deletions(context, node) if deletion.uid in uids]
        due_times += [delete_at for pod, delete_at in stop_times(context) if pod.uid in uids]
    else:
        for pod in pods:
            deadline = _deletion_deadline(context, pod)
            back_offs = back_off(context, pod, longest=LONGEST_WAIT)
            drain = drain_of(node, [pod], blocked=(), deadline=deadline, now=now, returning=back_offs)
            actions += overdue_deletions(drain, node) if now >= deadline else evictions(context, drain, node)
            due_times += [entry.next_eviction_at for entry in back_offs]
    # `now` and `due_times` ignore the jumps of the wall clock. A requeue needs the time on the wall clock.
    clock_jump = context.obs.clock_set_by
    return PodEndings(actions, requeue_times=[add_clamped(at, clock_jump) for at in due_times])


def must_keep_finalizer(context: PlainContext, node: NodeView) -> bool:
    """Whether a deleted machine must keep its finalizer, because the controller still has pods to end.

    Once the machine is gone, the controller neither evicts these pods nor shortens their grace periods.
    """
    if grace_period_cuts(context, node):
        return True
    always_returning = always_replacing_controllers(context.obs.returning)
    for pod in unwanted_pods(context):
        if controller_of(pod) in always_returning:
            continue
        if not pod.deleting:
            return True
        if pod.has_long_grace and context.now_without_clock_jumps < _deletion_deadline(context, pod):
            return True
    return False


def survivors(context: PlainContext) -> tuple[str, ...]:
    """Return the pods that keep running after a reclaim, as `namespace/name`; as many as status may list."""
    spared = [pod.key for pod in _pods_to_go(context) if _is_spared(context, pod)]
    return (*unstoppable_pods(context.pods), *sorted(spared))[:MAX_PODS_IN_STATUS]


def condition_of(context: PlainContext, node: NodeView) -> ConditionState | None:
    """Return the condition NodeUndisturbed; None if the Node has only the pods of DaemonSets and the like.

    The condition reports the borrowers' pods that are still on a closed Node, and why they are still there.
    """
    if not (pods := unwanted_pods(context)):
        # Any borrower's pod that is left has the label that skips drains. Report it, because any borrower
        # can set that label, and the host of a plain Node gets no reset that would end the pod.
        if spared := _pods_to_go(context):
            return ConditionState("True", reasons.PODS_SPARED, messages.pods_spared(node.name, spared))
        return None
    if not node.reachable:
        return ConditionState("Unknown", reasons.PODS_WAIT_FOR_HOST, messages.pods_wait(node.name, pods))
    if all(map(may_run_to_completion, pods)) and not must_end_now(context, node):
        return ConditionState("False", reasons.PODS_ON_CLOSED_NODE, messages.pods_completing(node.name, pods))
    # If status already reports all of these pods as arrivals, keep that condition while they terminate.
    all_as_arrivals = _arrivals_condition(context, node, pods)
    if all_as_arrivals.is_stored_in(condition(context.status.conditions, reasons.NODE_UNDISTURBED)):
        return all_as_arrivals
    # A terminating pod may be left from the last loan, so it counts only if it keeps coming back.
    returning = _returning_controllers(context)
    if arrivals := [pod for pod in pods if not pod.deleting or controller_of(pod) in returning]:
        return _arrivals_condition(context, node, arrivals)
    # All pods are terminating: a pod that is not would have been reported as an arrival above.
    # A `forced` pod was deleted with a grace period of at most a second.
    if in_grace := [pod for pod in pods if not pod.forced]:
        message = messages.pods_in_grace(node.name, in_grace)
        return ConditionState("False", reasons.PODS_ON_CLOSED_NODE, message)
    return ConditionState("Unknown", reasons.PODS_ENDING, messages.pods_ending(node.name, pods))


def _arrivals_condition(context: PlainContext, node: NodeView, pods: list[PodView]) -> ConditionState:
    """Return the condition for pods that arrived in spite of our taint.

    If a pod keeps coming back, the message names its controller instead, such as a ReplicaSet. Otherwise each
    replacement would cause a new status and an Event.
    """
    returning = _returning_controllers(context)
    names = {controller_of(pod) if controller_of(pod) in returning else pod.key for pod in pods}
    return ConditionState("False", reasons.PODS_ON_CLOSED_NODE, messages.pods_arrived(node.name, names))


def _returning_controllers(context: PlainContext) -> set[str]:
    return {entry.owner for entry in context.obs.returning if keeps_returning(entry)}


def _deletion_deadline(context: PlainContext, pod: PodView) -> datetime:
    """Return when a pod on a closed Node is deleted in spite of a disruption budget or `wait-completed`.

    That is the drain timeout after the controller first saw the pod. `onDrainTimeout: Hold` does not postpone
    the deletion: that setting protects the work of a loan, and this pod came after the loan.
    """
    return drain_deadline(context.machine.intent, first_seen(context, pod), context.now_without_clock_jumps)


def _pods_to_go(context: PlainContext) -> list[PodView]:
    return [pod for pod in context.pods if has_to_go(pod)]


def _is_spared(context: PlainContext, pod: PodView) -> bool:
    return pod.skips_drain and not pod.deleting and not context.machine.intent.kill_switch
