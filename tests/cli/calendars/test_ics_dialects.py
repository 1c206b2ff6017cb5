"""What Exchange and Google write against RFC 5545, and the limits of a file."""

import contextlib
import random

import pytest

from fivespot.core.errors import InvalidSpec
from tests.cli.calendars.ics_files import APPLE, BERLIN, GOOGLE, OUTLOOK, definition, read, written
from tests.support.sizes import seeds

DAYS = "DTSTART;VALUE=DATE:20260601\nRRULE:FREQ=DAILY;"
NIGHTS = "DTSTART;TZID=Europe/Berlin:20260601T230000\nDURATION:PT1H\nRRULE:FREQ=DAILY;"
FLOATING = NIGHTS.replace(";TZID=Europe/Berlin", "")


def events(folder, body, head=""):
    return read(written(folder, f"{head}BEGIN:VEVENT\nUID:1\nSUMMARY:Fête\n{body}\nEND:VEVENT\n")).events


def numbers(count):
    return ",".join(map(str, range(1, count + 1)))


def days(found):
    return [event.start.astimezone(BERLIN).day for event in found]


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "body",
    [
        # The first instant of 3 June in Paris, Chicago, Sydney and Delhi; then its last second.
        *(f"{DAYS}UNTIL=202606{at}Z" for at in ("02T220000", "03T050000", "02T140000", "02T183000")),
        *(f"{DAYS}UNTIL=202606{at}Z" for at in ("03T215959", "04T045959", "03T135959", "03T182959")),
        *(f"{DAYS}UNTIL=202606{at}" for at in ("03T235959Z", "03T235959", "03T120000Z", "03T142311Z", "03Z")),
        *(f"{NIGHTS}UNTIL=202606{at}" for at in ("03", "03T230000", "04T225959")),
        *(f"{FLOATING}UNTIL=202606{at}" for at in ("03", "03T210000Z")),
        f"{DAYS}COUNT=3;BYDAY=MO, TU, WE;",
        f"{DAYS}UNTIL=;COUNT=3;BYDAY=",
    ],
)
def test_series_ends_on_the_day_that_until_means(tmp_path, body):
    assert days(events(tmp_path, body)) == [1, 2, 3]


def test_excluded_date_leaves_the_evening_before(tmp_path):
    """20:00 in New York is midnight in UTC, and the next day in Berlin."""
    body = "DTSTART;TZID=America/New_York:20260601T200000\nDURATION:PT1H\nRRULE:FREQ=DAILY;COUNT=3"
    assert days(events(tmp_path, f"{body}\nEXDATE;VALUE=DATE:20260602")) == [2, 4]


def test_excluded_date_takes_all_occurrences_of_its_day(tmp_path):
    assert days(events(tmp_path, f"{NIGHTS}BYHOUR=9,23;COUNT=4\nEXDATE:20260602")) == [1, 3]


def test_all_day_event_until_2359_has_its_last_day(tmp_path):
    body = "DTSTART;TZID=Asia/Tokyo:20260601T000000\nDTEND;TZID=Asia/Tokyo:20260602T235900"
    wanted = events(tmp_path, "DTSTART:20260601\nDTEND:20260603")
    assert events(tmp_path, f"{body}\nX-MICROSOFT-CDO-ALLDAYEVENT:TRUE") == wanted


