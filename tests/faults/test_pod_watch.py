"""One watch for each cluster follows the pods of all closed and draining Nodes, and loses none in a fault."""

import asyncio

import pytest

from tests.crashes.stories import up
from tests.faults.ways_out import WAYS_OUT, lend
from tests.support.faultyapi import FakeApi
from tests.support.faultyapi.faults import Answer, CutStream, Delay, ErrorEvent, Hold, MuteStream, RawBytes
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PlainNode
from tests.support.site.scenario import DESK
from tests.support.sizes import sized

pytestmark = pytest.mark.usefixtures("way")
closed_nodes = pytest.mark.one_way("with Cluster API, no closed Node stays in the cluster")
EXPIRED = ErrorEvent({"kind": "Status", "status": "Failure", "code": 410, "reason": "Expired"})
LONGEST_WATCH = 260


def _requests(server: FakeApi, verb: str) -> int:
    return sum((it.asked.verb, it.asked.resource, it.probe) == (verb, "pods", False) for it in server.audit)


def _open_watches(server: FakeApi) -> int:
    return sum(stream.resource == "pods" for stream in server.streams)


async def _closed(here: Lab, count: int = 6) -> list[PlainNode]:
    """Return closed Nodes at rest. They are more than are listed at once."""
    nodes = [PlainNode(here, f"closed-{number}") for number in range(count)]
    for node in nodes:
        node.add_machine(enabled=False)
    await here.start_controller()
    await here.rest(10)
    assert {here.phase(node.name) for node in nodes} == {"Disabled"}
    return nodes


async def _beside_a_held_drain(here: Lab) -> None:
    """Lend the usual host. The watch already runs, for another one whose pod a budget protects."""
    here.add_machine("held", nodeDrainTimeout="1h")
    await here.start_controller()
    await up(here, reclaim={})
    await here.until_phase("Active", name="held")
    here.budget("protected", 0)
    here.add_pod("protected", "held", labels={"app": "protected"})
    here.edit("held", enabled=False)
    await here.rest(20)


def _arrive(nodes: list[PlainNode]) -> None:
    """Each pod has its own controller. Else it would count as one that returns, and get a back-off."""
    for node in nodes:
        name = f"pod-{node.server.world.store.revision}"
        node.cluster.add_pod(name, node.name, owner=name)


def _left(nodes: list[PlainNode]) -> list[str]:
    return [pod for node in nodes for pod in node.pods()]


@closed_nodes
@story_of_a_lab
async def test_pod_on_a_closed_node_is_evicted_without_a_list(here: Lab) -> None:
    nodes = await _closed(here)
    here.management.audit.clear()
    _arrive(nodes)
    await here.rest(0.1)
    assert (_left(nodes), _requests(here.management, "list")) == ([], 0)


@story_of_a_lab
async def test_nodes_that_drain_together_share_one_watch(here: Lab) -> None:
    hosts = [f"host-{number}" for number in range(sized(10, 40))]
    for host in hosts:
        here.add_machine(host, nodeDrainTimeout="10m")
    await here.start_controller()
    here.budget("protected", 0)
    for host in hosts:
        await here.until_phase("Active", name=host)
        here.add_pod(f"on-{host}", host, labels={"app": "protected"})
    assert _open_watches(here.child) == 0
    here.child.audit.clear()
    here.schedule(active=False)
    await here.rest(20)
    assert ({here.phase(host) for host in hosts}, _open_watches(here.child)) == ({"ShuttingDown"}, 1)
    assert _requests(here.child, "list") == len(hosts)
    here.budget("protected", len(hosts))
    for host in hosts:
        await here.until_phase("Inactive", name=host)


@closed_nodes
@story_of_a_lab
async def test_pods_that_arrive_before_a_410_are_found(here: Lab) -> None:
    nodes, server = await _closed(here), here.management
    server.faults.on_streams(CutStream(), resource="pods")
    _arrive(nodes)
    server.compact()
    await here.rest(3)
    assert (_left(nodes), _open_watches(server)) == ([], 1)


@closed_nodes
@story_of_a_lab
async def test_pods_that_arrive_during_the_lists_after_a_410_are_found(here: Lab) -> None:
    nodes, server, answers = await _closed(here), here.management, asyncio.Event()
    held = server.faults.add(Hold(answers, after=True), verb="list", resource="pods", times=None)
    server.faults.on_streams(EXPIRED, resource="pods")
    await held.hit(4)
    _arrive(nodes)
    answers.set()
    await here.rest(1)
    assert _left(nodes) == []


@story_of_a_lab
async def test_drain_does_not_end_while_its_node_waits_for_a_list(here: Lab) -> None:
    await _beside_a_held_drain(here)
    here.add_pod("known", DESK, labels={"app": "protected"})
    here.edit(enabled=False)
    await here.rest(5)
    here.child.faults.add(Delay(0), verb="list", resource="pods", times=2)  # the check and the other Node
    here.child.faults.add(Delay(20), verb="list", resource="pods", times=None)
    here.child.faults.on_streams(CutStream(), resource="pods")
    here.add_pod("late", DESK, labels={"app": "protected"})
    here.child.compact()
    await here.rest(3)
    here.child.world.store.remove("pods", ("default", "known"))
    await here.rest(60)
    assert here.phase() == "ShuttingDown"


@closed_nodes
@story_of_a_lab
async def test_pods_that_arrive_during_a_restart_of_the_controller_are_found(here: Lab) -> None:
    nodes, answers = await _closed(here), asyncio.Event()
    await here.kill_controller()
    _arrive(nodes)
    held = here.management.faults.add(Hold(answers, after=True), verb="list", resource="pods", times=None)
    await here.start_controller()
    await held.hit(4)
    _arrive(nodes)
    answers.set()
    await here.rest(1)
    assert _left(nodes) == []


