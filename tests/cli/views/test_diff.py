"""`5spot diff OLD NEW`. test_cluster_views.py compares with a cluster."""

import json
from pathlib import Path

import pytest

from tests.cli.running import Ended, one_line, run, written
from tests.support.builders import Manifest, changed
from tests.support.desks import EVENING, desks, nights, reclaimed

FLOOR = [nights(), *desks(2)]


def diff(folder: Path, old: list[Manifest], new: list[Manifest], *options: str) -> Ended:
    paths = written(folder, *old, name="old.yaml"), written(folder, *new, name="new.yaml")
    return run("diff", *paths, "--from", EVENING.isoformat(), *options)


def test_one_line_edit_for_sixty_desks_fits_twenty_lines(tmp_path: Path) -> None:
    done = diff(tmp_path, [nights(), *desks(60)], [nights("19:00"), *desks(60)])
    assert done.out.startswith("60 machines would leave right now:\n  default/desk-01..60: ")
    assert "0.0 gained, 210.0 lost (5,040.0 before, 4,830.0 after)" in done.out
    assert one_line(done.out, "Tue 03").split()[3:] == ["60", "0", "-30.0", "-18:30..19:00"]
    assert len(done.out.splitlines()) <= 20


def test_exit_status_is_that_of_kubectl_diff(tmp_path: Path, subtests: pytest.Subtests) -> None:
    for case, old, new, options, status in (
        ("equal", FLOOR, FLOOR[::-1], (), 0),
        ("first machines", [], FLOOR, (), 1),
        ("last machines", FLOOR, [], (), 1),
        ("another machine differs", FLOOR, FLOOR[:2], ("--only", "sm/desk-01"), 0),
        ("new label", FLOOR, [changed(each, {"metadata.labels.a": "b"}) for each in FLOOR], ("-l", "a=b"), 0),
        ("invalid old", [nights("25:00")], FLOOR, (), 2),
        ("invalid new", FLOOR, [nights("25:00")], (), 2),
        ("no machines", [nights()], [nights("19:00")], (), 2),
        ("unknown machine", FLOOR, FLOOR, ("--only", "desk-9"), 2),
        ("empty range", FLOOR, FLOOR, ("--to", "2020-01-01"), 2),
        ("three paths", FLOOR, FLOOR, ("third",), 2),
    ):
        with subtests.test(case):
            done = diff(tmp_path, old, new, *options)
            assert (done.status, bool(done.out), "Traceback" in done.err) == (status, status < 2, False)
    assert run("diff", tmp_path / "missing", tmp_path / "old.yaml").status == 2


def test_json_has_every_machine_and_span(tmp_path: Path) -> None:
    found = json.loads(diff(tmp_path, [nights("19:00"), *desks(2)], FLOOR, "-o", "json", "--to", "1h").out)
    machines = ["default/desk-01", "default/desk-02"]
    assert [each["machine"] for each in found["joinNow"]] == machines
    assert found["days"] == [{"date": "2026-03-02", "machines": 2, "hoursGained": 0.5, "hoursLost": 0}]
    gained = [{"from": "2026-03-02T18:45:00Z", "to": "2026-03-02T19:00:00Z"}]
    assert found["groups"] == [{"machines": machines, "gained": gained, "lost": []}]


def test_reason_stays_text_in_markdown_and_on_a_terminal(tmp_path: Path) -> None:
    new = [*FLOOR[:2], reclaimed(FLOOR[2], "[red]\x1b[2J\n# ``<b>@all`")]
    line = one_line(diff(tmp_path, FLOOR, new, "-o", "markdown").out, "@all")
    assert line.startswith("- `default/desk-02`: ``` ")
    assert line.endswith("# ``<b>@all` ```")
    assert "[red] [2J # ``<b>@all`" in diff(tmp_path, FLOOR, new).out
