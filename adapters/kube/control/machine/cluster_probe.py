"""Probes a child cluster while a heartbeat is overdue there, with one request at a time for all its machines.

The probes have a task of their own, because reads that hang would occupy all workers.
"""

import asyncio
from typing import Final

import attrs

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client import resources
from fivespot.adapters.kube.client.errors import ApiError, Throttled, Unavailable
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.control.streams import NODES, cached_view, unreadable
from fivespot.adapters.kube.runtime.watches import Watches
from fivespot.core.decision.knowledge import Known
from fivespot.core.decision.node.agent_readiness import PROBE_INTERVAL
from fivespot.core.decision.observation import ClusterAnswers, NodeView
from fivespot.core.ports import Clock
from fivespot.core.reconcile.cluster_timer import ClusterTimer

_TIMEOUT: Final = 10.0
"""Seconds after which a probe counts as unanswered."""


@attrs.define(eq=False, repr=False)
class ClusterProbe:
    """The probes of one connection."""

    _client: Operations
    _clock: Clock
    _watches: Watches
    _timer: ClusterTimer = attrs.field(init=False)
    _nodes_by_machine: dict[str, str] = attrs.field(init=False, factory=dict)
    _task: asyncio.Task[None] | None = attrs.field(init=False, default=None)

    def __attrs_post_init__(self) -> None:
        self._timer = ClusterTimer(since=self._clock.monotonic())

    def want(self, machine: str, node: str) -> None:
        """Set the Node on which a machine's heartbeat is overdue; an empty name for none."""
        if not node:
            self._nodes_by_machine.pop(machine, None)
            return
        self._nodes_by_machine[machine] = node
        if self._task is None or self._task.done():
            self._task = asyncio.create_task(self._run(node), name="probe child cluster")

    def answers(self) -> ClusterAnswers:
        """Return what the probes have shown so far."""
        return self._timer.measure(self._clock.monotonic())

    async def close(self) -> None:
        """End the probes."""
        if self._task is not None:
            await cancel_and_wait(self._task)

    async def _run(self, node: str) -> None:
        while self._nodes_by_machine or self._timer.hangs:
            # The Nodes take turns: that of a dead agent cannot show that the watch hangs.
            if machine := next(iter(self._nodes_by_machine), ""):
                node = self._nodes_by_machine.pop(machine)
                self._nodes_by_machine[machine] = node
            live = await self._read(node)
            if (cache := self._watches.reflector(NODES)) is not None:
                self._timer.record(live, cached_view(cache, None, node), self._clock.monotonic())
            await self._clock.sleep_until(self._clock.monotonic() + PROBE_INTERVAL.total_seconds())

    async def _read(self, node: str) -> Known[NodeView] | None:
        try:
            async with asyncio.timeout(_TIMEOUT):
                return NODES.read(await self._client.get(resources.NODES, None, node), None)
        except TimeoutError, Unavailable, Throttled:
            return None
        except ApiError as error:
            return unreadable(error, otherwise="")
