"""What a controller remembers of a machine between two reconciles. A restart may lose it without harm."""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Final, TypeGuard

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import ScheduledMachineStatus, SpecCheck
from fivespot.core.decision.actions import Action, Decision, DeletePod, EvictPod, actions_in
from fivespot.core.decision.cluster_api.ownership import is_ours
from fivespot.core.decision.cluster_api.reset_proof import infrastructure_gone
from fivespot.core.decision.cluster_api.spec_check import is_unstored_result
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, value_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.drain import DrainHistory, has_to_go
from fivespot.core.decision.node.stop_work import HEAD_START
from fivespot.core.decision.node.takes_no_pods import taint_arrivals
from fivespot.core.decision.observation import (
    WEBHOOK_PREFIX,
    BlockedEviction,
    Failure,
    InfrastructureGone,
    Observation,
    PodView,
)
from fivespot.core.decision.recheck import recheck_at
from fivespot.core.decision.status.pruned import Pruned
from fivespot.core.reconcile.heartbeat_timer import HeartbeatTimer
from fivespot.core.reconcile.left_to_reset import LeavingPods
from fivespot.core.reconcile.outcome import Outcome, StepFailed
from fivespot.core.reconcile.record_memory import Recording, RecordMemory
from fivespot.core.times.instant import MAX_SLEW

_FIRST_EVICTION_RETRY: Final = 0.5
_LONGEST_EVICTION_RETRY: Final = 10.0
_MOST_PAST_PODS: Final = 2000
_NO_PODS: Final[frozenset[str]] = frozenset()
_NO_RECORDING: Final = Recording()


