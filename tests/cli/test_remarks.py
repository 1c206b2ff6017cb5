"""No remark of a command is missing from one of its outputs, or from the library."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml

from fivespot import load
from fivespot.core import Fleet, Level, lint, simulate
from tests.cli.running import run, written
from tests.support.builders import changed, provider, reference
from tests.support.desks import nights, plain_desk

START = datetime(2026, 3, 2, tzinfo=UTC)
AT = START.isoformat()


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A folder whose reading, linting and simulation each cause remarks."""
    paused = changed(plain_desk("desk-1"), {"metadata.annotations": {"cluster.x-k8s.io/paused": ""}})
    locked = plain_desk("desk-2", schedule=reference("lock", "Lock"), killIfCommands=["Visual Studio Code"])
    lock = provider("Lock", "lock") | {"status": {"active": "yes"}}
    written(tmp_path, changed(nights(), {"spec.validThrough": "2026-03-04"}), paused, locked, lock)
    written(tmp_path, plain_desk("desk-3"), name="more.yaml.txt")
    return tmp_path


@pytest.mark.parametrize("when", ["--from", "--at"])
def test_json_of_simulate_has_each_line_of_stderr(folder: Path, when: str) -> None:
    for output in ("json", "yaml"):
        done = run("simulate", folder, when, AT, "-o", output)
        found = yaml.safe_load(done.out)
        assert [f"Warning: {each}" for each in found["warnings"]] == done.err.splitlines()
        codes = {"NotRead", "Paused", "AnswerNotBoolean", "NotComputed", "CalendarEnds"}
        assert {each["code"] for each in found["remarks"]} == codes


def test_run_has_the_warnings_of_the_command(folder: Path) -> None:
    printed = json.loads(run("simulate", folder, "--from", AT, "-o", "json").out)["warnings"]
    assert list(simulate(load(folder), start=START, end=START + timedelta(7)).warnings) == printed


def test_run_warns_of_refused_documents() -> None:
    fleet = Fleet.from_documents(
        [nights(), plain_desk("desk-1"), plain_desk("desk-2", priority=900)], strict=False
    )
    (remark,) = simulate(fleet, start=START, end=START + timedelta(1)).remarks
    assert (remark.level, remark.code, "desk-2" in remark.text) == (Level.WARNING, "NotSimulated", True)


def test_lint_has_the_same_findings_everywhere(folder: Path) -> None:
    findings = lint(load(folder), at=START)
    assert {each.code for each in findings} >= {"NotRead", "ProductName", "AnswerNotBoolean", "CalendarEnds"}
    as_text = run("lint", folder, "--at", AT)
    assert (as_text.out.splitlines(), len(as_text.err.splitlines())) == ([*map(str, findings)], 1)
    as_json = json.loads(run("lint", folder, "--at", AT, "-o", "json").out)
    assert [(each["code"], each["text"]) for each in as_json] == [(it.code, it.words) for it in findings]


@pytest.mark.parametrize("output", ["text", "markdown", "json"])
def test_report_of_diff_has_each_warning(folder: Path, output: str) -> None:
    done = run("diff", folder, folder, "--from", AT, "-o", output)
    assert (set(done.codes()), done.err) == ({"NotRead", "NotComputed", "CalendarEnds"}, "")
    assert all(each.text in done.out for each in done.remarks)
