"""A small closed world around one machine: an in-memory cluster, and the controller's reconcile on it.

Everything that can happen is a move (`moves.py`). `faulty_ports.py` connects the reconcile to this world.
"""

import copy
import functools
from collections import Counter
from collections.abc import Callable, Coroutine, Mapping
from datetime import datetime, timedelta
from typing import Any, Final

import attrs

from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.decision.actions import Part
from fivespot.core.decision.digests import changed_spec_fields
from fivespot.core.decision.knowledge import Absent, Present, value_of
from fivespot.core.decision.node.lease import renewal_due_at
from fivespot.core.decision.observation import (
    CapiMachineView,
    DependentView,
    HostAccess,
    MachineView,
    NodeView,
    PodView,
)
from fivespot.core.decision.phase import PHASES_WITHOUT_OBJECTS, Phase
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.decision.want.override import Override, override_of
from fivespot.core.errors import RequestFailed
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.library.simulation.fake_ports import run_without_event_loop
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    AGENT_TAINT,
    CAPI_PAUSED_ANNOTATION,
    CORDONED_BY,
    EXCLUDE_NODE_DRAINING,
    EXCLUDE_VOLUME_DETACH,
    FINALIZER,
    KEPT_UNTIL_ANNOTATION,
    LEAVING_TAINT,
    LENT_SINCE,
    SKIP_REMEDIATION,
)
from fivespot.core.protocol import keys
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.reconciler import Reconciler
from fivespot.core.reconcile.result import Progress, Result
from fivespot.core.times.instant import format_instant, instant_or_none
from tests.model import effects, model, rules
from tests.model.faulty_ports import OBJECTS, Crash, FaultyPorts
from tests.model.history import History
from tests.model.laws import LawBroken
from tests.model.plain_node import node_laws, owner_laws, states
from tests.model.process import Process
from tests.support.builders import scheduled_machine

PASSES: Final = 16
"""After this many reconciles, every machine is at rest if nothing else happens."""
_LONG: Final = timedelta(days=30)
_TICK: Final = timedelta(microseconds=1)
_HEALTHY_AGENT: Final = Policy(agent_silent_after=None)
"""A healthy agent always renews its heartbeat in time, so the world does not need the limit."""

POD: Final = PodView(namespace="default", name="web-1", uid="uid-pod")
DAEMON: Final = PodView(namespace="kube-system", name="cni-1", uid="uid-daemon", daemon=True)
OF_REMOVALS: Final = (SKIP_REMEDIATION, EXCLUDE_NODE_DRAINING, EXCLUDE_VOLUME_DETACH)
_LENT: Final = {"key": "lent", "value": "yes", "effect": "NoSchedule"}
_EDITS: Final[Mapping[str, Mapping[str, Any]]] = {
    "notice": {"notice": "30m"},
    "node": {"node": {"name": states.NODE}},
    "hold": {"onDrainTimeout": "Hold"},
    "invalid": {"priority": 999},
    "agent required": {"reclaim": {"requireAgent": True}},
    "agent optional": {"reclaim": {"requireAgent": False}},
    "more programs": {"killIfCommands": ["java", "blender"]},
    "more taints": {"nodeTaints": [_LENT, {**_LENT, "key": "gpu"}]},
    "no agent": {"killIfCommands": [], "reclaim": {}},
}
_OF_RECLAIM: Final[Mapping[frozenset[str], Mapping[str, Any]]] = {
    frozenset({"away"}): {"awayFor": "30s"},
    frozenset({"away", "longer"}): {"awayFor": "1m"},
    frozenset({"away", "load"}): {"onLoad": "500m"},
    frozenset({"unlock"}): {"onUnlock": True},
    frozenset({"awake"}): {"keepAwake": True},
    frozenset({"awake", "wakes"}): {"wakeUp": True},
    frozenset({"rejoins"}): {"rejoinAfter": "10m"},
}
"""Fields of `spec.reclaim` that can be combined, by the edits that they need."""


