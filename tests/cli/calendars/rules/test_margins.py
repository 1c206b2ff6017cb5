"""A schedule that lends while an exchange is closed."""

from datetime import UTC, date, datetime, time, timedelta

import pytest

from fivespot.cli.shared.calendars.rules.margins import Margins, around_sessions
from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar, spec_of_sessions
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.intervals import days
from fivespot.core.times.zones import zone

LONDON = zone("Europe/London")
FIRST, LAST, HOLIDAY = date(2027, 3, 2), date(2027, 4, 29), date(2027, 3, 26)
EXCHANGE = SessionCalendar(
    zone=LONDON,
    first=FIRST,
    last=LAST,
    sessions={
        day: (tuple(datetime.combine(day, at, LONDON).astimezone(UTC) for at in (time(8), time(16, 30))),)
        for day in days(FIRST, LAST)
        if day.weekday() < 5 and day != HOLIDAY
    },
)


def test_closed_schedule_lends_nights_weekends_and_holidays():
    margins = Margins(timedelta(minutes=90), timedelta(hours=2))
    assert spec_of_sessions(around_sessions(EXCHANGE, margins, active=False)) == {
        "timezone": "Europe/London",
        "windows": [
            {"days": ["mon-fri"], "start": "00:00", "end": "06:30"},
            {"days": ["sat-sun"], "start": "00:00", "end": "24:00"},
            {"days": ["mon-fri"], "start": "18:30", "end": "24:00"},
        ],
        "overrides": [{"dates": ["2027-03-26"], "windows": [{"start": "00:00", "end": "24:00"}]}],
    }


@pytest.mark.parametrize("name", ["America/Santiago", "Africa/Cairo"])
def test_clock_that_skips_midnight_needs_no_override(name):
    place, first, last = zone(name), date(2026, 4, 1), date(2026, 9, 30)
    closed = SessionCalendar(zone=place, first=first, last=last, sessions={})
    assert spec_of_sessions(around_sessions(closed, Margins(), active=False)) == {
        "timezone": name,
        "windows": [{"days": ["mon-sun"], "start": "00:00", "end": "24:00"}],
    }


def test_margins_of_the_days_beside_the_range_count():
    after = around_sessions(EXCHANGE, Margins(after=timedelta(hours=9)), active=False)
    assert after.open_intervals()[0][0] == datetime.combine(FIRST, time(1, 30), LONDON)
    before = around_sessions(EXCHANGE, Margins(before=timedelta(hours=9)), active=False)
    assert before.open_intervals()[-1][1] == datetime.combine(LAST, time(23), LONDON)


@pytest.mark.parametrize("seconds", [30, -60, 86_460])
def test_margin_that_no_window_can_have_is_refused(seconds):
    with pytest.raises(InvalidSpec, match="whole minutes, at most 24h"):
        Margins(after=timedelta(seconds=seconds))
