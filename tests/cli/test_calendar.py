"""`5spot calendar` prints a schedule, and compares one with its source."""

from datetime import date, timedelta
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result

from fivespot.cli.main import cli
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.sources import read_sessions
from fivespot.core.api.admission import problems_of_document

OPEN = ("--during", "open")


def run(*arguments: str) -> Result:
    return CliRunner().invoke(cli, ["calendar", *arguments])


def made(tmp_path: Path, *arguments: str) -> Path:
    done = run(*arguments)
    assert done.exit_code == 0, done.output
    path = tmp_path / "calendar.yaml"
    path.write_text(done.stdout)
    return path


@pytest.mark.quick(0)
def test_calendar_prints_a_valid_manifest_with_its_source(tmp_path: Path) -> None:
    text = made(
        tmp_path, "XNYS", *OPEN, "--years", "2026-2027", "--name", "nyse", "-n", "floor-2"
    ).read_text()
    document = yaml.safe_load(text)
    assert problems_of_document(document) == ()
    assert (document["metadata"]["name"], document["metadata"]["namespace"]) == ("nyse", "floor-2")
    annotations = document["metadata"]["annotations"]
    assert annotations["5spot.finos.org/calendar"] == "XNYS"
    assert annotations["5spot.finos.org/calendar-source"].startswith("exchange_calendars 4.")
    assert annotations["5spot.finos.org/calendar-days"] == "2026-01-01/2027-12-31"
    assert text.startswith("---\n# XNYS, 2026-01-01 to 2027-12-31: 502 sessions, by exchange_calendars 4.")
    # Some YAML readers convert unquoted dates.
    assert 'start: "09:30"' in text
    assert '- "2026-12-25"' in text


@pytest.mark.quick(0)
def test_same_input_gives_the_same_bytes() -> None:
    assert run("CMES", *OPEN, "--years", "2026").stdout == run("CMES", *OPEN, "--years", "2026").stdout


@pytest.mark.quick(0)
@pytest.mark.parametrize(("exchange", "name"), [("24/7", "24-7"), ("us_futures", "us-futures")])
def test_exchange_name_becomes_a_valid_object_name(exchange: str, name: str) -> None:
    assert yaml.safe_load(run(exchange, *OPEN, "--years", "2026").stdout)["metadata"]["name"] == name


@pytest.mark.quick(0)
def test_check_accepts_an_unchanged_schedule(tmp_path: Path) -> None:
    path = made(tmp_path, "XLON", *OPEN, "--years", "2026")
    done = run("--check", str(path))
    assert done.exit_code == 0
    assert done.stdout.startswith("CapitalMarketsSchedule default/xlon: as XLON by exchange_calendars 4.")


@pytest.mark.quick(0)
def test_check_lists_each_difference(tmp_path: Path) -> None:
    path = made(tmp_path, "XLON", *OPEN, "--years", "2026")
    path.write_text(path.read_text().replace('"2026-12-28"', '"2026-12-29"'))
    done = run("--check", str(path))
    assert done.exit_code == 1
    assert done.stdout.splitlines()[1:] == [
        "  2026-12-28T08:00Z/2026-12-28T16:30Z is open, and should not be",
        "  2026-12-29T08:00Z/2026-12-29T16:30Z is closed, and should not be",
    ]


def test_check_shortens_a_long_list_of_differences(tmp_path: Path) -> None:
    path = made(tmp_path, "XLON", *OPEN, "--years", "2026")
    path.write_text(path.read_text().replace('"08:00"', '"08:30"'))
    done = run("--check", str(path))
    assert len(done.stdout.splitlines()) == 22
    assert done.stdout.splitlines()[-1].startswith("  and 23")


@pytest.mark.quick(0)
def test_check_refuses_a_schedule_without_its_source(tmp_path: Path) -> None:
    path = made(tmp_path, "XLON", *OPEN, "--years", "2026")
    path.write_text(path.read_text().replace("5spot.finos.org/calendar: XLON", "example.com/x: z"))
    done = run("--check", str(path))
    assert done.exit_code == 1
    assert "has the annotation 5spot.finos.org/calendar" in done.output


def test_check_names_an_edited_range_of_days(tmp_path: Path) -> None:
    path = made(tmp_path, "XLON", *OPEN, "--years", "2026")
    path.write_text(path.read_text().replace("2026-01-01/2026-12-31", "all"))
    done = CliRunner().invoke(cli, ["calendar", "--check", str(path)])
    assert "calendar-days" in str(done.exception)


@pytest.mark.parametrize(
    ("arguments", "status", "words"),
    [
        ((), 2, "EXCHANGE is missing"),
        (("XNYS",), 2, "--years is missing"),
        (("XNYS", "--years", "2026"), 2, "--during is missing"),
        (("XNYS", "--years", "2026", *OPEN, "--location", "G12"), 2, "--location needs --ics"),
        (("XNYS", "--years", "26"), 2, "is not a range of years"),
        (("XNYS", "--years", "2027-2026"), 2, "ends before it begins"),
    ],
)
def test_invalid_arguments_are_refused(arguments: tuple[str, ...], status: int, words: str) -> None:
    done = run(*arguments)
    assert done.exit_code == status
    assert words in done.output


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "arguments",
    [
        ("XNYS", "--years", "2026", "--check", "here"),
        ("XNYS", "--years", "9999"),
    ],
)
def test_options_that_exclude_each_other_are_refused(tmp_path: Path, arguments: tuple[str, ...]) -> None:
    path = made(tmp_path, "XLON", *OPEN, "--years", "2026")
    done = run(*(str(path) if argument == "here" else argument for argument in arguments))
    assert done.exit_code == 2, done.output


def test_check_refuses_other_kinds(tmp_path: Path) -> None:
    path = made(tmp_path, "XLON", *OPEN, "--years", "2026")
    text = path.read_text()
    head, _, _ = text.partition("spec:")
    path.write_text(head.replace("CapitalMarketsSchedule", "ManualSpotSchedule") + "spec:\n  active: true\n")
    assert "has the annotation" in run("--check", str(path)).output


@pytest.mark.quick(0)
def test_margins_at_new_year_follow_the_real_sessions() -> None:
    # Xetra is closed on 31 December, so no margin reaches into 1 January.
    year, margins = (date(2027, 1, 1), date(2027, 12, 31)), Margins(after=timedelta(hours=8))
    _, calendar = read_sessions("XETR", year, "closed", margins)
    assert calendar.open_intervals()[0][0] == calendar.covered_interval()[0]
