"""A stand-in for Cluster API's providers. It imitates what others can see when k0smotron sets up a host over SSH.

When a Machine owns a bootstrap object, the object gets its Secret. Then the host gets a provider id and is
provisioned, and its kubelet starts. When the infrastructure object is deleted, the kubelet stops first.
"""

import asyncio
import contextlib
from typing import Any

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.errors import AlreadyExists, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import SECRETS, Object, Resource
from fivespot.adapters.sandbox.clusterapi import provider_id
from fivespot.adapters.sandbox.kubelets import Hosts
from fivespot.adapters.sandbox.worker import Worker
from tests.support.standins.kubelets import BeatingKubelets
from tests.support.standins.working import serve

BOOTSTRAPS = Resource(
    "bootstrap.cluster.x-k8s.io", "v1beta1", "k0sworkerconfigs", "K0sWorkerConfig", namespaced=True
)
HOSTS = Resource(
    "infrastructure.cluster.x-k8s.io", "v1beta1", "remotemachines", "RemoteMachine", namespaced=True
)
FINALIZER = "remotemachine.k0smotron.io/finalizer"
JOIN = 0.5
"""Seconds until a host's kubelet starts. Real hosts need time to boot, and the delay makes the steps visible."""

HOST = "stand-in.example.com/host"
"""An annotation of the infrastructure object that makes its host fail, with one of the values below."""
NEVER_JOINS, NEVER_LETS_GO = "never-joins", "never-lets-go"


class Providers(Worker):
    """Reconciles bootstrap and infrastructure objects of a management cluster. The kubelets join the child cluster."""

    def __init__(self, gateway: Gateway, hosts: Hosts) -> None:
        super().__init__(SystemClock(), (gateway, BOOTSTRAPS), (gateway, HOSTS))
        self._gateway = gateway
        self._hosts = hosts
        self._joins: dict[str, float] = {}

    async def look_at(self, resource: Resource, body: Object) -> None:
        """Reconcile an object once. Like real providers, ignore it until a Machine owns it."""
        meta = body["metadata"]
        if not any(owner["kind"] == "Machine" for owner in meta.get("ownerReferences", [])):
            return
        if resource is BOOTSTRAPS:
            await self._bootstrap(body)
        elif meta.get("deletionTimestamp"):
            await self._release(meta)
        else:
            await self._host(body)

    async def _bootstrap(self, body: Object) -> None:
        meta = body["metadata"]
        namespace, name = meta["namespace"], meta["name"]
        if meta.get("deletionTimestamp") or body.get("status", {}).get("dataSecretName"):
            return
        owner = {
            "apiVersion": BOOTSTRAPS.api_version,
            "kind": BOOTSTRAPS.kind,
            "name": name,
            "uid": meta["uid"],
        }
        secret = {
            "metadata": {"name": f"{name}-bootstrap", "ownerReferences": [owner]},
            "type": "cluster.x-k8s.io/secret",
            "stringData": {"value": "how to join"},
        }
        with contextlib.suppress(AlreadyExists):
            await self._gateway.create(SECRETS, namespace, secret)
        status = {"dataSecretName": f"{name}-bootstrap", "initialization": {"dataSecretCreated": True}}
        await self._gateway.merge_patch(BOOTSTRAPS, namespace, name, {"status": status}, subresource="status")

    async def _host(self, body: Object) -> None:
        meta = body["metadata"]
        namespace, name = meta["namespace"], meta["name"]
        if FINALIZER not in meta.get("finalizers", []):
            await self._patch(meta, {"metadata": {"finalizers": [*meta.get("finalizers", []), FINALIZER]}})
            return
        if meta.get("annotations", {}).get(HOST) == NEVER_JOINS or not await self._bootstrapped(meta):
            return
        wanted = provider_id(namespace, name)
        if body["spec"].get("providerID") != wanted:
            await self._patch(meta, {"spec": {"providerID": wanted}})
        if not body.get("status", {}).get("initialization", {}).get("provisioned"):
            status = {"status": {"initialization": {"provisioned": True}}}
            await self._gateway.merge_patch(HOSTS, namespace, name, status, subresource="status")
        if (left := self._until_joined(meta["uid"])) > 0:
            self.again(HOSTS, namespace, name, left)
        else:
            await self._hosts.switch_on(name, wanted)

    async def _bootstrapped(self, meta: dict[str, Any]) -> bool:
        """Whether the bootstrap Secret exists. In these tests, a host's objects all have the same name."""
        namespace, name = meta["namespace"], meta["name"]
        with contextlib.suppress(NotFound):
            bootstrap = await self._gateway.get(BOOTSTRAPS, namespace, name)
            if bootstrap.get("status", {}).get("dataSecretName"):
                return True
        self.again(HOSTS, namespace, name, 0.1)
        return False

    def _until_joined(self, uid: str) -> float:
        now = asyncio.get_running_loop().time()
        return self._joins.setdefault(uid, now + JOIN) - now

    async def _release(self, meta: dict[str, Any]) -> None:
        if meta.get("annotations", {}).get(HOST) == NEVER_LETS_GO:
            return
        await self._hosts.switch_off(meta["name"])
        kept = [name for name in meta.get("finalizers", []) if name != FINALIZER]
        await self._patch(meta, {"metadata": {"finalizers": kept}})

    async def _patch(self, meta: dict[str, Any], body: dict[str, Any]) -> None:
        """Patch only the version that was read: it may be stale, and a merge patch replaces whole lists."""
        body = {**body, "metadata": {**body.get("metadata", {}), "resourceVersion": meta["resourceVersion"]}}
        await self._gateway.merge_patch(HOSTS, meta["namespace"], meta["name"], body)


def workers(gateway: Gateway, child: Gateway, hosts: Hosts | None = None) -> tuple[Worker, ...]:
    """Return the providers, and simulated kubelets unless there are real hosts."""
    if hosts is not None:
        return (Providers(gateway, hosts),)
    kubelets = BeatingKubelets(child)
    return (Providers(gateway, kubelets), kubelets)


if __name__ == "__main__":
    asyncio.run(serve(workers))
