"""The limit on requests in flight.

A flow is either the creations of one namespace, or its other requests. If a webhook hangs, one flow soon has
every slot. So flows take turns, and a flow without a request in flight may exceed the limit by one request,
up to twice the limit in all.
"""

import asyncio
from collections import Counter, deque
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Final

from fivespot.adapters.kube.client.errors import ApiRequest

type _Flow = tuple[str | None, bool]
_MAX_SLOW_WRITES: Final = 128
"""Slow writes without a slot. A Node has at most 110 pods by default."""


class InFlight:
    """Limits the requests in flight to `limit`. Each holds one slot.

    A write that is `slow_after` seconds old goes on without a slot, whether it had one or waited for one. So
    it delays other requests no longer than if it had been cancelled then. With None, a write keeps its slot.
    """

    def __init__(self, limit: int, slow_after: float | None = None) -> None:
        self._limit = limit
        self._slow_after = slow_after
        self._slow_writes: set[asyncio.Future[None]] = set()
        self._slots_by_flow: Counter[_Flow] = Counter()
        self._waiting: dict[_Flow, deque[asyncio.Future[None]]] = {}

    @asynccontextmanager
    async def slot(self, request: ApiRequest) -> AsyncIterator[None]:
        """Wait for a slot, and hold it in the block."""
        flow = (request.namespace, request.verb == "create")
        loop = asyncio.get_running_loop()
        admitted = loop.create_future()
        timer = None
        if self._slow_after is not None and request.writes:
            timer = loop.call_later(self._slow_after, self._exempt_slow_write, flow, admitted)
        self._waiting.setdefault(flow, deque()).append(admitted)
        self._admit_waiting()
        try:
            await admitted
            yield
        finally:
            if timer is not None:
                timer.cancel()
            if admitted in self._slow_writes:
                self._slow_writes.remove(admitted)  # a slow write has no slot to release
            elif not admitted.cancelled():
                self._release(flow)

    def _exempt_slow_write(self, flow: _Flow, admitted: asyncio.Future[None]) -> None:
        if admitted.cancelled() or len(self._slow_writes) >= _MAX_SLOW_WRITES:
            return
        self._slow_writes.add(admitted)
        has_slot = admitted.done()
        if has_slot:
            self._release(flow)
        else:
            admitted.set_result(None)  # the write starts without a slot

    def _release(self, flow: _Flow) -> None:
        self._slots_by_flow[flow] -= 1
        if not self._slots_by_flow[flow]:
            del self._slots_by_flow[flow]
        self._admit_waiting()

    def _admit_waiting(self) -> None:
        while (flow := self._next_flow()) is not None:
            queue = self._waiting.pop(flow)
            admitted = queue.popleft()
            # A request needs no slot if it was cancelled, or if it went on as a slow write.
            if not admitted.done():
                self._slots_by_flow[flow] += 1
                admitted.set_result(None)
            if queue:
                self._waiting[flow] = queue  # now the last in turn

    def _next_flow(self) -> _Flow | None:
        slots_in_use = self._slots_by_flow.total()
        if slots_in_use >= 2 * self._limit:
            return None
        for flow in self._waiting:
            if slots_in_use < self._limit or flow not in self._slots_by_flow:
                return flow
        return None
