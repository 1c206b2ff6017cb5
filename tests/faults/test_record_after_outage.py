"""What the record says of a time without a controller, and the one write that it may cost."""

import asyncio
from collections.abc import Callable
from datetime import timedelta

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.core import names
from fivespot.core.protocol.request import request_annotations
from tests.faults.recorded_loans import history, lend, minutes, status_writes
from tests.support.faultyapi.faults import Answer, Silence
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import DESK, NOON
from tests.support.site.site import MACHINES

pytestmark = [pytest.mark.usefixtures("way"), pytest.mark.quick(0)]

STATUS = {"verb": "patch", "resource": MACHINES, "subresource": "status"}
NOT_READY = {"key": "node.cilium.io/agent-not-ready", "effect": "NoSchedule"}


def add_taint(here: Lab, taint: dict[str, str]) -> None:
    here.change_node(taints=[*(here.node()["spec"].get("taints") or ()), taint])


BLOCKS: dict[str, Callable[[Lab], None]] = {
    "cordon": lambda here: here.change_node(unschedulable=True),
    "closed": lambda here: add_taint(here, {"key": names.CLOSED_TAINT, "effect": "NoSchedule"}),
    "not ready": lambda here: add_taint(here, NOT_READY),
    "pressure": lambda here: add_taint(here, NOT_READY | {"key": "node.kubernetes.io/disk-pressure"}),
}


async def lend_for_five_minutes(here: Lab) -> None:
    here.elected = True
    here.timing = Timing(retry_period=8)  # Renewals take most of a story's time.
    here.management.create("v1", "namespaces", {"metadata": {"name": names.SYSTEM_NAMESPACE}})
    await lend(here)
    await here.rest(300)


async def sleep_without_a_controller(here: Lab) -> None:
    await lend_for_five_minutes(here)
    await here.kill_controller()
    here.node_is_silent()
    await here.rest(585)
    here.node_wakes()


async def lead_without_a_write(here: Lab) -> None:
    rule = here.management.faults.add(Silence(), times=None, **STATUS)
    await here.start_controller()
    await here.rest(20)
    await here.kill_controller()
    rule.remove()


@pytest.mark.parametrize(("block", "ends"), [*((each, False) for each in BLOCKS), ("closed", True)])
@story_of_a_lab
async def test_outage_is_not_lent_if_the_node_takes_no_pods(here: Lab, block: str, ends: bool) -> None:
    here.schedule(active=True, until=NOON + timedelta(minutes=15 if ends else 600))
    await lend_for_five_minutes(here)
    await here.kill_controller()
    BLOCKS[block](here)
    await here.rest(600)
    if ends:
        here.schedule(active=False)
    await here.start_controller()
    await here.rest(25)
    window = minutes(here)[0]
    assert (window["lent"], window["unknown"]) == (5, 10)


@story_of_a_lab
async def test_outage_is_lent_beside_a_taint_of_an_administrator(here: Lab) -> None:
    await lend_for_five_minutes(here)
    await here.kill_controller()
    written = status_writes(here)
    add_taint(here, {"key": "example.com/team", "effect": "NoSchedule"})
    await here.rest(600)
    await here.start_controller()
    await here.rest(300)
    assert (minutes(here), status_writes(here)) == ([{"lent": 20}], written)


@story_of_a_lab
async def test_sleep_in_an_outage_costs_one_write(here: Lab) -> None:
    await sleep_without_a_controller(here)
    written = status_writes(here)
    for _ in range(3):
        await here.start_controller()
        await here.rest(300)
        await here.kill_controller()
    assert (minutes(here), status_writes(here)) == ([{"lent": 20, "unknown": 10}], written + 1)
    await here.start_controller()


@pytest.mark.parametrize("block", ["sleep", "cordon", "closed"])
@story_of_a_lab
async def test_leader_that_ends_before_its_write_hides_nothing(here: Lab, block: str) -> None:
    if block == "sleep":
        await sleep_without_a_controller(here)
    else:
        await lend_for_five_minutes(here)
        await here.kill_controller()
        BLOCKS[block](here)
        await here.rest(585)
    await lead_without_a_write(here)
    await here.start_controller()
    await here.rest(25)
    assert [set(each) for each in minutes(here)] == [{"unknown"}]


@pytest.mark.parametrize(("down_for", "writes"), [(2, 0), (600, 1)])
@story_of_a_lab
async def test_only_a_gap_makes_the_time_of_a_fault_unknown(here: Lab, down_for: int, writes: int) -> None:
    await lend_for_five_minutes(here)
    here.node_is_not_ready()
    await here.rest(60)
    written = status_writes(here)
    await here.kill_controller()
    await here.rest(down_for)
    await here.start_controller()
    await here.rest(120)
    assert (status_writes(here) - written, minutes(here)[0].get("unknown", 0)) == (writes, down_for // 60)


@story_of_a_lab
async def test_restarts_within_the_lease_write_nothing(here: Lab) -> None:
    await lend_for_five_minutes(here)
    written = status_writes(here)
    for _ in range(3):
        await here.kill_controller()
        await here.start_controller()
        await here.rest(40)
    assert (minutes(here), status_writes(here)) == ([{"lent": 7}], written)


@pytest.mark.parametrize(("active", "expected"), [(True, [{"lent": 2}]), (False, [])])
@story_of_a_lab
async def test_upgrade_begins_the_record_of_an_offered_host(here: Lab, active: bool, expected: list) -> None:
    here.controller = MachineController(here.gateway, here.clock, allow_local_child=True, keeps_records=False)
    await lend_for_five_minutes(here)
    here.schedule(active=active)
    await here.rest(60)
    written = status_writes(here)
    await here.kill_controller()
    await here.start_controller()
    await here.rest(135)
    assert (minutes(here), status_writes(here) - written) == (expected, len(expected))


@story_of_a_lab
async def test_failed_write_of_the_record_is_retried(here: Lab) -> None:
    await sleep_without_a_controller(here)
    here.management.faults.add(Answer(403, "Forbidden"), times=3, **STATUS)
    await here.start_controller()
    await here.rest(300)
    assert minutes(here) == [{"lent": 10, "unknown": 10}]


@pytest.mark.parametrize("cause", ["kill switch", "reclaim", "closing"])
@story_of_a_lab
async def test_hanging_write_of_the_record_delays_no_return(here: Lab, cause: str) -> None:
    await sleep_without_a_controller(here)
    hangs = asyncio.Event()
    here.management.faults.add(Silence(), when=lambda _: hangs.set() is None, **STATUS)
    await here.start_controller()
    await hangs.wait()
    if cause == "kill switch":
        here.edit(killSwitch=True)
    elif cause == "reclaim":
        here.change_node(annotations=request_annotations("game", here.clock.now()))
    else:
        here.schedule(active=False)
    await here.rest(0.5)
    assert not here.node() or not here.takes_pods() or here.way.is_taken_back(DESK)


@story_of_a_lab
async def test_brief_taint_counts_as_joining_without_a_write(here: Lab) -> None:
    await lend_for_five_minutes(here)
    written, taints = status_writes(here), here.node()["spec"].get("taints") or []
    for _ in range(2):
        add_taint(here, NOT_READY)
        await here.rest(90)
        here.change_node(taints=taints)
        await here.rest(60)
    assert status_writes(here) == written
    here.schedule(active=False)
    await here.rest(60)
    assert (minutes(here), history(here).is_open) == ([{"lent": 7, "joining": 3}], False)
