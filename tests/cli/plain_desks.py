"""Add machines with `spec.node` to `Floors`, and run their controller."""

import contextlib
from collections.abc import Iterator
from typing import Any

from anyio.from_thread import start_blocking_portal

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL, FINALIZER
from tests.cli.floors import Floors
from tests.support import builders
from tests.support.desks import plain_desk

CLOSED = {"key": CLOSED_TAINT, "effect": "NoSchedule"}


def plain(name: str, node: str = "", **spec: Any) -> dict[str, Any]:
    """Return a machine that, by default, lends the Node of the same name."""
    return plain_desk(name, node or name, **spec)


def add_desk(floors: Floors, name: str, status: object = None, *, consent: str = "default") -> None:
    """Create an open Node, and its machine in `default`. Without a status, the machine is lent."""
    body = {"metadata": {"name": name, "labels": {CONSENT_LABEL: consent}}}
    node = floors.server.create("v1", "nodes", body)["metadata"]
    lent = {"lentSince": "2026-03-02T19:00:00Z", "nodeRef": {"name": name, "uid": node["uid"]}}
    machine = builders.changed(plain(name, reclaim={}), {"metadata.finalizers": [FINALIZER]})
    floors.add("default", machine, status or lent)


@contextlib.contextmanager
def controller(floors: Floors) -> Iterator[None]:
    async def reconcile() -> None:
        async with await Gateway.connect(kubeconfig=str(floors.kubeconfig)) as gateway:
            await MachineController(gateway, SystemClock()).run(no_election)

    with start_blocking_portal() as portal:
        running = portal.start_task_soon(reconcile)
        try:
            yield
        finally:
            running.cancel()