def test_until_of_a_series_in_utc_is_in_the_files_zone(tmp_path):
    body = "DTSTART:20260531T230000Z\nDURATION:PT1H\nRRULE:FREQ=DAILY;UNTIL=20260603"
    assert days(events(tmp_path, body, "X-WR-TIMEZONE:Europe/Berlin\n")) == [1, 2, 3]


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("series", "line"),
    [
        (DAYS, ":20260601T220000Z"),
        (DAYS, ":20260602T050000Z"),
        (DAYS, ";TZID=W. Europe Standard Time:20260602T000000"),
        (DAYS, ";TZID=Asia/Tokyo:20260602,"),
        (NIGHTS, ";VALUE=DATE:20260602"),
        (NIGHTS, ";TZID=Europe/Berlin;VALUE=DATE:20260602"),
        (NIGHTS, ":20260602T230000"),
        (NIGHTS, ";VALUE=DATE:20260602T000000"),
        (FLOATING, ":20260602T210000Z"),
    ],
)
def test_exclusion_and_change_find_their_occurrence(tmp_path, series, line):
    assert days(events(tmp_path, f"{series}COUNT=3\nEXDATE{line}")) == [1, 3]
    moved = f"END:VEVENT\nBEGIN:VEVENT\nUID:1\nRECURRENCE-ID{line}\nDTSTART:20300101"
    assert days(events(tmp_path, f"{series}COUNT=3\n{moved}")) == [1, 3]


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "body",
    [
        "DTSTART:20260601T000000\nDTEND:20260601T235959",
        "DTSTART:20260601T000001\nDTEND:20260601T235900",
        "DTSTART:20260531T220000Z\nDTEND:20260601T215959Z",
        "DTSTART;VALUE=DATE:20260601\nRRULE:\nEXDATE;VALUE=DATE:",
        "DTSTART;TZID=America/Chicago;VALUE=DATE:20260601\nDTEND;TZID=America/Chicago;VALUE=DATE:20260602",
        'DTSTART;TZID="(UTC-06:00) Nowhere":20260601',
        "DTSTART;TZID=Asia/Tokyo:20260601T000000\nDTEND;TZID=Asia/Tokyo:20260602T000000\nX-MICROSOFT-CDO-ALLDAYEVENT:TRUE",
        "DTSTART:20260601T000000Z\nDTEND:20260601T235959Z\nX-MICROSOFT-CDO-ALLDAYEVENT:TRUE",
        "DTSTART;VALUE=DATE:20260601T000000Z",
        "DTSTART:20260601T000000\nDTEND:20260602T000000\nDURATION:PT0S",
        "DTSTART;VALUE=DATE:20200601\nRRULE:FREQ=YEARLY;UNTIL=99991231T235959Z",
    ],
)
def test_every_form_of_a_whole_day_is_that_day(tmp_path, body):
    assert events(tmp_path, body) == events(tmp_path, "DTSTART;VALUE=DATE:20260601")


def test_keywords_have_no_case(tmp_path, subtests):
    start = "DTSTART:20260601T100000Z\nDURATION:PT1H"
    moved = f"{start}\nRRULE:FREQ=DAILY;COUNT=3\nEND:VEVENT\nBEGIN:VEVENT\nUID:1\nDURATION:PT1H"
    for head, body in (
        ("CALSCALE:GREGORIAN\n", start),
        ("", f"{start}\nRRULE:FREQ=WEEKLY;BYDAY=MO,TU;WKST=SU;UNTIL=20260616T100000Z;BYMONTH="),
        ("", f"{start}\nRRULE:FREQ=DAILY;COUNT=3\nEXDATE;VALUE=DATE:20260602T000000"),
        ("", f"{start}\nRDATE;VALUE=PERIOD:20260602T100000Z/PT3H"),
        ("", f"{start}\nSTATUS:CANCELLED"),
        ("", f"{start}\nX-MICROSOFT-CDO-ALLDAYEVENT:TRUE"),
        ("", "DTSTART;VALUE=DATE:20240601\nDURATION:P800D"),
        ("", f"{moved}\nRECURRENCE-ID;RANGE=THISANDFUTURE:20260602T100000Z\nDTSTART:20260602T120000Z"),
    ):
        with subtests.test(head + body):
            assert events(tmp_path, body.lower(), head.lower()) == events(tmp_path, body, head)


def test_name_of_a_zone_keeps_its_case(tmp_path):
    name = "Ours;value=x"
    (event,) = events(tmp_path, f'DTSTART;TZID="{name}":20260701T120000\nDURATION:PT1H', definition(name))
    assert event.start.hour == 8


