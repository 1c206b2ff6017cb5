"""The tests' control plane can be read after a restart, leaves nothing, and names missing programs."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until

ROOT = Path(__file__).parents[2]

# Start a control plane, print its folder and process ids, and wait to be killed.
HOLDER = """
import json, sys, time
from pathlib import Path
from tests.support.controlplane.controlplane import ControlPlane
plane = ControlPlane(Path(sys.argv[1]))
print(json.dumps({"folder": str(plane.folder), "pids": dict(plane.pids)}), flush=True)
time.sleep(600)
"""


def test_read_after_a_restart_waits_for_the_watch_cache(start_control_plane: StartControlPlane) -> None:
    """The first request for a custom resource starts its cache. Until that is filled, a list gets a 429."""
    with start_control_plane() as plane:
        plane.kubectl("apply", "--server-side", "--filename", str(ROOT / "deploy/crds"))
        plane.wait_for_definitions()
        kinds = [crd["metadata"]["name"] for crd in plane.get("crd")]
        assert len(kinds) == len(list((ROOT / "deploy/crds").glob("*.yaml")))
        plane.kill("kube-controller-manager")  # its garbage collector could ask first
        plane.kill("kube-apiserver")
        plane.restart("kube-apiserver")

        for kind in kinds:
            assert plane.get(kind) == []


def test_killed_run_leaves_no_process_and_no_file(control_plane_programs: Path) -> None:
    with subprocess.Popen(
        [sys.executable, "-c", HOLDER, str(control_plane_programs)],
        cwd=ROOT,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
        start_new_session=True,
    ) as holder:
        assert holder.stdout is not None
        where = json.loads(holder.stdout.readline())
        pids = where["pids"].values()
        assert len([pid for pid in pids if psutil.pid_exists(pid)]) == 4
        os.killpg(holder.pid, signal.SIGKILL)
    wait_until(
        lambda: not any(map(psutil.pid_exists, pids)) and not Path(where["folder"]).exists(),
        seconds=30,
        what="processes and folder gone",
    )


@pytest.mark.parametrize(("required", "outcome"), [("", "1 skipped"), ("1", "1 error")])
def test_missing_programs_skip_or_fail_with_the_reason(tmp_path: Path, required: str, outcome: str) -> None:
    """With FIVESPOT_REQUIRE_LIVE, missing programs are an error. Otherwise the test is skipped."""
    (tmp_path / "etcd").touch(mode=0o755)
    one = f"{__file__}::{test_killed_run_leaves_no_process_and_no_file.__name__}"
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", one],
        cwd=ROOT,
        env={**os.environ, "FIVESPOT_CONTROL_PLANE": str(tmp_path), "FIVESPOT_REQUIRE_LIVE": required},
        capture_output=True,
        text=True,
        check=False,
    )
    assert outcome in done.stdout
    assert f"not against a real control plane: FIVESPOT_CONTROL_PLANE={tmp_path} lacks" in done.stdout
