"""The advice of lint. A plain schedule has none."""

from datetime import UTC, datetime

import pytest
from hypothesis import given

from fivespot.core.errors import InvalidSpec
from fivespot.core.schedule import CAPITAL_MARKETS, TIME_BASED, compile_schedule, lint_schedule
from tests.support import strategies

NOW = datetime(2026, 6, 1, tzinfo=UTC)
WINDOW = {"days": ["mon-fri"], "start": "09:30", "end": "16:00"}
SESSION = {"daysOfWeek": ["mon-fri"], "hoursOfDay": ["9-23"]}
PLAIN = {"timezone": "Europe/London", "windows": [WINDOW]}


@pytest.mark.parametrize(
    ("kind", "spec"),
    [
        (TIME_BASED, PLAIN),
        (TIME_BASED, SESSION),
        (TIME_BASED, {**SESSION, "timezone": "UTC", "hoursOfDay": ["9", "12-12", "0-23"]}),
        (TIME_BASED, {"daysOfWeek": ["mon-sun"], "hoursOfDay": ["22-6"]}),
        (TIME_BASED, {**PLAIN, "overrides": [{"dates": ["2026-12-24"], "open": "10:00", "close": "12:00"}]}),
        (CAPITAL_MARKETS, {"sessions": [SESSION], "earlyCloses": [{"date": "2026-12-24", "closeHour": 12}]}),
    ],
)
def test_plain_schedule_has_no_advice(kind, spec):
    assert lint_schedule(kind, spec, at=NOW) == []


@pytest.mark.parametrize(
    ("kind", "spec", "field", "text"),
    [
        (TIME_BASED, {**SESSION, "hoursOfDay": ["20", "9-17"]}, "hoursOfDay[1]", "17:59:59"),
        (TIME_BASED, {**SESSION, "hoursOfDay": ["22-6"]}, "hoursOfDay[0]", "last evening ends at "),
        (
            CAPITAL_MARKETS,
            {"sessions": [{**SESSION, "hoursOfDay": ["9-15"]}]},
            "sessions[0].hoursOfDay[0]",
            "15:59:59",
        ),
        (TIME_BASED, {**PLAIN, "timezone": "US/Eastern"}, "timezone", "America/New_York"),
        (TIME_BASED, {**PLAIN, "timezone": "CET"}, "timezone", "without a slash"),
        (TIME_BASED, {**PLAIN, "timezone": "EST5EDT"}, "timezone", "without a slash"),
        (TIME_BASED, {"windows": [{**WINDOW, "end": "09:30"}]}, "windows[0].end", "24 hours"),
        (TIME_BASED, {**PLAIN, "hoursOfDay": ["9-17"]}, "hoursOfDay", "windows is set"),
        (CAPITAL_MARKETS, {**PLAIN, "sessions": [SESSION]}, "sessions", "windows is set"),
        (
            CAPITAL_MARKETS,
            {**PLAIN, "earlyCloses": [{"date": "2026-12-24", "closeHour": 12}]},
            "earlyCloses",
            "ignored",
        ),
        (
            CAPITAL_MARKETS,
            {
                "sessions": [SESSION],
                "earlyCloses": [{"date": "2026-12-24", "closeHour": hour} for hour in (12, 11)],
            },
            "earlyCloses[1].date",
            "only the first one counts",
        ),
        (
            TIME_BASED,
            {**PLAIN, "overrides": [{"dates": ["2026-12-24"], "name": "closed"}]},
            "overrides[0]",
            "windows: []",
        ),
        (
            TIME_BASED,
            {**PLAIN, "overrides": [{"dates": ["2026-12-24"], "open": "12:00", "close": "12:00"}]},
            "overrides[0].close",
            "is closed on these dates",
        ),
        (
            TIME_BASED,
            {
                **PLAIN,
                "holidays": ["2026-12-24"],
                "overrides": [{"dates": ["2026-12-23/2026-12-24"], "close": "12:00"}],
            },
            "overrides[0].dates[0]",
            "do not reopen",
        ),
        (TIME_BASED, {**PLAIN, "enabled": False}, "enabled", "never active"),
        (TIME_BASED, {**PLAIN, "windows": []}, "windows", "never active"),
        (TIME_BASED, {**SESSION, "daysOfWeek": []}, "hoursOfDay", "never active"),
        (CAPITAL_MARKETS, {"sessions": []}, "sessions", "never active"),
        (
            TIME_BASED,
            {**PLAIN, "validFrom": "2026-03-07", "validThrough": "2026-03-08"},
            "windows",
            "never active",
        ),
        (
            TIME_BASED,
            {**PLAIN, "validThrough": "2026-03-09"},
            "validThrough",
            "ended at 2026-03-09T16:00:00Z",
        ),
        (
            TIME_BASED,
            {
                "timezone": "America/New_York",
                "windows": [{"days": ["sat"], "start": "21:00", "end": "01:30"}],
            },
            "windows",
            "01:00 to 02:00 occur twice: the schedule changes at 01:30",
        ),
        (
            TIME_BASED,
            {"timezone": "Pacific/Chatham", "daysOfWeek": ["sun"], "hoursOfDay": ["3"]},
            "hoursOfDay",
            "02:45 to 03:45 occur twice: the schedule changes at 03:00",
        ),
    ],
)
def test_advice_names_its_field(kind, spec, field, text):
    found = [advice for advice in lint_schedule(kind, spec, at=NOW) if advice.field == field]
    assert any(text in advice.words for advice in found), found


