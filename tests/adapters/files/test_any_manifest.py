"""Damaged manifests and scripts give a result, or an error with file and line."""

import json
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any

import pytest
import yaml

from fivespot import load
from fivespot.adapters.files.script import open_script
from fivespot.core import FivespotError, Fleet, lint, simulate, verdicts
from fivespot.core.library.simulation.script.reading import read_script
from tests.cli.running import ROOT
from tests.support import builders
from tests.support.mutations import damaged, mutated
from tests.support.sizes import seeds

START = datetime(2026, 11, 30, 12, tzinfo=UTC)
END = START + timedelta(hours=8)
EXPORTED = yaml.safe_load((ROOT / "tests/cli/dump.yaml").read_text())["items"]
DOCUMENTS = [
    builders.scheduled_machine(reclaim={}, schedule=builders.reference("both", "CompositeSpotSchedule")),
    *(builders.time_based(), builders.manual(), builders.composite(), builders.prometheus()),
    builders.changed(
        builders.provider("LockSpotSchedule", "lock", door=1),
        {"metadata.generation": 1, "status": {"active": True, "observedGeneration": 1}},
    ),
    builders.scheduled_machine("locked", schedule=builders.reference("lock", "LockSpotSchedule")),
]
FLEET = Fleet.from_documents(DOCUMENTS)
SCRIPT = [
    {"at": "13:00", "reclaim": "desk-042", "reason": "java"},
    {"at": "2h", "release": ["sm/desk-042"]},
    {"at": "monday 15:00", "edit": "desk-042", "spec": {"schedule": builders.reference(), "notice": "5m"}},
    {
        "at": "3h",
        "edit": "css/both",
        "spec": {"allOf": [builders.reference("idle", "PrometheusSpotSchedule")]},
    },
    {"at": "4h", "unreadable": "nights", "for": "1h"},
    {"at": "4h", "unreadable": "toggle", "until": "19:00"},
    {"at": "now", "answer": "lock", "active": False},
]


def write_damaged(path: Path, value: Any, random: Random) -> None:
    if random.random() < 0.2:
        path.write_bytes(damaged(yaml.safe_dump(value).encode(), random))
    else:
        path.write_text(json.dumps(mutated(value, random), indent=1))


def check_manifests(path: Path, seed: int) -> None:
    random = Random(seed)
    write_damaged(path, {"items": random.choice((DOCUMENTS, random.sample(EXPORTED, 2)))}, random)
    fleet = load(random.choice((path, path.parent)), strict=False)
    assert all(finding.line >= 1 for finding in lint(fleet, at=START)), seed
    assert len(simulate(fleet, start=START, end=END).machines) == len(verdicts(fleet, START)), seed


def check_script(path: Path, seed: int) -> None:
    write_damaged(path, SCRIPT, Random(seed))
    refusal = None
    try:
        with open_script(str(path)) as script:
            simulate(FLEET, start=START, end=END, script=read_script(script, FLEET, START))
    except FivespotError as error:
        refusal = str(error)
    assert refusal is None or re.match(rf"{re.escape(str(path))}:[1-9]\d*: ", refusal), (seed, refusal)


@pytest.mark.quick(0)
def test_damaged_manifests_are_simulated_or_refused(tmp_path: Path) -> None:
    for seed in seeds(15, 80):
        check_manifests(tmp_path / "a.yaml", seed)


def test_damaged_script_is_run_or_refused(tmp_path: Path) -> None:
    assert not any(event.ignored for event in simulate(FLEET, start=START, end=END, script=SCRIPT).script)
    for seed in seeds(30, 150):
        check_script(tmp_path / "a.yaml", seed)


def test_odd_phase_and_odd_third_party_do_not_crash() -> None:
    lock, machine = DOCUMENTS[-2:]
    odd: tuple[dict[str, Any], ...] = (
        {"spec": "x"},
        {"spec": {"allOf": [1]}},
        {"metadata.generation": "x"},
        {"metadata.namespace": [1]},
    )
    for change in odd:
        fleet = Fleet.from_documents(
            [builders.changed(lock, change), machine | {"status": {"phase": "Odd"}}], strict=False
        )
        assert lint(fleet)
        assert simulate(fleet, start=START, end=END).changes
