"""`5spot calendar --ics` converts the events of a file, and compares a schedule with them."""

import hashlib
import re
from pathlib import Path

import pytest
import yaml

from fivespot import ics_schedule
from fivespot.core.api.admission import problems_of_document
from fivespot.core.errors import FivespotError
from tests.cli import running
from tests.cli.calendar_runs import FREEZE, ZONE, defined, other_remarks
from tests.cli.running import Ended
from tests.support import builders

LUNCH = """\
BEGIN:VEVENT
UID:4
SUMMARY:lunch
DTSTART;TZID=Europe/Berlin:20260601T120000
DTEND;TZID=Europe/Berlin:20260601T130000
END:VEVENT
END:VCALENDAR
"""


@pytest.fixture
def freeze(tmp_path: Path) -> Path:
    path = tmp_path / "freeze.ics"
    path.write_text(FREEZE)
    return path


def run(*arguments: str | Path) -> Ended:
    return running.run("calendar", *arguments)


def printed(*arguments: str | Path) -> str:
    done = run(*arguments)
    assert done.status == 0, done.err
    return done.out


def schedule(freeze: Path, *arguments: str) -> Path:
    """Write a schedule of the events to a file."""
    path = freeze.with_suffix(".yaml")
    path.write_text(printed("--ics", freeze, "--years", "2026", *ZONE, "--name", "freeze", *arguments))
    return path


def with_lunch(freeze: Path) -> None:
    freeze.write_text(FREEZE.replace("END:VCALENDAR\n", LUNCH))


def test_ics_file_gives_overrides_for_an_existing_schedule(freeze: Path) -> None:
    text = printed("--ics", freeze, "--years", "2026", *ZONE)
    head, overrides = text[: text.index("overrides")], text[text.index("overrides") :]
    digest = hashlib.sha256(freeze.read_bytes()).hexdigest()
    assert head.startswith("# freeze.ics, 2026-01-01 to 2026-12-31, by the clock of Europe/Berlin; ")
    assert f"sha256:{digest}, read by icalendar " in head
    assert "# Cancelled, and left out: not at all." in head
    assert overrides.splitlines() == [
        "overrides:",
        "- dates:",
        '  - "2026-03-16"',
        '  - "2026-03-23"',
        '  - "2026-03-30"',
        "  name: Wartung",
        '  close: "18:00"',
        "- dates:",
        '  - "2026-12-20"',
        "  name: until midnight",
        '  close: "24:00"',
        "- dates:",
        '  - "2026-12-21/2026-12-31"',
        "  name: Year end freeze",
        "  windows: []",
    ]


@pytest.mark.quick(0)
@pytest.mark.parametrize("during", ["closed", "open"])
def test_ics_file_gives_a_valid_schedule(freeze: Path, during: str) -> None:
    with_lunch(freeze)
    document = yaml.safe_load(schedule(freeze, "--during", during, "-n", "floor-2").read_text())
    assert problems_of_document(document) == ()
    metadata = document["metadata"]
    assert (metadata["name"], metadata["namespace"]) == ("freeze", "floor-2")
    assert metadata["annotations"]["5spot.finos.org/calendar"] == "freeze.ics"
    assert metadata["annotations"]["5spot.finos.org/calendar-days"] == "2026-01-01/2026-12-31"
    assert metadata["annotations"]["5spot.finos.org/calendar-during"] == during
    assert re.match(
        "sha256:[0-9a-f]{64}, read by", metadata["annotations"]["5spot.finos.org/calendar-source"]
    )


@pytest.mark.quick(0)
@pytest.mark.parametrize("during", ["closed", "open"])
def test_check_accepts_an_unchanged_schedule_of_events(freeze: Path, during: str) -> None:
    path = schedule(freeze, "--during", during)
    told = printed("--check", path, "--ics", freeze)
    assert told.startswith("TimeBasedSpotSchedule default/freeze: as freeze.ics (sha256:")


def test_check_warns_about_a_calendar_that_has_ended(freeze: Path) -> None:
    freeze.write_text(FREEZE.replace("2026", "2020").replace("2027", "2021"))
    path = freeze.with_name("old.yaml")
    path.write_text(printed("--ics", freeze, "--years", "2020", "--name", "old", *ZONE))
    done = run("--check", path, "--ics", freeze)
    assert (done.status, "ended on 2020-12-31" in done.remark("CalendarEnds").text) == (0, True)


