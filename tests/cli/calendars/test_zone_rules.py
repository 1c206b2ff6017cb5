"""Zone rules come from the package tzdata, unless a calendar gives summer time to a fixed zone's name."""

import zoneinfo
from datetime import timedelta
from importlib.resources import files

import icalendar
import pytest
from icalendar.timezone import tzp

from fivespot.core.errors import InvalidSpec
from tests.cli.calendars.ics_files import definition, event, noon_in, read, written
from tests.cli.running import process, run

NEXT_CALENDAR = "END:VCALENDAR\nBEGIN:VCALENDAR\n"


def starts(tmp_path, body):
    return [f"{each.start:%m-%d %H}" for each in read(written(tmp_path, body)).events]


@pytest.fixture
def wrong_system_zones(tmp_path):
    """A folder of the system's zones, in which New York has the rules of Tokyo."""
    file = tmp_path / "zones/America/New_York"
    file.parent.mkdir(parents=True)
    file.write_bytes((files("tzdata") / "zoneinfo/Asia/Tokyo").read_bytes())
    return tmp_path / "zones"


@pytest.mark.parametrize(
    "body",
    [
        noon_in("America/New_York"),
        noon_in("Eastern Standard Time"),
        noon_in("posix/America/New_York"),
        noon_in("/vendor/1/America/New_York"),
        "X-WR-TIMEZONE:America/New_York\n"
        + event("DTSTART:20251201T170000Z", "RRULE:FREQ=MONTHLY;INTERVAL=7;COUNT=2"),
    ],
    ids=["IANA", "Windows", "posix", "path", "X-WR-TIMEZONE"],
)
def test_file_ignores_the_zones_of_the_system(tmp_path, wrong_system_zones, body):
    zoneinfo.reset_tzpath([wrong_system_zones])
    zoneinfo.ZoneInfo.clear_cache(only_keys=["America/New_York"])
    try:
        assert starts(tmp_path, body) == ["07-01 16"]
    finally:
        zoneinfo.reset_tzpath()
        zoneinfo.ZoneInfo.clear_cache(only_keys=["America/New_York"])


@pytest.mark.quick(0)
def test_exchange_ignores_the_zones_of_the_system(wrong_system_zones):
    command = ("calendar", "XNYS", "--during=open", "--years", "2026")
    done = process(*command, env={"PYTHONTZPATH": str(wrong_system_zones)})
    assert "09:30" in done.out
    assert done.out == run(*command).out


def test_importing_program_keeps_its_zones(tmp_path):
    icalendar.Calendar.from_ical(written(tmp_path, definition("Theirs")).read_bytes())
    try:
        assert starts(tmp_path, definition("Ours") + noon_in("Ours")) == ["07-01 08"]
        with pytest.raises(InvalidSpec, match="'Theirs', which is not known"):
            starts(tmp_path, noon_in("Theirs"))
        assert (tzp.timezone("Theirs") is not None, tzp.timezone("Ours")) == (True, None)
        assert tzp.timezone("Asia/Tokyo") is zoneinfo.ZoneInfo("Asia/Tokyo")
    finally:
        tzp.use_default()


@pytest.mark.parametrize("name", ["GMT", "EST", "MST", "HST", "UTC", "Etc/GMT+5", "/GMT"])
def test_fixed_name_with_summer_time_has_its_own_rules(tmp_path, name):
    assert starts(tmp_path, definition(name) + noon_in(name)) == ["07-01 08"]
    assert starts(tmp_path, noon_in(name) + definition(name)) == ["07-01 08"]


@pytest.mark.parametrize(
    ("name", "summer", "hour"),
    [("CET", "+0400", 10), ("America/Edmonton", "+0400", 18), ("Japan", "+0400", 3), ("GMT", "+0300", 12)],
)
def test_other_definitions_yield_to_the_package(tmp_path, name, summer, hour):
    assert starts(tmp_path, definition(name, summer=summer) + noon_in(name)) == [f"07-01 {hour:02}"]


