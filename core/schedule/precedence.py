"""Which counts on a date that is a holiday, and has windows from an override.

In a TimeBasedSpotSchedule, the particular outranks the general: the entry with fewer days wins, and the
override wins a tie. An entry is one date or range, in `holidays` or in an override's `dates`. Neither list
can always win: an exam week lies inside a summer break, and a working day inside a holiday.

In a CapitalMarketsSchedule, the override always wins: it is a special session of the exchange.
"""

from collections import defaultdict
from collections.abc import Iterator

from fivespot.core.api.schedules import DateOverride, TimeBasedSpec
from fivespot.core.schedule.dates import Days, days_of, index_containing, without_days
from fivespot.core.schedule.spec import ScheduleSpec


def days_with_own_windows(spec: ScheduleSpec) -> Iterator[tuple[Days, DateOverride]]:
    """Yield the days on which the `windows` of an override apply, with that override.

    The days ascend, and do not overlap.
    """
    override_by_days = {
        days_of(text): override
        for override in spec.overrides
        if override.windows is not None
        for text in override.dates
    }
    entries = sorted(override_by_days)
    shorter_holidays: dict[int, list[Days]] = defaultdict(list)
    if isinstance(spec, TimeBasedSpec):
        for holiday in map(days_of, spec.holidays):
            # A longer entry that overlaps a holiday contains its first or its last day.
            for day in (holiday.first, holiday.last):
                index = index_containing(entries, day)
                if index is not None and holiday.length < entries[index].length:
                    shorter_holidays[index].append(holiday)
    for index, entry in enumerate(entries):
        for days in without_days(entry, shorter_holidays.get(index, ())):
            yield days, override_by_days[entry]
