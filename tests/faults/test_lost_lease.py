"""A controller that loses its Lease ends all its watches, because its process may stay as a standby.

A refused write and the election notice the loss independently. So the election may cancel a controller that
is already closing.
"""

import asyncio

import pytest

from fivespot.adapters.kube.client.errors import LeadershipLost
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.manager import Controller
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from tests.support import builders
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import NAMESPACE, NOON

pytestmark = [pytest.mark.usefixtures("way"), pytest.mark.quick(1)]


async def watches_left_by(here: Lab, controller: Controller) -> list[str]:
    """Let a controller start its watches and lose its Lease, and cancel it as soon as it begins to close."""
    is_lost = asyncio.Event()

    async def lose_the_lease() -> None:
        await here.rest(10)
        assert len(here.management.streams) > 1
        is_lost.set()
        raise LeadershipLost

    running = asyncio.ensure_future(controller.run(lose_the_lease))
    await is_lost.wait()
    running.cancel()
    await asyncio.wait([running])
    assert running.cancelled()
    await here.rest(10)
    return [asked.resource for server in (here.management, here.child) for asked in server.streams]


@story_of_a_lab
async def test_machine_controller_leaves_no_watch(here: Lab) -> None:
    here.add_machine()
    assert await watches_left_by(here, here.controller) == []


@pytest.mark.one_way("a provider knows no machine")
@story_of_a_lab
async def test_provider_controller_leaves_no_watch(here: Lab) -> None:
    composite = builders.composite()
    here.management.create(composite["apiVersion"], "compositespotschedules", composite, NAMESPACE)
    kind = PROVIDER_KIND_BY_NAME["CompositeSpotSchedule"]
    controller = ProviderController(here.gateway, here.clock, kind, clock_trusted_from=NOON)
    assert await watches_left_by(here, controller) == []
