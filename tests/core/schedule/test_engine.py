"""The methods of a schedule, and special cases of windows, overrides and clock changes."""

from datetime import UTC, date, datetime, timedelta, timezone, tzinfo
from zoneinfo import ZoneInfo

import pytest

from fivespot.core.schedule import CAPITAL_MARKETS, TIME_BASED, Interval, Schedule, compile_schedule
from fivespot.core.times import zones
from tests.support.sizes import sized

SECOND = timedelta(seconds=1)
ALWAYS = {"daysOfWeek": ["mon-sun"], "hoursOfDay": ["0-23"]}
OFFICE = {"daysOfWeek": ["mon-fri"], "hoursOfDay": ["9-17"]}
NIGHT = {"days": ["mon-sun"], "start": "22:00", "end": "06:00"}


def at(day: int, hour: int = 0, minute: int = 0, second: int = 0) -> datetime:
    """An instant of June 2026, whose 1st is a Monday."""
    return datetime(2026, 6, day, hour, minute, second, tzinfo=UTC)


def compiled(**spec) -> Schedule:
    return compile_schedule(TIME_BASED, spec)


def opened(schedule: Schedule, start: datetime, end: datetime) -> list[tuple[datetime, datetime]]:
    return [(interval.start, interval.end) for interval in schedule.intervals(start, end)]


def test_instant_of_another_zone_is_the_same_instant():
    schedule = compiled(**OFFICE)
    tokyo = zones.zone("Asia/Tokyo")
    assert schedule.active(at(1, 9).astimezone(tokyo))
    assert not schedule.active(at(1, 8, 59, 59).astimezone(tokyo))
    assert schedule.next_transition(at(1, 9).astimezone(timezone(timedelta(hours=-9)))) == at(1, 18)


@pytest.mark.parametrize("fold", [0, 1])
def test_both_occurrences_of_a_repeated_hour_are_distinguished(fold):
    schedule = compiled(timezone="UTC", daysOfWeek=["sun"], hoursOfDay=["5"])
    reading = datetime(2026, 11, 1, 1, 30, fold=fold, tzinfo=zones.zone("America/New_York"))
    assert schedule.active(reading) is (fold == 0)
    assert schedule.active(at(1)) is False
    assert schedule.active(reading) is (fold == 0)


def test_answers_are_in_utc():
    schedule = compiled(**OFFICE, timezone="Asia/Tokyo")
    answers = [schedule.next_transition(at(3)), schedule.prev_transition(at(3))]
    answers += [schedule.next_open(at(3)), schedule.next_close(at(3))]
    answers += [
        edge for interval in schedule.intervals(at(1), at(9)) for edge in (interval.start, interval.end)
    ]
    assert {answer.tzinfo for answer in answers} == {UTC}


def test_fraction_of_a_second_is_dropped():
    schedule = compiled(**OFFICE)
    almost = at(1, 9) - timedelta(microseconds=1)
    for moment in (almost, at(1, 18), almost):
        assert schedule.active(moment) is False
    assert schedule.next_transition(almost) == at(1, 9)
    assert schedule.active(at(1, 17, 59, 59) + timedelta(microseconds=999_999)) is True


def test_intervals_are_clipped_to_the_microsecond():
    schedule = compiled(**OFFICE)
    start, end = at(1, 10, 0, 0) + timedelta(microseconds=5), at(2, 9, 0, 0) + timedelta(microseconds=7)
    assert list(schedule.intervals(start, end)) == [Interval(start, at(1, 18)), Interval(at(2, 9), end)]


@pytest.mark.parametrize("end", [at(1, 10), at(1, 9)])
def test_empty_or_reversed_range_has_no_intervals(end):
    assert opened(compiled(**OFFICE), at(1, 10), end) == []


