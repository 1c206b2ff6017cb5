"""The pods of a host that sleeps or shuts down, with the whole controller. The test plays the agent."""

import pytest

from fivespot.core.names import AGENT_TAINT, CAPI_DRAIN_LABEL, RECLAIM_REQUESTED, UNREACHABLE_TAINT
from fivespot.core.times.instant import format_instant
from tests.faults.away_desk import lend as lend_desk
from tests.faults.away_desk import run
from tests.faults.away_desk import say as say_desk
from tests.live.shipped_jobs import shipped
from tests.support.faultyapi.faults import Answer
from tests.support.heartbeats import THERE, heartbeat
from tests.support.site.borrowers import OPTS_IN, Borrowers
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.node_controllers import NOT_READY, NodeControllers, tolerated_seconds, tolerations
from tests.support.site.plain_node import PlainNode
from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.scenario import DESK

pytestmark = pytest.mark.quick(1)

both_ways = pytest.mark.usefixtures("way")
STOPS = "host-stops"
GRACE = 120


async def lend(here: Lab) -> None:
    here.add_agent_namespace()
    await here.start_controller()
    here.add_machine(killIfCommands=["java"], nodeDrainTimeout="30m", gracefulShutdownTimeout="40m")
    await here.until_lent("java")
    await say(here)
    here.pod("plugin", owner="DaemonSet")


async def say(here: Lab, *words: str) -> None:
    here.change_node(annotations=heartbeat("java", here.clock.now(), *words))
    await here.rest(1)


def add_pod(here: Lab, name: str, tolerates: int | None = 300, **labels: str) -> None:
    """Add a pod that ignores SIGTERM, and tolerates a silent Node for so many seconds."""
    here.pod(name, grace=GRACE)
    here.others.slow_pods.add(name)
    store = here.child.world.store
    pod = store.get("pods", ("default", name))
    meta = pod["metadata"] | {"labels": pod["metadata"]["labels"] | labels}
    store.put(
        "pods",
        ("default", name),
        pod | {"metadata": meta, "spec": pod["spec"] | {"tolerations": tolerations(unreachable=tolerates)}},
    )


def first_graces(here: Lab) -> dict[str, int]:
    """Return the first grace period that the kubelet sees for each pod."""
    pods = (it.new["metadata"] for it in reversed(here.changes) if it.resource == "pods" and it.new)
    return {it["name"]: it["deletionGracePeriodSeconds"] for it in pods if "deletionTimestamp" in it}


def taints(here: Lab) -> list[dict]:
    return here.node()["spec"].get("taints") or []


def fall_silent(here: Lab) -> None:
    here.node_is_silent()
    taint = {"key": UNREACHABLE_TAINT, "effect": "NoExecute", "timeAdded": format_instant(here.clock.now())}
    here.change_node(taints=[*taints(here), taint])


def wake(here: Lab) -> None:
    here.node_wakes()
    here.change_node(taints=[it for it in taints(here) if it["key"] != UNREACHABLE_TAINT])


async def begin_blocked_drain(here: Lab) -> None:
    here.budget("job", 0)
    here.schedule(active=False)
    await here.rest(20)


@pytest.mark.parametrize("drains", [False, True], ids=["lent", "in a drain"])
@both_ways
@story_of_a_lab
async def test_announced_stop_ends_all_pods_of_borrowers(here: Lab, drains: bool) -> None:
    await lend(here)
    add_pod(here, "job")
    add_pod(here, "stays", **{CAPI_DRAIN_LABEL: "skip"})
    if drains:
        await begin_blocked_drain(here)
    await say(here, STOPS)
    assert first_graces(here) == {"job": 1, "stays": 1}
    assert "its host goes to sleep" in str([it.new for it in here.changes if it.resource == "pods"])


@both_ways
@story_of_a_lab
async def test_stopped_host_takes_no_pod_until_its_agent_reports(here: Lab) -> None:
    await lend(here)
    for _ in range(3):
        await say(here, STOPS)
        assert "announced a suspend" in here.condition("AgentReady")["message"]
        await here.rest(600)
        assert AGENT_TAINT in {it["key"] for it in taints(here)}
        await say(here)
        assert (AGENT_TAINT in str(taints(here)), here.phase(), here.status().get("reclaim")) == (
            False,
            "Active",
            None,
        )
    assert here.way.loans() == 1