@functools.cache
def edited(edits: frozenset[str]) -> MachineView:
    """Return the ScheduledMachine whose spec is `disabled`, `killed`, `misspelt`, and so on."""
    host = scheduled_machine("desk-043" if "another host" in edits else model.NAME)["spec"]
    if "misspelt" in edits:
        host["infrastructureSpec"]["spec"][effects.MISSPELT] = "192.0.2.43"
    fields = {field: value for edit, some in _EDITS.items() if edit in edits for field, value in some.items()}
    for needed, more in _OF_RECLAIM.items():
        if needed <= edits:
            fields["reclaim"] = {**fields.get("reclaim", {}), **more}
    return model.machine(
        enabled="disabled" not in edits,
        killSwitch="killed" in edits,
        nodeDrainTimeout="2m",
        infrastructureSpec=host["infrastructureSpec"],
        **{"nodeTaints": [_LENT], **fields},
    )


@functools.lru_cache(maxsize=1024)
def _provider(says: str, since: datetime | None, until: datetime | None) -> Any:
    if says not in model.RESOLVED or since is None:
        return model.VERDICTS[says]
    end = {"nextTransitionTime": format_instant(until)} if until is not None else {}
    return model.said(model.RESOLVED[says], lastTransitionTime=format_instant(since), **end)


@attrs.define
class Notes:
    """What a life and all its copies have met.

    Attributes:
        changes: the phase changes that were written.
        unset: fields of `Observation`. One is removed when a decision sees another value than its default.
    """

    changes: Counter[tuple[str | None, str | None]] = attrs.field(factory=Counter)
    unset: set[str] = attrs.field(factory=set)


