"""The printed schedule of every exchange in the package opens and closes at the exact times."""

import json
from datetime import UTC, date, datetime
from pathlib import Path
from typing import Any

import exchange_calendars
import pytest

from fivespot.cli.shared.calendars.exchanges import exchange_calendar
from fivespot.cli.shared.calendars.rules.sessions import spec_of_sessions
from fivespot.core.errors import InvalidSpec
from fivespot.core.schedule import CAPITAL_MARKETS, compile_schedule

GOLDEN = Path(__file__).parents[2] / "golden"
FIRST, LAST = date(2025, 1, 1), date(2027, 12, 31)
# Their holidays are announced for one year at a time.
UNTIL_2026 = {"XBOM", "XDFM", "XSES", "XSHG"}


def rows(name: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in (GOLDEN / name).read_text().splitlines()]


@pytest.mark.ci(4)
@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(exchange_calendars.get_calendar_names(include_aliases=False)))
def test_schedule_matches_the_exchange_at_every_minute(name: str) -> None:
    """The expected answers come from the package, minute by minute."""
    last = date(2026, 12, 31) if name in UNTIL_2026 else LAST
    found = exchange_calendar(name, FIRST, last)
    schedule = compile_schedule(CAPITAL_MARKETS, spec_of_sessions(found.calendar))
    package = exchange_calendars.get_calendar(name, start=FIRST.isoformat(), end=last.isoformat())
    minutes = package.minutes
    # A minute is named by its beginning. Those of the first and last days may lie outside the range.
    wanted = {int(stamp) // 60 for stamp in minutes.astype("int64") // 1_000_000_000}
    start = datetime.fromtimestamp(min(wanted) * 60, UTC)
    end = datetime.fromtimestamp((max(wanted) + 1) * 60, UTC)
    open_minutes = {
        minute
        for interval in schedule.intervals(start, end)
        for minute in range(int(interval.start.timestamp()) // 60, int(interval.end.timestamp()) // 60)
    }
    assert len(open_minutes ^ wanted) == 0


@pytest.mark.quick(0)
@pytest.mark.parametrize("row", rows("exchange_specs.jsonl"), ids=lambda row: row["exchange"])
def test_published_spec_is_reproduced(row: dict[str, Any]) -> None:
    found = spec_of_sessions(exchange_calendar(row["exchange"], FIRST, LAST).calendar)
    assert found == {key: value for key, value in row["spec"].items() if value != []}


@pytest.mark.quick(0)
@pytest.mark.parametrize("row", rows("exchange_truth.jsonl"), ids=lambda row: row["exchange"])
def test_published_opening_seconds_are_reproduced(row: dict[str, Any]) -> None:
    schedule = compile_schedule(
        CAPITAL_MARKETS, spec_of_sessions(exchange_calendar(row["exchange"], FIRST, LAST).calendar)
    )
    edges = [datetime.fromisoformat(row[key]) for key in ("from", "to")]
    found = [[int(at.timestamp()) for at in (span.start, span.end)] for span in schedule.intervals(*edges)]
    # The package was not asked about times before the first and after the last session.
    assert found[1:-1] == row["open"][1:-1]


@pytest.mark.slow
def test_old_name_of_a_zone_is_replaced() -> None:
    assert exchange_calendar("XTAE", FIRST, LAST).calendar.zone.key == "Asia/Jerusalem"


def test_alias_is_replaced_by_the_name_of_the_exchange() -> None:
    assert exchange_calendar("NYSE", FIRST, LAST).name == "XNYS"


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("name", "first", "last", "field"),
    [
        ("NOWHERE", FIRST, LAST, "EXCHANGE"),
        ("XSHG", FIRST, date(2060, 12, 31), "years"),
        ("XNYS", date(1600, 1, 1), LAST, "years"),
    ],
)
def test_unknown_exchange_or_range_is_refused(name: str, first: date, last: date, field: str) -> None:
    with pytest.raises(InvalidSpec) as refused:
        exchange_calendar(name, first, last)
    assert refused.value.field == field
