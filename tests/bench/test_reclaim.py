"""The steps from the start of a program to the deleted Machine, on a real Node with forty busy pods.

The last line is the host's limit: how long the containers run after a simple client has deleted their pods.
"""

import asyncio
import statistics
import time
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS as POD_RESOURCE
from tests.adapters.node.started import unique
from tests.bench.fleets import in_parallel
from tests.live.desk import NAMESPACE, Desk, desk
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.node.binaries import NodePrograms

PODS = 40
RUNS = 10
"""Each takes about a minute."""


@pytest.fixture
def at(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    node_programs: NodePrograms,
    image: Path,
    tmp_path: Path,
) -> Iterator[Desk]:
    with desk(start_control_plane, make_cluster_api, node_programs, image, tmp_path, unique()) as made:
        yield made


@pytest.mark.timeout(0)
def test_reclaims_of_a_busy_node(at: Desk) -> None:
    seconds: dict[str, list[float]] = {}
    for _ in range(RUNS):
        at.join(PODS)
        with at.reclaim() as line:
            for step, took in line.seconds().items():
                seconds.setdefault(step, []).append(took)
            print({step: round(took, 3) for step, took in line.seconds().items()})
        at.release()
    print(f"\nseconds after the start of the program, {RUNS} runs, {PODS} busy pods")
    for step, values in seconds.items():
        print(f"{step:20} median {statistics.median(values):7.3f}  at most {max(values):7.3f}")
    print(
        f"no container runs {asyncio.run(without_us(at)):.3f} s after a simple client began to delete the "
        f"pods"
    )


async def without_us(at: Desk) -> float:
    """Delete the pods as a reclaim does. Return the seconds until no container runs."""
    at.join(PODS)
    containers = at.burn()
    begun = time.monotonic()
    async with await Gateway.connect(kubeconfig=at.world.in_child.plane.admin_kubeconfig) as gateway:
        names = [f"busy-{number}" for number in range(PODS)]
        await in_parallel(
            lambda name=name: gateway.delete(POD_RESOURCE, NAMESPACE, name, grace_seconds=0) for name in names
        )
    psutil.wait_procs(containers, timeout=60)
    return time.monotonic() - begun
