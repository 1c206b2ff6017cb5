"""`fivespot.load` passes no part of a fleet off as the whole."""

from pathlib import Path

import pytest

from fivespot import load
from fivespot.core import FivespotError, lint
from tests.cli.running import written
from tests.support import builders
from tests.support.desks import nights


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_strict_load_raises_with_each_problem(tmp_path) -> None:
    path = written(tmp_path, nights(), nights("25:61", name="wrong"))
    with pytest.raises(FivespotError, match=r"typo.yaml: there is no such file.*\n.*25:61"):
        load(["typo.yaml", path])


def test_strict_load_refuses_an_empty_fleet(tmp_path) -> None:
    with pytest.raises(FivespotError, match=r"no ScheduledMachine and no provider in .*fleet.yaml"):
        load(written(tmp_path))


def test_lenient_load_gives_lint_the_errors(tmp_path) -> None:
    fleet = load(["typo.yaml", written(tmp_path, nights("25:61"))], strict=False)
    assert [each.code for each in lint(fleet)] == ["Refused", "Refused"]


def following(name: str, kind: str = "TimeBasedSpotSchedule") -> builders.Manifest:
    return builders.scheduled_machine(schedule=builders.reference(name, kind))


def test_misspelt_schedule_is_refused(tmp_path, subtests) -> None:
    elsewhere = builders.changed(nights(), {"metadata.namespace": "lab"})
    composite = builders.provider("CompositeSpotSchedule", "both", allOf=[builders.reference("nihgts")])
    for hint, *documents in (
        ("did you mean nights", nights(), following("nigths")),
        ("did you mean nights", nights(), composite),
        ("correct one of the two kinds", nights(), following("nights", "ManualSpotSchedule")),
        ("namespace lab does not count", elsewhere, following("nights")),
    ):
        with subtests.test(hint), pytest.raises(FivespotError, match=hint):
            load(written(tmp_path, *documents))


def test_schedule_that_only_the_cluster_has_is_accepted(tmp_path) -> None:
    for others in ([], [nights()]):
        assert load(written(tmp_path, *others, following("lab"))).machines


def test_missing_example_names_the_clone() -> None:
    for path in ("deploy/examples/", "./deploy/quickstart.yaml", "deploy/examples/lab.yaml"):
        assert "top folder of a clone" in load(path, strict=False).problems[0].remedy
    Path("deploy/examples").mkdir(parents=True)
    assert load("deploy/examples/typo.yaml", strict=False).problems[0].remedy.endswith("check the path")
