"""The memory limit of the pods, in real control groups. `make test-memory` has the whole experiment."""

import os
import subprocess
from functools import partial
from pathlib import Path

import pytest

from fivespot.adapters.node.memory_groups import MemoryGroups
from fivespot.core.agent.resources.memory import MIB
from tests.support.controlplane.waiting import wait_until
from tests.support.memory import desks
from tests.support.memory.cluster import running
from tests.support.memory.experiment import Run, build_hog, in_group
from tests.support.memory.with_kubelet import job
from tests.support.node.binaries import NodePrograms
from tests.support.node.host import cgroup

_CASES = ["open", "enters_reserve", "steps", "mapped"]


@pytest.fixture(scope="module")
def runs(agent_file: Path, tmp_path_factory: pytest.TempPathFactory) -> list[Run]:
    return in_group(agent_file, tmp_path_factory.mktemp("memory"), 1, " ".join(_CASES))


def test_owners_program_survives_only_with_the_limit(runs: list[Run]) -> None:
    assert [run.case for run in runs if run.spares_owner and not run.protected] == [
        "enters_reserve",
        "mapped",
    ]
    assert [run.case for run in runs if run.spares_owner and run.protected] == _CASES


def test_limit_spares_the_pods_that_fit(runs: list[Run]) -> None:
    pods_live = {run.case: run.pods_live for run in runs if run.protected and not run.may_lose_plugin}
    assert pods_live == {"enters_reserve": True, "steps": True, "mapped": True}


@pytest.mark.skipif(not desks.V1.is_dir(), reason="only cgroup v1 refuses a limit below the usage")
@pytest.mark.skipif(os.geteuid() != 0, reason="control groups need root")
@pytest.mark.filterwarnings("ignore:.*use of fork:DeprecationWarning")
def test_growing_pod_does_not_outrun_its_own_limit(tmp_path: Path) -> None:
    """If it does, the limit of all pods follows it up, and the kernel may end the owner's program."""
    name, lag = f"5spot-growing-{os.getpid()}", 6 * MIB
    real, seen = desks.V1 / name, tmp_path / "memory" / name
    script = f"echo 0 >{real}/cgroup.procs && exec {build_hog(tmp_path)} 48 {tmp_path}/full"
    with cgroup(name), subprocess.Popen(["sh", "-c", script]) as pod:
        try:
            wait_until((tmp_path / "full").exists, seconds=60, what="the pod has its memory")
            # The group is real, but its usage reads as if the pod had grown by `lag` since.
            seen.mkdir(parents=True)
            for file in ("memory.limit_in_bytes", "memory.stat", "cgroup.procs", "tasks"):
                (seen / file).symlink_to(real / file)
            usage = int((real / "memory.usage_in_bytes").read_text())
            (seen / "memory.usage_in_bytes").write_text(str(usage - lag))
            MemoryGroups(tmp_path).set_limit(name, 16 * MIB)
            assert int((real / "memory.limit_in_bytes").read_text()) < usage + 16 * MIB
        finally:
            pod.kill()


@pytest.mark.ci(0)
@pytest.mark.skipif(not desks.V1.is_dir(), reason="needs cgroup v1; `make test-memory` has a guest with v2")
def test_job_gives_way_to_the_owner_and_completes(
    control_plane_programs: Path, node_programs: NodePrograms, agent_file: Path, tmp_path: Path
) -> None:
    """The kernel or the controller may end the pod, so the Job may use a try."""
    start_desk = partial(desks.in_group, programs=node_programs, agent=agent_file)
    with running(control_plane_programs, node_programs, tmp_path, start_desk) as cluster:
        assert job(cluster, timed=False).harms == []
