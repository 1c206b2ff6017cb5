"""A fault refuses a file only if it is in a part that is read."""

import re
from datetime import UTC

import attrs
import pytest

from fivespot.core.errors import InvalidSpec
from tests.cli.calendars.ics_files import definition, event, noon_in, read, written

NOON = "DTSTART:20260701T120000Z"
START = "DTSTART:20100328T010000"
RULE = "RRULE:FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU"
OFFSET = "TZOFFSETFROM:+0300"
BACKWARDS = "20260102T000000Z/20260101T000000Z"
CAMPUS = definition("Campus") + noon_in("Campus")
GMT = definition("GMT") + noon_in("GMT")
BERLIN = definition("Europe/Berlin") + noon_in("Europe/Berlin")
TOKYO = "Tokyo Standard Time"
UNUSED = definition(TOKYO) + event(NOON)
WITHOUT_SUMMER = definition("UTC", summer="+0300") + noon_in("UTC")


def part(name, *lines):
    return "\n".join((f"BEGIN:{name}", *lines, f"END:{name}"))


def outcome(folder, body):
    selection = read(written(folder, body))
    return attrs.evolve(selection, files=tuple(attrs.evolve(file, digest="") for file in selection.files))


@pytest.mark.quick(0)
def test_fault_in_an_unread_part_changes_nothing(tmp_path, subtests):
    for body, valid, faulty in (
        (BERLIN, OFFSET, "TZOFFSETFROM:+5328"),
        (BERLIN, RULE, "RRULE:FREQ=SECONDLY"),
        (BERLIN, START, "no line"),
        (UNUSED, OFFSET, "TZOFFSETFROM:+5328"),
        (UNUSED, RULE, "RRULE:FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=30"),
        (WITHOUT_SUMMER, START, "DTSTART:never"),
        (GMT.replace("DAYLIGHT", "STANDARD"), OFFSET, "TZOFFSETFROM:+5328"),
        (CAMPUS, "TZID:Campus", "TZID;X-SOURCE=a:Campus\nLAST-MODIFIED:never\nTZUNTIL:20400101T000000Z"),
        (CAMPUS, START, f"{START}\nTZNAME;LANGUAGE=en:Summer"),
        (f"X-A:a\n{CAMPUS}", "X-A:a", "REFRESH-INTERVAL;VALUE=DURATION:P1H"),
        (f"X-A:a\n{CAMPUS}", "X-A:a", "X-WR-CALDESC:a text\nthat is not folded"),
        (event(NOON, "X-A:a"), "X-A:a", part("VALARM", "TRIGGER:-P15M", "ACTION DISPLAY")),
        (event(NOON, "X-A:a"), "X-A:a", f"X-A;VALUE=PERIOD:{BACKWARDS}"),
        (f"{part('VTODO', 'SUMMARY:Tidy', 'X-A:a')}\n{CAMPUS}", "X-A:a", "DUE;TZID=Asia/Tokyo:soon"),
        (f"{part('VJOURNAL', 'UID:7', 'X-A:a')}\n{CAMPUS}", "X-A:a", "SEQUENCE:"),
        (f"{part('X-PLAN', 'X-A:a')}\n{CAMPUS}", "X-A:a", f"FREEBUSY:{BACKWARDS}"),
    ):
        with subtests.test(faulty):
            wanted = outcome(tmp_path, body)
            assert (valid in body, len(wanted.events)) == (True, 1)
            assert outcome(tmp_path, body.replace(valid, faulty)) == wanted


@pytest.mark.quick(0)
def test_fault_in_a_read_part_is_named(tmp_path, subtests):
    for body, words in (
        (CAMPUS.replace("+0300", "+5328"), "'Campus' has the invalid line 'TZOFFSETFROM:+5328'; write"),
        (GMT.replace("+0300", "+5328"), "'GMT' has the invalid line 'TZOFFSETFROM:+5328'; write"),
        (GMT.replace(START, "DTSTART:never"), "'GMT' has the invalid line 'DTSTART:NEVER'"),
        (CAMPUS.replace("FREQ=YEARLY;", ""), "'Campus' has the invalid line 'RRULE:BYMONTH=3;BYDAY=-1SU'"),
        (CAMPUS.replace("RRULE", "RULE"), "'Campus': unsupported property: RULE; correct it"),
        (CAMPUS.replace("TZOFFSETTO:+0400\n", ""), "'Campus' has a DAYLIGHT without TZOFFSETTO; add"),
        (CAMPUS.replace(RULE, "RRULE:FREQ=DAILY;INTERVAL=0"), "'Campus': RRULE FREQ=DAILY;INTERVAL=0"),
        (CAMPUS.replace(START, f"{START}\n{START}"), "write exactly one DTSTART in its DAYLIGHT"),
        (GMT.replace(f"{START}\n", ""), "write exactly one DTSTART in its DAYLIGHT"),
        (BERLIN.replace("TZID:", "TZID:Campus\nTZID:"), "'Campus' has a second TZID, 'Europe/Berlin'"),
        (definition("") + event(NOON), "a VTIMEZONE has an empty TZID; write"),
        (GMT.replace("TZID:", "TZID "), "line 'TZID GMT' cannot be read; write"),
        (GMT.replace("TZID:", ":"), "a VTIMEZONE has no TZID, and its line ':GMT' cannot be read; write"),
        (part("VTIMEZONE", f"TZID:{TOKYO}", OFFSET, "TZOFFSETTO:+0300") + f"\n{noon_in(TOKYO)}", TOKYO),
        (f"X-WR-TIME ZONE Asia/Tokyo\n{CAMPUS}", "the line 'X-WR-TIME ZONE Asia/Tokyo' cannot be read"),
        (event(NOON).replace(":VEVENT", " VEVENT"), "the line 'BEGIN VEVENT' cannot be read"),
        (f"X-WR-TIMEZONE Asia/Tokyo\n{CAMPUS}", "the line 'X-WR-TIMEZONE Asia/Tokyo' cannot be read"),
        (f"X-WR-TIMEZONE:UTC\nX-WR-TIMEZONE:GMT\n{CAMPUS}", "X-WR-TIMEZONE is 'UTC' and 'GMT', which"),
        (f"CALSCALE:JULIAN\n{CAMPUS}", "CALSCALE is 'JULIAN', but"),
        (event(NOON, "SEQUENCE:"), "1: SEQUENCE is ''; write one whole number"),
        (event(NOON, "SEQUENCE:1", "SEQUENCE:2"), "1: SEQUENCE is '1' and '2'; write"),
        (event(NOON, "SEQUENCE:1767225600000"), "1: SEQUENCE is '1767225600000'; write"),
        (event(NOON, "SEQUENCE:new").replace("UID:1", "SUMMARY:Exam"), "Exam: SEQUENCE is 'new'; write"),
        (event(NOON, "UID:2"), ": 1: it has more than one UID"),
    ):
        with subtests.test(words), pytest.raises(InvalidSpec, match=re.escape(words)):
            outcome(tmp_path, body)


