"""A volume that is never unmounted delays a removal only briefly, and 5-Spot never declares it free."""

import asyncio
from collections.abc import Callable

import pytest

from fivespot.cli.sandbox.local_cluster.clusterapi import VOLUME_RETRY, ClusterApi
from fivespot.cli.sandbox.local_cluster.kubelets import Kubelets
from fivespot.core.names import EXCLUDE_VOLUME_DETACH, RECLAIM_REQUESTED
from tests.support.site.site import CAPI, HOSTS, Site, site
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")
WAIT_OF_CLUSTER_API = pytest.mark.one_way("Cluster API does the waiting")

REMOVALS: dict[str, Callable[[Site], None]] = {
    "reclaim": lambda here: here.annotate_node(**{RECLAIM_REQUESTED: "true"}),
    "kill switch": lambda here: here.edit(killSwitch=True),
    "timeout of a drain": lambda here: here.schedule(active=False),
}


async def _remove(here: Site, removal: str) -> None:
    """Begin to remove a machine whose protected pod has a volume."""
    here.add_machine(reclaim={}, nodeDrainTimeout="10s", onDrainTimeout="Force")
    await here.until_phase("Active")
    here.add_pod("store", claim="data")
    here.attach_volume("data")
    here.protect_pods()
    REMOVALS[removal](here)


@pytest.mark.quick(0)
@pytest.mark.parametrize("removal", REMOVALS)
def test_host_is_returned_and_its_volume_stays_attached(removal: str) -> None:
    async def scenario(clock: VirtualClock) -> None:
        async with site(clock=clock) as here:
            await _remove(here, removal)
            await here.rest(60)
            assert here.way.is_back()

            written = {(entry.asked.resource, entry.asked.subresource) for entry in here.child.writes}
            assert {resource for resource, _ in written} <= {"nodes", "pods", "events", "configmaps"}
            assert ("nodes", "status") not in written
            nodes = [change.new for change in here.changes if change.resource == "nodes" and change.new]
            assert nodes[-1]["status"]["volumesAttached"]
            assert not [found for found in nodes if "out-of-service" in str(found["spec"])]

    run_virtually(scenario)


@WAIT_OF_CLUSTER_API
@pytest.mark.quick(0)
@pytest.mark.parametrize("removal", REMOVALS)
def test_stuck_volume_is_awaited_for_thirty_seconds(removal: str) -> None:
    async def scenario(clock: VirtualClock) -> None:
        async with site(clock=clock) as here:

            def machine_has(field: str, key: str = "") -> bool:
                ((_, found),) = here.management.world.store.items(CAPI)
                return field in found["metadata"] and (not key or key in found["metadata"][field])

            await _remove(here, removal)
            await here.until(lambda: machine_has("deletionTimestamp"))
            deleted = clock.monotonic()

            await here.rest(25)
            ((_, node),) = here.child.world.store.items("nodes")
            assert node["spec"]["unschedulable"]
            assert not here.there("pods")
            assert "unmounting" in here.machine()["status"]["message"]
            await here.until(lambda: machine_has("annotations", EXCLUDE_VOLUME_DETACH))
            assert clock.monotonic() - deleted == pytest.approx(30, abs=2)
            await here.until(lambda: not here.there(HOSTS))
            assert clock.monotonic() - deleted == pytest.approx(2 * VOLUME_RETRY, abs=2)
            await here.until(lambda: not here.there(CAPI) and not here.there("nodes"))

    run_virtually(scenario)


@WAIT_OF_CLUSTER_API
@pytest.mark.quick(0)
def test_cluster_api_of_the_sandbox_waits_as_long() -> None:
    async def scenario(clock: VirtualClock) -> None:
        async with site(clock=clock) as here, here.child.gateway() as child:
            here.add_machine()
            await here.until_phase("Active")
            here.attach_volume("data")
            here.others.adopts = False
            hosts = Kubelets(child, clock, join=0)
            sandbox = ClusterApi(here.gateway, child, hosts, clock, provision=0, remove=0)
            working = asyncio.ensure_future(sandbox.run())
            killed = clock.monotonic()
            here.edit(killSwitch=True)
            await here.until(lambda: not here.there(HOSTS))
            assert clock.monotonic() - killed == pytest.approx(2 * VOLUME_RETRY, abs=2)
            working.cancel()

    run_virtually(scenario)
