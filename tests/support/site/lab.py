"""A site whose controller may crash at any request and restart without memory, and its invariants."""

import asyncio
import functools
import inspect
import re
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from datetime import datetime
from itertools import pairwise
from typing import Any, NamedTuple

from fivespot.adapters.kube.client.errors import LeadershipLost
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.manager import Election, Process, lead
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.cli.sandbox.apiserver.deleting import delete
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.cli.sandbox.apiserver.store import Key, Revision
from fivespot.cli.sandbox.apiserver.world import ApiTarget
from fivespot.core.names import CAPI_DRAIN_LABEL, CLOSED_TAINT, FINALIZER, MACHINE_LABEL, SYSTEM_NAMESPACE
from tests.support.faultyapi import FakeApi
from tests.support.faultyapi.faults import Cut
from tests.support.faultyapi.server import WRITES
from tests.support.heartbeats import heartbeat
from tests.support.site.scenario import DESK, NAMESPACE, gateway_to
from tests.support.site.site import CAPI, CLUSTER, HOSTS, MACHINES, Site, site
from tests.support.site.standins import CLUSTERS, MADE, Others
from tests.support.site.virtual_time import VirtualClock, run_virtually

LEASE = "5spot-leader"
DOWN_FOR = 2.0
"""Seconds between the end of a controller and the start of the next."""
WHILE = 30
REST = 45.0
RESTING = ("Inactive", "Disabled", "Terminated")
"""Phases in which none of the machine's objects may exist."""


@dataclass(kw_only=True)
class Death:
    """When a controller crashes: at which request, and whether the server still carries that request out."""

    call: int
    done: bool


class Call(NamedTuple):
    """A request to either server, with the number of changes before it and its time in seconds."""

    asked: RequestInfo
    changes: int
    at: int


