"""The kubelets that k0s starts: simulated or real ones."""

import asyncio
import contextlib
from collections import defaultdict
from typing import Final

from fivespot.adapters.kube.client.errors import AlreadyExists
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS, Object, Resource
from fivespot.cli.sandbox.local_cluster.kubelets import ProviderHosts
from tests.support.node.pods import NEVER_ENDS
from tests.support.standins.kubelets import BeatingKubelets

MACHINE_NAME: Final = "k0smotron.io/machine-name"
_SHORTEST_GRACE: Final = 1


class K0sKubelets(BeatingKubelets):
    """Kubelets that register without a provider id. They are simulated, unless there are `real` ones.

    Attributes:
        images: the images that the simulated kubelet of each Node has pulled.
        containers: the uids of the pods whose simulated containers run on the host of each Node. One with
            the script NEVER_ENDS uses up its grace period.
    """

    def __init__(self, child: Gateway, real: ProviderHosts | None) -> None:
        super().__init__(child)
        self._real = real
        self.images: defaultdict[str, set[str]] = defaultdict(set)
        self.containers: defaultdict[str, set[str]] = defaultdict(set)

    async def start(self, node: str, machine: str) -> None:
        """Start a kubelet. It registers only now: if its Node is deleted later, the Node stays deleted."""
        if self._real is not None:
            await self._real.switch_on(node, "")
            return
        await self.resume(node)
        labels = {"kubernetes.io/hostname": node, MACHINE_NAME: machine}
        with contextlib.suppress(AlreadyExists):
            await self._child.create(NODES, None, {"metadata": {"name": node, "labels": labels}})

    async def resume(self, node: str) -> None:
        """Let a simulated kubelet report its Node as Ready, if the Node exists."""
        self._ready_at[node] = 0
        self.reconcile_again(NODES, "", node, 0)

    async def stop(self, node: str) -> None:
        """Stop a kubelet. Unlike after `switch_off`, its Node stays Ready until heartbeats are missed."""
        self._ready_at.pop(node, None)
        if self._real is not None:
            await self._real.switch_off(node)

    async def reconcile(self, resource: Resource, body: Object) -> None:
        """Reconcile a Node or a pod. A pod neither starts nor ends while its kubelet does not run."""
        if resource == PODS:
            meta, spec = body["metadata"], body["spec"]
            if spec.get("nodeName") not in self._ready_at:
                self.reconcile_again(PODS, meta["namespace"], meta["name"], 0.5)
                return
            self.images[spec["nodeName"]] |= {container["image"] for container in spec["containers"]}
            if "deletionTimestamp" not in meta:
                self.containers[spec["nodeName"]].add(meta["uid"])
            elif meta["uid"] in self.containers[spec["nodeName"]]:
                self.reconcile_again(PODS, meta["namespace"], meta["name"], 0.05)
                return
        await super().reconcile(resource, body)

    def _on_change(
        self, resource: Resource, key: tuple[str, str], old: Object | None, new: Object | None
    ) -> None:
        # A pod that is deleted by force gets no further reconcile.
        if resource == PODS and _is_wanted(old) and not _is_wanted(new):
            self._end_container(old, after=_seconds_to_end(new or old))
        super()._on_change(resource, key, old, new)

    def _end_container(self, pod: Object, *, after: float) -> None:
        """End a pod's container after some seconds, or later, when its kubelet runs again."""
        node = pod["spec"].get("nodeName", "")

        def end() -> None:
            if node in self._ready_at:
                self.containers[node].discard(pod["metadata"]["uid"])
            elif pod["metadata"]["uid"] in self.containers[node]:
                self._end_container(pod, after=0.5)

        asyncio.get_running_loop().call_later(after, end)


def _is_wanted(pod: Object | None) -> bool:
    return pod is not None and "deletionTimestamp" not in pod["metadata"]


def _seconds_to_end(pod: Object) -> float:
    if NEVER_ENDS not in pod["spec"]["containers"][0].get("command", ()):
        return 0
    return max(pod["metadata"].get("deletionGracePeriodSeconds", 0), _SHORTEST_GRACE)
