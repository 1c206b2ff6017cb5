"""How the offered time of each host was used, from the records in the statuses (ADR/0072)."""

from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api.machine_record import FaultTime, Period
from fivespot.core.api.machine_status import HostSize
from fivespot.core.decision.observation import MachineView, Unseen
from fivespot.core.decision.record.stretches import stretches_since
from fivespot.core.decision.record.sums import is_sound, month_of, state_of, with_stretches
from fivespot.core.library.fleet import Fleet
from fivespot.core.public.arguments import require_type
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.public.values import short_repr
from fivespot.core.texts.phrases import natural_order
from fivespot.core.times.instant import format_instant, require_aware

type Cell = str | float | datetime | None
TIME_USE_NAMES: Final = (
    "offered",
    "lent",
    "joining",
    "owner",
    "administrator",
    "fault",
    "unknown",
    "unwatched",
)
"""The names of a period's durations. `offered` is the sum of the six that follow it."""
_A_PERIOD: Final = "a window or a month of the history"
_JUST_NOW: Final = timedelta(minutes=1)


@attrs.frozen(kw_only=True)
class MachineHistory:
    """The record of one machine, up to an instant.

    Attributes:
        machine: `namespace/name`.
        windows: the last windows, at most seven, the oldest first. One with `unwatched` seconds is a gap in
            the record.
        months: the last month and the present one in UTC, as far as they have any time.
        is_open: whether the last window has not ended yet.
        last_size: the host's `millicores`, `memory_bytes` and `gpus` in its last loan; None if unknown.
    """

    machine: str
    labels: Mapping[str, str]
    windows: tuple[Period, ...] = ()
    months: tuple[Period, ...] = ()
    is_open: bool = False
    last_size: HostSize | None = None

    __repr__ = short_repr()

    @property
    def last_window(self) -> Period | None:
        """The newest window in which the host was offered; None without one.

        Entries with `unwatched` time are skipped: they are gaps in the record.
        """
        return next((each for each in reversed(self.windows) if not each.unwatched), None)

    def month(self, at: datetime) -> Period | None:
        """Return the sums of the month that has this instant; None if the record has none."""
        first = month_of(require_aware(at))
        return next((each for each in self.months if each.start == first), None)

    def core_hours(self, period: Period) -> float | None:
        """Return the lent hours of a window or a month, times the cores of `last_size`; None without that."""
        require_type("period", period, Period, _A_PERIOD)
        return period.lent * self.last_size.millicores / 3_600_000 if self.last_size else None

    def gpu_hours(self, period: Period) -> float | None:
        """Return the lent hours of a window or a month, times the GPUs of `last_size`; None without that."""
        require_type("period", period, Period, _A_PERIOD)
        return period.lent * self.last_size.gpus / 3600 if self.last_size else None

    def records(self) -> Iterator[dict[str, Cell]]:
        """Yield a flat mapping for each window, with hours: the rows of `5spot history -o csv`."""
        for window in self.windows:
            yield {
                "machine": self.machine,
                **period_as_row(window),
                "core_hours": rounded_hours(self.core_hours(window)),
                "gpu_hours": rounded_hours(self.gpu_hours(window)),
            }


def histories(
    fleet: Fleet, at: datetime | None = None, *, led_until: datetime | None = None
) -> tuple[MachineHistory, ...]:
    """Return the history of each machine, by namespace and name. Without a record, it is empty.

    Args:
        fleet: the machines, read from a cluster or from an export with statuses.
        at: when the machines were read. The default is the time of the newest write to any machine's record.
        led_until: when the last leader among the controllers stopped; None if there is a leader at `at`. The
            time since `led_until` counts as unknown.
    """
    require_type("fleet", fleet, Fleet, "a Fleet")
    views = sorted((each.view for each in fleet.machines), key=lambda each: natural_order(each.metadata.key))
    at = require_aware(at) if at is not None else last_write(fleet)
    outage = Unseen(require_aware(led_until, "led_until")) if led_until is not None else None
    return tuple(history_of(each, at, outage) for each in views)