def test_window_inside_a_skipped_hour_is_never_active():
    window = {"days": ["sun"], "start": "02:15", "end": "02:45"}
    spec = {
        "timezone": "America/New_York",
        "windows": [window],
        "validFrom": "2026-03-08",
        "validThrough": "2026-03-08",
    }
    assert [advice.text for advice in lint_schedule(TIME_BASED, spec)] == [
        "never active: no local time is inside"
    ]


def test_lint_without_an_instant_ignores_clock_changes():
    night = {"days": ["sat"], "start": "21:00", "end": "01:30"}
    spec = {"timezone": "America/New_York", "windows": [night], "validThrough": "2020-01-01"}
    assert lint_schedule(TIME_BASED, spec) == []


def test_edge_at_the_end_of_a_repeated_hour_has_no_advice():
    window = {"days": ["sun"], "start": "01:00", "end": "02:00"}
    assert lint_schedule(TIME_BASED, {"timezone": "America/New_York", "windows": [window]}, at=NOW) == []


def test_invalid_spec_is_refused_by_lint():
    with pytest.raises(InvalidSpec):
        lint_schedule(TIME_BASED, {})


@pytest.mark.quick(0)
@given(strategies.schedules())
def test_only_schedules_without_intervals_are_never_active(
    schedule,
):
    kind, spec = schedule
    advice = lint_schedule(kind, spec, at=NOW)
    called = any(entry.code == "NeverActive" and entry.field != "enabled" for entry in advice)
    start, end = datetime(2025, 12, 1, tzinfo=UTC), datetime(2027, 6, 1, tzinfo=UTC)
    assert called == (next(compile_schedule(kind, spec).intervals(start, end), None) is None)


def test_null_field_counts_as_absent():
    spec = {"daysOfWeek": ["mon-sun"], "hoursOfDay": ["0-23"], "windows": None, "overrides": None}
    assert lint_schedule(TIME_BASED, spec, at=NOW) == []


NIGHT = {"days": ["mon-sun"], "start": "19:00", "end": "07:00"}
CLOSED = {"dates": ["2026-07-01"], "windows": []}
WHOLE_DAY = {"start": "00:00", "end": "24:00"}


@pytest.mark.parametrize(
    ("window", "dated", "remedy"),
    [
        (NIGHT, {"holidays": ["2026-07-01/2026-07-05"]}, ("2026-06-30", "close", "24:00")),
        (NIGHT, {"overrides": [CLOSED]}, ("2026-06-30", "close", "24:00")),
        (
            NIGHT,
            {"overrides": [{"dates": ["2026-07-01"], "open": "09:00"}]},
            ("2026-06-30", "close", "24:00"),
        ),
        (
            NIGHT,
            {"overrides": [{"dates": ["2026-07-01"], "close": "05:00"}]},
            ("2026-06-30", "close", "24:00"),
        ),
        (NIGHT | {"startDay": -1}, {"overrides": [CLOSED]}, ("2026-07-02", "open", "00:00")),
        (NIGHT, {"overrides": [{"dates": ["2026-07-01"], "close": "18:00"}]}, None),
        (NIGHT, {"holidays": ["2026-01-01"]}, None),
        (NIGHT, {"holidays": ["2026-07-01"], "overrides": [CLOSED | {"windows": [WHOLE_DAY]}]}, None),
        (NIGHT | {"end": "24:00"}, {"holidays": ["2026-07-01"]}, None),
    ],
)
def test_closed_date_that_is_still_open_gets_a_note(window, dated, remedy):
    spec = {"windows": [window], **dated}
    found = [it for it in lint_schedule(TIME_BASED, spec, at=NOW) if it.code != "HolidayReopened"]
    assert [(it.level, it.code) for it in found] == [("note", "ClosedDateOpen")] * bool(remedy)
    if remedy:
        day, field, time = remedy
        assert f'give {day} an override with {field}: "{time}"' in found[0].remedy
        spec["overrides"] = [*dated.get("overrides", ()), {"dates": [day], field: time}]
        assert lint_schedule(TIME_BASED, spec, at=NOW) == []


def test_whole_day_after_a_night_gets_no_note():
    nights = {"days": ["mon-fri"], "start": "19:00", "end": "07:00"}
    for start, codes in (("07:00", []), ("09:00", ["WindowOf24Hours"])):
        spec = {"windows": [nights, {"days": ["sat-sun"], "start": start, "end": start}]}
        assert [each.code for each in lint_schedule(TIME_BASED, spec)] == codes