@attrs.define(kw_only=True)
class Memory:
    """The memory of one machine.

    Attributes:
        evicted: uids of pods that were evicted or deleted, while the cache still lists them.
        forced, forcing: uids of pods that were deleted with a short grace period, and of those that the last
            decision deletes in that way.
        pods_first_seen_at: when each pod that has to go was first seen, by its uid and whether it skips
            drains.
        tries: reconciles in a row in which an eviction was refused.
        provider_stale_since: when the provider's answer was first seen to be about an older spec.
        provider_id: the provider id of our last CAPI Machine.
        owner_waits_since: when the kill switch or a reclaim was first seen with a Node.
        head_start_is_over: whether `Reconciler.stop_work` now deletes the pods (`node/stop_work.py`).
        stopping_since, pods_stopped_at: the times of the wait for the kubelet (`node/kubelet_wait.py`).
        yields_until: until when the machine's reads and status may wait for the deletions of other machines.
        return_deadline, late_at: `status.returnDeadline` and `late_at` of the last decision.
        leaving_pods: None unless a Machine is being removed.
        spec_check: the last dry run, until status has it.
    """

    failure: Failure | None = None
    blocked: tuple[BlockedEviction, ...] = ()
    evicted: frozenset[str] = frozenset()
    forced: frozenset[str] = _NO_PODS
    forcing: frozenset[str] = _NO_PODS
    pods_first_seen_at: Mapping[tuple[str, bool], float] | None = None
    tries: int = 0
    status_written_at: datetime | None = None
    provider_stale_since: datetime | None = None
    sync_wait_since: float | None = None
    spec_check: SpecCheck | None = None
    owner_waits_since: float | None = None
    head_start_is_over: bool = False
    stopping_since: float | None = None
    pods_stopped_at: datetime | None = None
    yields_until: float | None = None
    return_deadline: datetime | None = None
    late_at: datetime | None = None
    pruned: Pruned | None = None
    pruned_since: datetime | None = None
    provider_id: str = ""
    infrastructure_gone: InfrastructureGone | None = None
    clock_origin: datetime | None = None
    drain: DrainHistory = DrainHistory()
    leaving_pods: LeavingPods | None = None
    heartbeat: HeartbeatTimer = attrs.Factory(HeartbeatTimer)
    taint_arrivals: Mapping[str, datetime | None] | None = None
    record: RecordMemory = attrs.Factory(RecordMemory)

    def sync_wait_deadline(self, timeout: float, now: float, *, pending: bool) -> float | None:
        """Return until when to wait for watches that have not synced yet (`pending`); None to decide now.

        The wait keeps a reconcile from deciding on empty caches. It ends `timeout` seconds after the first
        call with `pending`.
        """
        if not pending:
            self.sync_wait_since = None
            return None
        if self.sync_wait_since is None:
            self.sync_wait_since = now
        deadline = self.sync_wait_since + timeout
        return deadline if deadline > now else None

    def head_start_until(self, now: float, *, owner_waits: bool) -> float | None:
        """Return when the normal removal's head start ends; None if it has ended, or no owner waits.

        `owner_waits` says that a reclaim or the kill switch wants the host back. `HEAD_START` seconds after
        the first such call, this method sets `head_start_is_over`. A call without `owner_waits` resets both.
        """
        if not owner_waits:
            if self.owner_waits_since is not None:
                self.stopping_since = None
            self.owner_waits_since = None
            self.head_start_is_over = False
            return None
        if self.owner_waits_since is None:
            self.owner_waits_since = now
            # `returning` delays the eviction of pods that keep coming back. The owner must not wait for that.
            self.drain = attrs.evolve(self.drain, returning=())
        head_start_ends = self.owner_waits_since + HEAD_START
        self.head_start_is_over = now >= head_start_ends
        return None if self.head_start_is_over else head_start_ends

    def update_and_fill_in(
        self, obs: Observation, now: datetime, monotonic: float, recording: Recording = _NO_RECORDING
    ) -> Observation:
        """Update the memory from a new observation, and return the observation with the remembered fields."""
        capi_machine = value_of(obs.capi_machine)
        if capi_machine is not None and is_ours(capi_machine.metadata, obs.machine.metadata, recorded=None):
            self.provider_id = capi_machine.provider_id or self.provider_id
        if self.spec_check is not None and not is_unstored_result(self.spec_check, obs.machine):
            self.spec_check = None  # status now has this result of a dry run, or the result is outdated
        clock_jump = self._clock_jump(now, monotonic, removing=obs.machine.status.shutdown is not None)
        now_without_jump = now - clock_jump
        self._update_drain_history(obs.pods, now_without_jump)
        pods = self._with_our_evictions(obs.pods)
        self.taint_arrivals = taint_arrivals(self.taint_arrivals, value_of(obs.node), now)
        self.infrastructure_gone = infrastructure_gone(
            self.infrastructure_gone, obs, now, has_written_status=self.status_written_at is not None
        )
        record_lacks_outage = recording.is_on and self.status_written_at is None
        return attrs.evolve(
            obs,
            pods=pods,
            heartbeat=self.heartbeat.measure(obs.node, monotonic),
            taint_arrivals=self.taint_arrivals,
            pods_stopped_at=self.pods_stopped_at,
            stopping_for=timedelta(
                seconds=0 if self.stopping_since is None else monotonic - self.stopping_since
            ),
            spec_check=Present(self.spec_check) if self.spec_check is not None else obs.spec_check,
            former_provider_id=self.provider_id,
            infrastructure_gone=self.infrastructure_gone,
            blocked=self.blocked,
            returning=self.drain.returning,
            had_volumes=self.drain.volumes,
            had_placed=self.drain.placed,
            pod_ages=self._pod_ages(obs, now, monotonic) or obs.pod_ages,
            failure=self.failure,
            status_written_at=self.status_written_at,
            clock_set_by=clock_jump,
            return_deadline=self.return_deadline,
            keeps_record=recording.is_on,
            unseen=self.record.outage(obs, now, recording.takeover) if record_lacks_outage else None,
            unusable_for=self.record.unusable_for(obs, now) if recording.is_on else timedelta(),
            pruned_fields=self.pruned.fields if self.pruned is not None else (),
        )

    def remember_decision(self, decision: Decision, monotonic: float) -> None:
        """Remember when the host is due back, which pods a decision deletes at once, and its wait for them.

        The times are kept in memory because the write of the status may fail.
        """
        self.return_deadline = decision.status.return_deadline
        self.late_at = decision.late_at
        uids = [action.uid for action in actions_in(decision.groups) if _is_short_deletion(action)]
        self.forcing = frozenset(uids) if uids else _NO_PODS
        if not decision.stops_pods and self.owner_waits_since is None:
            self.stopping_since = None
        elif decision.stops_pods and self.stopping_since is None and not uids:
            self.stopping_since = monotonic  # with deletions, the wait begins only when they are sent

    def remember_pod_deletions(self, now: datetime, monotonic: float, *, succeeded: bool) -> None:
        """Remember deletions that end the loan. Attempts count only once, so that failures end the wait."""
        begins_wait = self.stopping_since is None
        if begins_wait:
            self.stopping_since = monotonic
        if succeeded or begins_wait or self.pods_stopped_at is None:
            self.pods_stopped_at = now

    def forget_old_pod_deletions(
        self, status: ScheduledMachineStatus, now: datetime, pod_stop_wait: timedelta
    ) -> None:
        """Forget the deletions that no removal waits for, when the kubelet's time or the loan has ended.

        Until then, containers may still run, so a removal with a new cause has to wait for them, too.
        """
        if self.stopping_since is not None or self.pods_stopped_at is None:
            return
        kubelet_has_time = timedelta() <= now - self.pods_stopped_at < pod_stop_wait
        if not (kubelet_has_time and is_lent(status)):
            self.pods_stopped_at = None

    def remember_outcome(self, outcome: Outcome, now: datetime) -> bool:
        """Store the outcome of the actions for the next observation. Return whether to requeue at once."""
        refused_evictions = tuple(
            sorted(map(self._as_first_refused, outcome.blocked), key=lambda entry: entry.uid)
        )
        refusals_have_changed = refused_evictions != self.blocked
        self.blocked = refused_evictions
        self.tries = self.tries + 1 if refused_evictions else 0
        if outcome.evicted:
            self.evicted |= outcome.evicted
            self.forced |= self.forcing & outcome.evicted
        had_failure = self.failure is not None
        if outcome.failed is not None:
            self._remember_failure(outcome.failed, now)
        elif not outcome.outdated:
            # `outdated` means that a precondition stopped an action, so the earlier failure may still apply.
            self.failure = None
        failure_has_ended = had_failure and self.failure is None
        # Requeue after an eviction, too: if the pods are not watched yet, no event would report the eviction.
        return refusals_have_changed or bool(outcome.evicted) or failure_has_ended

    def _as_first_refused(self, refusal: BlockedEviction) -> BlockedEviction:
        """Keep a webhook's first text. One that changes, as with a percentage, would end the back-off."""
        if not refusal.by.startswith(WEBHOOK_PREFIX):
            return refusal
        return next(
            (it for it in self.blocked if it.uid == refusal.uid and it.by.startswith(WEBHOOK_PREFIX)), refusal
        )

    def _remember_failure(self, failed: StepFailed, now: datetime) -> None:
        previous = self.failure
        since = previous.since if previous is not None and previous.step == failed.step else now
        self.failure = Failure(
            step=failed.step, kind=failed.kind, reason=failed.reason, message=failed.message, since=since
        )

    def must_retry_pruned_fields(self, status: ScheduledMachineStatus, now: datetime) -> bool:
        """Whether to write an unchanged status again, because the API server has dropped fields of it.

        Only the response to a write shows whether the server stores all fields now. So a new process writes
        once if the status has the condition StatusStored. After that, it retries at intervals.
        """
        if self.status_written_at is None:
            return condition(status.conditions, reasons.STATUS_STORED) is not None
        retry_at = self._pruned_fields_retry_at()
        return retry_at is not None and retry_at <= now

    def _pruned_fields_retry_at(self) -> datetime | None:
        """Return when to retry; None if no field is dropped. This also updates `pruned_since`."""
        if self.pruned is None or self.status_written_at is None:
            self.pruned_since = None
            return None
        self.pruned_since = self.pruned_since or self.status_written_at
        return recheck_at(self.pruned_since, self.status_written_at)

    def requeue_times(
        self, decision: Decision, now: datetime, monotonic: float
    ) -> tuple[datetime | float, ...]:
        """Return when to requeue the machine after this decision."""
        times: list[datetime | float] = []
        if decision.wake_at is not None:
            if _waits_for_a_duration(decision.status):
                # Use the monotonic clock, so that setting the wall clock does not prolong the wait.
                times.append(monotonic + (decision.wake_at - now).total_seconds())
            else:
                times.append(decision.wake_at)
        retry_at = self._pruned_fields_retry_at()
        if retry_at is not None and retry_at > now:
            times.append(retry_at)
        if self.blocked:
            # Retry refused evictions with back-off: no event says when a PodDisruptionBudget would allow one.
            doublings = min(self.tries - 1, 10)
            times.append(monotonic + min(_LONGEST_EVICTION_RETRY, _FIRST_EVICTION_RETRY * 2**doublings))
        return tuple(times)

    def _clock_jump(self, now: datetime, monotonic: float, *, removing: bool) -> timedelta:
        """Return how far the wall clock has jumped since this process first saw the machine's removal.

        The decision corrects the removal's deadlines by it, so that setting the clock does not shorten or
        prolong a drain. A shift below `MAX_SLEW`, as from a time server that slews the clock, counts as 0.
        """
        if not removing:
            self.clock_origin = None
            return timedelta()
        # The instant at which the monotonic clock was 0 changes only when the wall clock is set.
        origin = now - timedelta(seconds=monotonic)
        self.clock_origin = self.clock_origin or origin
        jump = origin - self.clock_origin
        return jump if abs(jump) >= MAX_SLEW else timedelta()

    def _with_our_evictions(self, pods: Known[tuple[PodView, ...]]) -> Known[tuple[PodView, ...]]:
        """Return the pods, and mark those that this process has evicted as being deleted.

        The response to an eviction contains no pod for the cache. The watch reports the deletion later, and
        much later if it has to be restarted. Evicted pods that the cache no longer lists are forgotten.
        """
        if not self.evicted or not isinstance(pods, Present):
            return pods
        self.evicted &= {pod.uid for pod in pods.value}
        self.forced &= self.evicted
        marked = [self._as_being_deleted(pod) if pod.uid in self.evicted else pod for pod in pods.value]
        return Present(tuple(marked))

    def _update_drain_history(self, pods: Known[tuple[PodView, ...]], now: datetime) -> None:
        if isinstance(pods, Absent):
            self.drain = DrainHistory()
        elif isinstance(pods, Present):
            # The pods of a closed Node are watched for as long as it stays closed. So start the history anew
            # when it has too many pods that are gone, or it would grow without limit.
            pods_ever_seen = len(self.drain.owners)  # `owners` has one entry for each pod
            pods_gone = pods_ever_seen - len(pods.value)
            if pods_gone > _MOST_PAST_PODS:
                self.drain = DrainHistory()
            self.drain = self.drain.after_listing(pods.value, self.evicted, now)

    def _as_being_deleted(self, pod: PodView) -> PodView:
        """Return the pod as the cache will show it once the watch reports our eviction or deletion."""
        if pod.uid not in self.forced:
            return attrs.evolve(pod, deleting=True)
        # `pod.forced` means that the pod's first deletion had a short grace period. A later short deletion
        # sets only `shortened`.
        our_deletion_is_first = not pod.deleting
        return attrs.evolve(pod, deleting=True, forced=pod.forced or our_deletion_is_first, shortened=True)

    def _pod_ages(self, obs: Observation, now: datetime, monotonic: float) -> Mapping[str, timedelta]:
        """Return for how long this process has seen each pod that a drain has to end, by uid."""
        if isinstance(obs.pods, Unknown):
            return {}
        known_since = self.pods_first_seen_at or {}
        is_first_list = not known_since
        first_seen: dict[tuple[str, bool], float] = {}
        for pod in value_of(obs.pods) or ():
            if has_to_go(pod):
                key = (pod.uid, pod.skips_drain)  # a change of the label gives a new key, and so a new age
                initial_age = _seconds_in_status(obs, pod, now) if is_first_list else 0.0
                first_seen[key] = known_since.get(key, monotonic - initial_age)
        self.pods_first_seen_at = first_seen or None
        return {uid: timedelta(seconds=monotonic - seen_at) for (uid, _), seen_at in first_seen.items()}


def _waits_for_a_duration(status: ScheduledMachineStatus) -> bool:
    """Whether the machine waits for a length of time, and not for a time of day.

    That is so during a removal, and while a provider's new answer has not yet lasted long enough to count.
    """
    is_removing = status.shutdown is not None
    schedule = status.spot_schedule
    return is_removing or (schedule is not None and schedule.ignored_answer is not None)


def _is_short_deletion(action: Action) -> TypeGuard[DeletePod | EvictPod]:
    return isinstance(action, DeletePod) or (isinstance(action, EvictPod) and action.grace_seconds == 1)


def _seconds_in_status(obs: Observation, pod: PodView, now: datetime) -> float:
    """Return the seconds for which an earlier controller may have seen a pod on a closed Node.

    The pod's age starts at this value, so that a restart of the controller does not reset it.
    """
    undisturbed = condition(obs.machine.status.conditions, reasons.NODE_UNDISTURBED)
    if undisturbed is None or undisturbed.reason != reasons.PODS_ON_CLOSED_NODE:
        return 0.0
    reported_at = undisturbed.last_transition_time
    if reported_at is None or pod.arrived_at is None:
        return 0.0
    return max(0.0, (now - max(reported_at, pod.arrived_at)).total_seconds())
