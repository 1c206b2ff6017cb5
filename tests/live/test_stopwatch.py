"""An owner starts a program while pods burn CPU. The machine leaves the cluster until it is released."""

from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from tests.adapters.node.started import unique
from tests.live.desk import KubeletDesk, desk
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.node.binaries import NodePrograms

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0)]

PODS = 10
"""They keep every core busy while other tests run. `tests/bench/test_reclaim.py` has 40."""


@pytest.fixture(scope="module")
def at(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    node_programs: NodePrograms,
    image: Path,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[KubeletDesk]:
    with desk(
        start_control_plane,
        make_cluster_api,
        node_programs,
        image,
        tmp_path_factory.mktemp("desk"),
        unique(),
    ) as made:
        yield made


@pytest.mark.timeout(1800)
def test_owner_has_the_machine_back_until_it_is_released(at: KubeletDesk) -> None:
    at.join(PODS)
    assert len(at.containers()) == PODS
    neighbour = at.neighbour()
    with at.reclaim() as first:
        print("".join(f"{seconds:8.3f} s  {step}\n" for step, seconds in first.seconds().items()))
        at.require_out()
        assert at.neighbour() == neighbour
        for _ in range(3):
            at.answer(active=False)
            at.answer(active=True)
            at.require_out()
        assert psutil.Process(first.pid).status() == psutil.STATUS_SLEEPING, "the owner's program runs on"
    at.release()
    at.join(pods=0)
    with at.reclaim():
        at.require_out()
    assert len(at.machines_created()) == 2
    assert at.evictions() == []
