"""The desks of a night, what their users can do, and the facts that only those users know."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from random import Random
from typing import Any

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.cli.sandbox.apiserver.store import ObjectStore, Revision
from fivespot.core.names import (
    MACHINE_API_VERSION,
    OVERRIDE,
    RECLAIM_RELEASE,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
)
from tests.faults.seeded.office import annotations_of, random_fault
from tests.faults.seeded.programs import Programs
from tests.faults.seeded.random_faults import Fault, Weather
from tests.faults.seeded.replicas import SingleReplica
from tests.support import builders
from tests.support.site.installer import address_of
from tests.support.site.lab import Lab
from tests.support.site.plain_node import PlainNode
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import CAPI, MACHINES, SCHEDULES
from tests.support.site.standins import CLUSTERS

SHUTDOWN, DRAIN = 90, 60
"""`gracefulShutdownTimeout` and `nodeDrainTimeout` of each desk, in seconds."""
ALL = "*"
"""Matches the name of every machine."""
PLAIN = "plain-"
"""The beginning of the name of each desk with `spec.node`."""
UPSTAIRS = "upstairs"
"""Another namespace, and the beginning of the names in it."""
OUTAGE = "all controllers are down"
_KINDS = (
    *("requests fail",) * 3, "requests hang", "requests are lost", "streams end", "a server is away",
    "history is forgotten", OUTAGE,
)  # fmt: skip
_TIMEOUT = 2400.0
"""Seconds for which a user waits: longer than the limit of each law."""


class Night:
    """One controller, and desks that the mishaps add. A pod runs on each Node.

    Attributes:
        faulty: how many real faults each machine has now, by its name or ALL.
        unreadable: the Secrets for which the controller has no Role.
        reclaimed: the addresses of the hosts that their owners have taken back.
        protected: the desks whose pods a budget protects.
        switched_off: the desks whose hosts are off.
        slowed: the desks whose writes a webhook delays.
        connected: the process that had the Secret of a lent desk when it vanished, by the desk.
        plain: the plain Nodes, by their names.
        given_up: what users have waited for in vain, and what their Nodes have suffered.
    """

    def __init__(self, here: Lab, controller: SingleReplica, chance: Random) -> None:
        self.here, self.controller, self.chance = here, controller, chance
        self.installer = here.others = Programs(here.management, here.children)
        self.weather = Weather((here.management, here.child), {OUTAGE: controller.stay_down})
        self.faulty: Counter[str] = Counter()
        self.unreadable: set[str] = set()
        self.reclaimed: set[str] = set()
        self.protected: set[str] = set()
        self.switched_off: set[str] = set()
        self.slowed: set[str] = set()
        self.connected: dict[str, object] = {}
        self.plain: dict[str, PlainNode] = {}
        self.given_up: list[str] = []
        self._stormy = chance.random() < 0.5
        self._storms: list[asyncio.Task[None]] = []
        here.management.authorizer = self._allows
        here.budget("protected", 0)
        here.child.world.store.listen(self._employ)

    def _allows(self, _: str, asked: RequestInfo) -> bool:
        return asked.resource != "secrets" or asked.name not in self.unreadable

    def _employ(self, change: Revision) -> None:
        if change.resource == "nodes" and change.old is None and not change.key[1].startswith(PLAIN):
            asyncio.get_running_loop().call_soon(self._add_pod, change.key[1])

    def _add_pod(self, node: str) -> None:
        name, store = f"{node}-{self.here.child.world.store.revision}", self.here.child.world.store
        self.here.add_pod(name, node)
        if node in self.protected and (pod := store.get("pods", ("default", name))):
            labelled = pod["metadata"] | {"labels": {"app": "protected"}}
            store.put("pods", ("default", name), pod | {"metadata": labelled})

    # Facts

    def machines(self) -> dict[str, Object]:
        found = self.here.management.world.store.items(MACHINES)
        return {key[1]: item for key, item in found if key[0] == NAMESPACE}

    def has_event(self, name: str, matches: Callable[[Object], bool]) -> bool:
        events = self.here.management.world.store.items("events.events.k8s.io")
        return any(event["regarding"]["name"] == name and matches(event) for _, event in events)

    def answer_for(self, machine: Object) -> Object:
        """Return the status of a machine's schedule; empty without one."""
        return (self.here.get(SCHEDULES, machine["spec"]["schedule"]["name"]) or {}).get("status") or {}

    def is_killed(self, address: str) -> bool:
        """Whether the kill switch of any machine with this host is on."""
        return any(m["spec"].get("killSwitch") and address_of(m) == address for m in self.machines().values())

    def owner_waits(self, machine: Object) -> bool:
        return address_of(machine) in self.reclaimed or self.is_killed(address_of(machine))

    def is_wanted(self, machine: Object) -> bool:
        spec, off = machine["spec"], annotations_of(machine).get(OVERRIDE, "").startswith("off")
        barred = off or self.owner_waits(machine) or "deletionTimestamp" in machine["metadata"]
        return bool(self.answer_for(machine).get("active") and spec.get("enabled", True) and not barred)

    def may_be_lent(self, machine: Object) -> bool:
        """Whether a loan may begin. One that has begun outlasts the announced end of its answer."""
        end = self.answer_for(machine).get("nextTransitionTime")
        return self.is_wanted(machine) and not (end and end < self._now())

    def is_in_reach(self, name: str, machine: Object) -> bool:
        """Whether the controller can and may take a host back."""
        kept = name in self.connected and self.connected[name] is self.controller.metrics
        return (kept or not self.is_cut_off(machine)) and (
            name not in self.plain or self.plain[name].consents
        )

    def is_cut_off(self, machine: Object) -> bool:
        """Whether the controller lacks the Cluster of a machine, its Secret, or the right to read that."""
        spec = machine["spec"]
        secret = spec.get("kubeconfigSecretRef", {}).get("name")
        if "node" in spec:
            return bool(secret) and not self.here.get("secrets", secret)
        secret = secret or f"{spec['clusterName']}-kubeconfig"
        there = self.here.get(CLUSTERS, spec["clusterName"]) and self.here.get("secrets", secret)
        return not there or secret in self.unreadable

    def has_joined(self, name: str) -> bool:
        if name in self.plain:
            return self.plain[name].is_open
        capi = self.here.get(CAPI, name)
        return bool(capi and capi["spec"].get("providerID") and "deletionTimestamp" not in capi["metadata"])

    def is_back(self, name: str) -> bool:
        """Whether the owner has the host."""
        return self.plain[name].is_at(wanted=False) if name in self.plain else not self.here.made(name)

    def cluster_of(self, name: str) -> Lab:
        """Return the site, with the cluster of this desk as its `child`."""
        return self.plain[name].cluster if name in self.plain else self.here

    def pods_on(self, node: str) -> list[Object]:
        pods = self.cluster_of(node).child.world.store.items("pods")
        return [pod for _, pod in pods if pod["spec"]["nodeName"] == node]

    @contextmanager
    def fault_of(self, name: str) -> Iterator[None]:
        """Record that a machine has a real fault during the block."""
        self.faulty[name] += 1
        yield
        self.faulty[name] -= 1

    # Users

    async def suffer(self, mishap: Callable[[Night, str], Awaitable[None]], prefix: str = "") -> None:
        """Let a mishap happen to a desk that has its name."""
        with suppress(TimeoutError):
            await mishap(self, prefix + mishap.__name__.replace("_", "-"))

    def register(self, name: str, *, own: bool = True, **state: Any) -> PlainNode:
        """Add a plain Node. If it may be in the `own` cluster, it often is."""
        own = own and self.chance.random() < 0.7
        node = self.plain[name] = PlainNode(self.here, name, own=own, **state)
        node.report = self.given_up.append
        node.pod_labels = {"app": "protected"} if name in self.protected else {}
        node.cluster.budget("protected", 0)
        return node

    def add(
        self,
        name: str,
        *,
        active: bool = True,
        host: str = "",
        annotations: Object | None = None,
        **spec: Any,
    ) -> None:
        """Create a machine with a schedule of its own. `host` names the desk whose address it has."""
        create, body = self.here.management.create, builders.time_based(name)
        if not self.here.get(SCHEDULES, name):
            create(body["apiVersion"], "timebasedspotschedules", body, NAMESPACE)
        self.answer(name, active=active)
        times = {"gracefulShutdownTimeout": f"{SHUTDOWN}s", "nodeDrainTimeout": f"{DRAIN}s"}
        spec = {"schedule": builders.reference(name), **times, **spec}
        if name.startswith(PLAIN):
            node = self.plain.get(host or name) or self.register(name, own="kubeconfigSecretRef" not in spec)
            node.add_machine(name, **spec)
            return
        body = builders.scheduled_machine(name, **spec)
        body["spec"]["infrastructureSpec"]["spec"]["address"] = f"{host or name}.invalid"
        body["metadata"]["annotations"] = annotations or {}
        create(MACHINE_API_VERSION, "scheduledmachines", body, NAMESPACE)

    async def lend(self, name: str, **spec: Any) -> None:
        """Create a machine, and wait until its Node works."""
        self.add(name, **spec)
        await self.until(f"{name} joins", lambda: self.here.phase(name) == "Active")
        await self.pause(5, 20)

    def answer(self, name: str, *, active: bool, lasts: float = 0) -> None:
        """Publish the answer of a machine's schedule, as its provider does, and for how many seconds."""
        found = self.here.get(SCHEDULES, name) or {}
        status = {"active": active, "observedGeneration": 1, "lastTransitionTime": self._now()}
        status |= (
            {"nextTransitionTime": self.here.management.world.time_text_after(int(lasts))} if lasts else {}
        )
        fields = {"f:status": {f"f:{field}": {} for field in status}}
        self._put(self.here.management.world.store, SCHEDULES, found | {"status": status}, fields)

    def edit(self, name: str, **spec: Any) -> None:
        found = self.here.machine(name)
        meta = found["metadata"] | {"generation": found["metadata"]["generation"] + 1}
        edited = found | {"metadata": meta, "spec": found["spec"] | spec}
        fields = {"f:spec": {f"f:{field}": {} for field in spec}}
        self._put(self.here.management.world.store, MACHINES, edited, fields)

    def override(self, name: str, value: str) -> None:
        self.annotate(name, {OVERRIDE: value})

    def annotate(self, name: str, more: dict[str, str]) -> None:
        self._annotate(self.here.management.world.store, MACHINES, self.here.machine(name), more)

    def release(self, name: str) -> None:
        self.reclaimed.discard(address_of(self.here.machine(name)))
        self.annotate(name, {RECLAIM_RELEASE: self.here.status(name)["reclaim"]["observedAt"]})

    def strip(self, name: str, key: str) -> None:
        """Remove the taint with this key from a Node."""
        left = [each for each in self.here.node(name)["spec"].get("taints") or () if each["key"] != key]
        if name in self.plain:
            self.plain[name].change(taints=left)
        else:
            self.here.change_node(name, taints=left)

    def reclaim(self, name: str) -> None:
        """Request a reclaim, from a host whose clock may be wrong."""
        at = self.here.child.world.time_text_after(self.chance.choice((0, 0, 3600)))
        self.reclaimed.add(address_of(self.here.machine(name)))
        request = {RECLAIM_REQUESTED: "true", RECLAIM_REQUESTED_AT: at}
        self._annotate(self.cluster_of(name).child.world.store, "nodes", self.here.node(name), request)

    def _annotate(self, store: ObjectStore, label: str, item: Object, more: dict[str, str]) -> None:
        meta = item["metadata"] | {"annotations": annotations_of(item) | more}
        fields = {"f:metadata": {"f:annotations": {f"f:{key}": {} for key in more}}}
        self._put(store, label, item | {"metadata": meta}, fields)

    def _put(self, store: ObjectStore, label: str, item: Object, fields: Object) -> None:
        """Store a user's change with its entry in `managedFields`, as a real API server does."""
        meta = item["metadata"]
        entry = {"manager": "user", "operation": "Update", "apiVersion": item["apiVersion"]}
        entry |= {"time": self._now(), "fieldsType": "FieldsV1", "fieldsV1": fields}
        others = [each for each in meta.get("managedFields", ()) if each["manager"] != "user"]
        key = meta.get("namespace", ""), meta["name"]
        store.put(label, key, item | {"metadata": meta | {"managedFields": [*others, entry]}})

    def _now(self) -> str:
        return self.here.management.world.now()

    async def until(self, what: str, condition: Callable[[], object]) -> None:
        """Wait for a condition. If it never holds, record that, and raise TimeoutError."""
        with suppress(TimeoutError):
            async with asyncio.timeout(_TIMEOUT):
                await self.here.until(lambda: bool(condition()))
                return
        self.given_up.append(what)
        raise TimeoutError(what)

    def want_back(self, name: str, way: str) -> None:
        """Ask for a host in one of six ways."""
        {
            "reclaim": lambda: self.reclaim(name),
            "kill switch": lambda: self.edit(name, killSwitch=True),
            "schedule": lambda: self.answer(name, active=False),
            "enabled": lambda: self.edit(name, enabled=False),
            "override": lambda: self.override(name, "off"),
            "deletion": lambda: self.here.delete_machine(name),
        }[way]()

    async def pause(self, least: float, most: float) -> None:
        """Let a random time pass. In a stormy night, a random fault may begin around its end."""
        seconds = self.chance.uniform(least, most)
        if self._stormy and self.chance.random() < 0.4:
            fault = replace(
                random_fault(self.chance),
                kind=self.chance.choice(_KINDS),
                at=max(0, seconds + self.chance.uniform(-5, 5)),
                seconds=self.chance.uniform(2, 30),
            )
            self._storms.append(asyncio.ensure_future(self.weather.run([fault])))
        await asyncio.sleep(seconds)

    async def outage(self, seconds: float) -> None:
        """Stop the controller for some seconds, and return at once."""
        fault = Fault(
            at=0, kind=OUTAGE, cluster=0, verb=None, code=0, done=False, times=None, seconds=seconds
        )
        self._storms.append(asyncio.ensure_future(self.weather.run([fault])))
        await asyncio.sleep(1)

    async def requests_within(self, seconds: float) -> list[str]:
        """Let some time pass, and return the controller's requests in it, other than watches and probes."""
        servers = (self.here.management, self.here.child)
        before = [len(server.audit) for server in servers]
        await asyncio.sleep(seconds)
        new = (entry for server, count in zip(servers, before, strict=True) for entry in server.audit[count:])
        return [
            f"{it.asked.verb} {it.asked.resource}" for it in new if it.asked.verb != "watch" and not it.probe
        ]

    async def until_calm(self) -> None:
        await asyncio.gather(*self._storms)