@both_ways
@story_of_a_lab
async def test_pause_spares_the_pods_of_a_host_that_stops(here: Lab) -> None:
    await lend(here)
    add_pod(here, "job")
    here.way.pause(paused=True)
    await here.rest(5)
    await say(here, STOPS)
    assert first_graces(here) == {}


@pytest.mark.parametrize("drains", [False, True], ids=["lent", "in a drain"])
@both_ways
@story_of_a_lab
async def test_silent_nodes_pod_is_ended_before_kubernetes_does(here: Lab, drains: bool) -> None:
    await lend(here)
    add_pod(here, "job")
    add_pod(here, "job-patient", tolerates=None)
    if drains:
        await begin_blocked_drain(here)
    fall_silent(here)
    await here.rest(285)
    assert first_graces(here) == {}
    await here.rest(10)
    assert first_graces(here) == {"job": 1}
    wake(here)
    await here.rest(2)
    assert sorted(here.there("pods")) == ["job-patient", "plugin"]


@pytest.mark.parametrize(("phase", "graces"), [("Running", {"job": 1}), ("Pending", {})])
@both_ways
@story_of_a_lab
async def test_pod_that_has_not_started_counts_from_its_arrival(here: Lab, phase: str, graces: dict) -> None:
    await lend(here)
    fall_silent(here)
    await here.rest(200)
    add_pod(here, "job")
    store = here.child.world.store
    store.put(
        "pods", ("default", "job"), store.get("pods", ("default", "job")) | {"status": {"phase": phase}}
    )
    await here.rest(95)
    assert first_graces(here) == graces
    await here.rest(200)
    assert first_graces(here) == {"job": 1}


@both_ways
@story_of_a_lab
async def test_short_gap_in_the_network_costs_no_pod(here: Lab) -> None:
    await lend(here)
    add_pod(here, "job")
    for _ in range(2):
        fall_silent(here)
        await here.rest(240)
        wake(here)
    await here.rest(600)
    assert first_graces(here) == {}


@both_ways
@story_of_a_lab
async def test_silent_node_that_kubernetes_spares_keeps_its_pods(here: Lab) -> None:
    await lend(here)
    add_pod(here, "job")
    NodeControllers(here.child).withholds = True
    here.node_is_silent()
    await here.rest(600)
    assert (UNREACHABLE_TAINT in str(taints(here)), first_graces(here)) == (True, {})


@pytest.mark.parametrize("file", ["job.yaml", "cronjob.yaml"])
@both_ways
@story_of_a_lab
async def test_shipped_job_outlasts_a_gap_but_not_a_dead_desk(here: Lab, file: str) -> None:
    """Kubernetes taints one Node in ten seconds, so the last of 60 desks gets its taint ten minutes late."""
    manifest = shipped(file)
    pod = manifest["spec"].get("jobTemplate", manifest)["spec"]["template"]
    seconds = {
        "unreachable": tolerated_seconds(pod, UNREACHABLE_TAINT),
        "not_ready": tolerated_seconds(pod, NOT_READY),
    }
    await lend(here)
    kubernetes, borrowers = NodeControllers(here.child), Borrowers(here)
    borrowers.add("sums", labels=pod["metadata"]["labels"], **seconds)
    await here.rest(1)
    here.node_is_silent()
    await here.rest(600)
    here.node_wakes()
    await here.rest(60)
    assert first_graces(here) == {}

    kubernetes.withholds = True
    here.node_is_silent()
    await here.rest(600)
    kubernetes.withholds = False
    kubernetes.start()
    await here.rest(1100)
    assert (first_graces(here), borrowers.phase("sums")) == ({"sums": 1}, "Failed")
    assert "has ended the pods" not in str([it.new for it in here.changes])


@pytest.mark.one_way("the pods of a Machine vanish with its Node", way=PlainNodeWay)
@story_of_a_lab
async def test_given_up_pod_is_reported_until_its_host_answers(here: Lab) -> None:
    await lend(here)
    NodeControllers(here.child)
    Borrowers(here).add("sums", labels=OPTS_IN)
    await here.rest(1)
    here.node_is_silent()
    await here.rest(400)
    here.schedule(active=False)
    await here.rest(60)
    assert "given-up pods may still run: default/sums" in here.condition("NodeUndisturbed")["message"]
    assert "kubectl taint" in here.condition("NodeUndisturbed")["message"], "the fix refers to a command"
    here.node_wakes()
    await here.rest(5)
    assert "NodeUndisturbed" not in str(here.status())