@dataclass
class Lab(Site):
    """A site on a virtual clock, in which Cluster API, kubelets and the garbage collector take their time.

    Attributes:
        calls: all requests to either server, in order.
        begins: the number of requests before the part that the story is about.
        lives: the number of controllers that have been started.
        dead: whether no controller is running now.
        elected: whether each controller must win an election before it acts.
        strangers: objects that do not belong to us, by resource and key, with the version that they must
            keep.
        vanishing: Machines that a story removes itself. They need no reason in the status.
    """

    calls: list[Call] = field(default_factory=list)
    begins: int = 0
    lives: int = 0
    dead: bool = False
    elected: bool = False
    timing: Timing = field(default_factory=Timing)
    strangers: dict[tuple[str, Key], str] = field(default_factory=dict)
    vanishing: set[str] = field(default_factory=set)
    _seen: set[str] = field(default_factory=set)
    _working: asyncio.Task[None] | None = None
    _stack: AsyncExitStack = field(init=False)

    def __post_init__(self) -> None:
        self.children = {CLUSTER: self.child}
        self.others = Others(self.management, self.children)

    def happened(self, change: Revision) -> None:
        self._look(change)
        super().happened(change)

    # The life cycle of the controller

    async def start_controller(self) -> None:
        """Start a controller without memory of an earlier one."""
        self.lives += 1
        if self.lives > 1:
            self.gateway = await self._stack.enter_async_context(gateway_to(self.management))
            self.controller = MachineController(self.gateway, self.clock, allow_local_child=True, resync=None)
        process = Process(self.gateway, asyncio.Event(), Metrics(), self.clock)
        election = Election(enabled=self.elected, name=None, namespace=SYSTEM_NAMESPACE, timing=self.timing)
        self._working = asyncio.ensure_future(
            lead(process, [self.controller], election=election, default_name=LEASE)
        )

    @asynccontextmanager
    async def restarted(self) -> AsyncIterator[None]:
        """Start a new controller whenever one ends because it lost its lease, as a Deployment does."""

        async def keep() -> None:
            while True:
                await self.start_controller()
                assert self._working is not None
                try:
                    await self._working
                except* LeadershipLost:
                    await self.gateway.close()
                await asyncio.sleep(DOWN_FOR)

        keeping = asyncio.ensure_future(keep())
        try:
            yield
        finally:
            ended = keeping.done()
            keeping.cancel()
            await asyncio.gather(keeping, return_exceptions=True)
            await self.gateway.close()
        assert not ended, f"the controller has ended by itself: {keeping.exception()}"

    async def kill_controller(self) -> None:
        """End the controller as if it was killed: its last requests do not arrive."""
        assert self._working is not None
        deaf = [server.faults.add(Cut(), times=None) for server in (self.management, self.child)]
        self._working.cancel()
        await asyncio.gather(self._working, return_exceptions=True)
        await self.gateway.close()
        for rule in deaf:
            rule.remove()

    async def end(self) -> None:
        """End the last controller. It must not have ended by itself."""
        assert self._working is not None
        ended = self._working.done()
        await self.kill_controller()
        assert not ended, "the controller has ended by itself"

    @asynccontextmanager
    async def counted(self, death: Death | None = None) -> AsyncIterator[None]:
        """Count the requests. With `death`, the controller crashes at one of them.

        DOWN_FOR seconds later, a new controller starts.
        """
        doomed = asyncio.Event()

        def is_the_one(asked: RequestInfo) -> bool:
            self.calls.append(Call(asked, len(self.changes), round(self.clock.monotonic())))
            if death is None or len(self.calls) != death.call:
                return False
            # `replace` runs after the server has carried out the request, and before the answer arrives.
            doomed.set()
            return True

        async def replace() -> None:
            await doomed.wait()
            self.dead = True
            await self.kill_controller()
            await asyncio.sleep(DOWN_FOR)
            await self.start_controller()
            self.dead = False

        effect = Cut(after=death is not None and death.done)
        for server in (self.management, self.child):
            server.faults.add(effect, times=None, when=is_the_one)
        replacing = asyncio.ensure_future(replace())
        try:
            yield
        finally:
            replacing.cancel()
            await asyncio.gather(replacing, return_exceptions=True)

    # Actions and queries of stories

    def begin(self) -> None:
        """Start the part that the story is about: crashes are only tested from here on."""
        self.begins = len(self.calls)

    async def until(self, condition: Callable[[], bool]) -> None:
        while not condition():
            self.news.clear()
            await self.news.wait()

    async def rest(self, seconds: float = REST) -> None:
        await asyncio.sleep(seconds)

    def edit(self, name: str = DESK, *, annotations: Object | None = None, **spec: Any) -> None:
        """Change the spec or the annotations of a machine, as its owner would."""
        found = self.machine(name)
        metadata = dict(found["metadata"])
        if annotations is not None:
            metadata["annotations"] = annotations
        if spec:
            metadata["generation"] += 1
        body = {**found, "metadata": metadata, "spec": {**found["spec"], **spec}}
        self.management.world.store.put(MACHINES, (NAMESPACE, name), body)

    def delete_machine(self, name: str = DESK, **options: str) -> None:
        self._delete("5spot.finos.org", "v1beta1", "scheduledmachines", name, options)

    def delete_capi_machine(self, name: str = DESK) -> None:
        """Delete a Machine as a user does. Its successor again needs a reason in the status."""
        self.vanishing.add(name)
        self.others.delete(CAPI, (NAMESPACE, name))
        self.vanishing.remove(name)

    def _delete(self, group: str, version: str, plural: str, name: str, options: Object) -> None:
        kind = self.management.world.kinds.find(group, version, plural)
        assert kind is not None
        target = ApiTarget(kind=kind, version=version, namespace=NAMESPACE, name=name)
        delete(self.management.world, target, options)

    def delete_kind(self, label: str) -> None:
        """Delete a CustomResourceDefinition with all its objects."""
        kind = self.management.world.kinds.find("apiextensions.k8s.io", "v1", "customresourcedefinitions")
        assert kind is not None
        delete(self.management.world, ApiTarget(kind=kind, version="v1", name=label), {})

    def hold_cluster(self) -> None:
        """Mark the Cluster as being deleted, while Cluster API waits for its Machines."""
        store, key = self.management.world.store, (NAMESPACE, CLUSTER)
        found = store.get(CLUSTERS, key)
        assert found is not None
        meta = {**found["metadata"], "finalizers": ["cluster"], "deletionTimestamp": "2026-03-02T12:00:00Z"}
        store.put(CLUSTERS, key, {**found, "metadata": meta})

    def fail(self, name: str = DESK) -> None:
        """Let the Machine fail permanently. Only a deprecated field of its status shows that."""
        store, key = self.management.world.store, (NAMESPACE, name)
        found = store.get(CAPI, key)
        assert found is not None
        failed = {"deprecated": {"v1beta1": {"failureReason": "CreateError"}}}
        store.put(CAPI, key, {**found, "status": {**(found.get("status") or {}), **failed}})

    def node_is_silent(self, name: str = DESK) -> None:
        """Set the Ready condition to Unknown, as if the kubelet sent no more heartbeats."""
        self.others.asleep.add(name)
        self._set_ready(name, "Unknown")

    def node_is_not_ready(self, name: str = DESK) -> None:
        """Set the Ready condition to False, as if the container runtime hung."""
        self._set_ready(name, "False")

    def node_wakes(self, name: str = DESK) -> None:
        self._set_ready(name, "True")
        self.others.wake(name)

    def _set_ready(self, name: str, status: str) -> None:
        found = self.node(name)
        conditions = [{"type": "Ready", "status": status, "lastTransitionTime": self.child.world.now()}]
        body = {**found, "status": {**found["status"], "conditions": conditions}}
        self.child.world.store.put("nodes", ("", name), body)

    def meddle(self, **spec: Any) -> None:
        """Change the machine just before the next update of its status arrives."""

        def now(asked: RequestInfo) -> bool:
            rules[0].remove()
            self.edit(**spec)
            return False

        wanted = {"verb": "patch", "resource": MACHINES, "subresource": "status"}
        rules = [self.management.faults.add(Cut(), times=None, when=now, **wanted)]

    def made(self, name: str = DESK) -> list[str]:
        """Return the resources of which a machine has an object."""
        return [label for label in MADE if self.get(label, name) is not None]

    def shutdown(self, name: str = DESK) -> Object:
        return self.status(name).get("shutdown") or {}

    def change_cluster(self, **spec: Any) -> None:
        store, key = self.management.world.store, (NAMESPACE, CLUSTER)
        found = store.get(CLUSTERS, key)
        assert found is not None
        meta = {**found["metadata"], "generation": found["metadata"]["generation"] + 1}
        store.put(CLUSTERS, key, {**found, "metadata": meta, "spec": {**found["spec"], **spec}})

    def change_node(self, name: str = DESK, *, annotations: Object | None = None, **spec: Any) -> None:
        store = self.child.world.store
        found = store.get("nodes", ("", name))
        assert found is not None
        merged = {**(found["metadata"].get("annotations") or {}), **(annotations or {})}
        meta = {**found["metadata"], "annotations": merged}
        store.put("nodes", ("", name), {**found, "metadata": meta, "spec": {**found["spec"], **spec}})

    async def until_lent(self, program: str, *words: str, name: str = DESK) -> None:
        """Wait until a machine that lists `program` is Active. Its agent confirms the list once."""
        await self.until(lambda: bool(self.condition("AgentReady", name)))
        self.change_node(name, annotations=heartbeat(program, self.clock.now(), *words))
        await self.until_phase("Active", name=name)

    def node(self, name: str = DESK) -> Object:
        found = (child.world.store.get("nodes", ("", name)) for child in self.children.values())
        return next(filter(None, found), {})

    def takes_pods(self, name: str = DESK) -> bool:
        """Whether the Node has neither a cordon nor the taint `closed`."""
        spec = self.node(name)["spec"]
        return not spec.get("unschedulable") and all(
            it["key"] != CLOSED_TAINT for it in spec.get("taints") or ()
        )

    def pod(self, name: str, *, owner: str = "", annotations: Object | None = None, grace: int = 30) -> None:
        """Create a running pod on the Node. Its label `app` is the part of the name before the hyphen."""
        uid = self.daemon_set("x") if owner == "DaemonSet" else "u"
        owners = [{"apiVersion": "apps/v1", "kind": owner, "name": "x", "uid": uid, "controller": True}]
        meta = {
            "name": name,
            "labels": {"app": name.partition("-")[0]},
            "annotations": annotations or {},
            **({"ownerReferences": owners} if owner else {}),
        }
        spec = {
            "nodeName": DESK,
            "containers": [{"name": "c", "image": "i"}],
            "terminationGracePeriodSeconds": grace,
        }
        made = self.child.create("v1", "pods", {"metadata": meta, "spec": spec}, "default")
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        self.child.world.store.put("pods", ("default", name), {**made, "status": status})

    def budget(self, app: str, allowed: int) -> None:
        """Create a budget for the pods of an app, or change how many evictions it allows."""
        label, key, store = "poddisruptionbudgets.policy", ("default", app), self.child.world.store
        found = store.get(label, key)
        if found is None:
            spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": app}}}
            found = self.child.create(
                "policy/v1", "poddisruptionbudgets", {"metadata": {"name": app}, "spec": spec}, "default"
            )
        status = {"disruptionsAllowed": allowed, "currentHealthy": 1, "desiredHealthy": 1}
        status |= {"observedGeneration": found["metadata"]["generation"]}
        store.put(label, key, {**found, "status": status})

    def leave_alone(self, label: str, item: Object) -> None:
        """Report any change of this object: it does not belong to us."""
        meta = item["metadata"]
        self.strangers[label, (meta.get("namespace", ""), meta["name"])] = meta["resourceVersion"]

    def get(self, label: str, name: str = DESK) -> Object | None:
        return self.management.world.store.get(label, (NAMESPACE, name))

    def status(self, name: str = DESK) -> Object:
        return self.machine(name).get("status") or {}

    def evicted(self) -> list[str]:
        """Return the names of the evicted pods, one for each successful eviction."""
        done = (entry for entry in self.child.writes if entry.asked.subresource == "eviction" and entry.done)
        return sorted(entry.asked.name for entry in done)

    # Invariants, checked at every change

    def _look(self, change: Revision) -> None:
        old, new = change.old or {}, change.new or {}
        if new:
            self._seen.add(new["metadata"]["uid"])
        if (change.resource, change.key) in self.strangers:
            self._wrong("strangers stay", f"a stranger's object was changed: {change}")
        if change.resource in MADE and not old:
            self._look_at_creation(change.resource, new)
        if change.resource == CAPI and old and not _going(old) and (not new or _going(new)):
            self._look_at_deletion(old)
        if change.resource == MACHINES:
            self._look_at_machine(old, new)
        if change.resource == "pods" and old and not _going(old) and (not new or _going(new)):
            self._look_at_ended_pod(change.key, old)

    def _wrong(self, invariant: str, what: str) -> None:
        self.broken.append(f"{invariant}: {what}, after {len(self.calls)} calls")

    def _owner(self, item: Object) -> Object | None:
        name = (item["metadata"].get("labels") or {}).get(MACHINE_LABEL, "")
        return self.management.world.store.get(MACHINES, (item["metadata"].get("namespace", ""), name))

    def _look_at_creation(self, label: str, item: Object) -> None:
        """The owner must have its finalizer before anything is created for it."""
        owner = self._owner(item)
        if owner is not None and FINALIZER not in (owner["metadata"].get("finalizers") or []):
            self._wrong("finalizer first", f"{label} was created before the finalizer was there")

    def _look_at_deletion(self, capi: Object) -> None:
        """Only a reason in the status, or a kill switch of its host, may delete a Machine.

        Its pods have ended by then, or the time of the drain is up.
        """
        owner = self._owner(capi)
        if owner is None or capi["metadata"]["name"] in self.vanishing or self._is_killed(owner):
            return
        status = owner.get("status") or {}
        shutdown, reclaim = status.get("shutdown") or {}, status.get("reclaim") or {}
        if (status.get("provisioning") or {}).get("replacing") == capi["metadata"]["uid"]:
            return
        if not shutdown and reclaim.get("state") != "InProgress":
            if not self._is_status_refused(owner):
                self._wrong("stored intent", f"the Machine was deleted without a stored intent: {status}")
        elif shutdown.get("manner") == "Graceful" and (left := self._working_pods(capi)):
            now = self.clock.now()
            over = self._passed(shutdown.get("drainDeadline"), now) and self._passed(
                shutdown.get("startedAt"), now
            )
            if not over and not self._going_cluster():
                self._wrong("drain first", f"the Machine was deleted with {left} on its Node")

    def _is_status_refused(self, machine: Object) -> bool:
        """Whether the server has refused the last status as invalid. That must not keep a host lent."""
        wanted = "scheduledmachines", "status", machine["metadata"]["name"]
        codes = [
            entry.code
            for entry in self.management.writes
            if entry.code and (entry.asked.resource, entry.asked.subresource, entry.asked.name) == wanted
        ]
        return codes[-1:] == [422]

    def _is_killed(self, machine: Object) -> bool:
        """Whether the kill switch is on for a machine, or for another that names the host of its loan."""
        store, meta = self.management.world.store, machine["metadata"]
        lent = _address(store.get(HOSTS, (meta["namespace"], meta["name"])))
        killed_hosts = {
            _address(other["spec"].get("infrastructureSpec"))
            for (namespace, _), other in store.items(MACHINES)
            if namespace == meta["namespace"] and other["spec"].get("killSwitch")
        }
        return bool(machine["spec"].get("killSwitch") or (lent and lent in killed_hosts))

    def _look_at_ended_pod(self, key: Key, pod: Object) -> None:
        """A pod that the controller deletes has DisruptionTarget, unless that patch has failed or is slow."""
        conditions = (pod.get("status") or {}).get("conditions") or []
        if any((each["type"], each["status"]) == ("DisruptionTarget", "True") for each in conditions):
            return
        writes = (entry for child in self.children.values() for entry in child.writes)
        unfinished = {
            (asked.verb, asked.subresource)
            for entry in writes
            if (asked := entry.asked).resource == "pods"
            and (asked.namespace, asked.name) == key
            and not entry.done
        }
        if ("delete", "") in unfinished and ("patch", "status") not in unfinished:
            self._wrong("marked pods", f"pod {key[1]} was deleted without DisruptionTarget")

    def _going_cluster(self) -> bool:
        found = self.management.world.store.get(CLUSTERS, (NAMESPACE, CLUSTER))
        return found is None or _going(found)

    def _passed(self, when: str | None, now: datetime) -> bool:
        return when is not None and datetime.fromisoformat(when) <= now

    def _working_pods(self, capi: Object) -> list[str]:
        node = ((capi.get("status") or {}).get("nodeRef") or {}).get("name")
        return awaited_pods(self.children[capi["spec"]["clusterName"]], node)

    def _look_at_machine(self, old: Object, new: Object) -> None:
        before, after = (_finalizers(item) for item in (old, new))
        if FINALIZER in before and FINALIZER not in after and (left := self._made_for(old)):
            self._wrong("finalizer last", f"the finalizer went before {left}")
        was, says = old.get("status") or {}, new.get("status") or {}
        # Only a restore creates a machine with a status, and its other objects may follow in any order.
        if was == says or not (old and new):
            return
        name, phase = new["metadata"]["name"], says.get("phase")
        if phase in RESTING and phase != was.get("phase") and (left := self._made_for(new)):
            self._wrong("true phase", f"{name} is {phase}, and there is {left}")
        for ref in ("machineRef", "bootstrapRef", "infrastructureRef", "nodeRef"):
            if (uid := (says.get(ref) or {}).get("uid")) and uid not in self._seen:
                self._wrong("true references", f"{name} has a {ref} that never was: {says[ref]}")
        if says.get("ready") and not was.get("ready"):
            node = self.node((says.get("nodeRef") or {}).get("name", ""))
            ready = [c for c in (node.get("status") or {}).get("conditions", []) if c["type"] == "Ready"]
            if not ready or ready[0]["status"] != "True":
                self._wrong("true readiness", f"{name} is ready, and its Node is {node or 'not there'}")
        drained = [(part.get("shutdown") or {}).get("drainedAt") for part in (was, says)]
        capi = self.get(CAPI, name)
        if drained[1] and not drained[0] and capi and (left := self._working_pods(capi)):
            self._wrong("true drain", f"{name} is drained, and there is {left}")

    def _made_for(self, machine: Object) -> list[str]:
        meta = machine["metadata"]
        key = meta.get("namespace", ""), meta["name"]
        found = ((label, self.management.world.store.get(label, key)) for label in MADE)
        return [
            label
            for label, item in found
            if item is not None
            and (label, key) not in self.strangers
            and (item["metadata"].get("labels") or {}).get(MACHINE_LABEL) == meta["name"]
        ]

    def _look_at_evictions(self) -> None:
        for name, count in Counter(self.evicted()).items():
            if count > 1:
                self._wrong("one eviction", f"{name} was evicted {count} times")


