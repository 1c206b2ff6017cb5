"""Events become overrides: closed days, mornings and evenings, or windows. Other events are refused."""

from collections.abc import Callable
from datetime import UTC, date, datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.cli.shared.calendars.rules.events import CalendarEvent, EventCalendar, spec_of_events
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.intervals import Mismatch, differences
from fivespot.core.schedule import TIME_BASED, compile_schedule, lint_schedule
from fivespot.core.times import zones

LONDON = zones.zone("Europe/London")
FIRST, LAST = date(2026, 1, 1), date(2026, 12, 31)
SECOND = timedelta(seconds=1)


def at(text: str) -> datetime:
    return datetime.fromisoformat(text).replace(tzinfo=LONDON).astimezone(UTC)


def event(start: str, end: str, name: str = "freeze") -> CalendarEvent:
    """Return an event in London time. A date means its first midnight."""
    return CalendarEvent(name=name, start=at(start), end=at(end))


def calendar(*events: CalendarEvent, active: bool, zone: ZoneInfo = LONDON) -> EventCalendar:
    return EventCalendar(events=events, zone=zone, first=FIRST, last=LAST, is_open_during_events=active)


def overrides_of(events: EventCalendar) -> list[dict[str, Any]]:
    """Return the entries of the days with events."""
    found = spec_of_events(events, alone=False)["overrides"]
    return [entry for entry in found if entry.get("name") != "until midnight"]


def drift(spec: dict[str, Any], events: EventCalendar) -> list[Mismatch]:
    return differences(TIME_BASED, spec, events.open_intervals(), events.covered_interval())


def closed(*events: CalendarEvent) -> list[dict[str, Any]]:
    return overrides_of(calendar(*events, active=False))


def opened(*events: CalendarEvent) -> list[dict[str, Any]]:
    return overrides_of(calendar(*events, active=True))


def test_whole_days_are_closed_and_neighbours_are_a_range() -> None:
    assert closed(event("2026-12-24", "2026-12-28"), event("2026-05-01", "2026-05-02")) == [
        {"dates": ["2026-05-01", "2026-12-24/2026-12-27"], "name": "freeze", "windows": []}
    ]


@pytest.mark.parametrize(
    ("start", "end", "change"),
    [
        ("2026-03-02T00:00", "2026-03-02T09:30", {"open": "09:30"}),
        ("2026-03-02T17:00", "2026-03-03T00:00", {"close": "17:00"}),
        ("2026-03-02T00:00", "2026-03-03T00:00", {"windows": []}),
    ],
)
def test_event_closes_a_morning_an_evening_or_a_day(start: str, end: str, change: dict[str, Any]) -> None:
    assert closed(event(start, end)) == [{"dates": ["2026-03-02"], "name": "freeze", **change}]


def test_night_closes_an_evening_and_a_morning() -> None:
    assert closed(event("2026-03-02T22:00", "2026-03-04T06:00")) == [
        {"dates": ["2026-03-02"], "name": "freeze", "close": "22:00"},
        {"dates": ["2026-03-03"], "name": "freeze", "windows": []},
        {"dates": ["2026-03-04"], "name": "freeze", "open": "06:00"},
    ]


def test_events_of_one_day_share_an_override() -> None:
    found = closed(
        event("2026-03-02T00:00", "2026-03-02T08:00", "a"), event("2026-03-02T18:00", "2026-03-03T00:00", "b")
    )
    assert found == [{"dates": ["2026-03-02"], "name": "a; b", "open": "08:00", "close": "18:00"}]


def test_event_in_the_middle_of_a_day_is_refused() -> None:
    with pytest.raises(InvalidSpec, match="morning") as refused:
        closed(event("2026-03-02T12:00", "2026-03-02T13:00", "lunch"))
    assert refused.value.field == "2026-03-02"
    assert "lunch" in str(refused.value)


def test_events_of_a_day_are_its_windows_in_open_mode() -> None:
    found = opened(
        event("2026-03-02T12:00", "2026-03-02T13:00", "x"),
        event("2026-03-02T12:30", "2026-03-02T14:00", "x"),
        event("2026-03-02T20:00", "2026-03-03T00:00", "x"),
    )
    windows = [{"start": "12:00", "end": "14:00"}, {"start": "20:00", "end": "24:00"}]
    assert found == [{"dates": ["2026-03-02"], "name": "x", "windows": windows}]


def test_events_outside_the_range_or_without_length_are_ignored() -> None:
    assert closed(event("2025-12-30", "2026-01-01"), event("2027-01-01", "2027-01-05")) == []
    assert closed(event("2026-03-02T12:00", "2026-03-02T12:00")) == []


def test_seconds_are_refused() -> None:
    with pytest.raises(InvalidSpec, match="whole minutes"):
        closed(CalendarEvent(name="x", start=at("2026-03-02T00:00:30"), end=at("2026-03-02T01:00")))


def test_event_without_a_name_is_accepted() -> None:
    assert closed(event("2026-03-02", "2026-03-03", "")) == [{"dates": ["2026-03-02"], "windows": []}]


