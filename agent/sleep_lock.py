"""Holds logind's sleep lock for `spec.reclaim.keepAwake`, in a thread of its own."""

from datetime import UTC, datetime
from threading import Event, Thread
from typing import TYPE_CHECKING, Final

from fivespot.adapters.node.power import power_supplies
from fivespot.agent.status import Status
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.power import Sleep, wanted_sleep
from fivespot.core.protocol.duties import KEEP_AWAKE
from fivespot.core.protocol.heartbeat import Heartbeat, of_duty

if TYPE_CHECKING:
    from fivespot.adapters.node.logind import Inhibitor

_CHECK: Final = 5.0
"""Seconds between two checks of the battery, of the lock, and of its end."""
_PART: Final = "sleep lock"


class SleepLock:
    """The lock ends with the loan, at the time in the Node's label, on battery, and with this process.

    Args:
        status: gets the changes, and the problem.
    """

    def __init__(self, status: Status) -> None:
        self._status = status
        self._until: datetime | None = None
        self._lock: Inhibitor | None = None
        self._thread: Thread | None = None
        self._wake = Event()
        self.state = Sleep.ALLOWED
        """As of the last check."""

    def see(self, node: NodeState | None) -> None:
        """Take the Node of this host after a read."""
        before, self._until = self._until, None if node is None or node.closed else node.awake_until
        if self._until is not None and self._thread is None:
            self._thread = Thread(target=self._run, name="sleep lock", daemon=True)
            self._thread.start()
        if before != self._until:
            self._wake.set()

    def report(self) -> Heartbeat | None:
        """Return its part of a heartbeat; None while logind has yet to answer."""
        state = self.state
        if self._until is None:
            return Heartbeat()
        return None if state is Sleep.ALLOWED else of_duty(KEEP_AWAKE, works=state is not Sleep.REFUSED)

    def _run(self) -> None:
        while True:
            self._wake.clear()
            before, self.state = self.state, self._check()
            if self.state is not before and self.state is not Sleep.REFUSED:
                self._status.log("info", f"{_PART}: {self.state.name.lower().replace('_', ' ')}")
            self._wake.wait(None if self.state is Sleep.ALLOWED else _CHECK)

    def _check(self) -> Sleep:
        from fivespot.adapters.node import logind  # noqa: PLC0415 - saves memory

        state = wanted_sleep(self._until, datetime.now(UTC), power_supplies())
        old, problem = self._lock, ""
        if state is not Sleep.BLOCKED:
            self._lock = None
        elif old is None or not old.is_held():
            try:
                self._lock = logind.block_sleep("5-Spot", "This machine is lent to a cluster")
            except logind.LogindUnavailable as error:
                self._lock, state, problem = None, Sleep.REFUSED, str(error)
        if old is not None and old is not self._lock:
            old.close()
        self._status.problem(_PART, problem)
        return state
