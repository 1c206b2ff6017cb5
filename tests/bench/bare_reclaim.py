"""The host's own limit for a reclaim: a client that only deletes the busy pods, without agent or status."""

import asyncio
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import psutil

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS
from tests.bench.fleets import in_parallel
from tests.live.desk import NAMESPACE, KubeletDesk
from tests.live.product import DIES_WITH_US, ROOT
from tests.support.controlplane.waiting import wait_for_exits


@contextmanager
def bare_client(at: KubeletDesk) -> Iterator[Callable[[list[psutil.Process]], float]]:
    """Start the client as a process of its own, like the controller.

    Yield a function that lets it delete the pods, and returns the seconds until these containers have ended.
    """
    line = [*DIES_WITH_US, sys.executable, "-m", __name__, str(at.world.in_child.plane.admin_kubeconfig)]
    with subprocess.Popen(line, cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
        assert client.stdout.readline()

        def reclaim(containers: list[psutil.Process]) -> float:
            begun = time.monotonic()
            print(file=client.stdin, flush=True)
            wait_for_exits(container.pid for container in containers)
            return time.monotonic() - begun

        yield reclaim


async def _delete_pods_for_each_line(kubeconfig: Path) -> None:
    async with await Gateway.connect(kubeconfig=kubeconfig) as gateway:
        print("connected", flush=True)
        while await asyncio.to_thread(sys.stdin.readline):
            names = [pod["metadata"]["name"] for pod in (await gateway.list(PODS, NAMESPACE)).each()]
            await in_parallel(
                partial(gateway.delete, PODS, NAMESPACE, name, grace_seconds=0) for name in names
            )


if __name__ == "__main__":
    asyncio.run(_delete_pods_for_each_line(Path(sys.argv[1])))