@pytest.mark.parametrize(
    "ask",
    [
        lambda schedule, moment: schedule.active(moment),
        lambda schedule, moment: schedule.next_transition(moment),
        lambda schedule, moment: schedule.prev_transition(moment),
        lambda schedule, moment: schedule.next_open(moment),
        lambda schedule, moment: schedule.next_close(moment),
        lambda schedule, moment: schedule.intervals(moment, at(2)),
        lambda schedule, moment: schedule.intervals(at(1), moment),
    ],
)
@pytest.mark.parametrize("warm", [False, True])
def test_naive_datetime_raises_a_type_error(ask, warm):
    schedule = compiled(**OFFICE)
    if warm:
        schedule.active(at(1, 12))
    with pytest.raises(TypeError, match="no time zone"):
        ask(schedule, datetime(2026, 6, 1, 12))  # noqa: DTZ001 - the point


class Nowhere(tzinfo):
    """A zone without an offset. Its datetimes count as naive."""

    def utcoffset(self, moment):
        return None


def test_datetime_without_an_offset_raises_a_type_error():
    with pytest.raises(TypeError):
        compiled(**OFFICE).active(datetime(2026, 6, 1, 12, tzinfo=Nowhere()))


def test_timezone_is_the_given_name():
    assert compiled(**OFFICE).timezone == "UTC"
    assert compiled(**OFFICE, timezone="US/Eastern").timezone == "US/Eastern"


def test_integer_methods_agree_with_datetime_methods():
    schedule = compiled(**OFFICE, timezone="America/New_York")
    for hour in range(0, 24 * 14, 5):
        moment = at(1) + timedelta(hours=hour)
        second = int(moment.timestamp())
        assert schedule.active_s(second) is schedule.active(moment)
        assert schedule.next_transition_s(second) == schedule.next_transition(moment).timestamp()
        assert schedule.prev_transition_s(second) == schedule.prev_transition(moment).timestamp()


# Schedules that never change


@pytest.mark.parametrize(
    "timezone", sized(["UTC"], ["UTC", "America/New_York", "Antarctica/Troll", "Africa/Monrovia"])
)
@pytest.mark.parametrize(
    ("spec", "answer"),
    [
        (ALWAYS, True),
        ({"windows": [{"days": ["mon-sun"], "start": "07:30", "end": "07:30"}]}, True),
        ({**OFFICE, "enabled": False}, False),
        ({**OFFICE, "daysOfWeek": []}, False),
        ({**OFFICE, "hoursOfDay": []}, False),
        ({**OFFICE, "windows": []}, False),
        ({"windows": [{**NIGHT, "days": []}]}, False),
        ({**OFFICE, "holidays": ["0001-01-01/9999-12-31"]}, False),
    ],
)
def test_constant_schedule_has_no_transition(timezone, spec, answer):
    schedule = compiled(**spec, timezone=timezone)
    for year in (1, 1850, 1972, 2026, 9999):
        moment = datetime(year, 7, 1, tzinfo=UTC)
        assert schedule.active(moment) is answer
        assert schedule.next_transition(moment) is None
        assert schedule.prev_transition(moment) is None
    assert len(opened(schedule, at(1), at(9))) == answer


def test_date_thousands_of_years_away_is_found_at_once():
    schedule = compiled(
        timezone="America/New_York", **OFFICE, validFrom="9000-01-01", validThrough="9000-01-01"
    )
    opens = datetime(9000, 1, 1, 14, tzinfo=UTC)
    assert schedule.next_transition(at(1)) == opens
    assert schedule.next_close(at(1)) == opens + timedelta(hours=9)
    assert schedule.next_transition(opens + timedelta(hours=9)) is None
    assert schedule.prev_transition(datetime(9999, 1, 1, tzinfo=UTC)) == opens + timedelta(hours=9)
    assert schedule.prev_transition(opens - SECOND) is None


