"""Three desks of Cluster API and two with `spec.node`, their owners, and faults beyond an API server."""

import asyncio
from dataclasses import dataclass, field
from random import Random
from typing import Any

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import ObjectStore, Revision
from fivespot.core.names import (
    CAPI_DRAIN_LABEL,
    RECLAIM_HOLD,
    RECLAIM_RELEASE,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
)
from fivespot.core.times.instant import format_instant
from tests.faults.seeded.random_faults import ANY_CODE, Fault, Weather
from tests.faults.seeded.replicas import Deployment
from tests.support import builders
from tests.support.faultyapi.faults import Hold
from tests.support.faultyapi.server import DRY_RUN
from tests.support.site.lab import Lab
from tests.support.site.plain_node import PROGRAM, PlainNode
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import CAPI, CLUSTER, MACHINES, SCHEDULES, SECRET
from tests.support.site.standins import CLUSTERS

RECLAIMED, KILLED, CLOSED = "reclaimed", "killed", "closed"
"""The desks, named after the way in which their owners get them back."""
TWIN = "twin"
"""A second machine with the host of RECLAIMED."""
_KILLED_TWIN = "killed-twin"
"""A second machine with the host of KILLED. In some runs, it has the kill switch instead."""
OF_REQUESTS = ("requests fail", "requests hang", "requests are lost")
OF_SERVERS = (*OF_REQUESTS, "streams end", "a server is away", "etcd is restored", "a backup is restored")
NEIGHBOUR = "a neighbour's webhook hangs"
_KINDS = (
    *OF_SERVERS, *OF_REQUESTS, *("requests fail",) * 6, NEIGHBOUR,
    "history is forgotten", "lists are stale", "status is lost",
    "Machines are deleted", "the Cluster is paused", "the leader is killed", "the leader hands over",
)  # fmt: skip
_RESOURCES = (
    (
        None,
        None,
        "scheduledmachines",
        "scheduledmachines",
        "machines",
        "machines",
        "remotemachines",
        "secrets",
    ),
    (None, "nodes", "pods"),
)
_VERBS = (None, None, None, "patch", "patch", "patch", "delete", "delete", "create", "get", "list", "watch")
_TIMES = {"gracefulShutdownTimeout": "10s", "nodeDrainTimeout": "5s"}
_PROVIDERS = "spotschedules.5spot.finos.org/v1alpha1"


def random_fault(chance: Random) -> Fault:
    """Return a fault near the time at which the owners come. A few last until a host is lent too long."""
    kind = chance.choice(_KINDS)
    cluster = int(chance.random() < 0.3 and kind != "a backup is restored")
    long = chance.random() < {"the Cluster is paused": 0.25, "requests fail": 0.005}.get(kind, 0)
    return Fault(
        at=chance.uniform(0, 20),
        kind=kind,
        cluster=cluster,
        verb=chance.choice(_VERBS),
        resource=chance.choice(_RESOURCES[cluster]),
        code=chance.choice(ANY_CODE),
        done=chance.random() < 0.3,
        times=chance.choice((1, 3, None, None, None)),
        seconds=420 if long else chance.choice((4, 10, 10, 30)) * chance.uniform(0.5, 1),
    )


@dataclass
class OfficeDesk:
    """What the owner of a desk expects. Times are those of the monotonic clock.

    Attributes:
        fate: how the owner gets it back: RECLAIMED, KILLED or CLOSED.
        chance: chooses what the owner does.
        plain: its Node, if that stays registered.
        joined: when its last Node appeared.
        wanted_back: since when the owner wants the host; None while it may be lent.
        held: whether the controller has stored a reclaim that is not released.
        provider_silent: whether its provider is down across the end of the window.
    """

    name: str
    fate: str
    chance: Random = field(repr=False)
    plain: PlainNode | None = None
    joined: float = 0.0
    wanted_back: float | None = None
    held: bool = False
    provider_silent: bool = False


