"""A timetable ends with its term, and `lint` and `simulate` name the holidays that a class cancels."""

from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from fivespot import ics_schedule, load
from fivespot.core import verdicts
from fivespot.core.names import CALENDAR_DAYS
from tests.cli.calendar_runs import event
from tests.cli.floors import provider, reference
from tests.cli.running import Ended, lines, one_line, run, written
from tests.support.desks import plain_desk

CLASS = "DTSTART:20251013T080000Z DURATION:PT2H RRULE:FREQ=WEEKLY"
TERM = event(f"{CLASS};UNTIL=20260210T000000Z", "Numerics")
DAYS_OF_TERM = ("--years", "2025-10-13/2026-02-09")


def convert(folder: Path, body: str, *flags: str) -> Ended:
    (path := folder / "room.ics").write_text(f"BEGIN:VCALENDAR\n{body}END:VCALENDAR\n")
    return run("calendar", "--ics", path, "--name", "nights", "--timezone", "Europe/Berlin", *flags)


def days_of(ended: Ended) -> str:
    return yaml.safe_load(ended.out)["metadata"]["annotations"][CALENDAR_DAYS]


def test_timetable_ends_with_its_last_event(tmp_path: Path) -> None:
    ended = convert(tmp_path, TERM, *DAYS_OF_TERM)
    in_term = datetime(2025, 11, 1, tzinfo=UTC)
    made = ics_schedule(tmp_path / "room.ics", name="nights", timezone="Europe/Berlin", at=in_term)
    assert (yaml.safe_load(ended.out), made.manifest["spec"]["validThrough"]) == (made.manifest, "2026-02-09")
    (manifest := tmp_path / "timetable.yaml").write_text(ended.out)
    assert "the calendar ends on 2026-02-09" in run("lint", manifest, "--at", "2026-01-15").out
    assert "the calendar end" not in run("lint", manifest, "--at", "2026-01-05").out
    assert run("calendar", "--check", manifest, "--ics", tmp_path / "room.ics").status == 0


def test_years_beyond_the_term_get_a_warning(tmp_path: Path) -> None:
    ended = convert(tmp_path, TERM, "--years", "2026")
    assert days_of(ended) == "2026-01-01/2026-12-31"
    assert "ends on 2026-02-09" in ended.remark("DaysAfterLastEvent").text
    assert "DaysAfterLastEvent" not in convert(tmp_path, TERM, "--years", "2025-12-20/2026-02-09").codes()


def test_years_beyond_a_freeze_get_no_warning(tmp_path: Path) -> None:
    assert "DaysAfterLastEvent" not in convert(tmp_path, event("DTSTART:20260209"), "--years", "2026").codes()


def test_exchange_takes_only_whole_years() -> None:
    ended = run("calendar", "XNYS", "--years", "2027-03-06/2027-03-07")
    assert (ended.status, "need --ics" in ended.err) == (2, True)


def test_series_without_an_end_needs_its_days(tmp_path: Path) -> None:
    ended = convert(tmp_path, event(CLASS))
    assert (ended.status, ended.out, "--years is missing" in ended.err) == (2, "", True)


@pytest.mark.parametrize(
    ("days", "said"),
    [
        ("2026-02-30/2026-03-01", "has no such day"),
        ("2026-03-02/2026-03-01", "write the earlier day first"),
        ("2026-03-01", "2026-10-12/2027-02-12"),
        ("1026-03-01/2026-03-01", "out of range"),
    ],
)
def test_wrong_days_are_refused(tmp_path: Path, days: str, said: str) -> None:
    ended = convert(tmp_path, TERM, "--years", days)
    assert (ended.status, said in ended.err) == (2, True)


def test_holiday_that_a_class_cancels_is_named(tmp_path: Path) -> None:
    timetable = yaml.safe_load(convert(tmp_path, TERM, *DAYS_OF_TERM).out)
    timetable["spec"]["holidays"] = ["2026-01-26/2026-02-03", "2026-01-20"]
    timetable["spec"]["overrides"].append({"dates": ["2026-01-28"], "windows": []})
    fleet = written(tmp_path, timetable, plain_desk("desk-1"))
    linted = run("lint", "--strict", fleet, "--at", "2026-01-05")
    assert linted.status == 0
    assert one_line(linted.out, "no effect on", ": note: ", "holidays[0]", "on 2026-01-26, 2026-02-02: ")
    assert "no effect" not in run("lint", fleet, "--at", "2026-02-04").out
    for when, dates in {
        "--from 2026-01-25": ["2026-01-26"],
        "--at 2026-02-02T00:30": ["2026-02-02"],
        "--from 2026-01-12": [],
    }.items():
        said = lines(run("simulate", fleet, *when.split()).err, "Warning: ", "no effect on")
        assert [line.split("no effect on ")[1].partition(":")[0] for line in said] == dates


@pytest.mark.parametrize(
    ("holiday", "working", "is_lent"),
    [("2026-06-01/2026-06-30", "2026-06-10", False), ("2026-06-10", "2026-06-01/2026-06-30", True)],
)
def test_fewer_days_also_win_under_not(tmp_path: Path, holiday: str, working: str, is_lent: bool) -> None:
    override = {"dates": [working], "windows": [{"start": "09:00", "end": "17:00"}]}
    in_use = provider("TimeBasedSpotSchedule", "in-use", windows=[], holidays=[holiday], overrides=[override])
    free = provider("CompositeSpotSchedule", "free", **{"not": [reference(in_use["kind"], "in-use")]})
    machine = plain_desk("desk-1")
    machine["spec"]["schedule"] = reference(free["kind"], "free")
    (verdict,) = verdicts(
        load(written(tmp_path, in_use, free, machine)), datetime(2026, 6, 10, 12, tzinfo=UTC)
    )
    assert verdict.target.up is is_lent
