"""The memory limit of the pods, in real control groups. `make test-memory` has the whole experiment."""

from functools import partial
from pathlib import Path

import pytest

from tests.support.memory import desks
from tests.support.memory.cluster import running
from tests.support.memory.experiment import Run, in_group
from tests.support.memory.with_kubelet import job
from tests.support.node.binaries import NodePrograms

_CASES = ["open", "edges", "steps", "mapped"]


@pytest.fixture(scope="module")
def runs(agent_file: Path, tmp_path_factory: pytest.TempPathFactory) -> list[Run]:
    return in_group(agent_file, tmp_path_factory.mktemp("memory"), 1, " ".join(_CASES))


def test_owners_program_survives_only_with_the_limit(runs: list[Run]) -> None:
    assert [run.case for run in runs if run.spares_owner and not run.protected] == ["edges", "mapped"]
    assert [run.case for run in runs if run.spares_owner and run.protected] == _CASES


def test_limit_spares_the_pods_that_fit(runs: list[Run]) -> None:
    assert [run.case for run in runs if run.spares_pods and run.protected] == _CASES


@pytest.mark.ci(0)
@pytest.mark.skipif(not desks.V1.is_dir(), reason="needs cgroup v1; `make test-memory` has a guest with v2")
def test_job_gives_way_to_the_owner_and_completes(
    control_plane_programs: Path, node_programs: NodePrograms, agent_file: Path, tmp_path: Path
) -> None:
    """The kernel or the controller may end the pod, so the Job may use a try."""
    start_desk = partial(desks.in_group, programs=node_programs, agent=agent_file)
    with running(control_plane_programs, node_programs, tmp_path, start_desk) as cluster:
        assert job(cluster, timed=False).harms == []
