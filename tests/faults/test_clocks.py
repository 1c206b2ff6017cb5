"""Clock changes and suspended machines: schedules follow the wall clock, back-off the monotonic one."""

import asyncio
from datetime import timedelta

import pytest

from fivespot.core.names import OVERRIDE
from tests.faults.publishing import HOUR, publishing
from tests.support.faultyapi.faults import Answer, CutStream
from tests.support.site.lab import lab
from tests.support.site.scenario import DESK, NOON, WATCHED, put, run, until_open
from tests.support.site.site import MACHINES, site
from tests.support.site.virtual_time import VirtualClock, run_virtually


def test_transition_is_published_at_its_time() -> None:
    async def scenario() -> None:
        async with publishing() as here:
            here.clock.advance(1799)
            await here.goes_on_saying(answer=False)
            here.clock.advance(1)
            await here.says(answer=True)
            here.clock.advance(2 * HOUR - 1)
            await here.goes_on_saying(answer=True)
            here.clock.advance(1)
            await here.says(answer=False)

    run(scenario())


def test_clock_set_forward_publishes_the_transition_at_once() -> None:
    async def scenario() -> None:
        async with publishing() as here:
            here.clock.step(HOUR)
            await here.says(answer=True)
            here.clock.advance(1.5 * HOUR - 1)
            await here.goes_on_saying(answer=True)
            here.clock.advance(1)
            await here.says(answer=False)

    run(scenario())


def test_clock_set_back_delays_the_transition() -> None:
    async def scenario() -> None:
        async with publishing() as here:
            here.clock.step(-HOUR)
            here.clock.advance(1800)
            await here.goes_on_saying(answer=False)
            here.clock.advance(HOUR - 1)
            await here.goes_on_saying(answer=False)
            here.clock.advance(1)
            await here.says(answer=True)

    run(scenario())


def test_host_suspended_for_an_hour_publishes_the_present() -> None:
    async def scenario() -> None:
        async with publishing() as here:
            here.clock.advance(HOUR)
            await here.says(answer=True)
            here.clock.advance(HOUR)
            await here.goes_on_saying(answer=True)
            here.clock.advance(HOUR)
            await here.says(answer=False)

    run(scenario())


def test_host_suspended_through_a_window_publishes_the_present() -> None:
    async def scenario() -> None:
        async with publishing() as here:
            here.clock.advance(3 * HOUR)
            await here.until_it_expects("2026-03-03T12:00:00Z")
            assert here.answer() is False
            here.clock.advance(21.5 * HOUR)
            await here.says(answer=True)

    run(scenario())


def test_throttled_write_waits_as_long_as_the_server_asks() -> None:
    async def scenario() -> None:
        async with publishing() as here:
            refused = Answer(429, "TooManyRequests", headers={"Retry-After": "20"})
            throttling = here.server.faults.add(refused, verb="patch")
            here.clock.advance(1800)
            await throttling.hit()
            await here.until(lambda: 20 in here.clock.pauses)
            here.clock.advance(19)
            await here.goes_on_saying(answer=False)
            here.clock.advance(11)
            await here.says(answer=True)

    run(scenario())


@pytest.mark.usefixtures("way")
@pytest.mark.quick(0)
@pytest.mark.parametrize("step", [HOUR, -HOUR])
def test_back_off_does_not_follow_the_wall_clock(step: float) -> None:
    async def scenario() -> None:
        async with site() as here:
            refusing = here.management.faults.add(
                Answer(503), verb="patch", resource=MACHINES, subresource="", times=None
            )
            here.add_machine()
            async with here.clock.passing():
                await refusing.hit(5)
            for _ in range(50):
                await asyncio.sleep(0)
            tries = refusing.hits
            here.clock.step(step)
            for _ in range(200):
                await asyncio.sleep(0)
            # The machine may also have a deadline on the wall clock, which a step forward can reach.
            assert refusing.hits <= tries + 2 * (step > 0), "it is no earlier"
            tries = refusing.hits
            async with here.clock.passing():
                end = here.clock.monotonic() + 40
                await refusing.hit(tries + 1)
                assert here.clock.monotonic() < end, "and no later"
            refusing.remove()
            await here.until_phase("Active")

    run(scenario())


@pytest.mark.usefixtures("way")
@pytest.mark.quick(0)
@pytest.mark.parametrize("step", [HOUR, -HOUR])
def test_removal_happens_once_although_the_clock_is_set(step: float) -> None:
    async def scenario() -> None:
        async with site() as here:
            here.add_machine()
            await here.until_phase("Active")
            here.add_pod("pod")
            here.schedule(active=False)
            await here.until_phase("ShuttingDown")
            here.clock.step(step)
            await here.until_phase("Inactive")
            assert here.way.lent() == []
            assert here.way.returns() == [DESK]
            assert sum(e.asked.verb == "delete" and e.done for e in here.management.writes) <= 1

    run(scenario())


@pytest.mark.usefixtures("way")
@pytest.mark.quick(0)
def test_override_moves_a_machine_and_ends_at_its_instant() -> None:
    """An annotation does not change the generation.

    The controller must act on it, and end it without another change.
    """

    async def story(clock: VirtualClock) -> None:
        async with lab(clock, active=False) as here:
            await here.start_controller()
            here.add_machine()
            await here.until_phase("Inactive")
            put(here.management, WATCHED[0], DESK, **{OVERRIDE: "on until 2026-03-02T13:00:00Z"})
            await here.until_phase("Active")
            assert here.clock.now() < NOON + timedelta(hours=1)
            await here.until_phase("Inactive")
            assert here.clock.now() >= NOON + timedelta(hours=1)
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
def test_controller_suspended_for_an_hour_continues() -> None:
    """When the controller wakes, its connections are dead, its schedule is inactive, and a Node is gone."""

    async def scenario() -> None:
        async with site() as here:
            for name in ("desk-1", "desk-2"):
                here.add_machine(name)
            for name in ("desk-1", "desk-2"):
                await here.until_phase("Active", name=name)
            await until_open(here.child, "nodes")
            for server in (here.management, here.child):
                server.faults.on_streams(CutStream())
            here.schedule(active=False)
            here.child.world.store.remove("nodes", ("", "desk-2"))
            here.clock.advance(HOUR)
            await here.until_phase("Inactive", name="desk-1")
            await here.until_phase("Inactive" if here.way.resets else "Error", name="desk-2")
            assert here.way.lent() == []
            assert here.way.loans() == 2

    run(scenario())


@pytest.mark.usefixtures("way")
@pytest.mark.quick(0)
@pytest.mark.parametrize("step", [-2 * HOUR, 2 * HOUR])
def test_drain_deadline_does_not_follow_the_wall_clock(step: float) -> None:
    async def scenario() -> None:
        async with site() as here:
            here.add_machine()
            await here.until_phase("Active")
            here.add_pod("protected")
            here.protect_pods()
            here.schedule(active=False)
            await here.until(lambda: here.condition("Ready").get("reason") == "NodeDraining")
            begun = here.clock.monotonic()
            here.clock.step(step)
            await here.until(lambda: not here.there("pods"))
            assert 290 <= here.clock.monotonic() - begun <= 330
            await here.until(here.way.is_back)

    run(scenario())