def test_own_rules_count_for_each_time_of_a_series(tmp_path):
    series = event(
        "DTSTART;TZID=GMT:20260301T120000",
        "RRULE:FREQ=MONTHLY;COUNT=4",
        "EXDATE;TZID=GMT:20260501T120000",
        "RDATE;VALUE=PERIOD;TZID=GMT:20260701T120000/20260701T130000",
    )
    moved = event("RECURRENCE-ID;TZID=GMT:20260601T120000", "DTSTART:20260602T120000Z")
    body = definition("GMT") + series + moved
    assert starts(tmp_path, body) == ["03-01 09", "04-01 08", "06-02 12", "07-01 08"]
    assert {it.end - it.start for it in read(written(tmp_path, body)).events} == {timedelta(hours=1)}


def test_own_rules_count_for_the_zone_of_the_calendar(tmp_path):
    body = "X-WR-TIMEZONE:GMT\n" + definition("GMT") + event("DTSTART:20260701T120000")
    assert starts(tmp_path, body) == ["07-01 08"]


@pytest.mark.parametrize("name", ["GMT", "Campus"])
def test_zone_of_the_calendar_moves_no_time_of_a_defined_zone(tmp_path, name):
    assert starts(tmp_path, "X-WR-TIMEZONE:Asia/Tokyo\n" + definition(name) + noon_in(name)) == ["07-01 08"]


@pytest.mark.parametrize("name", ["Atlantic/Reykjavik", "Africa/Accra", "GMT"])
def test_zone_of_the_calendar_moves_no_series_at_offset_0(tmp_path, name):
    series = event(f"DTSTART;TZID={name}:20260301T120000", "RRULE:FREQ=MONTHLY;COUNT=2")
    assert starts(tmp_path, "X-WR-TIMEZONE:Europe/London\n" + series) == ["03-01 12", "04-01 12"]


def test_series_in_gmt_keeps_its_own_summer_time(tmp_path):
    series = event("DTSTART;TZID=GMT:20260301T120000", "RRULE:FREQ=MONTHLY;COUNT=2")
    body = "X-WR-TIMEZONE:Asia/Tokyo\n" + definition("GMT", "+0000", "+0100") + series
    assert starts(tmp_path, body) == ["03-01 12", "04-01 11"]


@pytest.mark.parametrize("name", ["Campus", "GMT", "GMT Standard Time"])
@pytest.mark.parametrize("line", ["DTSTART", "RDATE", "EXDATE"])
def test_definition_with_a_zoned_time_is_refused(tmp_path, name, line):
    start = "DTSTART:20100328T010000\n"
    zoned = f"{line};TZID=Europe/London:20100328T010000\n"
    body = definition(name).replace(start, zoned if line == "DTSTART" else start + zoned) + noon_in(name)
    with pytest.raises(InvalidSpec, match=f"the VTIMEZONE '{name}' has a time with a TZID; remove"):
        starts(tmp_path, body)
    assert starts(tmp_path, body.replace(";TZID=Europe/London", "")) == ["07-01 08"]


def test_days_in_a_redefined_zone_ask_for_timezone(tmp_path):
    day = "BEGIN:VEVENT\nDTSTART;VALUE=DATE:20260701\nEND:VEVENT\n"
    command = ("calendar", "--ics", written(tmp_path, "X-WR-TIMEZONE:GMT\n" + definition("GMT") + day))
    assert "names no single known time zone" in run(*command).err
    assert "--timezone" not in run(*command, "--timezone", "Europe/London", "--years", "2026").err


def test_own_rules_count_only_in_their_calendar(tmp_path):
    definitions = (definition("GMT"), definition("GMT", "+0000", "+0100"), "")
    body = NEXT_CALENDAR.join(each + noon_in("GMT") for each in definitions)
    assert starts(tmp_path, body) == ["07-01 08", "07-01 11", "07-01 12"]


@pytest.mark.parametrize(
    ("rest", "refusal"),
    [
        (definition("GMT", summer="+0500") + noon_in("GMT"), "two different time zones"),
        (event("DTSTART;TZID=GMT:noon"), "DTSTART cannot be read"),
    ],
    ids=["two definitions", "broken time"],
)
def test_unclear_file_with_own_rules_is_refused(tmp_path, rest, refusal):
    with pytest.raises(InvalidSpec, match=refusal):
        starts(tmp_path, definition("GMT") + rest)
