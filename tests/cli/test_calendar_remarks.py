"""`5spot calendar --ics` names what it leaves out, cuts or changes."""

from pathlib import Path

import pytest
import yaml

from fivespot import ics_schedule
from fivespot.core.errors import FivespotError
from fivespot.core.public.remarks import Level
from tests.cli.calendar_runs import ZONE, defined, event, other_remarks
from tests.cli.running import Ended, one_line, run


def convert(folder: Path, body: str, *arguments: str, years: str = "2027") -> Ended:
    path = folder / "a.ics"
    path.write_text(f"BEGIN:VCALENDAR\n{body}END:VCALENDAR\n")
    return run("calendar", "--ics", path, "--name", "a", "--years", years, *arguments)


EXAM = event("DTSTART:20270601", "Exam")
FREEZE = event("DTSTART:20271220 DTEND:20280104")
HOUR = "DTSTART:20270301T100000 DURATION:PT1H"


def test_each_change_of_an_event_is_named(tmp_path: Path, subtests: pytest.Subtests) -> None:
    twice = f"{HOUR} RRULE:FREQ=HOURLY;COUNT=5 EXDATE:20270301T120000"
    warnings = (
        (event("DTSTART:20270301T000000"), "EventWithoutLength", "left out"),
        (event(HOUR, kind="VTODO"), "NotAnEvent", "VTODO"),
        (event("DTSTART:20270301 unfolded"), "EventLineUnreadable", ""),
        (event(twice), "ExceptionAmbiguous", ""),
    )
    notes = (
        (event(HOUR) + event("DTSTART:20270301 SEQUENCE:1"), "EventNotOnTheseDays", ""),
        (event("DTSTART:20200301"), "EventNotOnTheseDays", "Audit (2020-03-01)"),
        (event("DTSTART:20280101"), "EventNotOnTheseDays", "Audit (2028-01-01)"),
        (event("DTSTART:20260301 RRULE:FREQ=YEARLY;INTERVAL=2"), "EventNotOnTheseDays", "(2026-03-01)"),
        (event(HOUR) + event("DTSTART:20270401 SEQUENCE:1"), "EventNotOnTheseDays", "Audit (2027-03-01)"),
        (event(f"{HOUR} TRANSP:TRANSPARENT"), "FreeEventCounted", "free"),
        (event(f"{HOUR} STATUS:TENTATIVE"), "FreeEventCounted", "tentative"),
        (event(f"{HOUR}1M5S"), "EventLengthened", ""),
    )
    for level, rows in ((Level.WARNING, warnings), (Level.NOTE, notes)):
        for body, code, words in rows:
            with subtests.test(f"{code} {words}"):
                done = convert(tmp_path, EXAM + body, *ZONE)
                assert (done.status, other_remarks(done), "Exam" in done.err) == (0, [code], False)
                assert done.remark(code).level is level
                one_line(done.remark(code).message, "Audit", words)


@pytest.mark.parametrize("kind", ["VFREEBUSY", "VAVAILABILITY", "VEVNET"])
def test_unread_part_with_busy_times_is_refused(tmp_path: Path, kind: str) -> None:
    done = convert(tmp_path, EXAM + event(HOUR, kind=kind), *ZONE)
    assert (done.status, done.out) == (1, "")
    one_line(done.err, f"{kind} Audit", "as events")


def test_library_has_the_remarks_of_the_command(tmp_path: Path) -> None:
    done = convert(tmp_path, EXAM + FREEZE + event("DTSTART:20200301", "Old"), *ZONE)
    made = ics_schedule(tmp_path / "a.ics", name="a", years=2027, timezone=ZONE[1])
    assert made.remarks == done.remarks
    said = [*(f"Warning: {it}" for it in made.warnings), *(f"Note: {it}" for it in made.notes)]
    assert said == done.err.splitlines()


def test_error_comes_with_the_remarks_that_explain_it(tmp_path: Path) -> None:
    done = convert(tmp_path, event(HOUR, kind="VTODO"), *ZONE)
    assert (done.status, done.codes()) == (1, ["NotAnEvent"])
    with pytest.raises(FivespotError) as refused:
        ics_schedule(tmp_path / "a.ics", name="a", years=2027)
    assert refused.value.__notes__ == [str(done.remark("NotAnEvent"))]


def test_events_that_are_read_whole_get_no_remark(tmp_path: Path) -> None:
    series = event(f"{HOUR} RRULE:FREQ=MONTHLY EXDATE:20270401T100000 BEGIN:VALARM END:VALARM")
    edges = event("DTSTART:20270101", "First") + event("DTSTART:20271231", "Last")
    done = convert(tmp_path, EXAM + EXAM + series + edges, *ZONE)
    assert other_remarks(done) == []
    assert "2027-12-31" in done.remark("LastEvent").text


def test_cut_event_is_named_only_for_overrides(tmp_path: Path, subtests: pytest.Subtests) -> None:
    for body, flags, words in (
        (FREEZE, (), "after 2027-12-31 is cut from Audit (until 2028-01-03)"),
        (event("DTSTART:20261220 DTEND:20270104"), (), "(from 2026-12-20); to keep it, add 2026"),
        (event("DTSTART:20271231 DURATION:P2D RRULE:FREQ=YEARLY"), (), "(until 2028-01-01)"),
        (event("DTSTART:20271231"), ("--after", "1h"), "(until 2028-01-01)"),
    ):
        with subtests.test(words):
            assert other_remarks(convert(tmp_path, EXAM + body, *ZONE, *flags)) == []
            done = run("calendar", "--ics", tmp_path / "a.ics", "--years", "2027", *ZONE, *flags)
            assert words in done.remark("EventCut").message


def test_years_without_events_are_named_also_by_check(tmp_path: Path) -> None:
    done = convert(tmp_path, FREEZE, *ZONE, years="2026-2029")
    (tmp_path / "a.yaml").write_text(done.out)
    for ended in (done, run("calendar", "--check", tmp_path / "a.yaml", "--ics", tmp_path / "a.ics")):
        assert (ended.status, "in 2026, 2028, 2029," in ended.remark("YearWithoutEvents").text) == (0, True)


def test_event_of_another_room_covers_its_year(tmp_path: Path) -> None:
    body = event("DTSTART:20270601 LOCATION:G12") + event("DTSTART:20280601 LOCATION:G14", "Exam")
    done = convert(tmp_path, body, *ZONE, "--location", "G12", years="2027-2029")
    assert "no event begins in 2029," in done.remark("YearWithoutEvents").text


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
    assert "Asia/Tokyo" in convert(tmp_path, body).remark("ZoneFromEvents").text
    assert set(other_remarks(convert(tmp_path, body, *ZONE))) <= {"EventNotOnTheseDays"}
