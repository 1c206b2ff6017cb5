"""The steps from the start of a program to the deleted Machine, on a real Node with forty busy pods.

The last line is the host's limit: how long the containers run after a bare client has deleted their pods.
"""

import os
import statistics
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.adapters.node.started import unique
from tests.bench.bare_reclaim import bare_client
from tests.live.desk import KubeletDesk, desk
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.node.binaries import NodePrograms

PODS = 40
RUNS = int(os.environ.get("FIVESPOT_BENCH_TURNS", "10"))
"""Each takes about a minute."""


@pytest.fixture
def at(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    node_programs: NodePrograms,
    image: Path,
    tmp_path: Path,
) -> Iterator[KubeletDesk]:
    with desk(start_control_plane, make_cluster_api, node_programs, image, tmp_path, unique()) as made:
        yield made


@pytest.mark.timeout(0)
def test_reclaims_of_a_busy_node(at: KubeletDesk) -> None:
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
    with bare_client(at) as reclaim:
        at.join(PODS)
        print(f"no container runs {reclaim(at.burn()):.3f} s after a bare client began to delete the pods")
