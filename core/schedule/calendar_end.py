"""The ends of the days for which a schedule was written. The commands report both, and a gauge the last."""

import contextlib
from collections.abc import Mapping, Sequence
from datetime import date, datetime, time, timedelta
from typing import Any, Final

import attrs

from fivespot.core.api.kinds import CAPITAL_MARKETS, TIME_BASED
from fivespot.core.names import CALENDAR_DAYS
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.times import zones

WARN_BEFORE_END: Final = timedelta(days=30)
VALID_THROUGH: Final = "spec.validThrough"

_DAYS: Final = f"metadata.annotations.{CALENDAR_DAYS}"
HOLIDAYS: Final = "spec.holidays"


@attrs.frozen(kw_only=True)
class CalendarEnd:
    """The end of a calendar.

    Attributes:
        field: the path of the field that sets the end.
        last_day: the last date that the calendar covers, in the zone of the schedule.
        timestamp: Unix seconds at the end of that day.
        timezone: the zone of the schedule.
        last_imported_day: the last day that `5spot calendar` has imported; None if a person wrote the dates.
        is_from_file: whether `5spot calendar --ics` has made the schedule.
        has_unknown_days: whether the schedule has `otherDaysUnknown`, and is enabled.
    """

    field: str
    last_day: date
    timestamp: float
    timezone: str
    last_imported_day: date | None
    is_from_file: bool
    has_unknown_days: bool

    def warning(self, now: datetime, *, is_simulated: bool = False) -> Remark | None:
        """Return a warning if the calendar has ended or ends within `WARN_BEFORE_END`.

        If `now` `is_simulated`, the remedy does not take it for today.
        """
        seconds_left = self.timestamp - now.timestamp()
        if seconds_left > WARN_BEFORE_END.total_seconds():
            return None
        ends = "ends" if seconds_left > 0 else "ended"
        text = f"the calendar {ends} on {self.last_day}; after that day, {self._effect()}"
        today = "TODAY" if is_simulated else _local_date(now, self.timezone).isoformat()
        return warning.on_field("CalendarEnds", self.field, None, text, self._remedy(today))

    def _effect(self) -> str:
        if self.field != VALID_THROUGH:
            return "the schedule knows no holidays or events"
        if self.has_unknown_days:
            return "the schedule lends nothing, also under `not`"
        return "the schedule is never active, so under `not` it lends at all hours"

    def _remedy(self, today: str) -> str:
        # With a later validThrough alone, a timetable would lend its hosts during the next term's classes.
        if self.last_imported_day is None:
            if self.has_unknown_days:
                return "add the dates that follow, and write a later validThrough"
            return "write a later date, or remove validThrough"
        if self.last_imported_day > self.last_day:
            return f"write a later date, up to {self.last_imported_day}"
        if not self.is_from_file:
            return "print it again with `5spot calendar`, with later --years"
        # A calendar that begins with the next year or term would lend nothing until then.
        return (
            "print it again with `5spot calendar`, from a newer export that has each event from today, "
            f"with --years {today}/LAST-DAY"
        )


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
    timezone = spec.get("timezone") or zones.DEFAULT_ZONE
    # Add a second to 23:59:59, because the next midnight may be in the year 10000, which datetime refuses.
    # If the clock is put back and 23:59:59 occurs twice, `fold=1` selects the second occurrence.
    last_second = datetime.combine(last_day, time(23, 59, 59, fold=1), zones.zone(timezone))
    return CalendarEnd(
        field=field,
        last_day=last_day,
        timestamp=last_second.timestamp() + 1,
        timezone=timezone,
        last_imported_day=last_day_by_field.get(_DAYS),
        is_from_file=_is_from_file(schedule),
        has_unknown_days=_has_unknown_days(spec),
    )


def start_warning(schedule: Mapping[str, Any], now: datetime) -> Remark | None:
    """Return a warning if the first known day of a schedule, a whole object with a valid spec, is ahead."""
    spec = schedule["spec"]
    first = spec.get("validFrom")
    today = _local_date(now, spec.get("timezone") or zones.DEFAULT_ZONE)
    if not _has_unknown_days(spec) or first is None or date.fromisoformat(first) <= today:
        return None
    text = f"the calendar begins on {first}; until that day, the schedule lends nothing, also under `not`"
    remedy = f"if it has each date from today, write validFrom: {today}"
    if _is_from_file(schedule):
        years = f"--years {today}/{spec.get('validThrough') or 'LAST-DAY'}"
        remedy = (
            "if a term is running, give `5spot calendar` its export with another --ics. If no event is "
            f"missing from today on, write {years}"
        )
    return warning.on_field("CalendarBeginsLater", "spec.validFrom", None, text, remedy)


def _local_date(at: datetime, timezone: str) -> date:
    try:
        return at.astimezone(zones.zone(timezone)).date()
    except OverflowError:  # the local time is outside the years 1 to 9999
        return at.date()


def _has_unknown_days(spec: Mapping[str, Any]) -> bool:
    return bool(spec.get("otherDaysUnknown")) and spec.get("enabled") is not False


def _is_from_file(schedule: Mapping[str, Any]) -> bool:
    annotations = schedule["metadata"].get("annotations") or {}
    return schedule.get("kind") == TIME_BASED.name and CALENDAR_DAYS in annotations


def end_warning(
    kind: str, schedule: Mapping[str, Any], start: datetime, through: datetime | None = None
) -> Remark | None:
    """Return a warning if a calendar ends before `through`, or within `WARN_BEFORE_END` after it.

    `start` to `through` is a simulated time. Without `through`, `start` is the present. The text says "ended"
    only for an end before `start`. If a market names no end, the year of its last holiday counts. That is a
    guess, and so only a note.
    """
    last = through or start
    if end := calendar_end(schedule):
        until_last_second = timedelta(seconds=max(end.timestamp - 1 - start.timestamp(), 0))
        return end.warning(start + min(until_last_second, last - start), is_simulated=through is not None)
    if kind == CAPITAL_MARKETS.name:
        return _missing_holidays_note(schedule["spec"].get("holidays") or (), last)
    return None


def _missing_holidays_note(holidays: Sequence[str], now: datetime) -> Remark | None:
    # A holiday is a date, or a range `first/last`. Take the year of its last day.
    year = max((int(text.rpartition("/")[2][:4]) for text in holidays), default=None)
    if year is None or date(year, 12, 31) - now.date() >= WARN_BEFORE_END:
        return None
    text = f"the calendar has no holiday after {year}, so the market then opens on holidays, too"
    return note.on_field("HolidaysEnd", HOLIDAYS, None, text, "add those of later years")
