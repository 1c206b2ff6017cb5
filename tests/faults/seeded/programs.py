"""The other programs of a night: kubelets that sleep, a slow Cluster API, and rival controllers."""

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager

from fivespot.cli.sandbox.apiserver.store import Key, Revision
from tests.support.faultyapi import FakeApi
from tests.support.site.installer import Installer
from tests.support.site.lab import Lab
from tests.support.site.plain_node import PlainNode

_REACTS = 0.5
"""Seconds that another controller needs to undo a change."""


class Programs(Installer):
    """The installer, and the kubelets of plain Nodes. While one sleeps, no pod of its Node ends.

    Attributes:
        stalled: the Machines that Cluster API does not get to.
    """

    def __init__(self, management: FakeApi, children: Mapping[str, FakeApi]) -> None:
        super().__init__(management, children)
        self.stalled: set[str] = set()
        self._asleep: set[str] = set()

    def sleep(self, node: PlainNode) -> None:
        self._asleep.add(node.name)
        node.set_ready("Unknown")

    def wake(self, node: PlainNode) -> None:
        """Start a kubelet. It counts each grace period from now."""
        self._asleep.discard(node.name)
        node.set_ready("True")
        for key, pod in node.server.world.store.items("pods"):
            if pod["spec"]["nodeName"] == node.name:
                self.notice(Revision("pods", key, None, pod, 0))

    def _end_pod(self, key: Key, uid: str) -> None:
        pods = (child.world.store.get("pods", key) for child in self._children.values())
        if not any(pod and pod["spec"]["nodeName"] in self._asleep for pod in pods):
            super()._end_pod(key, uid)

    def _reconcile(self, key: Key) -> None:
        if key[1] not in self.stalled:
            super()._reconcile(key)


@asynccontextmanager
async def _running(here: Lab, is_due: Callable[[], bool], act: Callable[[], object]) -> AsyncIterator[None]:
    """Run a controller during the block."""

    async def loop() -> None:
        while True:
            await here.until(is_due)
            await asyncio.sleep(_REACTS)
            if is_due():
                act()

    task = asyncio.ensure_future(loop())
    try:
        yield
    finally:
        task.cancel()
        await asyncio.wait([task])
    assert task.cancelled(), task.exception()


@asynccontextmanager
async def pod_is_kept(node: PlainNode, app: str, *, heeds_cordon: bool) -> AsyncIterator[None]:
    """Keep a pod with `nodeName` on a Node. Longhorn does so, unless the Node is cordoned."""
    last = ""

    def is_due() -> bool:
        return last not in node.pods() and not (heeds_cordon and node.body["spec"].get("unschedulable"))

    def replace() -> None:
        nonlocal last
        last = node.place_pod(owner=f"{node.name}-keeper", app=app)

    async with _running(node.here, is_due, replace):
        yield


@asynccontextmanager
async def taint_is_stripped(here: Lab, name: str, key: str, strip: Callable[[], None]) -> AsyncIterator[None]:
    """Call `strip` whenever a Node has the taint with this key, as a tool that owns all its taints does."""

    def is_due() -> bool:
        return any(each["key"] == key for each in here.node(name).get("spec", {}).get("taints") or ())

    async with _running(here, is_due, strip):
        yield