def last_write(fleet: Fleet) -> datetime | None:
    """Return the time of the newest write to any machine's record; None if there is no record.

    An export of the fleet is at least that recent.
    """
    records = (each.view.status.record for each in fleet.machines)
    return max((each.counted_until for each in records if each is not None and is_sound(each)), default=None)


def history_of(machine: MachineView, at: datetime | None, outage: Unseen | None = None) -> MachineHistory:
    """Return the history of one machine up to `at`, with the time since the last write of the status.

    It is empty without a valid record, or without `at`. `outage` says since when no controller has led; that
    time counts as unknown.
    """
    meta = machine.metadata
    record = machine.status.record
    size = _size_if_sound(machine.status.last_size)
    if record is None or at is None or not is_sound(record):
        return MachineHistory(machine=meta.key, labels=meta.labels, last_size=size)
    now = at.replace(microsecond=0)
    up_to_now = with_stretches(record, stretches_since(record, machine.status.conditions, now, outage))
    last_window = up_to_now.windows[-1] if up_to_now.windows else None
    is_last_window_open = (
        last_window is not None
        and not last_window.unwatched
        and last_window.end == up_to_now.counted_until
        and state_of(record).is_offered
    )
    return MachineHistory(
        machine=meta.key,
        labels=meta.labels,
        windows=up_to_now.windows,
        months=up_to_now.months,
        is_open=is_last_window_open,
        last_size=size,
    )


def _size_if_sound(size: HostSize | None) -> HostSize | None:
    # A user may write anything into a status, and a missing field is decoded as 0.
    return size if size is not None and 0 < size.millicores < 2**63 and 0 <= size.gpus < 2**63 else None


def rounded_hours(hours: float | None) -> float | None:
    """Return hours as an export has them, exact to a second. None, which is unknown, stays."""
    return None if hours is None else round(hours, 4)


def period_as_row(period: Period) -> dict[str, Cell]:
    """Return a period as a row for export: its start and end, the hours of each use, and its faults."""
    hours = {f"{use}_hours": rounded_hours(getattr(period, use) / 3600) for use in TIME_USE_NAMES}
    return {"start": period.start, "end": period.end, **hours, "faults": " ".join(fault_reasons(period))}


def longest_faults(period: Period) -> list[FaultTime]:
    """Return the faults of a period, the longest first."""
    return sorted(period.faults, key=lambda each: -each.seconds)


def fault_reasons(period: Period) -> list[str]:
    """Return the reasons of a period's faults, the longest first."""
    return [each.reason for each in longest_faults(period)]


def is_lost(period: Period) -> bool:
    """Whether a window counts as lost: faults took at least half of the time that the host was offered."""
    return period.fault > 0 and 2 * period.fault >= period.offered


def lost_in_a_row(history: MachineHistory) -> int:
    """Return how many of the latest windows in a row were lost to faults. Gaps in the record are skipped."""
    windows = [each for each in reversed(history.windows) if not each.unwatched]
    return next((count for count, each in enumerate(windows) if not is_lost(each)), len(windows))


def worst_first(found: Iterable[MachineHistory]) -> list[MachineHistory]:
    """Return the histories sorted by their faults, the worst first.

    Lent hours are ignored on purpose: an order by them would rank the owners by their absence.
    """

    def badness(history: MachineHistory) -> tuple[int, int, int]:
        last = history.last_window
        return lost_in_a_row(history), last.fault if last else 0, sum(each.fault for each in history.windows)

    return sorted(found, key=badness, reverse=True)


def is_in_past(at: datetime, now: datetime) -> bool:
    """Whether a question about `at` is about the past. The last minute counts as the present."""
    return now - at > _JUST_NOW


def past_warnings(fleet: Fleet, at: datetime, now: datetime) -> list[Remark]:
    """Return a warning that a result for a past instant is computed, and is not what really happened.

    The list is empty if `at` is not in the past, or no machine has a phase, so that the fleet has never run.
    """
    if not is_in_past(at, now) or not any(each.view.status.phase for each in fleet.machines):
        return []
    text = (
        f"{format_instant(at)} is in the past, but this is no record: "
        "it is computed from the present schedules and statuses"
    )
    return [warning("NoRecord", "", text, "for the record, run `5spot history`")]
