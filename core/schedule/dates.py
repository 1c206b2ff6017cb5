"""Calendar dates as day numbers: days since 1970-01-01 on a local clock.

A day number is not an instant. Day `n` is the local seconds `n * 86400` to `(n + 1) * 86400`.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from datetime import date
from typing import NamedTuple

from fivespot.core.schedule.line import DAY_SECONDS

_EPOCH = date(1970, 1, 1).toordinal()


class Days(NamedTuple):
    """The days `first` to `last`, both included, as day numbers.

    It is a tuple, because a timetable has hundreds to sort, and attrs compares slowly.
    """

    first: int
    last: int

    @property
    def length(self) -> int:
        """The number of days."""
        return self.last - self.first + 1


def common_days(one: Days, other: Days) -> Days | None:
    """Return the days that are in both ranges; None if there are none."""
    first = max(one.first, other.first)
    last = min(one.last, other.last)
    return Days(first, last) if first <= last else None


def without_days(days: Days, removed: Iterable[Days]) -> Iterator[Days]:
    """Yield the rest of `days`, ascending. Each removed range overlaps `days`, and may overlap others."""
    first = days.first
    for gap in sorted(removed):
        if first < gap.first:
            yield Days(first, gap.first - 1)
        first = max(first, gap.last + 1)
    if first <= days.last:
        yield Days(first, days.last)


def index_containing(ranges: Sequence[Days], day: int) -> int | None:
    """Return the index of the range that contains `day`, or None. `ranges` ascend and do not overlap."""
    index = bisect_right(ranges, day, key=lambda days: days.first) - 1
    return index if index >= 0 and day <= ranges[index].last else None


def weekday(day: int) -> int:
    """Return the weekday, 0 for Monday. 1970-01-01 was a Thursday."""
    return (day + 3) % 7


def format_day(day: int) -> str:
    """Return a day number as a date, such as `2026-12-25`."""
    return date.fromordinal(day + _EPOCH).isoformat()


def format_days(days: Days) -> str:
    """Return days as a manifest writes them: one date, or `first/last`."""
    first = format_day(days.first)
    return first if days.first == days.last else f"{first}/{format_day(days.last)}"


def day_of(text: str) -> int:
    """Return the day number of a date such as `2026-12-25`."""
    return date.fromisoformat(text).toordinal() - _EPOCH


def days_of(text: str) -> Days:
    """Return the days of a date, or of a range such as `2026-12-24/2026-12-26`."""
    first, _, last = text.partition("/")
    return Days(day_of(first), day_of(last or first))


def format_clock(local: int) -> str:
    """Return the time of day of a local time, such as `23:59`."""
    minutes, second = divmod(local % DAY_SECONDS, 60)
    text = f"{minutes // 60:02}:{minutes % 60:02}"
    return f"{text}:{second:02}" if second else text
