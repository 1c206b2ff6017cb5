"""The Jobs of deploy/jobs meet the mishaps of a plain Node, with a real kubelet and Job controller."""

import json
from collections.abc import Callable, Iterator
from typing import Any

import attrs
import pytest

from fivespot.core.names import HOURS_LEFT_LABEL
from tests.live.lender import Lender
from tests.live.shipped_jobs import (
    FOLDER,
    IMAGE,
    PODS_AT_ONCE,
    SHIPPED_STEPS,
    extended,
    has_condition,
    right_sums,
    shipped,
    with_cpu_request,
)
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.waiting import wait_until
from tests.support.node.node import Node
from tests.support.node.scheduler import Scheduler

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0), pytest.mark.timeout(1800)]

NAME = "desk-7"
LONG_WORK = "trap 'exit 1' TERM; while :; do sleep 1; done"
SURVIVORS = {"sums": PODS_AT_ONCE, "report": 1}
"""The Jobs that must not fail, with the number of their pods."""
Object = dict[str, Any]


@attrs.frozen
class JobDesk(Lender):
    node: Node

    def create(self, job: Object) -> None:
        self.plane.kubectl("create", "--warnings-as-errors", "-f", "-", input=json.dumps(job))

    def pods(self, job: str) -> list[Object]:
        return [pod for pod in self.plane.get("pods") if pod["metadata"]["labels"]["job-name"] == job]

    def running(self, *jobs: str) -> set[str]:
        return {
            pod["metadata"]["name"]
            for job in jobs
            for pod in self.pods(job)
            if pod["status"]["phase"] == "Running"
        }

    def tries_used(self, *jobs: str) -> list[int]:
        return [self.plane.get("job", job)["status"].get("failed", 0) for job in jobs]

    def until(self, what: str, done: Callable[[], object]) -> None:
        """Wait, but not if one of the survivors has failed."""

        def done_or_failed() -> object:
            for job in self.plane.get("jobs"):
                assert job["metadata"]["name"] not in SURVIVORS or not has_condition(job, "Failed"), job
            return done()

        wait_until(done_or_failed, seconds=600, what=what, every=0.5)

    def reach(self, phase: str) -> None:
        self.until(phase, lambda: self.phase(NAME) == phase)

    def await_successors(self, of: set[str]) -> set[str]:
        self.until("new pods run", lambda: len(self.running(*SURVIVORS) - of) == sum(SURVIVORS.values()))
        return self.running(*SURVIVORS)

    def printed_sums(self) -> list[int]:
        logs = sorted(self.node.folder.glob("pod-logs/default_sums-*/main/0.log"))
        return [int(line.split()[-1]) for log in logs for line in log.read_text().splitlines()]


@pytest.fixture(scope="module")
def desk(start_control_plane, node_programs, tmp_path_factory) -> Iterator[JobDesk]:
    """A desk that is lent for six hours. A drain on it has no timeout."""
    with (
        start_control_plane(controllers=(*DEFAULT_CONTROLLERS, "job-controller")) as plane,
        Scheduler(plane, node_programs),
        Node(plane, node_programs, name=NAME, provider_id="") as node,
    ):
        desk = JobDesk(plane, node)
        node.load_busybox(IMAGE)
        with desk.lending(
            NAME, folder=tmp_path_factory.mktemp("product"), notice="0s", onDrainTimeout="Hold"
        ):
            desk.reach("Active")
            yield desk


def run_of_cronjob(name: str, program: str) -> Object:
    """The Job may take all cores of this machine, so the run requests none."""
    template = shipped("cronjob.yaml", ("echo your report", json.dumps(program)))["spec"]["jobTemplate"]
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name},
        **with_cpu_request(template, "0"),
    }


def morning(desk: JobDesk) -> None:
    """The Job's finalizer outlasts a pod for a while. This one stays, and must not keep the desk."""
    kept = {"metadata": {"finalizers": ["example.com/kept"]}}
    desk.plane.kubectl("patch", "pod", min(desk.running("sums")), "-p", json.dumps(kept))
    desk.end_window_in(-1)
    desk.reach("Inactive")
    desk.end_window_in(6)


def reclaim(desk: JobDesk) -> None:
    desk.command("reclaim", "request", NAME, "--reason", "a game")
    desk.reach("Disabled")
    desk.command("reclaim", "release", NAME)


def power_cut(desk: JobDesk) -> None:
    desk.node.cut_power()
    desk.until("the kubelet reports 255", lambda: "'exitCode': 255" in str(desk.pods("sums")))


def late_restart_of_kubelet(desk: JobDesk) -> None:
    """The kubelet rejects a pod with a required affinity, which shows that it has checked all pods."""
    control = run_of_cronjob("affinity", LONG_WORK)
    term = {"matchExpressions": [{"key": HOURS_LEFT_LABEL, "operator": "Gt", "values": ["3"]}]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    control["spec"]["template"]["spec"]["affinity"] = {"nodeAffinity": required}
    desk.create(control)
    desk.until("the pod with an affinity runs", lambda: desk.running("affinity"))
    before = desk.running("report")
    desk.end_window_in(0.9)
    desk.until(
        "no hour is left",
        lambda: desk.plane.get("node", NAME)["metadata"]["labels"].get(HOURS_LEFT_LABEL) == "0",
    )
    desk.node.restart_kubelet()
    desk.until("its successor exists", lambda: len(desk.pods("affinity")) == 2)
    assert "NodeAffinity" in {pod["status"].get("reason") for pod in desk.pods("affinity")}
    assert desk.running("report") == before
    desk.end_window_in(6)


def suspension(desk: JobDesk) -> None:
    for job in SURVIVORS:
        desk.change("job", job, suspend=True)
    desk.until("the pods have ended", lambda: not desk.running(*SURVIVORS))
    for job in SURVIVORS:
        desk.change("job", job, suspend=False)


def test_unchanged_job_meets_every_mishap_and_completes(desk: JobDesk) -> None:
    """A run of the CronJob, which has asked for four hours, meets the same."""
    desk.plane.kubectl("apply", "--warnings-as-errors", "-f", str(FOLDER / "job.yaml"))
    desk.create(extended(run_of_cronjob("report", LONG_WORK), "Require remaining hours"))
    pods = desk.await_successors(set())
    for mishap in (morning, reclaim, power_cut):
        assert desk.tries_used(*SURVIVORS) == [0, 0]
        mishap(desk)
        pods = desk.await_successors(pods)
    late_restart_of_kubelet(desk)
    suspension(desk)
    desk.await_successors(pods)

    desk.until("the Job is complete", lambda: has_condition(desk.plane.get("job", "sums"), "Complete"))
    assert desk.printed_sums() == right_sums(8, SHIPPED_STEPS)
    assert desk.tries_used(*SURVIVORS) == [*SURVIVORS.values()], "only the power cut uses tries"


def test_wrong_program_fails_and_none_is_tried_for_ever(desk: JobDesk) -> None:
    tries = {}
    for status, count in ((1, 4), (137, 4)):
        job = shipped("job.yaml", ("name: sums", f"name: job-{status}"), ("sleep 1", f"exit {status}"))
        job["spec"]["parallelism"] = job["spec"]["completions"] = 1
        for each in (job, run_of_cronjob(f"run-{status}", f"exit {status}")):
            desk.create(each)
            tries[each["metadata"]["name"]] = count
    desk.until(
        "all have failed", lambda: all(has_condition(desk.plane.get("job", it), "Failed") for it in tries)
    )
    assert desk.tries_used(*tries) == [*tries.values()]
