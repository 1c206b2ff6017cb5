"""A desk that is killed or held becomes a permanent worker, through a plain Machine of the same name."""

import pytest

from fivespot.core.names import RECLAIM_REQUESTED
from tests.support.site.lab import lab
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import CLUSTER
from tests.support.site.virtual_time import run_virtually

pytestmark = pytest.mark.one_way("the permanent worker is a Machine with the name of ours")


@pytest.mark.quick(0)
@pytest.mark.parametrize("phase", ["Terminated", "Disabled"], ids=["killed", "held"])
def test_plain_machine_of_the_same_name_keeps_its_work(phase):
    async def story(clock):
        async with lab(clock) as here:
            here.add_machine(reclaim={})
            await here.start_controller()
            await here.until_phase("Active")
            if phase == "Terminated":
                here.edit(killSwitch=True)
            else:
                here.annotate_node(**{RECLAIM_REQUESTED: "true"})
            await here.until_phase(phase)
            await here.rest(5)
            plain = {"metadata": {"name": DESK}, "spec": {"clusterName": CLUSTER, "bootstrap": {}}}
            here.management.create("cluster.x-k8s.io/v1beta2", "machines", plain, NAMESPACE)
            named = {"cluster.x-k8s.io/machine": DESK, "cluster.x-k8s.io/cluster-namespace": NAMESPACE}
            node = {"metadata": {"name": DESK, "annotations": named}, "spec": {"providerID": "x://plain"}}
            here.child.create("v1", "nodes", node)
            here.add_pod("theirs")
            await here.rest(120)
            assert not here.node()["spec"].get("unschedulable")
            assert here.there("pods") == ["theirs"]
            await here.end()

    run_virtually(story)
