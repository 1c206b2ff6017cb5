"""Holidays that have no effect, because an override gives their dates windows."""

from collections.abc import Iterator
from typing import Final

from fivespot.core.schedule.dates import Days, common_days, days_of, format_day
from fivespot.core.schedule.spec import ScheduleSpec

_NAMED: Final = 5


def reopened_holidays(spec: ScheduleSpec, within: Days) -> Iterator[tuple[str, str, str]]:
    """Yield field, value and advice for each holiday that an override reopens on a day in `within`.

    An override with windows takes precedence over a holiday, so the holiday has no effect on those days.
    """
    opened = sorted(days_of(text) for entry in spec.overrides if entry.windows for text in entry.dates)
    for index, text in enumerate(spec.holidays):
        if (holiday := common_days(days_of(text), within)) is None:
            continue
        found = [common for days in opened if (common := common_days(holiday, days))]
        if found:
            more = f" and {len(found) - _NAMED} more" if len(found) > _NAMED else ""
            advice = (
                f"no effect on {', '.join(map(_shown, found[:_NAMED]))}{more}: an override has windows then, "
                "and goes before holidays; to close these dates, put them into a schedule of their own, "
                "as in docs/everyday.md#an-exam-week"
            )
            yield f"holidays[{index}]", text, advice


def _shown(days: Days) -> str:
    """Return days as a manifest writes them: one date, or `first/last`."""
    return "/".join(dict.fromkeys(map(format_day, (days.first, days.last))))