@asynccontextmanager
async def lab(
    clock: VirtualClock, *, active: bool = True, metrics: Metrics | None = None, breaks: str = ""
) -> AsyncIterator[Lab]:
    """A site without a running controller, in which everything else works.

    Args:
        metrics: those of the first controller.
        breaks: the name of the invariant that the story violates on purpose.

    Raises:
        AssertionError: the block has ended without an error, and has violated another invariant, or has not
            violated the named one.
    """
    opened = site(clock=clock, start=False, active=active, metrics=metrics, kind=Lab)
    async with opened as here, AsyncExitStack() as stack:
        here._stack = stack
        stack.callback(here.others.close)
        yield here
    here._look_at_evictions()
    unexpected = [it for it in here.broken if not it.startswith(f"{breaks}: ")]
    assert not unexpected, "\n".join(unexpected)
    assert here.broken or not breaks, f"the story does not violate the invariant {breaks!r}"


def story_of_a_lab(story: Callable[..., Awaitable[None]] | None = None, *, breaks: str = "") -> Callable:
    """Make a test of a story whose first argument is a `lab`, and end its controller.

    Without `story`, return a decorator. For `breaks`, see `lab`.
    """
    if story is None:
        return functools.partial(story_of_a_lab, breaks=breaks)

    @functools.wraps(story)
    def test(**arguments: Any) -> None:
        async def whole(clock: VirtualClock) -> None:
            async with lab(clock, breaks=breaks) as here:
                await story(here, **arguments)
                if here.lives:
                    await here.end()

        run_virtually(whole)

    # pytest must not take the lab for a fixture.
    signature = inspect.signature(story)
    test.__signature__ = signature.replace(parameters=[*signature.parameters.values()][1:])
    return test