@attrs.define(kw_only=True, eq=False, repr=False)
class Life:
    """One machine and its world.

    Attributes:
        ends_at: the next change that the provider announces.
        set_by: how far the wall clock was set.
        child: whether the child cluster can be reached.
        access_lost: whether its kubeconfig is gone, and the controller has only kept its connection.
        budget: whether a budget protects the pods.
        silent: whether the node agent has stopped.
        old_crd: whether the API server drops some fields of status.
        refuses: whether the API server refuses each dry run.
        quota: whether it refuses the dry run of an object that exists, because a second one would not fit.
        knows_typo: whether the RemoteMachine has got the field that was unknown.
        unreadable: parts that cannot be read, neither from a cache nor live.
        cache: the cached objects whose watch has stopped. Our own writes still reach it.
        remembers: whether a cache remembers a deletion that its watch has reported.
        watched: the objects that such a cache has had.
        users_machine: a user's plain Machine of the same name. Then `fake.node` is its Node.
        stray: a second Node that names the machine.
        permanent: the plain RemoteMachine of a permanent worker that has the machine's host.
        reserved: the host that a pool has reserved for the machine.
        other: a second machine of the same controller.
        theirs: whether a user removed our mark from the Node.
        foreign_cordon: whether an administrator has cordoned the Node of `spec.node`.
        scanned: whether its agent has scanned the host since the loan began.
        desk: its owner and its agent, in the worlds about them.
        old_beats: how many renewals in a row this controller has seen ignore the Node's `on-load`.
        unrecorded: whether status lacks the Node: not yet, or after a restore or a deleted Cluster.
        fault: how a write fails. It begins after `fault_after` writes, and happens `fault_times` times.
        serial: the last number in a uid or a heartbeat.
        writes: the number of writes: of the status, and actions.
        status_writes: the numbers of the former in the last step.
    """

    fake: FakeCluster
    says: str = "inactive"
    ends_at: datetime | None = None
    edits: frozenset[str] = frozenset()
    now: datetime = model.NOW
    set_by: timedelta = timedelta()
    child: bool = True
    access_lost: bool = False
    budget: bool = False
    silent: bool = False
    old_crd: bool = False
    refuses: bool = False
    quota: bool = False
    knows_typo: bool = False
    capi_version: str = "v1beta2"
    unreadable: frozenset[Part] = frozenset()
    cache: Mapping[Part, Any] = attrs.field(factory=dict)
    remembers: bool = False
    watched: frozenset[Part] = frozenset()
    users_machine: CapiMachineView | None = None
    stray: NodeView | None = None
    permanent: DependentView | None = None
    reserved: HostAccess | None = None
    other: Life | None = None
    theirs: bool = False
    foreign_cordon: bool = False
    scanned: bool = False
    desk: owner_laws.DeskFacts | None = None
    old_beats: int = 0
    unrecorded: bool = False
    fault: str | None = None
    fault_after: int = 0
    fault_times: int = 1
    memory: Memory = attrs.field(factory=Memory)
    process: Process = attrs.field(factory=Process)
    wake: datetime | None = None
    serial: int = 0
    writes: int = 0
    status_writes: tuple[int, ...] = ()
    crashes: int = 0
    history: History = attrs.field(factory=History)
    notes: Notes = attrs.field(factory=Notes)

    def copy(self) -> Life:
        """Return an independent copy. For one machine, hosts and slots have no state that matters."""
        life = self._alone()
        if self.other is not None:
            life.other = other = self.other._alone()
            other.other = life
            life.process = other.process = self.process.copy()
        return life

    def _alone(self) -> Life:
        memory = attrs.evolve(self.memory, heartbeat=attrs.evolve(self.memory.heartbeat))
        return attrs.evolve(self, fake=copy.copy(self.fake), memory=memory, history=copy.copy(self.history))

    @property
    def machines(self) -> tuple[Life, ...]:
        return (self,) if self.other is None else (self, self.other)

    @property
    def plain(self) -> bool:
        """Whether the machine lends a plain Node."""
        return "node" in self.edits

    @property
    def lent(self) -> bool:
        """Whether the host is lent, and the controller may take it back."""
        if self.plain:
            return states.is_lent(self.fake.node, self.view.status)
        return self.fake.capi is not None

    @property
    def may_touch_node(self) -> bool:
        """Whether the plain Node consents, or has a loan that the machine has to finish."""
        return states.may_touch(self.fake.node, self.view.status)

    @property
    def is_let_go(self) -> bool:
        """Whether the machine is deleted, and at most another program's finalizer keeps it."""
        meta = self.fake.machine.metadata
        return meta.deleting and FINALIZER not in meta.finalizers

    @property
    def answer_has_expired(self) -> bool:
        """Whether the answer that decides is past its announced end. An unreadable one keeps its last end."""
        end = self.ends_at if self.says in model.RESOLVED else self.view.status.next_cleanup
        return end is not None and end <= self.now and self.override is None

    @property
    def provider(self) -> Any:
        return _provider(self.says, self.history.said_at, self.ends_at)

    @property
    def nodes(self) -> list[NodeView]:
        return [node for node in (self.fake.node, self.stray) if node is not None]

    @property
    def view(self) -> MachineView:
        """Return the machine as the controller has it: with the fields that the API server has dropped."""
        machine, pruned = self.fake.machine, self.memory.pruned
        return machine if pruned is None else attrs.evolve(machine, status=pruned.restore(machine.status))

    def truth(self, part: Part) -> Any:
        return self.fake.capi if part is Part.MACHINE else getattr(self.fake, part.value)

    @property
    def faultless(self) -> bool:
        """Whether everything can be read and written."""
        broken = self.unreadable or self.cache or self.memory.failure or self.fault or self.budget
        return self.child and not broken

    @property
    def reaches_child(self) -> bool:
        return self.child and Part.NODE not in self.unreadable

    @property
    def sees_objects(self) -> bool:
        """Whether the controller's reads of the management cluster succeed, and are not stale."""
        return not self.cache and self.unreadable.isdisjoint((*OBJECTS, Part.CLUSTER))

    @property
    def sees_everything(self) -> bool:
        return self.child and not self.unreadable and not self.cache

    @property
    def paused(self) -> bool:
        cluster, objects = value_of(self.fake.cluster), filter(None, (self.fake.machine, self.fake.capi))
        return bool(cluster and cluster.paused) or any(
            CAPI_PAUSED_ANNOTATION in it.metadata.annotations for it in objects
        )

    @property
    def outdated(self) -> bool:
        """Whether the Machine was created from another spec."""
        capi = self.fake.capi
        return capi is not None and bool(
            changed_spec_fields(self.fake.machine.made_of, capi.metadata.annotations)
        )

    @property
    def twin(self) -> Life | None:
        """Return the second machine if it has the same host."""
        other = self.other
        same = other is not None and not other.fake.gone and other.fake.machine.host == self.fake.machine.host
        return other if same else None

    @property
    def host_is_killed(self) -> bool:
        return "killed" in self.edits or (self.twin is not None and "killed" in self.twin.edits)

    @property
    def server_time(self) -> datetime:
        """Return the time of the API server, whose clock is never set."""
        return (self.now - self.set_by).replace(microsecond=0)

    @property
    def monotonic(self) -> float:
        return self._ports().monotonic()

    def wait_until(self, instant: datetime) -> None:
        self.now = instant
        self.history.note_time(self)

    # The controller

    def restart(self) -> None:
        """Lose everything that was only in memory."""
        process = Process(capped=self.other is not None and self.other.view.host != self.view.host)
        for life in self.machines:
            life.memory, life.process, life.watched, life.wake = Memory(), process, frozenset(), None
            life.old_beats = 0
            life.history.note_restart(life)

    def step(self, crash_after: int | None = None) -> bool:
        """Run one reconcile, and the work that it causes in the controller's other loops.

        Return whether anything changed. The process crashes after `crash_after` writes.
        """
        asked_at, self.history.latency = self.fake.node and self.fake.node.requested_at, None
        ports = self._ports(crash_after)
        changed = self._reconcile(ports)
        self.history.note_step(self, refused=ports.refused, failed=ports.failed)
        for wrong in rules.broken_after_step(self, asked_at, at_rest=not changed):
            raise LawBroken(wrong)
        if not changed:
            self.history.note_rest(self)
        return changed

    def _reconcile(self, ports: FaultyPorts) -> bool:
        self.status_writes, key, failure = (), self.fake.machine.metadata.key, self.memory.failure
        checks: list[str] = []
        try:
            result = self._run(ports, lambda r: r.reconcile(key, self.view, self.memory), checks.append)
            if checks:
                self._run(ports, lambda r: r.check_spec(self.view, self.memory))
            if self.memory.owner_waits_since is not None and not self.fake.gone:
                self._run(ports, lambda r: r.stop_work(self.view, self.memory))
        except Crash:
            self.restart()
            self.fault, self.crashes = None, self.crashes + 1
            return True
        decision = ports.seen.decision
        answered = key in self._deal_slots()
        self._requeue(ports, result)
        touched = ports.touched or result.requeue_at_once or self.memory.failure != failure
        if not touched and not answered and decision.groups and self.faultless:
            raise LawBroken(f"asks at rest for {decision.groups}")
        return self._first_heartbeat(ports) or touched or answered or bool(checks)

    def stop_work(self) -> bool:
        """Run `stop_work` with no reconcile in its head start. Return whether anything changed."""
        ports, before = self._ports(), self.memory.head_start_is_over
        result = self._run(ports, lambda r: r.stop_work(self.view, self.memory))
        if result.progress is Progress.WAITING:
            self.now += timedelta(seconds=result.requeue_times[0] - ports.monotonic())
            return self.stop_work()
        if result.requeue_at_once:
            self.stop_work()
        elif result.error is None and not ports.touched:
            for wrong in rules.broken_after_stop(self):
                raise LawBroken(wrong)
        return ports.touched or self.memory.head_start_is_over != before

    def _ports(self, crash_after: int | None = None) -> FaultyPorts:
        provider, hosts = self.provider, self.process.hosts
        return FaultyPorts(
            life=self, fake=self.fake, provider=provider, at=self.now, hosts=hosts, crash_after=crash_after
        )

    def _run(
        self,
        ports: FaultyPorts,
        work: Callable[[Reconciler], Coroutine[Any, Any, Any]],
        check_later: Callable[[str], None] = lambda _: None,
    ) -> Result:
        self._deal_slots()
        self.history.note_world(self)
        ports.asked = frozenset()
        reconciler = Reconciler(
            observer=ports,
            performer=ports,
            writer=ports,
            clock=ports,
            hosts=self.process.hosts,
            slots=self.process.slots,
            policy=DEFAULT_POLICY if self.silent else _HEALTHY_AGENT,
            metrics=ports,
            check_later=check_later,
            decide=ports.decide,
        )
        try:
            return run_without_event_loop(work(reconciler))
        except RequestFailed as error:
            return Result().failed(error)

    def _deal_slots(self) -> list[str]:
        """Show all machines to the hosts and the slots. Return the keys that have a new answer."""
        if self.other is None:
            return []
        self.other.now, self.other.set_by = self.now, self.set_by
        for life in self.machines:
            self.process.watch(life._ports())
        return self.process.slots.grant_free_slots(self._ports().monotonic())

    def _requeue(self, ports: FaultyPorts, result: Result) -> None:
        """Set `wake`. It skips the retries of refused evictions, because a reconcile follows every move."""

        def instant(at: datetime | float) -> datetime:
            return at if isinstance(at, datetime) else self.now + timedelta(seconds=at - ports.monotonic())

        wake, expiry = ports.seen.decision.wake_at, self.process.slots.next_expiry()
        if (
            wake
            and result.progress is Progress.DONE
            and all(instant(at) > wake + _TICK for at in result.requeue_times)
        ):
            raise LawBroken(f"is not requeued by {wake}")
        resends = (at for at in result.requeue_times if isinstance(at, datetime))
        self.wake = min(filter(None, (wake, expiry and instant(expiry), *resends)), default=None)

    def _first_heartbeat(self, ports: FaultyPorts) -> bool:
        """Let a healthy agent renew a heartbeat whose age the controller does not know."""
        obs = ports.seen.obs
        unheard = not self.silent and not obs.heartbeat.renewed and value_of(obs.node) is not None
        return unheard and self.renew_heartbeat(obs.node.value.name)

    @property
    def only_renews_question(self) -> bool:
        """Whether the next requeue moves the end of a question that has no announced one. That never ends."""
        until = self.fake.node and keys.WANTED_UNTIL.value_on(self.fake.node)
        announced = self.ends_at or (self.override and self.override.until)
        return bool(until) and not announced and self.wake == renewal_due_at(until)

    def renew_heartbeat(self, name: str) -> bool:
        """Return whether this Node has an agent."""
        node = next((node for node in self.nodes if node.name == name), None)
        if node is None or AGENT_HEARTBEAT not in node.annotations:
            return False
        self.serial += 1
        if self.desk is not None:
            self.desk = attrs.evolve(self.desk, reported_at=self.now)
        beat = {AGENT_HEARTBEAT: " ".join((*owner_laws.words_on(node), str(self.serial)))}
        renewed = attrs.evolve(node, annotations={**node.annotations, **beat})
        self.fake.node, self.stray = (
            (self.fake.node, renewed) if node is self.stray else (renewed, self.stray)
        )
        return True

    def note_stored(self, status: ScheduledMachineStatus) -> None:
        """Record a status that is about to be stored."""
        if owner_laws.a_hold_ends_without_its_cause(self, status.reclaim):
            raise LawBroken(owner_laws.a_hold_ends_without_its_cause.__name__)
        last, node, before = status.last_node, self.fake.node, self.fake.machine.status.phase
        seen = last is not None and node is not None and last.uid == node.uid
        self.unrecorded = self.unrecorded and (isinstance(self.fake.cluster, Absent) or not seen)
        if before != status.phase:
            self.notes.changes[before, status.phase] += 1

    def keeps_still(self) -> None:
        """Check that time alone changes nothing at rest before the instant of the requeue."""
        later = self.copy()
        later.now = self.wake - _TICK if self.wake is not None else self.now + _LONG
        if later.step():
            raise LawBroken(f"time alone changes it by {later.now}, but it wants to be woken at {self.wake}")

    # Where it should end

    @property
    def override(self) -> Override | None:
        """Return the override that applies now."""
        found = override_of(self.fake.machine.metadata.annotations)
        return found if isinstance(found, Override) and found.applies(self.now) else None

    @property
    def kept_until(self) -> datetime | None:
        """Return the end of the owner's `request --until`; None without one that applies."""
        until = self.fake.node and instant_or_none(self.fake.node.annotations.get(KEPT_UNTIL_ANNOTATION))
        return until if until and self.now < until else None

    @property
    def wanted(self) -> str:
        """Return where the machine must end once no faults occur any more, and its owner is away."""
        offered, reclaim = self.offered, self.fake.machine.status.reclaim
        if offered not in ("gone", "Terminated") and reclaim is not None and reclaim.state is not None:
            return "Disabled"
        return "Inactive" if offered == "Active" and self.kept_until is not None else offered

    @property
    def offered(self) -> str:
        """Return where it would end without a hold, and without the owner's `request --until`."""
        status = self.fake.machine.status
        spot = status.spot_schedule
        held = spot.active if spot is not None else None
        # A restored fleet without status keeps running.
        never, node = self.lent, self.fake.node
        if self.plain and never:
            never = states.is_open(node) and LENT_SINCE in node.annotations and status.shutdown is None
        active = model.RESOLVED.get(self.says, never if held is None else held)
        cluster = self.fake.cluster
        if self.fake.machine.metadata.deleting:
            return "gone"
        if self.host_is_killed:
            return "Terminated"
        if "disabled" in self.edits:
            return "Disabled"
        if self.plain and states.must_finish(node, status):
            return "Inactive"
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
        if wanted == "Active" and status.phase == "Pending" and self.answer_has_expired:
            return None  # only its provider can end this wait
        if self.plain:
            return node_laws.not_arrived(self) or owner_laws.not_arrived(self)
        if wanted == "gone" or fake.gone:
            return None if fake.gone and is_empty(fake) else "it was to go"
        if self.stray is not None and not self.stray.unschedulable and isinstance(fake.cluster, Present):
            return "a stray Node takes pods"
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
            return _unkempt(fake, is_unwatched=self.silent)
        if status.phase != wanted or Phase(wanted) not in PHASES_WITHOUT_OBJECTS:
            return f"{status.phase} instead of {wanted}"
        if not is_empty(fake):
            return "something is left"
        return None if fake.node is None or self.theirs or self.unrecorded else "a Node is left"


