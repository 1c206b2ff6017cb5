"""Three desks, what their owners do, and the faults that need more than an API server."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from random import Random
from typing import Any

from fivespot.adapters.apiserver.store import Revision, Store
from fivespot.adapters.kube.client.resources import Object
from fivespot.core.instant import format_instant
from fivespot.core.names import DRAIN, RECLAIM_HOLD, RECLAIM_RELEASE, RECLAIM_REQUESTED, RECLAIM_REQUESTED_AT
from tests.faults.seeded.random_faults import ANY_CODE, Fault, Weather
from tests.faults.seeded.replicas import Deployment
from tests.support import builders
from tests.support.faultyapi.faults import Hold
from tests.support.faultyapi.server import DRY_RUN
from tests.support.site.lab import Lab
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import CAPI, CLUSTER, MACHINES, SCHEDULES, SECRET
from tests.support.site.standins import CLUSTERS

RECLAIMED, KILLED, CLOSED = "reclaimed", "killed", "closed"
"""The desks, named after the way in which their owners get them back."""
TWIN = "twin"
"""A second machine with the host of RECLAIMED."""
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
class Desk:
    """What the owner of a desk expects. Times are those of the monotonic clock.

    Attributes:
        joined: when its last Node appeared.
        wanted_back: since when the owner wants the host; None while it may be lent.
        held: whether the controller has stored a reclaim that is not released.
    """

    name: str
    joined: float = 0.0
    wanted_back: float | None = None
    held: bool = False


class Office:
    """The desks of a site. A pod runs on each Node, and a budget protects it."""

    def __init__(self, here: Lab, deployment: Deployment, chance: Random) -> None:
        self.here, self.deployment, self._chance = here, deployment, chance
        self.desks = {name: Desk(name) for name in (RECLAIMED, KILLED, CLOSED)}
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
        self._pod_labels = {DRAIN: "skip"} if chance.random() < 0.1 else {}
        self._pauses = 0
        self.provider_silent = False
        here.others.drains = True
        here.protect_pods()
        here.child.world.store.listen(self._employ)
        for number, name in enumerate(self.desks):
            here.management.create(_PROVIDERS, "timebasedspotschedules", builders.time_based(name), NAMESPACE)
            here.schedule(active=True, name=name)
            self._add_machine(NAMESPACE, name, number, name)

    def _add_machine(self, namespace: str, name: str, host: int, schedule: str) -> None:
        times = {"gracefulShutdownTimeout": "10s", "nodeDrainTimeout": "5s"}
        body = builders.scheduled_machine(name, schedule=builders.reference(schedule), reclaim={}, **times)
        body["spec"]["infrastructureSpec"]["spec"]["address"] = f"192.0.2.{host}"
        self.here.management.create(body["apiVersion"], "scheduledmachines", body, namespace)

    def _employ(self, change: Revision) -> None:
        if change.resource == "nodes" and change.old is None and (desk := self.desks.get(change.key[1])):
            desk.joined = self.here.clock.monotonic()
            asyncio.get_running_loop().call_soon(self._add_pod, desk, f"{desk.name}-{desk.joined:.0f}")

    def _add_pod(self, desk: Desk, name: str) -> None:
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

    async def _come(self, desk: Desk) -> None:
        here, draining = self.here, self._chance.random() < 0.2
        await asyncio.sleep(self._chance.uniform(6, 22))
        if draining and desk.name != CLOSED:
            here.schedule(active=False, name=desk.name)
            await asyncio.sleep(2)
        if desk.name == CLOSED:
            await self._disturb_provider(desk)
        elif desk.name == RECLAIMED and here.node(RECLAIMED) and self._chance.random() < 0.15:
            self._add_machine(NAMESPACE, TWIN, 0, RECLAIMED)
        self._ask(desk)
        if draining and desk.name != CLOSED:
            here.schedule(active=True, name=desk.name)

    async def _disturb_provider(self, desk: Desk) -> None:
        """In some runs, the provider is down across its announced end, or is unsteady before it."""
        here, draw = self.here, self._chance.random()
        if draw < 0.02:
            found = here.get(SCHEDULES, CLOSED)
            status = found["status"] | {"nextTransitionTime": format_instant(here.clock.now())}
            here.management.world.store.put(SCHEDULES, (NAMESPACE, CLOSED), found | {"status": status})
            self.provider_silent, desk.wanted_back = True, here.clock.monotonic()
            await asyncio.sleep(400)
            self.provider_silent = False
        elif draw < 0.15:
            for active in (False, True):
                here.schedule(active=active, name=CLOSED)
                await asyncio.sleep(1)

    async def retire_twin(self) -> None:
        """Give the twin time to take the host. Then disable it, so that the first machine gets it back."""
        if self.here.get(MACHINES, TWIN):
            await asyncio.sleep(15)
            self.here.edit(TWIN, enabled=False)

    def _ask(self, desk: Desk) -> None:
        here = self.here
        if desk.name == KILLED:
            here.edit(KILLED, killSwitch=True)
        elif desk.name == CLOSED:
            here.schedule(active=False, name=CLOSED)
        elif here.node(RECLAIMED):
            at = format_instant(here.clock.now())
            here.annotate_node(RECLAIMED, **{RECLAIM_REQUESTED: "true", RECLAIM_REQUESTED_AT: at})
        else:
            return
        desk.wanted_back = here.clock.monotonic()

    def release(self) -> None:
        """End the hold of the reclaimed desk."""
        desk, here = self.desks[RECLAIMED], self.here
        desk.wanted_back, desk.held = None, False
        if observed := (here.status(RECLAIMED).get("reclaim") or {}).get("observedAt"):
            found = annotations_of(here.machine(RECLAIMED))
            here.edit(RECLAIMED, annotations={**found, RECLAIM_RELEASE: observed})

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

        await self.weather.outage(server, fault.seconds / 4, restore)

    def _repeat_changes(self, before: Store, store: Store) -> None:
        """Let providers, kubelets, agents and owners write again what a restore has lost."""
        for label in (SCHEDULES, CLUSTERS, "nodes"):
            for key, item in before.items(label):
                if store.get(label, key) != item:
                    store.put(label, key, item)
        for key, pod in store.items("pods"):
            self.here.others.notice(Revision("pods", key, None, pod, 0))
        for key, _ in store.items("nodes"):
            if before.get("nodes", key) is None:
                store.remove("nodes", key)
        if self.desks[KILLED].wanted_back is not None:
            self.here.edit(KILLED, killSwitch=True)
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
            store.put(MACHINES, key, {field: value for field, value in item.items() if field != "status"})
        self._after_loss()

    def _after_loss(self) -> None:
        """No controller can keep a hold of which every copy is lost."""
        self.desks[RECLAIMED].held = has_hold(self.here.machine(RECLAIMED))

    async def _lag(self, fault: Fault) -> None:
        self.here.child.stale = self._without_pods
        await asyncio.sleep(fault.seconds)
        self.here.child.stale = None

    async def _delete_machines(self, _: Fault) -> None:
        for name in self.desks:
            self.here.others.delete(CAPI, (NAMESPACE, name))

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


def _edit(store: Store, label: str, key: tuple[str, str], **metadata: Any) -> None:
    if (item := store.get(label, key)) is not None:
        store.put(label, key, {**item, "metadata": {**item["metadata"], **metadata}})
