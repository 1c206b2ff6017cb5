"""What a schedule's annotations say about its calendar."""

from datetime import date, timedelta

import pytest

from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.origin import CalendarOrigin, origin_of
from fivespot.core import Fleet, InvalidSpec
from fivespot.core.names import (
    CALENDAR_ANNOTATION,
    CALENDAR_DAYS,
    CALENDAR_DURING,
    CALENDAR_MARGINS,
    CALENDAR_SOURCE,
)
from tests.support import builders

MADE = {CALENDAR_ANNOTATION: "term.ics", CALENDAR_DAYS: "1970-01-01/2199-12-31"}
DAYS = date(1970, 1, 1), date(2199, 12, 31)


def origin(annotations: dict[str, str]) -> CalendarOrigin | None:
    schedule = builders.time_based()
    schedule["metadata"]["annotations"] = annotations
    return origin_of(Fleet.from_documents([schedule]).providers[0])


def test_only_a_calendar_of_events_has_a_file() -> None:
    closed = MADE | {CALENDAR_DURING: "closed"}
    assert origin({CALENDAR_DURING: "closed"}) is None
    assert origin(closed).file == "term.ics"
    assert origin(MADE).file is None
    assert origin(closed | {CALENDAR_SOURCE: "exchange_calendars 4.13"}).file is None


def test_options_are_read_or_have_defaults() -> None:
    assert origin(MADE).options() == (DAYS, "open", Margins())
    given = MADE | {CALENDAR_DURING: "closed", CALENDAR_MARGINS: "90m/120m"}
    assert origin(given).options() == (DAYS, "closed", Margins(timedelta(minutes=90), timedelta(hours=2)))


@pytest.mark.parametrize(
    ("key", "value"),
    [
        (CALENDAR_DAYS, "2026-01-01"),
        (CALENDAR_DAYS, "2026-01-02/2026-01-01"),
        (CALENDAR_DAYS, "1969-12-31/2026-01-01"),
        (CALENDAR_DAYS, "2026-01-01/2200-01-01"),
        (CALENDAR_MARGINS, "1h/2h"),
        (CALENDAR_DURING, "never"),
    ],
)
def test_invalid_annotation_is_named(key: str, value: str) -> None:
    with pytest.raises(InvalidSpec) as refusal:
        origin(MADE | {key: value}).options()
    assert (refusal.value.field.endswith(f"[{key}]"), refusal.value.value) == (True, value)
