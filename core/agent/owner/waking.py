"""`spec.reclaim.wakeUp` on the host: when its timer wakes it, and how long it waits for a loan (ADR/0066).

The alarms follow from `wake-at` and `recheck-at` on the Node. The time between the two is a *window*: the
cluster wants the host then. A suspend may add one more alarm, the parameter `added` (see `alarm_at_suspend`).
"""

from datetime import datetime, timedelta
from typing import Final, NamedTuple

from fivespot.core.agent.node import NodeState
from fivespot.core.protocol.node_metadata import LEASE
from fivespot.core.times.instant import add_clamped

_MARGIN: Final = timedelta(minutes=2)
"""How much earlier the host wakes, so that the network is up and the Node is Ready in time."""
_LOAN_TIMEOUT: Final = timedelta(minutes=10)
"""How long after `wake-at` the host waits for the controller to act."""
_RESUME: Final = timedelta(minutes=1)
"""The longest time from an alarm to the agent's first check after it."""
_RECHECK: Final = timedelta(seconds=30)
"""The time after `recheck-at` for the network to return and the Node to be read. logind waits as long."""
FALLING_ASLEEP: Final = timedelta(seconds=30)
"""From logind's signal until the host sleeps. An alarm in that time would fire too early to wake the host."""
_POSTPONED: Final = 2 * FALLING_ASLEEP
"""Such an alarm fires this long after the signal instead."""
_SECOND_CHANCE: Final = timedelta(minutes=15)
"""A host that is suspended during a window is woken after this time, but only once in that window."""
_LONGEST_SLEEP: Final = timedelta(hours=12)
"""A host whose Node names no time in the future is woken after this time."""
_ABANDONED_AFTER: Final = timedelta(days=7)
"""If each time on the Node is older, no controller runs, and the host sleeps on."""


class SuspendAlarm(NamedTuple):
    """The alarm that a suspend has added to those of the Node.

    Attributes:
        at: when the added alarm wakes the host; None if the suspend has added none.
        window_end: the end of the last window in which the host was woken again after a suspend.
    """

    at: datetime | None = None
    window_end: datetime | None = None


def loan_alarms(node: NodeState | None) -> tuple[datetime, ...]:
    """Return the two times at which to wake the host for the loan that `wake-at` announces; else `()`.

    The first alarm is `awayFor` and a margin before `wake-at`, because the agent measures the owner's absence
    from zero after a sleep. The second is at `wake-at`, in case a user suspended the host again meanwhile.
    """
    if node is None or node.wake_at is None:
        return ()
    if node.wake_at == node.recheck_at:
        # Equal times announce no loan: the schedule may be inactive then, and the host only rereads its Node.
        return ()
    away_for = timedelta(seconds=node.away_for.seconds if node.away_for else 0)
    return add_clamped(node.wake_at, -away_for - _MARGIN), node.wake_at


def next_alarm(node: NodeState | None, now: datetime, added: datetime | None = None) -> datetime | None:
    """Return when the wake-up timer has to wake the host next; None if the host needs no timer."""
    return min((alarm for alarm in _timer_alarms(node, added) if alarm > now), default=None)


def alarm_at_suspend(
    node: NodeState | None, now: datetime, before: SuspendAlarm, *, on_battery: bool
) -> SuspendAlarm:
    """Return the extra alarm for a host that is about to sleep. `before` is that of the previous suspend.

    A host that is suspended during a window gets a second chance, but not on battery. No alarm is added if
    the Node asks for no timer, if no controller seems to run, or if the Node's own alarms suffice.
    """
    if node is None or not node.wants_timer or _is_abandoned(node, now):
        return SuspendAlarm(at=None, window_end=before.window_end)
    upcoming = next_alarm(node, now)
    if upcoming is not None and upcoming <= add_clamped(now, FALLING_ASLEEP):
        return SuspendAlarm(at=add_clamped(now, _POSTPONED), window_end=before.window_end)
    second_chance_at = add_clamped(now, _SECOND_CHANCE)
    longest_sleep_end = add_clamped(now, _LONGEST_SLEEP)
    window_end = node.recheck_at or longest_sleep_end
    is_wanted = _has_window_begun(node, now) and second_chance_at < window_end and not node.is_kept(now)
    had_second_chance = before.window_end is not None and now < before.window_end
    if is_wanted and not on_battery and not had_second_chance:
        return SuspendAlarm(at=second_chance_at, window_end=window_end)
    if upcoming is None:
        return SuspendAlarm(at=longest_sleep_end, window_end=before.window_end)
    return SuspendAlarm(at=None, window_end=before.window_end)


def _has_window_begun(node: NodeState, now: datetime) -> bool:
    alarms = loan_alarms(node)
    if not alarms:
        return False
    _first_alarm, wake_at = alarms
    return wake_at <= now


def awaits_loan(node: NodeState | None, now: datetime) -> bool:
    """Whether the host waits for a loan that begins soon, or that begins when the owner has left."""
    alarms = loan_alarms(node)
    if node is None or not alarms:
        return False
    first_alarm, wake_at = alarms
    # While the controller asks, it moves `wake-at` forward at least once per `LEASE`. So the wait times out
    # only if the controller has stopped. Do not wait until `wanted-until`, which may be days ahead.
    timeout = LEASE if node.asks_if_owner_is_away(now) else _LOAN_TIMEOUT
    return first_alarm <= now < add_clamped(wake_at, timeout)


def awaits_next_start(node: NodeState | None, now: datetime) -> bool:
    """Whether `recheck-at` has just passed, and the agent has not yet read new times from the Node.

    The agent postpones its own suspend meanwhile, so that it can set the timer for the next loan first.
    """
    at = None if node is None else node.recheck_at
    return at is not None and at <= now < add_clamped(at, _RECHECK)


def was_woken(node: NodeState | None, checked: datetime, now: datetime, added: datetime | None) -> bool:
    """Whether the wake-up timer has ended a suspend between the last check, at `checked`, and now."""
    # An alarm that is older than `_RESUME` cannot be what has just woken the host.
    return any(checked < alarm <= now < add_clamped(alarm, _RESUME) for alarm in _timer_alarms(node, added))


def _timer_alarms(node: NodeState | None, added: datetime | None) -> list[datetime]:
    """Return the times at which the timer has to wake the host, except those during a keep.

    If `wake-at` or `recheck-at` falls into the keep, the host wakes at its end, to learn of its next loan.
    """
    if node is None:
        return []
    alarms = [alarm for alarm in (*loan_alarms(node), node.recheck_at, added) if alarm is not None]
    node_times = [time for time in (node.wake_at, node.recheck_at) if time is not None]
    if node.kept_until is not None and any(node.is_kept(time) for time in node_times):
        alarms.append(node.kept_until)
    return [alarm for alarm in alarms if not node.is_kept(alarm)]


def _is_abandoned(node: NodeState, now: datetime) -> bool:
    instants = (node.wake_at, node.recheck_at, node.awake_until)
    return all(add_clamped(it, _ABANDONED_AFTER) < now for it in instants if it is not None)