def test_window_inside_a_skipped_hour_never_opens():
    spec = {"windows": [{"days": ["sun"], "start": "02:15", "end": "02:45"}], "timezone": "America/New_York"}
    schedule = compiled(**spec, validFrom="2026-03-08", validThrough="2026-03-08")
    assert schedule.next_transition(datetime(2000, 1, 1, tzinfo=UTC)) is None
    assert schedule.prev_transition(datetime(2100, 1, 1, tzinfo=UTC)) is None


def test_window_in_a_repeated_hour_opens_twice():
    spec = {"windows": [{"days": ["sun"], "start": "01:00", "end": "01:30"}], "timezone": "America/New_York"}
    schedule = compiled(**spec, validFrom="2026-11-01", validThrough="2026-11-01")
    fold = datetime(2026, 11, 1, 6, tzinfo=UTC)
    hour, half = timedelta(hours=1), timedelta(minutes=30)
    assert opened(schedule, at(1), datetime(2027, 1, 1, tzinfo=UTC)) == [
        (fold - hour, fold - half),
        (fold, fold + half),
    ]
    assert schedule.next_transition(fold + half) is None


@pytest.mark.parametrize(("start", "end", "minutes"), [("01:00", "01:30", 0), ("01:30", "01:45", -15)])
def test_last_transition_is_found_across_a_clock_change(start, end, minutes):
    spec = {"windows": [{"days": ["sun"], "start": start, "end": end}], "timezone": "America/New_York"}
    schedule = compiled(**spec, validFrom="2026-11-01", validThrough="2026-11-01")
    fold = datetime(2026, 11, 1, 6, tzinfo=UTC)
    assert schedule.prev_transition(fold + timedelta(minutes=10)) == fold + timedelta(minutes=minutes)


# The ends of the calendar.


@pytest.mark.parametrize("timezone", ["UTC", "America/New_York", "Pacific/Kiritimati", "Pacific/Apia"])
@pytest.mark.parametrize(
    "spec", [ALWAYS, OFFICE, {**ALWAYS, "validThrough": "9999-12-31"}, {"windows": [NIGHT]}]
)
def test_first_and_last_second_of_the_calendar_have_answers(timezone, spec):
    schedule = compiled(**spec, timezone=timezone)
    first, last = datetime.min.replace(tzinfo=UTC), datetime.max.replace(tzinfo=UTC)
    for moment in (first, last):
        assert schedule.active(moment) in {True, False}
        schedule.next_open(moment)
        schedule.next_close(moment)
    assert schedule.prev_transition(first) is None
    assert schedule.next_transition(last) is None
    for interval in [
        *schedule.intervals(first, first + timedelta(days=8)),
        *schedule.intervals(last - timedelta(days=8), last),
    ]:
        assert first <= interval.start < interval.end <= last


def test_instant_beyond_utc_has_an_answer():
    schedule = compiled(**ALWAYS)
    for moment in (
        datetime.min.replace(tzinfo=timezone(timedelta(hours=14))),
        datetime.max.replace(tzinfo=timezone(timedelta(hours=-12))),
    ):
        assert schedule.active(moment)
        assert schedule.next_transition(moment) is None
        assert schedule.prev_transition(moment) is None


def test_instant_beyond_utc_counts_as_the_nearest():
    schedule = compiled(daysOfWeek=["mon-sun"], hoursOfDay=["9-17"])
    beyond = datetime.max.replace(tzinfo=timezone(timedelta(hours=-12)))
    before = datetime.min.replace(tzinfo=timezone(timedelta(hours=14)))
    assert not schedule.active(beyond)
    assert not schedule.active(before)
    assert schedule.next_transition(beyond) is None
    assert schedule.prev_transition(beyond) == datetime(9999, 12, 31, 18, tzinfo=UTC)
    assert schedule.next_transition(before) == datetime(1, 1, 1, 9, tzinfo=UTC)
    assert schedule.prev_transition(before) is None


def test_intervals_beyond_utc_are_clipped():
    first = datetime.min.replace(tzinfo=timezone(timedelta(hours=14)))
    last = datetime.max.replace(tzinfo=timezone(timedelta(hours=-12)))
    (interval,) = compiled(**ALWAYS).intervals(first, last)
    assert interval == Interval(datetime.min.replace(tzinfo=UTC), datetime.max.replace(tzinfo=UTC))


