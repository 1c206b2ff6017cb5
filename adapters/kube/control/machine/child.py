"""One connection to a child cluster, and the reasons why it may not answer."""

import asyncio
import math
from collections.abc import Awaitable, Callable

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Forbidden, Unauthorized
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.kubeconfig import KubeconfigRejected
from fivespot.adapters.kube.control.machine.authors import Authors
from fivespot.adapters.kube.control.machine.cluster_probe import ClusterProbe
from fivespot.adapters.kube.control.machine.daemon_sets import DaemonSets
from fivespot.adapters.kube.control.machine.pods.cache import PodCache
from fivespot.adapters.kube.control.machine.pool_config_map import PoolConfigMap
from fivespot.adapters.kube.control.machine.secrets import SecretMissing
from fivespot.adapters.kube.control.streams import NODES, cached_view
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.retries import UNRELIABLE_AFTER
from fivespot.adapters.kube.runtime.watches import Watches
from fivespot.core.api import reasons
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown
from fivespot.core.decision.messages import GRANT_NODE_RIGHTS_REMEDY
from fivespot.core.decision.observation import NodeView
from fivespot.core.errors import FivespotError
from fivespot.core.reconcile.urgency import is_cluster_silent


@attrs.define(eq=False, repr=False)
class Child:
    """A child cluster: its client and its streams. `nodes_synced` is set once its Nodes have been read."""

    gateway: Gateway
    watches: Watches
    nodes_synced: asyncio.Event
    pods: PodCache
    authors: Authors
    daemon_sets: DaemonSets
    pool: PoolConfigMap
    probe: ClusterProbe
    is_own_cluster: bool = False
    pod_deleted_at: float = -math.inf
    """When it has last accepted the deletion of a pod, by the event loop's clock."""

    @property
    def is_only_slow(self) -> bool:
        """Whether it still accepts deletions, so that a time-out does not put it out of reach."""
        return not is_cluster_silent(asyncio.get_running_loop().time() - self.pod_deleted_at)

    def pods_unlisted(self, why: str) -> Unknown:
        """Return Unknown for a list of pods that is late."""
        return Unknown(reasons.NODE_DRAINING, why) if self.is_only_slow else unreachable(None, why)

    @property
    def nodes(self) -> Reflector[Known[NodeView]] | None:
        """Return the cache of Nodes; None until they are being read."""
        return self.watches.reflector(NODES)

    def named(self, name: str) -> Known[NodeView]:
        """Return the cached Node of this name; Absent if the cache lacks it, or there is no cache yet."""
        if (nodes := self.nodes) is None:
            return Absent()
        return cached_view(nodes, namespace=None, name=name)

    def matching(self, *lookup_keys: str) -> list[NodeView]:
        """Return the cached Nodes that have one of these index keys.

        A key is a Node's provider id, or the machine that the Node names.
        """
        if (nodes := self.nodes) is None:
            return []
        return [
            view.value
            for lookup_key in lookup_keys
            for view in nodes.by_index(lookup_key)
            if isinstance(view, Present)
        ]

    @property
    def lasting_watch_error(self) -> ApiError | None:
        """Return the error of the Node watch if it has lasted so long that the cache is stale; else None."""
        nodes = self.nodes
        return nodes.failing if nodes is not None and nodes.failing_seconds > UNRELIABLE_AFTER else None

    def unreadable(self, fault: FivespotError | None, otherwise: str) -> Unknown:
        """Return `unreachable(fault, otherwise)` for a part of this cluster, with the remedy."""
        found = unreachable(fault, otherwise)
        return attrs.evolve(found, why=found.why + self.remedy(fault))

    def remedy(self, fault: FivespotError | None) -> str:
        """Return how to grant the permission that RBAC has denied, as a suffix for the message of `fault`.

        The text is empty for any other fault, and if this is not the controller's own cluster.
        """
        denied = isinstance(fault, Forbidden) and fault.lacks_permission
        return f"; to grant it: {GRANT_NODE_RIGHTS_REMEDY}" if self.is_own_cluster and denied else ""

    async def close(self) -> None:
        """Stop the streams and close the client."""
        await self.watches.close()
        await self.pods.close()
        await self.probe.close()
        await self.pool.close()
        await self.daemon_sets.close()
        await self.authors.close()
        await self.gateway.close()

    async def retire(self, wait_for_writes: Callable[[], Awaitable[None]]) -> None:
        """Close a connection that is no longer needed, but let its requests in flight finish.

        Cancelling a write would leave it unknown whether the server has applied it. Only the watches stop at
        once. `wait_for_writes` returns when the running writes to this cluster have ended.
        """
        await self.watches.close()
        await self.pods.close()
        await self.probe.close()
        await self.pool.close()
        await wait_for_writes()
        await self.daemon_sets.close()
        await self.authors.close()
        await self.gateway.close_when_idle()


def unreachable(fault: FivespotError | None, otherwise: str) -> Unknown:
    """Return Unknown, with the reason why a child cluster, or a part of one, cannot be read.

    The type of `fault` selects the reason. Without a fault, `otherwise` is the message.
    """
    known = (
        (SecretMissing, reasons.KUBECONFIG_MISSING),
        (KubeconfigRejected, reasons.KUBECONFIG_REJECTED),
        (Unauthorized, reasons.KUBECONFIG_REJECTED),
        (Forbidden, reasons.PERMISSION_DENIED),
    )
    found = (reason for kind, reason in known if isinstance(fault, kind))
    return Unknown(next(found, reasons.CHILD_CLUSTER_UNREACHABLE), str(fault or otherwise))
