"""An invalid spec is refused with field, value and remedy. No other error occurs."""

import copy
import datetime as dt
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.core.api.schedules import MAX_DATES, MAX_ENTRIES
from fivespot.core.errors import InvalidSpec
from fivespot.core.schedule import CAPITAL_MARKETS, KINDS, TIME_BASED, compile_schedule
from fivespot.core.schedule.engine import read_schedule
from tests.support import strategies
from tests.support.sizes import examples

WINDOW = {"days": ["mon-fri"], "start": "09:30", "end": "16:00"}
TIME_BASED_SPEC: dict[str, Any] = {
    "timezone": "Europe/London",
    "enabled": True,
    "daysOfWeek": ["mon-fri", "sun"],
    "hoursOfDay": ["9-17", "20"],
    "windows": [WINDOW, {**WINDOW, "startDay": -1}],
    "holidays": ["2026-12-25", "2026-12-28/2026-12-30"],
    "overrides": [
        {"dates": ["2026-11-27", "2026-12-24"], "name": "half day", "open": "10:00", "close": "13:00"},
        {"dates": ["2026-11-30"], "windows": [{"start": "22:00", "end": "06:00", "startDay": 0}]},
    ],
    "validFrom": "2026-01-01",
    "validThrough": "2026-12-31",
}
SESSION = {"daysOfWeek": ["mon-fri"], "hoursOfDay": ["9-15"]}
MARKETS_SPEC: dict[str, Any] = {
    "sessions": [SESSION, SESSION],
    "earlyCloses": [{"date": "2026-12-24", "closeHour": 12}],
    **{name: TIME_BASED_SPEC[name] for name in ("timezone", "windows", "holidays", "overrides")},
}


def deep() -> list[Any]:
    nested: list[Any] = []
    for _ in range(100_000):
        nested = [nested]
    return nested


def laughs() -> list[Any]:
    nested: list[Any] = ["ha"]
    for _ in range(60):
        nested = [nested] * 9
    return nested


class Odd:
    """An object that no YAML or JSON reader returns."""


GARBAGE: dict[str, Any] = {
    "null": None,
    "true": True,
    "zero": 0,
    "minus one": -1,
    "huge": 10**5000,
    "float": 9.5,
    "nan": float("nan"),
    "empty text": "",
    "blank": " ",
    "nul": "\x00",
    "surrogate": "\udcff",
    "arabic": "٩",
    "long text": "x" * 2_000_000,
    "long list": ["mon"] * 500_000,
    "deep": deep(),
    "aliases": laughs(),
    "empty list": [],
    "list of null": [None],
    "list of numbers": [9],
    "empty mapping": {},
    "odd keys": {None: 1, 2: 3, "\udcff": 4},
    "long key": {"x" * 1_000_000: None},
    "bytes": b"mon",
    "date": dt.date(2026, 12, 25),
    "datetime": dt.datetime(2026, 12, 25, tzinfo=dt.UTC),
    "set": {"mon"},
    "odd": Odd(),
}


def places(node: Any, path: tuple[Any, ...] = ()) -> list[tuple[Any, ...]]:
    """Return the paths of every value inside `node`."""
    found = [path] if path else []
    children = node.items() if isinstance(node, dict) else enumerate(node) if isinstance(node, list) else ()
    for key, child in children:
        found += places(child, (*path, key))
    return found


def replaced(spec: dict[str, Any], path: tuple[Any, ...], value: Any) -> dict[str, Any]:
    changed: Any = copy.copy(spec)
    node = changed
    for key in path[:-1]:
        node[key] = copy.copy(node[key])
        node = node[key]
    node[path[-1]] = value
    return changed


def written(path: tuple[Any, ...]) -> str:
    return "".join(f"[{key}]" if isinstance(key, int) else f".{key}" for key in path).removeprefix(".")


def error_of(kind: Any, spec: Any) -> InvalidSpec | None:
    """Return the refusal of `spec`, or None if it is accepted. Any other exception fails the test."""
    try:
        read_schedule(kind, spec)
    except InvalidSpec as error:
        if not error.remedy:
            raise
        return error
    return None


def refusal(kind: Any, spec: Any) -> InvalidSpec:
    error = error_of(kind, spec)
    assert error is not None
    assert len(str(error)) < 2000
    return error


@pytest.mark.quick(0)
@pytest.mark.parametrize("path", [*places(TIME_BASED_SPEC), *places(MARKETS_SPEC)[:11]], ids=written)
def test_invalid_value_at_any_path_is_refused_by_field(path):
    kind, spec = (
        (TIME_BASED, TIME_BASED_SPEC) if path[0] in TIME_BASED_SPEC else (CAPITAL_MARKETS, MARKETS_SPEC)
    )
    refused = {name: error_of(kind, replaced(spec, path, value)) for name, value in GARBAGE.items()}
    errors = {name: error for name, error in refused.items() if error is not None}
    assert {name for name, error in errors.items() if not error.field.startswith(written(path))} == set()
    assert {name for name, error in errors.items() if len(str(error)) > 2000} == set()
    assert len(errors) > len(GARBAGE) - 7


