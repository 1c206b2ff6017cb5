"""One step of one machine: observe, decide, store the status, act. All I/O goes through the ports."""

from collections.abc import Callable, Mapping
from datetime import datetime, timedelta
from typing import Any, Final, NamedTuple

import attrs

from fivespot.core.decision.actions import Decision, DeleteNode, DeletePod, Event, Group, Part, actions_in
from fivespot.core.decision.cluster_api.spec_check import current_check, for_full_check, next_dry_run_at
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.decide import decide, node_to_stop
from fivespot.core.decision.knowledge import Known, Unknown, value_of
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.node.stop_work import HEAD_START, stop_work
from fivespot.core.decision.observation import MachineView, NodeView, Observation, Slot
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.status.judge import needs_provider
from fivespot.core.decision.status.metrics import reclaim_times
from fivespot.core.decision.ways import way_of
from fivespot.core.errors import RequestFailed
from fivespot.core.ports import Observer, Performer, ReconcileMetrics, SlotAllocator, StatusWriter, TimeSource
from fivespot.core.reconcile.caps import Stage, stage_begun_by
from fivespot.core.reconcile.hosts import Hosts
from fivespot.core.reconcile.left_to_reset import LeavingPods, begins_reset
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.outcome import Outcome
from fivespot.core.reconcile.record_memory import Recording
from fivespot.core.reconcile.result import Progress, Result
from fivespot.core.reconcile.urgency import (
    URGENT_TIMEOUT,
    only_reports_creation,
    seconds_to_yield,
    sync_timeout,
)

_MOST_ROUNDS_OF_LIVE_READS: Final = len(Part)
_PROVIDER_ERROR_INTERVAL: Final = 60.0
"""Seconds between reconciles while the provider cannot be read, so that the error counter keeps growing."""


class _Decided(NamedTuple):
    """A decision and its instant. If a live read for it has failed, the reconcile must be retried."""

    decision: Decision
    now: datetime
    has_failed_read: bool
    obs: Observation


def confirmed(obs: Observation, reads: Mapping[Part, Known[Any]]) -> Observation:
    """Return the observation with cached parts replaced by `reads`, which come from the API server.

    The parts are marked as read live, so that the next decision does not ask for them again.
    """
    changes: dict[str, Any] = {part.value: seen for part, seen in reads.items()}
    return attrs.evolve(
        obs,
        last_node_confirmed=obs.last_node_confirmed or Part.LAST_NODE in reads,
        machine_confirmed=obs.machine_confirmed or Part.MACHINE in reads,
        machine_cached=obs.machine_cached and Part.MACHINE not in reads,
        pods_cached=obs.pods_cached and Part.PODS not in reads,
        **changes,
    )


def _deletes_pods(groups: tuple[Group, ...]) -> bool:
    return any(isinstance(action, DeletePod) for action in actions_in(groups))


