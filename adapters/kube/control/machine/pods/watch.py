"""The one watch of a cluster's bound pods. It resumes after each end, and is reopened if it may hang."""

import asyncio
import contextlib
import logging
from collections.abc import Callable
from typing import Final

import attrs

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import PODS
from fivespot.adapters.kube.control.machine.pods.lists import PAUSE_AFTER_BUG
from fivespot.adapters.kube.runtime.retries import Retries
from fivespot.adapters.kube.runtime.watcher import Selection, WatchEnd, Watcher
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.ports import Clock

_LOG: Final = logging.getLogger(__name__)
_BOUND_PODS: Final = Selection(fields="spec.nodeName!=")
_LONGEST_SILENCE: Final = 2.0
"""Seconds within which the watch must report something after `expect_event`."""


@attrs.define(kw_only=True, eq=False, repr=False)
class PodWatch:
    """Watches from `start` until `stop`, or until it cannot resume.

    Args:
        version: returns the version that the cache has reached.
        on_event: called with each event and bookmark; must not block.
        on_lost: called when the watch cannot resume.
        on_failing, on_denied_change: see `Retries`.
    """

    _client: Operations
    _clock: Clock
    _metrics: Metrics
    _version: Callable[[], str | None]
    _on_event: Callable[[WatchEvent], None]
    _on_lost: Callable[[], None]
    _on_failing: Callable[[], None]
    _on_denied_change: Callable[[], None]
    _watcher: Watcher = attrs.field(init=False)
    _tasks: set[asyncio.Task[None]] = attrs.field(init=False, factory=set)
    _silence: asyncio.Timeout = attrs.field(init=False)
    _is_open: bool = attrs.field(init=False, default=False)

    def __attrs_post_init__(self) -> None:
        self.forget_failures()

    @property
    def retries(self) -> Retries:
        """The failures of the watch."""
        return self._watcher.retries

    def start(self, *, after: float) -> None:
        """Begin to watch after so many seconds."""
        self._metrics.expect_watch(PODS.kind)
        task = asyncio.create_task(self._keep_watching(after), name="watch pods")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def stop(self) -> None:
        """End the watch."""
        self._is_open = False
        for task in self._tasks:
            task.cancel()

    def forget_failures(self) -> None:
        """Let the next `start` begin without a back-off, and without a denial that may be long over."""
        self._watcher = Watcher(
            client=self._client,
            resource=PODS,
            selection=_BOUND_PODS,
            clock=self._clock,
            retries=Retries(
                PODS,
                self._clock,
                urgent=True,
                on_failing=self._on_failing,
                on_denied_change=self._on_denied_change,
            ),
            on_event=self._on_event,
            on_response=self._end_silence,
            on_end=self._count_end,
        )

    def expect_event(self) -> None:
        """Open the watch again if it stays silent. One that hangs would delay a drain by minutes."""
        if self._is_open and self._silence.when() is None:
            self._silence.reschedule(asyncio.get_running_loop().time() + _LONGEST_SILENCE)

    async def close(self) -> None:
        """End the watch, and wait until it has ended."""
        self.stop()
        await cancel_and_wait(*self._tasks)

    async def _keep_watching(self, delay: float) -> None:
        end = WatchEnd(pause=delay)
        while True:
            await self._clock.sleep_until(self._clock.monotonic() + end.pause)
            if end.must_list or (version := self._version()) is None:
                self._on_lost()
                return
            try:
                end = await self._watch_once(version)
            except Exception:  # noqa: BLE001 - no code awaits this task, so an error would end it unnoticed
                _LOG.exception("unexpected error in the watch of pods; listing again")
                end = WatchEnd(PAUSE_AFTER_BUG, must_list=True)
            self._is_open = False

    async def _watch_once(self, version: str) -> WatchEnd:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(None) as self._silence:
                return await self._watcher.follow(version)
        self._count_end("end")
        return WatchEnd(pause=0.0)

    def _end_silence(self) -> None:
        self._is_open = True
        if self._silence.when() is not None and not self._silence.expired():
            self._silence.reschedule(None)

    def _count_end(self, reason: str) -> None:
        self._metrics.count_watch_restart(PODS.kind, reason)
