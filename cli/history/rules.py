"""The histories of a fleet, added up for a table or a page."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final, NamedTuple

import attrs

from fivespot.core.api.machine_record import Period
from fivespot.core.decision.record.sums import total
from fivespot.core.library.history import MachineHistory
from fivespot.core.library.statements import grouped
from fivespot.core.texts.phrases import natural_order

_NO_LABEL: Final = "(none)"


class MonthRow(NamedTuple):
    """The month's sums of one machine, or of all machines with one value of a label.

    `sums` is None if they have no recorded time in that month.
    """

    name: str
    hosts: int
    sums: Period | None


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
            MonthRow(name, len(members), self._month_sums(members))
            for name, members in histories_by_name.items()
        ]
        return sorted(rows, key=lambda it: (-it.sums.fault if it.sums else 0, natural_order(it.name)))

    def _month_sums(self, histories: Sequence[MachineHistory]) -> Period | None:
        return total(sums for each in histories if (sums := each.month(self.month)) is not None)
