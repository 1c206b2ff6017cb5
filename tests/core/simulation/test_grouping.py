"""Machines that share a simulation have the same changes as each of them alone."""

import json
from datetime import UTC, datetime, timedelta

from fivespot.adapters.files import read_documents
from fivespot.core import Fleet, simulate
from fivespot.core.names import PAUSED
from tests.cli.running import ROOT
from tests.support import builders

START = datetime(2026, 11, 30, 11, 5, tzinfo=UTC)


def groups_of(fleet: Fleet) -> list[list[str]]:
    run = simulate(fleet, start=START, end=START + timedelta(days=2))
    for story in run.machines:
        assert story.changes == simulate(fleet.only([story.name]), start=START, end=run.end).changes
    return [[story.name for story in group] for group in run.groups]


def test_exported_machines_share_a_simulation_if_settled() -> None:
    bodies = [it.body for it in read_documents([ROOT / "tests/cli/dump.yaml"])[0]]
    machines = json.dumps([body for body in bodies if body["kind"] == "ScheduledMachine"])
    twins = json.loads(
        machines.replace("desk-", "pc-").replace('"uid": "', '"uid": "2').replace("T11:02", "T11:01")
    )
    groups = groups_of(Fleet.from_documents([*bodies, *twins]))
    assert ["desk-11", "pc-11"] in groups
    assert ["desk-21"] in groups


def test_only_metadata_that_decides_splits_a_group() -> None:
    marks = {
        "a": {"labels": {"owner": "ann"}},
        "b": {"annotations": {"room": "7"}},
        "c": {"annotations": {PAUSED: ""}},
    }
    machines = [
        builders.scheduled_machine(name) | {"metadata": {"name": name, **marks[name]}} for name in marks
    ]
    assert groups_of(Fleet.from_documents([*machines, builders.time_based()])) == [["a", "b"], ["c"]]
