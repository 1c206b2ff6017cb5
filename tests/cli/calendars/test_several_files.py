"""Several iCalendar files make one schedule, and each is read by itself."""

from pathlib import Path

import pytest

from fivespot import ics_schedule
from fivespot.core.errors import FivespotError, InvalidSpec
from tests.cli.calendars.ics_files import definition
from tests.cli.calendars.terms import NOW, classes, export, is_lent, schedule_of, vevent, whole_days
from tests.cli.running import process, run

SPRING = classes(-20, 40, "UID:1", "SUMMARY:Algebra")
SUMMER = classes(70, 130, "UID:1", "SUMMARY:Numerics", hour=14)
FLAGS = ("--name=room", "--years=2027", "--timezone=UTC")


def test_events_of_each_file_count(tmp_path: Path) -> None:
    made = schedule_of(tmp_path, SPRING, SUMMER)
    assert [is_lent(made, number, hour) for number in (1, 80) for hour in (10, 15)] == [
        False,
        True,
        True,
        False,
    ]


def test_event_in_two_files_counts_once(tmp_path: Path) -> None:
    assert (
        schedule_of(tmp_path, SPRING, SPRING).manifest["spec"]
        == schedule_of(tmp_path, SPRING).manifest["spec"]
    )


def test_exception_belongs_to_the_series_of_its_file(tmp_path: Path) -> None:
    times = ("RECURRENCE-ID:20270112T090000Z", "DTSTART:20270112T090000Z", "DURATION:PT2H")
    with_exception = SPRING + vevent("UID:1", *times, "STATUS:CANCELLED")
    assert is_lent(schedule_of(tmp_path, with_exception, SUMMER), 1, 10)
    assert not is_lent(schedule_of(tmp_path, with_exception, SPRING), 1, 10)


def test_each_file_has_its_own_encoding_and_zones(tmp_path: Path) -> None:
    meeting = vevent("DTSTART;TZID=Campus:20270112T120000", "DURATION:PT1H", "LOCATION:Hörsaal")
    paths = [
        export(tmp_path / "a.ics", definition("Campus", winter="+0300") + meeting, "utf-16"),
        export(tmp_path / "b.ics", definition("Campus", winter="+0100") + meeting, "utf-8"),
    ]
    made = ics_schedule(paths, name="room", location="Hörsaal", at=NOW)
    assert [is_lent(made, 1, hour) for hour in (9, 10, 11)] == [False, True, False]


def test_files_of_different_zones_need_timezone(tmp_path: Path) -> None:
    bodies = [f"X-WR-TIMEZONE:{zone}\n{whole_days(1, 2)}" for zone in ("Europe/London", "Asia/Tokyo")]
    with pytest.raises(FivespotError, match=r"--timezone is missing: .*1\.ics in Asia/Tokyo"):
        schedule_of(tmp_path, *bodies, years=2027, timezone=None)


def test_empty_file_is_refused_beside_a_full_one(tmp_path: Path) -> None:
    with pytest.raises(FivespotError, match=r"1\.ics has no event"):
        schedule_of(tmp_path, SPRING, "", years=2027)


def test_empty_list_of_files_is_refused() -> None:
    with pytest.raises(InvalidSpec, match="at least one"):
        ics_schedule([], name="room")


def test_check_needs_all_files_in_any_order(tmp_path: Path) -> None:
    spring = ("--ics", export(tmp_path / "spring.ics", SPRING))
    summer = ("--ics", export(tmp_path / "summer.ics", SUMMER))
    made = run("calendar", *spring, *summer, *FLAGS).out
    assert run("calendar", *summer, *spring, *FLAGS).out == made
    (manifest := tmp_path / "room.yaml").write_text(made)
    assert run("calendar", "--check", manifest, *summer, *spring).status == 0
    partly = run("calendar", "--check", manifest, *spring)
    assert (partly.status, "made from spring.ics, summer.ics" in partly.err) == (1, True)


@pytest.mark.quick(0)
def test_pipe_is_read_once(tmp_path: Path) -> None:
    # The faulty event makes the command read the days from today again.
    faulty = vevent("DTSTART:20200302T080000Z", "EXRULE:FREQ=DAILY")
    endless = vevent("DTSTART:20200302T080000Z", "DURATION:PT1H", "RRULE:FREQ=WEEKLY")
    text = export(tmp_path / "a.ics", faulty + endless).read_text()
    done = process("calendar", "--ics", "/dev/stdin", "--name=room", stdin=text)
    assert "those of /dev/stdin go on until" in done.err
