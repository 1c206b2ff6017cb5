"""The queue and the Job of deploy/jobs, with the real Kueue, scheduler, Job controller and kubelets.

A desk has room for two pods. Evenings and mornings are edits of the schedule, and a reclaim is the annotation
that an agent would write. Cluster API is the stand-in.
"""

import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import attrs
import pytest
import yaml

from fivespot.core.names import (
    CONSENT_LABEL,
    GIVEN_UP_REASON,
    HOURS_LEFT_LABEL,
    LEAVING_TAINT,
    LENT_LABEL_AND_TAINT,
    RECLAIM_REQUESTED,
    UNREACHABLE_TAINT,
)
from tests.live import product
from tests.live.shipped_jobs import (
    FOLDER,
    has_condition,
    right_sums,
    short_job,
    with_cpu_request,
    with_short_tolerations,
)
from tests.support.clusterapi.binaries import Found
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.kueue.manager import Kueue
from tests.support.node.binaries import NodePrograms
from tests.support.node.hosts import RealHosts
from tests.support.node.node import Node
from tests.support.node.scheduler import Scheduler

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0), pytest.mark.timeout(1800)]

TEAM = "team"
TIMEOUT = 120
QUEUE = (FOLDER / "kueue.yaml").read_text()


@attrs.frozen
class Team:
    """A namespace with desks and Jobs. Each Job has a folder in `work` as its volume."""

    world: product.World
    work: Path
    start_node: Callable[[str], Node]

    def kubectl(self, *arguments: str, text: str = "") -> str:
        return self.world.plane.kubectl(*arguments, "-n", TEAM, input=text)

    def get(self, kind: str, name: str | None = None) -> Any:
        return self.world.get(TEAM, kind, name)

    def add_desk(self, name: str, *, plain: bool = True) -> Node | None:
        """Add a desk by day. Return its kubelet, unless Cluster API starts that in the evening."""
        taint = {"key": LENT_LABEL_AND_TAINT, "value": "true", "effect": "NoSchedule"}
        machine = product.machine(TEAM, name, notice="30m", nodeTaints=[taint])
        node = self.start_node(name) if plain else None
        if plain:
            self.kubectl("label", "node", name, f"{CONSENT_LABEL}={TEAM}")
            machine["spec"]["node"] = {"name": name}
            for field in ("clusterName", "bootstrapSpec", "infrastructureSpec"):
                del machine["spec"][field]
        self.world.apply(machine)
        self.world.wait_for_phases(TEAM, {name: "Inactive"})
        return node

    def lend(self, hours: float) -> None:
        """Let the schedule be active for so long, and wait until the desks that are enabled say so."""
        now = datetime.now(UTC)
        self.world.apply(product.schedule(TEAM, now - timedelta(hours=1), now + timedelta(hours=hours)))
        desks = {name: "Active" for name, phase in self.world.phases(TEAM).items() if phase != "Disabled"}
        self.world.wait_for_phases(TEAM, desks)
        self.until(
            f"the desks have {hours} hours",
            lambda: all(
                self.get("node", it)["metadata"]["labels"].get(HOURS_LEFT_LABEL) == str(int(hours))
                for it in desks
            ),
        )

    def morning(self) -> None:
        self.world.apply(product.closed_now(TEAM))
        self.until(
            "no desk is lent", lambda: set(self.world.phases(TEAM).values()) <= {"Inactive", "Disabled"}
        )

    def reclaim(self, desk: str) -> None:
        self.world.patch(TEAM, "sm", desk, {"spec": {"reclaim": {}}})
        self.kubectl("annotate", "node", desk, f"{RECLAIM_REQUESTED}=true")
        self.world.wait_for_phases(TEAM, {desk: "Disabled"})

    def submit(self, name: str, completions: int, parallelism: int, priority: str = "", **pod: Any) -> None:
        job = with_cpu_request(short_job(completions, parallelism), f"{400 * (os.cpu_count() or 1)}m")
        labels = {"queue-name": "desks", "priority-class": priority}
        job["metadata"] = {"name": name, "labels": {f"kueue.x-k8s.io/{k}": v for k, v in labels.items() if v}}
        (self.work / name).mkdir()
        spec = job["spec"]["template"]["spec"]
        spec |= {"volumes": [{"name": "work", "hostPath": {"path": str(self.work / name)}}], **pod}
        self.kubectl("create", "-f", "-", text=yaml.safe_dump(job))

    def pods(self, job: str, *phases: str) -> list[dict[str, Any]]:
        mine = [it for it in self.get("pods") if it["metadata"]["labels"]["job-name"] == job]
        return [it for it in mine if it["status"]["phase"] in phases]

    def workload(self, job: str) -> dict[str, Any]:
        """Return the status of a Job's Workload."""
        mine = (
            it
            for it in self.get("workloads.kueue.x-k8s.io")
            if it["metadata"]["ownerReferences"][0]["name"] == job
        )
        return next(mine, {}).get("status", {})

    def evictions(self, job: str) -> set[str]:
        """Return the reasons for which Kueue has suspended a Job."""
        return {it["reason"] for it in self.workload(job).get("schedulingStats", {}).get("evictions", ())}

    def until(self, what: str, done: Callable[[], object]) -> None:
        """Wait, but not if a Job has used a try."""

        def done_or_failed() -> object:
            for job in self.get("jobs"):
                assert not job["status"].get("failed"), f"a pod counts as failed: {job['status']}"
            return done()

        wait_until(done_or_failed, seconds=TIMEOUT, what=what, every=0.5)

    def waits(self, job: str) -> None:
        """Wait until Kueue has found no room for a Job, and the Job has no pods."""
        self.until(
            f"{job} waits in the queue",
            lambda: "assign flavors" in str(self.workload(job)) and not self.pods(job, "Pending", "Running"),
        )
        assert "admission" not in self.workload(job)
        assert self.get("job", job)["spec"]["suspend"]

    def runs(self, job: str, count: int, but_not_on: str = "") -> set[str]:
        """Wait until so many pods of a Job are half done, and return their desks."""

        def desks() -> list[str]:
            running = [it for it in self.pods(job, "Running") if "deletionTimestamp" not in it["metadata"]]
            return [it["spec"]["nodeName"] for it in running if it["spec"]["nodeName"] != but_not_on]

        self.until(f"{job} has {count} pods", lambda: len(desks()) == count)
        for file in (self.work / job).glob("*.waits"):
            file.unlink()
        self.until(f"{job} is half done", lambda: len(list((self.work / job).glob("*.waits"))) >= count)
        return set(desks())

    def let_finish(self, job: str, *indexes: int) -> None:
        for index in indexes:
            (self.work / job / f"sums-{index}.go").touch()

    def completes(self, job: str) -> None:
        indexes = range(self.get("job", job)["spec"]["completions"])
        self.let_finish(job, *indexes)
        self.until(f"{job} is complete", lambda: has_condition(self.get("job", job), "Complete"))
        results = [int((self.work / job / f"sums-{index}.result").read_text()) for index in indexes]
        assert results == right_sums(len(indexes))


