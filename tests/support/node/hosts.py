"""Hosts with real kubelets. The stand-in provider decides which hosts join the cluster and which leave it."""

import asyncio
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from types import TracebackType
from typing import Any, Self

from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import ControlPlaneFailed
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node


class RealHosts:
    """One `Node` for each host that has joined, by its name. All are stopped at the end of the `with` block.

    Args:
        plane: the cluster that the hosts join.
        programs: the programs of a node.
        static_pods: returns the manifests of a host's static pods for its name.
        images: image archives to import on every host.
        taints: with which every kubelet registers.
    """

    def __init__(
        self,
        plane: ControlPlane,
        programs: NodePrograms,
        static_pods: Callable[[str], Sequence[Mapping[str, Any]]] = lambda _name: (),
        images: Sequence[Path] = (),
        taints: Sequence[str] = (),
    ) -> None:
        self._plane = plane
        self._programs = programs
        self._static_pods = static_pods
        self._images = images
        self._taints = taints
        self.nodes: dict[str, Node] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        for name in tuple(self.nodes):
            self._stop(name)

    async def switch_on(self, name: str, provider_id: str) -> None:
        """Start a host's kubelet unless it runs, and return when its Node is registered."""
        if name not in self.nodes:
            await asyncio.to_thread(self._start, name, provider_id)

    async def switch_off(self, name: str) -> None:
        """Stop everything that runs on a host. Without effect if the host is off."""
        await asyncio.to_thread(self._stop, name)

    def _start(self, name: str, provider_id: str) -> None:
        try:
            made = Node(
                self._plane,
                self._programs,
                name=name,
                provider_id=provider_id,
                static_pods=self._static_pods(name),
                taints=self._taints,
            )
        except ControlPlaneFailed as error:
            # The stand-in ends with this error, and its tests with a time-out that does not show it.
            # So print it here.
            print(f"host {name}: {error}", file=sys.stderr)
            raise
        # Register the node in this thread: the thread continues even if the awaiting task is cancelled.
        self.nodes[name] = made
        for image in self._images:
            made.load_image(image)

    def _stop(self, name: str) -> None:
        if node := self.nodes.pop(name, None):
            node.stop()