@pytest.mark.quick(0)
@pytest.mark.parametrize("name", GARBAGE)
def test_value_that_is_no_spec_is_refused(name):
    error = refusal(TIME_BASED, GARBAGE[name])
    assert isinstance(error.field, str)


@pytest.mark.parametrize("kind", [None, "", "timeBasedSpotSchedule", "ManualSpotSchedule", 5, [], "\udcff"])
def test_unknown_kind_is_refused(kind):
    assert refusal(kind, TIME_BASED_SPEC).field == "kind"
    assert str(refusal(kind, None)) == str(refusal(kind, TIME_BASED_SPEC))


json_values = st.recursive(
    st.none()
    | st.booleans()
    | st.integers()
    | st.floats()
    | st.text(max_size=8)
    | st.sampled_from(["mon", "9", "09:30"]),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=8), inner, max_size=3),
    max_leaves=8,
)


@pytest.mark.quick(0)
@examples(120)
@given(strategies.schedules(), st.data())
def test_random_value_is_accepted_or_refused_by_field(schedule, data):
    kind, spec = schedule
    path = data.draw(st.sampled_from(places(spec)))
    changed = replaced(spec, path, data.draw(json_values))
    error = error_of(kind, changed)
    # A rule about two fields names one of them, or none.
    assert error is None or error.field.partition("[")[0].partition(".")[0] in ("", *changed)


@pytest.mark.quick(0)
@examples(120)
@given(
    st.sampled_from(KINDS),
    st.dictionaries(st.sampled_from([*TIME_BASED_SPEC, *MARKETS_SPEC, "x"]), json_values),
)
def test_random_mapping_is_accepted_or_refused(kind, spec):
    error = error_of(kind, spec)
    assert error is None or error.remedy


HOURS = {"daysOfWeek": ["mon-fri"], "hoursOfDay": ["9-17"]}


