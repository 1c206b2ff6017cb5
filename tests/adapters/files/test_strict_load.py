"""`fivespot.load` does not pass a wrong path off as an empty fleet."""

from pathlib import Path

import pytest

from fivespot import load
from fivespot.core import FivespotError
from tests.cli.running import written
from tests.support.desks import nights


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_strict_load_raises_with_each_problem(tmp_path) -> None:
    path = written(tmp_path, nights(), nights("25:61", name="wrong"))
    with pytest.raises(FivespotError, match=r"typo.yaml: there is no such file.*\n.*25:61"):
        load(["typo.yaml", path], strict=True)


def test_strict_load_refuses_an_empty_fleet(tmp_path) -> None:
    with pytest.raises(FivespotError, match=r"no ScheduledMachine and no provider in .*fleet.yaml"):
        load(written(tmp_path), strict=True)


def test_default_load_logs_only_the_missing_path(tmp_path, caplog) -> None:
    missing, _invalid = load(["typo.yaml", written(tmp_path, nights("25:61"))]).problems
    assert [(it.levelname, it.getMessage()) for it in caplog.records] == [("WARNING", str(missing))]


def test_missing_example_names_the_clone() -> None:
    for path in ("deploy/examples/", "./deploy/quickstart.yaml", "deploy/examples/lab.yaml"):
        assert "top folder of a clone" in load(path).problems[0].remedy
    Path("deploy/examples").mkdir(parents=True)
    assert load("deploy/examples/typo.yaml").problems[0].remedy.endswith("check the path")
