"""Count the pool of each cluster from the caches, after a change. No reconcile waits for this."""

import asyncio
import logging
from collections.abc import Mapping
from datetime import datetime
from typing import Final

import attrs

from fivespot.adapters.clock import wait_for_event_or_time
from fivespot.adapters.kube.client.http import UrgentGate
from fivespot.adapters.kube.control.machine.child import Child
from fivespot.adapters.kube.control.machine.watch_router import WatchRouter
from fivespot.core.api.pool import Pool
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import MachineView
from fivespot.core.pool.count import pool_of
from fivespot.core.pool.offers import stored_offer
from fivespot.core.ports import Clock

_LOG: Final = logging.getLogger(__name__)
_SETTLE_SECONDS: Final = 2.0
"""From a change to the count, so that a reclaim goes first, and one write has all its steps."""
_PAUSE_PER_MACHINE: Final = 0.03
"""Seconds after a count. A large fleet changes for longer, and takes longer to count."""
_LONGEST_PAUSE: Final = 60.0
_CONNECT_SECONDS: Final = 30.0
_MACHINES_AT_ONCE: Final = 200


@attrs.frozen(eq=False, repr=False)
class PoolPublisher:
    """Keeps the pools up to date. Only the leader runs it."""

    _router: WatchRouter
    _views: Mapping[str, MachineView]
    _clock: Clock
    _gate: UrgentGate

    async def run(self) -> None:
        """Publish until cancelled."""
        self._router.children.watch_pools()
        news = self._router.pool_news
        stale_times: list[datetime] = []
        while True:
            await wait_for_event_or_time(news, self._clock, *stale_times)
            await self._settle()
            await self._gate.wait_for_turn()
            news.clear()
            stale_times = []
            for connections in self._by_cluster():
                try:
                    pool = await self._publish(connections)
                except Exception:  # noqa: BLE001 - a report must not end the controller
                    _LOG.exception("unexpected error while counting a pool")
                else:
                    stale_times += [pool.stale_at] if pool.stale_at else []
            await self._sleep(min(len(self._views) * _PAUSE_PER_MACHINE, _LONGEST_PAUSE))

    async def _settle(self) -> None:
        """Also wait for new connections: without them, a restart would publish a part of a pool."""
        deadline = self._clock.monotonic() + _CONNECT_SECONDS
        await self._sleep(_SETTLE_SECONDS)
        while self._router.children.is_any_pending() and self._clock.monotonic() < deadline:
            await self._sleep(_SETTLE_SECONDS)

    def _by_cluster(self) -> list[dict[Child, set[str]]]:
        """Group the connections and their machines: the Secrets of two namespaces can lead to one cluster."""
        clusters: dict[str | Child, dict[Child, set[str]]] = {}
        for child, keys in self._router.children.connected().items():
            clusters.setdefault(child.pool.uid or child, {})[child] = keys
        return list(clusters.values())

    async def _publish(self, connections: Mapping[Child, set[str]]) -> Pool:
        now = self._clock.now()
        offers = []
        for number, key in enumerate(sorted(set[str]().union(*connections.values())), 1):
            if (view := self._views.get(key)) and (
                offer := stored_offer(view, self._router.node_of(view), now)
            ):
                offers.append(offer)
            if number % _MACHINES_AT_ONCE == 0:
                await asyncio.sleep(0)
        nodes = None
        for child in connections:
            if child.nodes is not None and child.nodes.synced.is_set() and child.lasting_watch_error is None:
                nodes = [node.value for node in child.nodes.items() if isinstance(node, Present)]
                break
        pool = pool_of(nodes, offers, now)
        writer = min(connections, key=lambda child: (not child.pool.is_readable, child.pool.failures))
        writer.pool.publish(pool)
        return pool

    async def _sleep(self, seconds: float) -> None:
        await self._clock.sleep_until(self._clock.monotonic() + seconds)
