"""The queue of the Nodes whose pods have to be listed.

All Nodes of a fleet may be due at once: after a start, after a 410, and in the morning. So only a few lists
of each `PodNeed` run at a time, and none waits for a list that is needed less.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from typing import Final

import attrs

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.resources import PODS
from fivespot.adapters.kube.runtime.retries import Retries
from fivespot.core.ports import Clock
from fivespot.core.reconcile.pod_need import PodNeed

_LOG: Final = logging.getLogger(__name__)
_AT_ONCE: Final = {PodNeed.MONITOR: 4, PodNeed.DRAIN: 8, PodNeed.STOP: 128, PodNeed.RECLAIM: 128}
"""The lists that run at a time. Closed Nodes get half of the ordinary request slots, and drains half of the
reserved ones. Where an owner waits, each urgent worker can have a list."""
PAUSE_AFTER_BUG: Final = 5.0
"""Seconds before a list or the watch is repeated after an unexpected exception."""


@attrs.define(eq=False)
class _Lane:
    """The Nodes of one need: those that wait, in their order, and those that are being listed."""

    waiting: dict[str, None] = attrs.field(factory=dict)
    running: dict[str, asyncio.Task[None]] = attrs.field(factory=dict)


@attrs.define(eq=False, repr=False)
class PodLists:
    """Calls `list_node` for each queued Node until it succeeds. `on_denied_change` gets a Node's name."""

    _clock: Clock
    _list_node: Callable[[str, PodNeed], Awaitable[None]]
    _on_denied_change: Callable[[str], None]
    _last_error: ApiError | None = attrs.field(init=False, default=None)
    _lanes: dict[PodNeed, _Lane] = attrs.field(init=False, factory=lambda: {it: _Lane() for it in PodNeed})
    _retries: dict[str, Retries] = attrs.field(init=False, factory=dict)
    _tasks: set[asyncio.Task[None]] = attrs.field(init=False, factory=set)

    def add(self, name: str, need: PodNeed) -> None:
        """Queue a Node. If it is queued for a lesser need, its list begins again in the lane of this one."""
        if (queued_need := self.queued_need(name)) is not None:
            if queued_need >= need:
                return
            self.remove(name)
        self._lanes[need].waiting[name] = None
        self._start_lists(need)

    def queued_need(self, name: str) -> PodNeed | None:
        """Return the lane in which a Node waits or is being listed; None if it is not queued."""
        lanes = self._lanes.items()
        return next((need for need, lane in lanes if name in lane.waiting or name in lane.running), None)

    def remove(self, name: str) -> None:
        """Take a Node out of the queue, and cancel its list."""
        self._retries.pop(name, None)
        for need, lane in self._lanes.items():
            lane.waiting.pop(name, None)
            if (task := lane.running.pop(name, None)) is not None:
                task.cancel()
                self._start_lists(need)

    def retries(self, name: str) -> Retries | None:
        """Return the failures of a queued Node's lists; None if it has had none."""
        return self._retries.get(name)

    def fault(self, name: str) -> ApiError | None:
        """Return why a Node's list has failed. One that awaits its turn shares the latest list's fault."""
        if name in self._retries:
            return self._retries[name].failing
        return self._last_error if any(name in lane.waiting for lane in self._lanes.values()) else None

    async def close(self) -> None:
        """Empty the queue, and end all lists."""
        for lane in self._lanes.values():
            lane.waiting.clear()
            lane.running.clear()
        await cancel_and_wait(*self._tasks)

    def _start_lists(self, need: PodNeed) -> None:
        lane = self._lanes[need]
        while lane.waiting and len(lane.running) < _AT_ONCE[need]:
            name = next(iter(lane.waiting))
            del lane.waiting[name]
            lane.running[name] = task = asyncio.create_task(self._try(name, need), name="list pods")
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

    async def _try(self, name: str, need: PodNeed) -> None:
        """After a failure, pause in the lane: that limits the requests to a server that is in trouble."""
        pause = None
        try:
            await self._list_node(name, need)
        except ApiError as error:
            self._last_error = error
            pause = self._retries_of(name, need).record_failure(error)
        except Exception:  # noqa: BLE001 - no code awaits this task, so an error would end it unnoticed
            _LOG.exception("unexpected error in a list of pods; repeating it", extra={"node": name})
            pause = PAUSE_AFTER_BUG
        lane = self._lanes[need]
        if pause is None:
            self._last_error = None
            if (retries := self._retries.pop(name, None)) is not None:
                retries.record_success()
        else:
            await self._clock.sleep_until(self._clock.monotonic() + pause)
            lane.waiting[name] = None
        del lane.running[name]
        self._start_lists(need)

    def _retries_of(self, name: str, need: PodNeed) -> Retries:
        if name not in self._retries:
            self._retries[name] = Retries(
                PODS,
                self._clock,
                urgent=need is not PodNeed.MONITOR,
                on_denied_change=lambda: self._on_denied_change(name),
            )
        return self._retries[name]
