"""Day and hour tokens, clock times and dates in a spec, and the patterns of the CRD."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from fivespot.core.api.schedules import DAYS, END, HOURS, START
from fivespot.core.errors import InvalidSpec
from fivespot.core.schedule import TIME_BASED, grammar, read_spec
from fivespot.core.schedule.dates import days_of

VECTORS = [
    json.loads(line)
    for line in (Path(__file__).parents[2] / "golden" / "grammar.jsonl")
    .read_text(encoding="utf-8")
    .splitlines()
]
FIELDS = {"days": "daysOfWeek", "hours": "hoursOfDay"}


def read(**fields: Any) -> Any:
    return read_spec(TIME_BASED, {"daysOfWeek": [], "hoursOfDay": [], **fields})


@pytest.mark.quick(0)
@pytest.mark.parametrize("row", VECTORS, ids=lambda row: f"{row['kind']}-{row['input']}")
def test_token_means_what_the_vector_says(row):
    field = FIELDS[row["kind"]]
    if row["expect"] == "error":
        with pytest.raises(InvalidSpec) as refused:
            read(**{field: row["input"]})
        assert refused.value.field == f"{field}[0]"
    else:
        read(**{field: row["input"]})
        assert getattr(grammar, row["kind"])(row["input"]) == set(row["expect"])


@pytest.mark.parametrize(
    "text", ["9:30", "+09:30", "09:30:00", "24:00", " 09:30", "09:30\n", "٠٩:30", "0930", ""]
)
def test_start_must_be_written_hh_mm(text):
    with pytest.raises(InvalidSpec, match="HH:MM"):
        read(windows=[{"days": [], "start": text, "end": "24:00"}])


@pytest.mark.parametrize(
    "text",
    [
        *("2026-02-30", "2025-02-29", "2100-02-29", "0000-01-01", "2026-04-31"),
        *("2026-1-1", "20260101", "2026-W01-1", "2026-01-01T00:00:00Z", "2026-01-01\n", "٢٠٢٦-01-01"),
    ],
)
def test_invalid_date_is_refused(text):
    with pytest.raises(InvalidSpec, match="YYYY-MM-DD"):
        read(validFrom=text)


def test_range_of_one_day_is_a_day():
    days = days_of("2026-12-24/2026-12-24")
    assert days.first == days.last


@pytest.mark.parametrize("bounds", [DAYS.item, HOURS.item, START, END], ids=lambda bounds: bounds.remedy[:20])
def test_pattern_means_the_same_in_go(bounds):
    pattern = bounds.pattern
    assert pattern.startswith("^")
    assert pattern.endswith("$")
    assert not re.search(r"\\[^tnvfr+]|\(\?", pattern)
    assert pattern.isascii()
