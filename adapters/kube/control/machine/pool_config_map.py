"""The pool's ConfigMap in one cluster. It is optional, so a refusal is only logged, and rarely retried."""

import asyncio
import logging
from collections.abc import Callable
from typing import Final

import attrs

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client.backoff import JITTER, REQUEST_BACKOFF, Backoff
from fivespot.adapters.kube.client.errors import (
    AlreadyExists,
    Forbidden,
    LeadershipLost,
    NotFound,
    Throttled,
    Unavailable,
    unless_gone,
)
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NAMESPACES, Object, Resource
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.rewrites import Rewrites
from fivespot.adapters.kube.runtime.watch_state import whole
from fivespot.core.api.pool import Pool
from fivespot.core.errors import FivespotError
from fivespot.core.names import POOL_CONFIG_MAP, SYSTEM_NAMESPACE
from fivespot.core.pool.config_map import data_of, is_published
from fivespot.core.ports import Clock

_LOG: Final = logging.getLogger(__name__)
_BACKOFF: Final = Backoff(first=5.0, most=300.0)
_DELETE_TRIES: Final = 4
_DELETE_TIMEOUT: Final = 5.0
"""Seconds. The process cannot end during the deletion."""


@attrs.define(eq=False, repr=False)
class PoolConfigMap:
    """Watches and writes the pool through one connection.

    Args:
        on_change: called when the pool may need a write.

    Attributes:
        failures: how many writes in a row have failed.
    """

    _gateway: Gateway
    _clock: Clock
    _on_change: Callable[[], None]
    failures: int = attrs.field(init=False, default=0)
    _cache: Reflector[Object] | None = attrs.field(init=False, default=None)
    _namespace: Reflector[Object] | None = attrs.field(init=False, default=None)
    _watches: dict[Resource, asyncio.Task[None]] = attrs.field(init=False, factory=dict)
    _writing: asyncio.Task[None] | None = attrs.field(init=False, default=None)
    _rewrites: Rewrites = attrs.field(init=False, factory=Rewrites)
    _is_closed: bool = attrs.field(init=False, default=False)

    def watch(self) -> None:
        """Start the watch. Only the leader does, so a standby knows no `uid`."""
        self._cache = self._start_watch(CONFIG_MAPS, SYSTEM_NAMESPACE, POOL_CONFIG_MAP)

    @property
    def is_pending(self) -> bool:
        """Whether the first list is still awaited."""
        return self._cache is not None and not (self._cache.synced.is_set() or self._cache.failing)

    @property
    def is_readable(self) -> bool:
        """Whether the cache is up to date."""
        return _works(self._cache)

    @property
    def uid(self) -> str:
        """The ConfigMap's uid, which shows that two connections lead to one cluster; empty if unknown."""
        return str(stored["metadata"]["uid"]) if (stored := self._stored) else ""

    @property
    def _stored(self) -> Object | None:
        return self._cache.get(SYSTEM_NAMESPACE, POOL_CONFIG_MAP) if self._cache is not None else None

    def publish(self, pool: Pool) -> None:
        """Write a changed pool in the background. If that has to wait, `on_change` is called later."""
        is_busy = self._writing is not None and not self._writing.done()
        lacks_namespace = (
            self._namespace is not None and _works(self._namespace) and not self._namespace.items()
        )
        if self._is_closed or is_busy or lacks_namespace or self._cache is None or not self.is_readable:
            return
        if not is_published(pool, _data(self._stored)):
            self._writing = asyncio.create_task(
                self._write_and_back_off(self._cache, pool), name="write a pool"
            )
            self._writing.add_done_callback(lambda _: self._on_change())

    async def delete(self) -> None:
        """Stop publishing, and delete the pool that was last seen. Retry for a few seconds."""
        await self.close()
        for tries in range(1, _DELETE_TRIES + 1):
            try:
                async with asyncio.timeout(_DELETE_TIMEOUT):
                    await unless_gone(
                        self._gateway.delete(CONFIG_MAPS, SYSTEM_NAMESPACE, POOL_CONFIG_MAP, self.uid)
                    )
            except (FivespotError, TimeoutError) as error:
                if tries < _DELETE_TRIES and isinstance(error, Throttled | Unavailable):
                    await asyncio.sleep(REQUEST_BACKOFF.delay(tries, JITTER))
                    continue
                self._warn("the pool is no longer updated, and could not be deleted", error)
            return

    async def close(self) -> None:
        """Stop all requests."""
        self._is_closed = True
        await cancel_and_wait(*self._watches.values(), *filter(None, [self._writing]))

    async def _write_and_back_off(self, cache: Reflector[Object], pool: Pool) -> None:
        before = tuple(sorted(_data(self._stored).items()))
        now = self._clock.monotonic()
        if (allowed_at := self._rewrites.next_write(before, now)) > now:
            await self._clock.sleep_until(allowed_at)
            return
        try:
            written = await self._write(pool)
        except FivespotError as error:
            self.failures += 1
            # After these errors, another connection to this cluster or the next leader publishes the pool.
            if self.failures == 1 and not isinstance(error, AlreadyExists | LeadershipLost):
                self._warn("the pool for borrowers is not published; `5spot doctor` has the remedy", error)
            if isinstance(error, NotFound) and error.request.verb == "create" and self._namespace is None:
                # Many child clusters never get the namespace. Unlike retries, a watch lets them rest.
                self._namespace = self._start_watch(NAMESPACES, None, SYSTEM_NAMESPACE)
            await self._clock.sleep_until(now + _BACKOFF.delay(self.failures, JITTER))
        else:
            self.failures = 0
            self._rewrites.wrote("the pool", before, tuple(sorted(_data(written).items())), now)
            cache.feed(written)
            if self._namespace is not None:
                await cancel_and_wait(self._watches[NAMESPACES])
                self._namespace = None

    async def _write(self, pool: Pool) -> Object:
        body = {"metadata": {"name": POOL_CONFIG_MAP}, "data": data_of(pool)}
        if self._stored is None:
            return await self._gateway.create(CONFIG_MAPS, SYSTEM_NAMESPACE, body)
        return await self._gateway.merge_patch(CONFIG_MAPS, SYSTEM_NAMESPACE, POOL_CONFIG_MAP, body)

    def _start_watch(self, resource: Resource, namespace: str | None, name: str) -> Reflector[Object]:
        # Not one of `Watches`: a refusal must not count in the metrics of the watches that lending needs.
        cache = Reflector(
            self._gateway,
            resource,
            self._clock,
            read=whole,
            on_change=lambda *_: self._on_change(),
            on_failing=self._on_change,
            namespace=namespace,
            field_selector=f"metadata.name={name}",
        )
        self._watches[resource] = asyncio.create_task(self._follow(cache), name=f"follow {name}")
        return cache

    async def _follow(self, cache: Reflector[Object]) -> None:
        refusals = 0
        while True:
            was_synced = cache.synced.is_set()
            delay = await cache.step()
            if not was_synced:
                self._on_change()
            refusals = refusals + 1 if isinstance(cache.failing, Forbidden) else 0
            if refusals:
                delay = _BACKOFF.delay(refusals, JITTER)
            await self._clock.sleep_until(self._clock.monotonic() + delay)

    def _warn(self, text: str, error: Exception) -> None:
        _LOG.warning("%s: %s", text, str(error) or "no response", extra={"server": self._gateway.server})


def _works(cache: Reflector[Object] | None) -> bool:
    return cache is not None and cache.synced.is_set() and cache.failing is None


def _data(config_map: Object | None) -> dict[str, str]:
    return (config_map or {}).get("data") or {}
