"""The histories of a fleet, added up for a table or a page."""

import math
from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Final, NamedTuple

import attrs

from fivespot.core.api.machine_record import Period
from fivespot.core.decision.record.sums import total
from fivespot.core.library.history import MachineHistory
from fivespot.core.library.statements import grouped
from fivespot.core.texts.phrases import natural_order

_NO_LABEL: Final = "(none)"


class ResourceHours(NamedTuple):
    """Lent hours times the size that each host had in its last loan.

    `cores` and `gpus` lack the lent hours of `unknown_size`. They are None if nothing else is known.
    """

    cores: float | None
    gpus: float | None
    unknown_size: float


def resource_hours(periods: Iterable[tuple[MachineHistory, Period]]) -> ResourceHours:
    """Add up the core-hours and GPU-hours of periods, each with the history that it belongs to."""
    periods = list(periods)
    sized = [(history, period) for history, period in periods if history.last_size]
    unknown_size = sum(period.lent for history, period in periods if not history.last_size) / 3600
    if not sized or (unknown_size and not any(period.lent for _, period in sized)):
        return ResourceHours(None, None, unknown_size)
    return ResourceHours(
        cores=math.fsum(history.core_hours(period) or 0 for history, period in sized),
        gpus=math.fsum(history.gpu_hours(period) or 0 for history, period in sized),
        unknown_size=unknown_size,
    )


class MonthRow(NamedTuple):
    """The month's sums of one machine, or of all machines with one value of a label.

    `sums` is None if they have no recorded time in that month.
    """

    name: str
    hosts: int
    sums: Period | None
    resources: ResourceHours


@attrs.frozen(kw_only=True)
class HistoryReport:
    """The histories at the instant `at`.

    Attributes:
        month: the beginning of the month that is shown.
        label: the key of the label by whose values `groups` adds up the machines.
        timezone: the time zone in which times are shown.
    """

    histories: Sequence[MachineHistory]
    at: datetime
    month: datetime
    label: str | None = None
    timezone: str = "UTC"

    def month_total(self) -> Period | None:
        """Return the month's sums over all machines; None if they have no recorded time in it."""
        return self._month_sums(self.histories)

    def month_resources(self, histories: Sequence[MachineHistory]) -> ResourceHours:
        """Return the month's core-hours and GPU-hours of these machines."""
        empty = Period(start=self.month, end=self.month)
        return resource_hours((each, each.month(self.month) or empty) for each in histories)

    def lent_without_size(self) -> list[str]:
        """Return the machines that have lent time on record, but no size."""
        return [
            each.machine
            for each in self.histories
            if not each.last_size and any(period.lent for period in (*each.windows, *each.months))
        ]

    def last_windows(self) -> list[Period]:
        """Return the last window of each machine that has one."""
        return [window for each in self.histories if (window := each.last_window) is not None]

    def groups(self) -> list[MonthRow]:
        """Return a row for each value of the label, or for each machine. Those with faults come first."""
        label = self.label
        histories_by_name = grouped(
            self.histories, lambda it: it.labels.get(label, _NO_LABEL) if label else it.machine
        )
        rows = [
            MonthRow(name, len(members), self._month_sums(members), self.month_resources(members))
            for name, members in histories_by_name.items()
        ]
        return sorted(rows, key=lambda it: (-it.sums.fault if it.sums else 0, natural_order(it.name)))

    def _month_sums(self, histories: Sequence[MachineHistory]) -> Period | None:
        return total(sums for each in histories if (sums := each.month(self.month)) is not None)
