"""The processor time of control groups, in folders as cgroup v1 and v2 have them, and in this kernel's."""

import os
import subprocess
from pathlib import Path

import pytest

from fivespot.adapters.node.processor_time import MOUNT, processor_times
from fivespot.core.agent.owner.load import LOAD_GROUPS
from fivespot.core.errors import FivespotError
from tests.adapters.node.cgroup_usage import BOTH, V1, V2, groups
from tests.adapters.node.started import unique


@pytest.mark.parametrize("top", [V2, BOTH, V1])
def test_each_named_group_counts_once_and_no_pod(tmp_path: Path, top: str) -> None:
    docker = "system.slice/docker-1.scope"
    others = {"user.slice/user-7.slice": 2, "system.slice/kubelet.service": 8, "kubepods.slice": 9}
    mount = groups(tmp_path, top, {"user.slice": 3, docker: 4, **others})
    assert processor_times("user.slice", mount) == {"user.slice": 3}
    named = "/user.slice/, user.slice/*,system.slice/docker-*.scope,slurm,kube*,,.."
    assert processor_times(named, mount) == {"user.slice": 3, docker: 4}


@pytest.mark.parametrize("top", [V2, BOTH, V1])
def test_default_counts_people_and_spares_the_cluster(tmp_path: Path, top: str) -> None:
    people = (
        "user.slice",
        "system.slice/docker-0a1b.scope",
        "docker/0a1b",
        "machine.slice/libpod-0a1b.scope",
        "system.slice/slurmstepd.scope",
        "system.slice/lab-1_slurmstepd.scope",
        "slurm",
        "slurm_lab-1",
    )
    cluster = (
        "kubepods.slice/kubepods-pod1.slice/docker-2c3d.scope",
        "system.slice",
        "system.slice/containerd.service",
        "system.slice/docker.service",
        "system.slice/kubelet.service",
        "docker/node",
        "docker/node/kubepods",
        "system.slice/docker-node.scope",
        "system.slice/docker-node.scope/kubepods.slice",
    )
    mount = groups(tmp_path, top, dict.fromkeys(people + cluster, 1))
    assert processor_times(",".join(LOAD_GROUPS), mount).keys() == set(people)


def test_docker_without_a_container_is_idle(tmp_path: Path) -> None:
    mount = groups(tmp_path, V1, {"user.slice": 3, "docker": 1})
    (mount / "systemd/docker").mkdir(parents=True)
    (mount / "systemd/docker/cgroup.procs").touch()
    assert processor_times(",".join(LOAD_GROUPS), mount) == {"user.slice": 3}


def test_group_of_a_login_is_idle_after_the_logout(tmp_path: Path) -> None:
    assert processor_times("user.slice/user-7.slice", groups(tmp_path, V2, {"user.slice": 3})) == {}


def test_missing_counter_is_not_an_idle_owner(tmp_path: Path) -> None:
    mount = groups(tmp_path, V1, {"docker": 1})
    with pytest.raises(FivespotError, match="no control group user"):
        processor_times("user.slice", mount)
    (mount / "systemd/user.slice").mkdir(parents=True)
    with pytest.raises(FivespotError, match=r"set-property user.slice CPUAccounting=yes"):
        processor_times("docker,user.slice", mount)


@pytest.mark.slow
@pytest.mark.skipif(os.geteuid() != 0, reason="a control group needs root")
@pytest.mark.parametrize("top", [it for it in (V2, BOTH, V1) if (MOUNT / it / "cgroup.procs").exists()])
def test_kernel_counts_a_busy_process(top: str) -> None:
    (group := MOUNT / top / unique()).mkdir()
    try:
        # The kernel ends the loop after one second of processor time.
        busy = f"echo $$ >{group}/cgroup.procs; ulimit -t 1; while :; do :; done"
        subprocess.run(["sh", "-c", busy], check=False)
        assert processor_times(group.name) == {group.name: pytest.approx(1, abs=0.5)}
    finally:
        group.rmdir()