NIGHTS = [
    {"days": ["mon-fri"], "start": "19:00", "end": "07:00"},
    {"days": ["sat-sun"], "start": "07:00", "end": "07:00"},
]


@pytest.mark.parametrize(
    "spans",
    [
        [("2026-03-04", "2026-03-05")],
        [("2026-01-01", "2026-01-02")],
        [("2026-03-28", "2026-03-31")],
        [("2026-03-04", "2026-03-04T05:00")],
        [("2026-03-04T05:00", "2026-03-05")],
        [("2026-03-04T22:00", "2026-03-06T09:00")],
        [("2026-03-04", "2026-03-04T09:00"), ("2026-03-05", "2026-03-06"), ("2026-03-07", "2026-03-08")],
    ],
)
def test_overrides_close_a_night_schedule_during_each_event(spans: list[tuple[str, str]]) -> None:
    events = calendar(*(event(*span) for span in spans), active=False)
    spec = spec_of_events(events, alone=False) | {"windows": NIGHTS}
    nights = compile_schedule(TIME_BASED, spec)
    for one in events.events:
        assert not nights.active(one.start)
        assert nights.next_transition(one.start) >= one.end
    assert nights.active(events.events[0].start.astimezone(LONDON).replace(hour=0) - SECOND)
    assert [it for it in lint_schedule(TIME_BASED, spec) if "24 hours" not in it.text] == []


def test_event_from_nine_on_spares_the_night_before() -> None:
    events = calendar(event("2026-03-04T09:00", "2026-03-05"), active=False)
    nights = compile_schedule(TIME_BASED, spec_of_events(events, alone=False) | {"windows": NIGHTS})
    assert nights.active(at("2026-03-04T06:59"))


def test_day_of_an_opening_event_is_open_only_then() -> None:
    events = calendar(event("2026-03-04T10:00", "2026-03-04T12:00"), active=True)
    nights = compile_schedule(TIME_BASED, spec_of_events(events, alone=False) | {"windows": NIGHTS})
    assert nights.next_transition(at("2026-03-04")) == at("2026-03-04T10:00")


MOMENTS = st.integers(0, 60 * 24).map(
    lambda quarter: datetime(2026, 1, 5, tzinfo=UTC) + timedelta(minutes=15 * quarter)
)


@pytest.mark.quick(0)
@given(st.lists(st.tuples(MOMENTS, st.integers(1, 400)), min_size=1, max_size=5))
def test_schedule_is_open_only_during_the_events(spans: list[tuple[datetime, int]]) -> None:
    """The dates are in winter, so no clock changes. The schedule has no other windows."""
    events = [
        CalendarEvent(name="", start=start, end=start + timedelta(minutes=15 * long)) for start, long in spans
    ]
    spec = {"timezone": "Europe/London", "windows": [], "overrides": opened(*events)}
    schedule = compile_schedule(TIME_BASED, spec)
    begin, end = datetime(2026, 1, 1, tzinfo=UTC), datetime(2026, 3, 20, tzinfo=UTC)
    for quarter in range(0, int((end - begin) / timedelta(minutes=15)), 7):
        now = begin + timedelta(minutes=15 * quarter)
        assert schedule.active(now) is any(event.start <= now < event.end for event in events)


NEW_YORK = zones.zone("America/New_York")


def odd(begins: str, ends: str) -> CalendarEvent:
    """Return an event on the day on which 01:30 occurs twice in New York, at 05:30Z and at 06:30Z."""
    edges = [datetime.fromisoformat(f"2026-11-{text}Z") for text in (begins, ends)]
    return CalendarEvent(name="odd", start=edges[0], end=edges[1])


@pytest.mark.quick(0)
@pytest.mark.parametrize("active", [True, False])
@pytest.mark.parametrize("make", [overrides_of, spec_of_events])
@pytest.mark.parametrize(
    ("begins", "ends", "middle"),
    [
        ("01T05:30", "01T06:30", False),
        ("01T05:45", "01T06:15", False),
        # An hour of it comes again after the event has ended, or has come before it began.
        ("01T05:00", "01T05:30", True),
        ("01T06:00", "01T07:00", True),
        ("01T05:30", "02T05:00", False),
        ("01T04:00", "01T05:30", False),
    ],
)
def test_time_that_occurs_twice_is_refused(
    begins: str, ends: str, make: Callable[[EventCalendar], object], *, middle: bool, active: bool
) -> None:
    # Beside windows of others the middle of a day cannot be closed anyway.
    words = "closes a day's morning" if middle and not active and make is overrides_of else "twice"
    with pytest.raises(InvalidSpec, match=words) as refused:
        make(calendar(odd(begins, ends), active=active, zone=NEW_YORK))
    assert refused.value.field == "2026-11-01"
    assert "odd" in str(refused.value)


