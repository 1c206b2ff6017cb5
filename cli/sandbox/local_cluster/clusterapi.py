"""A stand-in for Cluster API and its providers. Each Machine gets a host and a Node; deleted in order.

It imitates what 5-Spot can see: owner references, provider id, node reference, finalizers, and deletion:
first the wait for volumes, then the infrastructure, the bootstrap object, the Node and the Machine.
"""

import contextlib
from collections.abc import Mapping
from typing import Any, Final

from fivespot.adapters.kube.client.errors import KindNotServed, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, Object, Resource
from fivespot.cli.sandbox.local_cluster.kubelets import ProviderHosts
from fivespot.cli.sandbox.local_cluster.worker import Worker
from fivespot.core.names import EXCLUDE_VOLUME_DETACH, NODE_CLUSTER_NAMESPACE, NODE_MACHINE_ANNOTATION
from fivespot.core.ports import Clock

FINALIZER: Final = "machine.cluster.x-k8s.io"
MACHINES: Final = Resource("cluster.x-k8s.io", "v1beta2", "machines", "Machine", namespaced=True)
VOLUME_RETRY: Final = 20.0
"""Seconds until Cluster API looks again at a Machine with attached volumes, even if it changes meanwhile."""


def waits_for_volumes(machine: Object, node: Object) -> bool:
    """Whether Cluster API delays the removal of a deleted Machine until its Node's volumes are detached.

    It waits even if it skips the drain, but not for an unreachable Node. Unlike this imitation, the real
    Cluster API also reads VolumeAttachments, and ignores the volumes of pods that a drain does not evict.
    """
    status = node.get("status") or {}
    conditions = {entry["type"]: entry["status"] for entry in status.get("conditions") or ()}
    excluded = EXCLUDE_VOLUME_DETACH in (machine["metadata"].get("annotations") or {})
    is_unreachable = conditions.get("Ready") == "Unknown"
    return not excluded and not is_unreachable and bool(status.get("volumesAttached"))


