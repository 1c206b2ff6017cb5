"""After an outage of the controller, deadlines and latencies count from the cause."""

from datetime import timedelta

import pytest

from fivespot.adapters.kube.client.resources import NODES
from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.names import AGENT_HEARTBEAT, OVERRIDE, RECLAIM_REQUESTED, RECLAIM_REQUESTED_AT
from fivespot.core.times.instant import parse_instant
from tests.crashes.stories import up
from tests.support.site.lab import Lab, lab
from tests.support.site.scenario import DESK, NAMESPACE, gateway_to
from tests.support.site.site import running
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.usefixtures("way")


async def _annotate_node(here: Lab, manager: str, annotations: dict[str, str]) -> None:
    async with here.child.gateway() as gateway:
        patch = {"metadata": {"annotations": annotations}}
        await gateway.merge_patch(NODES, None, DESK, patch, field_manager=manager)


@pytest.mark.quick(0)
@pytest.mark.parametrize("outage", [50, 0])
def test_reclaim_latency_counts_from_the_request(outage: int) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here, reclaim={})
            await here.kill_controller()
            await here.rest(10.9 - clock.now().microsecond / 1e6)
            wrong_clock = {RECLAIM_REQUESTED: "true", RECLAIM_REQUESTED_AT: "2001-01-01T00:00:00Z"}
            await _annotate_node(here, "person", wrong_clock)
            await here.rest(outage)
            await _annotate_node(here, "5spot-reclaim-agent", {AGENT_HEARTBEAT: "later"})
            metrics = Metrics()
            async with gateway_to(here.management) as gateway:
                here.controller = MachineController(gateway, clock, allow_local_child=True, metrics=metrics)
                async with running(here):
                    await here.until_phase("Disabled")
            latency = metrics.registry.get_sample_value("fivespot_reclaim_latency_seconds_sum")
            assert latency == pytest.approx(outage, abs=1.5 if outage else 0.5)
            assert ("receivedAt" in here.status()["reclaim"]) is bool(outage)

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("edit", "minutes"),
    [
        ({"spec": {"enabled": False}}, 10),
        pytest.param(
            {"spec": {"killSwitch": True}},
            5,
            marks=pytest.mark.one_way("a killed plain Node is back before a status can call it late"),
        ),
        ({"metadata": {"annotations": {OVERRIDE: "off"}}}, 10),
    ],
    ids=["disabled", "killed", "override"],
)
def test_edit_during_an_outage_is_late_at_once(edit: dict, minutes: int) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            await up(here)
            await here.kill_controller()
            await here.rest(60)
            async with gateway_to(here.management) as gateway:
                machines = await gateway.resolve("5spot.finos.org", "ScheduledMachine")
                await gateway.merge_patch(machines, NAMESPACE, DESK, edit, field_manager="kubectl-patch")
            edited = clock.now().replace(microsecond=0)
            await here.rest(3 * 3600)
            await here.start_controller()
            await here.until(lambda: here.phase() != "Active")
            assert here.condition("ReturnedOnTime")["reason"] == "LentTooLong"
            assert parse_instant(here.status()["returnDeadline"]) == edited + timedelta(minutes=minutes)
            await here.end()

    run_virtually(story)
