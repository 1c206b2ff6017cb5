"""The hosts that have lost their last window to a fault, from their records (ADR/0072)."""

from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.record.sums import is_sound, state_of
from fivespot.core.library.history import fault_reasons, is_lost
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names

_RECENT: Final = timedelta(days=7)


def lost_windows(machines: Iterable[MachineView], now: datetime) -> Iterator[Remark]:
    """Yield a warning for each kind of fault that has cost hosts their last window.

    Only a window that has ended recently counts. If the window is still open, the machine's conditions name
    the present fault.
    """
    keys_by_reason: dict[str, list[str]] = {}
    for machine in machines:
        record = machine.status.record
        if record is None or not record.windows:
            continue
        last_window = record.windows[-1]
        if not is_lost(last_window) or not is_sound(record):
            continue
        if not state_of(record).is_offered and now - last_window.end < _RECENT:
            main_reason = fault_reasons(last_window)[0]
            keys_by_reason.setdefault(main_reason, []).append(machine.metadata.key)
    for reason, keys in keys_by_reason.items():
        row = reasons.row_of(reason)
        whose = "its" if len(keys) == 1 else "their"
        message = f"{join_first_names(keys)} lost {whose} last window to {reason}: {row.meaning}"
        yield warning("WindowLost", "Last window", message, "for the hours, run: 5spot history -A", keys)