@pytest.mark.parametrize(
    ("kind", "spec", "field", "remedy"),
    [
        (TIME_BASED, {"daysOfWeek": ["mon"]}, "", "daysOfWeek and hoursOfDay, or windows"),
        (CAPITAL_MARKETS, {}, "", "sessions, or windows"),
        (CAPITAL_MARKETS, {"sessions": [{"daysOfWeek": ["mon"]}]}, "sessions[0].hoursOfDay", "missing"),
        (
            CAPITAL_MARKETS,
            {"sessions": [{"daysOfWeek": ["Mon"], "hoursOfDay": []}]},
            "sessions[0].daysOfWeek[0]",
            "days",
        ),
        (CAPITAL_MARKETS, {"sessions": [], "enabled": True}, "enabled", "known here: timezone, windows"),
        (CAPITAL_MARKETS, {"sessions": [], "hoursOfDay": ["9"]}, "hoursOfDay", "sessions"),
        (TIME_BASED, {**HOURS, "hoursOfDays": []}, "hoursOfDays", "hoursOfDay"),
        (TIME_BASED, {"daysOfWeek": ["mon"], "hoursOfDay": ["9", 9]}, "hoursOfDay[1]", "quote it"),
        (TIME_BASED, {"daysOfWeek": "mon", "hoursOfDay": []}, "daysOfWeek", "list"),
        (TIME_BASED, {**HOURS, "enabled": "false"}, "enabled", "true or false"),
        (TIME_BASED, {**HOURS, "timezone": "EDT"}, "timezone", "abbreviation"),
        (TIME_BASED, {**HOURS, "timezone": ""}, "timezone", "IANA"),
        (TIME_BASED, {"windows": [{**WINDOW, "start": "9:30"}]}, "windows[0].start", "HH:MM"),
        (TIME_BASED, {"windows": [{**WINDOW, "start": "24:00"}]}, "windows[0].start", "23:59"),
        (TIME_BASED, {"windows": [{**WINDOW, "end": "24:01"}]}, "windows[0].end", "24:00"),
        (TIME_BASED, {"windows": [{**WINDOW, "end": 960}]}, "windows[0].end", "quote it"),
        (TIME_BASED, {"windows": [WINDOW, {"days": ["mon"], "end": "16:00"}]}, "windows[1].start", "missing"),
        (TIME_BASED, {"windows": [{"start": "09:00", "end": "16:00"}]}, "windows[0].days", "missing"),
        (TIME_BASED, {"windows": [{**WINDOW, "startDay": 1}]}, "windows[0].startDay", "0, or -1"),
        (TIME_BASED, {"windows": [{**WINDOW, "startDay": False}]}, "windows[0].startDay", "whole number"),
        (TIME_BASED, {**HOURS, "holidays": ["2026-02-30"]}, "holidays[0]", "real dates"),
        (TIME_BASED, {**HOURS, "holidays": [dt.date(2026, 12, 25)]}, "holidays[0]", "quote it"),
        (TIME_BASED, {**HOURS, "holidays": ["2026-12-26/2026-12-24"]}, "holidays[0]", "backwards"),
        (TIME_BASED, {**HOURS, "overrides": [{"name": "x"}]}, "overrides[0].dates", "missing"),
        (
            TIME_BASED,
            {**HOURS, "overrides": [{"dates": ["2026-01-01", "2026-01-01"]}]},
            "overrides[0].dates[1]",
            "one",
        ),
        (
            TIME_BASED,
            {
                **HOURS,
                "overrides": [{"dates": ["2026-01-01/2026-01-09"]}, {"dates": ["2026-02-01", "2026-01-05"]}],
            },
            "overrides[1].dates[1]",
            "overrides[0].dates[0]",
        ),
        (
            TIME_BASED,
            {**HOURS, "overrides": [{"dates": ["2026-01-01"], "windows": [WINDOW]}]},
            "overrides[0].windows[0].days",
            "known here: start",
        ),
        (
            TIME_BASED,
            {**HOURS, "overrides": [{"dates": ["2026-01-01"], "open": "24:00"}]},
            "overrides[0].open",
            "23:59",
        ),
        (TIME_BASED, {**HOURS, "validFrom": "2026-01-01/2026-01-02"}, "validFrom", "YYYY-MM-DD"),
        (
            TIME_BASED,
            {**HOURS, "validFrom": "2026-01-02", "validThrough": "2026-01-01"},
            "validFrom",
            "must not be after validThrough",
        ),
        (
            CAPITAL_MARKETS,
            {"sessions": [], "earlyCloses": [{"date": "2026-01-01"}]},
            "earlyCloses[0].closeHour",
            "missing",
        ),
        (
            CAPITAL_MARKETS,
            {"sessions": [], "earlyCloses": [{"date": "2026-01-01", "closeHour": 24}]},
            "earlyCloses[0].closeHour",
            "0 to 23",
        ),
        (
            CAPITAL_MARKETS,
            {"sessions": [], "earlyCloses": [{"date": "2026-01-01", "closeHour": True}]},
            "earlyCloses[0].closeHour",
            "whole number",
        ),
    ],
)
def test_invalid_spec_is_refused_with_field_and_remedy(kind, spec, field, remedy):
    error = refusal(kind, spec)
    assert error.field == field
    assert remedy in error.remedy


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("name", "entry"),
    [
        ("windows", WINDOW),
        ("holidays", "2026-12-25"),
        ("sessions", SESSION),
        ("earlyCloses", {"date": "2026-12-24", "closeHour": 12}),
    ],
)
def test_list_above_its_limit_is_refused_with_the_limit(name, entry):
    spec = {"sessions": [], name: [entry] * MAX_ENTRIES}
    compile_schedule(CAPITAL_MARKETS, spec)
    error = refusal(CAPITAL_MARKETS, {**spec, name: [entry] * (MAX_ENTRIES + 1)})
    assert error.field == name
    assert str(MAX_ENTRIES) in error.remedy


def test_hour_fields_are_checked_even_beside_windows():
    assert refusal(TIME_BASED, {"windows": [WINDOW], "hoursOfDay": ["24"]}).field == "hoursOfDay[0]"


@pytest.mark.slow
def test_largest_possible_spec_compiles_fast():
    start = dt.date(1000, 1, 1)
    days = [str(start + dt.timedelta(days=2 * index)) for index in range(MAX_DATES * 60)]
    spec = {
        "windows": [
            {
                "days": ["mon-sun"],
                "start": f"{minute // 60:02}:{minute % 60:02}",
                "end": f"{minute // 60:02}:{minute % 60 + 1:02}",
            }
            for minute in range(0, 1440, 2)
        ],
        "overrides": [
            {"dates": days[index : index + MAX_DATES], "close": "13:00"}
            for index in range(0, len(days), MAX_DATES)
        ],
    }
    schedule = compile_schedule(TIME_BASED, spec)
    noon = dt.datetime(1111, 6, 11, 12, tzinfo=dt.UTC)
    assert schedule.next_transition(noon) == noon + dt.timedelta(minutes=1)
    assert schedule.prev_transition(noon + dt.timedelta(hours=2)) is not None