def deaths(calls: list[Call], begins: int) -> Iterator[Death]:
    """Yield a crash before and after each write, but only one for the same state in the same 30 seconds.

    Reading and refused requests change nothing, so a crash there equals a crash at an earlier request.
    """
    met: set[tuple[int, int]] = set()
    for number, (call, after) in enumerate(pairwise([*calls, calls[-1]]), 1):
        if number <= begins or call.asked.verb not in WRITES or call.asked.resource == "events":
            continue
        for done, world in (
            (False, (call.changes, call.at // WHILE)),
            (True, (after.changes, call.at // WHILE)),
        ):
            if world not in met:
                met.add(world)
                yield Death(call=number, done=done)


def ending(here: Lab) -> dict[str, Any]:
    """Return a story's end: all objects without times, versions and uids, and the number of loans."""
    servers: tuple[FakeApi, ...] = (here.management, here.child)
    labels = (MACHINES, *MADE, CLUSTERS, "nodes", "pods")
    found: dict[str, Any] = {
        f"{label} {'/'.join(key)}": _told(item)
        for server in servers
        for label in labels
        for key, item in server.world.store.items(label)
    }
    return {**found, "loans": here.way.loans()}


_FLEETING = frozenset(
    {"uid", "resourceVersion", "managedFields", "creationTimestamp", "generation", "deletionTimestamp"}
)
_INSTANT = re.compile(r"\d{4}-\d\d-\d\dT[0-9:.]+Z")
_REFUSED = re.compile(r"\w+ \S+: https://[0-9.:]+ \[Errno \d+\] Connect call failed \(.*?\)")
"""Each run has another port, and a new controller begins with another request."""
_TIMES = ("At", "Time", "Deadline", "startedAt", "notBefore", "holdUntil", "deadline")
_SUMS = ("windows", "months")
"""The seconds in a record depend on how long a crash has taken."""


def _told(value: Any) -> Any:
    if isinstance(value, dict):
        return {
            key: _told(item)
            for key, item in value.items()
            if key not in _FLEETING and not key.endswith(_TIMES + _SUMS) and item not in (None, {})
        }
    if isinstance(value, list):
        return sorted((_told(item) for item in value), key=repr)
    return _INSTANT.sub("then", _REFUSED.sub("refused", value)) if isinstance(value, str) else value


def _going(item: Object) -> bool:
    return bool(item["metadata"].get("deletionTimestamp"))


def _address(infrastructure: Object | None) -> str | None:
    return ((infrastructure or {}).get("spec") or {}).get("address")


def is_working(pod: Object, node: str | None) -> bool:
    """Whether a pod is on a Node, and a drain has to end it."""
    meta = pod["metadata"]
    daemon = any(owner["kind"] == "DaemonSet" for owner in meta.get("ownerReferences") or [])
    static = "kubernetes.io/config.mirror" in (meta.get("annotations") or {})
    ended = pod["status"].get("phase") in ("Succeeded", "Failed")
    return pod["spec"].get("nodeName") == node and not (daemon or static or ended)


def _skips_drain(pod: Object) -> bool:
    return (pod["metadata"].get("labels") or {}).get(CAPI_DRAIN_LABEL) == "skip"


def awaited_pods(server: FakeApi, node: str | None, *, is_killed: bool = False) -> list[str]:
    """Return the pods that a drain awaits. A stopping host starts no pod, and a silent one also ends none.

    The label `skip` exempts a pod from a drain, but not from the kill switch.
    """
    store = server.world.store
    pods = [pod for _, pod in store.items("pods") if is_working(pod, node)]
    pods = [pod for pod in pods if is_killed or not _skips_drain(pod)]
    found = store.get("nodes", ("", node or "")) or {}
    conditions = found.get("status", {}).get("conditions", ())
    is_silent = any((it["type"], it["status"]) == ("Ready", "Unknown") for it in conditions)
    if is_silent or "host-stops" in str(found.get("metadata")):
        pods = [pod for pod in pods if pod["status"].get("phase") != "Pending"]
    return [pod["metadata"]["name"] for pod in pods if not (is_silent and _going(pod))]


def _finalizers(item: Object) -> list[str]:
    return list((item.get("metadata") or {}).get("finalizers") or [])