@pytest.fixture
def team(
    start_control_plane: StartControlPlane, node_programs: NodePrograms, kueue_programs: Found, tmp_path: Path
) -> Iterator[Team]:
    """A cluster with Kueue by day, without a queue and without desks."""
    with (
        start_control_plane(controllers=(*DEFAULT_CONTROLLERS, "job-controller")) as plane,
        Scheduler(plane, node_programs),
        Kueue(kueue_programs, plane) as kueue,
        RealHosts(plane, node_programs, taints=[f"{LENT_LABEL_AND_TAINT}=true:NoSchedule"]) as hosts,
        product.world(plane, tmp_path, hosts=hosts) as world,
        ExitStack() as nodes,
    ):
        kueue.install()
        kueue.start()
        product.namespace_with_cluster(world, TEAM, "grid")
        world.apply(product.closed_now(TEAM))
        yield Team(
            world,
            tmp_path,
            lambda name: nodes.enter_context(Node(plane, node_programs, name=name, provider_id="")),
        )
        # pytest shows this after a failure.
        print(plane.kubectl("events", "-n", TEAM), kueue.log())


@pytest.mark.parametrize("plain", [True, False], ids=["plain-nodes", "cluster-api"])
def test_queued_jobs_live_through_two_nights(team: Team, plain: bool) -> None:
    """A plain Node stays Ready when it is closed. A Node of Cluster API is deleted."""
    team.kubectl("apply", "-f", str(FOLDER / "kueue.yaml"))
    for desk in ("desk-1", "desk-2", "desk-3"):
        team.add_desk(desk, plain=plain)
    team.submit("sums", 6, 4)
    team.waits("sums")

    team.lend(hours=6.5)
    reclaimed, other = team.runs("sums", 4)
    spared = {it["metadata"]["uid"] for it in team.pods("sums", "Running") if it["spec"]["nodeName"] == other}
    team.reclaim(reclaimed)
    team.runs("sums", 4, but_not_on=reclaimed)
    assert spared < {it["metadata"]["uid"] for it in team.pods("sums", "Running")}
    assert not team.evictions("sums")

    team.submit("later", 1, 1)
    team.waits("later")
    assert not team.evictions("sums"), "a Job of the same priority preempts none"
    team.submit("urgent", 4, 4, priority="urgent")
    team.runs("urgent", 4)
    assert team.evictions("sums") == {"Preempted"}
    team.completes("urgent")
    # A preempted Job keeps its place in the queue, but a smaller one can pass it.
    team.let_finish("later", 0)
    assert len(team.runs("sums", 4)) == 2

    team.morning()
    team.waits("sums")
    assert team.evictions("sums") == {"Preempted", "NodeFailures"}
    assert len(team.get("nodes")) == (3 if plain else 0)
    team.lend(hours=6.5)
    team.completes("sums")
    team.completes("later")


