"""When many owners want their hosts at once, all pods are deleted before any host reports (ADR/0046).

The API server is the limit then. A machine that has deleted its pods only waits for the kubelet, so its
second list and its status can wait. It gives up its worker meanwhile, which a queued machine may need.
"""

import asyncio
from collections.abc import Callable, Iterable
from contextlib import ExitStack

from fivespot.adapters.kube.client.http import UrgentGate
from fivespot.core.reconcile.urgency import URGENT_TIMEOUT


class DeletionsFirst:
    """The urgent machines that have yet to delete their pods, and the machines that wait for them.

    `wake` is called with the keys of the waiting machines when no deletion is left. Until then, they count as
    urgent work at the `gate`, so that Events and other ordinary requests wait, too.
    """

    def __init__(self, gate: UrgentGate, wake: Callable[[Iterable[str]], None]) -> None:
        self._gate = gate
        self._wake = wake
        self._expected: dict[str, asyncio.TimerHandle] = {}
        self._waiting: set[str] = set()
        self._closed_gates = ExitStack()
        self._gate_of_reports = UrgentGate()

    async def wait_for_turn(self) -> None:
        """Wait briefly while deletions are expected. `gate` would also wait for any other urgent request."""
        await self._gate_of_reports.wait_for_turn()

    def expect(self, key: str) -> None:
        """Record that a machine has become urgent. If it hangs, it counts only for `URGENT_TIMEOUT`."""
        if not self._expected:
            self._closed_gates.enter_context(self._gate_of_reports.urgent())
        if key not in self._expected:
            self._expected[key] = asyncio.get_running_loop().call_later(URGENT_TIMEOUT, self.finish, key)

    def finish(self, key: str) -> bool:
        """Record that a machine has sent its deletions, or has none. Return whether they were expected."""
        if (timer := self._expected.pop(key, None)) is None:
            return False
        timer.cancel()
        if not self._expected:
            keys = self._waiting
            self._waiting = set()
            self._closed_gates.close()
            self._wake(keys)
        return True

    async def close(self) -> None:
        """Expect no further deletions, so that the last Events need not wait."""
        for key in list(self._expected):
            self.finish(key)

    def postpones(self, key: str) -> bool:
        """Return whether another machine has yet to delete its pods. If so, this one is woken afterwards."""
        if self._expected.keys() <= {key}:
            return False
        if not self._waiting:
            self._closed_gates.enter_context(self._gate.urgent())
        self._waiting.add(key)
        return True
