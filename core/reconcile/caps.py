"""Limit how many machines join or drain at once, and choose those that may begin next.

A joining machine holds its slot only for twice the time of its last join, so that a host that is switched off
does not block others. It then comes last the next time, as does one that the API server refuses to create. A
drain holds its slot until its deadline. Kill switch, deletion, ClusterDeleting and reclaim never wait for a
slot, but they count against the cap.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from enum import Enum
from typing import Final

import attrs

from fivespot.core.api.machine_status import Manner, ScheduledMachineStatus
from fivespot.core.decision.actions import Create, Decision, Role, actions_in
from fivespot.core.decision.observation import MachineView, Slot
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.policy import Policy
from fivespot.core.instant import later

Cluster = tuple[str, str]
"""Namespace and name of a CAPI Cluster; for `spec.node`, of its Secret, or empty in the own cluster."""

_AT_LEAST: Final = timedelta(minutes=1)


class Stage(Enum):
    """What a cap limits."""

    PROVISIONING = "provisioning"
    DRAINING = "draining"


@attrs.frozen(kw_only=True)
class Caps:
    """How many machines may join, or drain, at once: in total, and in each cluster. None means no limit."""

    overall: int | None = None
    per_cluster: int | None = None

    @property
    def none(self) -> bool:
        """Whether there is no limit."""
        return self.overall is None and self.per_cluster is None


@attrs.frozen(kw_only=True)
class Claim:
    """A machine that waits for a slot, or has one. `failed`: its host failed to join the last time."""

    key: str
    cluster: Cluster
    failed: bool = False
    priority: int = 50
    created_at: datetime | None = None


@attrs.frozen
class UnderWay:
    """The stage that a machine is in, and until when it holds a slot."""

    stage: Stage
    until: datetime


@attrs.frozen
class _Busy:
    """A machine that has a slot.

    `ends` is when the slot expires, in monotonic time, because the wall clock may be set back. `until` is the
    same time on the wall clock, from the machine's status; None until status has one.
    """

    claim: Claim
    ends: float
    until: datetime | None = None


class _StageSlots:
    """The slots of one stage: the machines that have just asked, that wait, and that have a slot."""

    def __init__(self, caps: Caps) -> None:
        self.caps = caps
        self.asking: dict[str, Claim] = {}
        self.waiting: dict[str, Claim] = {}
        self.busy: dict[str, _Busy] = {}
        # The `until` of slots that have expired. A status that still shows it must not renew the slot.
        self.expired: dict[str, datetime | None] = {}

    def withdraw(self, key: str) -> None:
        """Forget that a machine wants a slot."""
        self.asking.pop(key, None)
        self.waiting.pop(key, None)

    def drop(self, key: str) -> bool:
        """Forget a machine. Return whether that frees a slot."""
        self.withdraw(key)
        self.expired.pop(key, None)
        return self.busy.pop(key, None) is not None

    def deal(self, now: float, ends: float) -> list[str]:
        """Expire old slots, and grant free ones until `ends`. Return the keys of machines to requeue."""
        for key in [key for key, busy in self.busy.items() if busy.ends <= now]:
            self.expired[key] = self.busy.pop(key).until
        everybody = {**self.waiting, **self.asking}
        granted = admit(everybody.values(), (busy.claim for busy in self.busy.values()), self.caps)
        for key in granted:
            self.busy[key] = _Busy(everybody.pop(key), ends)
        answered = [*granted, *(key for key in self.asking if key in everybody)]
        self.waiting = everybody
        self.asking = {}
        return answered


class SlotTable:
    """The machines that have a slot, and those that wait for one. `now` is of the monotonic clock.

    Attributes:
        changed: whether something has changed since the last `deal`, so that `deal` or `next_expiry` may
            return another result.
    """

    def __init__(self, caps: Mapping[Stage, Caps], policy: Policy) -> None:
        # A stage without a cap needs no table, since no machine waits for it.
        self._tables = {stage: _StageSlots(of) for stage, of in caps.items() if not of.none}
        self._policy = policy
        self.changed = False

    def ask(self, stage: Stage, machine: MachineView, *, failed: bool = False) -> Slot | None:
        """Request a slot for a machine. Return GRANTED, WAITING, or None until the next `deal` decides.

        If the machine's last try has `failed`, other machines come first.
        """
        if (table := self._tables.get(stage)) is None:
            return Slot.GRANTED
        claim = claim_of(machine, failed=failed)
        if claim.key in table.busy:
            return Slot.GRANTED
        if claim.key in table.waiting:
            self.changed |= table.waiting[claim.key] != claim
            table.waiting[claim.key] = claim
            return Slot.WAITING
        table.asking[claim.key] = claim
        self.changed = True
        return None

    def seen(self, machine: MachineView, now: float, at: datetime) -> None:
        """Update the slots with the stage in a machine's status. `at` is `now` on the wall clock."""
        if not self._tables or (found := under_way(machine.status, self._policy)) is None:
            return
        claim = claim_of(machine)
        for stage, table in self._tables.items():
            if stage is not found.stage:
                self.changed |= table.drop(claim.key)
            elif (before := table.busy.get(claim.key)) is not None and before.until == found.until:
                table.busy[claim.key] = attrs.evolve(before, claim=claim)
            elif table.expired.get(claim.key) != found.until:
                table.drop(claim.key)
                table.busy[claim.key] = _Busy(claim, now + (found.until - at).total_seconds(), found.until)
                self.changed = True

    def settled(self, key: str, status: ScheduledMachineStatus | None) -> None:
        """Record that a machine needs no new slot.

        Also free the slot that it has if its status shows no join or drain, or if `status` is None because
        the machine is gone.
        """
        for table in self._tables.values():
            if status is None or under_way(status, self._policy) is None:
                self.changed |= table.drop(key)
            else:
                table.withdraw(key)

    def refused(self, key: str) -> None:
        """Free the slot of a machine that the API server refuses to create. Its next try needs a new one."""
        if (table := self._tables.get(Stage.PROVISIONING)) is not None:
            self.changed |= table.drop(key)

    def deal(self, now: float) -> list[str]:
        """Grant the free slots. Return the keys of the machines to requeue, whose request is now decided."""
        self.changed = False
        # This end counts until the machine's status shows another one.
        ends = now + self._policy.usual_join.total_seconds()
        return [key for table in self._tables.values() for key in table.deal(now, ends)]

    def next_expiry(self) -> float | None:
        """Return when the next slot expires in a stage that has waiting machines; None if there is none."""
        tables = (table for table in self._tables.values() if table.waiting)
        return min((busy.ends for table in tables for busy in table.busy.values()), default=None)


