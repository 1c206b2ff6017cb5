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
from fivespot.core.public.remarks import Remark
from tests.cli.calendar_runs import bookings, event
from tests.cli.running import one_line, run
from tests.support.desks import nights, plain_desk

NOW = datetime(2026, 11, 2, 12, tzinfo=UTC)
TERM = event("DTSTART:20261012T080000Z DURATION:PT2H RRULE:FREQ=WEEKLY;UNTIL=20270209T000000Z", "Numerics")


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
    (warning,) = exchange_schedule("XNYS", years=2026, during="open", at=NOW + timedelta(days=40)).warnings
    assert warning.startswith("the calendar ends on 2026-12-31")


def test_end_is_a_warning_from_thirty_days_before(tmp_path: Path) -> None:
    end = datetime(2027, 2, 9, tzinfo=UTC)
    for days, said in ((-31, []), (-29, ["ends"]), (10, ["ended"])):
        made = timetable(tmp_path, TERM, years="2026-10-12/2027-02-08", at=end + timedelta(days=days))
        assert [it.partition(";")[0] for it in made.warnings] == [
            f"the calendar {it} on 2027-02-08" for it in said
        ]


def test_timetable_lends_until_the_end_of_the_chosen_days(tmp_path: Path) -> None:
    made = timetable(tmp_path, TERM, years="2026-10-12/2027-04-11", timezone="Europe/Berlin")
    assert made.schedule.next_close(datetime(2027, 3, 1, tzinfo=UTC)) == datetime(2027, 4, 11, 22, tzinfo=UTC)


def test_calendar_is_refused_once_its_last_day_is_over(tmp_path: Path) -> None:
    lines = "DTSTART:20261101T090000 DURATION:PT1H"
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


@pytest.mark.quick(0)
def test_too_many_earlier_days_are_left_out(tmp_path: Path) -> None:
    days = (date(2026, 10, 1) - timedelta(days=n) for n in range(MAX_ENTRIES + 1))
    past = "".join(event(f"DTSTART:{day:%Y%m%d}", f"Booking-{day}") for day in days)
    made = timetable(tmp_path, past + TERM)
    assert made.manifest["metadata"]["annotations"][CALENDAR_DAYS] == "2026-11-02/2027-02-08"
    one_line(remarks_of(made)["PastDaysLeftOut"].message, "before 2026-11-01", "1,002 overrides")
    with pytest.raises(InvalidSpec, match="name fewer days with --years"):
        timetable(tmp_path, past, years="2020-2026")


@pytest.mark.quick(0)
def test_days_that_kubectl_cannot_apply_are_not_printed(tmp_path: Path) -> None:
    past = bookings(date(2026, 1, 1), 260)
    made = timetable(tmp_path, past + TERM)
    assert made.manifest["metadata"]["annotations"][CALENDAR_DAYS] == "2026-11-02/2027-02-08"
    for flags in ((), ("--name", "room")):
        refused = run("calendar", "--ics", saved(tmp_path, past), "--timezone=UTC", "--years=2026", *flags)
        assert (refused.status, refused.out, "takes 262,144" in refused.err) == (1, "", True)
    with pytest.raises(InvalidSpec, match="takes 262,144; name fewer days"):
        timetable(tmp_path, bookings(NOW.date(), 260), years="2026-2027")
    assert timetable(tmp_path, bookings(NOW.date(), 230), years="2026-2027").warnings == ()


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
        ("location", " - "),
        ("before", timedelta(days=2)),
    ):
        with subtests.test(f"{name}={value}"), pytest.raises(InvalidSpec, match=f"^{name}: "):
            timetable(tmp_path, TERM, **{name: value})
    with pytest.raises(InvalidSpec, match="write whole years"):
        exchange_schedule("XNYS", years="2027-03-01/2027-03-02", during="open")


def test_exchange_needs_during() -> None:
    with pytest.raises(TypeError, match="during"):
        exchange_schedule("XNYS", years=2026)  # type: ignore[call-arg]
