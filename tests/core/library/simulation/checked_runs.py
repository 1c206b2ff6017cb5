"""Simulate a fleet, and check that groups and shortcuts do not change the result."""

from datetime import UTC, datetime, timedelta

import attrs
import pytest

from fivespot.core import simulate
from fivespot.core.library.simulation.script.reading import read_script
from fivespot.core.library.simulation.world import World
from tests.support import builders

START = datetime(2026, 11, 30, 11, 5, tzinfo=UTC)


def checked(fleet, start=START, script=(), *, length=timedelta(days=2), delays=None):
    """Return the run of a fleet, after comparing it with a world that takes no shortcut."""
    run = simulate(fleet, start=start, end=start + length, script=script, delays=delays)
    world = World.of(fleet, start, delays=delays)
    for place in world.places.values():
        place.shares_host = True
    world.run(run.end, read_script(script, fleet, start))
    for story in run.machines:
        place = world.places[key := f"{story.namespace}/{story.name}"]
        steps = [(it.at, attrs.astuple(it)[2:]) for it in story.changes]
        assert steps == [(at, step[:-1]) for at, step in place.history.steps(run.end)]  # without `hold`
        assert list(story.notices) == place.history.notices
        assert [it.ignored for it in run.script if it.machine == key] == place.ignored
        assert story.hours_active == pytest.approx(
            sum((it.end - it.start).total_seconds() for it in story.intervals if it.phase.value == "Active")
            / 3600
        )
    return run


def groups_of(*arguments):
    return [[story.name for story in group] for group in checked(*arguments).groups]


def on_host(machine, address):
    return builders.changed(machine, {"spec.infrastructureSpec.spec.address": address})
