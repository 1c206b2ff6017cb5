"""One step of one machine: observe, decide, store the status, act. It reaches clusters only through the ports."""

from collections.abc import Callable
from datetime import datetime
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.control.machine.hosts import Hosts
from fivespot.adapters.kube.control.machine.slots import Slots
from fivespot.adapters.kube.runtime.controller import Progress, Result
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.decision.actions import Decision, Part
from fivespot.core.decision.caps import Stage, begins
from fivespot.core.decision.context import context_of
from fivespot.core.decision.decide import decide
from fivespot.core.decision.down.stop_work import HEAD_START, node_to_stop, stop_work
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.memory import Memory
from fivespot.core.decision.observation import (
    MachineView,
    Observation,
    Slot,
)
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.spec_check import current_check, next_check
from fivespot.core.decision.status.metrics import reclaim_times
from fivespot.core.decision.urgency import PATIENCE, URGENT_PATIENCE
from fivespot.core.ports import Clock, Observer, Performer, StatusWriter

_CONFIRMATIONS: Final = len(Part)


@attrs.frozen(kw_only=True)
class Reconciler:
    """Reconciles any machine.

    Attributes:
        check_later: has `check_spec` called for a key when no other work waits.
        dirty: returns whether another reconcile of a key follows at once.
        urgent: whether a person waits for the machines that it gets.
    """

    observer: Observer
    performer: Performer
    writer: StatusWriter
    hosts: Hosts
    slots: Slots
    clock: Clock
    policy: Policy
    metrics: Metrics
    check_later: Callable[[str], None]
    dirty: Callable[[str], bool]
    urgent: bool

    async def reconcile(self, key: str, view: MachineView, memory: Memory) -> Result:
        """Take the next step of a machine."""
        pending, patience = self.observer.follow(view, memory), URGENT_PATIENCE if self.urgent else PATIENCE
        if (until := memory.waits_until(patience, self.clock.monotonic(), pending=pending)) is not None:
            # The first answer enqueues this machine. If none arrives in time, decide without it.
            return Result(Progress.WAITING, at=(until,))
        decided = await self._decide(view, memory)
        if decided is None:
            # No slot yet; the slot allocator enqueues this machine.
            return Result(Progress.WAITING)
        decision, now, unread = decided
        memory.decided(decision)
        self.metrics.resolved(view, decision.status.spot_schedule)
        if decision.check_spec:
            self.check_later(key)
        retry_at = memory.status_retry_at
        changed = decision.status != view.status or (retry_at is not None and retry_at <= now)
        reports_only = changed and not decision.groups and not self.urgent
        # Another installation may replace each of our statuses.
        begun = self.clock.monotonic()
        if reports_only and (due := self.writer.next_report(view, begun)) > begun:
            return Result(Progress.WAITING, at=(due,))
        if changed and decision.intent and not await self.writer.write(view, decision, memory):
            return Result(Progress.OUTDATED)
        outcome = await self.performer.perform(view, decision.groups)
        outcome.outdated = outcome.outdated or unread
        again = memory.remember(outcome, now)
        at = memory.wake_times(decision, now, self.clock.monotonic())
        result = Result(Progress.OUTDATED if outcome.outdated else Progress.DONE, again=again, at=at)
        if outcome.failed is not None:
            result = result.failed(outcome.failed, outcome.failed.retry_after)
            if begins(view.status, decision) is Stage.PROVISIONING:
                self.slots.refused(key)
        elif (times := reclaim_times(decision, self.clock.now())) is not None:
            self.metrics.reclaimed(times)
        # If the next step follows at once, it replaces this report: save the write.
        if changed and not decision.intent and not result.again and not self.dirty(key):
            return await self._report(view, decision, memory, result)
        return result

    async def stop_work(self, view: MachineView, memory: Memory) -> Result:
        """Stop the work on a host whose owner waits. This runs beside `reconcile`, and needs only the child cluster."""
        context = context_of(self._observe(view, memory), self.clock.now(), self.policy)
        node, followed = node_to_stop(context), memory.stops_work
        if (
            until := memory.head_start_until(self.clock.monotonic(), owner_waits=node is not None)
        ) is not None:
            return Result(Progress.WAITING, at=(until,))
        if followed or memory.stops_work:
            self.observer.follow(view, memory)
        if node is None:
            return Result()
        outcome = await self.performer.perform(view, (stop_work(context, node),))
        if outcome.evicted:
            memory.evicted |= outcome.evicted
            memory.pods_stopped_at = context.removal_time
        # The pods may be in the cache already, and no event ends the back-off of those that keep coming back.
        at = (self.clock.monotonic() + HEAD_START,) if context.obs.returning else ()
        result = Result(Progress.OUTDATED if outcome.outdated else Progress.DONE, again=not followed, at=at)
        return result if outcome.failed is None else result.failed(outcome.failed)

    async def check_spec(self, view: MachineView, memory: Memory) -> None:
        """Make the dry run of a machine for its next reconcile, unless a creation has needed it meanwhile."""
        obs = self._observe(view, memory)
        now = self.clock.now()
        if (due := next_check(obs, current_check(obs, None), now, wanted=True)) is not None and due <= now:
            memory.spec_check = value_of((await self.observer.confirm(obs, [Part.SPEC_CHECK])).spec_check)

    def _observe(self, view: MachineView, memory: Memory) -> Observation:
        return memory.recall(self.observer.observe(view, memory), self.clock.now(), self.clock.monotonic())

    async def _report(self, view: MachineView, decision: Decision, memory: Memory, result: Result) -> Result:
        """Write the status after the actions. If that fails, their result keeps its times and its error."""
        try:
            stored = await self.writer.write(view, decision, memory)
        except ApiError as error:
            return result.failed(result.error or error, result.retry_after or error.retry_after)
        return result if stored or result.error else attrs.evolve(result, progress=Progress.OUTDATED)

    async def _decide(self, view: MachineView, memory: Memory) -> tuple[Decision, datetime, bool] | None:
        """Return the decision, its instant, and whether a live read failed. The caller must retry after such a failure.

        Return None while the slot allocator has not answered whether the machine may begin.
        """
        obs, unread = self._observe(view, memory), False
        for _ in range(_CONFIRMATIONS):
            now = self.clock.now()
            decision = decide(obs, now, self.policy)
            if not decision.confirm:
                capped = self._capped(view, obs, decision, now)
                return None if capped is None else (capped, now, unread)
            obs = await self.observer.confirm(obs, decision.confirm)
            memory.spec_check = value_of(obs.spec_check) or memory.spec_check
            unread = unread or any(isinstance(getattr(obs, part.value), Unknown) for part in decision.confirm)
        message = f"decisions about {view.metadata.key} ask for live reads without end"
        raise RuntimeError(message)

    def _capped(
        self, view: MachineView, obs: Observation, decision: Decision, now: datetime
    ) -> Decision | None:
        """Return the decision, or another one if the machine must wait for its host or a slot. None: no answer about the slot yet."""
        stage = begins(view.status, decision)
        if stage is not Stage.PROVISIONING:
            self.hosts.release(view.metadata.key)
        elif taken := self.hosts.claim(view.metadata.key):
            stage, decision = None, decide(attrs.evolve(obs, host_taken=taken), now, self.policy)
        if stage is None:
            self.slots.settled(view.metadata.key, decision.status)
            return decision
        slot = self.slots.ask(stage, view, failed=obs.failure is not None)
        if slot is Slot.WAITING:
            return decide(attrs.evolve(obs, slot=slot), now, self.policy)
        return decision if slot is Slot.GRANTED else None
