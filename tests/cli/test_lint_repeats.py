"""`lint` prints a finding of many objects once, and loses neither a finding nor the place of an error."""

import json
from pathlib import Path

from fivespot import load
from fivespot.core import lint
from fivespot.core.library.linting.repeats import as_lines
from tests.cli.running import run, written
from tests.support.builders import changed
from tests.support.desks import desks, nights


def as_root(count: int) -> list[dict]:
    return [changed(each, {"spec.infrastructureSpec.spec.user": "root"}) for each in desks(count, reclaim={})]


def test_note_of_many_desks_is_printed_once(tmp_path: Path) -> None:
    path = written(tmp_path, nights(), *as_root(9))
    done = run("lint", path, "--strict")
    first, others = done.out.splitlines()
    assert "note: ScheduledMachine default/desk-01: " in first
    assert others.startswith("  the same 8 more times, such as ScheduledMachine default/desk-02 (")
    assert (done.status, "9 notes" in done.err) == (0, True)
    assert len(json.loads(run("lint", path, "-o", "json").out)) == 9


def test_findings_of_a_few_desks_keep_their_lines(tmp_path: Path) -> None:
    done = run("lint", written(tmp_path, nights(), *as_root(3)))
    assert done.out.count(": note: ") == 3


def test_repeated_error_is_merged_only_on_a_terminal(tmp_path: Path) -> None:
    wrong = [changed(each, {"spec.priority": 900 + n}) for n, each in enumerate(desks(6))]
    path = written(tmp_path, nights(), *wrong, *desks(1, "other", clusterName=""))
    done = run("lint", path)
    assert (done.status, done.out.count(": error: ")) == (1, 7)
    shown = "\n".join(as_lines(lint(load(path, strict=False)), piped=False))
    assert shown.count(": error: ") == 2
    assert "the same 5 more times, each with its own value, such as " in shown
