"""The Job and the CronJob of deploy/jobs on a real node, with the real scheduler and Job controller.

The Job controller delays a new pod by 10 s, doubled for each earlier failure of its index. So the ended
indexes complete before the desk leaves again.
"""

import json
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import attrs
import pytest

from fivespot.core.names import HOURS_LEFT_LABEL, LENT_LABEL_AND_TAINT
from fivespot.core.times.instant import format_instant
from tests.adapters.node.started import program, running, unique
from tests.cli.running import run
from tests.live import product
from tests.live.own_node import host_agent
from tests.live.product import World
from tests.live.shipped_jobs import STEPS, claim_for, extended, has_condition, right_sums, shipped, short_job
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.node import images
from tests.support.node.binaries import NodePrograms
from tests.support.node.hosts import RealHosts
from tests.support.node.scheduler import Scheduler

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = pytest.mark.xdist_group("node")

TIMEOUT = 240
PROGRAM = unique()
"""The owner's program."""
_CONTROLLERS = ("job", "cronjob", "deployment", "replicaset", "persistentvolume-binder")


@attrs.frozen
class Floor:
    """A namespace and a desk of one name. `work` is the folder of the claim `work`."""

    world: World
    name: str
    work: Path

    def open(self, hours: float) -> None:
        """Let the schedule be active for so long."""
        now = datetime.now(UTC)
        self.world.apply(product.schedule(self.name, now - timedelta(hours=1), now + timedelta(hours=hours)))

    def change(self, **spec: Any) -> None:
        self.world.patch(self.name, "sm", self.name, {"spec": spec})

    def kubectl(self, *arguments: str, manifest: dict[str, Any] | None = None) -> str:
        return self.world.plane.kubectl(*arguments, "-n", self.name, input=json.dumps(manifest))

    def pods(self, prefix: str) -> list[dict[str, Any]]:
        return [
            pod for pod in self.world.get(self.name, "pods") if pod["metadata"]["name"].startswith(prefix)
        ]

    def reach(self, phase: str) -> None:
        self.world.wait_for_phases(self.name, {self.name: phase}, seconds=TIMEOUT)

    def until(self, what: str, done: Callable[[], object]) -> None:
        """Wait, but not if a Job has failed."""

        def done_or_failed() -> object:
            for job in self.world.get(self.name, "jobs"):
                assert not job["status"].get("failed"), f"a pod counts as failed: {job['status']}"
            return done()

        wait_until(done_or_failed, seconds=TIMEOUT, what=what, every=0.5)

    def is_refused(self, prefix: str, why: str) -> bool:
        """Return whether these pods exist, and the scheduler has refused the desk for this reason."""
        pods = self.pods(prefix)
        assert not [pod for pod in pods if "nodeName" in pod["spec"]]
        return bool(pods) and all(why in str(pod["status"].get("conditions")) for pod in pods)


@pytest.fixture(scope="module")
def world(
    start_control_plane: StartControlPlane,
    node_programs: NodePrograms,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[World]:
    controllers = (*DEFAULT_CONTROLLERS, *(f"{name}-controller" for name in _CONTROLLERS))
    with (
        start_control_plane(controllers=controllers) as plane,
        Scheduler(plane, node_programs),
        RealHosts(plane, node_programs, taints=[f"{LENT_LABEL_AND_TAINT}=true:NoSchedule"]) as hosts,
        product.world(plane, tmp_path_factory.mktemp("product"), hosts=hosts) as started,
    ):
        yield started


@pytest.fixture
def floor(world: World, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Floor]:
    """A desk whose schedule is missing. It is removed at the end, so that no other test's pod takes it."""
    work = tmp_path_factory.mktemp("desk-")
    made, name = Floor(world, work.name, work), work.name
    product.namespace_with_cluster(world, name, "grid")
    wait_until(lambda: world.get(name, "sa", "default"), seconds=TIMEOUT, what="pods have an account")
    made.kubectl("create", "-f", "-", manifest=claim_for(work, name))
    taint = {"key": LENT_LABEL_AND_TAINT, "value": "true", "effect": "NoSchedule"}
    world.apply(product.machine(name, name, notice="10m", nodeTaints=[taint], killIfCommands=[PROGRAM]))
    with host_agent(world.plane, name):
        yield made
    made.kubectl("delete", "cronjobs,jobs,deployments", "--all", "--wait=false")
    made.change(killSwitch=True)
    wait_until(lambda: not world.get(name, "nodes"), seconds=TIMEOUT, what="the desk has left", every=0.5)


# Each generator makes the desk leave, yields the phase in which it then rests, and brings it back.


def morning(floor: Floor) -> Iterator[str]:
    floor.world.apply(product.closed_now(floor.name))
    yield "Inactive"
    floor.open(hours=6)


def drain_timeout(floor: Floor) -> Iterator[str]:
    budget = {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "all"},
        "spec": {"minAvailable": 99, "selector": {}},
    }
    floor.kubectl("create", "-f", "-", manifest=budget)
    floor.change(nodeDrainTimeout="2s")
    floor.world.apply(product.closed_now(floor.name))
    yield "Inactive"
    floor.kubectl("delete", "pdb", "all")
    floor.change(nodeDrainTimeout=None)
    floor.open(hours=6)


def reclaim(floor: Floor) -> Iterator[str]:
    with running([program(floor.work, PROGRAM), "infinity"]):
        yield "Disabled"
    identity = floor.world.plane.admin_kubeconfig
    done = run("reclaim", "release", f"sm/{floor.name}", "-n", floor.name, "--kubeconfig", identity)
    assert done.status == 0, done.err


