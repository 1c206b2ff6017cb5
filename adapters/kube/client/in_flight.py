"""The limit on requests in flight.

A flow is either the creations of one namespace, or its other requests. If a webhook hangs, one flow soon has every slot. So a
flow without a request in flight may exceed the limit by one request.
"""

import asyncio
from collections import Counter, deque
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import TypeAlias

from fivespot.adapters.kube.client.errors import ApiRequest

_Flow: TypeAlias = tuple[str | None, bool]


class InFlight:
    """Admits `limit` requests at a time, and as many more of flows that would otherwise have none. Flows take turns."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._held: Counter[_Flow] = Counter()
        self._waiting: dict[_Flow, deque[asyncio.Future[None]]] = {}

    @asynccontextmanager
    async def slot(self, asked: ApiRequest) -> AsyncIterator[None]:
        """Wait for a slot, and hold it during the block."""
        flow = (asked.namespace, asked.verb == "create")
        admitted = asyncio.get_running_loop().create_future()
        self._waiting.setdefault(flow, deque()).append(admitted)
        self._admit()
        try:
            await admitted
            yield
        finally:
            if not admitted.cancelled():
                self._held[flow] -= 1
                if not self._held[flow]:
                    del self._held[flow]
                self._admit()

    def _admit(self) -> None:
        while (held := self._held.total()) < 2 * self._limit:
            flow = next(
                (flow for flow in self._waiting if held < self._limit or flow not in self._held), None
            )
            if flow is None:
                return
            waiting = self._waiting.pop(flow)
            if not (admitted := waiting.popleft()).cancelled():
                self._held[flow] += 1
                admitted.set_result(None)
            if waiting:
                self._waiting[flow] = waiting