def test_last_transition_of_the_year_9999_is_found():
    schedule = compiled(daysOfWeek=["mon-sun"], hoursOfDay=["23"])
    eve = datetime(9999, 12, 31, 12, tzinfo=UTC)
    opens = datetime(9999, 12, 31, 23, tzinfo=UTC)
    assert schedule.next_transition(eve) == opens
    assert schedule.next_transition(opens) is None


# Additions beside the golden vectors.


def test_override_closes_only_the_windows_of_its_date():
    schedule = compiled(windows=[NIGHT], overrides=[{"dates": ["2026-06-10"], "windows": []}])
    assert opened(schedule, at(9, 12), at(12)) == [(at(9, 22), at(10, 6)), (at(11, 22), at(12))]


def test_night_of_an_override_may_end_on_a_holiday():
    spec = {**OFFICE, "holidays": ["2026-06-11"]}
    spec["overrides"] = [{"dates": ["2026-06-10"], "windows": [{"start": "22:00", "end": "06:00"}]}]
    assert opened(compiled(**spec), at(10), at(12)) == [(at(10, 22), at(11, 6))]


def test_open_and_close_clip_the_windows_of_their_override():
    override = {
        "dates": ["2026-06-10"],
        "windows": [{"start": "08:00", "end": "20:00"}],
        "open": "09:00",
        "close": "12:30",
    }
    assert opened(compiled(**OFFICE, overrides=[override]), at(10), at(11)) == [(at(10, 9), at(10, 12, 30))]


def test_close_before_the_evening_removes_a_night():
    schedule = compiled(windows=[NIGHT], overrides=[{"dates": ["2026-06-10"], "close": "02:00"}])
    assert opened(schedule, at(10, 12), at(11, 12)) == []


def test_open_clips_a_window_from_the_evening_before():
    window = {"days": ["mon-fri"], "start": "17:00", "end": "16:00", "startDay": -1}
    schedule = compiled(windows=[window], overrides=[{"dates": ["2026-06-10"], "open": "08:00"}])
    assert opened(schedule, at(9, 16), at(10, 17)) == [(at(10, 8), at(10, 16))]


def test_evening_window_with_equal_ends_lasts_a_day():
    window = {"days": ["wed"], "start": "17:00", "end": "17:00", "startDay": -1}
    assert opened(compiled(windows=[window]), at(8), at(12)) == [(at(9, 17), at(10, 17))]


def test_evening_window_may_last_two_days():
    window = {"days": ["wed"], "start": "00:00", "end": "24:00", "startDay": -1}
    assert opened(compiled(windows=[window]), at(8), at(12)) == [(at(9), at(11))]


def test_validity_beats_overrides():
    spec = {**OFFICE, "validThrough": "2026-06-10"}
    reopened = {"dates": ["2026-06-10/2026-06-11"], "windows": [{"start": "12:00", "end": "13:00"}]}
    assert opened(compiled(**spec, overrides=[reopened]), at(10), at(13)) == [(at(10, 12), at(10, 13))]


def test_override_without_windows_opens_no_holiday():
    spec = {**OFFICE, "holidays": ["2026-06-10"], "overrides": [{"dates": ["2026-06-10"], "close": "12:00"}]}
    assert opened(compiled(**spec), at(10), at(11)) == []


