"""The whole controller with a plain Node. tests/faults/seeded/ has the random faults."""

from __future__ import annotations

from contextlib import aclosing

import pytest

from fivespot.core import names
from tests.faults.seeded.replicas import Deployment
from tests.support.faultyapi.faults import Answer
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PROGRAM, PlainNode
from tests.support.site.site import MACHINES

pytestmark = pytest.mark.one_way("with Cluster API, no Node is closed or about to open")


def _events(here: Lab) -> list[tuple[str, str]]:
    found = here.management.world.store.items("events.events.k8s.io")
    return [(event["reason"], event["note"]) for _, event in found]


@story_of_a_lab
async def test_pods_on_a_closed_node_are_ended_and_reported(here: Lab) -> None:
    node, neighbour = PlainNode(here), PlainNode(here, "server", consent="", closed=False)
    node.add_machine(enabled=False, nodeDrainTimeout="60s")
    await here.live()
    await here.until_phase("Disabled")
    await here.rest(5)
    node.cluster.budget("protected", 0)
    node.add_pod("guest")
    node.add_pod("protected", app="protected")
    node.add_pod("upgrade", **{names.DRAIN: "skip"})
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
async def test_deletion_leaves_the_node_closed_and_says_so(here: Lab) -> None:
    node = PlainNode(here)
    node.scans, before = True, node.body
    node.add_machine(killIfCommands=[PROGRAM], nodeTaints=[{"key": "desk", "effect": "NoSchedule"}])
    await here.live()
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


@pytest.mark.quick(1)
@pytest.mark.parametrize("code", [500, 403, 422])
@story_of_a_lab
async def test_reclaim_stops_the_pods_without_a_status(here: Lab, code: int) -> None:
    node = PlainNode(here)
    node.add_machine(reclaim={})
    await here.live()
    await here.until_phase("Active")
    await here.rest(5)
    refusal = here.management.faults.add(Answer(code), times=None, resource=MACHINES, subresource="status")
    node.request()
    await here.rest(5)
    assert not node.pods()
    # The scheduler must place no new pod there.
    assert not node.is_open or node.body["spec"].get("unschedulable")
    node.add_pod("successor")
    await here.rest(60)
    assert not node.pods()
    await here.die()
    refusal.remove()
    await here.live()
    await here.rest(30)
    assert here.status()["reclaim"]["state"] == "Held"
    assert node.is_at(wanted=False)
    assert (node.is_requested, node.untrue()) == (False, "")


@pytest.mark.quick(1)
@pytest.mark.parametrize("state", ["in a reclaim", "closed", "about to open", "open", "in a drain", "held"])
@story_of_a_lab
async def test_second_replica_goes_on_from_each_state(here: Lab, state: str) -> None:
    async with aclosing(Deployment(here, 2)) as deployment:
        node = PlainNode(here)
        node.cluster.protect_pods()
        here.schedule(active=state != "closed")
        node.scans = state != "about to open"
        node.add_machine(killIfCommands=[PROGRAM], nodeDrainTimeout="40s")
        await here.rest(10)
        if state == "in a drain":
            here.schedule(active=False)
            await here.until(lambda: not node.is_open)
        elif state in ("in a reclaim", "held"):
            node.request()
            await here.until(lambda: here.phase() == "Disabled" if state == "held" else not node.pods())
        assert node.is_lent is (state not in ("closed", "held"))
        (first,), before, pods = deployment.leaders, node.body, node.pods()
        first.kill()
        await here.rest(25)
        assert deployment.leaders
        if state == "in a drain":
            assert node.pods() == pods, "the budget holds until the first deadline"
        await here.rest(40)
        assert node.is_at(wanted=state in ("about to open", "open"))
        assert not node.untrue()
        assert (here.phase() == "Disabled") is (state in ("in a reclaim", "held"))
        if state in ("closed", "open", "held"):
            assert (node.body, node.pods()) == (before, pods)
