"""`5spot sandbox` as a process, and the real kubectl."""

import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.cli.running import EXAMPLES, manifests
from tests.docs import sections
from tests.live.product import DIES_WITH_US
from tests.support.controlplane.waiting import wait_until
from tests.support.shipped import output_of

START = "2026-03-02T18:31:00Z"
"""A minute after the window of the trading floor has opened."""
Kubectl = Callable[..., str]


@pytest.fixture(params=["1", "60"])
def speed(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture
def kubeconfig(tmp_path: Path, speed: str) -> Iterator[Path]:
    """A sandbox with the examples. At its end, it must leave no file."""
    file = tmp_path / "sandbox.conf"
    command = [*DIES_WITH_US, sys.executable, "-m", "fivespot", "sandbox", str(EXAMPLES)]
    options = ["--start", START, "--for", "7d", "--speed", speed, "--write-kubeconfig", str(file)]
    with (tmp_path / "log").open("w") as log:
        process = subprocess.Popen([*command, *options], stdout=log, stderr=log)
        try:
            wait_until(file.exists, seconds=60, what="the sandbox has a kubeconfig")
            yield file
        finally:
            process.send_signal(signal.SIGTERM)
            status = process.wait(timeout=240)
    assert (status, file.exists()) == (130, False), (tmp_path / "log").read_text()
    assert "501" not in (tmp_path / "log").read_text()


@pytest.fixture
def kubectl(kubeconfig: Path, control_plane_programs: Path, tmp_path: Path) -> Kubectl:
    """Runs kubectl, and returns its output. With `fails=True`, it must fail, and its error is returned."""

    def run(*arguments: str, input: str = "", fails: bool = False) -> str:  # noqa: A002 - as subprocess calls it
        done = subprocess.run(
            [str(control_plane_programs / "kubectl"), *arguments],
            env={"KUBECONFIG": str(kubeconfig), "HOME": str(tmp_path), "PATH": os.environ["PATH"]},
            input=input,
            capture_output=True,
            text=True,
            timeout=240,
            check=False,
        )
        assert (done.returncode != 0) is fails, (arguments, done.stdout, done.stderr)
        return done.stderr if fails else done.stdout

    return run


def machine(**spec: Any) -> dict[str, Any]:
    """Return a machine that the examples do not have, on the schedule of the trading floor."""
    embedded = {
        "bootstrapSpec": (
            "bootstrap.cluster.x-k8s.io/v1beta1",
            "K0sWorkerConfig",
            {"version": "v1.37.2+k0s.0"},
        ),
        "infrastructureSpec": (
            "infrastructure.cluster.x-k8s.io/v1beta1",
            "RemoteMachine",
            {"address": "10.20.2.99", "port": 22, "user": "k0s", "sshKeyRef": {"name": "ssh"}},
        ),
    }
    schedule = {
        "apiVersion": "spotschedules.5spot.finos.org/v1alpha1",
        "kind": "TimeBasedSpotSchedule",
        "name": "out-of-hours",
    }
    parts = {
        name: dict(zip(("apiVersion", "kind", "spec"), part, strict=True)) for name, part in embedded.items()
    }
    return {
        "apiVersion": "5spot.finos.org/v1beta1",
        "kind": "ScheduledMachine",
        "metadata": {"name": "desk-99", "namespace": "floor-2"},
        "spec": {"schedule": schedule, "clusterName": "floor-2", **parts, **spec},
    }


def test_kubectl_works_with_the_sandbox(kubectl: Kubectl, speed: str) -> None:
    assert "unchanged" in kubectl("apply", "-f", str(EXAMPLES))
    assert "created" in kubectl("create", "-f", "-", input=manifests(machine()))
    refused = kubectl("apply", "-f", "-", input=manifests(machine(clusterNam="x")), fails=True)
    assert 'unknown field "spec.clusterNam"' in refused
    listed = {"apiVersion": "v1", "kind": "List", "items": [machine()]}
    assert "desk-99" in kubectl("apply", "-f", "-", input=json.dumps(listed))
    listed["items"] = [machine(clusterNam="x")]
    refused = kubectl("apply", "-f", "-", input=json.dumps(listed), fails=True)
    assert 'unknown field "spec.clusterNam"' in refused
    taint = {"key": "5spot.finos.org/x", "effect": "NoSchedule"}
    refused = kubectl("apply", "-f", "-", input=manifests(machine(nodeTaints=[taint])), fails=True)
    assert "spec.nodeTaints[0].key" in refused
    header, row = kubectl("get", "sm", "desk-99", "-n", "floor-2").splitlines()
    assert header.split()[:4] == ["NAME", "PHASE", "READY", "INSCHEDULE"]
    assert row.startswith("desk-99")
    assert "The schedule that says when" in kubectl("explain", "sm.spec.schedule")
    if speed == "60":
        joined = "--for=jsonpath={.status.phase}=Active"
        kubectl("wait", "sm/desk-99", "-n", "floor-2", joined, "--timeout=300s")
        assert "Provisioning" in kubectl("describe", "sm", "desk-99", "-n", "floor-2")
        kubectl("cordon", "desk-99")
        nodes = json.loads(kubectl("get", "nodes", "desk-99", "-o", "json"))
        assert nodes["spec"]["unschedulable"] is True
        # kubectl waits until the controller has removed the machine and its finalizer.
        kubectl("delete", "sm", "desk-99", "-n", "floor-2", "--timeout=300s")
        assert "not found" in kubectl("get", "node", "desk-99", fails=True)


@pytest.mark.ci(0)
@pytest.mark.parametrize("speed", ["60"])
def test_commands_of_the_page_run(
    kubeconfig: Path, kubectl: Kubectl, control_plane_programs: Path, tmp_path: Path
) -> None:
    environment = sections.environment_with(control_plane_programs.resolve())
    shell = {"cwd": tmp_path, "env": environment | {"KUBECONFIG": str(kubeconfig), "HOME": str(tmp_path)}}
    assert "Next changes" in output_of(*sections.script("sandbox.md", "Five things to try"), **shell)
    kubectl("wait", "pod/web", "--for=jsonpath={.status.phase}=Running", "--timeout=300s")
    kubectl("wait", "pdb/web", "--for=jsonpath={.status.currentHealthy}=1", "--timeout=300s")
    assert json.loads(output_of("5spot", "history", "-A", "-o", "json", **shell))["total"]["seconds"]["lent"]
    wait_until(lambda: "Until " in output_of("5spot", "pool", **shell), seconds=60, what="the pool has hosts")
    assert "Stale" not in output_of("5spot", "pool", **shell)

    (tmp_path / "deploy").symlink_to(EXAMPLES.parent)
    assert "desk-7" in output_of(*sections.script("sandbox.md", "Your own manifests"), **shell)
