"""The sandbox's stand-in for Cluster API, beside the real controller."""

import asyncio

import pytest

from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES, ClusterApi
from fivespot.cli.sandbox.local_cluster.kubelets import Kubelets
from tests.support.site.site import DESK, site
from tests.support.site.standins import MADE
from tests.support.site.virtual_time import VirtualClock, run_virtually


@pytest.mark.one_way("only Cluster API has Machines")
@pytest.mark.parametrize("finalizers", [0, 1, 2, 3])
def test_machine_deleted_during_its_adoption_leaves_nothing(finalizers: int) -> None:
    """The deletion comes when so many of the three objects have their finalizer."""

    async def scenario(clock: VirtualClock) -> None:
        async with site(clock=clock) as here, here.child.gateway() as child:

            def made() -> list[dict]:
                return [it["metadata"] for kind in MADE for _, it in here.management.world.store.items(kind)]

            here.others.adopts = False
            here.add_machine()
            await here.until(lambda: len(made()) == 3)
            sandbox = ClusterApi(
                here.gateway, child, Kubelets(child, clock, join=0), clock, provision=30, remove=1
            )
            working = asyncio.ensure_future(sandbox.run())
            await here.until(lambda: sum("finalizers" in it for it in made()) >= finalizers)
            here.edit(killSwitch=True)
            await here.gateway.delete(MACHINES, made()[0]["namespace"], DESK)
            await here.rest(60)
            working.cancel()
            assert (here.phase(), made()) == ("Terminated", [])

    run_virtually(scenario)