def _unkempt(fake: FakeCluster, *, is_unwatched: bool) -> str | None:
    """Return what a cancelled removal, or a missing update, has left on an Active machine."""
    capi, node = fake.capi, fake.node
    if capi is None or node is None:
        return "Active without a Machine or a Node"
    if node.unschedulable or CORDONED_BY in node.annotations:
        return "still cordoned"
    if not capi.metadata.annotations.keys().isdisjoint(OF_REMOVALS):
        return f"still annotated: {dict(capi.metadata.annotations)}"
    # A provider that cannot be read keeps the end that it has last announced.
    notice = LEAVING_TAINT if fake.machine.status.next_cleanup is not None else None
    keys = sorted(taint.key for taint in node.taints if taint.key != notice)
    wanted = [it.key for it in fake.machine.spec.node_taints] + [AGENT_TAINT] * is_unwatched
    return None if keys == sorted(wanted) else f"tainted {node.taints}"


def is_empty(fake: FakeCluster) -> bool:
    return fake.capi is None and fake.bootstrap is None and fake.infrastructure is None


def start(provider: str = "inactive", name: str = model.NAME, edits: frozenset[str] = frozenset()) -> Life:
    """Return the life of a new ScheduledMachine."""
    base = edited(edits)
    fresh = attrs.evolve(base, metadata=attrs.evolve(base.metadata, name=name, finalizers=()))
    return Life(fake=FakeCluster(machine=fresh), says=provider, edits=edits)
