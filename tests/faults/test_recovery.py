"""Urgent work resumes seconds after a fault, and a hanging webhook delays no removal. Time is virtual."""

import asyncio
from contextlib import aclosing

import pytest

from tests.crashes.stories import ask_for_the_host, runs, up
from tests.faults.seeded.replicas import Deployment
from tests.support.faultyapi.faults import Answer, EndStream, MuteStream, RequestEffect, Silence
from tests.support.faultyapi.server import DRY_RUN
from tests.support.site.lab import Lab, lab, story_of_a_lab
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")


async def taken_back_within(here: Lab, seconds: float) -> None:
    await here.rest(seconds)
    taken_back = here.way.is_taken_back()
    await here.end()
    assert taken_back


@pytest.mark.quick(0)
@pytest.mark.parametrize("verb", ["delete", None])
@pytest.mark.parametrize(
    "effect",
    [Answer(429, headers={"Retry-After": "300"}), Answer(404), Silence()],
    ids=["429", "404", "lost"],
)
def test_kill_switch_resumes_after_a_long_fault(effect: RequestEffect, verb: str | None) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            rule = here.management.faults.add(effect, times=None, verb=verb)
            here.management.faults.on_streams(EndStream())
            here.edit(killSwitch=True)
            await here.rest(70)
            rule.remove()
            await taken_back_within(here, 5)

    run_virtually(story)


@pytest.mark.quick(0)
def test_work_stops_on_a_node_that_status_never_recorded() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            here.add_machine(reclaim={})
            await here.until(lambda: here.way.loans() > 0)
            here.management.faults.add(Answer(500), times=None, subresource="status")
            await here.rest(10)
            here.pod("web-0")
            ask_for_the_host(here)
            await here.rest(2)
            await here.end()
            assert not runs(here, "web-0")

    run_virtually(story)


def test_status_that_was_refused_as_invalid_is_stored_later() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            rule = here.management.faults.add(Answer(422, "Invalid"), times=None, subresource="status")
            here.schedule(active=False)
            await here.rest(400)
            rule.remove()
            await here.rest(300)
            await here.end()
            assert (here.phase(), rule.hits < 15) == ("Inactive", True)

    run_virtually(story)


def test_kill_switch_preempts_a_hanging_reconcile() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            hanging = here.management.faults.add(Silence(), subresource="status")
            here.schedule(active=False)
            await hanging.hit()
            here.edit(killSwitch=True)
            await taken_back_within(here, 2)

    run_virtually(story)


@pytest.mark.one_way("nothing is created for a plain Node")
@pytest.mark.quick(0)
@pytest.mark.parametrize("verb", ["create", DRY_RUN])
def test_hanging_creations_delay_no_removal(verb: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            here.management.faults.add(Silence(), times=None, verb=verb)
            for number in range(20):
                here.add_machine(f"new-{number}")
            await asyncio.sleep(3)
            here.edit(enabled=False)
            await taken_back_within(here, 2)

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("state", ["in a reclaim", "back", "joining", "lent", "in a drain", "held"])
@story_of_a_lab
async def test_second_replica_goes_on_from_each_state(here: Lab, state: str) -> None:
    async with aclosing(Deployment(here, 2)) as deployment:
        here.add_agent_namespace()
        here.protect_pods()
        here.schedule(active=state != "back")
        here.add_machine(killIfCommands=["game"], reclaim={"requireAgent": False}, nodeDrainTimeout="40s")
        await here.until_phase({"back": "Inactive", "joining": "Pending"}.get(state, "Active"))
        if state == "joining":
            await here.until(lambda: bool(here.way.lent()))
        else:
            await here.rest(5)
        if here.phase() == "Active":
            here.pod("web-0")
        if state == "in a drain":
            here.schedule(active=False)
            await here.until(lambda: not here.takes_pods())
        elif state in ("in a reclaim", "held"):
            ask_for_the_host(here)
            await here.until(
                lambda: here.phase() == "Disabled" if state == "held" else not here.there("pods")
            )
        assert bool(here.way.lent()) is (state not in ("back", "held"))
        (first,), before = deployment.leaders, (here.node(), here.there("pods"))
        first.kill()
        await here.rest(25)
        assert deployment.leaders
        if state == "in a drain":
            assert runs(here, "web-0"), "the budget holds until the first deadline"
        await here.rest(40)
        if state in ("joining", "lent"):
            assert (here.phase(), here.takes_pods(), here.way.loans()) == ("Active", True, 1)
        else:
            assert here.phase() == ("Disabled" if state in ("in a reclaim", "held") else "Inactive")
            assert here.way.is_back()
            assert {"lentSince", "nodeRef", "shutdown"}.isdisjoint(here.status())
        if state in ("back", "lent", "held"):
            assert (here.node(), here.there("pods")) == before


@pytest.mark.quick(0)
def test_refused_status_of_a_stale_machine_is_a_conflict() -> None:
    """After a restore of etcd, the cache is ahead of the server. The refusal says nothing about the CRD."""

    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            server, snapshot = here.management, here.management.snapshot()
            here.edit(annotations={"example.com/lost": "by the restore"})
            await here.rest(1)
            server.faults.on_streams(MuteStream(asyncio.Event()), resource="scheduledmachines")
            snapshot.revision = server.world.store.revision
            server.restore(snapshot)
            server.faults.add(Answer(422), times=None, subresource="status")
            here.schedule(active=False)
            await here.rest(5)
            await here.end()
            assert any(entry.code == 422 for entry in server.audit)
            events = server.world.store.items("events.events.k8s.io")
            assert "CRDOutdated" not in {event["reason"] for _, event in events}

    run_virtually(story)
