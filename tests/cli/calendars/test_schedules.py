"""Schedules of exchanges and iCalendar files, as the library and `5spot calendar` get them."""

from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from fivespot.cli.shared.calendars.ics_lines import prepare_for_parser
from fivespot.cli.shared.calendars.limits import MAX_OCCURRENCES
from fivespot.cli.shared.calendars.rules.conversion import CalendarSchedule
from fivespot.cli.shared.calendars.schedules import exchange_schedule, ics_schedule
from fivespot.core import Fleet, InvalidSpec, explain
from fivespot.core.api.schedules import MAX_ENTRIES
from fivespot.core.errors import FivespotError
from fivespot.core.names import CALENDAR_DAYS
from fivespot.core.public.remarks import Level, Remark
from tests.cli.calendar_runs import bookings, event
from tests.cli.running import one_line, run
from tests.support.desks import nights, plain_desk

NOW = datetime(2026, 11, 2, 12, tzinfo=UTC)
YEARS_LATER = datetime(2030, 1, 1, tzinfo=UTC)
TERM = event("DTSTART:20261012T080000Z DURATION:PT2H RRULE:FREQ=WEEKLY;UNTIL=20270209T000000Z", "Numerics")
RESIT = event("DTSTART:20270920T080000Z DURATION:PT2H", "Resit")


def saved(folder: Path, body: str) -> Path:
    (path := folder / "room.ics").write_text(f"BEGIN:VCALENDAR\n{body}END:VCALENDAR\n")
    return path


def timetable(folder: Path, body: str, **arguments: Any) -> CalendarSchedule:
    return ics_schedule(saved(folder, body), **{"name": "nights", "at": NOW, "timezone": "UTC", **arguments})


def remarks_of(made: CalendarSchedule) -> dict[str, Remark]:
    return {remark.code: remark for remark in made.remarks}


def test_timetable_replaces_the_schedule_of_a_fleet(tmp_path: Path) -> None:
    made = timetable(tmp_path, TERM, before=timedelta(minutes=15))
    assert made.schedule.next_close(NOW) == datetime(2026, 11, 9, 7, 45, tzinfo=UTC)
    fleet = Fleet.from_documents([nights(), nights(name="other"), plain_desk("desk-1")])
    changed = made.added_to(fleet)
    assert [provider.name for provider in changed.providers] == ["other", "nights"]
    assert [explain(each, "desk-1", NOW).target.up for each in (fleet, changed)] == [False, True]


@pytest.mark.quick(0)
def test_exchange_is_a_schedule_that_warns_of_its_end() -> None:
    made = exchange_schedule("XNYS", years=2026, during="closed", at=NOW)
    trading = datetime(2026, 11, 19, 16, tzinfo=UTC)
    thanksgiving = trading + timedelta(weeks=1)
    assert (made.schedule.active(trading), made.schedule.active(thanksgiving)) == (False, True)
    assert made.warnings == ()
    (warning,) = exchange_schedule("XNYS", years=2026, at=NOW + timedelta(days=40)).warnings
    assert warning.startswith("the calendar ends on 2026-12-31")


def test_end_is_a_warning_from_thirty_days_before(tmp_path: Path) -> None:
    end = datetime(2027, 2, 9, tzinfo=UTC)
    for days, said in ((-31, []), (-29, ["ends"]), (10, ["ended"])):
        made = timetable(tmp_path, TERM, years="2026-10-12/2027-02-08", at=end + timedelta(days=days))
        assert [it.partition(";")[0] for it in made.warnings] == [
            f"the calendar {it} on 2027-02-08" for it in said
        ]


