"""A watch takes a connection. Twenty TLS handshakes would delay twenty reclaims."""

import pytest

from tests.crashes.stories import ask_for_the_host, up
from tests.support.faultyapi.faults import Delay
from tests.support.site.lab import Lab, story_of_a_lab

pytestmark = pytest.mark.one_way("a plain Node keeps the watch of its pods while it is closed")


@story_of_a_lab
async def test_reclaim_of_an_empty_node_watches_no_pods(here: Lab) -> None:
    await here.start_controller()
    await up(here, reclaim={})
    here.management.faults.add(Delay(0.7), subresource="status")
    ask_for_the_host(here)
    await here.until_phase("Disabled")
    assert {entry.asked.verb for entry in here.child.audit if entry.asked.resource == "pods"} == {"list"}
