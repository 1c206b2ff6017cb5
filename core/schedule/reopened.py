"""Holidays that have no effect, because an override gives their dates windows."""

from collections.abc import Iterator
from typing import Final

from fivespot.core.schedule.dates import Days, days_of, format_day
from fivespot.core.schedule.spec import ScheduleSpec

_NAMED: Final = 5


def reopened_holidays(spec: ScheduleSpec, within: Days) -> Iterator[tuple[str, str, str]]:
    """Yield field, value and advice for each holiday that an override reopens on a day in `within`.

    An override with windows takes precedence over a holiday, so `lint` warns that the holiday has no effect.
    """
    opened = sorted(days_of(text) for entry in spec.overrides if entry.windows for text in entry.dates)
    for index, text in enumerate(spec.holidays):
        holiday = _common(days_of(text), within)
        found = [it for it in (_common(holiday, days) for days in opened) if it.first <= it.last]
        if found:
            more = f" and {len(found) - _NAMED} more" if len(found) > _NAMED else ""
            advice = (
                f"no effect on {', '.join(map(_shown, found[:_NAMED]))}{more}: an override has windows then, "
                "and goes before holidays; to close these dates, put them into a schedule of their own, "
                "as in docs/everyday.md#an-exam-week"
            )
            yield f"holidays[{index}]", text, advice


def _common(one: Days, other: Days) -> Days:
    """Return the days of both. If there are none, `first` is after `last`."""
    return Days(max(one.first, other.first), min(one.last, other.last))


def _shown(days: Days) -> str:
    """Return days as a manifest writes them: one date, or `first/last`."""
    return "/".join(dict.fromkeys(map(format_day, (days.first, days.last))))
