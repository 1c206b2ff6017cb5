"""Keeps the time since the owner was last seen, for `spec.reclaim.awayFor`."""

import time
from collections.abc import Callable, Collection
from datetime import UTC, datetime
from threading import Lock

import attrs

from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.presence import Presence, Sign
from fivespot.core.protocol.heartbeat import Heartbeat


def uptime() -> float:
    """Return the seconds since the boot, including those of a suspend."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class OwnerPresence:
    """The watcher tells it what it finds, and the reporter takes the answer for the controller from it."""

    def __init__(self, clock: Callable[[], float] = uptime) -> None:
        self._clock = clock
        self._state = Presence()
        self._node: NodeState | None = None
        self._lock = Lock()

    @property
    def node(self) -> NodeState | None:
        """The Node of this host at the last read."""
        return self._node

    def now(self) -> tuple[frozenset[Sign], float]:
        """Return the signs of the owner, and the seconds of the absence."""
        state = self._state
        return state.signs, state.absence(self._clock())

    def checked(self, signs: Collection[Sign]) -> None:
        """Take the result of a check."""
        with self._lock:
            self._state = self._state.after_check(self._clock(), signs)

    def interrupt(self) -> None:
        """Begin the count again at the next check: something has happened since the last one."""
        with self._lock:
            self._state = attrs.evolve(self._state, signs=self._state.signs | {Sign.UNKNOWN})

    def see(self, node: NodeState | None) -> None:
        """Take the Node of this host after a read."""
        self._node = node

    def report(self) -> Heartbeat:
        """Return the answer for a heartbeat."""
        return self._state.answer(self._clock(), self._node, datetime.now(UTC))
