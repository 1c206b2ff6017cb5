"""Keeps the timer of `spec.reclaim.wakeUp` at the time that the Node names, in a thread of its own."""

from datetime import UTC, datetime, timedelta
from threading import Event, Thread
from typing import Final

from fivespot.adapters.kube.client.backoff import JITTER, Backoff
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.waking import alarms_of, next_alarm
from fivespot.core.errors import FivespotError
from fivespot.core.protocol.duties import WAKE_UP
from fivespot.core.protocol.heartbeat import Heartbeat, of_duty

_CHECK: Final = 10.0
"""Seconds between two checks of whether the alarm has passed."""
_RETRY: Final = Backoff(first=10.0, most=3600.0)
"""Retries become rare: without a hardware clock each one fails, and systemd logs it."""
_SAME: Final = timedelta(seconds=5)
"""If the host's clock is wrong, each read of the Node gives a slightly different time."""
_PART: Final = "wake-up timer"


class WakeAlarm:
    """The timer of a host whose Node has `wake-at`. Other hosts never call systemd.

    Args:
        telemetry: gets the changes, and the problem.
    """

    def __init__(self, telemetry: Telemetry) -> None:
        self._telemetry = telemetry
        self._node: NodeState | None = None
        self._thread: Thread | None = None
        self._wake = Event()
        self._failures = 0
        self.problem = ""
        """Why the last timer was not set; empty if it was."""
        self.armed: datetime | None = None
        """The time of the timer that systemd has."""

    def see(self, node: NodeState | None) -> None:
        """Take the Node of this host after a read."""
        before, self._node = self._node, node
        if alarms_of(node) and self._thread is None:
            self._thread = Thread(target=self._run, name="wake-up timer", daemon=True)
            self._thread.start()
        now = datetime.now(UTC)
        if not _is_same(next_alarm(before, now), next_alarm(node, now)):
            self._wake.set()

    def report(self) -> Heartbeat:
        """Return its part of a heartbeat. It waits for no call: no loan depends on the timer."""
        return of_duty(WAKE_UP, works=not self.problem) if alarms_of(self._node) else Heartbeat()

    def _run(self) -> None:
        # An earlier agent may have left a timer.
        is_first = True
        while True:
            self._wake.clear()
            at = next_alarm(self._node, datetime.now(UTC))
            if is_first or not _is_same(at, self.armed):
                self._set(at)
            is_first = False
            wait = _RETRY.delay(self._failures, JITTER) if self._failures else _CHECK
            self._wake.wait(wait if at else None)

    def _set(self, at: datetime | None) -> None:
        from fivespot.adapters.node.wake_timer import set_timer  # noqa: PLC0415 - saves memory

        try:
            set_timer(at)
        except FivespotError as error:
            self.armed, self.problem, self._failures = None, str(error), self._failures + 1
        else:
            self.armed, self.problem, self._failures = at, "", 0
            self._telemetry.log("info", f"{_PART}: {f'{at:%Y-%m-%d %H:%M:%S} UTC' if at else 'none'}")
        self._telemetry.problem(_PART, self.problem, level="warning")


def _is_same(one: datetime | None, other: datetime | None) -> bool:
    return abs(one - other) <= _SAME if one and other else one == other
