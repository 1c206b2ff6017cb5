"""What the controller reads and needs for `spec.node`: in its own cluster, and in another one."""

import asyncio

import pytest

from fivespot.adapters.kube.client.errors import Invalid
from fivespot.adapters.kube.runtime.manager import Process, readiness
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.cli.sandbox.apiserver.errors import Refused
from fivespot.core.names import CAPI_GROUP
from tests.faults.roles import authorizer
from tests.support import builders
from tests.support.faultyapi import FakeApi
from tests.support.faultyapi.faults import Answer, Delay
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PlainNode
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import CAPI, MACHINES
from tests.support.sizes import sized

pytestmark = pytest.mark.one_way("only a plain Node can be in the controller's own cluster")

_REMEDIES = ("lendNodes", "5spot manifests --lend-nodes")


def _watched(server: FakeApi) -> list[str]:
    return sorted(asked.resource for asked in server.streams)


def _says(here: Lab) -> list[bool]:
    messages = [each["message"] for each in here.status().get("conditions", ())]
    return [any(remedy in message for message in messages) for remedy in _REMEDIES]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_controller_needs_no_cluster_api(here: Lab) -> None:
    for (_, label), _ in here.management.world.store.items("customresourcedefinitions.apiextensions.k8s.io"):
        if label.endswith(CAPI_GROUP):
            here.delete_kind(label)
    await here.start_controller()
    process = Process(here.gateway, asyncio.Event(), Metrics(), here.clock, controllers=[here.controller])
    for _ in range(2):
        await here.rest(5)
        assert not [check for check in await readiness(process) if check.problem]
        assert _watched(here.management) == ["scheduledmachines"]
        node = PlainNode(here, f"desk-{len(here.changes)}")
        node.add_machine()
        await here.until_phase("Active", name=node.name)
        await here.rest(5)
        assert not [check for check in await readiness(process) if check.problem]
        assert _watched(here.management) == [
            "configmaps",
            "nodes",
            "scheduledmachines",
            "timebasedspotschedules",
        ]
        # The last such machine goes. The controller's own client has to outlast it.
        here.delete_machine(node.name)
        await here.until(lambda: not here.there(MACHINES))
    assert not [entry for entry in here.management.audit if CAPI_GROUP in entry.asked.group]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_mixed_fleet_works_and_is_silent_at_rest(here: Lab) -> None:
    await here.start_controller()
    here.add_machine()
    await here.until_phase("Active")
    assert not [entry for entry in here.management.audit if entry.asked.resource in ("nodes", "pods")]
    # One name in two clusters is two hosts.
    nodes = {"near": PlainNode(here, "twin"), "far": PlainNode(here, "twin", own=False)}
    for name, node in nodes.items():
        node.add_machine(name, reclaim={})
    for active, phase in ((True, "Active"), (False, "Inactive"), (True, "Active")):
        here.schedule(active=active)
        await here.rest(400)
        assert {here.phase(name) for name in (DESK, *nodes)} == {phase}
        assert {here.condition("AsWanted", name)["status"] for name in (DESK, *nodes)} == {"True"}
        assert bool(here.made()) is active
        for node in nodes.values():
            assert (node.is_open, bool(node.pods())) == (active, active)
            if not active:
                # A watch that has timed out begins again after a pause.
                await node.server.faults.watched(resource="pods")
            assert _watched(node.server).count("pods") == int(not active)
            node.server.audit.clear()
        await here.rest(700)
        asked = [entry for node in nodes.values() for entry in node.server.audit if not entry.probe]
        assert {entry.asked.verb for entry in asked} == {"watch"}
    nodes["far"].request()
    await here.until_phase("Disabled", name="far")
    assert nodes["near"].pods()
    assert here.created(CAPI) == 2


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("verb", "resource"), [("list", "nodes"), ("list", "pods"), ("patch", "nodes"), ("create", "pods")]
)
@story_of_a_lab
async def test_missing_right_names_the_remedy(here: Lab, verb: str, resource: str) -> None:
    node, ours, lending = PlainNode(here), authorizer("management"), authorizer("own")
    lacks = {(verb, resource)}
    here.management.authorizer = lambda user, asked: (
        ours(user, asked) or (lending(user, asked) and (asked.verb, asked.resource) not in lacks)
    )
    node.add_pod()
    node.add_machine(enabled=verb != "create")
    await here.start_controller()
    await here.rest(30)
    assert _says(here) == [True, True]
    assert not node.is_open
    lacks.clear()
    here.edit(enabled=True)
    await here.until_phase("Active")
    here.edit(killSwitch=True)
    await here.until_phase("Terminated")
    await here.rest(5)
    assert (node.pods(), _says(here)) == ([], [False, False])


