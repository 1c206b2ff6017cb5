"""For the fault tests: run scenarios and check for leftovers, a manual clock, and watched kinds."""

import asyncio
import functools
import gc
import json
from collections import Counter
from collections.abc import AsyncIterator, Callable, Coroutine
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

import attrs
import yaml

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import LEASES, Object
from fivespot.adapters.kube.control.streams import (
    CAPI_MACHINES,
    CLUSTERS,
    MACHINES,
    NODES,
    dependent_stream,
    provider_stream,
    secret_stream,
)
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import Key, key_of, version_of, whole
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.core.decision import reading
from fivespot.core.decision.actions import Role
from fivespot.core.names import MACHINE_LABEL
from tests.support import builders
from tests.support.clock import FakeClock
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.standins import crds

NOON = datetime(2026, 3, 2, 12, tzinfo=UTC)
NAMESPACE = "ns"
DESK = "desk-1"
LONGEST_PAUSE = 31.0
"""Seconds, longer than any back-off of a stream."""
_TIMEOUT = 240.0
"""The time limit of a scenario in seconds, for a busy machine."""


def run(scenario: Coroutine[Any, Any, None]) -> None:
    """Run a scenario. Fail if it leaves a task running, or an exception that no code has retrieved.

    Raises:
        AssertionError: there is such a task or exception.
    """
    problems: list[str] = []

    def note(_: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        # When a server of asyncio streams stops, it reports each cancelled connection.
        if not isinstance(context.get("exception"), asyncio.CancelledError):
            problems.append(f"{context}")

    async def guarded() -> None:
        loop = asyncio.get_running_loop()
        loop.set_exception_handler(note)
        async with asyncio.timeout(_TIMEOUT):
            await scenario
        # Closed connections finish in the next turns of the event loop.
        end = loop.time() + 30
        while (left := asyncio.all_tasks() - {asyncio.current_task()}) and loop.time() < end:  # noqa: ASYNC110
            await asyncio.sleep(0.001)
        problems.extend(f"left behind: {task}" for task in left)

    # Exclude older objects from the garbage collection,
    # which then finds only the exceptions of this scenario.
    gc.freeze()
    try:
        asyncio.run(guarded())
        gc.collect()
    finally:
        gc.unfreeze()
    assert not problems, "\n".join(problems)


class HandClock(FakeClock):
    """A clock that tests advance, and that records its sleepers.

    Attributes:
        pauses: the duration of each sleep until a monotonic time, in seconds and in order.
    """

    def __init__(self, now: datetime = NOON) -> None:
        super().__init__(now)
        self.pauses: list[float] = []
        self._slept = asyncio.Event()

    async def sleep_until(self, when: datetime | float) -> None:
        if not isinstance(when, datetime) and when > self.monotonic():
            self.pauses.append(when - self.monotonic())
        self._slept.set()
        await super().sleep_until(when)

    async def asleep(self, count: int = 1) -> None:
        """Wait until at least `count` callers are asleep."""
        while self._still_asleep() < count:
            self._slept.clear()
            await self._slept.wait()
            # Let the others of this turn fall asleep, too.
            await asyncio.sleep(0)

    def _still_asleep(self) -> int:
        """Return the number of sleepers whose deadline has not passed. The others count as awake."""
        return sum(not sleeper.done() for _, sleeper in self._sleepers)

    async def until_slept(self, pauses: int) -> None:
        """Wait until there have been `pauses` sleeps in total."""
        while len(self.pauses) < pauses:
            self._slept.clear()
            await self._slept.wait()

    @asynccontextmanager
    async def passing(self, step: float = 0.25) -> AsyncIterator[None]:
        """Advance the clock during the block, by `step` seconds every millisecond."""

        async def move() -> None:
            while True:
                await asyncio.sleep(0.001)
                self.advance(step)

        moving = asyncio.ensure_future(move())
        try:
            yield
        finally:
            moving.cancel()
            await asyncio.gather(moving, return_exceptions=True)


class Seen(NamedTuple):
    """What the cache keeps of an object in these tests: its key, its version, and the product's own view."""

    key: Key
    version: str
    view: Any


@dataclass(frozen=True)
class Watched:
    """A kind that the product watches, with its WatchSpec. `names` are objects that match its selectors."""

    stream: WatchSpec[Any]
    plural: str
    names: tuple[str, ...]
    body: Callable[[str], Object]
    namespace: str = NAMESPACE

    def __str__(self) -> str:
        return self.stream.kind

    @property
    def label(self) -> str:
        """The name of the kind in the fake server: `plural.group`."""
        return f"{self.plural}.{self.stream.group}" if self.stream.group else self.plural

    @property
    def api_version(self) -> str:
        version = str(self.stream.version)
        return f"{self.stream.group}/{version}" if self.stream.group else version

    def key(self, name: str) -> Key:
        return self.namespace, name

    def seen(self) -> WatchSpec[Seen]:
        """Return the WatchSpec with a cache that also keeps the version of each object."""

        def read(item: Object, before: Seen | None) -> Seen:
            key = key_of(item)
            assert key is not None
            return Seen(key, version_of(item), self.stream.read(item, before.view if before else None))

        return attrs.evolve(self.stream, read=read, index_keys=lambda seen: self.stream.index_keys(seen.view))


def named(name: str, **more: Any) -> Object:
    """Return an object with our label and no other content."""
    return {"metadata": {"name": name, "labels": {MACHINE_LABEL: name}}, **more}


def machine(name: str = DESK, **spec: Any) -> Object:
    """Return a ScheduledMachine as a user would write it."""
    made = builders.scheduled_machine(name, **spec)
    made["metadata"] |= {"namespace": NAMESPACE}
    return made


def _watched() -> tuple[Watched, ...]:
    view = reading.read_machine(machine())
    provider, bootstrap, infrastructure = (
        provider_stream(view),
        dependent_stream(view, Role.BOOTSTRAP),
        dependent_stream(view, Role.INFRASTRUCTURE),
    )
    assert provider is not None
    assert bootstrap is not None
    assert infrastructure is not None
    two = ("one", "two")
    lease = WatchSpec(
        group=LEASES.group,
        kind=LEASES.kind,
        version=LEASES.version,
        namespace=NAMESPACE,
        fields="metadata.name=leader",
        read=whole,
    )
    pool = WatchSpec(
        group="", kind="ConfigMap", version="v1", namespace=NAMESPACE, fields="metadata.name=pool", read=whole
    )
    return (
        Watched(MACHINES, "scheduledmachines", two, builders.scheduled_machine),
        Watched(provider, "timebasedspotschedules", two, builders.time_based),
        Watched(CLUSTERS, "clusters", two, lambda name: named(name, spec={})),
        Watched(CAPI_MACHINES, "machines", two, lambda name: named(name, spec={"providerID": f"x://{name}"})),
        Watched(bootstrap, "k0sworkerconfigs", two, lambda name: named(name, spec={})),
        Watched(infrastructure, "remotemachines", two, lambda name: named(name, spec={})),
        Watched(
            secret_stream(NAMESPACE, "grid-kubeconfig"),
            "secrets",
            ("grid-kubeconfig",),
            lambda name: {"metadata": {"name": name}, "stringData": {"value": "text"}},
        ),
        Watched(pool, "configmaps", ("pool",), named),
        Watched(lease, "leases", ("leader",), lambda name: {"metadata": {"name": name}, "spec": {}}),
        Watched(
            NODES, "nodes", two, lambda name: named(name, spec={"providerID": f"x://{name}"}), namespace=""
        ),
    )


WATCHED = _watched()


@functools.cache
def our_crds() -> tuple[Object, ...]:
    """Return the CustomResourceDefinitions of the product."""
    folder = Path(__file__).parents[3] / "deploy" / "crds"
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    return tuple(yaml.load(path.read_text(), loader) for path in sorted(folder.glob("*.yaml")))


def install(server: FakeApi) -> None:
    """Install what a management cluster contains before the first machine: CRDs and a namespace."""
    server.install([*our_crds(), *(crds.crd(*kind) for kind in crds.KINDS)])
    server.create("v1", "namespaces", {"metadata": {"name": NAMESPACE}})


def put(server: FakeApi, watched: Watched, name: str, **annotations: str) -> Object:
    """Create an object, or change its annotations, as another client would."""
    kind, key, store = watched.label, watched.key(name), server.world.store
    if (found := store.get(kind, key)) is None:
        return server.create(watched.api_version, watched.plural, watched.body(name), key[0])
    metadata = found["metadata"]
    merged = {**(metadata.get("annotations") or {}), **annotations}
    return store.put(kind, key, {**found, "metadata": {**metadata, "annotations": merged}})


@dataclass
class Following:
    """A watched kind, and all changes that its watch has reported."""

    server: FakeApi
    gateway: Gateway
    clock: HandClock
    watched: Watched
    watches: Watches
    stream: WatchSpec[Seen]
    told: list[tuple[Key, Seen | None, Seen | None]]
    news: asyncio.Event

    @property
    def reflector(self) -> Reflector[Seen]:
        found = self.watches.reflector(self.stream)
        assert found is not None
        return found

    @property
    def one(self) -> str:
        """The name of an object that matches the watch."""
        return self.watched.names[0]

    @property
    def match(self) -> dict[str, str]:
        """The arguments that select this kind in `server.faults`."""
        return {"resource": self.watched.label}

    def count(self, verb: str) -> int:
        """Return the number of requests with this verb for the kind, without probes."""
        asked = Counter(
            entry.asked.verb
            for entry in self.server.audit
            if self._mine(entry.asked.resource) and not entry.probe
        )
        return asked[verb]

    def _mine(self, plural: str) -> bool:
        return plural == self.watched.plural

    def put(self, name: str, **annotations: str) -> Object:
        """Create an object, or change its annotations, as another client would."""
        return put(self.server, self.watched, name, **annotations)

    def change_everything(self, how: str) -> None:
        """Change the first object, and replace the last one by a new one with the same name."""
        *_, last = self.watched.names
        self.put(self.one, changed=how)
        self.server.world.store.remove(self.watched.label, self.watched.key(last))
        self.put(last)

    def truth(self) -> dict[Key, str]:
        """Return the version of each object on the server."""
        return {key: version_of(item) for key, item in self.server.world.store.items(self.watched.label)}

    def cache(self) -> dict[Key, str]:
        """Return the version of each object in the cache."""
        return {seen.key: seen.version for seen in self.reflector.items()}

    def replayed(self) -> dict[Key, str]:
        """Return the versions according to the reported changes alone, and check that these fit together."""
        believed: dict[Key, str] = {}
        for key, old, new in self.told:
            assert believed.pop(key, None) == (old.version if old else None)
            if new is not None:
                believed[key] = new.version
        return believed

    async def until(self, condition: Callable[[], bool]) -> None:
        """Wait until a reported change makes the condition true."""
        while not condition():
            self.news.clear()
            await self.news.wait()

    async def until_watched(self) -> None:
        """Wait until the cache is current and its stream is open."""
        await self.until_current()
        await until_open(self.server, self.watched.plural)

    async def until_unwatched(self) -> None:
        """Wait until the server has noticed that the client closed its stream. No event says so: poll."""
        while any(asked.resource == self.watched.plural for asked in self.server.streams):  # noqa: ASYNC110
            await asyncio.sleep(0.001)

    async def until_current(self) -> None:
        """Wait until the cache and the reported changes match the server."""
        await self.until(
            lambda: self.watches.reflector(self.stream) is not None and self.cache() == self.truth()
        )
        assert self.replayed() == self.truth()


@asynccontextmanager
async def gateway_to(server: FakeApi) -> AsyncIterator[Gateway]:
    """Connect our gateway. Skip the system's CA certificates: they load longer than most tests run."""
    config = json.loads(server.kubeconfig())
    config["clusters"][0]["cluster"]["insecure-skip-tls-verify"] = True
    with TemporaryDirectory() as folder:
        path = Path(folder) / "kubeconfig"
        path.write_text(json.dumps(config))
        async with await Gateway.connect(kubeconfig=path) as gateway:
            yield gateway


@asynccontextmanager
async def followed(server: FakeApi, gateway: Gateway, watched: Watched) -> AsyncIterator[Following]:
    """Watch one kind with the product's WatchSpec. Its objects exist, but the watch may start later."""
    told: list[tuple[Key, Seen | None, Seen | None]] = []
    clock, news = HandClock(), asyncio.Event()

    def changed(_: WatchSpec[Any], key: Key, old: Any, new: Any) -> None:
        told.append((key, old, new))
        news.set()

    watches = Watches(gateway, clock, on_change=changed, on_state=lambda *_: news.set())
    here = Following(server, gateway, clock, watched, watches, watched.seen(), told, news)
    for name in watched.names:
        here.put(name)
    watches.want("me", [here.stream])
    try:
        yield here
    finally:
        await watches.close()


@asynccontextmanager
async def following(watched: Watched = WATCHED[0]) -> AsyncIterator[Following]:
    """Watch one kind on its own server. At the beginning, the cache is current and the stream is open."""
    async with (
        fake_api() as server,
        gateway_to(server) as gateway,
    ):
        install(server)
        async with followed(server, gateway, watched) as here:
            await here.until_watched()
            yield here


def everywhere(check: Callable[[Following], Coroutine[Any, Any, None]]) -> None:
    """Run a check for every kind that the product watches, one after the other on one server.

    Raises:
        Exception: the exception of a check, with a note that names the kind.
    """

    async def scenario() -> None:
        async with fake_api() as server, gateway_to(server) as gateway:
            install(server)
            for watched in WATCHED:
                async with followed(server, gateway, watched) as here:
                    await here.until_watched()
                    await noted(watched, check(here))

    run(scenario())


async def noted(watched: Watched, checking: Coroutine[Any, Any, None]) -> None:
    """Await a check. If it raises an exception, add a note that names the kind."""
    try:
        async with asyncio.timeout(_TIMEOUT / 4):
            await checking
    except Exception as error:
        error.add_note(f"of the kind {watched}")
        raise


async def until_open(server: FakeApi, plural: str, count: int = 1) -> None:
    """Wait until at least `count` streams of a kind are open. There is no event for that, so poll."""
    while sum(asked.resource == plural for asked in server.streams) < count:  # noqa: ASYNC110
        await asyncio.sleep(0.001)
