"""However a story ends, a resync finds nothing to do, and sends no request."""

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.telemetry.metrics import Metrics
from tests.crashes.stories import CASES, STORIES
from tests.support.site.lab import REST, lab
from tests.support.site.site import MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually


def reconciles(metrics: Metrics) -> float:
    samples = (sample for family in metrics.registry.collect() for sample in family.samples)
    return sum(sample.value for sample in samples if sample.name == "fivespot_reconciliations_total")


@pytest.mark.usefixtures("way")
@pytest.mark.parametrize("name", CASES)
def test_resync_at_rest_sends_no_request(name: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here, here.counted():
            metrics = Metrics()
            here.controller = MachineController(
                here.gateway, clock, allow_local_child=True, metrics=metrics, resync=REST / 2
            )
            await here.start_controller()
            await STORIES[name](here)
            await here.rest()
            calls, before = len(here.calls), reconciles(metrics)
            await here.rest()
            sent = [call.asked for call in here.calls[calls:] if call.asked.verb != "watch"]
            await here.end()
            assert not sent
            assert reconciles(metrics) - before >= len(here.there(MACHINES))

    run_virtually(story)