@closed_nodes
@pytest.mark.parametrize("is_restored", [False, True], ids=["a restart", "a restore"])
@story_of_a_lab
async def test_pods_that_arrive_while_the_server_is_down_are_found(here: Lab, is_restored: bool) -> None:
    nodes, server = await _closed(here), here.management
    snapshot = server.snapshot()
    for _ in range(5):
        _arrive(nodes)
        await here.rest(5)
    await server.stop()
    if is_restored:
        server.restore(snapshot)
    _arrive(nodes)
    await server.start()
    await here.rest(5)
    assert _left(nodes) == []
    _arrive(nodes)
    await here.rest(0.1)
    assert _left(nodes) == []


@closed_nodes
@story_of_a_lab
async def test_stale_list_hides_no_pod(here: Lab) -> None:
    (node,), server = await _closed(here, 1), here.management
    late = PlainNode(here, "late")
    server.stale = server.snapshot()
    late.add_pod()
    await here.rest(1)
    late.add_machine(enabled=False)
    await here.rest(1)
    assert _left([node, late]) == []


@story_of_a_lab
async def test_drain_does_not_end_on_the_list_of_a_server_that_lags(here: Lab) -> None:
    await _beside_a_held_drain(here)
    here.child.stale, here.child.lags = here.child.snapshot(), True
    here.add_pod("late", DESK, labels={"app": "protected"})
    await here.rest(0.2)
    here.edit(enabled=False)
    await here.rest(0.8)
    here.child.stale = None
    await here.rest(60)
    assert here.phase() == "ShuttingDown"


@closed_nodes
@story_of_a_lab
async def test_pods_that_arrive_during_a_hang_are_found_when_the_watch_times_out(here: Lab) -> None:
    nodes = await _closed(here)
    here.management.faults.on_streams(MuteStream(asyncio.Event()), resource="pods")
    _arrive(nodes)
    await here.rest(LONGEST_WATCH)
    assert _left(nodes) == []


@story_of_a_lab
async def test_hung_watch_delays_no_later_drain(here: Lab) -> None:
    await _beside_a_held_drain(here)
    here.add_pod("batch", DESK)
    here.child.faults.on_streams(MuteStream(asyncio.Event()), resource="pods")
    here.edit(enabled=False)
    await here.rest(40)
    assert (here.phase(DESK), here.phase("held")) == ("Disabled", "ShuttingDown")


@closed_nodes
@story_of_a_lab
async def test_forbidden_watch_is_reported_for_each_node_until_it_works(here: Lab) -> None:
    nodes, server = await _closed(here), here.management
    refusing = server.faults.add(Answer(403, "Forbidden"), verb="watch", resource="pods", times=None)
    server.faults.on_streams(CutStream(), resource="pods")
    await here.rest(20)
    assert {here.condition("AsWanted", node.name)["reason"] for node in nodes} == {"PermissionDenied"}
    _arrive(nodes)
    refusing.remove()
    await here.rest(3)
    assert (_left(nodes), {here.condition("AsWanted", it.name)["status"] for it in nodes}) == ([], {"True"})


@pytest.mark.parametrize("is_draining", [False, True], ids=["lent", "draining"])
@pytest.mark.parametrize("way_out", ["reclaim", "kill switch"])
@story_of_a_lab
async def test_forbidden_watch_delays_no_owner(here: Lab, way_out: str, is_draining: bool) -> None:
    await _beside_a_held_drain(here)
    here.add_pod("web", DESK, labels={"app": "protected"})
    here.edit(enabled=not is_draining)
    here.child.faults.add(Answer(403, "Forbidden"), verb="watch", resource="pods", times=None)
    here.child.faults.on_streams(CutStream(), resource="pods")
    await here.rest(40)
    WAYS_OUT[way_out](here)
    await here.rest(0.5)
    assert _requests(here.child, "delete") == 1


@closed_nodes
@story_of_a_lab
async def test_unreadable_event_about_another_pod_is_passed(here: Lab) -> None:
    nodes, server = await _closed(here), here.management
    server.faults.add(
        RawBytes(b"{]\n"), MuteStream(asyncio.Event()), verb="watch", resource="pods", times=None
    )
    server.faults.on_streams(RawBytes(b"{]\n"), resource="pods")
    _arrive(nodes)
    await here.rest(5)
    assert _left(nodes) == []


@closed_nodes
@story_of_a_lab
async def test_list_shows_a_restore_that_has_not_ended_the_watch(here: Lab) -> None:
    nodes, server = await _closed(here), here.management
    late = PlainNode(here, "late")
    snapshot = server.snapshot()
    for _ in range(10):
        _arrive(nodes)
        await here.rest(5)
    server.faults.on_streams(MuteStream(asyncio.Event()), resource="pods")
    server.restore(snapshot)
    for resource in ("nodes", "scheduledmachines"):
        server.faults.on_streams(EXPIRED, resource=resource)
    _arrive(nodes)
    late.add_machine(enabled=False)
    await here.rest(5)
    assert _left(nodes) == []


@pytest.mark.parametrize("way_out", ["reclaim", "kill switch"])
@story_of_a_lab
async def test_lists_of_drains_delay_no_owner(here: Lab, way_out: str) -> None:
    hosts = [f"host-{number}" for number in range(20)]
    for host in hosts:
        here.add_machine(host)
    await lend(here)
    for host in hosts:
        await here.until_phase("Active", name=host)
    slow = here.child.faults.add(Delay(20), verb="list", resource="pods", times=None)
    for host in hosts:
        here.edit(host, enabled=False)
    await here.rest(2)
    slow.remove()
    WAYS_OUT[way_out](here)
    await here.rest(0.5)
    assert _requests(here.child, "delete") == 1
