"""The owner reclaims the host, but the child cluster accepts requests and never answers them."""

from datetime import timedelta

import pytest

from tests.crashes.stories import ask_for_the_host, up
from tests.support.faultyapi.faults import Silence
from tests.support.site.lab import lab
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.one_way("only a Machine can be taken back without its cluster")

TIMEOUT = timedelta(seconds=4)


@pytest.mark.parametrize("verbs", [("list", "patch", "delete"), ("patch", "delete")], ids=["all", "writes"])
def test_reclaimed_machine_is_deleted_without_its_child(verbs: tuple[str, ...]) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            try:
                await up(here, reclaim={})
                here.pod("web-0")
                for verb in verbs:
                    here.child.faults.add(Silence(), times=None, verb=verb)
                asked = clock.now()
                ask_for_the_host(here)
                await here.until(lambda: any(entry.asked.verb == "delete" for entry in here.management.audit))
                assert clock.now() - asked <= TIMEOUT
            finally:
                await here.end()

    run_virtually(story)
