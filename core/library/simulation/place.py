"""One machine of a simulation, and the recording of its history."""

from datetime import UTC, datetime, timedelta

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider, ScheduledMachineStatus, reason_of
from fivespot.core.decision.actions import Decision
from fivespot.core.decision.phase import Phase, may_follow
from fivespot.core.errors import FivespotError
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.library.simulation.history import GivenNotice, History, Transition, cause_of, hold_of
from fivespot.core.library.simulation.schedules import ProviderKey, SimulatedProvider
from fivespot.core.names import KEPT_UNTIL_ANNOTATION, LEAVES_AT
from fivespot.core.reconcile.memory import Memory


class InvariantBroken(FivespotError):  # noqa: N818 - a fact about a run
    """The decision code broke one of its own rules. This is a bug, never a user's mistake."""


@attrs.define(kw_only=True)
class Place:
    """A machine in the simulation: its cluster, its provider, its history, and when to reconcile it next.

    Attributes:
        pending_capi_events: the number of queued steps of Cluster API for it.
        shares_host: whether its phases depend on another machine's.
        may_copy_reactions: whether its windows may be copied instead of simulated; the cached result of
            `may_copy_windows`.
        keys_sharing_node: the keys of the machines that name its Node in `spec.node`.
        ignored: for each event of the script so far, why it had no effect; empty if it had one.
        checkpoint_at: the instant of the checkpoint from which it resumes; None if it runs from the start.
        busy_for: the longest time so far from an answer of its provider to a reconcile before the next one.
    """

    key: str
    fake: FakeCluster
    provider: ProviderKey | None
    history: History
    requeue_at: datetime | None = None
    pending_capi_events: int = 0
    shares_host: bool = False
    may_copy_reactions: bool = False
    keys_sharing_node: tuple[str, ...] = ()
    ignored: list[str] = attrs.field(factory=list)
    memory: Memory = attrs.field(factory=Memory)
    checkpoint_at: datetime | None = None
    busy_for: timedelta = timedelta()
    _owner_wait_cause: str = ""

    def checkpoint(self, now: datetime) -> Place:
        """Return a copy of this simulated machine, from which another simulation can resume after `now`.

        Call this only while no step of Cluster API is queued for the machine: the copy would lack it.
        """
        return attrs.evolve(
            self,
            fake=attrs.evolve(self.fake),
            history=self.history.copy(),
            ignored=[*self.ignored],
            memory=attrs.evolve(self.memory, heartbeat=attrs.evolve(self.memory.heartbeat)),
            checkpoint_at=now,
        )

    def is_covered_by_checkpoint(self, now: datetime) -> bool:
        """Return whether the machine resumes from a checkpoint at or after `now`, and so skips `now`."""
        return self.checkpoint_at is not None and now <= self.checkpoint_at

    def record_status(self, now: datetime, before: ScheduledMachineStatus, decision: Decision) -> None:
        """Add to the history what a written status shows: a new phase, or the notice that the loan ends soon.

        `before` is the status before the decision.
        """
        node = self.fake.node
        if node is not None and any(event.reason == reasons.LEAVING_SOON for event in decision.events):
            leaves_at = datetime.fromtimestamp(int(node.labels[LEAVES_AT]), UTC)
            self.history.notices.append(GivenNotice(at=now, leaves_at=leaves_at))
        if decision.status.phase != before.phase:
            cause, summary = cause_of(decision.status)
            self.record_phase_change(
                now, before.phase, decision.status.phase, cause, decision.status.decided_by, summary
            )

    def record_phase_change(
        self,
        now: datetime,
        before: str | None,
        after: str | None,
        cause: str,
        decided_by: str | None,
        summary: str = "",
        *,
        check: bool = True,
    ) -> None:
        """Add a change of phase to the simulated machine's history.

        A phase is None before the machine has one, and after it is gone. `cause` and `summary` are the long
        and the short text for it, and `decided_by` is the deciding rule. With `check`, raise InvariantBroken
        if `may_follow` forbids the change: that is a bug in the decision code.
        """
        old = Phase(before) if before is not None else None
        new = Phase(after) if after is not None else None
        if check and new is not None and not may_follow(old, new):
            message = f"{self.key}: phase {before} must never become {after}"
            raise InvariantBroken(message)
        verdict = self._verdict_text()
        reason = reason_of(self.fake.machine.status) if new else ""
        hold = hold_of(self.fake.machine) if new else None
        self.history.add(now, Transition(old, new, cause, decided_by or "", verdict, summary, reason, hold))
        # `record_owner_wait` compares with this cause. It is empty unless the machine waits for its owner.
        self._owner_wait_cause = cause if decided_by == Decider.OWNER.value else ""

    def record_owner_wait(self, now: datetime) -> None:
        """Add an entry to the history if the machine has begun or stopped to wait for its owner.

        The phase does not change then, but reports show that wait separately. Call this when a reconcile has
        nothing more to do.
        """
        status = self.fake.machine.status
        waits_for_owner = status.decided_by == Decider.OWNER.value
        was_waiting = bool(self._owner_wait_cause)
        if not (waits_for_owner or was_waiting):
            return
        cause, summary = cause_of(status)
        is_recorded = cause == self._owner_wait_cause  # `record_phase_change` has stored that cause
        if is_recorded:
            return
        self.record_phase_change(
            now,
            before=status.phase,
            after=status.phase,
            cause=cause,
            decided_by=status.decided_by,
            summary=summary,
        )
        self.history.merge_last()

    def copy_earlier_reaction(self, now: datetime, provider: SimulatedProvider, *, scripted: bool) -> bool:
        """Handle a new answer of `provider` by copying the machine's earlier reaction, if that is safe.

        Return whether it was copied; the machine then needs no reconcile. `scripted` says that the script has
        further events for the machine or its provider.
        """
        may_react_differently = self._may_react_differently(now, provider, scripted=scripted)
        cluster_after_reaction = self.history.begin_episode(
            now,
            self.fake,
            active=provider.status.active,
            settled=self.may_copy_reactions and not may_react_differently,
            next_answer_at=provider.next_update_at if provider.schedule is not None else None,
        )
        if cluster_after_reaction is None:
            # Nothing was copied. The history may have stored `self.fake`, so simulate on a duplicate.
            self.fake = attrs.evolve(self.fake)
            return False
        self.fake = cluster_after_reaction
        self.requeue_at = None
        self.memory = Memory()  # what the controller remembers is about the replaced cluster
        return True

    def _may_react_differently(self, now: datetime, provider: SimulatedProvider, *, scripted: bool) -> bool:
        """Whether anything other than the provider's answer may change the machine's phases."""
        node = self.fake.node
        is_owner_present = not self.fake.owner.is_away(node, now)
        has_keep = node is not None and KEPT_UNTIL_ANNOTATION in node.annotations
        has_pending_events = self.pending_capi_events or scripted
        return bool(
            is_owner_present or has_keep or has_pending_events or self.shares_host or provider.outages
        )

    def _verdict_text(self) -> str:
        spot = self.fake.machine.status.spot_schedule
        if spot is None or spot.reason is None:
            return ""
        if not spot.resolved:
            return f"Unresolved({spot.reason})"
        return "Active" if spot.active else "Inactive"
