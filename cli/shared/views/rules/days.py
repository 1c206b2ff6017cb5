"""The local days of a range of time. A day with a clock change is shorter or longer than 24 hours."""

from collections.abc import Iterable, Iterator
from datetime import UTC, date, datetime, time, timedelta
from functools import lru_cache
from typing import Final

import attrs

from fivespot.core.errors import InvalidSpec
from fivespot.core.times.instant import format_instant
from fivespot.core.times.zones import zone

STEP: Final = timedelta(minutes=15)
"""Clocks change at a multiple of this after midnight, and by a multiple of it."""
_DAY: Final = timedelta(days=1)


@attrs.frozen(kw_only=True)
class Day:
    """A local day from midnight to midnight. `start` and `end` are UTC."""

    date: date
    timezone: str
    start: datetime
    end: datetime

    @property
    def clock_change(self) -> timedelta:
        """How far the clocks go forward on this day; negative if they go back."""
        return _DAY - (self.end - self.start)

    def local_steps(self) -> list[datetime]:
        """Return the local time at the start of each STEP."""
        local = zone(self.timezone)
        return [(self.start + n * STEP).astimezone(local) for n in range((self.end - self.start) // STEP)]


@lru_cache(maxsize=32)
def local_days(start: datetime, end: datetime, timezone: str) -> tuple[Day, ...]:
    """Return the days that the half-open range touches.

    Raises:
        InvalidSpec: one of them begins before the year 1, or ends after the year 9999.
    """
    local = zone(timezone)
    days = []
    try:
        today = start.astimezone(local).date()
        begins = datetime.combine(today, time(), local).astimezone(UTC)
        while begins < end:
            ends = datetime.combine(today + _DAY, time(), local).astimezone(UTC)
            # A zone that moves across the date line skips a day.
            if ends > begins:
                days.append(Day(date=today, timezone=timezone, start=begins, end=ends))
            today = today + _DAY
            begins = ends
    except OverflowError:
        shown = f"{format_instant(start)} to {format_instant(end)}"
        raise InvalidSpec("range", shown, "choose days between the years 2 and 9998") from None
    return tuple(days)


def offsets(days: Iterable[Day]) -> Iterator[tuple[datetime, timedelta]]:
    """Yield the zone's offset from UTC: at the start of the first day, and from each clock change on."""
    previous_offset = None
    for day in days:
        samples = day.local_steps() if day.clock_change else [day.start.astimezone(zone(day.timezone))]
        for at in samples:
            offset = at.utcoffset() or timedelta()
            if offset != previous_offset:
                yield at, offset
                previous_offset = offset
