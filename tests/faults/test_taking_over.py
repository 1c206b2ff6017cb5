"""Take over machines that finos/5-spot has created: they stay as they are, and leave on schedule."""

import pytest

from fivespot.adapters.kube.client.resources import Object
from fivespot.core.names import FINALIZER, MACHINE_LABEL
from tests.support.site.lab import Lab, lab
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import CAPI, CLUSTER, HOSTS, MACHINES
from tests.support.site.standins import BOOTSTRAPS, MADE
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.one_way("finos/5-spot has only Machines")


def _create_as_finos(here: Lab) -> None:
    """Create the objects of an active machine with the labels and owners of finos/5-spot.

    Only the Machine has an owner, and references in the status have no uid.
    """
    here.add_machine()
    store, key = here.management.world.store, (NAMESPACE, DESK)
    found = here.machine()
    references = {
        name: {"apiVersion": f"{group}/v1beta1", "kind": kind, "name": DESK, "namespace": NAMESPACE}
        for name, group, kind in (
            ("machineRef", "cluster.x-k8s.io", "Machine"),
            ("bootstrapRef", "bootstrap.cluster.x-k8s.io", "K0sWorkerConfig"),
            ("infrastructureRef", "infrastructure.cluster.x-k8s.io", "RemoteMachine"),
        )
    }
    status = {"phase": "Active", "ready": True, "inSchedule": True, "conditions": [], **references}
    # The lab takes an update of the status for our controller's, so the machine arrives whole.
    store.remove(MACHINES, key)
    store.put(
        MACHINES,
        key,
        {**found, "metadata": {**found["metadata"], "finalizers": [FINALIZER]}, "status": status},
    )
    owner = {"apiVersion": "5spot.finos.org/v1beta1", "kind": "ScheduledMachine", "name": DESK}
    owner |= {"uid": found["metadata"]["uid"], "controller": True, "blockOwnerDeletion": True}
    labels = {MACHINE_LABEL: DESK, "cluster.x-k8s.io/cluster-name": CLUSTER}
    for label, version, owners, spec in (
        (BOOTSTRAPS, "v1beta1", [], found["spec"]["bootstrapSpec"]["spec"]),
        (HOSTS, "v1beta1", [], found["spec"]["infrastructureSpec"]["spec"]),
        (
            CAPI,
            "v1beta2",
            [owner],
            {
                "clusterName": CLUSTER,
                "bootstrap": {"configRef": references["bootstrapRef"]},
                "infrastructureRef": references["infrastructureRef"],
            },
        ),
    ):
        plural, _, group = label.partition(".")
        body: Object = {"metadata": {"name": DESK, "labels": labels, "ownerReferences": owners}, "spec": spec}
        here.management.create(f"{group}/{version}", plural, body, NAMESPACE)


@pytest.mark.quick(0)
@pytest.mark.parametrize("recreated", [False, True], ids=["in place", "with a new ScheduledMachine"])
def test_machine_of_finos_stays_and_leaves_on_schedule(recreated: bool) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock, breaks="finalizer last" if recreated else "") as here:
            _create_as_finos(here)
            await here.until(lambda: bool(here.node()))
            if recreated:
                here.delete_machine(propagationPolicy="Orphan")
                store, key = here.management.world.store, (NAMESPACE, DESK)
                store.remove(MACHINES, key)
                machine = here.get(CAPI) or {}
                store.put(CAPI, key, {**machine, "metadata": {**machine["metadata"], "ownerReferences": []}})
                here.add_machine()
            before = {label: (here.get(label) or {})["metadata"]["uid"] for label in MADE}
            await here.start_controller()
            await here.until_phase("Active")
            await here.rest(600)
            assert {label: (here.get(label) or {})["metadata"]["uid"] for label in MADE} == before
            assert not here.node()["spec"].get("unschedulable")
            assert here.condition("Ready")["status"] == "True"
            here.schedule(active=False)
            await here.until_phase("Inactive")
            assert here.made() == []
            await here.end()

    run_virtually(story)
