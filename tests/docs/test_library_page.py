"""The programs of docs/library.md run as they are written."""

from pathlib import Path
from typing import Any

import pytest

from tests.cli.running import ROOT, written
from tests.docs import pages
from tests.docs.sections import blocks
from tests.support import builders


def _run(program: str) -> dict[str, Any]:
    names: dict[str, Any] = {}
    exec(program, names)
    return names


def _write_fleet(folder: Path, end: str = "07:00") -> None:
    window = {"days": ["mon-sun"], "start": "19:00", "end": end}
    nights = builders.provider("TimeBasedSpotSchedule", "nights", timezone="Europe/London", windows=[window])
    desks = [builders.scheduled_machine(f"desk-{n}") for n in range(4)]
    for desk, floor in zip(desks, "223", strict=False):
        desk["metadata"]["labels"] = {"floor": floor}
    written(folder, nights, *desks)


def test_first_program_prints_the_changes(monkeypatch, capsys) -> None:
    monkeypatch.chdir(ROOT)
    _run(pages.blocks((ROOT / "docs" / "library.md").read_text(), "python")[0])
    assert "2026-03-02 18:31:15+00:00 floor-2/desk-7 Active " in capsys.readouterr().out


@pytest.mark.quick(0)
def test_report_has_the_hours_of_each_floor(tmp_path, monkeypatch, capsys) -> None:
    monkeypatch.chdir(tmp_path)
    _write_fleet(tmp_path)
    _run(*blocks("library.md", "A report", "python"))
    rows = dict(line.split() for line in capsys.readouterr().out.splitlines()[1:-1])
    desk = 7 * 12 - 7 * 75 / 3600  # each evening, a join takes 75 seconds
    assert {floor: float(hours) for floor, hours in rows.items()} == pytest.approx(
        {"2": 2 * desk, "3": desk, "NaN": desk}
    )


@pytest.mark.parametrize(("end", "failures"), [("07:00", 0), ("13:00", 2), ("25:61", 2)])
def test_unit_tests_pass_only_for_a_right_schedule(tmp_path, monkeypatch, end, failures) -> None:
    monkeypatch.chdir(tmp_path)
    _write_fleet(tmp_path, end)
    names = _run(*blocks("library.md", "A unit test of a schedule", "python"))
    tests, failed = [test for name, test in names.items() if name.startswith("test_")], 0
    for test in tests:
        try:
            test()
        except (AssertionError, ValueError):
            failed += 1
    assert (len(tests), failed) == (3, failures)


def test_decisions_are_those_that_the_page_asserts() -> None:
    assert _run(*blocks("library.md", "Deciding", "python"))["held"].decided_by == "Held"
