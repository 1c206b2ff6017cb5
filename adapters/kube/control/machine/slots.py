"""Allocates slots to machines that begin to join or to drain: `core.decision.caps` with a clock and an event loop.

When a schedule changes or the controller starts, many machines ask at once. So the allocator waits a moment before it
answers, and machines with a high priority come first. The answer requeues each machine that has asked.
"""

import asyncio
from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Final

import attrs

from fivespot.adapters.clock import event_or_time
from fivespot.core.api.scheduled_machine import ScheduledMachineStatus
from fivespot.core.decision.caps import Caps, Claim, Stage, admit, claim_of, under_way
from fivespot.core.decision.observation import MachineView, Slot
from fivespot.core.decision.policy import Policy
from fivespot.core.ports import Clock

_MOMENT: Final = 0.05
"""Seconds to wait for more requests before slots are granted."""


@attrs.frozen
class _Busy:
    """A machine with a slot. The slot ends at a monotonic time, because the wall clock may be set back.

    `until` is the same end by the status; None before there is one.
    """

    claim: Claim
    ends: float
    until: datetime | None = None


class _Table:
    """One stage: the machines that ask, that wait, and that have a slot."""

    def __init__(self, caps: Caps) -> None:
        self.caps = caps
        self.asking: dict[str, Claim] = {}
        self.waiting: dict[str, Claim] = {}
        self.busy: dict[str, _Busy] = {}

    def drop(self, key: str) -> bool:
        """Forget a machine. Return whether that frees a slot."""
        self.asking.pop(key, None)
        self.waiting.pop(key, None)
        return self.busy.pop(key, None) is not None

    def deal(self, now: float, ends: float) -> list[str]:
        """Grant the free slots. Return the keys of the machines to requeue."""
        self.busy = {key: busy for key, busy in self.busy.items() if now < busy.ends}
        everybody = {**self.waiting, **self.asking}
        granted = admit(everybody.values(), (busy.claim for busy in self.busy.values()), self.caps)
        for key in granted:
            self.busy[key] = _Busy(everybody.pop(key), ends)
        answered = [*granted, *(key for key in self.asking if key in everybody)]
        self.waiting, self.asking = everybody, {}
        return answered


class Slots:
    """Decides which machines may begin to join, or to drain.

    Args:
        caps: the limits of each stage.
        policy: says how long a machine may keep its slot.
        clock: tells when that time has passed.
        wake: called with the key of each machine that gets a slot or has to wait.
    """

    def __init__(
        self, caps: Mapping[Stage, Caps], policy: Policy, clock: Clock, wake: Callable[[str], None]
    ) -> None:
        # A stage without a cap needs no table, since no machine waits for it.
        self._tables = {stage: _Table(of) for stage, of in caps.items() if not of.none}
        self._policy = policy
        self._clock = clock
        self._wake = wake
        self._news = asyncio.Event()

    def ask(self, stage: Stage, machine: MachineView, *, failed: bool = False) -> Slot | None:
        """Return whether a machine may begin. None: not decided yet; `wake` is called when it is.

        After a try that `failed`, other machines come first.
        """
        if (table := self._tables.get(stage)) is None:
            return Slot.GRANTED
        claim = claim_of(machine)
        claim = attrs.evolve(claim, failed=claim.failed or failed)
        if claim.key in table.busy:
            return Slot.GRANTED
        if claim.key in table.waiting:
            return Slot.WAITING
        table.asking[claim.key] = claim
        self._news.set()
        return None

    def seen(self, machine: MachineView) -> None:
        """Update the slots with the stage that a machine's status shows."""
        if not self._tables or (found := under_way(machine.status, self._policy)) is None:
            return
        claim = claim_of(machine)
        for stage, table in self._tables.items():
            if stage is not found.stage:
                self._freed(table.drop(claim.key))
                continue
            before = table.busy.get(claim.key)
            table.drop(claim.key)
            if before is not None and before.until == found.until:
                table.busy[claim.key] = attrs.evolve(before, claim=claim)
            else:
                left = (found.until - self._clock.now()).total_seconds()
                table.busy[claim.key] = _Busy(claim, self._clock.monotonic() + left, found.until)

    def settled(self, key: str, status: ScheduledMachineStatus | None) -> None:
        """Free the slots of a machine that is in no stage, by its status. `status` is None if the machine is gone."""
        if status is None or under_way(status, self._policy) is None:
            for table in self._tables.values():
                self._freed(table.drop(key))

    def refused(self, key: str) -> None:
        """Free the slot of a machine that the API server refuses to create. Its next try needs a new one."""
        if (table := self._tables.get(Stage.PROVISIONING)) is not None:
            self._freed(table.drop(key))

    async def run(self) -> None:
        """Grant slots until cancelled: when a machine asks, when a slot is freed, and when a slot expires."""
        while True:
            ends = [
                busy.ends for table in self._tables.values() if table.waiting for busy in table.busy.values()
            ]
            await event_or_time(self._news, self._clock, *([min(ends)] if ends else []))
            await self._clock.sleep_until(self._clock.monotonic() + _MOMENT)
            self._news.clear()
            now = self._clock.monotonic()
            for table in self._tables.values():
                for key in table.deal(now, now + self._policy.provisioning_timeout.total_seconds()):
                    self._wake(key)

    def _freed(self, freed: bool) -> None:  # noqa: FBT001 - a value, not a flag
        if freed:
            self._news.set()
