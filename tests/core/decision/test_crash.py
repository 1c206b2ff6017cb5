"""After a crash at any write, a controller that starts from the stored state reaches the same end.

Each scenario runs once without a crash. Then it runs again for each of its writes: with a crash just before
it, and with a write that fails or whose response is lost. Every law is checked on the way.
"""

import functools
from collections.abc import Sequence
from random import Random
from typing import Any

import pytest

from tests.model import scenarios
from tests.model.faulty_ports import ACTION_FAULTS, STATUS_FAULTS
from tests.model.plain_node import owner_worlds
from tests.model.plain_node import worlds as plain
from tests.model.scenarios import Told
from tests.support.sizes import SEED, sized

SCENARIOS = {**scenarios.SCENARIOS, **plain.SCENARIOS, **owner_worlds.SCENARIOS}


def lived(name: str, at: int | None = None, *, trouble: str = "crash") -> Told:
    return scenarios.lived(SCENARIOS[name], at, trouble=trouble)


@functools.cache
def undisturbed(name: str) -> Told:
    return lived(name)


def some(cases: Sequence[Any], name: str) -> Sequence[Any]:
    """Return all cases in the full size, else one of them."""
    return sized(Random(f"{SEED} {name}").sample(cases, 1), cases)


@pytest.mark.parametrize("name", SCENARIOS)
def test_crash_before_any_write_leads_to_the_same_end(name):
    told = undisturbed(name)
    assert told.life.writes > 1
    for write in some(range(told.life.writes), name):
        again = lived(name, write)
        assert again.life.crashes == 1
        assert again.end() == told.end(), f"crash before write {write}"


@pytest.mark.parametrize("name", SCENARIOS)
def test_write_that_fails_once_leads_to_the_same_end(name):
    told = undisturbed(name)
    cases = [
        (write, trouble)
        for write in range(told.life.writes)
        for trouble in (STATUS_FAULTS if write in told.status_writes else ACTION_FAULTS)
    ]
    for write, trouble in some(cases, name):
        again = lived(name, write, trouble=trouble)
        assert again.life.fault is None
        assert again.end() == told.end(), f"{trouble} at write {write}"


@pytest.mark.parametrize("name", SCENARIOS)
def test_finished_scenario_writes_nothing_more(name):
    told = undisturbed(name)
    writes = told.life.writes
    for _ in range(3):
        assert not told.look()
    assert told.life.writes == writes


PHASES = {
    "coming up": "Active",
    "leaving with grace, a budget in the way": "Inactive",
    "a change of mind during the drain": "Active",
    "the kill switch": "Terminated",
    "a reclaim": "Disabled",
    "disabling": "Disabled",
    "a Cluster that is deleted": "Pending",
    "a failed Machine that is replaced": "Active",
}


@pytest.mark.parametrize("name", PHASES)
def test_scenario_ends_in_the_expected_phase(name):
    assert undisturbed(name).life.fake.machine.status.phase == PHASES[name]


def test_crash_during_creation_creates_no_second_machine():
    for write in some(range(undisturbed("coming up").life.writes), "creation"):
        assert len(lived("coming up", write).machines) == 1


def test_crashed_drain_keeps_its_deadlines():
    name = "leaving when the bound has passed"
    ends = {lived(name, write).life.now for write in some(range(undisturbed(name).life.writes), "drain")}
    assert ends == {undisturbed(name).life.now}


def test_stored_state_is_enough_for_a_restart():
    """Everything except the cluster is forgotten after each reconcile."""
    told = Told()
    for step in scenarios.SCENARIOS["leaving with grace, a budget in the way"]:
        step(told)
        told.life.restart()
    assert told.life.fake.machine.status.phase == "Inactive"
