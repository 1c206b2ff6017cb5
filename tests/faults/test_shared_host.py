"""Two machines with one host take turns."""

import pytest

from fivespot.core.names import MACHINE_API_VERSION, RECLAIM_HOLD
from tests.crashes.stories import ask_for_the_host, up
from tests.support.site.lab import lab
from tests.support.site.scenario import DESK, NAMESPACE, machine
from tests.support.site.site import CAPI, HOSTS, MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")

HOST = machine()["spec"]["infrastructureSpec"]
NO_TURNS = pytest.mark.one_way("the first machine keeps a plain Node, and the second is refused")


@pytest.mark.quick(0)
@NO_TURNS
def test_machines_that_are_wanted_at_once_take_turns() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock, active=False) as here:
            await here.start_controller()
            for name in "ab":
                here.add_machine(name, host=DESK)
            await here.rest()
            here.schedule(active=True)
            await here.rest()
            first, second = sorted("ab", key=here.phase)
            assert (here.phase(first), here.created(CAPI)) == ("Active", 1)
            assert here.condition("Ready", second)["reason"] == "HostShared"
            await here.kill_controller()
            await here.start_controller()
            here.edit(first, enabled=False)
            await here.until(lambda: bool(here.made(second)))
            assert here.made(first) == []
            await here.until_phase("Active", name=second)
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.one_way("spec.node cannot change")
def test_hold_keeps_the_host_from_the_other_machine() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={})
            here.add_machine("other", host=DESK)
            ask_for_the_host(here)
            await here.until_phase("Disabled")
            here.edit(infrastructureSpec=HOST | {"spec": {"address": "192.0.2.250"}})
            await here.rest()
            assert here.made("other") == []
            assert f"reclaimed it from ScheduledMachine {DESK}" in here.status("other")["message"]
            here.edit(enabled=False)
            await here.rest()
            assert here.phase("other") == "Active"
            await here.end()

    run_virtually(story)


def test_other_namespace_neither_sees_nor_blocks() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            held = {"name": "theirs", "namespace": "default", "annotations": {RECLAIM_HOLD: "{}"}}
            here.management.create(
                MACHINE_API_VERSION, "scheduledmachines", {**machine(), "metadata": held}, "default"
            )
            await here.start_controller()
            await up(here)
            assert not here.condition("HostUnique")
            assert "HostUnique" not in str(here.management.world.store.get(MACHINES, ("default", "theirs")))
            await here.end()

    run_virtually(story)


@pytest.mark.one_way("only Cluster API resets a host")
@pytest.mark.parametrize("is_installed", [True, False], ids=["installed", "not installed"])
def test_failed_join_spares_only_what_another_namespace_has_installed(is_installed: bool) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            store = here.management.world.store
            ours = store.get(HOSTS, (NAMESPACE, DESK))
            spec = {"address": ours["spec"]["address"]}
            theirs = {"metadata": {"name": "theirs"}, "spec": spec | {"providerID": "x" * is_installed}}
            here.management.create(ours["apiVersion"], "remotemachines", theirs, "default")
            store.put(HOSTS, (NAMESPACE, DESK), ours | {"spec": spec, "status": {"failureReason": "Failed"}})
            await here.rest()
            here.schedule(active=False)
            await here.until_phase("Inactive")
            assert (here.condition("HostReset").get("reason") == "HostNotReset") == is_installed
            assert "theirs" not in str(here.machine())
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "killed",
    [pytest.param(DESK, id="the lent one", marks=NO_TURNS), pytest.param("other", id="the waiting one")],
)
def test_kill_switch_belongs_to_the_host(killed) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            here.add_machine("other", host=DESK)
            await here.rest()
            here.pod("web-0")
            here.edit(killed, killSwitch=True)
            await here.rest()
            assert (here.phase(), here.way.is_back(), here.way.loans()) == ("Terminated", True, 1)
            assert here.phase("other") == ("Terminated" if here.way.resets else "Error")
            (spared,) = {DESK, "other"} - {killed}
            assert f"ScheduledMachine {killed}, which has the same host" in here.status(spared)["message"]
            here.edit(killed, killSwitch=False, enabled=False)
            await here.until_phase("Active", name=spared)
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.one_way("spec.node cannot change")
@pytest.mark.parametrize(("killed", "machines"), [("old", 2), ("new", 1)])
def test_lent_machine_keeps_its_host_through_an_edit_and_a_restart(killed, machines) -> None:
    hosts = {"old": HOST, "new": HOST | {"spec": {"address": "192.0.2.250"}}}

    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            here.edit(infrastructureSpec=hosts["new"])
            await here.kill_controller()
            await here.start_controller()
            await here.rest()
            here.add_machine("other", infrastructureSpec=hosts[killed], killSwitch=True)
            await here.until(lambda: here.phase("other") == "Terminated")
            await here.rest()
            assert (here.created(CAPI), here.phase()) == (machines, "Active")
            await here.end()

    run_virtually(story)
