"""Another program's taint on a lent Node: when it is a fault, and when it is none."""

from typing import Any

import pytest

from tests.support.site.lab import Lab, story_of_a_lab

pytestmark = pytest.mark.usefixtures("way")
CILIUM = {"key": "node.cilium.io/agent-not-ready", "value": "true", "effect": "NoSchedule"}
FAULT = ("False", "NotReadyTaint")
WELL = ("True", "ReconcileSucceeded")


async def lend(here: Lab, *taints: dict[str, str], **spec: Any) -> None:
    await here.start_controller()
    here.add_machine(**spec)
    await here.until_phase("Active")
    here.change_node(taints=[*(here.node()["spec"].get("taints") or ()), *taints])


async def as_wanted_after(here: Lab, seconds: float) -> tuple[str, str]:
    await here.rest(seconds)
    return here.condition("AsWanted")["status"], here.condition("AsWanted")["reason"]


@story_of_a_lab
async def test_taint_is_a_fault_after_two_minutes(here: Lab) -> None:
    await lend(here, CILIUM)
    assert await as_wanted_after(here, 100) == WELL
    assert await as_wanted_after(here, 30) == FAULT
    assert "node.cilium.io/agent-not-ready=true:NoSchedule" in here.condition("NodeUndisturbed")["message"]
    here.change_node(taints=[])
    assert await as_wanted_after(here, 5) == WELL
    assert here.condition("NodeUndisturbed") == {}


@pytest.mark.quick(0)
@story_of_a_lab
async def test_restart_neither_delays_nor_clears_the_fault(here: Lab) -> None:
    await lend(here, CILIUM)
    await here.rest(90)
    await here.kill_controller()
    await here.start_controller()
    assert await as_wanted_after(here, 40) == FAULT
    stored = here.status()
    await here.kill_controller()
    await here.start_controller()
    await here.rest(600)
    assert here.status()["conditions"] == stored["conditions"]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_wake_gives_the_program_its_time_again(here: Lab) -> None:
    await lend(here, CILIUM)
    here.node_is_silent()
    assert await as_wanted_after(here, 200) == ("False", "NodeNotReady")
    here.node_wakes()
    assert await as_wanted_after(here, 100) == WELL
    assert await as_wanted_after(here, 30) == FAULT


@pytest.mark.quick(0)
@story_of_a_lab
async def test_taints_that_may_be_meant_are_no_fault(here: Lab) -> None:
    dedicated = {"key": "dedicated", "value": "physics", "effect": "NoSchedule"}
    in_spec = {"key": "example.com/not-ready", "effect": "NoSchedule"}
    await lend(here, dedicated, CILIUM | {"effect": "PreferNoSchedule"}, nodeTaints=[in_spec])
    assert await as_wanted_after(here, 600) == WELL


@pytest.mark.quick(0)
@story_of_a_lab
async def test_taint_during_a_loan_gets_its_own_two_minutes(here: Lab) -> None:
    await lend(here)
    for taints in ([], [CILIUM], [], [CILIUM]):
        here.change_node(taints=taints)
        assert await as_wanted_after(here, 100) == WELL
    assert await as_wanted_after(here, 30) == FAULT
