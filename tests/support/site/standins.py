"""Simulate the clusters' other programs: Cluster API, its providers, kubelets and the garbage collector.

Each does one step at a time, with a delay, so that the product can act between any two steps. They change the
stores directly, so all requests in the servers' logs come from the product.
"""

import asyncio
import math
from collections.abc import Callable, Mapping
from typing import Any

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Key, Revision
from fivespot.cli.sandbox.local_cluster.clusterapi import VOLUME_RETRY, waits_for_volumes
from fivespot.core.names import (
    CAPI_PAUSED_ANNOTATION,
    EXCLUDE_NODE_DRAINING,
    NODE_CLUSTER_NAMESPACE,
    NODE_MACHINE_ANNOTATION,
)
from tests.support.faultyapi import FakeApi
from tests.support.site.scenario import NAMESPACE

CLUSTER = "grid"
MACHINES = "scheduledmachines.5spot.finos.org"
CAPI = "machines.cluster.x-k8s.io"
BOOTSTRAPS = "k0sworkerconfigs.bootstrap.cluster.x-k8s.io"
HOSTS = "remotemachines.infrastructure.cluster.x-k8s.io"
CLUSTERS = "clusters.cluster.x-k8s.io"
MADE = (CAPI, HOSTS, BOOTSTRAPS)
"""The objects of a machine, in the order of their deletion."""
STEP = 0.3
JOINS = 4.0
ENDS = 1.0
"""Seconds between two steps of Cluster API, until a new host's kubelet joins, and until a pod has ended."""
_FINALIZER = "machine.cluster.x-k8s.io"


