"""What k0smotron's controllers share, as in controller-runtime: caches, and five workers for each kind."""

import base64
from collections.abc import Awaitable, Callable, Iterator, Mapping
from datetime import UTC, datetime
from typing import Final

import attrs

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.backoff import Backoff
from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, SECRETS, Object, Resource
from fivespot.adapters.kube.runtime.workqueue import WorkQueue
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from fivespot.core.api.merge_patch import merged
from tests.support.k0smotron.releases import Release
from tests.support.standins.cache import Cache, condition_of
from tests.support.standins.working import Job

CLUSTERS: Final = attrs.evolve(MACHINES, plural="clusters", kind="Cluster")
_WORKERS: Final = 5
_BACKOFF: Final = Backoff(first=0.05, most=2.0)

Reconcile = Callable[["Manager", Object], Awaitable[float | None]]
"""Reconciles one object. It may return the seconds until the next reconcile."""


class ReconcileError(Exception):
    """A reconcile cannot continue. It is retried with back-off, without end."""


class Manager:
    """Runs a controller for each kind. Only its own object triggers one; a Secret or Cluster does not."""

    def __init__(
        self, release: Release, gateway: Gateway, child: Gateway, controllers: Mapping[Resource, Reconcile]
    ) -> None:
        self.release = release
        self.gateway = gateway
        self.child = child
        self.cache = Cache(self._enqueue)
        self._controllers = controllers
        self._queues = {
            kind: WorkQueue[tuple[str, str]](SystemClock(), backoff=_BACKOFF) for kind in controllers
        }

    def jobs(self) -> Iterator[Job]:
        """Yield the watches and the workers."""
        yield self.cache.watch(self.gateway, CLUSTERS, SECRETS, *self._controllers)
        yield self.cache.watch(self.child, NODES)
        for kind in self._controllers:
            yield from (self._work(kind) for _ in range(_WORKERS))

    def machine_of(self, body: Object) -> Object:
        """Return the Machine that owns an object. As in Cluster API, the owner's uid is not compared."""
        meta = body["metadata"]
        for owner in meta.get("ownerReferences", []):
            if owner["kind"] == "Machine":
                return self._existing(MACHINES, meta["namespace"], owner["name"])
        raise ReconcileError("no Machine owns the object")

    def cluster_of(self, machine: Object) -> Object:
        """Return the Cluster of a Machine."""
        return self._existing(CLUSTERS, machine["metadata"]["namespace"], machine["spec"]["clusterName"])

    def secret(self, namespace: str, name: str, key: str = "value") -> str:
        """Return a value of a Secret; empty if the Secret lacks the key."""
        return base64.b64decode(
            self._existing(SECRETS, namespace, name).get("data", {}).get(key, "")
        ).decode()

    async def patch(self, kind: Resource, body: Object, changes: Object) -> None:
        """Apply a merge patch, unless it is a no-op, and update `body`. It changes status or the rest."""
        if merged(body, changes) != body:
            meta, part = body["metadata"], "status" if "status" in changes else None
            body.update(await self.gateway.merge_patch(kind, meta["namespace"], meta["name"], changes, part))

    def _existing(self, kind: Resource, namespace: str, name: str) -> Object:
        if found := self.cache.get(kind, namespace, name):
            return dict(found)
        raise ReconcileError(f'{kind.kind} "{name}" not found')

    def _enqueue(self, kind: Resource, body: Object) -> None:
        if kind in self._queues:
            self._queues[kind].add((body["metadata"]["namespace"], body["metadata"]["name"]))

    async def _work(self, kind: Resource) -> None:
        queue = self._queues[kind]
        while (key := await queue.get()) is not None:
            try:
                body = self.cache.get(kind, *key)
                if body and (after := await self._controllers[kind](self, dict(body))):
                    queue.add_at(key, SystemClock().monotonic() + after)
                queue.forget(key)
            except ApiError, ReconcileError:
                queue.retry(key)
            finally:
                queue.done(key)


def is_paused(cluster: Object, body: Object) -> bool:
    """Whether the Cluster or the object is paused."""
    return cluster["spec"].get("paused") or "cluster.x-k8s.io/paused" in body["metadata"].get(
        "annotations", {}
    )


def require_condition(cluster: Object, of_type: str) -> None:
    """Raise ReconcileError unless a condition of the Cluster is true."""
    if condition_of(cluster, of_type).get("status") != "True":
        raise ReconcileError(f"the Cluster is not {of_type}")


def condition(body: Object, of_type: str, status: str, reason: str, message: str = "") -> Object:
    """Return a condition for an object. It keeps its time while its status stays the same."""
    old = condition_of(body, of_type)
    since = (
        old["lastTransitionTime"]
        if old.get("status") == status
        else f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
    )
    return {
        "type": of_type,
        "status": status,
        "reason": reason,
        "message": message,
        "lastTransitionTime": since,
        "observedGeneration": body["metadata"]["generation"],
    }
