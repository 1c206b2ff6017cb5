"""In-memory implementations of the reconciler's ports. No method suspends, so they need no event loop."""

from collections.abc import Coroutine, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

import attrs

from fivespot.core.decision.actions import Action, Decision, Group, Part
from fivespot.core.decision.cluster_api.spec_check import result_of
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.observation import MachineView, Observation, ProviderView
from fivespot.core.decision.policy import Policy
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.reconcile.caps import SlotTable
from fivespot.core.reconcile.hosts import Hosts
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.outcome import Outcome
from fivespot.core.reconcile.reconciler import Reconciler, confirmed
from fivespot.core.times.instant import add_clamped


def run_without_event_loop[T](step: Coroutine[Any, Any, T]) -> T:
    """Return the result of a coroutine of the reconciler. Raise RuntimeError if it suspends."""
    try:
        step.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    raise RuntimeError("a port of the simulation has waited")


@attrs.define(kw_only=True, eq=False)
class FakePorts:
    """The clock, the Observer, the Performer and the StatusWriter of one machine at the instant `at`.

    Attributes:
        origin: the instant at which the monotonic clock reads 0. Within 100 years of it, the readings are
            exact to a microsecond.
        stored_decisions: each decision whose status was written.
        performed: each action that has changed something.
    """

    fake: FakeCluster
    provider: Known[ProviderView]
    at: datetime
    hosts: Hosts
    origin: datetime = datetime(2000, 1, 1, tzinfo=UTC)
    stored_decisions: list[Decision] = attrs.field(factory=list)
    performed: list[Action] = attrs.field(factory=list)

    def reconciler(self, policy: Policy) -> Reconciler:
        """Return the production Reconciler on these ports, without concurrency caps and metrics."""
        return Reconciler(
            observer=self,
            performer=self,
            writer=self,
            clock=self,
            hosts=self.hosts,
            slots=SlotTable({}, policy),
            policy=policy,
        )

    def now(self) -> datetime:
        return self.at

    def monotonic(self) -> float:
        return (self.at - self.origin).total_seconds()

    def instant(self, when: datetime | float) -> datetime:
        """Convert a requeue time of a `Result`, which may be a monotonic reading, to an instant."""
        return when if isinstance(when, datetime) else add_clamped(self.origin, timedelta(seconds=when))

    def follow(self, machine: MachineView, memory: Memory) -> bool:
        """Return False, for "no watch is still syncing": the in-memory cluster needs no watches."""
        return False

    def observe(self, machine: MachineView, memory: Memory) -> Observation:
        return self.fake.observe(self.provider, self.hosts.other_with_same_host(machine.metadata.key))

    async def confirm(self, obs: Observation, parts: Sequence[Part]) -> Observation:
        return confirmed(obs, {part: self.read(obs, part) for part in parts})

    def read(self, obs: Observation, part: Part) -> Known[Any]:
        """Return one part of the observation as a live read would find it.

        No read is stale here, and every dry run passes.
        """
        if part is Part.SPEC_CHECK:
            return Present(result_of(obs.machine, errors=(), now=self.at))
        seen: Known[Any] | None = getattr(obs, part.value)
        return seen or Absent(live=True)

    async def perform(self, machine: MachineView, groups: tuple[Group, ...]) -> Outcome:
        outcome = Outcome()
        for group in groups:
            if not outcome.add(group, [self.attempt(action, outcome) for action in group.actions]):
                break
        return outcome

    def attempt(self, action: Action, outcome: Outcome) -> Exception | None:
        """Perform one action. Return its error for `Outcome.add`: always None, since no action fails here."""
        if self.fake.perform(action, self.at):
            self.performed.append(action)
        return None

    def earliest_status_write_at(self, view: MachineView, now: float) -> float:
        """Return the earliest time for a status write: `now`, since no other program overwrites it here."""
        return now

    async def write(self, view: MachineView, decision: Decision, memory: Memory) -> bool:
        if not self.fake.gone:
            self.fake.machine = attrs.evolve(self.fake.machine, status=decision.status)
            self.stored_decisions.append(decision)
            memory.status_written_at = self.at
        return not self.fake.gone