class Others:
    """All programs in the clusters except the product.

    Attributes:
        delays: whether steps take time. Otherwise each follows in the next turn of the event loop.
        annotates: whether a new Node has Cluster API's annotations, which name its Machine.
        reaches_child: whether Cluster API can reach the child cluster.
        collects: whether the garbage collector works.
        slow_pods: the names of pods that need their whole grace period to end.
        asleep: the Nodes whose kubelets confirm the end of no pod, until `wake`.
        joins: whether hosts join the cluster as Nodes.
        adopts: whether Cluster API reconciles Machines.
        drains: whether Cluster API waits for the pods of a deleted Machine, as it does if a budget protects
            them.
    """

    def __init__(
        self,
        management: FakeApi,
        children: Mapping[str, FakeApi],
        *,
        delays: bool = True,
        annotates: bool = False,
    ) -> None:
        self.delays = delays
        self.annotates = annotates
        self.reaches_child = True
        self.collects = True
        self.joins = True
        self.adopts = True
        self.drains = False
        self.slow_pods: set[str] = set()
        self.asleep: set[str] = set()
        self._management, self._children = management.world.store, children
        self._timers: set[asyncio.TimerHandle] = set()
        self._booting: set[str] = set()
        self._deferred: set[Key] = set()
        self._first_grace: dict[str, float] = {}

    def close(self) -> None:
        """Cancel all planned steps."""
        for timer in self._timers:
            timer.cancel()

    def notice(self, change: Revision) -> None:
        """Plan the reactions to a change in either cluster."""
        resource, key, new = change.resource, change.key, change.new
        if resource in MADE:
            self._later(STEP, self._reconcile, key)
        if resource == CLUSTERS or (self.drains and resource == "pods" and new is None):
            self.look_again()
        if resource in (CAPI, MACHINES) and new is None:
            self._later(STEP, self.collect)
        if resource == "pods" and new is not None and _grace(new) < _grace(change.old or {}):
            self._stop_pod(key, new)
        if resource == "nodes" and new is None:
            self._later(STEP, self._end_pods_of, key[1])

    def _later(self, seconds: float, what: Callable[..., None], *arguments: Any) -> None:
        def now() -> None:
            self._timers.discard(timer)
            what(*arguments)

        timer = asyncio.get_running_loop().call_later(seconds if self.delays else 0, now)
        self._timers.add(timer)

    def restart(self) -> None:
        """Forget which hosts are booting, and reconcile every object."""
        self._booting.clear()
        for label in MADE:
            for key, _ in self._management.items(label):
                self._later(STEP, self._reconcile, key)

    def look_again(self) -> None:
        """Reconcile all Machines again."""
        for key, _ in self._management.items(CAPI):
            self._later(STEP, self._reconcile, key)

    # Cluster API and its providers

    def _reconcile(self, key: Key) -> None:
        if not self.adopts or key in self._deferred:
            return
        machine = self._management.get(CAPI, key)
        if machine is None:
            # When a Machine has gone, its providers remove their finalizers, too.
            for label in (HOSTS, BOOTSTRAPS):
                self._release(label, key)
        elif self._paused(machine):
            return
        elif _going(machine):
            self._take_down(key, machine)
        else:
            self._bring_up(key, machine)

    def _paused(self, machine: Object) -> bool:
        cluster = self._management.get(CLUSTERS, (machine["metadata"]["namespace"], CLUSTER)) or {}
        return CAPI_PAUSED_ANNOTATION in (machine["metadata"].get("annotations") or {}) or bool(
            (cluster.get("spec") or {}).get("paused")
        )

    def _bring_up(self, key: Key, machine: Object) -> None:
        owner = {
            "apiVersion": "cluster.x-k8s.io/v1beta2",
            "kind": "Machine",
            "name": key[1],
            "controller": True,
        }
        self._hold(CAPI, key)
        for label in (BOOTSTRAPS, HOSTS):
            self._hold(label, key, {**owner, "uid": _uid(machine)})
        held = all(self._management.get(label, key) is not None for label in (BOOTSTRAPS, HOSTS))
        if (
            held
            and not machine["spec"].get("providerID")
            and self.joins
            and _uid(machine) not in self._booting
        ):
            self._booting.add(_uid(machine))
            self._later(JOINS, self._join, key, _uid(machine))

    def _hold(self, label: str, key: Key, owner: Object | None = None) -> None:
        item = self._management.get(label, key)
        if item is None or _going(item):
            return
        metadata = item["metadata"]
        owners = [o for o in metadata.get("ownerReferences") or [] if o["kind"] != "Machine" or owner is None]
        owners += [owner] if owner is not None else []
        wanted = {**metadata, "finalizers": [_FINALIZER], "ownerReferences": owners}
        if wanted != metadata:
            self._management.put(label, key, {**item, "metadata": wanted})

    def _join(self, key: Key, uid: str) -> None:
        """Add the Node for a Machine's host."""
        machine = self._management.get(CAPI, key)
        if machine is None or _uid(machine) != uid or _going(machine):
            return
        name = key[1] if key[0] == NAMESPACE else f"{key[0]}-{key[1]}"
        child = self._child_of(machine)
        if child.world.store.get("nodes", ("", name)) is None:
            status = {
                "conditions": [{"type": "Ready", "status": "True"}],
                "nodeInfo": {"systemUUID": f"system-{name}"},
                "allocatable": allocatable_of(name),
            }
            named = {NODE_MACHINE_ANNOTATION: key[1], NODE_CLUSTER_NAMESPACE: key[0]}
            metadata = {"name": name, "annotations": named} if self.annotates else {"name": name}
            node = {"metadata": metadata, "spec": {"providerID": f"x://{name}"}, "status": status}
            child.create("v1", "nodes", node)
        status = {**(machine.get("status") or {}), "phase": "Running", "nodeRef": {"name": name}}
        spec = {**machine["spec"], "providerID": f"x://{name}"}
        self._management.put(CAPI, key, {**machine, "spec": spec, "status": status})

    def _take_down(self, key: Key, machine: Object) -> None:
        """Delete infrastructure, bootstrap object, Node and Machine, one in each step."""
        node = ("", ((machine.get("status") or {}).get("nodeRef") or {}).get("name", ""))
        nodes = self._child_of(machine).world.store
        drains = self.drains and EXCLUDE_NODE_DRAINING not in (machine["metadata"].get("annotations") or {})
        if drains and any(pod["spec"].get("nodeName") == node[1] for _, pod in nodes.items("pods")):
            return
        host = self._management.get(HOSTS, key)
        if host and not _going(host) and waits_for_volumes(machine, nodes.get("nodes", node) or {}):
            self._deferred.add(key)
            self._timers.add(asyncio.get_running_loop().call_later(VOLUME_RETRY, self._resume, key))
            return
        for label in (HOSTS, BOOTSTRAPS):
            if self._management.get(label, key) is not None:
                self.delete(label, key)
                self._later(STEP, self._release, label, key)
                return
        if self.reaches_child and nodes.get("nodes", node) is not None:
            nodes.remove("nodes", node)
            self._later(STEP, self._reconcile, key)
            return
        self._release(CAPI, key)

    def _resume(self, key: Key) -> None:
        self._deferred.discard(key)
        self._reconcile(key)

    def _child_of(self, machine: Object) -> FakeApi:
        return self._children[machine["spec"]["clusterName"]]

    def delete(self, label: str, key: Key) -> None:
        item = self._management.get(label, key)
        if item is None or _going(item):
            return
        if not item["metadata"].get("finalizers"):
            self._management.remove(label, key)
            return
        metadata = {**item["metadata"], "deletionTimestamp": "2026-03-02T12:00:00Z"}
        self._management.put(label, key, {**item, "metadata": metadata})

    def _release(self, label: str, key: Key) -> None:
        """Remove Cluster API's finalizer from an object that is being deleted, which ends the object."""
        item = self._management.get(label, key)
        if item is not None and _going(item):
            self._management.remove(label, key)

    # The garbage collector

    def collect(self) -> None:
        """Delete objects whose owners have all gone. Like the real garbage collector, compare uids."""
        if not self.collects:
            return
        there = {_uid(item) for label in (MACHINES, *MADE) for _, item in self._management.items(label)}
        for label in MADE:
            for key, item in self._management.items(label):
                owners = item["metadata"].get("ownerReferences") or []
                if owners and not any(owner["uid"] in there for owner in owners):
                    self.delete(label, key)

    # Kubelets

    def wake(self, node: str) -> None:
        """Let a kubelet work again. It replays its watch, so each pod's first grace period begins now."""
        self.asleep.discard(node)
        self.confirm_again(node)

    def confirm_again(self, node: str) -> None:
        """Let a kubelet end all deleted pods of its Node, also those that a restore has brought back."""
        for child in self._children.values():
            for key, pod in child.world.store.items("pods"):
                if pod["spec"].get("nodeName") == node and _going(pod):
                    self._stop_pod(key, pod)

    def _stop_pod(self, key: Key, pod: Object) -> None:
        grace = self._first_grace.setdefault(_uid(pod), _grace(pod))
        self._later(grace if key[1] in self.slow_pods else min(ENDS, grace), self._end_pod, key, _uid(pod))

    def _end_pod(self, key: Key, uid: str) -> None:
        for child in self._children.values():
            pod = child.world.store.get("pods", key)
            if pod is not None and _uid(pod) == uid and pod["spec"].get("nodeName") not in self.asleep:
                child.world.store.remove("pods", key)

    def _end_pods_of(self, node: str) -> None:
        for child in self._children.values():
            for key, pod in child.world.store.items("pods"):
                if pod["spec"].get("nodeName") == node:
                    child.world.store.remove("pods", key)


def _going(item: Object) -> bool:
    return bool((item.get("metadata") or {}).get("deletionTimestamp"))


def _grace(pod: Object) -> float:
    """Return the seconds that a deleted pod has for its end. A second deletion may lower the field."""
    return float(pod["metadata"].get("deletionGracePeriodSeconds") or 0) if _going(pod) else math.inf


def _uid(item: Object) -> str:
    return str(item["metadata"]["uid"])


def allocatable_of(name: str) -> Object:
    """Return the size of a host. It depends on the name, so that a sum shows which hosts it has."""
    return {"cpu": str(len(name)), "memory": f"{2 * len(name)}Gi", "nvidia.com/gpu": str(len(name) % 2)}
