"""One step of one machine: observe, decide, store the status, act. `core.decision` decides."""

from collections.abc import Callable
from datetime import datetime
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.control.machine.observe import Memory, Observer
from fivespot.adapters.kube.control.machine.perform import URGENT_PATIENCE, Outcome, Performer
from fivespot.adapters.kube.control.machine.slots import Slots
from fivespot.adapters.kube.control.machine.status import StatusWriter
from fivespot.adapters.kube.runtime.controller import Progress, Result
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.decision.actions import Decision
from fivespot.core.decision.caps import Stage, begins
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.observation import (
    Failure,
    MachineView,
    Observation,
    Slot,
)
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.status.metrics import reclaim_times
from fivespot.core.ports import Clock

_CONFIRMATIONS: Final = 4
_PATIENCE: Final = 5.0
"""Seconds to wait for the first answer of a watch or a child cluster, before deciding without it."""
_BLOCKED_AT_LEAST: Final = 0.5
_BLOCKED_AT_MOST: Final = 10.0
"""Seconds between retries of an eviction that a PodDisruptionBudget refuses. No event says when it would be allowed."""


@attrs.frozen(kw_only=True)
class Reconciler:
    """Reconciles any machine.

    Attributes:
        same_host: returns the key of another machine with the same host.
        dirty: returns whether another reconcile of a key follows at once.
        urgent: whether a person waits for the machines that it gets.
    """

    observer: Observer
    performer: Performer
    writer: StatusWriter
    slots: Slots
    clock: Clock
    policy: Policy
    metrics: Metrics
    same_host: Callable[[str], str | None]
    dirty: Callable[[str], bool]
    urgent: bool

    async def reconcile(self, key: str, view: MachineView, memory: Memory) -> Result:
        """Take the next step of a machine."""
        self.observer.follow(view, memory)
        patience = URGENT_PATIENCE if self.urgent else _PATIENCE
        if not self.observer.pending(view):
            memory.waiting_since = None
        elif (left := patience - memory.waited(self.clock.monotonic())) > 0:
            # The first answer enqueues this machine. If none arrives in time, decide without it.
            return Result(Progress.WAITING, at=(self.clock.monotonic() + left,))
        decided = await self._decide(view, memory)
        if decided is None:
            # No slot yet; the slot allocator enqueues this machine.
            return Result(Progress.WAITING)
        decision, now, unread = decided
        changed = decision.status != view.status
        reports_only = changed and not decision.groups and not self.urgent
        # Another installation may replace each of our statuses.
        begun = self.clock.monotonic()
        if reports_only and (due := memory.rewrites.next_write(view.status, begun)) > begun:
            return Result(Progress.WAITING, at=(due,))
        if changed and decision.intent and not await self.writer.write(view, decision, memory):
            return Result(Progress.OUTDATED)
        outcome = await self.performer.perform(view, decision.groups)
        outcome.outdated = outcome.outdated or unread
        result = self._remember(memory, outcome, now, self._wake(decision, now))
        if outcome.failed is None:
            if (times := reclaim_times(decision, self.clock.now())) is not None:
                self.metrics.reclaimed(times)
        elif begins(view.status, decision) is Stage.PROVISIONING:
            self.slots.refused(key)
        # If the next step follows at once, it replaces this report: save the write.
        if changed and not decision.intent and not result.again and not self.dirty(key):
            return await self._report(view, decision, memory, result)
        return result

    async def _report(self, view: MachineView, decision: Decision, memory: Memory, result: Result) -> Result:
        """Write the status after the actions. If that fails, their result keeps its times and its error."""
        try:
            stored = await self.writer.write(view, decision, memory)
        except ApiError as error:
            return result.failed(result.error or error, result.retry_after or error.retry_after)
        return result if stored or result.error else attrs.evolve(result, progress=Progress.OUTDATED)

    def _wake(self, decision: Decision, now: datetime) -> tuple[datetime | float, ...]:
        """Return the time that the decision names, if any."""
        if decision.wake_at is None:
            return ()
        # Setting the wall clock must not prolong a removal, or the wait for a steady answer.
        left = (decision.wake_at - now).total_seconds()
        spot = decision.status.spot_schedule
        measured = decision.status.shutdown is not None or (spot and spot.ignored_answer is not None)
        return (self.clock.monotonic() + left if measured else decision.wake_at,)

    async def _decide(self, view: MachineView, memory: Memory) -> tuple[Decision, datetime, bool] | None:
        """Return the decision, its instant, and whether a live read failed. The caller must retry after such a failure.

        Return None while the slot allocator has not answered whether the machine may begin.
        """
        obs, unread = self.observer.observe(view, memory), False
        if other := self.same_host(f"{view.metadata.namespace}/{view.metadata.name}"):
            obs = attrs.evolve(obs, same_host=other)
        for _ in range(_CONFIRMATIONS):
            now = self.clock.now()
            decision = decide(obs, now, self.policy)
            if not decision.confirm:
                capped = self._capped(view, obs, decision, now)
                return None if capped is None else (capped, now, unread)
            obs = await self.observer.confirm(obs, decision.confirm)
            unread = unread or any(isinstance(getattr(obs, part.value), Unknown) for part in decision.confirm)
        message = (
            f"decisions about {view.metadata.namespace}/{view.metadata.name} ask for live reads without end"
        )
        raise RuntimeError(message)

    def _capped(
        self, view: MachineView, obs: Observation, decision: Decision, now: datetime
    ) -> Decision | None:
        """Return the decision, or another one if the machine must wait for a slot. None: no answer about the slot yet."""
        stage = begins(view.status, decision)
        if stage is None:
            self.slots.settled(f"{view.metadata.namespace}/{view.metadata.name}", decision.status)
            return decision
        slot = self.slots.ask(stage, view, failed=obs.failure is not None)
        if slot is Slot.WAITING:
            return decide(attrs.evolve(obs, slot=slot), now, self.policy)
        return decision if slot is Slot.GRANTED else None

    def _remember(
        self, memory: Memory, outcome: Outcome, now: datetime, at: tuple[datetime | float, ...]
    ) -> Result:
        """Store the outcome for the next observation. Return it as a result, with the times `at`."""
        failed, before = outcome.failed, memory.failure
        blocked = tuple(sorted(outcome.blocked, key=lambda entry: entry.uid))
        changed, memory.blocked = blocked != memory.blocked, blocked
        if outcome.evicted:
            memory.evicted |= outcome.evicted
        memory.tries = memory.tries + 1 if blocked else 0
        if blocked:
            # Retry sooner than after a failure: one blocked pod must not delay the others.
            wait = min(_BLOCKED_AT_MOST, _BLOCKED_AT_LEAST * 2 ** min(memory.tries - 1, 10))
            at += (self.clock.monotonic() + wait,)
        if failed is not None:
            since = before.since if before is not None and before.step == failed.step else now
            memory.failure = Failure(
                step=failed.step, reason=failed.reason, message=failed.message, since=since
            )
        elif not outcome.outdated:
            memory.failure = None
        # The watch of the pods may begin later than the next step.
        again = changed or bool(outcome.evicted) or (before is not None and memory.failure is None)
        result = Result(Progress.OUTDATED if outcome.outdated else Progress.DONE, again=again, at=at)
        return result if failed is None else result.failed(failed, failed.retry_after)