class ClusterApi(Worker):
    """Reconciles the Machines of a management cluster. The kubelets of their hosts join the child cluster.

    Args:
        provision: seconds from the first sight of a Machine until its host has a Node.
        remove: seconds from the deletion of a Machine until everything of its host is gone.
    """

    def __init__(
        self,
        gateway: Gateway,
        child: Gateway,
        hosts: ProviderHosts,
        clock: Clock,
        *,
        provision: float,
        remove: float,
    ) -> None:
        super().__init__(clock, (gateway, MACHINES))
        self._gateway = gateway
        self._child = child
        self._hosts = hosts
        self._provision = provision
        self._remove = remove
        # When a host is due to start or stop, by the Machine's uid and by whether the Machine is deleted.
        self._deadlines: dict[tuple[str, bool], float] = {}
        # For each Machine name, the namespace that has used it first.
        self._first_namespace: dict[str, str] = {}

    async def reconcile(self, resource: Resource, body: Object) -> None:
        """Take a Machine one step further, as Cluster API would."""
        meta = body["metadata"]
        namespace = meta["namespace"]
        name = meta["name"]
        is_deleted = bool(meta.get("deletionTimestamp"))
        is_adopted = (meta["uid"], False) in self._deadlines
        if not is_deleted and not is_adopted:
            # The Machine comes first. If it vanished, nothing would remove the finalizers of its dependents.
            await self._add_finalizer(meta)
            await self._adopt_dependents(body)
        seconds_left = self._seconds_left(meta["uid"], is_deleted=is_deleted)
        if seconds_left > 0:
            self.reconcile_again(resource, namespace, name, seconds_left)
        elif is_deleted and await self._has_volumes(body):
            self._deadlines[meta["uid"], is_deleted] = self._clock.monotonic() + VOLUME_RETRY
            self.reconcile_again(resource, namespace, name, VOLUME_RETRY)
        elif is_deleted:
            await self._take_down(body)
        elif not (body.get("status") or {}).get("nodeRef"):
            await self._join(namespace, name)

    def _seconds_left(self, uid: str, *, is_deleted: bool) -> float:
        """Return the seconds until a Machine's host has started or stopped, counted from the first call."""
        now = self._clock.monotonic()
        delay = self._remove if is_deleted else self._provision
        deadline = self._deadlines.setdefault((uid, is_deleted), now + delay)
        return deadline - now

    async def _add_finalizer(self, meta: Object) -> None:
        finalizers = meta.get("finalizers", [])
        if FINALIZER not in finalizers:
            patch = {"finalizers": [*finalizers, FINALIZER], "resourceVersion": meta["resourceVersion"]}
            await self._gateway.merge_patch(MACHINES, meta["namespace"], meta["name"], {"metadata": patch})

    async def _adopt_dependents(self, machine: Object) -> None:
        meta = machine["metadata"]
        namespace = meta["namespace"]
        name = meta["name"]
        owner = {
            "apiVersion": MACHINES.api_version,
            "kind": MACHINES.kind,
            "name": name,
            "uid": meta["uid"],
            "controller": True,
        }
        for resource, dependent in await self._dependents(machine):
            body = await self._gateway.get(resource, namespace, dependent)
            owners = body["metadata"].get("ownerReferences", [])
            if any(entry["kind"] == MACHINES.kind for entry in owners):
                continue
            patch = {
                "ownerReferences": [*owners, owner],
                "resourceVersion": body["metadata"]["resourceVersion"],
                "finalizers": [FINALIZER],
            }
            await self._gateway.merge_patch(resource, namespace, dependent, {"metadata": patch})

    async def _dependents(self, machine: Object) -> list[tuple[Resource, str]]:
        """Return kind and name of the infrastructure and bootstrap objects, in order of deletion."""
        spec = machine.get("spec") or {}
        references: list[Mapping[str, Any] | None] = [
            spec.get("infrastructureRef"),
            (spec.get("bootstrap") or {}).get("configRef"),
        ]
        dependents = []
        for reference in filter(None, references):
            with contextlib.suppress(KindNotServed):
                resource = await self._gateway.resolve(reference["apiGroup"], reference["kind"])
                dependents.append((resource, reference["name"]))
        return dependents

    async def _join(self, namespace: str, name: str) -> None:
        """Start the host's kubelet, and name its Node in the Machine."""
        provider_id = f"stand-in://{namespace}/{name}"
        node = self._node_name(namespace, name)
        await self._gateway.merge_patch(MACHINES, namespace, name, {"spec": {"providerID": provider_id}})
        await self._hosts.switch_on(node, provider_id)
        annotations = {NODE_MACHINE_ANNOTATION: name, NODE_CLUSTER_NAMESPACE: namespace}
        await self._child.merge_patch(NODES, None, node, {"metadata": {"annotations": annotations}})
        status = {"phase": "Running", "nodeRef": {"name": node}}
        await self._gateway.merge_patch(MACHINES, namespace, name, {"status": status}, subresource="status")

    def _node_name(self, namespace: str, name: str) -> str:
        """Return the name of a host's Node. Two namespaces may have machines with the same name."""
        first = self._first_namespace.setdefault(name, namespace)
        return name if first == namespace else f"{namespace}-{name}"

    async def _has_volumes(self, machine: Object) -> bool:
        node = (machine.get("status") or {}).get("nodeRef")
        if node and EXCLUDE_VOLUME_DETACH not in (machine["metadata"].get("annotations") or {}):
            with contextlib.suppress(NotFound):
                return waits_for_volumes(machine, await self._child.get(NODES, None, node["name"]))
        return False

    async def _take_down(self, machine: Object) -> None:
        meta = machine["metadata"]
        namespace = meta["namespace"]
        name = meta["name"]
        node = self._node_name(namespace, name)
        no_finalizers = {"metadata": {"finalizers": None}}
        await self._hosts.switch_off(node)
        for resource, dependent in await self._dependents(machine):
            with contextlib.suppress(NotFound):
                await self._gateway.delete(resource, namespace, dependent)
                await self._gateway.merge_patch(resource, namespace, dependent, no_finalizers)
        with contextlib.suppress(NotFound):
            await self._child.delete(NODES, None, node)
        await self._gateway.merge_patch(MACHINES, namespace, name, no_finalizers)
        for is_deleted in (False, True):
            self._deadlines.pop((meta["uid"], is_deleted), None)
