"""The memory limit of the pods, in real control groups. `make test-memory` has the whole experiment."""

import json
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from fivespot.adapters.node.weights import in_force
from fivespot.core.agent.memory import MIB
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.memory.experiment import build_hog, in_group
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node
from tests.support.node.pods import pod

V1 = Path("/sys/fs/cgroup/memory")


def test_owners_program_survives_only_with_the_limit(agent_file: Path, tmp_path: Path) -> None:
    runs = in_group(agent_file, tmp_path, 1, "open steps mapped")
    assert [(run.case, run.protected, run.is_unharmed) for run in runs] == [
        ("open", False, False),
        ("steps", False, False),
        ("mapped", False, True),
        ("open", True, True),
        ("steps", True, True),
        ("mapped", True, True),
    ]


@pytest.mark.skipif(not V1.is_dir(), reason="needs cgroup v1; `make test-memory` has a guest with v2")
def test_guaranteed_pod_of_a_real_kubelet_is_ended_first(
    control_plane: ControlPlane, node_programs: NodePrograms, agent_file: Path, tmp_path: Path
) -> None:
    """A limit of 2 GiB on the node's control group plays the part of the host's memory."""
    plane, size = control_plane, {"cpu": "500m", "memory": "1900Mi"}
    greedy = pod(
        "default",
        "greedy",
        "desk",
        does="exec busybox tail /dev/zero",
        container={"resources": {"requests": size, "limits": size}},
        restartPolicy="Never",
    )
    with Node(plane, node_programs, name="desk", provider_id="test://desk") as node, ExitStack() as stack:

        def start(*command: object) -> subprocess.Popen[bytes]:
            process = stack.enter_context(subprocess.Popen([str(word) for word in command]))
            stack.callback(process.terminate)
            return process

        def status() -> dict[str, str]:
            return json.loads(plane.kubectl("get", "pod/greedy", "-n", "default", "-o", "json"))["status"]

        plane.kubectl("wait", "--for=create", "serviceaccount/default", "-n", "default", "--timeout=300s")
        plane.kubectl("wait", "--for=condition=Ready", "node/desk", "--timeout=300s")
        top, filled = V1 / node.folder.name, tmp_path / "filled"
        limit = top / "kubepods/memory.limit_in_bytes"
        kubelets = limit.read_text()
        (top / "memory.limit_in_bytes").write_text(str(2048 * MIB))
        (top / "owner").mkdir()
        enter = f'echo 1000 >/proc/self/oom_score_adj && echo 0 >{top}/owner/cgroup.procs && exec "$@"'
        owner = start("sh", "-c", enter, "sh", build_hog(tmp_path), 600, filled)
        wait_until(filled.exists, seconds=60, what="the owner's program has its memory")
        unit = start(
            *(agent_file, "owner-first", "--state-dir", tmp_path / "state", "--sysctl-root", tmp_path),
            *("--pods-cgroup", f"{top.name}/kubepods", "--owner-cgroup", f"{top.name}/owner"),
        )
        wait_until(lambda: in_force(tmp_path / "state"), seconds=60, what="the limit is set")
        plane.kubectl("apply", "-f", "-", input=json.dumps(greedy))
        wait_until(lambda: status().get("phase") == "Failed", seconds=120, what="the pod has ended")
        assert (status()["qosClass"], owner.poll()) == ("Guaranteed", None)
        assert int((top / "kubepods/memory.max_usage_in_bytes").read_text()) > 500 * MIB
        unit.terminate()
        assert (unit.wait(), limit.read_text()) == (0, kubelets)
