"""Machines that share a simulation have the same changes as each of them alone."""

import json
import random
from datetime import timedelta

import pytest

from fivespot.core import Delays, Fleet, simulate
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, OVERRIDE
from tests.cli.running import ROOT
from tests.core.library.simulation.checked_runs import START, checked, groups_of, on_host
from tests.support import builders
from tests.support.desks import EVENING, desks, nights, plain_desk, stored
from tests.support.documents import read_documents
from tests.support.sizes import seeds


@pytest.mark.quick(0)
def test_exported_machines_share_a_simulation():
    bodies = [it.body for it in read_documents([ROOT / "tests/cli/dump.yaml"])[0]]
    machines = json.dumps([body for body in bodies if body["kind"] == "ScheduledMachine"])
    for old, new in {"desk-": "pc-", "192.0.2.": "198.51.100.", '"uid": "': '"uid": "2'}.items():
        machines = machines.replace(old, new)
    twins = json.loads(machines.replace("T11:02", "T11:01"))
    assert ["desk-11", "pc-11"] in groups_of(Fleet.from_documents([*bodies, *twins], strict=False))


def test_only_the_machine_with_a_harmful_reset_is_not_lent():
    first, *others = desks(3)
    harmful = builders.changed(first, {"spec.bootstrapSpec.spec.args": ["--kubelet-root-dir=/data"]})
    run = checked(Fleet.from_documents([nights(), harmful, *others]))
    assert [story.hours_active > 0 for story in run.machines] == [False, True, True]


@pytest.mark.quick(0)
def test_dry_runs_sizes_and_node_names_split_no_group():
    schedule, *machines = stored([nights(), *desks(4)])
    edits = [
        {
            "status.specCheck": {"digest": f"{n}", "reason": "DryRunPassed"},
            "status.lastSize": {"millicores": 8000, "memoryBytes": 2**35 - n},
            "status.nodeRef.name": f"host-{n}",
            "status.message": f"Node host-{n} is Ready",
        }
        for n in range(4)
    ]
    assert (
        len(
            groups_of(
                Fleet.from_documents([schedule, *map(builders.changed, machines, edits, strict=False)]),
                EVENING,
            )
        )
        == 1
    )


@pytest.mark.quick(0)
def test_each_state_has_a_group_of_its_own():
    edits = [
        {},
        {"spec.enabled": False},
        {"spec.killSwitch": True},
        {"spec.notice": "1h"},
        {"spec.schedule.name": "missing"},
        {"metadata.annotations": {OVERRIDE: "off until 2026-03-04T00:00:00Z"}},
        {"metadata.annotations": {OVERRIDE: "off until 2026-03-05T00:00:00Z"}},
        {"metadata.annotations": {CAPI_PAUSED_ANNOTATION: ""}},
        {"status": {}},
        {"status.phase": "Pending", "status.ready": False},
    ]
    schedule, *machines = stored([nights(), *desks(2 * len(edits))])
    fleet = Fleet.from_documents([schedule, *map(builders.changed, machines, edits * 2, strict=False)])
    assert [len(group) for group in groups_of(fleet, EVENING)] == [2] * len(edits)


def test_only_metadata_that_decides_splits_a_group():
    marks = {
        "a": {"labels": {"owner": "ann"}},
        "b": {"annotations": {"room": "7"}},
        "c": {"annotations": {CAPI_PAUSED_ANNOTATION: ""}},
    }
    machines = [
        builders.scheduled_machine(name) | {"metadata": {"name": name, **marks[name]}} for name in marks
    ]
    assert groups_of(Fleet.from_documents([*machines, builders.time_based()])) == [["a", "b"], ["c"]]


DETECTIONS = {
    "a": {"killIfCommands": ["java"]},
    "b": {"killIfCommands": ["steam", "exact:code"]},
    "c": {"killIfCommands": ["except:java"]},
    "d": {"killIfCommands": ["argv:x"]},  # too short, so the agent leaves it out
    "e": {"killIfCommands": ["java"], "reclaim": {"awayFor": "10m"}},
    "f": {"killIfCommands": ["steam"], "reclaim": {"awayFor": "10m"}},
    "g": {"killIfCommands": ["java"], "reclaim": {"awayFor": "10m", "onUnlock": True}},
    "h": {"reclaim": {"awayFor": "10m", "onLoad": "2"}},
    "i": {"reclaim": {"awayFor": "10m", "onUnlock": True}},
    "j": {"reclaim": {}},
    "k": {},
}


