"""Warn of holidays in the simulated time that have no effect, because an override cancels them."""

from collections.abc import Iterator
from datetime import datetime

import attrs

from fivespot.core.api.kinds import SCHEDULE_KINDS
from fivespot.core.library.fleet import Fleet
from fivespot.core.public.remarks import Level, Remark
from fivespot.core.schedule.dates import Days
from fivespot.core.schedule.line import DAY_SECONDS
from fivespot.core.schedule.offsets import offsets
from fivespot.core.schedule.reopened import reopened_holidays
from fivespot.core.schedule.spec import read_spec
from fivespot.core.times.instant import to_unix_seconds


def holiday_warnings(fleet: Fleet, start: datetime, end: datetime) -> Iterator[Remark]:
    """Yield a warning for each holiday from `start` to `end` that an override cancels."""
    for provider in fleet.providers:
        written = provider.body.get("spec") or {}
        if provider.kind in SCHEDULE_KINDS and written.get("holidays") and written.get("overrides"):
            spec = read_spec(provider.kind, written)
            days = Days(_local_day(start, spec.timezone), _local_day(end, spec.timezone))
            for each in reopened_holidays(spec, days):
                yield attrs.evolve(
                    each, level=Level.WARNING, subject=provider.label, field=f"spec.{each.field}"
                )


def _local_day(at: datetime, zone: str) -> int:
    _, _, offset = offsets(zone).at(to_unix_seconds(at))
    return (to_unix_seconds(at) + offset) // DAY_SECONDS