def test_timetable_ends_and_a_freeze_does_not(tmp_path: Path, subtests: pytest.Subtests) -> None:
    day = "DTSTART:20270328"  # it has 23 hours in Berlin
    moment = event(f"{day}T090000")
    for body, arguments, ends in (
        (event(f"{day}T090000 DURATION:PT1H"), {}, True),
        (event(f"{day}T090000 DURATION:PT23H"), {"before": timedelta(hours=2)}, True),
        (event(day) + event("DTSTART:20270301T090000 DURATION:PT1H", "Class"), {}, True),
        (moment, {"after": timedelta(hours=2)}, True),
        (moment, {"after": timedelta(days=1)}, False),
        (moment + event(day, "Freeze"), {}, False),
        (event(day), {}, False),
        (event(day), {"before": timedelta(hours=1)}, False),
        (event(f"{day}T000000 DTEND:20270328T235900"), {}, False),
        (event("DTSTART;TZID=Europe/Berlin:20270328T000000 DURATION:P1D"), {"timezone": "UTC"}, False),
        (event("DTSTART:20271030T120000Z DURATION:PT24H"), {}, False),
        (event("DTSTART:20270326T180000 DTEND:20270329T060000"), {}, False),
        (event(day) + event(f"{day}T090000 DURATION:PT1H STATUS:CANCELLED", "Class"), {}, False),
    ):
        with subtests.test(f"{body.split()[3:-1]} {arguments}"):
            made = timetable(tmp_path, body, **{"timezone": "Europe/Berlin", **arguments})
            last = made.manifest["metadata"]["annotations"][CALENDAR_DAYS].partition("/")[2]
            assert made.manifest["spec"].get("validThrough") == (last if ends else None)
            assert ("ReadAsTimetable" in remarks_of(made)) == ends
            assert (made.schedule.active(NOW), made.schedule.active(YEARS_LATER)) == (True, not ends)


def test_timetable_lends_until_the_end_of_the_chosen_days(tmp_path: Path) -> None:
    made = timetable(tmp_path, TERM, years="2026-10-12/2027-04-11", timezone="Europe/Berlin")
    assert made.schedule.next_close(datetime(2027, 3, 1, tzinfo=UTC)) == datetime(2027, 4, 11, 22, tzinfo=UTC)


def test_schedule_that_is_open_during_events_gets_no_end(tmp_path: Path) -> None:
    assert "validThrough" not in timetable(tmp_path, TERM, during="open").manifest["spec"]


@pytest.mark.parametrize("lines", ["DTSTART:20261101", "DTSTART:20261101T090000 DURATION:PT1H"])
def test_calendar_is_refused_once_its_last_day_is_over(tmp_path: Path, lines: str) -> None:
    midnight = datetime(2026, 11, 2, 8, tzinfo=UTC)
    zone = "America/Los_Angeles"
    assert timetable(tmp_path, event(lines), timezone=zone, at=midnight - timedelta(seconds=1)).manifest
    with pytest.raises(FivespotError, match=r"was on 2026-11-01; .* --years 2026-11-01/2026-11-01"):
        timetable(tmp_path, event(lines), timezone=zone, at=midnight)


@pytest.mark.parametrize("flags", [(), ("--name", "old"), ("--during", "open")], ids=str)
def test_ended_file_is_printed_only_for_chosen_days(tmp_path: Path, flags: tuple[str, ...]) -> None:
    command = ("calendar", "--ics", saved(tmp_path, event("DTSTART:20200302")), "--timezone", "UTC", *flags)
    refused = run(*command)
    assert (refused.status, refused.out) == (1, "")
    advised = run(*command, *refused.err.split()[-2:])
    assert (advised.status, "ended on 2020-03-02" in advised.remark("CalendarEnds").text) == (0, True)


def test_long_gap_is_named_until_it_is_over(tmp_path: Path) -> None:
    gap = remarks_of(timetable(tmp_path, TERM + RESIT))["LongGapInEvents"]
    one_line(gap.message, "223 days between 2027-02-08 and 2027-09-20", "--years 2026-10-12/2027-02-08")
    chosen = timetable(tmp_path, TERM + RESIT, years=(date(2026, 10, 1), date(2027, 9, 30)))
    assert (gap.level, remarks_of(chosen)[gap.code].level) == (Level.WARNING, Level.NOTE)
    after_gap = timetable(tmp_path, TERM + RESIT, at=datetime(2027, 9, 20, 9, tzinfo=UTC))
    assert gap.code not in remarks_of(after_gap)
    assert timetable(tmp_path, TERM + RESIT.replace("20270920", "20270401")).warnings == ()