@pytest.mark.quick(0)
@pytest.mark.parametrize("own", [True, False], ids=["a webhook", "another cluster"])
@story_of_a_lab
async def test_other_refusals_do_not_name_the_remedy(here: Lab, own: bool) -> None:
    node = PlainNode(here, own=own)
    here.child.authorizer = lambda _, asked: asked.verb != "patch"
    here.management.faults.add(Answer(403, "Forbidden", "denied"), times=None, verb="patch", resource="nodes")
    node.add_machine()
    await here.start_controller()
    await here.rest(30)
    assert "403" in here.status()["message"]
    assert _says(here) == [False, False]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_lists_of_closed_nodes_delay_no_reclaim(here: Lab) -> None:
    count, server = sized(20, 100), here.management
    desk = PlainNode(here)
    desk.add_machine(reclaim={})
    for number in range(count):
        PlainNode(here, f"closed-{number}").add_machine(enabled=False)
    await here.start_controller()
    await here.until_phase("Disabled", name=f"closed-{count - 1}")
    await here.until(lambda: bool(desk.pods()))
    await here.rest(5)
    await here.kill_controller()
    slow = server.faults.add(Delay(20), verb="list", resource="pods", times=None)
    await here.start_controller()
    await here.rest(1)
    slow.remove()
    desk.request()
    await here.rest(0.5)
    assert not desk.pods()
    await here.until_phase("Disabled")


@story_of_a_lab
async def test_server_enforces_the_rules_of_spec_node(here: Lab) -> None:
    node = PlainNode(here)
    with pytest.raises(Refused, match=r"spec\.clusterName: Invalid value"):
        node.add_machine(clusterName="grid")
    neither = builders.scheduled_machine() | {"spec": {"schedule": builders.reference()}}
    with pytest.raises(Refused, match=r"spec\.bootstrapSpec: Required value"):
        here.management.create(neither["apiVersion"], "scheduledmachines", neither, NAMESPACE)
    node.add_machine()
    machines = await here.gateway.resolve("5spot.finos.org", "ScheduledMachine")
    for spec in ({"node": {"name": "other"}}, {"kubeconfigSecretRef": {"name": "other"}}):
        with pytest.raises(Invalid, match="it cannot change"):
            await here.gateway.merge_patch(machines, NAMESPACE, DESK, {"spec": spec})
    await here.gateway.merge_patch(machines, NAMESPACE, DESK, {"spec": {"killSwitch": True}})


@pytest.mark.quick(0)
@story_of_a_lab
async def test_slow_deletions_leave_the_slots_to_other_reclaims(here: Lab) -> None:
    busy, other = PlainNode(here), PlainNode(here, "other")
    for node in (busy, other):
        node.add_machine(reclaim={})
    await here.start_controller()
    await here.rest(5)
    for number in range(36):
        busy.add_pod(f"web-{number}")
    slow = {"verb": "delete", "resource": "pods", "when": lambda asked: asked.name.startswith("web-")}
    here.management.faults.add(Delay(25), times=None, **slow)
    busy.request()
    await here.rest(3.5)
    other.request()
    await here.rest(0.5)
    assert not other.pods()
