"""Sessions become a spec with the same opening times, or are refused."""

import json
from collections.abc import Iterator
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.cli.shared.calendars.rules.hours import DAY_MINUTES, Hours
from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar, session_minutes, spec_of_sessions
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.intervals import Interval, Mismatch, differences, merged
from fivespot.core.schedule import CAPITAL_MARKETS
from fivespot.core.times import zones

GOLDEN = Path(__file__).parents[3] / "golden"
SPECS = [json.loads(line) for line in (GOLDEN / "exchange_specs.jsonl").read_text().splitlines()]
FIRST, LAST = date(2026, 1, 1), date(2026, 12, 31)
LONDON, KOLKATA, NEW_YORK = (
    zones.zone(name) for name in ("Europe/London", "Asia/Kolkata", "America/New_York")
)


def local(zone: Any, day: date, start: str, end: str, *, shift: int = 0) -> Interval:
    """Return an interval in local time. It starts `shift` days after `day`."""

    def at(of: date, text: str) -> datetime:
        hour, minute = map(int, text.split(":"))
        return (
            datetime(of.year, of.month, of.day, tzinfo=zone) + timedelta(hours=hour, minutes=minute)
        ).astimezone(UTC)

    return at(day + timedelta(days=shift), start), at(day, end)


def weekdays(first: date = FIRST, last: date = LAST) -> Iterator[date]:
    for number in range((last - first).days + 1):
        day = first + timedelta(days=number)
        if day.weekday() < 5:
            yield day


def calendar(
    sessions: dict[date, tuple[Interval, ...]], zone: Any = LONDON, last: date = LAST
) -> SessionCalendar:
    return SessionCalendar(zone=zone, first=FIRST, last=last, sessions=sessions)


def drift(spec: dict[str, Any], made: SessionCalendar) -> list[Mismatch]:
    return differences(CAPITAL_MARKETS, spec, made.open_intervals(), made.covered_interval())


def usual(zone: Any = LONDON) -> dict[date, tuple[Interval, ...]]:
    return {day: (local(zone, day, "08:00", "16:30"),) for day in weekdays()}


def test_plain_week_is_one_window() -> None:
    assert spec_of_sessions(calendar(usual())) == {
        "timezone": "Europe/London",
        "windows": [{"days": ["mon-fri"], "start": "08:00", "end": "16:30"}],
    }


def test_special_days_are_holidays_clips_or_windows() -> None:
    sessions = usual()
    del sessions[date(2026, 12, 25)]
    for day in (date(2026, 12, 24), date(2026, 12, 31)):
        sessions[day] = (local(LONDON, day, "08:00", "12:30"),)
    sessions[date(2026, 1, 2)] = (local(LONDON, date(2026, 1, 2), "10:00", "16:30"),)
    sessions[date(2026, 3, 7)] = (local(LONDON, date(2026, 3, 7), "09:00", "11:00"),)
    spec = spec_of_sessions(calendar(sessions))
    assert spec["holidays"] == ["2026-12-25"]
    assert spec["overrides"] == [
        {"dates": ["2026-01-02"], "open": "10:00"},
        {"dates": ["2026-03-07"], "windows": [{"start": "09:00", "end": "11:00"}]},
        {"dates": ["2026-12-24", "2026-12-31"], "close": "12:30"},
    ]


def test_trading_day_may_begin_on_the_evening_before() -> None:
    sessions = {day: (local(LONDON, day, "17:00", "16:00", shift=-1),) for day in weekdays()}
    assert spec_of_sessions(calendar(sessions))["windows"] == [
        {"days": ["mon-fri"], "start": "17:00", "end": "16:00", "startDay": -1}
    ]


def test_full_day_ends_at_24_00() -> None:
    every = [FIRST + timedelta(days=number) for number in range(365)]
    sessions = {day: (local(LONDON, day, "00:00", "24:00"),) for day in every}
    assert spec_of_sessions(calendar(sessions))["windows"] == [
        {"days": ["mon-sun"], "start": "00:00", "end": "24:00"}
    ]


def test_breaks_and_special_weekdays_have_their_own_windows() -> None:
    sessions = {}
    for day in weekdays():
        morning, afternoon = local(KOLKATA, day, "09:00", "11:30"), local(KOLKATA, day, "12:30", "15:00")
        sessions[day] = (morning,) if day.weekday() == 4 else (morning, afternoon)
    assert spec_of_sessions(calendar(sessions, KOLKATA))["windows"] == [
        {"days": ["mon-fri"], "start": "09:00", "end": "11:30"},
        {"days": ["mon-thu"], "start": "12:30", "end": "15:00"},
    ]


@pytest.mark.quick(0)
def test_many_equal_days_are_split_into_several_overrides() -> None:
    """An override has at most 300 dates."""
    last = date(2028, 12, 31)
    sessions = {day: (local(LONDON, day, "08:00", "16:30"),) for day in weekdays(last=last)}
    short = [day for day in sessions if day.weekday() in (0, 2, 4) and day.month % 2]
    for day in short:
        sessions[day] = (local(LONDON, day, "08:00", "12:30"),)
    entries = spec_of_sessions(calendar(sessions, last=last))["overrides"]
    # A weekday that is short more often than not is usually short.
    assert all(len(entry["dates"]) <= 300 for entry in entries)
    assert drift(spec_of_sessions(calendar(sessions, last=last)), calendar(sessions, last=last)) == []


