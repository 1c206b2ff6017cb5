"""Stop the work on a host whose owner waits: cordon its Node, and delete the pods.

While our Machine exists, this needs only the child cluster, and no stored status: the kill switch and the
request on the Node are durable. So if the removal has not done it within `HEAD_START`, the controller does it
apart from the removal, whatever that waits for.
"""

from datetime import datetime
from enum import Enum, auto
from typing import Final

import attrs

from fivespot.core.api.machine_status import Reclaim, Shutdown
from fivespot.core.decision.actions import DeletePod, Group
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Unknown, value_of
from fivespot.core.decision.node.cordon import cordon
from fivespot.core.decision.node.disruption import cause_of_stop, explained
from fivespot.core.decision.node.drain import forced_deletions, has_to_go, unstoppable_pods
from fivespot.core.decision.observation import Failure, NodeView, PodView
from fivespot.core.decision.plan import best_effort
from fivespot.core.instant import later

HEAD_START: Final = 1.0
"""Seconds."""


def stop_work(context: ReconcileContext, node: NodeView) -> Group:
    """Return the actions that are still missing. A refused cordon does not save the pods."""
    return best_effort(*cordon(context, node), *pod_deletions(context, node))


def pod_deletions(context: ReconcileContext, node: NodeView) -> list[DeletePod]:
    """Return the deletions of the pods that still run."""
    pods: tuple[PodView, ...] = value_of(context.obs.pods) or ()
    deletions = forced_deletions(node, pods, context.obs.returning, context.removal_time)
    return explained(deletions, cause_of_stop(context, node), node, pods)


class StopState(Enum):
    """How far a reclaim has stopped the pods."""

    OUT_OF_REACH = auto()
    UNCONFIRMED = auto()
    """The cache shows no running pod. Only a live list proves that."""
    STOPPING = auto()
    """Only a running kubelet ends containers, up to 3.2 s after their pods are deleted: keep it running."""
    NOTHING_TO_STOP = auto()
    TIME_IS_UP = auto()


@attrs.frozen
class StopStep:
    """The state of a reclaim and its new status. `until` ends STOPPING; `empty`: no pod has to go."""

    state: StopState
    shutdown: Shutdown
    record: Reclaim
    until: datetime | None = None
    empty: bool = False


def stop_step(context: ReconcileContext, shutdown: Shutdown, record: Reclaim) -> StopStep:
    """Return the state of a reclaim whose Node was read."""
    obs, now, pods = context.obs, context.removal_time, value_of(context.obs.pods)
    if any(
        isinstance(why, Failure | Unknown) and why.reason in CHILD_OUT_OF_REACH
        for why in (obs.failure, obs.pods)
    ):
        return StopStep(StopState.OUT_OF_REACH, shutdown, record)
    left = [pod for pod in pods or () if has_to_go(pod)]
    empty = pods is not None and not left
    if pods is None or not all(pod.deleting for pod in left):
        if left and not shutdown.remaining_pods:
            shutdown = attrs.evolve(shutdown, remaining_pods=len(left))
    elif record.pods_deleted_at is None:
        if obs.pods_cached:
            return StopStep(StopState.UNCONFIRMED, shutdown, record)
        # The list does not show whether there were pods to stop; `remainingPods` does.
        deleted_at = now if shutdown.remaining_pods else obs.pods_stopped_at
        record = attrs.evolve(record, pods_deleted_at=deleted_at, running_pods=unstoppable_pods(pods) or None)
        if deleted_at is None:
            return StopStep(StopState.NOTHING_TO_STOP, shutdown, record, empty=empty)
    since = record.pods_deleted_at or record.observed_at or now
    until = later(since, context.policy.pod_stop_wait)
    # Do not wait if the clock was set back: the owner needs the host.
    if since <= now < until:
        return StopStep(StopState.STOPPING, shutdown, record, until)
    state = StopState.UNCONFIRMED if empty and obs.pods_cached else StopState.TIME_IS_UP
    return StopStep(state, shutdown, record, empty=empty)