def test_early_close_clips_sessions_but_not_override_windows():
    sessions = [{"daysOfWeek": ["mon-fri"], "hoursOfDay": ["9-17"]}]
    closes = [{"date": f"2026-06-{day}", "closeHour": 11} for day in (10, 11, 12)]
    overrides = [
        {"dates": ["2026-06-10"], "windows": [{"start": "08:00", "end": "20:00"}]},
        {"dates": ["2026-06-11"], "close": "14:00"},
        {"dates": ["2026-06-12"], "close": "10:30"},
    ]
    spec = {"sessions": sessions, "earlyCloses": closes, "overrides": overrides}
    schedule = compile_schedule(CAPITAL_MARKETS, spec)
    assert opened(schedule, at(10), at(13)) == [
        (at(10, 8), at(10, 20)),
        (at(11, 9), at(11, 12)),
        (at(12, 9), at(12, 10, 30)),
    ]


def test_early_close_is_ignored_beside_windows():
    window = {"days": ["mon-fri"], "start": "09:30", "end": "16:00"}
    spec = {"windows": [window], "earlyCloses": [{"date": "2026-06-10", "closeHour": 11}]}
    assert opened(compile_schedule(CAPITAL_MARKETS, spec), at(10), at(11)) == [(at(10, 9, 30), at(10, 16))]


def test_midnight_is_an_edge_only_if_the_answer_changes():
    spec = {"daysOfWeek": ["wed", "sat"], "hoursOfDay": ["0-23"], "holidays": ["2026-06-13", "2026-06-20"]}
    spec["overrides"] = [{"dates": ["2026-06-09"], "windows": [{"start": "00:00", "end": "24:00"}]}]
    schedule = compiled(**spec)
    assert opened(schedule, at(4), at(25)) == [
        (at(6), at(7)),
        (at(9), at(11)),
        (at(17), at(18)),
        (at(24), at(25)),
    ]
    assert schedule.prev_transition(at(17)) == at(17)
    assert schedule.prev_transition(at(16, 23)) == at(11)
    assert schedule.prev_transition(at(10, 12)) == at(9)


def test_override_from_the_evening_before_joins_the_day_before():
    spec = {"windows": [{"days": ["wed"], "start": "00:00", "end": "24:00"}]}
    spec["overrides"] = [
        {"dates": ["2026-06-12"], "windows": [{"start": "00:00", "end": "06:00", "startDay": -1}]}
    ]
    assert opened(compiled(**spec), at(8), at(15)) == [(at(10), at(12, 6))]
    assert compiled(**spec).next_transition(at(10, 12)) == at(12, 6)
    assert compiled(**spec).prev_transition(at(12, 5)) == at(10)


def test_neighbouring_special_dates_follow_their_own_rules():
    spec = {**ALWAYS, "holidays": ["2026-06-10", "2026-06-12/2026-06-14", "2026-06-13"]}
    spec["overrides"] = [
        {"dates": ["2026-06-11"], "close": "13:00"},
        {"dates": ["2026-06-15"], "open": "07:00"},
    ]
    assert opened(compiled(**spec), at(9), at(17)) == [
        (at(9), at(10)),
        (at(11), at(11, 13)),
        (at(15, 7), at(17)),
    ]


def test_holidays_are_local_dates():
    schedule = compiled(**ALWAYS, timezone="Pacific/Auckland", holidays=["2026-06-10"])
    midnight = datetime(2026, 6, 10, tzinfo=zones.zone("Pacific/Auckland")).astimezone(UTC)
    assert schedule.next_close(at(1)) == midnight
    assert schedule.next_open(at(1)) == midnight + timedelta(days=1)
    assert schedule.next_transition(midnight + timedelta(days=1)) is None


def test_window_occurs_on_every_matching_date_of_a_year():
    schedule = compiled(windows=[{"days": ["sat"], "start": "12:00", "end": "12:15"}])
    starts = [interval.start.date() for interval in schedule.intervals(at(1), at(1) + timedelta(days=364))]
    assert starts == [date(2026, 6, 6) + timedelta(weeks=week) for week in range(52)]


def test_zones_of_the_operating_system_are_not_used():
    schedule = compiled(**OFFICE, timezone="America/New_York")
    assert zones.zone("America/New_York") is not ZoneInfo("America/New_York")
    assert schedule.next_transition(at(1)) == at(1, 13)