@pytest.mark.parametrize(
    ("interval", "words"),
    [
        ((datetime(2026, 3, 2, 8, 0, 30, tzinfo=UTC), datetime(2026, 3, 2, 9, tzinfo=UTC)), "whole minutes"),
        ((datetime(2026, 3, 2, 8, tzinfo=UTC), datetime(2026, 3, 3, 9, tzinfo=UTC)), "ends within a day"),
        ((datetime(2026, 2, 28, 8, tzinfo=UTC), datetime(2026, 3, 2, 9, tzinfo=UTC)), "the evening before"),
        ((datetime(2026, 3, 1, 18, tzinfo=UTC), datetime(2026, 3, 3, 1, tzinfo=UTC)), "ends within a day"),
    ],
)
def test_session_that_a_schedule_cannot_express_is_refused(interval: Interval, words: str) -> None:
    with pytest.raises(InvalidSpec, match=words) as refused:
        spec_of_sessions(calendar({date(2026, 3, 2): (interval,)}))
    assert refused.value.field == "2026-03-02"


def test_edge_at_a_time_that_occurs_twice_is_refused() -> None:
    """In New York, 01:30 occurs twice on 1 November. A window that ends then would open again."""
    day = date(2026, 11, 1)
    first = datetime(2026, 11, 1, 5, 30, tzinfo=UTC)
    assert [(first + timedelta(hours=n)).astimezone(NEW_YORK).strftime("%H:%M") for n in (0, 1)] == [
        "01:30"
    ] * 2
    sessions = {day: ((first - timedelta(minutes=30), first),)}
    with pytest.raises(InvalidSpec, match="as they are"):
        spec_of_sessions(calendar(sessions, NEW_YORK))


HOURS = st.tuples(st.integers(-1440, 1439), st.integers(1, 1440)).map(
    lambda pair: (pair[0], max(0, min(pair[0] + pair[1], 1440)) if pair[0] < 0 else pair[0] + pair[1])
)


@pytest.mark.quick(0)
@given(
    st.dictionaries(st.sampled_from(list(weekdays(last=date(2026, 2, 28)))), HOURS, min_size=1),
    st.sampled_from([0, 1]),
)
def test_schedule_matches_its_sessions_or_is_refused(shapes: dict[date, Hours], which: int) -> None:
    """The dates are in winter, so no clock changes."""
    zone = (LONDON, KOLKATA)[which]
    last = date(2026, 2, 28)
    sessions = {}
    for day, hours in shapes.items():
        midnight = datetime(day.year, day.month, day.day, tzinfo=zone).astimezone(UTC)
        sessions[day] = ((midnight + timedelta(minutes=hours[0]), midnight + timedelta(minutes=hours[1])),)
        assert session_minutes(day, sessions[day][0], zone) == hours
    made = calendar(sessions, zone, last)
    try:
        assert drift(spec_of_sessions(made), made) == []
    except InvalidSpec:
        # The usual session of a weekday may run past midnight, into the first day of the range.
        assert any(end > DAY_MINUTES for _, end in shapes.values())


def test_drift_lists_the_differences() -> None:
    spec = spec_of_sessions(calendar(usual()))
    moved = usual()
    day = date(2026, 6, 1)
    moved[day] = (local(LONDON, day, "09:00", "16:30"),)
    del moved[date(2026, 6, 2)]
    found = drift(spec, calendar(moved))
    assert found == [
        Mismatch(datetime(2026, 6, 1, 7, tzinfo=UTC), datetime(2026, 6, 1, 8, tzinfo=UTC), True),
        Mismatch(
            datetime(2026, 6, 2, 7, tzinfo=UTC),
            datetime(2026, 6, 2, 15, 30, tzinfo=UTC),
            True,
        ),
    ]
    assert str(found[0]) == "2026-06-01T07:00Z/2026-06-01T08:00Z is open"


def test_touching_intervals_are_merged() -> None:
    at = [datetime(2026, 3, 2, hour, tzinfo=UTC) for hour in range(6)]
    assert merged([(at[2], at[3]), (at[0], at[1]), (at[1], at[2]), (at[4], at[5]), (at[4], at[4])]) == [
        (at[0], at[3]),
        (at[4], at[5]),
    ]


# The independent oracle: what the exchanges published, and specs that were found to say the same.


@pytest.mark.quick(0)
@pytest.mark.parametrize("row", SPECS, ids=lambda row: row["exchange"])
def test_published_spec_of_an_exchange_is_reproduced(row: dict[str, Any]) -> None:
    (truth,) = [
        found
        for found in map(json.loads, (GOLDEN / "exchange_truth.jsonl").read_text().splitlines())
        if found["exchange"] == row["exchange"]
    ]
    zone = zones.zone(row["spec"]["timezone"])
    sessions: dict[date, list[Interval]] = {}
    for start, end in truth["open"]:
        begins, ends = (datetime.fromtimestamp(edge, UTC) for edge in (start, end))
        # A trading day is called after the date on which it closes.
        sessions.setdefault((ends - timedelta(seconds=1)).astimezone(zone).date(), []).append((begins, ends))
    made = SessionCalendar(
        zone=zone,
        first=date(2025, 1, 2),
        last=date(2027, 12, 30),
        sessions={day: tuple(found) for day, found in sessions.items()},
    )
    spec = spec_of_sessions(made)
    assert spec["windows"] == row["spec"]["windows"]
    assert set(spec.get("holidays", [])) == set(row["spec"].get("holidays", [])) - {
        "2025-01-01",
        "2027-12-31",
    }