def kill_switch(floor: Floor) -> Iterator[str]:
    floor.change(killSwitch=True)
    yield "Terminated"
    floor.change(killSwitch=False)


Leaving = Callable[[Floor], Iterator[str]]
BECAUSE: dict[Leaving, str] = {
    morning: "its time in the cluster has ended",
    drain_timeout: "it leaves the cluster, and its drain has timed out",
    reclaim: "its owner has reclaimed it",
    kill_switch: "an operator has used its kill switch",
}


def interrupt(floor: Floor, indexes: range, leaving: Leaving) -> None:
    """Make the desk leave while these indexes are half done. Then bring it back, and let them finish."""
    waiting = [floor.work / f"sums-{index}.waits" for index in indexes]
    floor.until(f"{indexes} are half done", lambda: all(map(Path.exists, waiting)))
    ended = {pod["metadata"]["name"] for index in indexes for pod in floor.pods(f"sums-{index}-")}
    assert len(ended) == len(indexes)
    floor.reach("Active")
    # Keep the host running, so that its kubelet reports the pods as Failed. If the Node went first,
    # Kubernetes' garbage collector would set the condition for us.
    floor.world.stand_in.stop()
    try:
        phase = next(steps := leaving(floor))
        floor.until(
            f"the Job has let go of {ended}",
            lambda: not ended & {pod["metadata"]["name"] for pod in floor.pods("sums-")},
        )
        assert floor.world.get(floor.name, "node", floor.name) or leaving is reclaim
    finally:
        floor.world.stand_in.start()
    floor.reach(phase)
    for index in indexes:
        (floor.work / f"sums-{index}.go").touch()
    next(steps, None)


def run_job(floor: Floor, parallelism: int, *leavings: Leaving) -> None:
    """Run the page's Job through these ends of a desk, and check its results and Events."""
    count = parallelism * len(leavings)
    floor.kubectl("create", "-f", "-", manifest=short_job(count, parallelism))
    floor.open(hours=6)
    for number, leaving in enumerate(leavings):
        interrupt(floor, range(number * parallelism, (number + 1) * parallelism), leaving)
    floor.until("the Job is complete", lambda: _is_complete(floor))
    results = [int((floor.work / f"sums-{index}.result").read_text()) for index in range(count)]
    assert results == right_sums(count)

    def told() -> list[str]:
        events = floor.world.get(floor.name, "events")
        assert PROGRAM not in str([e for e in events if e["involvedObject"]["kind"] in ("Job", "Pod")])
        ours = [event for event in events if event["reason"] == "PodsDisrupted"]
        assert {(e["involvedObject"]["kind"], e["involvedObject"]["name"]) for e in ours} <= {("Job", "sums")}
        return sorted(event["message"] for event in ours)

    wanted = [f"5-Spot has ended the pods on Node {floor.name}, because {BECAUSE[one]}" for one in leavings]
    floor.until("the Job has its Events", lambda: len(told()) >= len(wanted))
    assert told() == sorted(wanted)
    shown = floor.kubectl("events", "--for", "job/sums")
    assert all(message in shown for message in wanted)


def _is_complete(floor: Floor) -> bool:
    return any(has_condition(job, "Complete") for job in floor.world.get(floor.name, "jobs"))


@pytest.mark.ci(0)
@pytest.mark.timeout(1200)
def test_job_lives_through_every_end_of_a_desk(floor: Floor) -> None:
    floor.kubectl("create", "deployment", "web", f"--image={images.NAME}", "--replicas=2")
    run_job(floor, 1, morning, drain_timeout, reclaim, kill_switch)

    steps = (floor.work / "sums-0.steps").read_text().split()
    assert steps == [str(step) for step in range(STEPS)], "after a drain, it goes on at its checkpoint"
    floor.until("the desk refuses the Deployment", lambda: floor.is_refused("web-", "untolerated taint"))
    bound = [
        event["objectRef"]["name"]
        for event in floor.world.writes("system:kube-scheduler")
        if event["objectRef"].get("subresource") == "binding"
        and event["objectRef"]["namespace"] == floor.name
    ]
    assert {name.partition("-")[0] for name in bound} == {"sums"}


@pytest.mark.oldest
def test_job_lives_through_a_reclaim(floor: Floor) -> None:
    """Two pods share one Event."""
    run_job(floor, 2, reclaim)


@pytest.mark.ci(0)
@pytest.mark.oldest
def test_cronjob_takes_only_a_desk_with_enough_hours(floor: Floor) -> None:
    """It asks for four hours."""
    floor.open(hours=3.9)

    def has_three_hours() -> bool:
        node = floor.world.get(floor.name, "node", floor.name)
        if node is None or [taint["key"] for taint in node["spec"]["taints"]] != [LENT_LABEL_AND_TAINT]:
            return False
        return node["metadata"]["labels"].items() >= {(HOURS_LEFT_LABEL, "3"), (LENT_LABEL_AND_TAINT, "true")}

    floor.until("the desk is ready, with three hours", has_three_hours)
    floor.kubectl("create", "-f", "-", manifest=extended(shipped("cronjob.yaml"), "Require remaining hours"))
    # The CronJob controller starts a missed run at once.
    missed = {"status": {"lastScheduleTime": format_instant(datetime.now(UTC) - timedelta(days=2))}}
    floor.kubectl("patch", "cronjob/report", "--subresource=status", "--type=merge", "-p", json.dumps(missed))
    floor.until("the pod is refused", lambda: floor.is_refused("report-", "missing required label"))

    floor.open(hours=4.9)
    floor.until("the run is complete", lambda: _is_complete(floor))
    assert {pod["spec"]["nodeName"] for pod in floor.pods("report-")} == {floor.name}
