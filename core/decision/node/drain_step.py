"""One step of a drain: its state, and the cordon and evictions that it needs. The caller ends the lending."""

from datetime import timedelta
from enum import Enum, auto
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Shutdown, reason_of
from fivespot.core.decision.actions import DeletePod, Event, EvictPod, Group, PodEndCause
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Present, Unknown, value_of
from fivespot.core.decision.node import messages
from fivespot.core.decision.node.cordon import cordon, cordoned_by_us
from fivespot.core.decision.node.deadlines import drain_ignores_deadlines, forced_end
from fivespot.core.decision.node.disruption import cause_of_drain, with_disruption_cause
from fivespot.core.decision.node.drain import (
    Drain,
    confirmed_deletion,
    drain_of,
    is_awaited_by_drain,
    keeps_returning,
    may_run_to_completion,
)
from fivespot.core.decision.node.leaving import leaving
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.plan import Plan, best_effort, required
from fivespot.core.times.instant import add_clamped

VOLUME_POLL_INTERVAL: Final = timedelta(seconds=5)
"""How often to read the volumes again: no watch reports that one was detached."""


class DrainState(Enum):
    """How far a drain is."""

    VOLUMES_UNREAD = auto()
    """No pod is left. A read of the VolumeAttachments has to tell whether the Node is empty."""
    DRAINING = auto()
    EMPTY = auto()
    TIMED_OUT = auto()
    HELD = auto()
    """Timed out, and goes on because of `onDrainTimeout: Hold`."""


@attrs.define(eq=False)
class DrainStep:
    """The state of a drain, the new `status.shutdown`, and the pods and volumes."""

    state: DrainState
    shutdown: Shutdown
    drain: Drain

    @property
    def left(self) -> str:
        """What is still on the Node, for a message."""
        pods = [pod.key for pod in self.drain.remaining_pods]
        return messages.left_on_node(pods, len(self.drain.volumes))


def drain_step(context: ReconcileContext, shutdown: Shutdown, node: NodeView) -> DrainStep:
    """Return the state of the drain, from all pods on the Node now: an evicted pod may have been replaced."""
    obs = context.obs
    now = context.now_without_clock_jumps
    goes_on_after_timeout = drain_ignores_deadlines(context, shutdown)
    pods: tuple[PodView, ...] = value_of(obs.pods) or ()
    drain = drain_of(
        node,
        pods,
        obs.blocked,
        deadline=None if goes_on_after_timeout else shutdown.drain_deadline,
        now=now,
        known_blocked=shutdown.blocked_by,
        returning=obs.returning,
    )
    drain_with_volumes = with_volumes(context, drain, node)
    if drain_with_volumes is None:
        return DrainStep(DrainState.VOLUMES_UNREAD, shutdown, drain)
    drain = drain_with_volumes
    empty = drain.done and node.unschedulable
    shutdown = attrs.evolve(
        shutdown,
        cordoned=cordoned_by_us(context, node),
        remaining_pods=len(drain.remaining_pods),
        blocked_by=drain.blocked_by,
        drained_at=(shutdown.drained_at or now) if empty else None,
    )
    if empty:
        return DrainStep(DrainState.EMPTY, shutdown, drain)
    if shutdown.drain_deadline is None or now < shutdown.drain_deadline:
        return DrainStep(DrainState.DRAINING, shutdown, drain)
    return DrainStep(DrainState.HELD if goes_on_after_timeout else DrainState.TIMED_OUT, shutdown, drain)


def drain_result(context: ReconcileContext) -> str:
    """Return the message for the state EMPTY, which an unreachable Node reaches with terminating pods."""
    return messages.PODS_UNCONFIRMED if any(map(is_awaited_by_drain, context.pods)) else messages.NODE_EMPTY


def emptied_after_timeout(context: ReconcileContext, step: DrainStep) -> Shutdown | None:
    """Return `status.shutdown` for an empty Node if status reports its drain as timed out; else None.

    It has no `drained_at`, so that the metrics do not also count the drain as completed.
    """
    if reason_of(context.status) != reasons.NODE_DRAIN_TIMED_OUT:
        return None
    return attrs.evolve(step.shutdown, drained_at=None)


def with_volumes(context: ReconcileContext, drain: Drain, node: NodeView) -> Drain | None:
    """Return the drain with the volumes that it waits for; None if `Part.VOLUMES` has to be read first.

    A Node stops listing a volume before it is detached. So once the pods are gone from a Node that had
    volumes, the VolumeAttachments decide.
    """
    obs = context.obs
    if drain.remaining_pods or not node.unschedulable:
        return drain
    if not node.reachable:
        return drain
    if not drain.volumes and not obs.had_volumes:
        return drain
    if isinstance(obs.volumes, Present):
        return attrs.evolve(drain, volumes=obs.volumes.value)
    if obs.volumes is None:
        return None  # not read yet
    return drain  # the read has failed, so the Node's own list counts


def evictions(context: ReconcileContext, drain: Drain, node: NodeView) -> list[EvictPod]:
    """Return the next evictions of a drain, each with the explanation for the pod's author."""
    return with_disruption_cause(drain.evictions, cause_of_drain(context), node, context.pods)


def timeout_deletions(
    drain: Drain, node: NodeView, cause: PodEndCause = PodEndCause.DRAIN_TIMEOUT
) -> list[DeletePod]:
    """Return the deletions of the pods that are left when a drain times out. This frees their volumes."""
    left = [pod for pod in drain.remaining_pods if not pod.deleting]
    return with_disruption_cause(map(confirmed_deletion, left), cause, node, left)


def overdue_deletions(
    drain: Drain, node: NodeView, cause: PodEndCause = PodEndCause.DRAIN_TIMEOUT
) -> list[DeletePod]:
    """Return the deletions of the pods that are left after a drain's deadline, except those in a back-off."""
    return [deletion for deletion in timeout_deletions(drain, node, cause) if deletion.uid in drain.due]


def evict(context: ReconcileContext, step: DrainStep, node: NodeView, before_evictions: Group | None) -> Plan:
    """Return the plan that cordons the Node, performs `before_evictions`, and evicts the pods."""
    drain = step.drain
    volumes = context.obs.volumes
    has_timed_out = step.state is DrainState.HELD
    message = messages.draining(
        node.name,
        step.left,
        protected=drain.blocked_by,
        completing=[pod.key for pod in drain.remaining_pods if may_run_to_completion(pod)],
        recreated=[entry.owner for entry in drain.returning if keeps_returning(entry)],
        volumes_unreadable=volumes.why if isinstance(volumes, Unknown) else None,
    )
    read_volumes_at = (
        add_clamped(context.now_without_clock_jumps, VOLUME_POLL_INTERVAL) if drain.volumes else None
    )
    return leaving(
        context,
        step.shutdown,
        reasons.NODE_DRAIN_TIMED_OUT if has_timed_out else reasons.NODE_DRAINING,
        message,
        required(*cordon(context, node)),
        before_evictions,
        best_effort(*evictions(context, drain, node)),
        wakes=(step.shutdown.drain_deadline, forced_end(context, step.shutdown), read_volumes_at),
        events=_blocked_events(context, drain),
        remedy=messages.HELD_AFTER_TIMEOUT if has_timed_out else "",
    )


def _blocked_events(context: ReconcileContext, drain: Drain) -> tuple[Event, ...]:
    already_reported = context.status.shutdown.blocked_by if context.status.shutdown else ()
    if not drain.blocked_by or already_reported:
        return ()
    return (Event(reasons.DRAIN_BLOCKED, messages.drain_blocked(drain.blocked_by)),)
