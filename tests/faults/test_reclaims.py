"""Reclaims: an outage of a server leads to the same end, and nothing delays the deletion of the pods."""

import asyncio
from collections.abc import Callable
from datetime import timedelta

import pytest

from fivespot.core.names import RECLAIM_REQUESTED
from fivespot.core.times.instant import parse_instant
from tests.crashes.stories import ask_for_the_host, runs, up
from tests.support.faultyapi.faults import Answer, Hold, Silence
from tests.support.site.lab import Lab, lab, story_of_a_lab
from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.scenario import DESK
from tests.support.site.site import CAPI, MACHINES, Site, site
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")
NODE_STAYS = pytest.mark.one_way("a Machine is deleted although its status is invalid", way=PlainNodeWay)

PHASES: dict[str, Callable[[Site], bool]] = {
    "request": lambda here: (
        RECLAIM_REQUESTED in here.child.world.store.items("nodes")[0][1]["metadata"]["annotations"]
    ),
    "intent": lambda here: here.phase() == "EmergencyRemove",
    "pods deleted": lambda here: not here.there("pods"),
    "loan ended": lambda here: not here.way.lent(),
}


@pytest.mark.quick(0)
@pytest.mark.parametrize("server", ["management", "child"])
@pytest.mark.parametrize("phase", PHASES)
def test_reclaim_goes_on_after_an_outage(phase: str, server: str) -> None:
    async def scenario(clock: VirtualClock) -> None:
        async with site(clock=clock) as here:
            here.add_machine(killIfCommands=["java"], reclaim={"requireAgent": False})
            await here.until_phase("Active")
            here.add_pod("busy")
            here.annotate_node(**{RECLAIM_REQUESTED: "true"})
            await here.until(lambda: PHASES[phase](here))
            away = getattr(here, server)
            await away.stop()
            await here.rest(30)
            await away.start()
            await here.until_phase("Disabled")
            await here.rest()
            assert here.way.loans() == 1
            assert here.phase() == "Disabled"
            asked = [entry.asked for entry in here.management.writes]
            deletions = [one for one in asked if (one.verb, one.resource) == ("delete", "machines")]
            assert (len(deletions), here.way.returns()) == (here.created(CAPI), [DESK])

    run_virtually(scenario)


def test_pods_are_deleted_after_a_single_status_write() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={})
            here.pod("web-0")
            before = len(here.management.writes)
            ask_for_the_host(here)
            await here.until(lambda: not runs(here, "web-0"))
            written = [entry.asked.subresource for entry in here.management.writes[before:]]
            await here.end()
        assert written.count("status") == 1

    run_virtually(story)


@pytest.mark.quick(0)
def test_pods_of_a_cordoned_node_are_deleted_without_delay() -> None:
    """Without a cordon, no answer of the server requeues the machine."""

    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={})
            here.pod("web-0")
            here.change_node(unschedulable=True)
            ask_for_the_host(here)
            await here.until(lambda: "podsDeletedAt" in (here.status(DESK).get("reclaim") or {}))
            found = here.status(DESK)["reclaim"]
            await here.end()
        took = parse_instant(found["podsDeletedAt"]) - parse_instant(found["observedAt"])
        assert took < timedelta(seconds=0.3)

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.one_way("the annotation is on the Machine")
def test_machine_is_annotated_after_the_reclaim_is_stored() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={})
            before, stored = here.get(CAPI), asyncio.Event()
            write = here.management.faults.add(Hold(stored), resource=MACHINES, subresource="status")
            ask_for_the_host(here)
            await write.hit()
            await here.rest(1)
            assert here.get(CAPI) == before
            stored.set()
            await here.until_phase("Disabled")
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("fault", [Answer(500), Answer(403, "Forbidden"), Silence()], ids=repr)
@pytest.mark.parametrize("killed", [False, True])
def test_work_stops_while_the_management_cluster_refuses(fault, killed: bool) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={})
            here.pod("web-0")
            for verb in ("patch", "delete"):
                here.management.faults.add(fault, verb=verb, times=None)
            here.edit(killSwitch=True) if killed else ask_for_the_host(here)
            await here.rest(2)
            ((_, node),) = here.child.world.store.items("nodes")
            assert (runs(here, "web-0"), here.takes_pods()) == (False, False)
            assert killed or RECLAIM_REQUESTED in node["metadata"]["annotations"]
            here.management.faults.clear()
            await here.until_phase("Terminated" if killed else "Disabled")
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("code", [500, 403, pytest.param(422, marks=NODE_STAYS)])
@story_of_a_lab
async def test_reclaim_stops_the_pods_without_a_status(here: Lab, code: int) -> None:
    await here.start_controller()
    await up(here, reclaim={})
    here.pod("web-0")
    await here.rest(5)
    refusal = here.management.faults.add(Answer(code), times=None, resource=MACHINES, subresource="status")
    ask_for_the_host(here)
    await here.rest(5)
    assert (here.there("pods"), here.takes_pods()) == ([], False)
    here.pod("successor")
    await here.rest(60)
    assert not here.there("pods")
    await here.kill_controller()
    refusal.remove()
    await here.start_controller()
    await here.rest(30)
    assert (here.status()["reclaim"]["state"], here.way.is_back()) == ("Held", True)
    assert RECLAIM_REQUESTED not in str(here.node())
    assert {"lentSince", "nodeRef", "shutdown"}.isdisjoint(here.status())


@pytest.mark.quick(0)
def test_next_window_ends_a_hold_across_a_restart() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={"rejoin": "NextWindow"})
            ask_for_the_host(here)
            await here.until_phase("Disabled")
            here.schedule(active=False)
            await here.until(lambda: "inactiveSince" in here.status()["reclaim"])
            await here.kill_controller()
            await here.rest(3600)
            here.schedule(active=True)
            await here.start_controller()
            await here.until_phase("Active")
            await here.end()
            assert (here.way.loans(), list(here.status()["reclaim"])) == (2, ["history"])

    run_virtually(story)
