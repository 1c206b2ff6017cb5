"""A plain Node, for machines with `spec.node`, and its invariants."""

import asyncio
import copy
from collections.abc import Callable
from typing import Any

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import ObjectStore, Revision
from fivespot.core import names
from tests.support import builders
from tests.support.faultyapi import FakeApi
from tests.support.heartbeats import heartbeat
from tests.support.site.lab import Lab
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import MACHINES, SECRET
from tests.support.site.standins import allocatable_of

CLOSED = {"key": names.CLOSED_TAINT, "effect": "NoSchedule"}
PROGRAM = "game"
"""The program that the agent looks for."""
_SCAN = 3.0


class PlainNode:
    """A Node in the controller's `own` cluster, or else in the child cluster. It registers at once.

    Attributes:
        cluster: the site, with the cluster of this Node as its `child`.
        employs: whether a pod is scheduled each time that the Node opens.
        pod_labels: the labels of those pods.
        scans: whether an agent writes a heartbeat soon after each loan begins.
        foreign_cordon: whether an administrator has cordoned it.
        needs_cordon: whether the taint has proved too weak since the last opening: our cordon may stay.
        by_user: whether a user makes the change that the listeners of the store get now.
        report: called with each violated invariant.
    """

    def __init__(
        self, here: Lab, name: str = DESK, *, own: bool = True, consent: str = NAMESPACE, closed: bool = True
    ) -> None:
        self.here, self.name, self.own = here, name, own
        self.server: FakeApi = here.management if own else here.child
        self.cluster = copy.copy(here)
        self.cluster.child = here.children["own" if own else "other"] = self.server
        self.employs = True
        self.pod_labels: dict[str, str] = {}
        self.scans = self.foreign_cordon = self.needs_cordon = self.by_user = False
        self.report: Callable[[str], None] = here.broken.append
        if self.server.world.namespace(names.SYSTEM_NAMESPACE) is None:
            self.server.create("v1", "namespaces", {"metadata": {"name": names.SYSTEM_NAMESPACE}})
        body = {
            "metadata": {"name": name, "labels": {names.CONSENT_LABEL: consent} if consent else {}},
            "spec": {"taints": [CLOSED] if closed else []},
            "status": {
                "conditions": [{"type": "Ready", "status": "True"}],
                "allocatable": allocatable_of(name),
            },
        }
        self.server.create("v1", "nodes", body)
        self.server.world.store.listen(self._changed)

    def add_machine(self, name: str = "", **spec: Any) -> None:
        """Create a machine for this Node; by default, it has the Node's name."""
        spec = {"node": {"name": self.name}, "schedule": builders.reference(), **spec}
        spec = spec if self.own else {"kubeconfigSecretRef": {"name": SECRET}, **spec}
        body = builders.scheduled_machine(name or self.name) | {"spec": spec}
        self.here.management.create(body["apiVersion"], "scheduledmachines", body, NAMESPACE)

    # Facts

    @property
    def body(self) -> Object:
        return self.server.world.store.get("nodes", ("", self.name)) or {"metadata": {}, "spec": {}}

    @property
    def consents(self) -> bool:
        return _consents(self.body)

    @property
    def is_open(self) -> bool:
        return _is_open(self.body)

    @property
    def is_lent(self) -> bool:
        """Whether the Node is open, about to open, or in a drain."""
        return _is_lent(self.body)

    @property
    def is_silent(self) -> bool:
        return self.body["status"]["conditions"][0]["status"] == "Unknown"

    @property
    def is_requested(self) -> bool:
        return names.RECLAIM_REQUESTED in _annotations(self.body)

    def pods(self) -> list[str]:
        """Return the pods that run on the Node, and that are not being deleted."""
        return [
            key[1]
            for key, pod in self.server.world.store.items("pods")
            if pod["spec"]["nodeName"] == self.name and "deletionTimestamp" not in pod["metadata"]
        ]

    def is_at(self, *, wanted: bool) -> bool:
        """Whether the Node is open, or else closed and empty. It has no needless cordon of ours."""
        cordoned = bool(self.body["spec"].get("unschedulable")) and not self.foreign_cordon
        if wanted:
            return self.is_open and not cordoned
        return not (self.is_open or self.is_lent or self.pods() or (cordoned and not self.needs_cordon))

    def untrue(self) -> str:
        """Return what the status of a machine at rest gets wrong about its Node; empty if nothing."""
        status, since = self.here.status(self.name), _annotations(self.body).get(names.LENT_SINCE)
        said = {
            "lentSince": (status.get("lentSince"), since),
            "nodeRef": ("nodeRef" in status, self.is_lent),
            "phase": (status.get("phase") == "Active", self.is_open),
            "shutdown": (status.get("shutdown"), None),
        }
        return ", ".join(f"{field}: {a}, not {b}" for field, (a, b) in said.items() if a != b)

    # Users

    def change(self, *, labels: Object | None = None, annotations: Object | None = None, **spec: Any) -> None:
        """Change the Node as a user does. None removes a label or an annotation."""
        found = self.body
        meta = dict(found["metadata"])
        for part, more in (("labels", labels), ("annotations", annotations)):
            merged = (meta.get(part) or {}) | (more or {})
            meta[part] = {key: value for key, value in merged.items() if value is not None}
        self._put(found | {"metadata": meta, "spec": found["spec"] | spec})

    def set_ready(self, status: str) -> None:
        """Set the condition Ready. It is Unknown while the kubelet sends no heartbeats."""
        conditions = [{"type": "Ready", "status": status}]
        self._put(self.body | {"status": self.body["status"] | {"conditions": conditions}})

    def _put(self, body: Object) -> None:
        self.by_user = True
        self.server.world.store.put("nodes", ("", self.name), body)
        self.by_user = False

    def consent(self, namespace: str | None = NAMESPACE) -> None:
        self.change(labels={names.CONSENT_LABEL: namespace})

    def cordon(self) -> None:
        """Cordon the Node as an administrator, unless it has our cordon: then that would change nothing."""
        if not self.body["spec"].get("unschedulable"):
            self.change(unschedulable=True)
            self.foreign_cordon = True

    def uncordon(self) -> None:
        self.foreign_cordon = False
        self.change(unschedulable=False)

    def request(self) -> None:
        """Ask for the host, as the agent does."""
        at = self.server.world.now()
        self.change(annotations={names.RECLAIM_REQUESTED: "true", names.RECLAIM_REQUESTED_AT: at})

    def repeat_changes(self, before: ObjectStore) -> None:
        """Let the users write again what a restore has lost. The controller's changes stay lost."""
        meta = (before.get("nodes", ("", self.name)) or self.body)["metadata"]
        request = {key: value for key, value in _annotations({"metadata": meta}).items() if "reclaim" in key}
        self.change(
            labels={names.CONSENT_LABEL: meta["labels"].get(names.CONSENT_LABEL)}, annotations=request
        )
        if self.foreign_cordon:
            self.foreign_cordon = names.CORDONED_BY not in _annotations(self.body)
            self.cordon()

    def add_pod(self, name: str = "", **labels: str) -> str:
        """Create a running pod that names the Node, and return its name."""
        name = name or f"{self.name}-{self.server.world.store.revision}"
        self.cluster.add_pod(name, self.name, labels=labels)
        return name

    def place_pod(self, *, owner: str, **labels: str) -> str:
        """Create a running pod as a controller that bypasses the scheduler, and return its name."""
        store = self.server.world.store
        key = "default", f"{self.name}-{store.revision}"
        self.cluster.add_pod(key[1], self.name, owner, labels=labels)
        # This server records no managers of pods. A real one does, except for the binding of a scheduler.
        entry = {"manager": owner, "operation": "Update", "apiVersion": "v1", "time": self.server.world.now()}
        entry |= {"fieldsType": "FieldsV1", "fieldsV1": {"f:spec": {"f:containers": {}, "f:nodeName": {}}}}
        pod = store.get("pods", key) or {}
        store.put("pods", key, pod | {"metadata": pod["metadata"] | {"managedFields": [entry]}})
        self.needs_cordon = True
        return key[1]

    # Invariants, checked at every change

    def _changed(self, change: Revision) -> None:
        if change.resource == "pods" and not change.old and change.key[1] in self.pods():
            self.needs_cordon |= not self.is_open
        if (change.resource, change.key[1]) != ("nodes", self.name) or not (old := change.old):
            return
        if not (new := change.new):
            self.report(f"Node stays: Node {self.name} is deleted")
        elif self.by_user:
            self.needs_cordon |= _is_open(new) and not _is_open(old)
        else:
            self._look(old, new)
            self.needs_cordon |= not _is_lent(old) and bool(self.pods())
            if _is_open(new) and not _is_open(old):
                self.needs_cordon = any(map(self._is_placed, self.pods()))
                asyncio.get_running_loop().call_soon(self._schedule)
            if self.scans and begins_a_loan(change):
                asyncio.get_running_loop().call_later(_SCAN, self._scan)

    def _is_placed(self, pod: str) -> bool:
        return "managedFields" in (self.server.world.store.get("pods", ("default", pod)) or {}).get(
            "metadata", ()
        )

    def _schedule(self) -> None:
        if self.employs and self.is_open and not self.body["spec"].get("unschedulable"):
            self.add_pod(**self.pod_labels)

    def _scan(self) -> None:
        if self.is_lent:
            beat = heartbeat(PROGRAM, self.here.clock.now())
            self.change(annotations=beat)

    def _look(self, old: Object, new: Object) -> None:
        consent = (old["metadata"].get("labels") or {}).get(names.CONSENT_LABEL)
        # A write names its machine, unless it lets the Node go.
        claim = _annotations(new).get(names.CLAIMED_BY_ANNOTATION) or _annotations(old).get(
            names.CLAIMED_BY_ANNOTATION, ""
        )
        # Without the consent, the machine of a loan may still finish it, but must not open the Node.
        was_claimed = _annotations(old).get(names.CLAIMED_BY_ANNOTATION) == claim
        opens = _is_open(new) and not _is_open(old)
        finishes = was_claimed and names.LENT_SINCE in _annotations(old) and not opens
        if consent != NAMESPACE and not claim.startswith(f"{consent}/") and not finishes:
            self.report(f"consent: Node {self.name} is changed without consent")
        if self.foreign_cordon and old["spec"].get("unschedulable") and not new["spec"].get("unschedulable"):
            self.report(f"cordon stays: the foreign cordon of Node {self.name} is lifted")
        machine = self.here.management.world.store.get(MACHINES, (NAMESPACE, self.name))
        if machine and _is_lent(new) and not _is_lent(old) and not machine["metadata"].get("finalizers"):
            self.report(f"finalizer first: Node {self.name} is lent before its machine has the finalizer")


def begins_a_loan(change: Revision) -> bool:
    """Whether a change ends the state closed of a Node."""
    old, new = change.old, change.new
    return change.resource == "nodes" and bool(old and new and _is_lent(new) and not _is_lent(old))


def ends_a_loan(change: Revision) -> bool:
    """Whether a change gives a Node back to its owner."""
    old, new = change.old, change.new
    return change.resource == "nodes" and bool(old and new and _is_lent(old) and not _is_lent(new))


def _annotations(node: Object) -> dict[str, str]:
    return node["metadata"].get("annotations") or {}


def _consents(node: Object) -> bool:
    return (node["metadata"].get("labels") or {}).get(names.CONSENT_LABEL) == NAMESPACE


def _is_open(node: Object) -> bool:
    return CLOSED not in (node["spec"].get("taints") or ())


def _is_lent(node: Object) -> bool:
    """A claimed Node records its loan. Without that, it is open only because its taint was stripped."""
    found = _annotations(node)
    return names.LENT_SINCE in found or (_is_open(node) and names.CLAIMED_BY_ANNOTATION not in found)
