"""The cache of pods of one child cluster: which Nodes it follows for which machines, and their lists."""

import logging
from collections.abc import Callable
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Forbidden
from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS
from fivespot.adapters.kube.control.machine.pods.lists import PodLists
from fivespot.adapters.kube.control.machine.pods.state import Listed, PodsByNode
from fivespot.adapters.kube.control.machine.pods.watch import PodWatch
from fivespot.adapters.kube.runtime.index import ReverseIndex
from fivespot.adapters.kube.runtime.retries import UNRELIABLE_AFTER
from fivespot.adapters.kube.runtime.watcher import VERSIONS_WENT_BACK
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.decision.knowledge import Known, all_of
from fivespot.core.decision.node.stop_work import HEAD_START
from fivespot.core.decision.observation import PodView
from fivespot.core.ports import Clock
from fivespot.core.reconcile.pod_need import PodNeed

_LOG: Final = logging.getLogger(__name__)
_RECLAIM_WATCH_DELAY: Final = 0.5
"""Seconds before a watch that only a reclaim needs, so that its connection delays no deletion."""
_PAUSES_WHILE_BEHIND: Final = (0.0, 0.25, 0.25, 0.5, 1.0)
"""Seconds before each further list. One API server may lag behind another: those of k3s poll every second."""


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
    _trusted_until: dict[str, float] = attrs.field(init=False, factory=dict)
    """Until when a Node's list counts although the watch is forbidden, so that we can still end its pods."""
    _lists: PodLists = attrs.field(init=False)
    _watch: PodWatch = attrs.field(init=False)
    _closed: bool = attrs.field(init=False, default=False)

    def __attrs_post_init__(self) -> None:
        self._lists = PodLists(self._clock, self._list, on_denied_change=self._enqueue_machines_of)
        self._watch = PodWatch(
            client=self._gateway.reserved,
            clock=self._clock,
            metrics=self._metrics,
            version=lambda: self._state.version,
            on_event=self._apply,
            on_lost=self._start_over,
            on_failing=self._distrust_old_lists,
            on_denied_change=lambda: self._enqueue(frozenset(self._needs_by_machine)),
        )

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
        """Whether the pods of a Node are unknown, and its list is queued and has not failed."""
        is_queued = self._lists.queued_need(node) is not None
        return is_queued and self._lists.retries(node) is None and self.pods(node) is None

    def fault(self, node: str) -> ApiError | None:
        """Return why `pods` has none for a Node; None if no request has failed."""
        return self._denied(node) or self._lists.fault(node)

    async def close(self) -> None:
        """End the watch and the lists. Afterwards `want` has no effect."""
        self._closed = True
        self._machines = ReverseIndex()
        self._needs_by_node.clear()
        self._state = PodsByNode()
        self._watch.stop()
        await self._lists.close()
        await self._watch.close()

    def _denied(self, node: str) -> Forbidden | None:
        retries = self._lists.retries(node)
        watch_denied = None if node in self._trusted_until else self._watch.retries.denied
        return watch_denied or (retries.denied if retries else None)

    def _distrust_old_lists(self) -> None:
        now = self._clock.monotonic()
        for name in [name for name, until in self._trusted_until.items() if until <= now]:
            del self._trusted_until[name]
            self._enqueue_machines_of(name)

    def _update(self, name: str) -> None:
        """Follow a Node as the most urgent of its machines needs it; not at all if it has none."""
        needs = [self._needs_by_machine[machine] for machine in self._machines.keys_referring_to(name)]
        if not needs:
            del self._needs_by_node[name]
            self._trusted_until.pop(name, None)
            self._lists.remove(name)
            self._state.forget(name)
            if not self._needs_by_node:
                self._watch.stop()
                self._watch.forget_failures()
            return
        need = max(needs)
        has_risen = need > self._needs_by_node.get(name, need)
        self._needs_by_node[name] = need
        self._state.follow(name, keeps_succeeded=need is not PodNeed.MONITOR)
        is_queued = self._lists.queued_need(name) is not None
        if self._state.pods(name) is None or is_queued or (has_risen and self._watch.retries.failing):
            self._lists.add(name, need)
        elif has_risen:
            self._watch.expect_event()

    async def _list(self, name: str, need: PodNeed) -> None:
        """List a Node until it is current. Only the first try may be answered from the server's cache."""
        # The cached pods must not go back in time. Only the watch's version can show that a list is older.
        may_lag = self._state.pods(name) is None or self._state.version is not None
        listed = await self._list_once(name, need, cached=need.accepts_stale_list and may_lag)
        pauses = iter(_PAUSES_WHILE_BEHIND)
        while listed in (Listed.BEHIND, Listed.VOID):
            if listed is Listed.VOID:
                pauses = iter(_PAUSES_WHILE_BEHIND)
            elif (pause := next(pauses, None)) is not None:
                await self._clock.sleep_until(self._clock.monotonic() + pause)
            else:
                _LOG.warning(VERSIONS_WENT_BACK, extra={"resource": PODS.label})
                self._start_over()
                pauses = iter(_PAUSES_WHILE_BEHIND)
            listed = await self._list_once(name, need, cached=False)
        if listed is Listed.STARTS_WATCH:
            self._watch.start(after=self._watch_delay(name, need))
        elif need is not PodNeed.MONITOR:
            self._watch.expect_event()

    async def _list_once(self, name: str, need: PodNeed, *, cached: bool) -> Listed:
        is_monitored = need is PodNeed.MONITOR
        # A Failed pod may still run, if it was given up.
        fields = f"status.phase!=Succeeded,{pods_on(name)}" if is_monitored else pods_on(name)
        client = self._gateway.operations(urgent=not is_monitored)
        self._state.begin_list(name)
        result = await client.list(PODS, field_selector=fields, cached=cached)
        before = self.pods(name)
        # An owner does not wait for a better list. A drain does, because it would end on an empty one.
        listed = self._state.apply_list(
            name,
            result.each(),
            result.resource_version,
            cached=cached,
            may_be_behind=need is not PodNeed.DRAIN,
        )
        if self._watch.retries.failing is not None:
            self._trusted_until[name] = self._clock.monotonic() + UNRELIABLE_AFTER
        if self.pods(name) != before:
            self._enqueue_machines_of(name)
        return listed

    def _watch_delay(self, name: str, need: PodNeed) -> float:
        if need is not PodNeed.RECLAIM:
            return 0.0
        # By the end of the head start, a Node without pods is usually deleted, and needs no watch at all.
        return _RECLAIM_WATCH_DELAY if self._state.pods(name) else HEAD_START

    def _start_over(self) -> None:
        """List each Node again. The first of these lists starts the next watch."""
        self._watch.stop()
        self._state.drop_version()
        for name, need in self._needs_by_node.items():
            self._lists.add(name, need)

    def _apply(self, event: WatchEvent) -> None:
        if (name := self._state.apply_event(event)) is not None:
            self._enqueue_machines_of(name)

    def _enqueue_machines_of(self, node: str) -> None:
        self._enqueue(frozenset(self._machines.keys_referring_to(node)))
