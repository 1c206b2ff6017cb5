"""The cache of pods of one child cluster: which Nodes it follows, for which machines, and its one watch."""

import asyncio
import contextlib
import logging
from collections.abc import Callable
from typing import Final

import attrs

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client.errors import ApiError, Forbidden
from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS
from fivespot.adapters.kube.control.machine.pods.lists import PAUSE_AFTER_BUG, PodLists
from fivespot.adapters.kube.control.machine.pods.state import Listed, PodsByNode
from fivespot.adapters.kube.runtime.index import ReverseIndex
from fivespot.adapters.kube.runtime.retries import Retries
from fivespot.adapters.kube.runtime.watcher import Selection, WatchEnd, Watcher
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.decision.knowledge import Known, all_of
from fivespot.core.decision.node.stop_work import HEAD_START
from fivespot.core.decision.observation import PodView
from fivespot.core.ports import Clock
from fivespot.core.reconcile.pod_need import PodNeed

_LOG: Final = logging.getLogger(__name__)
_BOUND_PODS: Final = Selection(fields="spec.nodeName!=")
_RECLAIM_WATCH_DELAY: Final = 0.5
"""Seconds before a watch that only a reclaim needs, so that its connection delays no deletion."""
_LONGEST_SILENCE: Final = 2.0
"""Seconds within which the watch must report something after a Node began to leave. Else it may hang."""


def pods_on(node: str) -> str:
    """Return the field selector for the pods of a Node."""
    return f"spec.nodeName={node}"


