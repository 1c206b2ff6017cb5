"""A 404 that only says "path not served", as from a starting server, says nothing about the object."""

import pytest

from tests.crashes.stories import ask_for_the_host, up
from tests.faults.publishing import HOUR, MINUTE, publishing
from tests.support.faultyapi.faults import Answer, EndStream
from tests.support.site.lab import lab
from tests.support.site.scenario import DESK, NAMESPACE, run
from tests.support.site.site import MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually

UNSERVED = Answer(404, body=b"404 page not found")


@pytest.mark.usefixtures("way")
@pytest.mark.quick(0)
@pytest.mark.parametrize("times", [1, 2, 5])
def test_reclaim_is_stored_and_finished(times: int) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={})
            rule = here.management.faults.add(UNSERVED, times=times, resource=MACHINES)
            ask_for_the_host(here)
            await here.rest(2 * MINUTE)
            await here.end()
            assert (rule.hits, here.phase()) == (times, "Disabled")

    run_virtually(story)


@pytest.mark.parametrize("answer", [UNSERVED, Answer(409, "Conflict")], ids=["404", "409 without a change"])
def test_schedule_publishes_its_transition(answer: Answer) -> None:
    async def scenario() -> None:
        async with publishing() as here:
            rule = here.server.faults.add(answer, verb="patch", subresource="status")
            here.clock.advance(HOUR)
            await rule.hit()
            async with here.clock.passing():
                await here.says(answer=True)

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
def test_candidate_becomes_leader() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            here.management.create("v1", "namespaces", {"metadata": {"name": "5spot-system"}})
            here.elected = True
            rule = here.management.faults.add(UNSERVED, verb="create", resource="leases")
            await here.start_controller()
            here.add_machine()
            await here.rest(3 * MINUTE)
            await here.end()
            assert (rule.hits, here.phase()) == (1, "Active")

    run_virtually(story)


@pytest.mark.usefixtures("way")
def test_machine_deleted_meanwhile_is_forgotten() -> None:
    """No watch reports this deletion."""

    async def story(clock: VirtualClock) -> None:
        async with lab(clock, active=False) as here:
            await here.start_controller()
            here.add_machine()
            await here.until_phase("Inactive")
            rule = here.management.faults.add(UNSERVED, times=100, resource=MACHINES)
            here.management.faults.on_streams(EndStream(), resource=MACHINES)
            await here.rest(10)
            assert 1 < rule.hits < 15, "the list is repeated, with pauses"
            here.management.world.store.remove(MACHINES, (NAMESPACE, DESK))
            rule.remove()
            await here.rest(2 * MINUTE)
            here.schedule(active=True)
            await here.rest()
            await here.end()
            assert here.way.loans() == 0

    run_virtually(story)
