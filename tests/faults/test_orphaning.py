"""A host of Cluster API stays with its pods only after `uninstall --keep-machines` or `--cascade=orphan`."""

import asyncio

import pytest

from fivespot.cli.uninstall.removal import release
from fivespot.cli.uninstall.rules.deletions import Deletion, deletion_of
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.reading.cluster_api import read_capi_machine
from fivespot.core.names import FINALIZER, FOREGROUND_FINALIZER, ORPHAN_FINALIZER
from tests.crashes.stories import up
from tests.support.builders import changed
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


def keeping(here: Lab) -> Deletion:
    return deletion_of(here.machine(), Present(read_capi_machine(here.get(CAPI))), keep=True)


async def uninstall(here: Lab, deletion: Deletion | None = None) -> None:
    async with gateway_to(here.management) as gateway:
        resource = await gateway.resolve(SCHEDULED_MACHINE.group, SCHEDULED_MACHINE.name)
        await release(
            gateway, resource, deletion or keeping(here), warn=lambda remark: pytest.fail(remark.message)
        )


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


@story_of_a_lab
async def test_kill_switch_after_the_checks_is_not_cancelled(here: Lab) -> None:
    await lend(here)
    await here.kill_controller()
    planned = keeping(here)
    here.edit(killSwitch=True)
    await uninstall(here, planned)
    await here.start_controller()
    await here.rest(60)
    assert (here.there(MACHINES), here.made()) == ([], [])


def change(here: Lab, label: str, changes: dict[str, object]) -> None:
    here.management.world.store.put(label, (NAMESPACE, DESK), changed(here.get(label), changes))


async def add_second_owner(here: Lab, kind: str) -> dict[str, str]:
    here.others.collects = False  # the lab's collector knows no such owner
    owner = {"apiVersion": "example.com/v1", "kind": kind, "name": "second", "uid": "second"}
    change(here, CAPI, {"metadata.ownerReferences": [*here.get(CAPI)["metadata"]["ownerReferences"], owner]})
    await here.rest(5)
    return owner


@pytest.mark.parametrize("is_watched", [True, False])
@story_of_a_lab
async def test_foreground_deletion_with_a_second_owner_drains(here: Lab, is_watched: bool) -> None:
    await lend(here)
    owner = await add_second_owner(here, "Application")
    if not is_watched:
        await here.kill_controller()
    # The steps of the real garbage collector.
    deleted = {"metadata.deletionTimestamp": here.management.world.now()}
    change(here, MACHINES, deleted | {"metadata.finalizers": [FINALIZER, FOREGROUND_FINALIZER]})
    change(here, CAPI, {"metadata.ownerReferences": [owner]})
    change(here, MACHINES, {"metadata.finalizers": [FINALIZER]})
    if not is_watched:
        await here.start_controller()
    await here.rest(60)
    assert (here.evicted(), here.made()) == (["web-0"], [])


@story_of_orphaning
async def test_orphaning_with_a_second_owner_keeps_the_host(here: Lab) -> None:
    await lend(here)
    await add_second_owner(here, "Application")
    here.delete_machine(propagationPolicy="Orphan")
    await assert_host_stays(here)


@story_of_orphaning
async def test_unwatched_orphan_of_its_cluster_stays(here: Lab) -> None:
    await lend(here)
    await here.kill_controller()
    here.delete_machine(propagationPolicy="Orphan")
    await add_second_owner(here, "Cluster")
    await here.start_controller()
    await assert_host_stays(here)


@pytest.mark.parametrize(("kind", "left"), [("Cluster", []), ("Application", ["Application"])])
@story_of_a_lab
async def test_only_the_cluster_is_dropped_as_second_owner(here: Lab, kind: str, left: list[str]) -> None:
    await lend(here)
    await add_second_owner(here, kind)
    assert [it["kind"] for it in here.get(CAPI)["metadata"]["ownerReferences"]] == ["ScheduledMachine", *left]