@pytest.mark.quick(0)
@pytest.mark.ci(8)
@pytest.mark.parametrize(
    ("zone", "day", "first", "last"),
    [
        # The clock goes back at midnight, over midnight, by half an hour; a day is left out.
        ("America/Havana", "2026-11-01", date(2026, 1, 1), date(2026, 12, 31)),
        ("America/St_Johns", "2010-11-07", date(2010, 1, 1), date(2010, 12, 31)),
        ("Australia/Lord_Howe", "2026-04-05", date(2026, 1, 1), date(2026, 12, 31)),
        ("Pacific/Apia", "2011-12-30", date(2011, 1, 1), date(2012, 12, 31)),
    ],
)
@pytest.mark.parametrize("active", [True, False])
@pytest.mark.parametrize("hours", [1, 3, 30])
def test_events_around_clock_changes_are_exact_or_refused(
    zone: str, day: str, first: date, last: date, hours: int, *, active: bool
) -> None:
    where, noon = zones.zone(zone), datetime.fromisoformat(f"{day}T12:00Z")
    said, refused = 0, list[str]()
    for quarter in range(-24 * 4 * 2, 24 * 4 * 2):
        start = noon + timedelta(minutes=15 * quarter)
        events = EventCalendar(
            events=(CalendarEvent(name="x", start=start, end=start + timedelta(hours=hours)),),
            zone=where,
            first=first,
            last=last,
            is_open_during_events=active,
        )
        try:
            spec = spec_of_events(events)
        except InvalidSpec as error:
            refused.append(str(error))
            continue
        said += 1
        schedule = compile_schedule(TIME_BASED, spec)
        for moment in (
            start - SECOND,
            start,
            start + timedelta(hours=hours) - SECOND,
            start + timedelta(hours=hours),
        ):
            during = start <= moment < start + timedelta(hours=hours)
            assert schedule.active(moment) is (during is active)
    assert said > 300
    assert all("twice" in told for told in refused)


@pytest.mark.parametrize("active", [True, False])
@pytest.mark.parametrize(
    ("start", "end"),
    [
        (datetime(2026, 12, 30, 12, tzinfo=UTC), datetime.max.replace(tzinfo=UTC)),
        (datetime.min.replace(tzinfo=UTC), datetime(2026, 1, 2, 12, tzinfo=UTC)),
    ],
)
def test_event_without_end_is_clipped_to_the_range(start: datetime, end: datetime, *, active: bool) -> None:
    events = calendar(
        CalendarEvent(name="x", start=start, end=end), active=active, zone=zones.zone("Pacific/Kiritimati")
    )
    assert drift(spec_of_events(events), events) == []


@pytest.mark.parametrize("active", [True, False])
def test_event_around_a_clock_change_is_exact(*, active: bool) -> None:
    spring = CalendarEvent(
        name="spring",
        start=datetime.fromisoformat("2026-03-08T06:00Z"),
        end=datetime.fromisoformat("2026-03-08T07:00Z"),
    )
    events = calendar(odd("01T04:30", "01T07:30"), spring, active=active, zone=NEW_YORK)
    assert drift(spec_of_events(events), events) == []


SPANS = st.lists(
    st.tuples(
        st.integers(0, 4 * 366).map(
            lambda quarter: datetime(2026, 1, 1, tzinfo=UTC) + timedelta(hours=6 * quarter)
        ),
        st.integers(1, 400).map(lambda quarter: timedelta(minutes=15 * quarter)),
    ),
    min_size=1,
    max_size=6,
)


@pytest.mark.quick(0)
@given(SPANS, st.booleans())
def test_schedule_of_events_alone_follows_them(
    spans: list[tuple[datetime, timedelta]],
    active: bool,
) -> None:
    """The clock of this zone never changes, so no event is refused, not even in the middle of a day."""
    events = [CalendarEvent(name="", start=start, end=start + long) for start, long in spans]
    spec = spec_of_events(calendar(*events, active=active, zone=zones.zone("Asia/Kolkata")))
    schedule = compile_schedule(TIME_BASED, spec)
    edges = {edge for event in events for edge in (event.start, event.end)}
    for now in sorted(edges | {edge - timedelta(seconds=1) for edge in edges}):
        assert isinstance(now, datetime)
        if FIRST < now.date() < LAST:
            during = any(event.start <= now < event.end for event in events)
            assert schedule.active(now) is (during is active)


def test_drift_from_the_events_is_listed() -> None:
    lunch = calendar(event("2026-03-02T12:00", "2026-03-02T13:00", "lunch"), active=False)
    spec = spec_of_events(lunch)
    assert spec["overrides"] == [
        {
            "dates": ["2026-03-02"],
            "name": "lunch",
            "windows": [{"start": "00:00", "end": "12:00"}, {"start": "13:00", "end": "24:00"}],
        }
    ]
    later = calendar(event("2026-03-02T12:30", "2026-03-02T13:00", "lunch"), active=False)
    assert [str(found) for found in drift(spec, later)] == ["2026-03-02T12:00Z/2026-03-02T12:30Z is closed"]


def test_too_many_windows_are_refused() -> None:
    crowd = [
        event(f"2026-03-02T{n // 6:02}:{n % 6}0", f"2026-03-02T{n // 6:02}:{n % 6}5") for n in range(6 * 20)
    ]
    with pytest.raises(InvalidSpec, match="windows"):
        opened(*crowd)
