"""`--location` takes one room of an export."""

from pathlib import Path

import pytest
import yaml

from fivespot.core.errors import FivespotError
from fivespot.core.names import CALENDAR_LOCATION
from tests.cli.calendars.terms import classes, export, is_lent, known_days, schedule_of, vevent, whole_days
from tests.cli.running import one_line, run

G12 = classes(0, 40, "LOCATION:G12")
G14 = classes(-5, 90, "LOCATION:G14", hour=14)
YEAR = ("--years=2027", "--timezone=UTC")


def test_location_matches_whole_words_in_any_case(tmp_path: Path, subtests: pytest.Subtests) -> None:
    for wanted, written, counts in (
        ("G12", "G12/G14", True),
        ("g12", "G12 (Lab)", True),
        ("G12", r"Main\, G14\;G12", True),
        ("G12", "G14\nLOCATION:G12", True),
        ("lab north", "Lab-North", True),
        ("HÖRSAAL 1", "Ho\N{COMBINING DIAERESIS}rsaal\N{NO-BREAK SPACE}1", True),
        ("G12", "", True),
        ("G12", " - ", True),
        ("G1", "G12", False),
        ("G12", "G12a", False),
        ("1.12", "12.1", False),
    ):
        with subtests.test(f"{wanted} in {written}"):
            body = classes(0, 1, f"LOCATION:{wanted}") + classes(0, 1, f"LOCATION:{written}", hour=14)
            assert is_lent(schedule_of(tmp_path, body, location=wanted), 1, 15) is not counts


def test_moved_class_counts_for_its_new_room(tmp_path: Path) -> None:
    moved = vevent(
        "UID:1", "RECURRENCE-ID:20270112T090000Z", "DTSTART:20270112T090000Z", "DURATION:PT2H", "LOCATION:G14"
    )
    body = classes(0, 40, "UID:1", "LOCATION:G12") + moved
    for room, lent in (("G12", [False, True]), ("G14", [True, False])):
        made = schedule_of(tmp_path, body, location=room)
        assert [is_lent(made, number, 10) for number in (0, 1)] == lent


def test_class_that_is_repeated_for_each_room_closes_each(tmp_path: Path) -> None:
    body = classes(0, 40, "UID:1", "LOCATION:G12") + classes(0, 40, "UID:1", "LOCATION:G14")
    assert not any(is_lent(schedule_of(tmp_path, body, location=room), 1, 10) for room in ("G12", "G14"))


def test_known_days_are_those_of_the_whole_file(tmp_path: Path) -> None:
    made = schedule_of(tmp_path, G12 + G14, location="G12")
    assert (known_days(made), is_lent(made, 90, 15), made.warnings) == ((-5, 90), True, ())


def test_long_booking_of_another_room_adds_no_days(tmp_path: Path) -> None:
    made = schedule_of(tmp_path, G12 + whole_days(10, 250, "LOCATION:G14"), location="G12")
    assert known_days(made) == (0, 40)


@pytest.mark.parametrize(("lines", "said"), [(["LOCATION:G 12"], "are 'G 12'"), ([], "name no location")])
def test_file_that_lacks_the_room_is_refused(tmp_path: Path, lines: list[str], said: str) -> None:
    with pytest.raises(FivespotError, match=rf"1\.ics has no event there.* {said}"):
        schedule_of(tmp_path, G12, classes(41, 80, *lines), location="G12")


def test_note_names_the_locations_if_there_are_several(tmp_path: Path) -> None:
    one_line("\n".join(schedule_of(tmp_path, G12 + G14).notes), "'G12', 'G14'", "--location")
    one_line(
        "\n".join(schedule_of(tmp_path, G12 + G14, location="g12").notes), "'G12' count", "'G14' are left"
    )
    assert [remark.code for remark in schedule_of(tmp_path, G12).remarks] == ["LastEvent"]


def test_check_compares_each_room_with_its_own_events(tmp_path: Path) -> None:
    ics = ("--ics", export(tmp_path / "all.ics", G12 + G14))
    (folder := tmp_path / "schedules").mkdir()
    for room in ("g12", "g14"):
        (folder / f"{room}.yaml").write_text(
            run("calendar", *ics, *YEAR, "--location", room, "--name", room).out
        )
    assert run("calendar", "--check", folder, *ics).status == 0
    export(tmp_path / "all.ics", G12 + G14 + classes(3, 3, "LOCATION:G14", hour=18))
    done = run("calendar", "--check", folder, *ics)
    assert done.status == 1
    one_line(done.out, "default/g12: as all.ics at g12")
    one_line(done.out, "default/g14: 1 difference")


def test_overrides_take_a_location(tmp_path: Path) -> None:
    path = export(tmp_path / "all.ics", whole_days(1, 1, "LOCATION:G12") + whole_days(5, 5, "LOCATION:G14"))
    done = run("calendar", "--ics", path, *YEAR, "--location", "G14")
    assert yaml.safe_load(done.out)["overrides"][-1] == {"dates": ["2027-01-16"], "windows": []}
    assert "2027-01-12" not in done.out


def test_names_of_room_and_file_stay_text(tmp_path: Path) -> None:
    path = export(tmp_path / "a\n---\nb: [.ics", classes(0, 40, "LOCATION:no kind x"))
    made = run("calendar", "--ics", path, *YEAR, "--name=a", "--location", "no\nkind: {x}\N{LINE SEPARATOR}#")
    (manifest,) = yaml.safe_load_all(made.out)
    assert manifest["metadata"]["annotations"][CALENDAR_LOCATION] == "no kind: {x} #"
    (tmp_path / "a.yaml").write_text(made.out)
    assert run("calendar", "--check", tmp_path / "a.yaml", "--ics", path).status == 0
