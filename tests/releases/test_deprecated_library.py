"""The library's deprecated forms do what they did in the first release."""

from datetime import timedelta
from typing import Any

import attrs
import pytest

from fivespot.core import Delays, Fleet, MachineStory, Pace, Policy, Run, simulate
from tests.model.observations import NOW, SECOND, kinds, leaving, look, shutdown
from tests.support import builders

FLEET = Fleet.from_documents([builders.scheduled_machine("desk-1"), builders.time_based()])


def _run(**arguments: Any) -> Run:
    return simulate(FLEET, start=NOW, end=NOW + timedelta(days=3), **arguments)


@pytest.mark.quick(0)
def test_pace_sets_the_delays() -> None:
    paced = _run(pace=Pace(join=600 * SECOND)).changes
    assert paced == _run(delays=Delays(join=600 * SECOND)).changes != _run().changes


def test_empty_script_changes_nothing() -> None:
    assert _run(script=[]).changes == _run().changes


def test_story_can_be_made_of_changes_and_intervals() -> None:
    (story,) = _run().machines
    made = MachineStory(
        namespace="a", name="b", provider=None, changes=story.changes, intervals=story.intervals
    )
    assert (made.hours_active, made.transitions, made.end) == (
        story.hours_active,
        story.transitions,
        story.end,
    )
    emptied = attrs.evolve(story, intervals=())
    assert (emptied.hours_active, emptied.changes) == (0, story.changes)


def test_whom_else_suggests_a_name() -> None:
    assert FLEET.whom_else(name="desk-2") == "no machine is called so; did you mean desk-1?"


def test_pods_to_machine_is_pod_stop_wait() -> None:
    policy = Policy(pods_to_machine=timedelta())
    assert policy == Policy(pod_stop_wait=timedelta())
    assert attrs.evolve(policy, pod_stop_wait=SECOND).pods_to_machine == SECOND
    assert attrs.evolve(policy, pods_to_machine=SECOND).pod_stop_wait == SECOND


def test_present_agent_delays_the_deletion() -> None:
    obs = leaving(removal=shutdown(drained_at=NOW), agent_present=True)
    made = look(obs, NOW + 29 * SECOND)
    assert (made.groups, made.wake_at) == ((), NOW + 30 * SECOND)
    assert "Delete machine" in kinds(look(obs, NOW + 30 * SECOND))
