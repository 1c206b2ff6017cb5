"""`increase()` sees an event only in a series that has existed before it."""

import asyncio

import pytest
from prometheus_client.parser import text_string_to_metric_families

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.agent.telemetry import Telemetry
from fivespot.core.names import RECLAIM_REQUESTED
from tests.faults.publishing import publishing
from tests.support.builders import reference
from tests.support.faultyapi.faults import Answer
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import MACHINES


def _series(metrics: Metrics) -> dict[str, set[str]]:
    """Return the labels of the series of each counter and histogram."""
    families = (it for it in metrics.registry.collect() if it.type in ("counter", "histogram"))
    return {family.name: {str(sample.labels) for sample in family.samples} for family in families}


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
@story_of_a_lab
async def test_standby_has_each_series_that_it_will_count(here: Lab) -> None:
    metrics, won = Metrics(), asyncio.Event()
    here.gateway.answered = metrics.count_api_request
    controller = MachineController(here.gateway, here.clock, allow_local_child=True, metrics=metrics)
    here.add_machine(killIfCommands=["java"], reclaim={"requireAgent": False})
    running = asyncio.create_task(controller.run(won.wait))
    await here.rest(10)
    before = _series(metrics)
    assert all(before.values())

    won.set()
    await here.until_phase("Active")
    for answer in (Answer(500, "InternalError"), Answer(403, "Forbidden"), Answer(429, "TooManyRequests")):
        here.management.faults.add(answer, verb="patch", resource=MACHINES)
    here.schedule(active=False)
    await here.until_phase("Inactive")
    here.schedule(active=True)
    await here.until_phase("Active")
    here.edit(schedule=reference("missing"))
    await here.rest(30)
    here.change_node(annotations={RECLAIM_REQUESTED: "true"})
    await here.until_phase("Disabled")
    controller.stop()
    await running

    new = {name for name, series in _series(metrics).items() if series != before[name]}
    # The watch of a kind starts when a reconcile first needs it.
    assert new <= {"fivespot_watch_restarts"}
    labels = {"namespace": NAMESPACE, "rapid": "false"}
    assert metrics.registry.get_sample_value("fivespot_reclaims_total", labels) == 1
    assert (
        metrics.registry.get_sample_value("fivespot_emergency_reclaims_total", {"namespace": NAMESPACE}) == 1
    )
    assert DESK not in str([family.samples for family in metrics.registry.collect()])


def test_first_change_of_a_schedule_adds_no_series() -> None:
    async def story() -> None:
        async with publishing(metrics := Metrics()) as here:
            before = _series(metrics)
            assert before["fivespot_time_based_transitions"]
            here.edit("0-23")
            await here.says(answer=True)
            assert _series(metrics) == before

    asyncio.run(story())


def test_counters_of_the_agent_start_at_zero() -> None:
    counters = [
        it
        for it in text_string_to_metric_families(Telemetry(as_json=False).metrics())
        if it.type == "counter"
    ]
    assert {tuple(sample.value for sample in counter.samples) for counter in counters} == {(0,)}
