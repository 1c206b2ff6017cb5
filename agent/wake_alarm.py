"""Keeps the timer of `spec.reclaim.wakeUp` at the time that the Node names, in a thread of its own."""

from datetime import UTC, datetime, timedelta
from threading import Event, Thread
from typing import Final

from fivespot.agent.status import Status
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.waking import alarms_of, next_alarm
from fivespot.core.errors import FivespotError
from fivespot.core.protocol.duties import WAKE_UP
from fivespot.core.protocol.heartbeat import Heartbeat, of_duty

_CHECK: Final = 10.0
"""Seconds between two checks of whether the alarm has passed, or can be set after a failure."""
_SAME: Final = timedelta(seconds=5)
"""If the host's clock is wrong, each read of the Node gives a slightly different time."""
_PART: Final = "wake-up timer"


class WakeAlarm:
    """The timer of a host whose Node has `wake-at`. Other hosts never call systemd.

    Args:
        status: gets the changes, and the problem.
    """

    def __init__(self, status: Status) -> None:
        self._status = status
        self._node: NodeState | None = None
        self._thread: Thread | None = None
        self._wake = Event()
        self._works: bool | None = None
        """The result of the last call of systemd; None before the first."""
        self.armed: datetime | None = None
        """The time of the timer that systemd has."""

    def see(self, node: NodeState | None) -> None:
        """Take the Node of this host after a read."""
        before, self._node = self._node, node
        if alarms_of(node) and self._thread is None:
            self._thread = Thread(target=self._run, name="wake-up timer", daemon=True)
            self._thread.start()
        if alarms_of(before) != alarms_of(node):
            self._wake.set()

    def report(self) -> Heartbeat:
        """Return its part of a heartbeat. It waits for no call: no loan depends on the timer."""
        return of_duty(WAKE_UP, works=self._works is not False) if alarms_of(self._node) else Heartbeat()

    def _run(self) -> None:
        while True:
            self._wake.clear()
            at = next_alarm(self._node, datetime.now(UTC))
            same = abs(at - self.armed) <= _SAME if at and self.armed else at == self.armed
            # An earlier agent may have left a timer. After a failure, only a timer that starts proves more.
            if not same or self._works is None:
                self._set(at)
            self._wake.wait(_CHECK if at else None)

    def _set(self, at: datetime | None) -> None:
        from fivespot.adapters.node.wake_timer import set_timer  # noqa: PLC0415 - saves memory

        try:
            set_timer(at)
        except FivespotError as error:
            self.armed, self._works = None, False
            self._status.problem(_PART, str(error))
        else:
            self.armed, self._works = at, True
            self._status.problem(_PART, "")
            self._status.log("info", f"{_PART}: {f'{at:%Y-%m-%d %H:%M:%S} UTC' if at else 'none'}")
