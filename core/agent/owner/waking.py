"""`spec.reclaim.wakeUp` on the host: when its timer wakes it, and how long it waits for a loan (ADR/0066)."""

from datetime import datetime, timedelta
from typing import Final

from fivespot.core.agent.node import NodeState
from fivespot.core.instant import later
from fivespot.core.protocol.marks import LEASE

_MARGIN: Final = timedelta(minutes=2)
"""For the network, and for the Node to become Ready."""
_LOAN_TIMEOUT: Final = timedelta(minutes=10)
"""After `wake-at`, the host waits so long for a word of the controller."""
_RESUME: Final = timedelta(minutes=1)
"""From the alarm to the agent's first check."""


def alarms_of(node: NodeState | None) -> tuple[datetime, ...]:
    """Return when the host has to be awake.

    The count of `awayFor` begins again after a sleep, so the first alarm is that much earlier. The second is
    for a host that is suspended by hand between the two.
    """
    if node is None or node.wake_at is None:
        return ()
    away_for = timedelta(seconds=node.away_for.seconds if node.away_for else 0)
    return later(node.wake_at, -away_for - _MARGIN), node.wake_at


def next_alarm(node: NodeState | None, now: datetime) -> datetime | None:
    """Return the time for the timer; None if the host needs none."""
    return next((it for it in _timer_alarms(node) if it > now), None)


def awaits_loan(node: NodeState | None, now: datetime) -> bool:
    """Whether the Node is about to be wanted, or is wanted and only waits for the absence of its owner.

    `wanted-until` may be days ahead. So it counts only while the controller renews `wake-at`.
    """
    if node is None or not (alarms := alarms_of(node)):
        return False
    return alarms[0] <= now < later(alarms[-1], LEASE if node.is_asked(now) else _LOAN_TIMEOUT)


def was_woken(node: NodeState | None, checked: datetime, now: datetime) -> bool:
    """Whether it was the timer that has ended a sleep since the last check."""
    return any(checked < it <= now < later(it, _RESUME) for it in _timer_alarms(node))


def _timer_alarms(node: NodeState | None) -> list[datetime]:
    """Return the alarms that get a timer. A host is not woken while its owner keeps it."""
    return [it for it in alarms_of(node) if node is not None and not node.is_kept(it)]
