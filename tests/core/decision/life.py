"""A small closed world with one machine: an in-memory cluster, and reconciles that react to it.

Everything that can happen is a move (`moves.py`). A reconcile observes, decides (after live reads, if asked for), writes the status and
acts, like the controller. It can crash after any write. Reads use caches, so a missing object may exist until a live read confirms that
it is gone.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import Any, Final

import attrs

from fivespot.core.decision import actions as act
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown
from fivespot.core.decision.observation import (
    AgentConfigView,
    BlockedEviction,
    ClusterView,
    Failure,
    NodeView,
    Observation,
    PodView,
    ProviderView,
)
from fivespot.core.decision.override import Override, override_of
from fivespot.core.decision.phase import RESTING, Phase
from fivespot.core.names import (
    CORDONED_BY,
    EXCLUDE_NODE_DRAINING,
    EXCLUDE_VOLUME_DETACH,
    SKIP_REMEDIATION,
)
from fivespot.core.simulation.fake_cluster import FakeCluster
from tests.core.decision import laws, model

PASSES: Final = 16
"""After this many reconciles, every machine is at rest if nothing else happens."""
_LONG: Final = timedelta(days=30)

POD: Final = PodView(namespace="default", name="web-1", uid="uid-pod")
DAEMON: Final = PodView(namespace="kube-system", name="cni-1", uid="uid-daemon", daemon=True)
BASES: Final = {
    (enabled, kill): model.machine(
        enabled=enabled,
        killSwitch=kill,
        nodeDrainTimeout="2m",
        nodeTaints=[{"key": "lent", "value": "yes", "effect": "NoSchedule"}],
    )
    for enabled in (True, False)
    for kill in (True, False)
}
OF_REMOVALS: Final = (SKIP_REMEDIATION, EXCLUDE_NODE_DRAINING, EXCLUDE_VOLUME_DETACH)
_NODE_STEPS: Final = (
    act.Cordon, act.Uncordon, act.SetTaints, act.EvictPod, act.DeletePod, act.DeleteNode, act.ClearReclaimRequest
)  # fmt: skip


class LawBroken(AssertionError):  # noqa: N818 - a fact about a run
    """A decision or a life broke a law."""


@attrs.define(kw_only=True)
class Life:
    """One machine and its world.

    Attributes:
        child: whether the child cluster can be reached.
        budget: whether a budget protects the pods.
        unreadable: parts that cannot be read, neither from a cache nor live.
        cache: the cached state of parts whose watch has stopped. Our own writes still reach it.
        fault: how an action fails, after how many writes and how often; see `_attempt`.
        theirs: whether a user removed our mark from the Node.
        unrecorded: whether status does not record the Node: not yet, or not any more after a restore or a deleted Cluster.
        touched: whether this reconcile changed anything.
        writes: the number of writes: of the status, and actions.
        crashes: the number of interrupted reconciles.
        changes: the phase changes that were written, shared by copies.
    """

    fake: FakeCluster
    says: str = "inactive"
    now: datetime = model.NOW
    enabled: bool = True
    kill: bool = False
    child: bool = True
    budget: bool = False
    unreadable: frozenset[act.Part] = frozenset()
    cache: Mapping[act.Part, Known[Any]] = attrs.field(factory=dict)
    wake: datetime | None = None
    nodes: int = 0
    refused: bool = False
    failure: Failure | None = None
    fault: str | None = None
    theirs: bool = False
    unrecorded: bool = False
    fault_after: int = 0
    fault_times: int = 1
    touched: bool = False
    writes: int = 0
    crashes: int = 0
    changes: "Counter[tuple[str | None, str | None]]" = attrs.field(factory=Counter)

    def copy(self) -> "Life":
        """Return an independent copy."""
        return attrs.evolve(self, fake=attrs.evolve(self.fake))

    # What a pass does

    @property
    def provider(self) -> Known[ProviderView]:
        """Return the provider's object."""
        return model.VERDICTS[self.says]

    def observe(self, confirmed: Iterable[act.Part] = ()) -> Observation:
        """Observe everything. Read the `confirmed` parts live."""
        fake, live = self.fake, frozenset(confirmed)
        capi = self._read(act.Part.MACHINE, fake.capi, live)
        alone = isinstance(capi, Absent)
        node = self._read(act.Part.NODE, fake.node if has_joined(fake) else None, live)
        last = _same_name(fake)
        seen_last = live | {act.Part.NODE} if act.Part.LAST_NODE in live else live
        return Observation(
            machine=fake.machine,
            provider=self.provider,
            cluster=self._cluster(live),
            capi_machine=capi,
            bootstrap=self._read(act.Part.BOOTSTRAP, fake.bootstrap, live),
            infrastructure=self._read(act.Part.INFRASTRUCTURE, fake.infrastructure, live),
            node=Absent(live=True) if alone else node,
            last_node=self._read(act.Part.NODE, last, seen_last) if alone and last else Absent(),
            last_node_confirmed=act.Part.LAST_NODE in live,
            pods=Present(fake.pods) if self.child else model.OUT_OF_REACH,
            agent_config=self._agent_config(),
            blocked=(BlockedEviction(uid=POD.uid, by="web"),) if self.refused else (),
            failure=self.failure,
        )

    def _agent_config(self) -> Known[AgentConfigView]:
        if not self.child:
            return model.OUT_OF_REACH
        return Present(self.fake.agent_config) if self.fake.agent_config else Absent()

    def _read(self, part: act.Part, value: Any, live: frozenset[act.Part]) -> Known[Any]:
        if part in self.unreadable:
            return Unknown("ProviderUnreadable", "time-out")
        if part is act.Part.NODE and not self.child:
            return model.OUT_OF_REACH
        if part in live:
            return Present(value) if value is not None else Absent(live=True)
        if part in self.cache:
            return self.cache[part]
        return Present(value) if value is not None else Absent()

    def _cluster(self, live: frozenset[act.Part]) -> Known[ClusterView]:
        if act.Part.CLUSTER in self.unreadable:
            return model.UNREAD
        seen = self.fake.cluster
        return Absent(live=act.Part.CLUSTER in live) if isinstance(seen, Absent) else seen

    def decide(self) -> act.Decision:
        """Decide, after the live reads that a decision asks for. Check every law."""
        confirmed: set[act.Part] = set()
        for _ in range(len(act.Part) + 1):
            obs = self.observe(confirmed)
            decision = decide(obs, self.now)
            for wrong in laws.broken(laws.Seen(obs=obs, now=self.now, decision=decision)):
                raise LawBroken(wrong)
            if not decision.confirm:
                return decision
            if confirmed.issuperset(decision.confirm):
                raise LawBroken(f"asks again for {decision.confirm}")
            confirmed.update(decision.confirm)
        raise LawBroken("never stops asking")

    @property
    def faultless(self) -> bool:
        """Whether everything can be read and written."""
        broken = self.unreadable or self.cache or self.failure or self.fault or self.budget
        return self.child and not broken

    def step(self, crash_after: int | None = None) -> bool:
        """Run one reconcile. Return whether anything changed. It crashes after `crash_after` writes."""
        decision = self.decide()
        changed = decision.status != self.fake.machine.status
        self.touched = changed and decision.intent
        if self.touched:
            if crash_after == 0:
                return self._crash()
            self._store(decision)
            crash_after = crash_after - 1 if crash_after is not None else None
        failed: str | None = None
        for group in decision.groups:
            fine = True
            for action in group.actions:
                if crash_after == 0:
                    return self._crash()
                fault = self._attempt(action)
                fine, failed = fine and fault is None, failed or (fault and f"{_step_name(action)}: {fault}")
                crash_after = crash_after - 1 if crash_after is not None else None
            if group.required and not fine:
                break
        if changed and not self.touched:
            # Nothing else is going to change the status: the controller writes the report now.
            if crash_after == 0:
                return self._crash()
            self._store(decision)
            self.touched = True
        self._remember(failed)
        self.wake = decision.wake_at
        if not self.touched and decision.groups and self.faultless:
            raise LawBroken(f"asks at rest for {decision.groups}")
        return self.touched

    def _remember(self, failed: str | None) -> None:
        """Keep what the controller remembers: the first step that failed, and since when."""
        before, self.failure = self.failure, None
        if failed is not None:
            step, _, reason = failed.partition(": ")
            since = before.since if before is not None and before.step == step else self.now
            reason = reason.removeprefix("done, but ")
            self.failure = Failure(step=step, reason=reason, message=reason, since=since)
        self.touched = self.touched or self.failure != before

    def keeps_still(self) -> None:
        """Check that time alone changes nothing at rest, before the instant at which the decision asked to be requeued."""
        later = self.copy()
        later.now = self.wake - timedelta(microseconds=1) if self.wake is not None else self.now + _LONG
        if later.step():
            raise LawBroken(f"time alone changes it by {later.now}, but it wants to be woken at {self.wake}")

    def _crash(self) -> bool:
        """Lose everything that was only in memory."""
        self.failure = self.fault = self.wake = None
        self.crashes += 1
        return True

    def _store(self, decision: act.Decision) -> None:
        self.fault_after -= 1
        last, node = decision.status.last_node, self.fake.node
        seen = last is not None and node is not None and last.uid == node.uid
        self.unrecorded = self.unrecorded and (isinstance(self.fake.cluster, Absent) or not seen)
        before = self.fake.machine.status.phase
        self.writes += 1
        self.fake.machine = attrs.evolve(self.fake.machine, status=decision.status)
        if before != decision.status.phase:
            self.changes[before, decision.status.phase] += 1

    def _attempt(self, action: act.Action) -> str | None:
        """Perform an action, and return how it failed. A fault `done, but ...` loses only the response."""
        fault = self._fault()
        self.writes += 1
        if fault is None or fault.startswith("done"):
            self.touched = self._perform(action) or self.touched
            for part in self.cache:
                self.cache = {**self.cache, part: known(self.truth(part))}
        return fault

    def _fault(self) -> str | None:
        """Return how this action fails. Faults begin after `fault_after` more writes, and happen `fault_times` times."""
        if self.fault is None:
            return None
        self.fault_after -= 1
        if self.fault_after >= 0:
            return None
        fault = self.fault
        self.fault_times -= 1
        if self.fault_times <= 0:
            self.fault, self.fault_times = None, 1
        return fault

    def _perform(self, action: act.Action) -> bool:
        fake = self.fake
        if isinstance(action, _NODE_STEPS) and not self.child:
            return False
        if isinstance(action, act.EvictPod):
            if self.budget:
                changed, self.refused = not self.refused, True
                return changed
            self.refused = False
            before = fake.pods
            fake.pods = tuple(attrs.evolve(p, deleting=True) if p.uid == action.uid else p for p in before)
            return fake.pods != before
        return fake.perform(action, self.now)

    def truth(self, part: act.Part) -> Any:
        return self.fake.capi if part is act.Part.MACHINE else getattr(self.fake, part.value)

    # Where it should end

    @property
    def override(self) -> Override | None:
        """Return the override that applies now."""
        found = override_of(self.fake.machine.metadata.annotations)
        return found if isinstance(found, Override) and found.applies(self.now) else None

    @property
    def wanted(self) -> str:
        """Return where the machine must end once no faults occur any more."""
        status = self.fake.machine.status
        reclaim, spot = status.reclaim, status.spot_schedule
        held = spot.active if spot is not None else None
        # A restored fleet without status keeps running.
        never = self.fake.capi is not None
        active = model.RESOLVED.get(self.says, never if held is None else held)
        cluster = self.fake.cluster
        if self.fake.machine.metadata.deleting:
            return "gone"
        if self.kill:
            return "Terminated"
        if reclaim is not None and reclaim.state is not None:
            return "Disabled"
        if not self.enabled:
            return "Disabled"
        if isinstance(cluster, Present) and cluster.value.deleting:
            return "Inactive"
        if (override := self.override) is not None:
            active = override.active
        return "Active" if active else "Inactive"

    @property
    def arrived(self) -> str | None:
        """Return None if the machine is where it is wanted, else what is wrong."""
        fake, wanted = self.fake, self.wanted
        status = fake.machine.status
        if wanted == "gone" or fake.gone:
            return None if fake.gone and is_empty(fake) else "it was to go"
        if wanted == "Active":
            if isinstance(fake.cluster, Absent):
                return (
                    None if fake.capi is not None or status.phase == "Pending" else "neither stands nor waits"
                )
            if fake.capi is not None and fake.capi.failure and not fake.capi.provider_id:
                return None if status.phase == "Error" else "a failed Machine is not reported"
            if fake.capi is not None and (fake.infrastructure is None or fake.bootstrap is None):
                # If others deleted a dependent, this is reported, and nothing is deleted.
                return None if status.phase == "Pending" else f"{status.phase} instead of Pending"
            if status.phase != "Active" or not status.ready:
                return f"{status.phase} instead of Active"
            return _unkempt(fake)
        if status.phase != wanted or Phase(wanted) not in RESTING:
            return f"{status.phase} instead of {wanted}"
        if not is_empty(fake):
            return "something is left"
        return None if fake.node is None or self.theirs or self.unrecorded else "a Node is left"


