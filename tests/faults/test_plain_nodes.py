"""The whole controller with a closed Node. tests/faults/seeded/ has the random faults."""

from datetime import timedelta

import pytest

from fivespot.adapters.kube.client.resources import NODES
from fivespot.core import names
from fivespot.core.times.instant import format_instant
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PROGRAM, PlainNode
from tests.support.site.site import MACHINES

pytestmark = pytest.mark.one_way("with Cluster API, no closed Node stays in the cluster")


def _events(here: Lab) -> list[tuple[str, str]]:
    found = here.management.world.store.items("events.events.k8s.io")
    return [(event["reason"], event["note"]) for _, event in found]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_pods_on_a_closed_node_are_ended_and_reported(here: Lab) -> None:
    node, neighbour = PlainNode(here), PlainNode(here, "server", consent="", closed=False)
    node.add_machine(enabled=False, nodeDrainTimeout="60s")
    await here.start_controller()
    await here.until_phase("Disabled")
    await here.rest(5)
    node.cluster.budget("protected", 0)
    node.add_pod("guest")
    node.add_pod("protected", app="protected")
    node.add_pod("upgrade", **{names.CAPI_DRAIN_LABEL: "skip"})
    node.cluster.add_pod("network", owner="network", kind="DaemonSet")
    neighbour.add_pod("service")
    await here.rest(50)
    assert sorted(node.pods()) == ["network", "protected", "upgrade"]
    report = here.condition("NodeUndisturbed")
    assert (report["status"], report["reason"]) == ("False", "PodsOnClosedNode")
    assert "default/protected" in report["message"]
    await here.rest(15)
    assert (sorted(node.pods()), neighbour.pods()) == (["network", "upgrade"], ["service"])
    assert here.condition("NodeUndisturbed").get("status") != "False"
    assert "PodsOnClosedNode" in dict(_events(here))
    assert not node.is_lent


@story_of_a_lab
async def test_arrived_pod_may_complete_until_its_time_out(here: Lab) -> None:
    node = PlainNode(here)
    node.add_machine(enabled=False, nodeDrainTimeout="60s", onDrainTimeout="Hold")
    await here.start_controller()
    await here.until_phase("Disabled")
    await here.rest(5)
    node.add_pod("encode", **{names.CAPI_DRAIN_LABEL: "wait-completed"})
    await here.rest(50)
    assert node.pods() == ["encode"]
    assert "wait-completed: default/encode" in here.condition("NodeUndisturbed")["message"]
    await here.rest(15)
    assert node.pods() == []
    here.edit(killSwitch=True)
    node.add_pod("next", **{names.CAPI_DRAIN_LABEL: "wait-completed"})
    await here.rest(10)
    assert node.pods() == []


@story_of_a_lab
async def test_deletion_leaves_the_node_closed_and_says_so(here: Lab) -> None:
    node = PlainNode(here)
    node.scans, before = True, node.body
    node.add_machine(killIfCommands=[PROGRAM], nodeTaints=[{"key": "desk", "effect": "NoSchedule"}])
    await here.start_controller()
    await here.until(lambda: bool(node.pods()))
    assert here.there("configmaps")
    here.delete_machine()
    await here.until(lambda: not here.there(MACHINES))
    await here.rest(5)
    assert not here.there("pods")
    assert not here.there("configmaps")
    assert sorted(map(str, node.body["spec"]["taints"])) == sorted(map(str, before["spec"]["taints"]))
    assert not node.body["spec"].get("unschedulable")
    assert node.body["metadata"]["labels"] == before["metadata"]["labels"]
    assert not node.body["metadata"].get("annotations")
    command = f"kubectl taint node {node.name} 5spot.finos.org/closed:NoSchedule-"
    assert command in dict(_events(here))["NodeLeftClosed"]


def _closed_with_a_budget(here: Lab, **spec: object) -> PlainNode:
    node = PlainNode(here)
    node.cluster.budget("protected", 0)
    node.add_machine(nodeDrainTimeout="60s", **spec)
    here.schedule(active=False)
    return node


@story_of_a_lab
async def test_deadline_of_each_pod_outlasts_a_restart(here: Lab) -> None:
    node = _closed_with_a_budget(here)
    node.add_pod("before-the-machine", app="protected")
    await here.rest(100)
    await here.start_controller()
    await here.rest(25)
    node.add_pod("later", app="protected")
    await here.rest(20)
    await here.kill_controller()
    await here.start_controller()
    for seconds, pods in ((10, ["before-the-machine", "later"]), (10, ["later"]), (15, ["later"]), (10, [])):
        await here.rest(seconds)
        assert sorted(node.pods()) == pods


@pytest.mark.parametrize("reclaims", [True, False])
@story_of_a_lab
async def test_request_ends_the_pods_of_a_closed_node(here: Lab, reclaims: bool) -> None:
    node = _closed_with_a_budget(here, **({"reclaim": {}} if reclaims else {}))
    await here.start_controller()
    await here.until_phase("Inactive")
    node.add_pod("upgrade", **{names.CAPI_DRAIN_LABEL: "skip"})
    node.cluster.add_pod("network", owner="network", kind="DaemonSet")
    await here.rest(5)
    assert node.body["metadata"]["annotations"][names.HAS_PODS_ANNOTATION] == "staying"
    node.add_pod("protected", app="protected")
    await here.rest(5)
    assert node.body["metadata"]["annotations"][names.HAS_PODS_ANNOTATION] == (
        "true" if reclaims else "staying"
    )
    node.request()
    await here.rest(5)
    assert sorted(node.pods()) == ["network", *["protected"] * (not reclaims), "upgrade"]
    assert node.body["metadata"]["annotations"][names.HAS_PODS_ANNOTATION] == "staying"
    assert (node.is_requested, "reclaim" in here.status()) == (not reclaims, False)