def test_check_lists_differences_from_the_ics_file(freeze: Path) -> None:
    path = schedule(freeze)
    with_lunch(freeze)
    done = run("--check", path, "--ics", freeze)
    assert done.status == 1
    assert done.out.splitlines()[1:] == ["  2026-06-01T10:00Z/2026-06-01T11:00Z is open, and should not be"]


@pytest.mark.parametrize("fields", ["validFrom|otherDaysUnknown", "validFrom|validThrough|otherDaysUnknown"])
def test_check_compares_a_schedule_without_known_days(freeze: Path, fields: str) -> None:
    path = schedule(freeze)
    assert "UnknownDaysLent" not in run("--check", path, "--ics", freeze).codes()
    path.write_text(re.sub(f"  ({fields}): .*\n", "", path.read_text()))
    done = run("--check", path, "--ics", freeze)
    assert (done.status, "otherDaysUnknown" in done.remark("UnknownDaysLent").text) == (0, True)


def test_check_of_an_event_schedule_needs_its_file(freeze: Path) -> None:
    path = schedule(freeze)
    done = run("--check", path)
    assert done.status == 2
    assert "made from freeze.ics; name each file with --ics" in done.err
    other = freeze.with_name("other.ics")
    other.write_text(FREEZE)
    done = run("--check", path, "--ics", other)
    assert done.status == 1
    assert "was made from other.ics; they were made from freeze.ics" in done.err


@pytest.mark.quick(0)
def test_check_compares_each_schedule_with_its_own_source(freeze: Path) -> None:
    path = schedule(freeze)
    path.write_text(f"{path.read_text()}---\n{printed('XNYS', '--years=2026', '--during=open')}")
    done = run("--check", path)
    assert (done.status, done.out.count("\n")) == (0, 1)
    assert "CapitalMarketsSchedule default/xnys: as XNYS" in done.out
    running.one_line(done.remark("OtherCalendarNotCompared").message, "freeze.ics", "--ics")
    done = run("--check", path, "--ics", freeze)
    assert (done.status, done.out.count("\n")) == (0, 1)
    assert "XNYS" in done.remark("OtherCalendarNotCompared").text


def test_check_names_an_edited_annotation(freeze: Path) -> None:
    path = schedule(freeze)
    text = path.read_text()
    path.write_text(text.replace("calendar-during: closed", "calendar-during: maybe"))
    done = run("--check", path, "--ics", freeze)
    assert (done.status, "calendar-during" in done.err) == (1, True)


@pytest.mark.quick(0)
@pytest.mark.parametrize("days", ["2026-12-31/2026-01-01", "0001-01-01/9999-12-31", "2026", "all/of them"])
def test_check_names_an_edited_range_of_days(freeze: Path, days: str) -> None:
    path = schedule(freeze)
    path.write_text(path.read_text().replace("2026-01-01/2026-12-31", days))
    done = run("--check", path, "--ics", freeze)
    assert (done.status, "calendar-days" in done.err, "the first and the last day" in done.err) == (
        1,
        True,
        True,
    )


@pytest.mark.quick(0)
def test_check_reads_a_manifest_from_standard_input(freeze: Path) -> None:
    done = running.process("calendar", "--check", "-", "--ics", freeze, stdin=schedule(freeze).read_text())
    assert (done.status, done.out.startswith("TimeBasedSpotSchedule default/freeze: as")) == (0, True)


def test_file_without_events_in_the_years_is_an_error(freeze: Path) -> None:
    done = run("--ics", freeze, "--years", "2030", *ZONE)
    assert done.status == 1
    assert "has no event between" in done.err


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("XNYS", "--ics", "FILE", "--years", "2026"), "--ics and EXCHANGE exclude each other"),
        (("--ics", "FILE", "--years", "2026", "-n", "floor-2"), "--namespace needs --name"),
        (
            ("--ics", "FILE", "--years", "2026", "--name", "Year_End"),
            "'Year_End' is not a valid name of an object",
        ),
        (("XNYS", "--years", "2026", "-n", "Floor_2"), "'Floor_2' is not a valid name of a namespace"),
        (("--check", "FILE", "--during", "open"), "remove all other arguments except --ics"),
        (("XNYS", "--years", "2026", "--before", "25h"), "at most 24h"),
        (("XNYS", "--years", "2026", "--timezone", "UTC"), "needs --ics"),
    ],
)
def test_invalid_arguments_are_refused(freeze: Path, arguments: tuple[str, ...], words: str) -> None:
    done = run(*(freeze if argument == "FILE" else argument for argument in arguments))
    assert done.status == 2, done.err
    assert words in done.err


