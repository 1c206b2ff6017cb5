"""Check the spec of a schedule against the schema of its kind, and by rules that no schema can express."""

import itertools
from collections.abc import Iterable
from typing import Final, NamedTuple

from fivespot.core.api.codec import decode_valid
from fivespot.core.api.schedules import CapitalMarketsSpec, DateOverride, TimeBasedSpec
from fivespot.core.errors import InvalidSpec
from fivespot.core.schedule.dates import Days, days_of, format_days
from fivespot.core.times import zones

TIME_BASED: Final = "TimeBasedSpotSchedule"
CAPITAL_MARKETS: Final = "CapitalMarketsSchedule"
type ScheduleSpec = TimeBasedSpec | CapitalMarketsSpec
MODELS: Final[dict[object, type[ScheduleSpec]]] = {
    TIME_BASED: TimeBasedSpec,
    CAPITAL_MARKETS: CapitalMarketsSpec,
}
KINDS: Final = (TIME_BASED, CAPITAL_MARKETS)


class _DatesEntry(NamedTuple):
    """The days of `overrides[override_index].dates[position]`."""

    days: Days
    override_index: int
    position: int

    @property
    def field(self) -> str:
        return f"overrides[{self.override_index}].dates[{self.position}]"


def read_spec(kind: object, spec: object) -> ScheduleSpec:
    """Check and decode the `spec` of a schedule of this `kind`.

    Raise InvalidSpec for a mistake. The error's field is a path within `spec`, or `kind` for an unknown kind.
    """
    if kind not in KINDS:
        raise InvalidSpec("kind", kind, f"write one of {', '.join(KINDS)}")
    decoded = decode_valid(spec, MODELS[kind])
    zones.zone(decoded.timezone)  # raises for an unknown time zone
    _refuse_repeated_dates(decoded.overrides)
    return decoded


def _refuse_repeated_dates(overrides: Iterable[DateOverride]) -> None:
    """Raise InvalidSpec if two entries have the same date, since their order would decide the result."""
    entries = sorted(
        _DatesEntry(days_of(text), index, position)
        for index, override in enumerate(overrides)
        for position, text in enumerate(override.dates)
    )
    # The date ranges are sorted, so any overlap shows between two neighbours.
    for earlier, later in itertools.pairwise(entries):
        if later.days.first <= earlier.days.last:
            first, last = sorted((earlier, later), key=lambda entry: (entry.override_index, entry.position))
            raise InvalidSpec(
                last.field,
                format_days(last.days),
                f"it shares a date with {first.field}; write at most one entry per date",
            )