def _unkempt(fake: FakeCluster) -> str | None:
    """Return what a cancelled removal, or a missing update, has left on an Active machine."""
    capi, node = fake.capi, fake.node
    if capi is None or node is None:
        return "Active without a Machine or a Node"
    if node.unschedulable or CORDONED_BY in node.annotations:
        return "still cordoned"
    if not capi.metadata.annotations.keys().isdisjoint(OF_REMOVALS):
        return f"still annotated: {dict(capi.metadata.annotations)}"
    return None if [taint.key for taint in node.taints] == ["lent"] else f"tainted {node.taints}"


def _step_name(action: act.Action) -> str:
    verb = {act.Create: "create", act.Delete: "delete", act.EvictPod: "evict", act.SetTaints: "taint"}
    return f"{verb.get(type(action), 'patch')} {type(action).__name__}"


def known(value: Any) -> Known[Any]:
    return Present(value) if value is not None else Absent()


def has_joined(fake: FakeCluster) -> bool:
    capi, node = fake.capi, fake.node
    if node is None:
        return False
    wanted = capi.provider_id if capi is not None else fake.machine.status.provider_id
    return bool(wanted) and node.provider_id == wanted


def _same_name(fake: FakeCluster) -> NodeView | None:
    last, node = fake.machine.status.last_node, fake.node
    return node if last is not None and node is not None and node.name == last.name else None


def is_empty(fake: FakeCluster) -> bool:
    return fake.capi is None and fake.bootstrap is None and fake.infrastructure is None


def start(
    provider: str = "inactive", changes: "Counter[tuple[str | None, str | None]] | None" = None
) -> Life:
    """Return the life of a new ScheduledMachine."""
    base = BASES[True, False]
    fresh = attrs.evolve(base, metadata=attrs.evolve(base.metadata, finalizers=()))
    life = Life(fake=FakeCluster(machine=fresh), says=provider)
    life.changes = changes if changes is not None else life.changes
    return life
