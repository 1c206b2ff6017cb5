"""Which of a holiday and an override's windows counts on a date that has both."""

from datetime import UTC, datetime
from typing import Any

import pytest

from fivespot.core.schedule import CAPITAL_MARKETS, TIME_BASED, compile_schedule, lint_schedule


def _june(entries: str) -> list[str]:
    """Return `3 8/12` as a date and a range of June 2026."""
    return ["/".join(f"2026-06-{int(day):02}" for day in entry.split("/")) for entry in entries.split()]


def _spec(holidays: str, dates: str) -> dict[str, Any]:
    override = {"dates": _june(dates), "windows": [{"start": "09:00", "end": "17:00"}]}
    return {"windows": [], "holidays": _june(holidays), "overrides": [override]}


def _open_days(kind: str, spec: dict[str, Any]) -> list[int]:
    schedule = compile_schedule(kind, spec)
    return [day for day in range(1, 31) if schedule.active(datetime(2026, 6, day, 12, tzinfo=UTC))]


@pytest.mark.parametrize(
    ("holidays", "dates", "open_days"),
    [
        pytest.param("3/4", "1/6", [1, 2, 5, 6], id="exams in a break"),
        pytest.param("1/6", "3", [3], id="working day in a holiday"),
        pytest.param("3", "3", [3], id="tie"),
        pytest.param("1/3", "3/5", [3, 4, 5], id="tie of ranges"),
        pytest.param("1/3 6/8", "3/6", [4, 5], id="shorter holidays at both ends"),
        pytest.param("4/5", "1/4 5/8", [1, 2, 3, 6, 7, 8], id="holiday across two entries"),
        pytest.param("1/9 4", "3/5", [3, 5], id="shortest of two holidays"),
        pytest.param("1/2 3/4", "2/4", [], id="holidays are not joined"),
        pytest.param("1/3", "2 10/13", [2, 10, 11, 12, 13], id="dates are not added up"),
    ],
)
def test_entry_with_fewer_days_wins(holidays: str, dates: str, open_days: list[int]) -> None:
    assert _open_days(TIME_BASED, _spec(holidays, dates)) == open_days


def test_override_of_a_market_always_wins() -> None:
    assert _open_days(CAPITAL_MARKETS, _spec("2", "1/3")) == [1, 2, 3]


@pytest.mark.parametrize(
    ("kind", "holidays", "dates", "named"),
    [
        (TIME_BASED, "3/4", "1/6", []),
        (TIME_BASED, "1/9 4", "3/5", ["no effect on 2026-06-03, 2026-06-05"]),
        (CAPITAL_MARKETS, "3", "1/6", ["no effect on 2026-06-03"]),
    ],
)
def test_lint_names_only_holidays_that_lose(kind: str, holidays: str, dates: str, named: list[str]) -> None:
    advice = lint_schedule(kind, _spec(holidays, dates))
    assert [each.text.partition(":")[0] for each in advice if each.field.startswith("holidays")] == named


def test_lint_names_the_night_that_reaches_into_exams() -> None:
    spec = _spec("3/4", "1/6")
    spec["overrides"][0]["windows"] = [{"start": "19:00", "end": "07:00"}]
    (advice,) = lint_schedule(TIME_BASED, spec)
    assert "2026-06-03 is still open until 07:00" in advice.text
