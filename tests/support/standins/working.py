"""Run stand-ins against two clusters."""

import asyncio
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.sandbox.worker import Worker

Makes = Callable[[Gateway, Gateway], Sequence[Worker]]
"""Returns the workers for gateways to the management cluster and the child cluster."""


async def work(management: Path, child: Path, make: Makes) -> None:
    """Run the workers that `make` returns, until cancelled. `management` and `child` are kubeconfigs."""
    async with (
        await Gateway.connect(kubeconfig=management) as gateway,
        await Gateway.connect(kubeconfig=child) as nodes,
        asyncio.TaskGroup() as group,
    ):
        for worker in make(gateway, nodes):
            group.create_task(worker.run())


async def serve(make: Makes) -> None:
    """Run the workers in this process, whose arguments are the two kubeconfigs."""
    management, child = map(Path, sys.argv[1:])
    await work(management, child, make)