@attrs.frozen(kw_only=True)
class Reconciler:
    """Reconciles any machine.

    Attributes:
        check_later: schedules a call of `check_spec` for a key, at a time when no other work waits.
        record_later: likewise, a call of `write_record`.
        probe_cluster: called with the key and `Decision.overdue_node` after each decision.
        warn: publishes an Event that no write of status carries.
        created: called with the key of a machine whose objects were just created.
        postpones_status: returns whether to postpone the first status write of such a machine. If so, the
            machine is enqueued again later.
        finish_deletions: called with the key of an urgent machine that has sent its deletions of pods, or has
            none. It returns whether other machines may have waited for these.
        yields_to_deletions: returns whether another urgent machine has yet to delete its pods. If so, the
            machine is enqueued again later.
        is_rerun_queued: returns whether another reconcile of a key follows at once.
        fleet_size: returns the number of machines.
        urgent: whether this reconciler handles the machines for which a person waits.
        recording: whether to update `status.record`. A simulation leaves the records as they are.
        decide: the decision function. Pass a wrapper to see every observation and decision.
    """

    observer: Observer
    performer: Performer
    writer: StatusWriter
    hosts: Hosts
    slots: SlotAllocator
    clock: TimeSource
    policy: Policy
    metrics: ReconcileMetrics | None = None
    check_later: Callable[[str], None] = lambda _: None
    record_later: Callable[[str], None] = lambda _: None
    probe_cluster: Callable[[str, str], None] = lambda _key, _node: None
    warn: Callable[[MachineView, Event], None] = lambda _view, _event: None
    created: Callable[[str], None] = lambda _: None
    postpones_status: Callable[[str], bool] = lambda _: False
    finish_deletions: Callable[[str], bool] = lambda _: False
    yields_to_deletions: Callable[[str], bool] = lambda _: False
    is_rerun_queued: Callable[[str], bool] = lambda _: False
    fleet_size: Callable[[], int] = lambda: 1
    urgent: bool = False
    recording: Recording = attrs.field(factory=Recording)
    decide: Callable[[Observation, datetime, Policy], Decision] = decide

    async def reconcile(self, key: str, view: MachineView, memory: Memory) -> Result:
        """Reconcile a machine once. It may first have to wait for its watches to sync, or for a slot."""
        sync_deadline = self._follow_until_synced(view, memory)
        if sync_deadline is not None:
            # A watch that syncs enqueues this machine. At the deadline, decide without the watch.
            return Result(Progress.WAITING, requeue_times=(sync_deadline,))
        decided = await self._decide(view, memory)
        if isinstance(decided, Result):
            return decided
        decision = decided.decision
        memory.remember_decision(decision, self.clock.monotonic())
        self._follow_leaving_pods(view, decided, memory)
        requeue_for_metrics = self._count_provider_read(view, decision)
        self.probe_cluster(key, decision.overdue_node)
        if decision.check_spec:
            self.check_later(key)
        if self.postpones_status(key) and only_reports_creation(view.status, decision):
            return Result(requeue_times=memory.requeue_times(decision, decided.now, self.clock.monotonic()))
        return await self._act_and_write_status(key, view, decided, memory, requeue_for_metrics)

    def _follow_until_synced(self, view: MachineView, memory: Memory) -> float | None:
        """Update the machine's watches. Return until when to wait for them to sync; None to decide now."""
        is_syncing = self.observer.follow(view, memory)
        timeout = URGENT_TIMEOUT if self.urgent else sync_timeout(self.fleet_size())
        return memory.sync_wait_deadline(timeout, self.clock.monotonic(), pending=is_syncing)

    async def _act_and_write_status(
        self, key: str, view: MachineView, decided: _Decided, memory: Memory, requeue_at: tuple[float, ...]
    ) -> Result:
        """Perform the actions of a decision, and write its status before or after them.

        A status that the actions depend on is written first. Any other status is written afterwards, unless
        another reconcile follows at once with a newer status. `requeue_at` is added to the result's times.
        """
        decision = decided.decision
        has_actions = bool(decision.groups)
        writes_before_actions = decision.intent
        retries_pruned_fields = not has_actions and memory.must_retry_pruned_fields(view.status, decided.now)
        needs_write = retries_pruned_fields or decision.status != view.status
        if not needs_write and not has_actions:
            memory.record.found_status_correct(decided.now)
            if decision.due_record is not None:
                self.record_later(key)

        monotonic = self.clock.monotonic()
        if needs_write and not has_actions and not self.urgent:
            # Limit the rate of writes: a second installation of 5-Spot may keep overwriting this status.
            write_at = self.writer.earliest_status_write_at(view, monotonic)
            if write_at > monotonic:
                return Result(Progress.WAITING, requeue_times=(write_at,))
        if needs_write and writes_before_actions:
            is_stored = await self.writer.write(view, decision, memory)
            if not is_stored:
                return Result(Progress.OUTDATED)

        outcome = await self._perform(view, decided, memory)
        if self.urgent:
            self._note_urgent_deletions(key, decided, outcome, memory)
        # A write of an unchanged status may cause no watch event, so requeue to act on its response.
        result = self._result_of(outcome, decided, memory, requeue_at, must_requeue=retries_pruned_fields)
        self._notify_of_outcome(key, view, decision, outcome)

        writes_after_actions = needs_write and not writes_before_actions
        if writes_after_actions and not result.requeue_at_once and not self.is_rerun_queued(key):
            return await self._write_status_after_actions(view, decision, memory, result)
        return result

    def _note_urgent_deletions(self, key: str, decided: _Decided, outcome: Outcome, memory: Memory) -> None:
        has_pods = any(has_to_go(pod) and not pod.deleting for pod in value_of(decided.obs.pods) or ())
        if has_pods and not _deletes_pods(decided.decision.groups):
            return  # the deletions follow in a later reconcile
        were_expected = self.finish_deletions(key)
        # After a failure or a conflict, the Node may still take pods, so its next step must not wait.
        if were_expected and outcome.evicted and outcome.failed is None and not outcome.outdated:
            memory.yields_until = self.clock.monotonic() + seconds_to_yield(self.policy)

    def _wait_for_other_deletions(self, key: str, decision: Decision, memory: Memory) -> Result | None:
        """Return the result that postpones a decision without actions; None to go on."""
        until = memory.yields_until
        if until is None or until <= self.clock.monotonic() or decision.groups or not self.urgent:
            return None
        return Result(Progress.WAITING, requeue_times=(until,)) if self.yields_to_deletions(key) else None

    def _result_of(
        self,
        outcome: Outcome,
        decided: _Decided,
        memory: Memory,
        requeue_at: tuple[float, ...],
        *,
        must_requeue: bool,
    ) -> Result:
        """Store the outcome of the actions in `memory`, and return the result of the reconcile."""
        # After a failed live read, the decision may be outdated, so the reconcile must be retried.
        outcome.outdated = outcome.outdated or decided.has_failed_read
        outcome_needs_requeue = memory.remember_outcome(outcome, decided.now)
        decision_times = memory.requeue_times(decided.decision, decided.now, self.clock.monotonic())
        result = Result(
            Progress.OUTDATED if outcome.outdated else Progress.DONE,
            requeue_at_once=outcome_needs_requeue or must_requeue,
            requeue_times=requeue_at + decision_times,
        )
        return result if outcome.failed is None else result.failed(outcome.failed, outcome.failed.retry_after)

    def _notify_of_outcome(self, key: str, view: MachineView, decision: Decision, outcome: Outcome) -> None:
        creates_machine = stage_begun_by(view.status, decision) is Stage.PROVISIONING
        if outcome.failed is not None:
            if creates_machine:
                self.slots.refused(key)
        elif creates_machine and not outcome.outdated:  # if outdated, the Machine may not exist
            self.created(key)
        elif self.metrics is not None:
            times = reclaim_times(decision, self.clock.now())
            if times is not None:
                self.metrics.record_reclaim_times(times)

    async def stop_work(self, view: MachineView, memory: Memory) -> Result:
        """Cordon the Node and delete its pods if a reclaim or the kill switch wants the host back.

        This is the fallback for a `reconcile` that is slow or blocked, so it runs concurrently and needs no
        stored status. It first waits `HEAD_START` seconds, in which `reconcile` may end the pods.
        """
        way = way_of(view)
        context = way.context_of(self._observe(view, memory), self.clock.now(), self.policy)
        if way.needs_live_machine_read(context):
            obs = await self.observer.confirm(context.obs, [Part.MACHINE])
            context = way.context_of(obs, self.clock.now(), self.policy)
        node = node_to_stop(context)
        was_stopping_work = memory.head_start_is_over
        # This call updates `memory.head_start_is_over`.
        head_start_ends = memory.head_start_until(self.clock.monotonic(), owner_waits=node is not None)
        if head_start_ends is not None:
            return Result(Progress.WAITING, requeue_times=(head_start_ends,))
        # The Node's pods are watched while `memory.head_start_is_over` is set, so start or stop that watch.
        if was_stopping_work or memory.head_start_is_over:
            self.observer.follow(view, memory)
        if node is None:
            return Result()
        return await self._stop_pods(context, node, view, memory, is_first_run=not was_stopping_work)

    async def _stop_pods(
        self,
        context: ReconcileContext,
        node: NodeView,
        view: MachineView,
        memory: Memory,
        *,
        is_first_run: bool,
    ) -> Result:
        """Cordon the Node and delete its pods.

        With `is_first_run`, the machine is requeued at once. The watch of the Node's pods may have started
        only now, so `context` may lack pods. If the cache has them already, no event would start another run.
        """
        groups = (stop_work(context, node),)
        if context.resets_host_after_loan:
            memory.leaving_pods = memory.leaving_pods or LeavingPods()
            memory.leaving_pods.note_list(context.obs.pods, self.clock.monotonic())
        outcome = await self._perform_stop(view, groups, memory, context.obs.clock_set_by)
        memory.evicted |= outcome.evicted
        # `returning` pods come back after each eviction, so they are deleted with a back-off. No watch event
        # marks the end of the back-off, so poll every `HEAD_START` seconds.
        requeue_at = (self.clock.monotonic() + HEAD_START,) if context.obs.returning else ()
        result = Result(
            Progress.OUTDATED if outcome.outdated else Progress.DONE,
            requeue_at_once=is_first_run,
            requeue_times=requeue_at,
        )
        return result if outcome.failed is None else result.failed(outcome.failed)

    async def check_spec(self, view: MachineView, memory: Memory) -> None:
        """Dry-run the machine's spec if that is due, and keep the result in `memory` for the next reconcile.

        The dry run is no longer due if a reconcile has made it meanwhile, just before a create.
        """
        obs = self._observe(view, memory)
        now = self.clock.now()
        check_at = next_dry_run_at(obs, current_check(obs, capi=None), now)
        if check_at is not None and check_at <= now:
            obs = await self.observer.confirm(for_full_check(obs), [Part.SPEC_CHECK])
            memory.spec_check = value_of(obs.spec_check)

    async def write_record(self, view: MachineView, memory: Memory) -> bool:
        """Write only `status.record` and `lastSize`, if that is still due and the machine needs nothing else.

        This may run beside a reconcile. Both write with the same resourceVersion, so only one succeeds.
        Return False if the machine has changed meanwhile.
        """
        decision = self.decide(self._observe(view, memory), self.clock.now(), self.policy)
        if decision.due_record is None or decision.groups:
            return True
        size = decision.due_size or view.status.last_size
        status = attrs.evolve(view.status, record=decision.due_record, last_size=size)
        return await self.writer.write(view, Decision(status=status), memory)

    async def _perform_stop(
        self, view: MachineView, groups: tuple[Group, ...], memory: Memory, clock_set_by: timedelta
    ) -> Outcome:
        """Perform actions that stop the pods, and remember the time for the wait for the kubelet."""
        clock = self.clock
        if _deletes_pods(groups):
            # The other worker loop may find the pods gone before the response arrives, or that may be lost.
            memory.remember_pod_deletions(clock.now() - clock_set_by, clock.monotonic(), succeeded=False)
        outcome = await self._perform_and_note_deletions(view, groups, memory)
        if outcome.evicted:
            memory.remember_pod_deletions(clock.now() - clock_set_by, clock.monotonic(), succeeded=True)
        return outcome

    async def _perform(self, view: MachineView, decided: _Decided, memory: Memory) -> Outcome:
        decision = decided.decision
        leaving = memory.leaving_pods if begins_reset(decided.obs, actions_in(decision.groups)) else None
        if leaving is not None:
            leaving.note_machine_deletion(decided.obs, self.clock.monotonic(), self.policy.pod_stop_wait)
        if decision.stops_pods:
            outcome = await self._perform_stop(view, decision.groups, memory, decided.obs.clock_set_by)
        else:
            outcome = await self._perform_and_note_deletions(view, decision.groups, memory)
        has_succeeded = outcome.failed is None and not outcome.outdated
        if leaving is not None and has_succeeded and (warning := leaving.take_warning()):
            self.warn(view, warning)
        if any(isinstance(action, DeleteNode) for action in actions_in(decision.groups)):
            # Stop the watch of the Node's pods before it opens a connection. The next reconcile would stop
            # it, too, but is not urgent and may come late.
            self.observer.follow(view, memory)
        return outcome

    async def _perform_and_note_deletions(
        self, view: MachineView, groups: tuple[Group, ...], memory: Memory
    ) -> Outcome:
        if (leaving := memory.leaving_pods) is None:
            return await self.performer.perform(view, groups)
        leaving.note_sent(actions_in(groups))
        outcome = await self.performer.perform(view, groups)
        leaving.note_accepted(outcome.deleted_at)
        return outcome

    def _follow_leaving_pods(self, view: MachineView, decided: _Decided, memory: Memory) -> None:
        is_leaving = decided.decision.status.shutdown is not None or memory.head_start_is_over
        if is_leaving and way_of(view).has_objects:
            memory.leaving_pods = memory.leaving_pods or LeavingPods()
        if (leaving := memory.leaving_pods) is not None:
            leaving.note_list(decided.obs.pods, self.clock.monotonic())
            if warning := leaving.due_warning(decided.obs, self.clock.monotonic(), self.policy.pod_stop_wait):
                self.warn(view, warning)
        if not is_leaving:
            memory.leaving_pods = None

    def _count_provider_read(self, view: MachineView, decision: Decision) -> tuple[float, ...]:
        """Count the read of the provider's answer in the metrics. Return when to requeue and count again."""
        schedule_status = decision.status.spot_schedule
        if self.metrics is None or schedule_status is None or not needs_provider(decision.status.conditions):
            return ()
        self.metrics.resolved(view, schedule_status)
        return () if schedule_status.resolved else (self.clock.monotonic() + _PROVIDER_ERROR_INTERVAL,)

    def _observe(self, view: MachineView, memory: Memory) -> Observation:
        cached = self.observer.observe(view, memory)
        now = self.clock.now()
        memory.forget_old_pod_deletions(view.status, now, self.policy.pod_stop_wait)
        obs = memory.update_and_fill_in(cached, now, self.clock.monotonic(), self.recording)
        shares_host = bool(obs.same_host)
        killed_machine = self.hosts.other_with_kill_switch(view.metadata.key) if shares_host else None
        if killed_machine is None:
            return obs
        return attrs.evolve(
            obs, host_killed_by=killed_machine.metadata.name, host_killed_at=killed_machine.edited_at
        )

    async def _write_status_after_actions(
        self, view: MachineView, decision: Decision, memory: Memory, result: Result
    ) -> Result:
        try:
            is_stored = await self.writer.write(view, decision, memory)
        except RequestFailed as error:
            return result.failed(result.error or error, result.retry_after or error.retry_after)
        if is_stored or result.error:
            return result
        return attrs.evolve(result, progress=Progress.OUTDATED)

    async def _decide(self, view: MachineView, memory: Memory) -> _Decided | Result:
        """Observe and decide. Return a Result if the machine waits for a slot, or for other machines.

        A decision may ask for live reads of cached objects. It is then made again with their results.
        """
        obs = self._observe(view, memory)
        has_failed_read = False
        for _ in range(_MOST_ROUNDS_OF_LIVE_READS):
            now = self.clock.now()
            decision = self.decide(obs, now, self.policy)
            if waiting := self._wait_for_other_deletions(view.metadata.key, decision, memory):
                return waiting
            parts_to_read = decision.confirm
            if not parts_to_read:
                capped = self._with_caps_applied(view, obs, decision, now)
                if capped is None:
                    return Result(Progress.WAITING)  # no slot yet; the slot allocator enqueues this machine
                return _Decided(capped, now, has_failed_read, obs)
            obs = await self.observer.confirm(obs, parts_to_read)
            if obs.pods_stopped_at != memory.pods_stopped_at:  # `stop_work` has run during the read
                obs = attrs.evolve(obs, pods_stopped_at=memory.pods_stopped_at)
            # A live read may be a dry run of the spec. Remember its result until status has it.
            memory.spec_check = value_of(obs.spec_check) or memory.spec_check
            if any(isinstance(getattr(obs, part.value), Unknown) for part in parts_to_read):
                has_failed_read = True
        message = f"decisions about {view.metadata.key} ask for live reads without end"
        raise RuntimeError(message)

    def _with_caps_applied(
        self, view: MachineView, obs: Observation, decision: Decision, now: datetime
    ) -> Decision | None:
        """Let a decision begin a join or a drain only with a slot. A join must also reserve the host.

        Return `decision` if it may go ahead, or a new decision that waits for the host or for a slot. Return
        None while the slot allocator has not answered.
        """
        stage = stage_begun_by(view.status, decision)
        if stage is not Stage.PROVISIONING:
            self.hosts.release(view.metadata.key)
        elif why_host_is_taken := self.hosts.claim(view.metadata.key):
            waits_for_host = self.decide(attrs.evolve(obs, host_taken=why_host_is_taken), now, self.policy)
            self.slots.cancel_request(view.metadata.key, waits_for_host.status)
            return waits_for_host
        if stage is None:
            self.slots.cancel_request(view.metadata.key, decision.status)
            return decision
        last_reconcile_failed = obs.failure is not None
        slot = self.slots.ask(stage, view, failed=last_reconcile_failed)
        if slot is Slot.WAITING:
            return self.decide(attrs.evolve(obs, slot=slot), now, self.policy)
        return decision if slot is Slot.GRANTED else None
