"""The condition AsWanted."""

import attrs
import pytest

from tests.model.observations import condition
from tests.model.scenarios import UP, after
from tests.model.situations import SITUATIONS, machine_in


@pytest.mark.parametrize("situation", SITUATIONS)
def test_condition_tells_goal_way_and_fault_apart(situation: str) -> None:
    found = condition(machine_in(situation).status, "AsWanted")
    assert (found.status, found.reason) == SITUATIONS[situation][:2]


def test_status_of_a_release_gets_it_in_one_write() -> None:
    told = after(*UP)
    fake, writes = told.life.fake, told.life.writes
    others = tuple(each for each in fake.machine.status.conditions if each.type != "AsWanted")
    fake.machine = attrs.evolve(fake.machine, status=attrs.evolve(fake.machine.status, conditions=others))
    told.settle()
    assert (condition(fake.machine.status, "AsWanted").status, told.life.writes) == ("True", writes + 1)
