"""One time-out for a group of urgent writes, which each accepted deletion of a pod moves."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from fivespot.core.decision.actions import Group
from fivespot.core.decision.policy import Policy
from fivespot.core.reconcile.urgency import URGENT_TIMEOUT, timeout_after_deletion


class UrgentDeadline:
    """When a child cluster that has not answered all writes of a group counts as out of reach."""

    def __init__(self, group: Group, policy: Policy) -> None:
        self._group = group
        self._policy = policy
        self._now = asyncio.get_running_loop().time
        self._begun = self._now()
        self._at = self._begun + URGENT_TIMEOUT
        self._timeouts: set[asyncio.Timeout] = set()

    @asynccontextmanager
    async def enforced(self) -> AsyncIterator[None]:
        """Raise TimeoutError if the block lasts beyond the deadline."""
        async with asyncio.timeout_at(self._at) as timeout:
            self._timeouts.add(timeout)
            try:
                yield
            finally:
                self._timeouts.remove(timeout)

    def extend_for_deletion(self) -> None:
        """Move the deadline, because the cluster has just accepted the deletion of a pod."""
        self._at = self._begun + timeout_after_deletion(self._group, self._now() - self._begun, self._policy)
        for timeout in self._timeouts:
            if not timeout.expired():
                timeout.reschedule(self._at)
