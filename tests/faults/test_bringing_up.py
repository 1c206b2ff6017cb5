"""Bring machines up while users and servers interfere."""

from typing import Any

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.core.reconcile.caps import Caps, Stage
from tests.support.faultyapi.faults import Answer, CutStream
from tests.support.site.lab import Lab, lab, story_of_a_lab
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import CAPI, HOSTS, MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")

GROUP = "infrastructure.cluster.x-k8s.io"


def _host(address: str) -> dict[str, Any]:
    return {
        "apiVersion": f"{GROUP}/v1beta1",
        "kind": "RemoteMachine",
        "spec": {"address": address},
    }


@pytest.mark.quick(0)
@pytest.mark.one_way("a plain Node has no infrastructureSpec")
def test_corrected_address_replaces_interrupted_create() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            refusal = here.management.faults.add(
                Answer(403, "Forbidden"), times=None, verb="create", resource=CAPI
            )
            await here.start_controller()
            here.add_machine(infrastructureSpec=_host("192.0.2.1"))
            await here.until(lambda: bool(here.there(HOSTS)))
            here.edit(infrastructureSpec=_host("192.0.2.2"))
            await here.rest(10)
            refusal.remove()
            await here.until_phase("Active")
            assert (here.get(HOSTS) or {})["spec"]["address"] == "192.0.2.2"
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.one_way("a plain Node has no infrastructureSpec")
def test_corrected_address_replaces_machine_without_node() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            here.others.joins = False
            await here.start_controller()
            here.add_machine(infrastructureSpec=_host("192.0.2.1"))
            await here.until_phase("Pending")
            await here.rest(20)
            here.edit(infrastructureSpec=_host("192.0.2.2"))
            here.others.joins = True
            await here.until_phase("Active")
            assert (here.get(HOSTS) or {})["spec"]["address"] == "192.0.2.2"
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.one_way("only a Machine can be lent without its cluster")
def test_expired_child_kubeconfig_does_not_close_windows() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            here.add_machine()
            await here.until_phase("Active")
            here.schedule(active=False)
            await here.until_phase("Inactive")
            expired = here.child.faults.add(Answer(401, "Unauthorized"), times=None)
            here.child.faults.on_streams(CutStream())
            await here.rest(60)
            here.schedule(active=True)
            await here.until_phase("Pending")
            assert here.there(CAPI) == [here.machine()["metadata"]["name"]]
            assert here.condition("ChildClusterReachable")["reason"] == "KubeconfigRejected"
            expired.remove()
            await here.until_phase("Active")
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.one_way("the orphan is a Machine")
@story_of_a_lab(breaks="finalizer last")
async def test_orphaned_machine_keeps_running_and_is_adopted(here: Lab) -> None:
    """After 5-Spot was reinstalled, the new ScheduledMachine with the same name adopts the Machine."""
    await here.start_controller()
    here.add_machine()
    await here.until_phase("Active")
    before = here.get(CAPI)
    assert before is not None
    here.delete_machine(propagationPolicy="Orphan")
    await here.until(lambda: not here.there(MACHINES))
    await here.rest(60)
    here.add_machine()
    await here.until_phase("Active")
    after = here.get(CAPI)
    assert after is not None
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    assert [owner["kind"] for owner in after["metadata"]["ownerReferences"]] == ["ScheduledMachine"]
    here.schedule(active=False)
    await here.until_phase("Inactive")
    assert here.there(CAPI) == []


@pytest.mark.slow
def test_flapping_provider_costs_few_loans() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            here.add_machine()
            await here.until_phase("Active")
            for number in range(20):
                here.schedule(active=number % 2 == 1)
                await here.rest(30)
            assert here.way.loans() <= 2
            assert here.condition("SpotScheduleResolved")["reason"] == "ProviderUnsteady"
            assert here.phase() == "Inactive"
            clock.step(-7200)
            await here.rest(700)
            assert here.phase() == "Active"
            await here.end()

    run_virtually(story)


@pytest.mark.one_way("a plain Node needs no slot of --max-provisioning")
@pytest.mark.quick(0)
def test_dead_host_gives_up_its_slot_and_is_last_next_time() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            caps = {Stage.PROVISIONING: Caps(overall=1)}
            here.controller = MachineController(here.gateway, clock, allow_local_child=True, caps=caps)
            await here.start_controller()
            here.others.joins = False
            here.schedule(active=False)
            for name, priority in (("dead", 90), ("dead-too", 80), ("healthy", 50)):
                here.add_machine(name, priority=priority)
            await here.rest(600)
            here.schedule(active=True)
            begun = clock.monotonic()
            await here.until(lambda: "healthy" in here.there(CAPI))
            assert 595 < clock.monotonic() - begun < 605, "five minutes for each dead host"
            here.others.joins = True
            await here.until_phase("Active", name="healthy")
            here.schedule(active=False)
            await here.until(lambda: here.there(CAPI) == [])
            await here.rest(600)
            here.changes.clear()
            here.schedule(active=True)
            await here.until_phase("Active", name="healthy")
            created = [c.key[1] for c in here.changes if c.resource == CAPI and c.old is None]
            assert created[0] == "healthy"
            await here.end()

    run_virtually(story)


@pytest.mark.one_way("a plain Node needs no slot of --max-provisioning")
def test_refused_machine_gives_up_its_slot() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            caps = {Stage.PROVISIONING: Caps(overall=1)}
            here.controller = MachineController(here.gateway, clock, allow_local_child=True, caps=caps)
            here.management.faults.add(Answer(422, "Invalid"), verb="create", resource=CAPI)
            here.add_machine("refused", priority=90)
            here.add_machine("healthy")
            await here.start_controller()
            await here.until_phase("Active", name="refused")
            created = [c.key[1] for c in here.changes if c.resource == CAPI and c.old is None]
            assert created == ["healthy", "refused"]
            await here.end()

    run_virtually(story)


@pytest.mark.one_way("a plain Node has no infrastructureSpec")
def test_unserved_version_is_named_with_the_remedy() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            here.add_machine(infrastructureSpec={**_host("192.0.2.1"), "apiVersion": f"{GROUP}/v1alpha9"})
            await here.until_phase("Error")
            for of_type in ("Ready", "ReferencesValid"):
                said = here.condition(of_type)
                assert (said["status"], said["reason"]) == ("False", "ReferencesInvalid")
                assert f"change spec.infrastructureSpec.apiVersion to {GROUP}/v1beta1" in said["message"]
            here.edit(infrastructureSpec=_host("192.0.2.1"))
            await here.until_phase("Active")
            assert here.condition("ReferencesValid")["status"] == "True"
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.one_way("spec.node cannot change, and its second machine is refused")
def test_machines_of_one_host_name_each_other() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            for name in ("desk-1", "desk-2"):
                here.add_machine(name, infrastructureSpec=_host("192.0.2.1"))
            for name in ("desk-1", "desk-2"):
                await here.until(lambda name=name: bool(here.condition("HostUnique", name)))
                said = here.condition("HostUnique", name)
                assert (said["status"], said["reason"]) == ("False", "HostShared")
                assert all(f"{NAMESPACE}/{each}" in said["message"] for each in ("desk-1", "desk-2"))
            here.edit("desk-2", infrastructureSpec=_host("192.0.2.2"))
            await here.rest(30)
            assert not here.condition("HostUnique", "desk-1")
            assert not here.condition("HostUnique", "desk-2")
            await here.end()

    run_virtually(story)
