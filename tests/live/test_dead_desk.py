"""The Job of deploy/jobs loses a desk, with real kubelets and a folder that both desks share.

The old pods have a grace period of an hour. At SIGTERM they save a checkpoint, and go on.
"""

import json
import os
import signal
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import attrs
import pytest

from tests.live.lender import Lender
from tests.live.shipped_jobs import has_condition, right_sums, short_job, with_short_tolerations
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.waiting import wait_until
from tests.support.node.node import Node
from tests.support.node.scheduler import Scheduler

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0), pytest.mark.timeout(1200)]

LOST, OTHER = "desk-1", "desk-2"
INDEXES = 2
STEP = "[ $step != 2 ] || until [ -e /work/go-$POD ]; do : >/work/waits-$POD; sleep 0.2; done"
"""The third step of a pod lasts until the test creates a file."""


@attrs.frozen
class Lab(Lender):
    node: Node
    work: Path

    def until(self, what: str, done: Callable[[], object]) -> None:
        def done_without_a_try() -> object:
            assert not self.plane.get("job", "sums")["status"].get("failed")
            return done()

        wait_until(done_without_a_try, seconds=300, what=what, every=0.2)

    def pods_on(self, node: str) -> dict[str, dict]:
        return {it["metadata"]["uid"]: it for it in self.plane.get("pods", fields=f"spec.nodeName={node}")}

    def await_half_done(self, node: str) -> list[str]:
        def waiting() -> list[str]:
            return [uid for uid in self.pods_on(node) if (self.work / f"waits-{uid}").exists()]

        self.until(f"the pods on {node} are half done", lambda: len(waiting()) == INDEXES)
        return waiting()

    def runs_a_pod(self) -> bool:
        return any("/work/sums-" in line for line in self.node.command_lines())

    def results(self) -> list[int]:
        return [int((self.work / f"sums-{index}.result").read_text()) for index in range(INDEXES)]


@pytest.fixture
def lab(start_control_plane, node_programs, tmp_path) -> Iterator[Lab]:
    with (
        start_control_plane(controllers=(*DEFAULT_CONTROLLERS, "job-controller")) as plane,
        Scheduler(plane, node_programs),
        Node(plane, node_programs, name=LOST, provider_id="") as node,
        Node(plane, node_programs, name=OTHER, provider_id=""),
    ):
        (work := tmp_path / "work").mkdir()
        lab = Lab(plane, node, work)
        with lab.lending(LOST, OTHER, folder=tmp_path):
            wait_until(
                lambda: lab.phase(LOST) == lab.phase(OTHER) == "Active", seconds=120, what="both are lent"
            )
            yield lab


# Each generator silences the desk, and brings it back when it is resumed.


def stays_off(lab: Lab) -> Iterator[None]:
    lab.node.stop()
    yield


def kubelet_wakes(lab: Lab) -> Iterator[None]:
    """It gets each change of its pods, in their order."""
    os.kill(lab.node.pids["kubelet"], signal.SIGSTOP)
    yield
    os.kill(lab.node.pids["kubelet"], signal.SIGCONT)


def kubelet_wakes_and_lists(lab: Lab) -> Iterator[None]:
    """Its watch has expired, so it gets only the last state of its pods."""
    os.kill(lab.node.pids["kubelet"], signal.SIGSTOP)
    _drop_watches(lab)
    yield
    _drop_watches(lab)
    os.kill(lab.node.pids["kubelet"], signal.SIGCONT)


def kubelet_restarts(lab: Lab) -> Iterator[None]:
    """It finds running containers of Failed pods."""
    lab.node.kill_kubelet()
    yield
    lab.node.restart_kubelet()


def _drop_watches(lab: Lab) -> None:
    lab.plane.kill("kube-apiserver")
    lab.plane.restart("kube-apiserver")


@pytest.mark.parametrize("loss", [stays_off, kubelet_wakes, kubelet_wakes_and_lists, kubelet_restarts])
def test_job_goes_on_without_its_desk(lab: Lab, loss) -> None:
    job = with_short_tolerations(short_job(INDEXES, INDEXES, STEP))
    spec = job["spec"]["template"]["spec"]
    spec |= {
        "terminationGracePeriodSeconds": 3600,
        "volumes": [{"name": "work", "hostPath": {"path": str(lab.work)}}],
    }
    lab.plane.kubectl("cordon", OTHER)
    lab.plane.kubectl("create", "-f", "-", input=json.dumps(job).replace("save; exit 143", "save"))
    old_pods = lab.await_half_done(LOST)
    lab.plane.kubectl("uncordon", OTHER)

    next(steps := loss(lab))
    for uid in lab.await_half_done(OTHER):
        (lab.work / f"go-{uid}").touch()
    lab.until("the Job is complete", lambda: has_condition(lab.plane.get("job", "sums"), "Complete"))
    assert lab.results() == right_sums(INDEXES)
    assert "may run on until the host answers" in lab.plane.kubectl("events", "--for", "job/sums")

    # In the morning, the old pods are still there, and are reported.
    lab.end_window_in(-1)
    lab.until(
        "the pods are reported", lambda: "given-up pods may still run" in str(lab.plane.get("sm", LOST))
    )
    assert sorted(lab.pods_on(LOST)) == sorted(old_pods)
    if loss is stays_off:
        return
    assert lab.runs_a_pod()
    returned_at = time.monotonic()
    next(steps, None)
    lab.until("the old containers have ended", lambda: not lab.runs_a_pod())
    print(f"{loss.__name__}: the containers ended after {time.monotonic() - returned_at:.1f} s")
    lab.until("the old pods are gone", lambda: not lab.pods_on(LOST))
    lab.until(
        "the report has ended", lambda: "NodeUndisturbed" not in str(lab.plane.get("sm", LOST)["status"])
    )
    assert lab.results() == right_sums(INDEXES)
    assert has_condition(lab.plane.get("job", "sums"), "Complete")