@pytest.mark.parametrize("by_day", [True, False])
@story_of_a_lab
async def test_only_a_cordon_of_the_day_is_lifted_with_a_warning(here: Lab, by_day: bool) -> None:
    node = PlainNode(here)
    node.add_machine()
    await here.start_controller()
    await here.until(lambda: bool(node.pods()))
    here.schedule(active=False)
    await here.until_phase("Inactive")
    if by_day:
        node.add_pod()
    await here.rest(60)
    assert (f"5spot override ns/{node.name} off" in here.status()["message"]) is by_day
    here.schedule(active=True)
    await here.rest(10)
    assert node.is_at(wanted=True)
    events = (event for _, event in here.management.world.store.items("events.events.k8s.io"))
    assert [it["type"] for it in events if it["reason"] == "CordonLifted"] == ["Warning"] * by_day


@story_of_a_lab
async def test_end_beyond_a_week_is_lowered_on_the_node(here: Lab) -> None:
    node, now = _closed_with_a_budget(here), here.clock.now()
    node.change(annotations={names.KEPT_UNTIL_ANNOTATION: format_instant(now + timedelta(days=365))})
    await here.start_controller()
    await here.rest(5)
    week = format_instant(now + timedelta(days=7))
    assert (
        node.body["metadata"]["annotations"][names.KEPT_UNTIL_ANNOTATION],
        here.status()["keptUntil"],
    ) == (
        week,
        week,
    )


@story_of_a_lab
async def test_pods_that_keep_coming_back_cause_few_patches(here: Lab) -> None:
    node = _closed_with_a_budget(here, reclaim={}, killSwitch=True)
    await here.start_controller()
    await here.until_phase("Terminated")
    versions = []
    for _ in range(12):
        node.place_pod(owner="runner")
        await here.rest(3)
        assert not node.pods()
        versions.append(node.body["metadata"]["resourceVersion"])
    assert len(set(versions[4:])) == 1
    await here.rest(60)
    assert names.HAS_PODS_ANNOTATION not in node.body["metadata"]["annotations"]


@pytest.mark.parametrize("staying", [[], ["upgrade"]])
@story_of_a_lab
async def test_request_that_was_left_ends_no_later_pod(here: Lab, staying: list[str]) -> None:
    node = _closed_with_a_budget(here, reclaim={})
    for name in staying:
        node.add_pod(name, **{names.CAPI_DRAIN_LABEL: "skip"})
    await here.start_controller()
    await here.until_phase("Inactive")
    async with node.server.gateway() as gateway:
        patch = {"metadata": {"annotations": {names.RECLAIM_REQUESTED: "true"}}}
        await gateway.merge_patch(NODES, None, node.name, patch, field_manager="person")
    await here.rest(600)
    node.add_pod("protected", app="protected")
    await here.rest(30)
    assert (sorted(node.pods()), node.is_requested) == (["protected", *staying], False)


@story_of_a_lab
async def test_request_in_a_pause_takes_the_mark_of_the_pods_along(here: Lab) -> None:
    node = _closed_with_a_budget(here, reclaim={})
    node.add_pod("protected", app="protected")
    await here.start_controller()
    await here.rest(5)
    here.edit(annotations={names.CAPI_PAUSED_ANNOTATION: ""})
    await here.rest(5)
    node.request()
    await here.rest(5)
    assert (node.pods(), node.is_requested) == ([], False)
    assert names.HAS_PODS_ANNOTATION not in node.body["metadata"]["annotations"]


def _open_with_a_protected_pod(here: Lab, **spec: object) -> PlainNode:
    node = PlainNode(here, closed=False)
    node.cluster.budget("protected", 0)
    node.add_pod("protected", app="protected")
    node.add_machine(nodeDrainTimeout="60s", **spec)
    here.schedule(active=False)
    return node


@story_of_a_lab
async def test_taint_that_evicts_waits_for_the_end_of_a_drain(here: Lab) -> None:
    taints = [{"key": effect.lower(), "effect": effect} for effect in ("NoSchedule", "NoExecute")]
    node = _open_with_a_protected_pod(here, nodeTaints=taints)
    await here.start_controller()
    for seconds, keys in ((30, {"noschedule"}), (120, {"noschedule", "noexecute"})):
        await here.rest(seconds)
        assert {it["key"] for it in node.body["spec"]["taints"] if "/" not in it["key"]} == keys


@pytest.mark.parametrize("seconds", [30, 3600])
@story_of_a_lab
async def test_cordon_of_a_held_drain_is_lifted_with_a_warning(here: Lab, seconds: int) -> None:
    node = _open_with_a_protected_pod(here, onDrainTimeout="Hold")
    await here.start_controller()
    await here.rest(seconds)
    here.schedule(active=True)
    await here.rest(10)
    assert node.is_open
    assert [reason for reason, _ in _events(here)].count("CordonLifted") == (seconds > 60)