@both_ways
@story_of_a_lab
async def test_missing_right_to_give_up_is_no_fault_of_the_machine(here: Lab) -> None:
    await lend(here)
    NodeControllers(here.child)
    (borrowers := Borrowers(here)).add("sums", labels=OPTS_IN)
    here.child.faults.add(Answer(403, "Forbidden"), times=None, resource="pods", subresource="status")
    await here.rest(1)
    here.node_is_silent()
    await here.rest(900)
    assert (first_graces(here), borrowers.phase("sums"), here.phase()) == ({"sums": 1}, "Running", "Active")


ENDS = {
    "lent": lambda _: None,
    "morning": lambda here: here.schedule(active=False),
    "reclaim": lambda here: here.change_node(annotations={RECLAIM_REQUESTED: "true"}),
    "kill switch": lambda here: here.edit(killSwitch=True),
}


@pytest.mark.parametrize("end", ENDS)
@both_ways
@story_of_a_lab
async def test_pinned_workload_breeds_no_pods_on_a_sleeping_host(here: Lab, end: str) -> None:
    """Kubernetes itself deletes none of these pods."""
    await lend(here)
    NodeControllers(here.child)
    Borrowers(here).pin("web", 2, kind="ReplicaSet", unreachable=None)
    await here.rest(1)
    here.others.asleep.add(DESK)
    await say(here, STOPS)
    here.others.adopts = False  # Cluster API waits for the host
    ENDS[end](here)
    await here.rest(45)
    here.node_is_silent()
    for _ in range(3):
        await here.rest(1200)
        await here.kill_controller()
        await here.start_controller()
    assert 2 <= len(first_graces(here)) <= 4


@both_ways
@story_of_a_lab
async def test_stop_that_never_comes_ends_few_pods(here: Lab) -> None:
    await lend(here)
    Borrowers(here).pin("web", kind="ReplicaSet")
    await say(here, STOPS)
    await here.rest(600)
    assert 1 <= len(first_graces(here)) <= 10


@pytest.mark.parametrize("end", ["reclaim", "kill switch"])
@pytest.mark.one_way("a reset ends the pods of a Machine", way=PlainNodeWay)
@story_of_a_lab
async def test_host_that_answers_loses_each_returning_pod(here: Lab, end: str) -> None:
    """Its agent has not taken back the announcement of a stop."""
    await lend(here)
    ENDS[end](here)
    await here.rest(10)
    await say(here, STOPS)
    Borrowers(here).pin("web", kind="ReplicaSet")
    await here.rest(20)
    assert len(first_graces(here)) >= 18


@both_ways
@story_of_a_lab
async def test_drain_of_a_silent_node_grants_no_time(here: Lab) -> None:
    await lend(here)
    add_pod(here, "job")
    add_pod(here, "web")
    fall_silent(here)
    await begin_blocked_drain(here)
    assert first_graces(here) == {"web": 1}


@pytest.mark.one_way("a reset ends the pods of a Machine")
def test_pod_whose_grace_was_cut_late_is_reported() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await lend_desk(desk)
        add_pod(desk.cluster, "job")
        here.schedule(active=False)
        await here.rest(5)
        here.others.asleep.add(desk.name)
        desk.set_ready("Unknown")
        await here.rest(600)
        desk.set_ready("True")
        here.others.wake(desk.name)
        await here.rest(GRACE - 10)
        found = here.condition("NodeUndisturbed")
        assert (found["reason"], "default/job" in found["message"]) == ("PodsOnClosedNode", True)

    run(story)


@pytest.mark.one_way("only a plain Node waits for its owner")
def test_stop_ends_the_loan_of_a_desk_with_away_for() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await lend_desk(desk)
        await say_desk(desk, *THERE, STOPS, then=10)
        assert (desk.is_lent, desk.pods(), here.status().get("reclaim")) == (False, [], None)
        await say_desk(desk, *THERE, then=600)
        assert not desk.is_lent
        await lend_desk(desk)

    run(story)
