"""A controller with two fake servers and a clock, all in this process. Other programs are simulated."""

import asyncio
from base64 import b64encode
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core.names import SYSTEM_NAMESPACE
from fivespot.core.times.instant import format_instant
from tests.support import builders
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.site.scenario import DESK, NAMESPACE, HandClock, gateway_to, install
from tests.support.site.standins import BOOTSTRAPS, CAPI, CLUSTER, HOSTS, MACHINES, Others
from tests.support.site.way import CHOSEN, Way

__all__ = [
    "BOOTSTRAPS",
    "CAPI",
    "CLUSTER",
    "HOSTS",
    "MACHINES",
    "SCHEDULES",
    "SECRET",
    "Site",
    "running",
    "site",
]

SECRET = "grid-kubeconfig"
SCHEDULES = "timebasedspotschedules.spotschedules.5spot.finos.org"


@dataclass
class Site:
    """The clusters, their controller, and all changes so far.

    Attributes:
        changes: the changes of objects in both clusters, in order.
        children: the child clusters by the names of their Clusters; `child` is the first.
        others: Cluster API, kubelets and the garbage collector. They act without delay.
        way: how the machines of `add_machine` lend their hosts.
        broken: the violations of invariants. Each begins with the invariant's name and a colon.
    """

    management: FakeApi
    child: FakeApi
    gateway: Gateway
    clock: HandClock
    controller: MachineController
    changes: list[Revision] = field(default_factory=list)
    children: dict[str, FakeApi] = field(init=False)
    others: Others = field(init=False)
    way: Way = field(init=False)
    broken: list[str] = field(default_factory=list)
    news: asyncio.Event = field(default_factory=asyncio.Event)

    def __post_init__(self) -> None:
        self.children = {CLUSTER: self.child}
        self.others = Others(self.management, self.children, delays=False, annotates=True)

    def happened(self, change: Revision) -> None:
        """Record a change, and simulate the reaction of other programs in the next turn of the event loop."""
        self.changes.append(change)
        self.news.set()
        asyncio.get_running_loop().call_soon(self.others.notice, change)

    def schedule(self, *, active: bool, name: str = "nights", until: datetime | None = None) -> None:
        """Set the answer that the schedule publishes, and its announced end."""
        store, key = self.management.world.store, (NAMESPACE, name)
        found = store.get(SCHEDULES, key)
        assert found is not None
        status = {"active": active, "observedGeneration": found["metadata"]["generation"]}
        status |= {"nextTransitionTime": format_instant(until)} if until else {}
        store.put(SCHEDULES, key, {**found, "status": status})

    def add_machine(self, name: str = DESK, *, host: str = "", **spec: Any) -> None:
        """Create a machine. By default it has a host of its own."""
        self.way.add_machine(name, host or name, **spec)

    def add_agent_namespace(self) -> None:
        """Create the namespace for the agents' ConfigMaps in the child cluster, unless it exists."""
        if self.child.world.namespace(SYSTEM_NAMESPACE) is None:
            self.child.create("v1", "namespaces", _named(SYSTEM_NAMESPACE))

    def edit(self, name: str = DESK, **spec: Any) -> None:
        """Change fields of a machine's spec, as a valid request would."""
        found = self.machine(name)
        metadata = {**found["metadata"], "generation": found["metadata"]["generation"] + 1}
        edited = {**found, "metadata": metadata, "spec": {**found["spec"], **spec}}
        self.management.world.store.put(MACHINES, (NAMESPACE, name), edited)

    def claim_in_status(self, name: str = DESK, **fields: Any) -> None:
        """Write fields of a machine's status, as a user with this right could."""
        found = self.machine(name)
        status = {**found["status"], **fields}
        self.management.world.store.put(MACHINES, (NAMESPACE, name), {**found, "status": status})

    def set_provider_id(self, name: str = DESK) -> None:
        """Give a Machine its provider id: its infrastructure is ready, but its host has not joined."""
        store, key = self.management.world.store, (NAMESPACE, name)
        found = store.get(CAPI, key)
        assert found is not None
        store.put(CAPI, key, {**found, "spec": {**found["spec"], "providerID": f"x://{name}"}})

    def annotate_node(self, name: str = DESK, **annotations: str) -> None:
        """Add annotations to a Node."""
        store, key = self.child.world.store, ("", name)
        node = store.get("nodes", key)
        assert node is not None
        found = {**(node["metadata"].get("annotations") or {}), **annotations}
        store.put("nodes", key, {**node, "metadata": {**node["metadata"], "annotations": found}})

    def add_pod(
        self,
        name: str,
        node: str = DESK,
        owner: str = "",
        kind: str = "ReplicaSet",
        claim: str = "",
        **metadata: Any,
    ) -> None:
        """Create a running pod on a Node. `owner` names its controller, and `claim` its volume claim."""
        entry = {"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": owner, "controller": True}
        if kind == "DaemonSet":
            entry["uid"] = self.daemon_set(owner)
        meta = {"name": name, "ownerReferences": [entry] if owner else [], **metadata}
        spec: Object = {"nodeName": node, "containers": [{"name": "c", "image": "i"}]}
        if claim:
            spec["volumes"] = [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}]
        made = self.child.create("v1", "pods", {"metadata": meta, "spec": spec}, "default")
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        self.child.world.store.put("pods", ("default", name), {**made, "status": status})

    def daemon_set(self, name: str) -> str:
        """Create a DaemonSet unless it exists, and return its uid."""
        found = self.child.world.store.get("daemonsets.apps", ("default", name))
        found = found or self.child.create("apps/v1", "daemonsets", {"metadata": {"name": name}}, "default")
        return found["metadata"]["uid"]

    def attach_volume(self, name: str, node: str = DESK, *, listed: bool = True) -> None:
        """Attach the volume of a claim to a Node. Its status lists it (`listed`) until detaching begins."""
        csi, claim = {"driver": "disk", "volumeHandle": name}, {"namespace": "default", "name": name}
        volume = {"metadata": {"name": name}, "spec": {"csi": csi, "claimRef": claim}}
        self.child.create("v1", "persistentvolumes", volume)
        spec = {"nodeName": node, "attacher": "disk", "source": {"persistentVolumeName": name}}
        body = {"metadata": {"name": name}, "spec": spec}
        made = self.child.create("storage.k8s.io/v1", "volumeattachments", body)
        store = self.child.world.store
        store.put("volumeattachments.storage.k8s.io", ("", name), {**made, "status": {"attached": True}})
        found = store.get("nodes", ("", node))
        if found is None or not listed:
            return
        volumes = found["status"].get("volumesAttached") or []
        volumes = [*volumes, {"name": f"kubernetes.io/csi/disk^{name}", "devicePath": ""}]
        store.put("nodes", ("", node), {**found, "status": {**found["status"], "volumesAttached": volumes}})

    def protect_pods(self) -> None:
        """Create a budget that allows no eviction in the namespace."""
        spec = {"minAvailable": 1, "selector": {}}
        body = {"metadata": {"name": "all"}, "spec": spec}
        made = self.child.create("policy/v1", "poddisruptionbudgets", body, "default")
        status = {"disruptionsAllowed": 0, "currentHealthy": 1, "desiredHealthy": 1}
        status |= {"observedGeneration": made["metadata"]["generation"]}
        self.child.world.store.put(
            "poddisruptionbudgets.policy", ("default", "all"), {**made, "status": status}
        )

    def give_kubeconfig(self, text: str | None = None, name: str = SECRET) -> None:
        """Write a kubeconfig into the Secret, by default that of the child cluster."""
        encoded = b64encode((self.child.kubeconfig() if text is None else text).encode()).decode()
        store, key = self.management.world.store, (NAMESPACE, name)
        if (found := store.get("secrets", key)) is None:
            body = {"metadata": {"name": name}, "data": {"value": encoded}}
            self.management.create("v1", "secrets", body, NAMESPACE)
        else:
            store.put("secrets", key, {**found, "data": {"value": encoded}})

    def machine(self, name: str = DESK) -> Object:
        found = self.management.world.store.get(MACHINES, (NAMESPACE, name))
        assert found is not None
        return found

    def phase(self, name: str = DESK) -> str:
        return str((self.machine(name).get("status") or {}).get("phase") or "")

    def condition(self, of_type: str, name: str = DESK) -> Object:
        conditions = (self.machine(name).get("status") or {}).get("conditions") or []
        return next((entry for entry in conditions if entry["type"] == of_type), {})

    def phases(self, name: str = DESK) -> list[str]:
        """Return the phases of a machine so far, in order."""
        found = [
            (change.new.get("status") or {}).get("phase")
            for change in self.changes
            if change.resource == MACHINES and change.key[1] == name and change.new
        ]
        return [
            str(phase)
            for before, phase in zip([None, *found], found, strict=False)
            if phase and phase != before
        ]

    def there(self, label: str) -> list[str]:
        """Return the names of the objects of a kind in both clusters."""
        servers = (self.management, self.child)
        return [key[1] for server in servers for key, _ in server.world.store.items(label)]

    def created(self, label: str) -> int:
        return sum(change.resource == label and change.old is None for change in self.changes)

    async def until(self, condition: Callable[[], bool]) -> None:
        """Advance the clock until a change makes the condition true."""
        async with self.clock.passing(0.5):
            while not condition():
                self.news.clear()
                await self.news.wait()

    async def until_phase(self, *phases: str, name: str = DESK) -> None:
        await self.until(lambda: self.phase(name) in phases)

    async def rest(self, seconds: float = 60.0) -> None:
        """Let `seconds` pass on the clock."""
        end = self.clock.monotonic() + seconds
        async with self.clock.passing(max(0.25, seconds / 150)):
            await self.clock.sleep_until(end)