def test_queued_job_goes_on_without_a_desk_that_stays_off(team: Team) -> None:
    team.kubectl("apply", "-f", "-", text=QUEUE)
    nodes = {name: team.add_desk(name) for name in ("desk-1", "desk-2")}
    template = with_short_tolerations(short_job(2, 2))["spec"]["template"]
    team.submit("sums", 2, 2, tolerations=template["spec"]["tolerations"])
    team.lend(hours=6.5)
    (lost,) = team.runs("sums", 2)
    nodes[lost].stop()
    team.until("the desk is silent", lambda: UNREACHABLE_TAINT in str(team.get("node", lost)["spec"]))
    team.runs("sums", 2, but_not_on=lost)
    team.completes("sums")
    assert [it["status"].get("reason") for it in team.pods("sums", "Failed")] == [GIVEN_UP_REASON] * 2


def test_pod_that_kueue_ends_in_the_notice_uses_no_try(team: Team) -> None:
    """While one pod runs on a desk with a taint, Kueue sends the Job's next pods there, and fails them."""
    team.kubectl("apply", "-f", "-", text=QUEUE)
    team.add_desk("desk-1")
    team.submit("sums", 3, 2)
    team.lend(hours=6.5)
    team.runs("sums", 2)
    team.lend(hours=0.45)
    team.until("the notice", lambda: LEAVING_TAINT in str(team.get("node", "desk-1")["spec"]))
    team.let_finish("sums", 0)
    team.until("Kueue has failed two pods", lambda: len(team.pods("sums", "Failed")) >= 2)
    assert all("TerminatedByKueue" in str(it["status"]) for it in team.pods("sums", "Failed"))

    team.let_finish("sums", 1)
    team.waits("sums")
    team.lend(hours=6.5)
    team.completes("sums")


def test_level_of_the_topology_asks_for_four_hours(team: Team) -> None:
    """It counts only at the admission, so neither the kubelet nor the scheduler checks it later."""
    team.kubectl("apply", "-f", "-", text=QUEUE.replace("# - nodeLabel", "- nodeLabel"))
    nodes = {name: team.add_desk(name) for name in ("desk-1", "desk-2")}
    team.lend(hours=3.5)
    team.submit("sums", 3, 1)
    team.waits("sums")
    team.lend(hours=4.5)
    (reclaimed,) = team.runs("sums", 1)
    team.reclaim(reclaimed)
    (desk,) = team.runs("sums", 1, but_not_on=reclaimed)

    team.lend(hours=3.5)
    nodes[desk].restart_kubelet()
    team.let_finish("sums", 0)
    team.until("the first index is complete", lambda: team.pods("sums", "Succeeded"))
    team.runs("sums", 1)

    team.morning()
    team.waits("sums")
    team.lend(hours=4.5)
    team.completes("sums")


def test_flavor_without_topology_admits_by_day(team: Team) -> None:
    team.kubectl("apply", "-f", "-", text=QUEUE.replace("topologyName: desks", ""))
    team.add_desk("desk-1")
    team.submit("sums", 1, 1)
    team.until("the scheduler refuses the pod", lambda: "Unschedulable" in str(team.pods("sums", "Pending")))
    assert "admission" in team.workload("sums")
