"""Machines that share a simulation get the results and texts that each of them gets alone."""

from datetime import timedelta

import attrs
import pytest

from fivespot.cli.diff.rules.difference import compare
from fivespot.cli.diff.rules.first_drain import with_first_drains
from fivespot.cli.shared.views.rules.timelines import timelines
from fivespot.core import Fleet, explain, verdicts
from tests.core.library.simulation.checked_runs import checked
from tests.support import builders
from tests.support.desks import nights
from tests.support.random_desks import CASES, random_fleet
from tests.support.sizes import seeds

pytestmark = [
    pytest.mark.parametrize("seed", seeds(1, 2)),
    pytest.mark.parametrize(("state", "plain"), CASES),
]


@pytest.mark.quick(2)
def test_simulation_of_a_group_fits_each_machine(seed, state, plain):
    made = random_fleet(seed, state, plain=plain)
    fleet = Fleet.from_documents(made.documents)
    for script in ([], made.script):
        run = checked(fleet, made.start, script, length=timedelta(hours=25))
        stories = {story.key: story for story in run.machines}
        for timeline in timelines(run, causes={}):
            for key in timeline.machines:
                (own,) = timelines(attrs.evolve(run, machines=(stories[key],)), causes={})
                assert [it[:3] for it in timeline.periods] == [it[:3] for it in own.periods]
                for shown, alone in zip(timeline.periods, own.periods, strict=True):
                    assert shown.cause == alone.cause or f"For example, {timeline.names[0]}: " in shown.cause


@pytest.mark.quick(1)
def test_verdicts_are_the_explanations_of_each_machine(seed, state, plain):
    made = random_fleet(seed, state, plain=plain)
    fleet = Fleet.from_documents(made.documents)
    lists = {it.key: it.view.spec.kill_if_commands or () for it in fleet.machines}
    for verdict in verdicts(fleet, made.start):
        assert verdict == attrs.evolve(explain(fleet, verdict.machine, made.start), tree=None)
        assert tuple(it.entry for it in verdict.programs) == lists[verdict.machine]


def effects(old, new, start):
    """Return all that `diff` says about the loans of each machine."""
    found = with_first_drains(compare(old, new, start, start + timedelta(minutes=10)), old, new, nodes=None)
    parts = ("leaving", "joining", "after_pause", "possible", "may_drain")
    said = {(key, part): text for part in parts for key, text in getattr(found, part).items()}
    return said | {(key, "hours"): (it.gained, it.lost) for it in found.shifts for key in it.machines}


@pytest.mark.quick(1)
def test_diff_says_of_each_machine_what_it_says_alone(seed, state, plain):
    made = random_fleet(seed, state, plain=plain)
    schedule, *desks = made.documents
    # The old machines are new to the cluster, and follow the opposite schedule.
    applied = [builders.changed(it, {"status": {}, "spec.killSwitch": False}) for it in desks]
    new = Fleet.from_documents(made.documents)
    for old in map(Fleet.from_documents, ([nights("06:30", "18:30"), *applied], [schedule, *applied[::2]])):
        alone = {}
        for host in {it.host_key for it in new.machines}:
            alone |= effects(on_host(old, host), on_host(new, host), made.start)
        assert effects(old, new, made.start) == alone


def on_host(fleet, host):
    return attrs.evolve(fleet, machines=tuple(it for it in fleet.machines if it.host_key == host))