def claim_of(machine: MachineView, *, failed: bool = False) -> Claim:
    """Return a machine's Claim on a slot. `failed` says that its last try failed, even if status does not."""
    meta = machine.metadata
    spec = machine.spec
    claim = Claim(
        key=meta.key,
        cluster=_cluster_of(machine),
        failed=failed or bool(machine.status.failed_joins),
        created_at=meta.created_at,
    )
    # A machine with an invalid spec can only drain. It has the default priority.
    return claim if spec is None else attrs.evolve(claim, priority=spec.priority)


def _cluster_of(machine: MachineView) -> Cluster:
    intent = machine.intent
    if intent.in_own_cluster:
        return "", ""
    name = intent.kubeconfig_secret[0] if intent.node_name else intent.cluster_name
    return machine.metadata.namespace, name


def admit(waiting: Iterable[Claim], under_way: Iterable[Claim], caps: Caps) -> tuple[str, ...]:
    """Return the keys of the machines that may begin now: by priority, then by age. Failed ones come last.

    A machine whose cluster is full does not block the machines after it.
    """
    used = Counter(claim.cluster for claim in under_way)
    total = used.total()
    admitted = []
    for claim in sorted(waiting, key=_order):
        if caps.overall is not None and total >= caps.overall:
            break
        if caps.per_cluster is not None and used[claim.cluster] >= caps.per_cluster:
            continue
        used[claim.cluster] += 1
        total += 1
        admitted.append(claim.key)
    return tuple(admitted)


def begins(stored: ScheduledMachineStatus, decision: Decision) -> Stage | None:
    """Return the stage that a decision would begin; None if it begins none."""
    actions = actions_in(decision.groups)
    if any(isinstance(action, Create) and action.role is Role.MACHINE for action in actions):
        return Stage.PROVISIONING
    before = stored.shutdown
    after = decision.status.shutdown
    began = before is not None and before.started_at is not None
    if after is not None and after.started_at is not None and not began and after.manner is Manner.GRACEFUL:
        return Stage.DRAINING
    return None


def under_way(status: ScheduledMachineStatus, policy: Policy) -> UnderWay | None:
    """Return the stage that a machine is in, according to its status; None if it needs no slot."""
    shutdown = status.shutdown
    coming = status.provisioning
    if shutdown is not None:
        if shutdown.started_at is None or shutdown.drain_deadline is None or shutdown.drained_at is not None:
            return None
        return UnderWay(Stage.DRAINING, shutdown.drain_deadline)
    if coming is not None and coming.started_at is not None and status.phase == Phase.PENDING.value:
        return UnderWay(Stage.PROVISIONING, later(coming.started_at, _usual_join(status, policy)))
    return None


def _usual_join(status: ScheduledMachineStatus, policy: Policy) -> timedelta:
    """Return how long a joining host holds its slot."""
    last = status.last_join
    if last is None or last.started_at is None or last.joined_at is None:
        return policy.usual_join
    return min(max(2 * (last.joined_at - last.started_at), _AT_LEAST), policy.provisioning_timeout)


def _order(claim: Claim) -> tuple[bool, int, bool, float, str]:
    age = claim.created_at.timestamp() if claim.created_at is not None else 0.0
    return claim.failed, -claim.priority, claim.created_at is None, age, claim.key