@attrs.define(eq=False, repr=False)
class PodCache:
    """The pods of the Nodes that machines want. `enqueue` gets the machines that a change affects."""

    _gateway: Gateway
    _clock: Clock
    _metrics: Metrics
    _enqueue: Callable[[frozenset[str]], None]
    _state: PodsByNode = attrs.field(init=False, factory=PodsByNode)
    _machines: ReverseIndex[str, str] = attrs.field(init=False, factory=ReverseIndex)
    _needs_by_machine: dict[str, PodNeed] = attrs.field(init=False, factory=dict)
    _needs_by_node: dict[str, PodNeed] = attrs.field(init=False, factory=dict)
    _lists: PodLists = attrs.field(init=False)
    _watcher: Watcher = attrs.field(init=False)
    _watches: set[asyncio.Task[None]] = attrs.field(init=False, factory=set)
    _silence: asyncio.Timeout | None = attrs.field(init=False, default=None)
    _is_watch_open: bool = attrs.field(init=False, default=False)
    _closed: bool = attrs.field(init=False, default=False)

    def __attrs_post_init__(self) -> None:
        self._lists = PodLists(self._clock, self._list, on_denied_change=self._enqueue_machines_of)
        self._watcher = self._new_watcher()

    def want(self, machine: str, node: str, need: PodNeed) -> None:
        """Follow this Node's pods for a machine, instead of those that it has wanted before."""
        before = self._machines.things_of(machine)
        if self._closed or (before == (node,) and self._needs_by_machine[machine] is need):
            return
        self._machines.put(machine, [node])
        self._needs_by_machine[machine] = need
        for name in dict.fromkeys((node, *before)):
            self._update(name)

    def release(self, machine: str) -> None:
        """Follow no pods for a machine."""
        for name in self._machines.things_of(machine):
            self._machines.put(machine, ())
            del self._needs_by_machine[machine]
            self._update(name)

    def pods(self, node: str) -> Known[tuple[PodView, ...]] | None:
        """Return the pods of a Node; None until they are listed, and while reading them is forbidden."""
        pods = self._state.pods(node)
        return None if pods is None or self._denied(node) else all_of(list(pods))

    def is_pending(self, node: str) -> bool:
        """Whether a wanted Node still awaits its first list, and that has not failed."""
        is_unlisted = node in self._needs_by_node and self._state.pods(node) is None
        return is_unlisted and self._lists.retries(node) is None

    def fault(self, node: str) -> ApiError | None:
        """Return why `pods` has none for a Node; None if no request has failed."""
        return self._denied(node) or self._lists.fault(node)

    async def close(self) -> None:
        """End the watch and the lists. Afterwards `want` has no effect."""
        self._closed = True
        self._machines = ReverseIndex()
        self._needs_by_node.clear()
        self._state = PodsByNode()
        self._stop_watch()
        await self._lists.close()
        await cancel_and_wait(*self._watches)

    def _denied(self, node: str) -> Forbidden | None:
        retries = self._lists.retries(node)
        return self._watcher.retries.denied or (retries.denied if retries else None)

    def _update(self, name: str) -> None:
        """Follow a Node as the most urgent of its machines needs it; not at all if it has none."""
        needs = [self._needs_by_machine[machine] for machine in self._machines.keys_referring_to(name)]
        if not needs:
            del self._needs_by_node[name]
            self._lists.remove(name)
            self._state.forget(name)
            if not self._needs_by_node:
                self._stop_watch()
                self._watcher = self._new_watcher()
            return
        self._needs_by_node[name] = need = max(needs)
        self._state.follow(name, keeps_succeeded=need is not PodNeed.MONITOR)
        if self._state.pods(name) is None or self._lists.queued_need(name) is not None:
            self._lists.add(name, need)

    async def _list(self, name: str, need: PodNeed) -> None:
        """List a Node until it is current. Only the first try may be answered from the server's cache."""
        is_monitored = need is PodNeed.MONITOR
        # A Failed pod may still run, if it was given up.
        fields = f"status.phase!=Succeeded,{pods_on(name)}" if is_monitored else pods_on(name)
        client = self._gateway.operations(urgent=not is_monitored)
        # The cached pods must not go back in time. Only the watch's version can show that a list is older.
        may_lag = self._state.pods(name) is None or self._state.version is not None
        cached = need.accepts_stale_list and may_lag
        while True:
            self._state.begin_list(name)
            result = await client.list(PODS, field_selector=fields, cached=cached)
            before = self.pods(name)
            listed = self._state.apply_list(name, result.each(), result.resource_version, cached=cached)
            if self.pods(name) != before:
                self._enqueue_machines_of(name)
            match listed:
                case Listed.STARTS_WATCH:
                    self._start_watch(after=self._watch_delay(name, need))
                    return
                case Listed.CURRENT:
                    if not is_monitored:
                        self._expect_event()
                    return
                case Listed.RESTORED:
                    self._start_over()
            cached = False

    def _watch_delay(self, name: str, need: PodNeed) -> float:
        if need is not PodNeed.RECLAIM:
            return 0.0
        # By the end of the head start, a Node without pods is usually deleted, and needs no watch at all.
        return _RECLAIM_WATCH_DELAY if self._state.pods(name) else HEAD_START

    def _new_watcher(self) -> Watcher:
        return Watcher(
            client=self._gateway.reserved,
            resource=PODS,
            selection=_BOUND_PODS,
            clock=self._clock,
            retries=Retries(
                PODS,
                self._clock,
                urgent=True,
                on_denied_change=lambda: self._enqueue(frozenset(self._needs_by_machine)),
            ),
            on_event=self._apply,
            on_response=self._end_silence,
            on_end=lambda reason: self._metrics.count_watch_restart(PODS.kind, reason),
        )

    def _start_watch(self, *, after: float) -> None:
        self._metrics.expect_watch(PODS.kind)
        task = asyncio.create_task(self._keep_watching(after), name="watch pods")
        self._watches.add(task)
        task.add_done_callback(self._watches.discard)

    def _stop_watch(self) -> None:
        self._is_watch_open = False
        for task in self._watches:
            task.cancel()

    def _start_over(self) -> None:
        """List each Node again. The first of these lists starts the next watch."""
        self._stop_watch()
        self._state.drop_version()
        for name, need in self._needs_by_node.items():
            self._lists.add(name, need)

    async def _keep_watching(self, delay: float) -> None:
        end = WatchEnd(pause=delay)
        while True:
            await self._clock.sleep_until(self._clock.monotonic() + end.pause)
            if end.must_list or self._state.version is None:
                self._start_over()
                return
            try:
                end = await self._watch_once(self._state.version)
            except Exception:  # noqa: BLE001 - no code awaits this task, so an error would end it unnoticed
                _LOG.exception("unexpected error in the watch of pods; listing again")
                end = WatchEnd(PAUSE_AFTER_BUG, must_list=True)
            self._is_watch_open = False

    async def _watch_once(self, version: str) -> WatchEnd:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(None) as self._silence:
                return await self._watcher.follow(version)
        return WatchEnd(pause=0.0)

    def _expect_event(self) -> None:
        """Open the watch again if it stays silent. One that hangs would delay the drain by minutes."""
        silence = self._silence
        if self._is_watch_open and silence is not None and silence.when() is None:
            silence.reschedule(asyncio.get_running_loop().time() + _LONGEST_SILENCE)

    def _end_silence(self) -> None:
        self._is_watch_open = True
        if self._silence is not None and self._silence.when() is not None and not self._silence.expired():
            self._silence.reschedule(None)

    def _apply(self, event: WatchEvent) -> None:
        if (name := self._state.apply_event(event)) is not None:
            self._enqueue_machines_of(name)

    def _enqueue_machines_of(self, node: str) -> None:
        self._enqueue(frozenset(self._machines.keys_referring_to(node)))
