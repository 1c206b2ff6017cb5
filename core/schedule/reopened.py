"""Holidays that have no effect, because an override with windows outranks them (`precedence.py`)."""

from collections.abc import Iterator
from typing import Final

from fivespot.core.api.schedules import TimeBasedSpec
from fivespot.core.public.remarks import Remark, note
from fivespot.core.schedule.dates import Days, common_days, days_of, format_days
from fivespot.core.schedule.precedence import days_with_own_windows
from fivespot.core.schedule.spec import ScheduleSpec

_MAX_NAMED: Final = 5
_REMEDY: Final = (
    "to close these dates, put them into a schedule of their own, as in docs/everyday.md#an-exam-week"
)


def reopened_holidays(spec: ScheduleSpec, within: Days) -> Iterator[Remark]:
    """Yield a note on each holiday that an override reopens on a day in `within`."""
    opened = [days for days, override in days_with_own_windows(spec) if override.windows]
    is_time_based = isinstance(spec, TimeBasedSpec)
    why = "its entry has no more days than the holiday" if is_time_based else "goes before holidays"
    for index, text in enumerate(spec.holidays):
        holiday = common_days(days_of(text), within)
        if holiday is None:
            continue
        overlaps = (common_days(holiday, days) for days in opened)
        reopened = [days for days in overlaps if days is not None]
        if not reopened:
            continue
        dates = ", ".join(map(format_days, reopened[:_MAX_NAMED]))
        if len(reopened) > _MAX_NAMED:
            dates += f" and {len(reopened) - _MAX_NAMED} more"
        effect = f"no effect on {dates}: an override has windows then, and {why}"
        yield note.on_field("HolidayReopened", f"holidays[{index}]", text, effect, _REMEDY)