def test_repeated_header_line_counts_once_in_its_calendar(tmp_path):
    header = "VERSION:2.0\nCALSCALE:GREGORIAN\nX-WR-TIMEZONE:Asia/Tokyo\n"
    merged = header + event(NOON.removesuffix("Z")) + header.replace("ZONE:", "ZONE;VALUE=TEXT:")
    found = outcome(tmp_path, f"{merged}END:VCALENDAR\nBEGIN:VCALENDAR\n{merged.replace('T12', 'T13')}")
    assert [each.start.astimezone(UTC).hour for each in found.events] == [3, 4]


def test_unusual_file_keeps_its_times(tmp_path, subtests):
    to_do = part("VTODO", f"DUE;TZID={TOKYO}:20260101T000000")
    for case, body, hours in (
        ("a path to a defined zone", definition("Campus") + noon_in("/vendor/1/Campus"), [8]),
        ("an escaped name", definition(r"A\, B") + noon_in('"A, B"'), [8]),
        ("a name before its definition", f"{to_do}\n{definition(TOKYO)}{noon_in(TOKYO)}", [3]),
        ("blanks after BEGIN and END", event(NOON).replace(":VEVENT", " :VEVENT"), [12]),
        ("an event in a to-do", f"{part('VTODO', event(NOON))}\n", [12]),
    ):
        with subtests.test(case):
            assert [each.start.hour for each in outcome(tmp_path, body).events] == hours


def test_unused_zone_still_names_the_home(tmp_path):
    located = definition("Campus").replace("TZID:Campus", "TZID:Campus\nX-LIC-LOCATION:Asia/Tokyo")
    assert {outcome(tmp_path, body).files[0].home for body in (UNUSED, located + event(NOON))} == {
        "Asia/Tokyo"
    }


def test_misspelt_or_broken_timing_is_refused(tmp_path, subtests):
    for line, words in (
        ("RULE:FREQ=DAILY;COUNT=9", "write it as RRULE:value"),
        ("REPEAT:FREQ=DAILY", "write it as RRULE:value"),
        ("RRULE FREQ=DAILY", "write it as RRULE:value"),
        ("WE;COUNT=4", "write it as RRULE:value"),
        (",WE,FR", "join it to the line before"),
        ("20260702T120000Z,20260703T120000Z", "join it to the line before"),
        ("DTENT:20260701T150000Z", "write it as DTEND:value"),
        ("DTEND=20260701T150000Z", "write it as DTEND:value"),
        ("DTEND TZID=Asia/Tokyo:20260701T150000", "write it as DTEND:value"),
        ("RDATE;TZDI=Asia/Tokyo:20260702T150000", "has the unknown parameter TZDI; write TZID"),
    ):
        said = f"Exam: the line {re.escape(repr(line))}.* {words}"
        with subtests.test(line), pytest.raises(InvalidSpec, match=said):
            outcome(tmp_path, event(NOON, line, "SUMMARY:Exam"))


def test_other_lines_are_not_taken_for_timing(tmp_path, subtests):
    for line in (
        "DTSTAMP:20260101T000000Z",
        "X-RRULE:FREQ=DAILY",
        "DESCRIPTION:COUNT=30 seats\nDuration of the exam is two hours",
        "LOCATION;VALUE=DATE:Hall",
    ):
        with subtests.test(line):
            assert len(outcome(tmp_path, event(NOON, line)).events) == 1


@pytest.mark.parametrize("rule", ["RULE:FREQ=WEEKLY", "RRULE FREQ=WEEKLY"])
def test_broken_series_is_refused_until_it_is_over(tmp_path, rule):
    start = "DTSTART:20250701T120000Z"
    assert outcome(tmp_path, event(start, f"{rule};COUNT=3")).events == ()
    with pytest.raises(InvalidSpec, match="is misspelt or broken"):
        outcome(tmp_path, event(start, f"{rule};COUNT=40"))