class Office:
    """The desks of a site. A pod runs on each Node, and a budget protects it."""

    def __init__(self, here: Lab, deployment: Deployment, chance: Random) -> None:
        self.here, self.deployment = here, deployment
        self.desks = {name: OfficeDesk(name, name, chance) for name in (RECLAIMED, KILLED, CLOSED)}
        self._servers = (here.management, here.child)
        more = {
            "etcd is restored": self._restore_etcd,
            "a backup is restored": self._restore_backup,
            "lists are stale": self._lag,
            "status is lost": self._lose_status,
            "Machines are deleted": self._delete_machines,
            "the Cluster is paused": self._pause,
            NEIGHBOUR: self._hang_next_door,
        }
        self.weather = Weather(self._servers, more | deployment.faults)
        self._without_pods = here.child.snapshot()
        self._pod_labels = {CAPI_DRAIN_LABEL: "skip"} if chance.random() < 0.1 else {}
        self._twin_has_switch = chance.random() < 0.3
        self._pauses = 0
        here.others.drains = True
        here.protect_pods()
        here.child.world.store.listen(self._employ)
        for number, name in enumerate(self.desks):
            self._add_schedule(name)
            self._add_machine(NAMESPACE, name, number, name)

    def add_plain_node(self, fate: str, chance: Random, *, own: bool) -> None:
        """Add a desk with `spec.node`. Some are open at first sight, have an agent, or consent late."""
        name, closed, late = f"plain-{fate}", chance.random() < 0.7, chance.random() < 0.15
        node = PlainNode(self.here, name, own=own, closed=closed, consent="" if late else NAMESPACE)
        self.desks[name] = OfficeDesk(name, fate, chance, node)
        node.pod_labels, node.scans = self._pod_labels if fate != CLOSED else {}, chance.random() < 0.3
        if own:
            node.cluster.protect_pods()
        if not closed:
            node.add_pod()
        if late:
            asyncio.get_running_loop().call_later(chance.uniform(0, 6), node.consent)
        if chance.random() < 0.15:
            asyncio.get_running_loop().call_later(chance.uniform(0, 20), node.cordon)
        self._add_schedule(name)
        programs = {"killIfCommands": [PROGRAM]} if node.scans else {}
        node.add_machine(schedule=builders.reference(name), reclaim={}, **_TIMES, **programs)

    def _add_schedule(self, name: str) -> None:
        body = builders.time_based(name)
        self.here.management.create(_PROVIDERS, "timebasedspotschedules", body, NAMESPACE)
        self.here.schedule(active=True, name=name)

    def _add_machine(self, namespace: str, name: str, host: int, schedule: str, **spec: Any) -> None:
        spec = {"schedule": builders.reference(schedule), "reclaim": {}, **_TIMES, **spec}
        body = builders.scheduled_machine(name, **spec)
        body["spec"]["infrastructureSpec"]["spec"]["address"] = f"192.0.2.{host}"
        self.here.management.create(body["apiVersion"], "scheduledmachines", body, namespace)

    def _employ(self, change: Revision) -> None:
        if change.resource == "nodes" and change.old is None and (desk := self.desks.get(change.key[1])):
            desk.joined = self.here.clock.monotonic()
            asyncio.get_running_loop().call_soon(self._add_pod, desk, f"{desk.name}-{desk.joined:.0f}")

    def _add_pod(self, desk: OfficeDesk, name: str) -> None:
        if self.here.node(desk.name):
            by_cluster_api = {
                "cluster.x-k8s.io/machine": desk.name,
                "cluster.x-k8s.io/cluster-namespace": NAMESPACE,
            }
            self.here.annotate_node(desk.name, **by_cluster_api)
        self.here.add_pod(name, desk.name)
        _edit(self.here.child.world.store, "pods", ("default", name), labels=self._pod_labels)

    # Owners

    async def owners_come(self) -> None:
        """Let each owner ask for the host. In some runs, a drain is under way by then."""
        await asyncio.gather(*map(self._come, self.desks.values()))

    async def _come(self, desk: OfficeDesk) -> None:
        here, draining = self.here, desk.chance.random() < 0.2
        await asyncio.sleep(desk.chance.uniform(6, 22))
        if draining and desk.fate != CLOSED:
            here.schedule(active=False, name=desk.name)
            await asyncio.sleep(2)
        if desk.fate == CLOSED:
            await self._disturb_provider(desk)
        elif desk.name == RECLAIMED and here.node(RECLAIMED) and desk.chance.random() < 0.15:
            self._add_machine(NAMESPACE, TWIN, 0, RECLAIMED)
        self._ask(desk)
        if draining and desk.fate != CLOSED:
            here.schedule(active=True, name=desk.name)

    async def _disturb_provider(self, desk: OfficeDesk) -> None:
        """In some runs, the provider is down across its announced end, or is unsteady before it."""
        here, draw = self.here, desk.chance.random()
        if draw < 0.02:
            found = here.get(SCHEDULES, desk.name)
            status = found["status"] | {"nextTransitionTime": format_instant(here.clock.now())}
            here.management.world.store.put(SCHEDULES, (NAMESPACE, desk.name), found | {"status": status})
            desk.provider_silent, desk.wanted_back = True, here.clock.monotonic()
            await asyncio.sleep(400)
            desk.provider_silent = False
        elif draw < 0.15:
            for active in (False, True):
                here.schedule(active=active, name=desk.name)
                await asyncio.sleep(1)

    async def retire_twin(self) -> None:
        """Give the twin time to take the host. Then disable it, so that the first machine gets it back."""
        if self.here.get(MACHINES, TWIN):
            await asyncio.sleep(15)
            self.here.edit(TWIN, enabled=False)

    def _ask(self, desk: OfficeDesk) -> None:
        here = self.here
        if desk.fate == KILLED:
            self._kill(desk)
        elif desk.fate == CLOSED:
            here.schedule(active=False, name=desk.name)
        elif desk.plain is not None:
            # An older agent asks also while the Node is closed, when the owner has the host.
            desk.plain.request()
            if not desk.plain.is_lent:
                return
        elif here.node(RECLAIMED):
            at = format_instant(here.clock.now())
            here.annotate_node(RECLAIMED, **{RECLAIM_REQUESTED: "true", RECLAIM_REQUESTED_AT: at})
        else:
            return
        desk.wanted_back = here.clock.monotonic()

    def _kill(self, desk: OfficeDesk) -> None:
        if desk.plain or not self._twin_has_switch:
            self.here.edit(desk.name, killSwitch=True)
        elif not self.here.get(MACHINES, _KILLED_TWIN):
            self._add_machine(
                NAMESPACE, _KILLED_TWIN, list(self.desks).index(KILLED), KILLED, killSwitch=True
            )

    def release(self) -> None:
        """End the holds of the reclaimed desks."""
        here = self.here
        for desk in self._with_fate(RECLAIMED):
            desk.wanted_back, desk.held = None, False
            if observed := (here.status(desk.name).get("reclaim") or {}).get("observedAt"):
                found = annotations_of(here.machine(desk.name))
                here.edit(desk.name, annotations={**found, RECLAIM_RELEASE: observed})

    def is_requested(self, desk: OfficeDesk) -> bool:
        """Whether the Node of a desk is lent, and has its owner's request."""
        if node := desk.plain:
            return node.is_requested and node.is_lent
        return RECLAIM_REQUESTED in annotations_of(self.here.node(desk.name))

    def _with_fate(self, fate: str) -> list[OfficeDesk]:
        return [desk for desk in self.desks.values() if desk.fate == fate]

    # Faults

    async def _restore_etcd(self, fault: Fault) -> None:
        """Take a snapshot, let other clients use up versions, and go back to the snapshot."""
        server = self._servers[fault.cluster]
        snapshot, store = server.snapshot(), server.world.store
        store.revision += 100_000 if fault.times is None else 0
        server.bookmark()
        await asyncio.sleep(2.5)

        def restore() -> None:
            before = server.snapshot()
            server.restore(snapshot)
            self._repeat_changes(before, store)
            self._after_loss()
            if server is self.here.management and not self.here.node(RECLAIMED):
                self._delete_revived_machine()

        await self.weather.outage(server, fault.seconds / 4, restore)

    def _delete_revived_machine(self) -> None:
        """Do as docs/reclaim.md says if a restore has lost a whole reclaim, but the host has left."""
        capi = self.here.get(CAPI, RECLAIMED) or {}
        if capi.get("status", {}).get("nodeRef") and not self.desks[RECLAIMED].held:
            self.here.delete_capi_machine(RECLAIMED)

    def _repeat_changes(self, before: ObjectStore, store: ObjectStore) -> None:
        """Let providers, kubelets, agents and owners write again what a restore has lost."""
        plain = {("", name): desk.plain for name, desk in self.desks.items() if desk.plain}
        for label in (SCHEDULES, CLUSTERS, "nodes"):
            for key, item in before.items(label):
                if key in plain:
                    plain[key].repeat_changes(before)
                elif store.get(label, key) != item:
                    store.put(label, key, item)
        for key, pod in store.items("pods"):
            self.here.others.notice(Revision("pods", key, None, pod, 0))
        for key, _ in store.items("nodes"):
            if before.get("nodes", key) is None:
                store.remove("nodes", key)
        for desk in self._with_fate(KILLED):
            if desk.wanted_back is not None:
                self._kill(desk)
        self.here.others.restart()

    async def _restore_backup(self, fault: Fault) -> None:
        """A backup tool creates the objects again: they are younger than their Nodes, and have no status."""

        def restore() -> None:
            store, now = self.here.management.world.store, self.here.management.world.time()
            for label in (MACHINES, CAPI):
                for key, _ in store.items(label):
                    _edit(store, label, key, creationTimestamp=f"{now:%Y-%m-%dT%H:%M:%SZ}")
            self._drop_status()
            self.here.management.compact()

        await self.weather.outage(self.here.management, 10 + fault.seconds / 4, restore)

    async def _lose_status(self, _: Fault) -> None:
        self._drop_status()

    def _drop_status(self) -> None:
        store = self.here.management.world.store
        for key, item in store.items(MACHINES):
            store.put(MACHINES, key, {part: value for part, value in item.items() if part != "status"})
        self._after_loss()

    def _after_loss(self) -> None:
        """No controller can keep a hold whose copies are all lost. On a restored loan, a request counts."""
        for desk in self._with_fate(RECLAIMED):
            desk.held = has_hold(self.here.machine(desk.name))
            if desk.wanted_back is None and self.is_requested(desk):
                desk.wanted_back = self.here.clock.monotonic()

    async def _lag(self, fault: Fault) -> None:
        self.here.child.stale = self._without_pods
        await asyncio.sleep(fault.seconds)
        self.here.child.stale = None

    async def _delete_machines(self, _: Fault) -> None:
        for name in self.desks:
            self.here.delete_capi_machine(name)

    async def _pause(self, fault: Fault) -> None:
        self._pauses += 1
        self.here.change_cluster(paused=True)
        await asyncio.sleep(fault.seconds)
        self._pauses -= 1
        self.here.change_cluster(paused=self._pauses > 0)

    async def _hang_next_door(self, fault: Fault) -> None:
        """Add a namespace with more machines than there are workers, in which no creation is answered."""
        server, namespace = self.here.management, f"next-door-{fault.at * 1000:.0f}"
        store, names = server.world.store, [f"box-{number}" for number in range(9)]
        server.create("v1", "namespaces", {"metadata": {"name": namespace}})
        for label, name in ((CLUSTERS, CLUSTER), (SCHEDULES, KILLED), ("secrets", SECRET)):
            item = self.here.get(label, name) or {}
            store.put(
                label, (namespace, name), {**item, "metadata": {**item["metadata"], "namespace": namespace}}
            )
        go_on = asyncio.Event()
        for verb in ("create", DRY_RUN):
            server.faults.add(
                Hold(go_on),
                times=None,
                verb=verb,
                namespace=namespace,
                when=lambda asked: asked.resource != "events",
            )
        for number, name in enumerate(names, 10):
            self._add_machine(namespace, name, number, KILLED)
        await asyncio.sleep(12)
        for name in names:
            if store.get(MACHINES, (namespace, name)):
                store.remove(MACHINES, (namespace, name))
        go_on.set()


def annotations_of(item: Object) -> dict[str, str]:
    return item.get("metadata", {}).get("annotations") or {}


def has_hold(machine: Object) -> bool:
    """Whether status or the annotation records a reclaim."""
    return "state" in (machine.get("status", {}).get("reclaim") or {}) or RECLAIM_HOLD in annotations_of(
        machine
    )


def _edit(store: ObjectStore, label: str, key: tuple[str, str], **metadata: Any) -> None:
    if (item := store.get(label, key)) is not None:
        store.put(label, key, {**item, "metadata": {**item["metadata"], **metadata}})