ALL_DAY = "DTSTART;VALUE=DATE:20260317\nDTEND;VALUE=DATE:20260318"
FLOATING = "DTSTART:20260317T000000\nDTEND:20260318T000000"
PACIFIC = "America/Los_Angeles"


def of_file(path: Path, head: str, times: str, *arguments: str) -> Ended:
    path.write_text(f"BEGIN:VCALENDAR\n{head}\nBEGIN:VEVENT\nUID:1\n{times}\nEND:VEVENT\nEND:VCALENDAR\n")
    return run("--ics", path, "--years", "2026", "--name", "freeze", *arguments)


@pytest.mark.parametrize("times", [ALL_DAY, FLOATING], ids=["all day", "floating"])
@pytest.mark.parametrize(
    ("head", "zone"),
    [
        (f"X-WR-TIMEZONE:{PACIFIC}\n{defined('Europe/Berlin')}", PACIFIC),
        ("X-WR-TIMEZONE;VALUE=TEXT:Pacific Standard Time", PACIFIC),
        (defined(PACIFIC), PACIFIC),
        (defined("Pacific Standard Time"), PACIFIC),
        (defined(f"/mozilla.org/20050126_1/{PACIFIC}"), PACIFIC),
        (defined(f"Ours\nX-LIC-LOCATION:{PACIFIC}"), PACIFIC),
        (defined("Customized Time Zone"), None),
        (f"{defined(PACIFIC)}\n{defined('Europe/Berlin')}", None),
        ("", None),
    ],
    ids=range(9),
)
def test_days_are_in_the_zone_of_the_file(freeze: Path, head: str, times: str, zone: str | None) -> None:
    done = of_file(freeze, head, times)
    if zone is None:
        assert (done.status, done.out, "--timezone is missing" in done.err) == (2, "", True)
        with pytest.raises(FivespotError, match="--timezone is missing"):
            ics_schedule(freeze, name="freeze", years=2026)
        done = of_file(freeze, head, times, *ZONE)
    spec = yaml.safe_load(done.out)["spec"]
    assert (spec["timezone"], spec["overrides"]) == (
        zone or ZONE[1],
        [{"dates": ["2026-03-17"], "windows": []}],
    )
    assert not other_remarks(done)


@pytest.mark.parametrize(("zone", "warns"), [("Europe/Berlin", True), ("US/Pacific", False)])
def test_chosen_zone_wins_over_that_of_the_file(freeze: Path, zone: str, warns: bool) -> None:
    done = of_file(freeze, f"X-WR-TIMEZONE:{PACIFIC}", ALL_DAY, "--timezone", zone)
    assert yaml.safe_load(done.out)["spec"]["timezone"] == zone
    assert other_remarks(done) == (["ZoneDiffersFromFile"] if warns else [])


def test_file_of_instants_stays_in_utc_without_a_warning(freeze: Path) -> None:
    done = of_file(freeze, f"X-WR-TIMEZONE:{PACIFIC}", "DTSTART:20260317T100000Z\nDURATION:PT1H")
    assert (yaml.safe_load(done.out)["spec"]["timezone"], other_remarks(done)) == ("UTC", [])


def test_advised_check_shows_the_morning_after_an_override(freeze: Path) -> None:
    done = run("--ics", freeze, "--years", "2026", *ZONE, "--during", "open")
    nights = {"timezone": ZONE[1], "windows": [{"days": ["mon-sun"], "start": "18:30", "end": "07:30"}]}
    path = running.written(freeze.parent, builders.time_based() | {"spec": nights | yaml.safe_load(done.out)})
    (command,) = re.findall("`5spot (.+?)`", done.remark("OverridesChangeNextMorning").remedy)
    checked = running.run(*({"FILE": path, "DATE": "2026-12-31"}.get(word, word) for word in command.split()))
    assert re.search(r"2027-01-01 00:00:00 \S+ +Inactive +18h30m", checked.out)


def test_overrides_have_the_zone_of_the_file_or_need_one(freeze: Path) -> None:
    evening = "DTSTART:20260318T010000Z\nDURATION:PT6H"
    of_file(freeze, f"X-WR-TIMEZONE:{PACIFIC}", evening)
    done = run("--ics", freeze, "--years", "2026")
    assert yaml.safe_load(done.out) == {"overrides": [{"dates": ["2026-03-17"], "close": "18:00"}]}
    of_file(freeze, "", evening)
    refused = run("--ics", freeze, "--years", "2026")
    assert (refused.status, refused.out, "--timezone is missing" in refused.err) == (2, "", True)
    assert run("--ics", freeze, "--years", "2026", "--timezone", PACIFIC).status == 0
