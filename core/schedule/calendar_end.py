"""The last day for which a schedule was written. The commands and a gauge report it."""

import contextlib
from collections.abc import Mapping, Sequence
from datetime import date, datetime, time, timedelta
from typing import Any, Final

import attrs

from fivespot.core.api.kinds import CAPITAL_MARKETS
from fivespot.core.names import CALENDAR_DAYS
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.times import zones

WARN_BEFORE_END: Final = timedelta(days=30)
VALID_THROUGH: Final = "spec.validThrough"

_DAYS: Final = f"metadata.annotations.{CALENDAR_DAYS}"
_EFFECTS: Final = {
    VALID_THROUGH: "the schedule is never active",
    _DAYS: "the schedule knows no holidays or events",
}
HOLIDAYS: Final = "spec.holidays"


@attrs.frozen(kw_only=True)
class CalendarEnd:
    """The end of a calendar.

    Attributes:
        field: the path of the field that sets the end.
        last_day: the last date that the calendar covers, in the zone of the schedule.
        timestamp: Unix seconds at the end of that day.
        is_last_imported_day: whether `5spot calendar` has imported no later day.
    """

    field: str
    last_day: date
    timestamp: float
    is_last_imported_day: bool = False

    def warning(self, now: datetime) -> Remark | None:
        """Return a warning if the calendar has ended or ends within `WARN_BEFORE_END`."""
        seconds_left = self.timestamp - now.timestamp()
        if seconds_left > WARN_BEFORE_END.total_seconds():
            return None
        ends = "ends" if seconds_left > 0 else "ended"
        text = f"the calendar {ends} on {self.last_day}; after that day, {_EFFECTS[self.field]}"
        # With a later validThrough, a timetable would lend its hosts during the next term's classes.
        remedy = (
            "print it again with `5spot calendar`, from a newer export or with later --years"
            if self.is_last_imported_day
            else "write a later date, or remove validThrough"
        )
        return warning.on_field("CalendarEnds", self.field, None, text, remedy)


def calendar_end(schedule: Mapping[str, Any]) -> CalendarEnd | None:
    """Return the last day that the calendar of a schedule, a whole object with a valid spec, covers.

    Two fields can name such a day. The earlier day counts; the result is None if neither field has a date.

    * `spec.validThrough`: after that day, the schedule is never active.
    * The annotation with the days that `5spot calendar` has imported: after them, no holidays are known.
    """
    spec = schedule["spec"]
    annotations = schedule["metadata"].get("annotations") or {}
    last_day_by_field = {}
    for field, text in (
        (VALID_THROUGH, spec.get("validThrough")),
        (_DAYS, annotations.get(CALENDAR_DAYS)),
    ):
        with contextlib.suppress(ValueError):  # the field is missing, or the annotation has no date
            last_date = (text or "").rpartition("/")[2]  # the annotation is a range: `first/last`
            last_day_by_field[field] = date.fromisoformat(last_date)
    if not last_day_by_field:
        return None
    field = min(last_day_by_field, key=last_day_by_field.__getitem__)
    last_day = last_day_by_field[field]
    zone = zones.zone(spec.get("timezone") or zones.DEFAULT_ZONE)
    # Add a second to 23:59:59, because the next midnight may be in the year 10000, which datetime refuses.
    # If the clock is put back and 23:59:59 occurs twice, `fold=1` selects the second occurrence.
    last_second = datetime.combine(last_day, time(23, 59, 59, fold=1), zone)
    return CalendarEnd(
        field=field,
        last_day=last_day,
        timestamp=last_second.timestamp() + 1,
        is_last_imported_day=last_day_by_field.get(_DAYS) == last_day,
    )


def end_warning(kind: str, schedule: Mapping[str, Any], start: datetime, through: datetime) -> Remark | None:
    """Return a warning if a calendar ends before `through`, or within `WARN_BEFORE_END` after it.

    The text says "ended" only for an end before `start`. If a market names no end, the year of its last
    holiday counts. That is a guess, and so only a note.
    """
    if end := calendar_end(schedule):
        until_last_second = timedelta(seconds=max(end.timestamp - 1 - start.timestamp(), 0))
        return end.warning(start + min(until_last_second, through - start))
    if kind == CAPITAL_MARKETS.name:
        return _missing_holidays_note(schedule["spec"].get("holidays") or (), through)
    return None


def _missing_holidays_note(holidays: Sequence[str], now: datetime) -> Remark | None:
    # A holiday is a date, or a range `first/last`. Take the year of its last day.
    year = max((int(text.rpartition("/")[2][:4]) for text in holidays), default=None)
    if year is None or date(year, 12, 31) - now.date() >= WARN_BEFORE_END:
        return None
    text = f"the calendar has no holiday after {year}, so the market then opens on holidays, too"
    return note.on_field("HolidaysEnd", HOLIDAYS, None, text, "add those of later years")
