"""The pods of a host that sleeps or shuts down, with the whole controller. The test plays the agent."""

import pytest

from fivespot.core.instant import format_instant
from fivespot.core.names import AGENT_TAINT, CAPI_DRAIN_LABEL, UNREACHABLE_TAINT
from tests.faults.test_away_for import lend as lend_desk
from tests.faults.test_away_for import run
from tests.faults.test_away_for import say as say_desk
from tests.support.heartbeats import THERE, heartbeat
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PlainNode

both_ways = pytest.mark.usefixtures("way")
STOPS = "host-stops"
GRACE = 120


async def lend(here: Lab) -> None:
    here.add_agent_namespace()
    await here.live()
    here.add_machine(killIfCommands=["java"], nodeDrainTimeout="30m", gracefulShutdownTimeout="40m")
    await here.until_phase("Active")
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
    toleration = {"key": UNREACHABLE_TAINT, "operator": "Exists", "effect": "NoExecute"}
    toleration |= {} if tolerates is None else {"tolerationSeconds": tolerates}
    meta = pod["metadata"] | {"labels": pod["metadata"]["labels"] | labels}
    store.put(
        "pods",
        ("default", name),
        pod | {"metadata": meta, "spec": pod["spec"] | {"tolerations": [toleration]}},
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
    here.node_is_silent()
    await here.rest(600)
    assert first_graces(here) == {}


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
