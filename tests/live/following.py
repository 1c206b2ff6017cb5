"""Record the changes that a reflector reports, and run reflectors against a real API server."""

import asyncio
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import aclosing, asynccontextmanager
from datetime import datetime
from typing import Any, Final
from urllib.parse import urlsplit

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.errors import Gone
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import Key, version_of, whole
from fivespot.core.ports import Clock
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.relay import Relay
from tests.support.controlplane.waiting import eventually

GONE: Final = ""
"""Stands for the resourceVersion of an object that does not exist."""


class HurriedClock(SystemClock):
    """A clock whose monotonic time runs ten times as fast, to shorten back-offs that a test is not about."""

    RATE: Final = 10.0

    def monotonic(self) -> float:
        """Return the accelerated monotonic time in seconds."""
        return super().monotonic() * self.RATE

    async def sleep_until(self, when: datetime | float) -> None:
        """Sleep until an instant, or until a reading of the accelerated time."""
        await SystemClock().sleep_until(when if isinstance(when, datetime) else when / self.RATE)


class Told:
    """All reported changes: the key, and the resourceVersions before and after."""

    def __init__(self) -> None:
        self.changes: list[tuple[Key, str, str]] = []

    def change(self, key: Key, old: Object | None, new: Object | None) -> None:
        """Record a change. This is a reflector's `on_change`."""
        before, after = (GONE if item is None else version_of(item) for item in (old, new))
        self.changes.append((key, before, after))

    def versions(self) -> dict[str, list[str]]:
        """Return the reported versions of each object by name, in order. GONE stands for a deletion."""
        found: dict[str, list[str]] = {}
        for (_, name), _, after in self.changes:
            found.setdefault(name, []).append(after)
        return found

    def kinds(self, since: int = 0) -> list[tuple[str, str]]:
        """Return (name, `added`, `changed` or `deleted`) for each change after the first `since`, by name."""
        words = {(True, False): "added", (False, False): "changed", (False, True): "deleted"}
        return sorted(
            (name, words[before == GONE, after == GONE]) for (_, name), before, after in self.changes[since:]
        )

    def reflector(
        self, gateway: Gateway, resource: Resource, clock: Clock | None = None, **options: Any
    ) -> Reflector[Object]:
        """Return a reflector that caches whole objects and reports its changes here."""
        return Reflector(
            gateway,
            resource,
            clock=clock or SystemClock(),
            read=whole,
            on_change=self.change,
            **options,
        )


class Kept:
    """The current objects of some resources according to their watches, by plural and name."""

    def __init__(self) -> None:
        self.objects: dict[tuple[str, str], Object] = {}
        self._news = asyncio.Event()

    def reflector(self, gateway: Gateway, resource: Resource, namespace: str) -> Reflector[Object]:
        """Return a reflector that updates these objects."""

        def change(key: Key, _: Object | None, new: Object | None) -> None:
            if new is None:
                self.objects.pop((resource.plural, key[1]), None)
            else:
                self.objects[resource.plural, key[1]] = new
            self._news.set()

        return Reflector(
            gateway, resource, clock=SystemClock(), read=whole, on_change=change, namespace=namespace
        )

    async def until(
        self, resource: Resource, name: str, check: Callable[[Object], object], seconds: float = 240
    ) -> Object:
        """Wait until an object exists and `check` accepts it, and return it."""
        async with asyncio.timeout(seconds):
            while not (found := self.objects.get((resource.plural, name))) or not check(found):
                self._news.clear()
                await self._news.wait()
        return found


@asynccontextmanager
async def running(*reflectors: Reflector[Object]) -> AsyncIterator[None]:
    """Run reflectors during the block, which starts when they are synced. Fail if one ends by itself."""
    tasks = [asyncio.create_task(reflector.run()) for reflector in reflectors]
    try:
        for reflector in reflectors:
            await reflector.synced.wait()
        yield
        assert not any(task.done() for task in tasks), tasks
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def tried(attempt: Callable[[], Awaitable[Any]], *errors: type[Exception], seconds: float = 240) -> Any:
    """Repeat `attempt` until it raises none of `errors`, and return its result."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return await attempt()
        except errors:
            assert time.monotonic() < deadline
            await asyncio.sleep(0.05)


async def refused(
    attempt: Callable[[], Awaitable[Any]], error: type[Exception], what: str, seconds: float = 240
) -> None:
    """Repeat `attempt` until it raises `error`."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            await attempt()
        except error:
            return
        assert time.monotonic() < deadline, what
        await asyncio.sleep(0.05)


async def events_from(gateway: Gateway, resource: Resource, namespace: str, version: str) -> int:
    """Return the number of events that a watch from a version delivers within a second.

    Raises:
        Gone: the version is too old.
    """
    stream = gateway.watch(resource, namespace, resource_version=version, timeout_seconds=1)
    async with aclosing(stream):
        return len([event async for event in stream])


async def forgotten(gateway: Gateway, resource: Resource, namespace: str, version: str) -> None:
    """Wait until a version is too old to start a watch from it."""
    await refused(
        lambda: events_from(gateway, resource, namespace, version), Gone, "the version is compacted"
    )


async def cache_is_right(
    reflector: Reflector[Object], gateway: Gateway, namespace: str, seconds: float = 240
) -> float:
    """Wait until a cache contains the same objects in the same versions as a new list.

    Returns:
        The duration in seconds.
    """
    fresh = await tried(lambda: gateway.list(reflector.resource, namespace), Exception)
    wanted = {_key(item): version_of(item) for item in fresh.items}
    return await eventually(
        lambda: {_key(item): version_of(item) for item in reflector.items()} == wanted,
        "the cache is what the list says",
        seconds,
    )


def _key(item: Object) -> Key:
    return item["metadata"]["namespace"], item["metadata"]["name"]


def asked(plane: ControlPlane, user: str, verb: str, resource: str) -> list[dict[str, Any]]:
    """Return a user's answered requests with this verb and resource, without a reflector's version probes."""
    return [
        event
        for event in plane.audit_events()
        if event["user"].get("username") == user
        and event["verb"] == verb
        and event.get("objectRef", {}).get("resource") == resource
        and not event["requestURI"].endswith("limit=1")
        and event["stage"] == "ResponseComplete"
    ]


def codes(events: list[dict[str, Any]]) -> list[int]:
    """Return the HTTP status of each request."""
    return [event["responseStatus"]["code"] for event in events]


def port_of(plane: ControlPlane) -> int:
    """Return the port of the API server."""
    port = urlsplit(plane.url).port
    assert port is not None
    return port


def through(relay: Relay, plane: ControlPlane, kubeconfig: str) -> str:
    """Return a kubeconfig that connects through a relay."""
    return kubeconfig.replace(plane.url, f"https://127.0.0.1:{relay.port}")
