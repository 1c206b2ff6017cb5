"""`5spot calendar --ics` names what it leaves out, cuts or changes."""

from pathlib import Path

import pytest
import yaml

from tests.cli.calendar_runs import ZONE, defined, event, other_remarks
from tests.cli.running import Ended, one_line, run


def convert(folder: Path, body: str, *arguments: str) -> Ended:
    path = folder / "a.ics"
    path.write_text(f"BEGIN:VCALENDAR\n{body}END:VCALENDAR\n")
    return run("calendar", "--ics", path, "--name", "a", "--years", "2027", *arguments)


EXAM = event("DTSTART:20270601", "Exam")
FREEZE = event("DTSTART:20271220 DTEND:20280104")
HOUR = "DTSTART:20270301T100000 DURATION:PT1H"


def test_each_change_of_an_event_is_named(tmp_path: Path, subtests: pytest.Subtests) -> None:
    for body, level, words in (
        (FREEZE, "Warning", "after 2027-12-31 is cut from Audit (until 2028-01-03)"),
        (event("DTSTART:20261220 DTEND:20270104"), "Warning", "(from 2026-12-20); to keep it, add 2026"),
        (event("DTSTART:20271231 DURATION:P2D RRULE:FREQ=YEARLY"), "Warning", "(until 2028-01-01)"),
        (event("DTSTART:20270301T000000"), "Warning", "without a length are left out"),
        (event(HOUR, kind="VTODO"), "Warning", "only events are read: VTODO"),
        (event("DTSTART:20270301 DTEND=20270305"), "Warning", "a line is left out"),
        (event("DTSTART:20270301 DTENT:20270305 DTSTAMP:20260101T000000Z"), "Warning", "did you mean DTEND?"),
        (event(HOUR) + event("DTSTART:20270301 SEQUENCE:1"), "Note", "newer version: Audit"),
        (event(f"{HOUR} RRULE:FREQ=HOURLY;COUNT=5 EXDATE:20270301T120000"), "Warning", "may also remove"),
        (event("DTSTART:20200301"), "Note", "Audit (2020-03-01)"),
        (event("DTSTART:20280101"), "Note", "Audit (2028-01-01)"),
        (event("DTSTART:20260301 RRULE:FREQ=YEARLY;INTERVAL=2"), "Note", "do not occur"),
        (event(HOUR) + event("DTSTART:20270401 SEQUENCE:1"), "Note", "version: Audit (2027-03-01)."),
        (event(f"{HOUR} TRANSP:TRANSPARENT"), "Note", "marked as free"),
        (event(f"{HOUR} STATUS:TENTATIVE"), "Note", "tentative"),
        (event(f"{HOUR}1M5S"), "Note", "whole minutes"),
    ):
        with subtests.test(words):
            done = convert(tmp_path, EXAM + body, *ZONE)
            said = other_remarks(done)
            assert (done.status, len(said), "Exam" in done.err) == (0, 1, False)
            assert one_line(done.err, "Audit", words).startswith(level)


def test_events_that_are_read_whole_get_no_remark(tmp_path: Path) -> None:
    series = event(f"{HOUR} RRULE:FREQ=MONTHLY EXDATE:20270401T100000 BEGIN:VALARM END:VALARM")
    edges = event("DTSTART:20270101", "First") + event("DTSTART:20271231", "Last")
    done = convert(tmp_path, EXAM + EXAM + series + edges, *ZONE)
    assert other_remarks(done) == []
    assert "Note: on these days, the last event ends on 2027-12-31.\n" in done.err
    assert "is cut from Last" in convert(tmp_path, edges, *ZONE, "--after", "1h").err


def test_years_without_events_are_named_also_by_check(tmp_path: Path) -> None:
    done = convert(tmp_path, FREEZE, *ZONE, "--years", "2026-2029")
    (tmp_path / "a.yaml").write_text(done.out)
    for ended in (done, run("calendar", "--check", tmp_path / "a.yaml", "--ics", tmp_path / "a.ics")):
        assert (ended.status, "no event begins in 2026, 2028, 2029," in ended.err) == (0, True)


@pytest.mark.parametrize("lines", ["DTSTART:20270301T000000", f"{HOUR} STATUS:CANCELLED"])
def test_error_names_the_events_if_none_is_left(tmp_path: Path, lines: str) -> None:
    done = convert(tmp_path, event(lines), *ZONE)
    assert (done.status, done.out, "--years" in done.err) == (1, "", False)
    one_line(done.err, "Error", "Audit")


def test_margins_lengthen_an_event_without_length(tmp_path: Path) -> None:
    done = convert(tmp_path, event("DTSTART:20270301T000030"), *ZONE, "--after", "24h")
    (override,) = yaml.safe_load(done.out)["spec"]["overrides"]
    assert override == {"dates": ["2027-03-01"], "name": "Audit", "windows": []}
    assert "left out" not in done.out + done.err


@pytest.mark.parametrize(("head", "year"), [("", 2027), (defined("Asia/Tokyo"), 2020)], ids=["used", "old"])
def test_zone_of_one_meeting_comes_with_a_warning(tmp_path: Path, head: str, year: int) -> None:
    body = f"{head}\n{EXAM}" + event(f"DTSTART;TZID=Asia/Tokyo:{year}0301T100000 DURATION:PT1H")
    one_line(convert(tmp_path, body).err, "Warning", "read in Asia/Tokyo; add --timezone")
    assert "Warning" not in str(other_remarks(convert(tmp_path, body, *ZONE)))
