"""`5spot uninstall` and `--cascade=orphan`: a host of Cluster API stays, with its pods."""

import asyncio

import pytest

from fivespot.cli.uninstall.removal import release
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.names import FINALIZER, ORPHAN_FINALIZER
from tests.crashes.stories import up
from tests.support.faultyapi.faults import Answer, Delay, MuteStream
from tests.support.site.lab import Lab, lab, story_of_a_lab
from tests.support.site.scenario import DESK, NAMESPACE, gateway_to
from tests.support.site.site import CAPI, MACHINES
from tests.support.site.standins import MADE
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.one_way("a plain Node has no Machine")
story_of_orphaning = story_of_a_lab(breaks="finalizer last")


async def lend(here: Lab) -> None:
    await here.start_controller()
    await up(here)
    here.pod("web-0")
    await here.rest(5)


async def uninstall(here: Lab) -> None:
    async with gateway_to(here.management) as gateway:
        resource = await gateway.resolve(SCHEDULED_MACHINE.group, SCHEDULED_MACHINE.name)
        await release(gateway, resource, here.machine(), warn=pytest.fail)


async def assert_host_stays(here: Lab) -> None:
    await here.rest()
    here.others.collect()
    await here.rest()
    assert (here.there(MACHINES), here.made()) == ([], [*MADE])
    assert (here.takes_pods(), here.evicted()) == (True, [])


@story_of_orphaning
async def test_slow_uninstall_provokes_no_adoption(here: Lab) -> None:
    """An adoption that arrives after the deletion gives the Machine an owner that is gone."""
    await lend(here)
    here.management.faults.add(Delay(1), verb="delete", resource=MACHINES)
    here.management.faults.add(Delay(2), verb="patch", resource=CAPI, times=None)
    await uninstall(here)
    await assert_host_stays(here)


def test_uninstall_orphans_the_objects_without_controller_and_collector() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock, breaks="finalizer last") as here:
            await lend(here)
            await here.end()
            # The state after a deletion that the garbage collector has not seen.
            deleted = {
                "deletionTimestamp": "2026-03-02T12:00:00Z",
                "finalizers": [FINALIZER, ORPHAN_FINALIZER],
            }
            machine = {**here.machine(), "metadata": here.machine()["metadata"] | deleted}
            here.management.world.store.put(MACHINES, (NAMESPACE, DESK), machine)
            await uninstall(here)
            owners = [it["kind"] for label in MADE for it in here.get(label)["metadata"]["ownerReferences"]]
            assert owners == ["Machine", "Machine"]

    run_virtually(story)


@story_of_orphaning
async def test_late_watch_of_machines_starts_no_removal(here: Lab) -> None:
    """Only the Machine's owner references tell this deletion from an ordinary one."""
    await lend(here)
    delivered = asyncio.Event()
    here.management.faults.on_streams(MuteStream(delivered), resource=CAPI)
    here.delete_machine(propagationPolicy="Orphan")
    await here.rest(20)
    delivered.set()
    await assert_host_stays(here)


@story_of_a_lab
async def test_ordinary_deletion_drains_although_the_live_read_fails(here: Lab) -> None:
    await lend(here)
    here.management.faults.add(Answer(503), verb="get", resource=CAPI, times=None)
    here.delete_machine()
    await here.rest(60)
    assert (here.evicted(), here.made()) == (["web-0"], [])