@pytest.mark.parametrize("encoding", ["cp1252", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"])
def test_file_is_read_in_its_encoding(tmp_path, encoding):
    wanted, path = events(tmp_path, "DTSTART;VALUE=DATE:2026\n 0601"), tmp_path / "calendar.ics"
    path.write_bytes(path.read_bytes().decode().encode(encoding))
    assert read(path).events == wanted


@pytest.mark.parametrize(
    "body",
    [
        "DTSTART:20190230T100000Z\nDTEND:never",
        "DTSTART:20190401T100000Z\nDURATION:-PT1H",
        "DTSTART;TZID=Nowhere:20190401T100000\nRRULE:FREQ=WEEKLY;COUNT=10",
        "DTSTART:20190401T100000Z\nRRULE:FREQ=SECONDLY;UNTIL=20200101\nEXRULE:FREQ=DAILY",
        "DTSTART:20300401T100000Z\nRRULE:garbage",
        "RECURRENCE-ID;TZID=Nowhere:20190401T100000\nDTSTART:20190401T100000Z",
        "DTSTART:20260601\nEND:VEVENT\nBEGIN:VEVENT\nUID:1\nSEQUENCE:1\nDTSTART:20300601",
    ],
)
def test_event_of_other_years_blocks_nothing(tmp_path, body):
    assert events(tmp_path, body) == ()


@pytest.mark.parametrize(
    "body",
    ["DURATION:P800D", "RRULE:FREQ=YEARLY;COUNT=3", "RRULE:FREQ=DAILY;BYMONTH=6;COUNT=61", "RDATE:20260601"],
)
def test_old_event_that_reaches_the_years_counts(tmp_path, body):
    assert len(events(tmp_path, f"DTSTART:20240601\n{body}")) == 1


@pytest.mark.quick(0)
def test_truncated_file_is_refused(tmp_path):
    path = written(tmp_path, GOOGLE)
    whole = path.read_bytes()
    for length in range(17, len(whole) - 2, 11):
        for body in (whole[:length], whole + whole[:length], whole[:length] + b"\n" + whole):
            path.write_bytes(body)
            with pytest.raises(InvalidSpec, match="truncated"):
                read(path)


def export(month, summary="Übung", line_break="\r\n"):
    """Return a calendar with one event, and without a line break at its end."""
    event = f"UID:{month}\nSUMMARY:{summary}\nDTSTART:2026{month:02}02T080000Z\nDURATION:PT1H"
    return f"BEGIN:VCALENDAR\nBEGIN:VEVENT\n{event}\nEND:VEVENT\nEND:VCALENDAR".replace("\n", line_break)


def test_joined_exports_are_all_read(tmp_path, subtests):
    path = tmp_path / "joined.ics"
    for case, parts in {
        "plain": [export(month).encode() for month in (1, 2, 3)],
        "marks": [export(month).encode("utf-8-sig") for month in (1, 2, 3)],
        "UTF-16": [export(month).encode("utf-16") for month in (1, 2, 3)],
        "LF": [export(month, line_break="\n").encode() for month in (1, 2, 3)],
        "CR": [export(month, line_break="\r").encode() for month in (1, 2, 3)],
        "lower case": [export(month).replace("VCALENDAR", "vcalendar").encode() for month in (1, 2, 3)],
        "padding": [f"{export(month)} \x1a".encode() for month in (1, 2, 3)],
        "mark after cp1252": [export(1).encode("cp1252"), *(export(it).encode("utf-8-sig") for it in (2, 3))],
        "mark after a line of cp1252": [
            f"{export(1)}\r\n".encode("cp1252"),
            *(export(month).encode("utf-8-sig") for month in (2, 3)),
        ],
    }.items():
        with subtests.test(case):
            path.write_bytes(b"".join(parts))
            assert [event.start.month for event in read(path).events] == [1, 2, 3]


@pytest.mark.parametrize("fold", ["", "\n "], ids=["in a line", "after a fold"])
def test_joint_of_exports_in_a_text_stays_text(tmp_path, fold):
    joint = "END:VCALENDARBEGIN:VCALENDAR"
    path = tmp_path / "one.ics"
    path.write_bytes(export(1, summary=f"a{fold}{joint}\nDESCRIPTION:{fold}{joint}").encode())
    assert [event.name for event in read(path).events] == [f"a{joint}"]


def test_joined_exports_with_a_cut_one_are_refused(tmp_path):
    path = tmp_path / "joined.ics"
    first, second = export(1), export(2)
    for lost in range(1, len(first) - first.index("\n")):
        for text in (first[:-lost] + second, first + second[:-lost]):
            path.write_bytes(text.encode())
            with pytest.raises(InvalidSpec, match="truncated"):
                read(path)


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("rule", "words"),
    [
        ("FREQ=SECONDLY", "more than 50,000 occurrences"),
        ("FREQ=HOURLY\nDURATION:P100D", "more than 50,000 occurrences"),
        ("FREQ=DAILY;INTERVAL=0", "INTERVAL of at least 1"),
        ("FREQ=MINUTELY;BYSETPOS=2", "BYSETPOS is not supported"),
        ("FREQ=MINUTELY;BYHOUR=9;BYMINUTE=0", "BYMINUTE is not supported"),
        ("FREQ=MONTHLY;BYMONTH=2;BYMONTHDAY=30", "no day that exists"),
        ("FREQ=DAILY;INTERVAL=100001", "at most 100,000"),
        ("FREQ=DAILY;BYSECOND=0,1", "BYSECOND has 2 values, and may have 1"),
        pytest.param(
            f"FREQ=DAILY;BYHOUR=1;BYSETPOS={numbers(11)}", "11 values, and may have 10", id="places"
        ),
        pytest.param(f"FREQ=DAILY;BYYEARDAY={numbers(367)}", "367 values, and may have 366", id="days"),
    ],
)
def test_rule_without_an_end_of_work_is_refused(tmp_path, rule, words):
    with pytest.raises(InvalidSpec, match=f"Fête: RRULE .*{words}"):
        events(tmp_path, f"DTSTART:20260101T080000Z\nRRULE:{rule}")


def test_rules_within_the_limits_are_read(tmp_path, subtests):
    for rule, count in {
        f"FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS={numbers(10)}": 120,
        f"FREQ=YEARLY;BYYEARDAY={numbers(366)};BYSECOND=0": 365,
        "FREQ=MINUTELY;INTERVAL=20;BYHOUR=8,9;UNTIL=20260102": 12,
        "FREQ=SECONDLY;INTERVAL=86400;COUNT=3": 3,
    }.items():
        with subtests.test(rule[:40]):
            assert len(events(tmp_path, f"DTSTART:20260101T080000Z\nDURATION:PT1M\nRRULE:{rule}")) == count


@pytest.mark.parametrize(
    ("start", "rule"),
    [("20240101", "BYMONTH=1;BYHOUR=0"), ("20260228", "BYMONTH=2;BYHOUR=0;COUNT=30")],
    ids=["since the start", "after the end"],
)
def test_skipped_occurrences_count_towards_the_limit(tmp_path, start, rule):
    series = f"DTSTART:{start}T000000Z\nDURATION:PT1M\nRRULE:FREQ=MINUTELY;INTERVAL=2;{rule}"
    with pytest.raises(InvalidSpec, match="more than 200,000 occurrences"):
        events(tmp_path, series)
    assert events(tmp_path, series.replace("MINUTELY;INTERVAL=2", "HOURLY"))


def test_damaged_file_gives_events_or_our_error(tmp_path):
    for seed in seeds(5, 40):
        chance = random.Random(seed)
        text = chance.choice([OUTLOOK, GOOGLE, APPLE])
        for _ in range(2):
            at, other, length = (
                chance.randrange(len(text)),
                chance.randrange(len(text)),
                chance.choice([1, 2, 30]),
            )
            text = text[:at] + text[other : other + length] + text[at + chance.choice([0, length]) :]
        with contextlib.suppress(InvalidSpec):
            read(written(tmp_path, text))
