"""Run stand-ins against two clusters."""

import asyncio
import sys
from collections.abc import Callable, Coroutine, Iterable
from pathlib import Path
from typing import Any

from fivespot.adapters.kube.client.gateway import Gateway

Job = Coroutine[Any, Any, None]
Makes = Callable[[Gateway, Gateway], Iterable[Job]]
"""Returns the jobs for gateways to the management cluster and the child cluster."""


async def work(management: Path, child: Path, make: Makes) -> None:
    """Run the jobs that `make` returns, until cancelled. `management` and `child` are kubeconfigs."""
    async with (
        await Gateway.connect(kubeconfig=management) as gateway,
        await Gateway.connect(kubeconfig=child) as nodes,
        asyncio.TaskGroup() as group,
    ):
        for job in make(gateway, nodes):
            group.create_task(job)


async def serve(make: Makes) -> None:
    """Run the jobs in this process, whose arguments are the two kubeconfigs."""
    management, child = map(Path, sys.argv[1:])
    await work(management, child, make)
