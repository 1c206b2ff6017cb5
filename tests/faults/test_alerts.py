"""The metrics that alerts rely on, during lasting faults."""

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.telemetry.metrics import Metrics
from tests.support.builders import reference
from tests.support.faultyapi.faults import Answer
from tests.support.site.lab import Lab, lab
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")


async def _active(here: Lab) -> Metrics:
    metrics = Metrics()
    here.controller = MachineController(here.gateway, here.clock, allow_local_child=True, metrics=metrics)
    await here.start_controller()
    here.add_machine()
    await here.until_phase("Active")
    return metrics


@pytest.mark.quick(0)
def test_late_host_is_counted_without_its_status() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            read = (await _active(here)).registry.get_sample_value
            webhook = here.management.faults.add(
                Answer(500, "InternalError"), verb="patch", resource=MACHINES, times=None
            )
            here.way.pause(paused=True)
            here.schedule(active=False)
            await here.rest(590)
            assert read("fivespot_machines_lent_too_long") == 0
            await here.rest(20)
            assert (read("fivespot_machines_lent_too_long"), here.phase()) == (1, "Active")
            webhook.remove()
            here.way.pause(paused=False)
            await here.until_phase("Inactive")
            assert read("fivespot_machines_lent_too_long") == 0
            await here.end()

    run_virtually(story)


def test_lost_provider_is_counted_each_minute() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            read = (await _active(here)).registry.get_sample_value
            here.edit(schedule=reference("missing"))
            labels = {"namespace": NAMESPACE, "kind": "TimeBasedSpotSchedule", "reason": "ProviderNotFound"}
            await here.rest(30)
            before = read("fivespot_spot_schedule_resolution_errors_total", labels) or 0
            requests = len(here.management.audit)
            await here.rest(180)
            assert read("fivespot_spot_schedule_resolution_errors_total", labels) == before + 3
            assert {entry.asked.verb for entry in here.management.audit[requests:]} <= {"watch"}
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
def test_only_a_lent_host_counts_as_out_of_reach() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            read, labels = (await _active(here)).registry.get_sample_value, {"namespace": NAMESPACE}
            assert read("fivespot_machines_out_of_reach", labels) == 0
            here.give_kubeconfig("not a kubeconfig")
            await here.rest(30)
            assert (read("fivespot_machines_out_of_reach", labels), here.phase()) == (1, "Active")
            here.edit(killSwitch=True)
            if not here.way.resets:
                here.give_kubeconfig()  # only its cluster can close a plain Node
            await here.until_phase("Terminated")
            here.give_kubeconfig("not a kubeconfig")
            here.schedule(active=False)
            here.edit(killSwitch=False)
            await here.rest(30)
            assert read("fivespot_machines_out_of_reach", labels) == 0
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
def test_switched_off_machine_holds_no_verdict() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            read = (await _active(here)).registry.get_sample_value
            for name, spec in (("on", {}), ("off", {"enabled": False}), ("killed", {"killSwitch": True})):
                here.add_machine(name, schedule=reference("missing"), **spec)
            await here.rest(30)
            assert read("fivespot_held_verdicts") == 1
            await here.end()

    run_virtually(story)


@pytest.mark.one_way("a second machine for a plain Node does not wait: it is refused")
@pytest.mark.quick(0)
def test_stalled_wait_for_a_host_is_a_fault() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            read = (await _active(here)).registry.get_sample_value
            here.add_machine("copy", host=DESK)
            await here.rest(610)
            labels = {"namespace": NAMESPACE, "condition": "Progressing", "reason": "Stalled"}
            assert read("fivespot_machine_faults", labels) == 1
            assert read("fivespot_machines_not_joining", {"namespace": NAMESPACE}) == 1
            await here.end()

    run_virtually(story)
