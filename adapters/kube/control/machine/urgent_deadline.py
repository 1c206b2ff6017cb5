"""One time-out for a group of urgent writes, which each accepted deletion of a pod in their cluster moves."""

import asyncio
import math
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from fivespot.adapters.kube.control.machine.child import Child
from fivespot.core.decision.actions import Group
from fivespot.core.decision.policy import Policy
from fivespot.core.reconcile.urgency import URGENT_TIMEOUT, timeout_after_deletions


class UrgentDeadline:
    """When the controller stops waiting for the writes of a group."""

    def __init__(self, group: Group, policy: Policy) -> None:
        self._group = group
        self._policy = policy
        self._loop = asyncio.get_running_loop()
        self._begun = self._loop.time()
        self._pod_deleted_at = -math.inf

    @asynccontextmanager
    async def enforced(self, child: Child) -> AsyncIterator[None]:
        """Raise TimeoutError if the block lasts beyond the deadline."""
        timer: asyncio.TimerHandle

        def expire_unless_moved() -> None:
            nonlocal timer
            at = self._begun + timeout_after_deletions(
                self._group,
                self._policy,
                own=self._pod_deleted_at - self._begun,
                of_any_host=child.pod_deleted_at - self._begun,
            )
            if at > timer.when():
                timer = self._loop.call_at(at, expire_unless_moved)
            else:
                timeout.reschedule(at)

        async with asyncio.timeout(None) as timeout:
            timer = self._loop.call_at(self._begun + URGENT_TIMEOUT, expire_unless_moved)
            try:
                yield
            finally:
                timer.cancel()

    def extend_for_deletion(self) -> None:
        """Move the deadline, because the cluster has just accepted a deletion of this group."""
        self._pod_deleted_at = self._loop.time()