@pytest.mark.quick(1)
@pytest.mark.parametrize(
    ("event", "expected"),
    [
        (None, "abc d efghi j k"),
        ({"reclaim": [*DETECTIONS]}, "abc d efghi j k"),
        ({"present": [*DETECTIONS], "for": "1h"}, "abc d ef g h i j k"),
        ({"edit": [*DETECTIONS], "spec": {"enabled": False}}, "abc d ef g h i j k"),
        ({"edit": [*DETECTIONS], "spec": {"killIfCommands": ["java"]}}, "a b c d e f g h i j k"),
    ],
)
def test_programs_and_triggers_split_only_if_they_matter(event, expected):
    fleet = Fleet.from_documents([nights(), *(plain_desk(name, **spec) for name, spec in DETECTIONS.items())])
    run = checked(fleet, START, [{"at": "22:00", **event}] if event else [], length=timedelta(hours=13))
    assert " ".join("".join(story.name for story in group) for group in run.groups) == expected


@pytest.mark.quick(0)
def test_nodes_that_are_about_to_open_do_so_in_a_group():
    spec = {"reclaim": {"onUnlock": True}}
    schedule, *machines = stored([nights(), plain_desk("desk-1", **spec), plain_desk("desk-2", **spec)])
    opening = {"status.phase": "Pending", "status.lentSince": "2026-03-02T18:44:59Z"}
    fleet = Fleet.from_documents([schedule, *(builders.changed(it, opening) for it in machines)])
    assert groups_of(fleet, EVENING) == [["desk-1", "desk-2"]]


@pytest.mark.quick(0)
def test_hosts_are_grouped_with_all_their_machines():
    hosts = {"a1": "a", "a2": "a", "a3": "a", "b1": "b", "b2": "b", "c": "c"}
    machines = [on_host(builders.scheduled_machine(name), f"{host}.invalid") for name, host in hosts.items()]
    assert groups_of(Fleet.from_documents([*machines, nights()])) == [["a1", "b1"], ["a2", "a3", "b2"], ["c"]]


@pytest.mark.quick(0)
def test_edited_address_waits_for_the_machine_that_has_it():
    fleet = Fleet.from_documents([*map(builders.scheduled_machine, "abcd"), nights()])
    edit = {"at": "1h", "edit": "d", "spec": {"infrastructureSpec": {"spec": {"address": "b.invalid"}}}}
    run = checked(fleet, START, [edit])
    assert [story.hours_active > 0 for story in run.machines] == [True, True, True, False]


@pytest.mark.quick(0)
@pytest.mark.ci(8)
@pytest.mark.parametrize("seed", seeds(3, 30))
def test_reclaims_at_other_times_equal_their_own_simulation(seed):
    chance = random.Random(seed)
    rejoins = [{}, {"rejoinAfter": f"{chance.randrange(1, 1200)}m"}, {"rejoin": "NextWindow"}]
    spec = {"reclaim": rejoins[seed % 3], **chance.choice([{}, {"notice": "2h"}])}
    names = [f"desk-{n}" for n in range(24)]
    fleet = Fleet.from_documents([*(builders.scheduled_machine(name, **spec) for name in names), nights()])
    # Near the opening, the Node comes into being.
    opening = START.replace(hour=18, minute=30)
    times = [
        opening + timedelta(seconds=chance.randrange(chance.choice([120, 40_000, 140_000]))) for _ in names
    ]
    run = checked(fleet, START, [{"at": at, "reclaim": name} for at, name in zip(times, names, strict=True)])
    assert len({id(story._source.history) for story in run.machines}) < len(names)


@pytest.mark.quick(0)
@pytest.mark.ci(6)
@pytest.mark.parametrize("seed", seeds(2, 24))
def test_resumed_simulation_equals_a_complete_one(seed):
    """The reclaims are at and around changes of phase and notices, where the checkpoints are taken."""
    chance, names = random.Random(seed), [f"desk-{n}" for n in range(8)]
    spec = {"reclaim": {"rejoinAfter": "3h"}, **chance.choice([{}, {"notice": "2h"}])}
    make = plain_desk if seed % 2 else builders.scheduled_machine
    schedule = nights()
    fleet = Fleet.from_documents([*(make(name, **spec) for name in names), schedule])
    delays = chance.choice([None, Delays(provision=timedelta(), join=timedelta(), remove=timedelta())])
    outage = {"at": "tuesday 05:00", "unreadable": f"tbss/{schedule['metadata']['name']}", "for": "3h"}
    script = chance.choice([[], [outage]])
    calm = simulate(fleet, start=START, end=START + timedelta(days=2), script=script, delays=delays).machines[
        0
    ]
    instants = [it.at for it in (*calm.changes[1:], *calm.notices)]
    times = [chance.choice(instants) + timedelta(seconds=chance.choice([-1, 0, 1, 900])) for _ in names]
    reclaims = [{"at": at, "reclaim": name} for at, name in zip(times, names, strict=True)]
    checked(fleet, START, [*script, *reclaims], length=timedelta(days=3), delays=delays)