@asynccontextmanager
async def site[AnySite: Site](
    *,
    active: bool = True,
    kubeconfig: bool = True,
    start: bool = True,
    metrics: Metrics | None = None,
    clock: HandClock | None = None,
    kind: type[AnySite] = Site,
) -> AsyncIterator[AnySite]:
    """Run a controller for a management cluster, a child cluster and a schedule. There are no machines yet.

    Raises:
        BaseExceptionGroup: the controller has ended by itself.
        AssertionError: the test has not said for which ways of lending it runs.
    """
    way = CHOSEN.get()
    assert way, 'take the fixture `way`, or say why one way is enough: @pytest.mark.one_way("the reason")'
    clock = clock or HandClock()
    async with AsyncExitStack() as stack:
        management = await stack.enter_async_context(fake_api(now=clock.now))
        child = await stack.enter_async_context(fake_api(tls=True, now=clock.now))
        gateway = await stack.enter_async_context(gateway_to(management))
        install(management)
        management.create("cluster.x-k8s.io/v1beta2", "clusters", _named(CLUSTER, spec={}), NAMESPACE)
        group = "spotschedules.5spot.finos.org/v1alpha1"
        management.create(group, "timebasedspotschedules", builders.time_based(), NAMESPACE)
        # A resync would hide a lost wake-up from the tests.
        controller = MachineController(gateway, clock, allow_local_child=True, metrics=metrics, resync=None)
        here = kind(management, child, gateway, clock, controller)
        here.way = way(here)
        stack.callback(here.others.close)
        here.schedule(active=active)
        if kubeconfig:
            here.give_kubeconfig()
        for server in (management, child):
            stack.callback(server.world.store.listen(here.happened))
        if start:
            await stack.enter_async_context(running(here))
        yield here


@asynccontextmanager
async def running(here: Site) -> AsyncIterator[None]:
    """Run the controller during the block."""
    working = asyncio.ensure_future(here.controller.run(no_election))
    try:
        yield
    finally:
        ended = working.done()
        working.cancel()
        results = await asyncio.gather(working, return_exceptions=True)
        assert not ended, results


def _named(name: str, **more: Any) -> Object:
    return {"metadata": {"name": name}, **more}
