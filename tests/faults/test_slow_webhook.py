"""A webhook of the child cluster fails open after some seconds. A cancelled request is not applied."""

import asyncio
from collections import Counter

import pytest

from fivespot.core.names import RECLAIM_REQUESTED, SYSTEM_NAMESPACE
from tests.crashes.stories import ask_for_the_host, up
from tests.support.faultyapi.faults import Delay
from tests.support.site.lab import Lab, lab
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")

PODS = 36


async def _busy_desk(here: Lab, seconds: float) -> None:
    await here.start_controller()
    await up(here, reclaim={})
    for number in range(PODS):
        here.pod(f"web-{number}")
    # As long as the Machine exists, no other program removes the pods.
    here.way.pause(paused=True)
    here.child.faults.add(Delay(seconds), verb="delete", resource="pods", when=_is_web, times=None)


def _is_web(asked) -> bool:
    return asked.name.startswith("web-")


def _deletions(here: Lab, *, done: bool = False) -> Counter[str]:
    found = (entry for entry in here.child.writes if entry.asked.verb == "delete" and _is_web(entry.asked))
    return Counter(entry.asked.name for entry in found if entry.done or not done)


@pytest.mark.quick(0)
@pytest.mark.parametrize(("seconds", "elected"), [(4, False), (12, True)])
def test_slow_deletions_go_on_after_the_wait(seconds: float, elected: bool) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            here.elected = elected
            here.management.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
            await _busy_desk(here, seconds)
            ask_for_the_host(here)
            await here.rest(3.5)
            assert here.way.is_taken_back()
            await here.rest(seconds)
            assert len(_deletions(here, done=True)) == PODS
            # Only the hedge repeats a request, every 2.5 s.
            assert max(_deletions(here).values()) <= 1 + seconds // 2.5
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
def test_slow_deletions_leave_the_slots_to_other_reclaims() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            here.add_machine("other", reclaim={})
            await _busy_desk(here, 25)
            await here.until_phase("Active", name="other")
            here.add_pod("quick", node="other")
            ask_for_the_host(here)
            await here.rest(3.5)
            here.annotate_node("other", **{RECLAIM_REQUESTED: "true"})
            await here.rest(0.5)
            assert any(entry.asked.name == "quick" and entry.done for entry in here.child.writes)
            assert here.way.loans() == 2
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
def test_shutdown_ends_slow_deletions() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await _busy_desk(here, 10)
            ask_for_the_host(here)
            await here.rest(4)
            stopped = clock.monotonic()
            await here.end()
            assert clock.monotonic() - stopped < 1
            await asyncio.sleep(20)
            assert not _deletions(here, done=True)

    run_virtually(story)
