"""The days that a schedule with `otherDaysUnknown` knows: `validFrom` to `validThrough`, on its own clock."""

from typing import Final

import attrs

from fivespot.core.api.schedules import TimeBasedSpec
from fivespot.core.schedule.engine import Schedule, read_schedule
from fivespot.core.schedule.spec import TIME_BASED, ScheduleSpec

_WHOLE_DAYS: Final = [{"days": ["mon-sun"], "start": "00:00", "end": "24:00"}]


@attrs.frozen
class KnownDays:
    """The known days, as a `schedule` that is active on them, and as `text`, such as `from 2027-01-11`."""

    schedule: Schedule
    text: str


def known_days(spec: ScheduleSpec) -> KnownDays | None:
    """Return the days that a schedule knows; None if it knows all.

    With `enabled: false`, a person has given the answer for every day.
    """
    if not isinstance(spec, TimeBasedSpec) or not spec.other_days_unknown or not spec.enabled:
        return None
    dates = {"validFrom": spec.valid_from, "validThrough": spec.valid_through}
    ends = (("from", spec.valid_from), ("through", spec.valid_through))
    return KnownDays(
        schedule=read_schedule(TIME_BASED, {"timezone": spec.timezone, "windows": _WHOLE_DAYS, **dates}),
        text=" ".join(f"{word} {day}" for word, day in ends if day is not None),
    )
