"""How long a loan lasts after its pods were deleted without a drain.

Only a running kubelet ends containers, up to 3.2 s after their pods are deleted. A forced deletion removes
the pod from the API at once, so an empty list proves nothing. The kubelet therefore gets `pod_stop_wait` from
the last deletion, and at most twice that in all. The controller counts in memory, so the wait needs no stored
status, and a restart may repeat it. Only a reclaim also records its deletions in status.
"""

from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from enum import Enum, auto

import attrs

from fivespot.core.api.machine_status import Reclaim, Shutdown
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Absent, Present, Unknown
from fivespot.core.decision.node.deadlines import has_timed_out
from fivespot.core.decision.node.drain import has_to_go, keeps_returning, unstoppable_pods
from fivespot.core.decision.observation import Failure, Observation, PodView
from fivespot.core.times.instant import add_clamped


class StopState(Enum):
    """How far the pods are stopped."""

    OUT_OF_REACH = auto()
    UNCONFIRMED = auto()
    """A live list has to show whether a pod still runs."""
    STOPPING = auto()
    """The loan must not end yet."""
    NOTHING_TO_STOP = auto()
    TIME_IS_UP = auto()


@attrs.frozen
class StopStep:
    """The state of the wait, with the new `status.shutdown` and `status.reclaim`.

    `until` is when the state STOPPING ends. `empty` is true if no pod is left that has to go.
    """

    state: StopState
    shutdown: Shutdown
    reclaim_record: Reclaim | None
    until: datetime | None = None
    empty: bool = False

    @property
    def has_begun(self) -> bool:
        """Whether the kubelet's time runs, or is up."""
        return self.state in (StopState.STOPPING, StopState.TIME_IS_UP)


def stop_step(
    context: ReconcileContext,
    shutdown: Shutdown,
    record: Reclaim | None,
    must_end: Callable[[PodView], bool] = has_to_go,
) -> StopStep:
    """Return how far the pods that `must_end` are stopped. `record` is None unless a reclaim stops them."""
    obs = context.obs
    if is_cluster_out_of_reach(obs):
        return StopStep(StopState.OUT_OF_REACH, shutdown, record)
    if isinstance(obs.pods, Absent) and obs.pods_cached:
        return StopStep(StopState.UNCONFIRMED, shutdown, record)  # no watch lists the pods
    pods = [pod for pod in context.pods if must_end(pod)]
    shutdown = with_pod_count(context, shutdown, pods)
    if isinstance(obs.pods, Unknown) or not all(pod.deleting for pod in pods):
        return _wait_for_kubelet(context, shutdown, record, empty=False)
    is_listed = isinstance(obs.pods, Present)
    empty = is_listed and not pods
    had_pods = bool(shutdown.remaining_pods) or obs.pods_stopped_at is not None
    if record is not None and record.pods_deleted_at is None and is_listed:
        # No pod is left to delete. Record that, but only from a live list.
        if obs.pods_cached:
            return StopStep(StopState.UNCONFIRMED, shutdown, record)
        record = attrs.evolve(
            record,
            pods_deleted_at=(obs.pods_stopped_at or context.now_without_clock_jumps) if had_pods else None,
            running_pods=unstoppable_pods(context.pods) or None,
        )
    if had_pods or (record is not None and record.pods_deleted_at is not None):
        return _wait_for_kubelet(context, shutdown, record, empty=empty)
    return StopStep(StopState.NOTHING_TO_STOP, shutdown, record, empty=empty)


def with_pod_count(context: ReconcileContext, shutdown: Shutdown, pods: Sequence[PodView]) -> Shutdown:
    """Record the number of pods to stop, once. Pods in a long grace period alone are not worth a wait."""
    if shutdown.remaining_pods:
        return shutdown
    is_worth_a_wait = any(not pod.deleting or pod.forced for pod in pods)
    count = len(pods) if is_worth_a_wait else _vanished_pods(context, pods)
    return attrs.evolve(shutdown, remaining_pods=count) if count else shutdown


def _vanished_pods(context: ReconcileContext, pods: Sequence[PodView]) -> int:
    """Count the stored drain's pods that are gone. After a forced deletion, their containers may run on."""
    stored = context.status.shutdown
    may_have_forced = context.resets_host_after_loan and context.loan_goes_on
    if stored is None or not may_have_forced or not isinstance(context.obs.pods, Present):
        return 0
    return max(0, (stored.remaining_pods or 0) - len(pods))


def longest_wait(context: ReconcileContext) -> timedelta:
    """Return the time until the wait ends, however many pods are deleted meanwhile."""
    return 2 * context.policy.pod_stop_wait - (context.obs.stopping_for or timedelta())


def is_cluster_out_of_reach(obs: Observation) -> bool:
    """Whether the list of pods or the last action has failed, because the child cluster is out of reach."""
    return any(
        isinstance(why, Failure | Unknown) and why.reason in CHILD_OUT_OF_REACH
        for why in (obs.failure, obs.pods)
    )


def _wait_for_kubelet(
    context: ReconcileContext, shutdown: Shutdown, record: Reclaim | None, *, empty: bool
) -> StopStep:
    if (since := _start_of_wait(context, shutdown, record)) is not None:
        until = add_clamped(since, context.policy.pod_stop_wait)
        # `now` is before `since` if the clock was set back. Do not wait then: the owner needs the host.
        if since <= context.now_without_clock_jumps < until:
            return StopStep(StopState.STOPPING, shutdown, record, until)
    # After a reclaim, an empty Node may be deleted. Only a live list proves that it is empty.
    needs_proof = empty and record is not None and context.obs.pods_cached
    state = StopState.UNCONFIRMED if needs_proof else StopState.TIME_IS_UP
    return StopStep(state, shutdown, record, empty=empty)


def _start_of_wait(context: ReconcileContext, shutdown: Shutdown, record: Reclaim | None) -> datetime | None:
    obs = context.obs
    recorded = record.pods_deleted_at if record is not None else None
    if obs.stopping_for is None:
        return recorded or obs.pods_stopped_at or _start_in_status(context, shutdown, record)
    began_at = add_clamped(context.now_without_clock_jumps, -obs.stopping_for)
    # Pods that keep returning would only prolong the wait.
    if obs.pods_stopped_at is None or any(map(keeps_returning, obs.returning)):
        return recorded or began_at
    return min(obs.pods_stopped_at, add_clamped(began_at, context.policy.pod_stop_wait))


def _start_in_status(
    context: ReconcileContext, shutdown: Shutdown, record: Reclaim | None
) -> datetime | None:
    if record is not None:
        return record.observed_at
    return shutdown.drain_deadline if has_timed_out(context, shutdown) else shutdown.started_at
