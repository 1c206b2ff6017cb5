"""The record that a real controller keeps, and the faults that it needs in the status."""

from collections import Counter
from copy import deepcopy
from datetime import timedelta

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.cli.sandbox.apiserver import definitions
from fivespot.core import names
from fivespot.core.api import kinds
from fivespot.core.protocol.request import request_annotations
from tests.faults.recorded_loans import history, lend, minutes
from tests.support.records import LOST, record_of
from tests.support.site.lab import Lab, lab, story_of_a_lab
from tests.support.site.scenario import NOON
from tests.support.site.virtual_time import run_virtually

pytestmark = pytest.mark.usefixtures("way")


def taint(here: Lab, *keys: str) -> None:
    here.change_node(taints=[{"key": f"node.kubernetes.io/{key}", "effect": "NoSchedule"} for key in keys])


async def night(here: Lab) -> None:
    """Each state lasts ten minutes."""
    await lend(here)
    await here.rest(600)
    here.node_is_silent()
    await here.rest(600)
    here.node_wakes()
    here.edit(annotations={names.OVERRIDE: "off"})
    await here.rest(600)
    here.edit(annotations={})
    await here.until_phase("Active")
    here.change_node(annotations=request_annotations("process-match: secret-project", here.clock.now()))
    await here.rest(600)
    here.schedule(active=False)
    await here.rest(600)


@pytest.mark.quick(1)
@story_of_a_lab
async def test_night_is_recorded_with_its_causes(here: Lab) -> None:
    await night(here)
    assert minutes(here) == [{"lent": 10, "NodeNotReady": 10, "administrator": 10, "owner": 10}]
    assert (history(here).is_open, "secret" in str(here.status()["record"])) == (False, False)


@pytest.mark.quick(0)
def test_record_costs_no_request() -> None:
    def requests(*, keeps_records: bool) -> Counter:
        found = Counter()

        async def story(clock) -> None:
            async with lab(clock) as here:
                options = {"allow_local_child": True, "resync": None, "keeps_records": keeps_records}
                here.controller = MachineController(here.gateway, clock, **options)
                await night(here)
                assert ("record" in here.status()) is keeps_records
                found.update((it.asked.verb, it.asked.resource) for it in here.management.writes)
                await here.end()

        run_virtually(story)
        return found

    assert requests(keeps_records=True) == requests(keeps_records=False)


@pytest.mark.quick(0)
@story_of_a_lab
async def test_override_and_an_edited_schedule_make_windows(here: Lab) -> None:
    here.schedule(active=True, until=NOON + timedelta(hours=12))
    await lend(here)
    await here.rest(600)
    here.schedule(active=False, until=NOON + timedelta(hours=24))
    await here.rest(600)
    here.edit(annotations={names.OVERRIDE: "on until 2026-03-02T12:45:00Z"})
    await here.rest(3600)
    first, second = history(here).windows
    assert ("lent" in minutes(here)[1], round(first.offered / 60), f"{second.end:%H:%M}") == (
        True,
        10,
        "12:45",
    )


@pytest.mark.quick(0)
@story_of_a_lab
async def test_cordon_by_somebody_else_counts_for_the_administrator(here: Lab) -> None:
    await lend(here)
    here.change_node(unschedulable=True)
    await here.rest(600)
    assert (minutes(here), here.condition("NodeUndisturbed")["reason"]) == (
        [{"administrator": 10}],
        "ForeignCordon",
    )


@pytest.mark.quick(0)
@story_of_a_lab
async def test_network_plugin_may_restart_during_a_loan(here: Lab) -> None:
    await lend(here)
    await here.rest(600)
    key = "node.kubernetes.io/network-unavailable"
    here.change_node(taints=[{"key": key, "effect": "NoSchedule", "timeAdded": here.child.world.now()}])
    await here.rest(300)
    assert minutes(here) == [{"lent": 10, "joining": 2, "NetworkUnavailable": 3}]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_stopped_provider_leaves_a_gap(here: Lab) -> None:
    here.schedule(active=True, until=NOON + timedelta(minutes=10))
    await lend(here)
    await here.until(lambda: here.status()["record"]["use"] == "Unwatched")
    await here.rest(3600)
    assert [set(each) - {"joining"} for each in minutes(here)] == [{"lent"}, {"unwatched"}]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_clock_that_is_set_back_keeps_the_sums(here: Lab) -> None:
    await lend(here)
    await here.rest(600)
    here.node_is_silent()
    await here.rest(5)
    here.clock.step(-3600)
    here.node_wakes()
    await here.rest(600)
    assert minutes(here) == [{"lent": 20}]


@pytest.mark.quick(0)
@pytest.mark.parametrize("damaged", ["text", {"use": "Lent"}, record_of([LOST], NOON) | {"use": "Busy"}])
@story_of_a_lab
async def test_damaged_record_starts_anew(here: Lab, damaged: object) -> None:
    await lend(here)
    here.claim_in_status(record=damaged)
    await here.rest(60)
    here.node_is_silent()
    await here.rest(600)
    assert minutes(here) == [{"NodeNotReady": 10}]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_controller_without_history_deletes_the_record(here: Lab) -> None:
    here.controller = MachineController(here.gateway, here.clock, allow_local_child=True, keeps_records=False)
    await lend(here)
    here.claim_in_status(record=record_of([LOST], NOON))
    await here.until(lambda: "record" not in here.status())


@pytest.mark.quick(0)
@story_of_a_lab
async def test_crd_without_the_record_is_no_fault_and_costs_no_write(here: Lab) -> None:
    """The record begins with the first write after the CRD's upgrade."""
    old = deepcopy(kinds.crd(kinds.SCHEDULED_MACHINE))
    del old["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"][
        "record"
    ]
    definitions.serve_changed_crd(here.management.world, old)
    await lend(here)
    await here.rest(120)
    written = len(here.management.writes)
    await here.rest(1800)
    assert (len(here.management.writes), here.condition("StatusStored"), minutes(here)) == (written, {}, [])
    definitions.serve_changed_crd(here.management.world, kinds.crd(kinds.SCHEDULED_MACHINE))
    here.node_is_silent()
    await here.rest(600)
    assert minutes(here) == [{"NodeNotReady": 10}]


@pytest.mark.quick(1)
@pytest.mark.parametrize(
    ("key", "reason"),
    [
        ("disk-pressure", "DiskPressure"),
        ("network-unavailable", "NetworkUnavailable"),
        ("pid-pressure", "PIDPressure"),
    ],
)
@story_of_a_lab
async def test_lent_node_that_takes_no_pods_has_a_fault(here: Lab, key: str, reason: str) -> None:
    await lend(here)
    taint(here, "memory-pressure", "network-unavailable")
    await here.rest(60)
    assert here.condition("AsWanted")["status"] == "True", "a network plugin needs time to start"
    taint(here, key)
    await here.rest(600)
    assert (here.condition("AsWanted")["status"], here.condition("AsWanted")["reason"]) == ("False", reason)
    assert minutes(here)[0][reason] >= 9
    taint(here)
    await here.rest(5)
    assert (here.condition("AsWanted")["status"], here.condition("NodeUndisturbed")) == ("True", {})