@pytest.mark.quick(0)
def test_too_many_earlier_days_are_left_out(tmp_path: Path) -> None:
    days = (date(2026, 10, 1) - timedelta(days=n) for n in range(MAX_ENTRIES + 1))
    past = "".join(event(f"DTSTART:{day:%Y%m%d}", f"Booking-{day}") for day in days)
    made = timetable(tmp_path, past + TERM)
    assert made.manifest["metadata"]["annotations"][CALENDAR_DAYS] == "2026-11-01/2027-02-08"
    one_line(remarks_of(made)["PastDaysLeftOut"].message, "before 2026-11-01", "1,002 overrides")
    with pytest.raises(InvalidSpec, match="name fewer days with --years"):
        timetable(tmp_path, past, years="2020-2026")


@pytest.mark.quick(0)
def test_days_that_kubectl_cannot_apply_are_not_printed(tmp_path: Path) -> None:
    past = bookings(date(2026, 1, 1), 260)
    made = timetable(tmp_path, past + TERM)
    assert made.manifest["metadata"]["annotations"][CALENDAR_DAYS] == "2026-11-01/2027-02-08"
    for flags in ((), ("--name", "room")):
        refused = run("calendar", "--ics", saved(tmp_path, past), "--timezone=UTC", "--years=2026", *flags)
        assert (refused.status, refused.out, "takes 262,144" in refused.err) == (1, "", True)
    with pytest.raises(InvalidSpec, match="takes 262,144; name fewer days"):
        timetable(tmp_path, bookings(NOW.date(), 260))
    assert timetable(tmp_path, bookings(NOW.date(), 230)).warnings == ()


def test_faulty_event_counts_only_if_it_is_not_over(tmp_path: Path) -> None:
    faulty = event("DTSTART:20200302T080000Z RRULE:FREQ=DAILY;INTERVAL=0;UNTIL=20200401T000000Z")
    assert "INTERVAL" in remarks_of(timetable(tmp_path, TERM + faulty))["PastDaysLeftOut"].message
    for body, years in ((faulty, "2020-2027"), (faulty.replace("2020", "2027"), None)):
        with pytest.raises(InvalidSpec, match="INTERVAL"):
            timetable(tmp_path, TERM + body, years=years)


def test_days_of_single_events_count_towards_the_limit(tmp_path: Path) -> None:
    years = "".join(event("DTSTART:20260101 DTEND:20270101", f"Year-{n}") for n in range(130))
    dates = event(f"DTSTART:20260101 DURATION:P300D RDATE:{','.join(['20260102'] * 10)}")
    series = event("DTSTART:20260101T000000Z RRULE:FREQ=HOURLY")
    for surplus in (dates, series):
        with pytest.raises(InvalidSpec, match=r"more than 50,000 occurrences; .*--years"):
            timetable(tmp_path, years + surplus, years=2026)
    assert timetable(tmp_path, years + dates, years="2026-03-01/2026-03-02").manifest


@pytest.mark.quick(0)
def test_too_many_events_never_reach_the_parser() -> None:
    body = b"BEGIN:VEVENT\nDTSTART:20260302\nEND:VEVENT\n" * (MAX_OCCURRENCES + 1)
    with pytest.raises(ValueError, match="more than 50,000 occurrences"):
        prepare_for_parser(body, date(2026, 1, 1), date(2027, 1, 1))


def test_refused_value_is_named_by_its_argument(tmp_path: Path, subtests: pytest.Subtests) -> None:
    for name, value in (
        ("name", "Room A"),
        ("namespace", "a.b"),
        ("years", 27),
        ("years", (date(2027, 1, 2), date(2027, 1, 1))),
        ("timezone", ""),
        ("during", "shut"),
        ("before", timedelta(days=2)),
    ):
        with subtests.test(f"{name}={value}"), pytest.raises(InvalidSpec, match=f"^{name}: "):
            timetable(tmp_path, TERM, **{name: value})
    with pytest.raises(InvalidSpec, match="write whole years"):
        exchange_schedule("XNYS", years="2027-03-01/2027-03-02")
