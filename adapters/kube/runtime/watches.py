"""One stream per kind in use, for all its users: it starts with the first user and stops with the last."""

import asyncio
import contextlib
import logging
import math
from collections.abc import Callable, Collection, Iterable
from typing import Any, Final

import attrs

from fivespot.adapters.clock import cancel_and_wait, wait_for_event_or_time
from fivespot.adapters.kube.client.backoff import JITTER, URGENT_BACKOFF
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, KindNotServed
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.retries import UNRELIABLE_AFTER
from fivespot.adapters.kube.runtime.watch_state import IndexKeys, Key, Read, no_index_keys
from fivespot.adapters.telemetry.health import Check
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import labels_of
from fivespot.core.ports import Clock

_LOG: Final = logging.getLogger(__name__)
_UNSERVED_RETRY_SECONDS: Final = 30.0
_ERROR_RETRY_SECONDS: Final = 5.0
_EARLY_RETRIES: Final = 5
_VERSION_CHECK_SECONDS: Final = 300.0
"""Seconds between checks whether the preferred version is served now. Kinds are upgraded once in months."""
_UNHEALTHY_AFTER: Final = 60.0
"""Seconds for which a stream may fail before the health checks report it."""


@attrs.frozen(kw_only=True)
class WatchSpec[V]:
    """A kind to watch, and which of its objects. Two versions of one kind are one stream.

    Attributes:
        version: the preferred version. Another is used if it is not served. The first user's choice counts.
        namespace: the only namespace to watch; None for all.
        label: the label that an object must have, with any value.
        fields: a field selector, as in a URL.
        expected: whether a missing kind may be in the same apply as the object that names it.
        urgent: see `Reflector`. The first user decides.
        perishable: whether any long failure makes the cache unreliable. Its recovery then calls `on_state`.
    """

    group: str
    kind: str
    version: str | None = attrs.field(default=None, eq=False)
    namespace: str | None = None
    label: str | None = None
    fields: str | None = None
    urgent: bool = attrs.field(default=False, eq=False)
    expected: bool = attrs.field(default=False, eq=False)
    perishable: bool = attrs.field(default=False, eq=False)
    read: Read[V] = attrs.field(eq=False, repr=False)
    index_keys: IndexKeys[V] = attrs.field(default=no_index_keys, eq=False, repr=False)


type Changed = Callable[[WatchSpec[Any], Key, Any, Any], None]
"""Called with the stream, an object's key, and its old and new value in the cache. Must not block."""
type StateChanged = Callable[[WatchSpec[Any], frozenset[str]], None]
"""Called with a stream and its users when it is synced or reliable again, or `served` or `denied` changes."""


@attrs.define(kw_only=True, eq=False)
class _Running:
    users: set[str] = attrs.field(factory=set)
    task: asyncio.Task[None] = attrs.field(init=False)
    reflector: Reflector[Any] | None = None
    served: bool = True
    failing_since: float = math.inf
    fault: FivespotError | None = None
    earlier_objects: dict[Key, Any] = attrs.field(factory=dict)
    """The objects of earlier reflectors, until a list shows which of them were deleted meanwhile."""


@attrs.define(eq=False, repr=False)
class Watches:
    """The streams in use, with the reflector and the users of each. Unserved kinds are retried every 30 s."""

    _gateway: Gateway
    _clock: Clock
    _on_change: Changed
    _on_state: StateChanged
    _metrics: Metrics = attrs.field(factory=Metrics)
    _running: dict[WatchSpec[Any], _Running] = attrs.field(init=False, factory=dict)
    _wanted: dict[str, frozenset[WatchSpec[Any]]] = attrs.field(init=False, factory=dict)
    _stopping: set[asyncio.Task[None]] = attrs.field(init=False, factory=set)
    _closed: bool = attrs.field(init=False, default=False)

    def want(self, user: str, streams: Iterable[WatchSpec[Any]]) -> None:
        """Set the streams that `user`, such as a machine's key, needs from now on.

        Without streams, the user releases all of its watches.
        """
        if self._closed:
            # A stream may still report changes while it is being stopped. They must not start another stream.
            return
        wanted = frozenset(streams)
        before = self._wanted.get(user, frozenset())
        if wanted:
            self._wanted[user] = wanted
        else:
            self._wanted.pop(user, None)
        for stream in sorted(wanted - before, key=lambda stream: stream.kind):
            self._add_user(user, stream)
        for stream in before - wanted:
            self._remove_user(user, stream)

    def reflector[V](self, stream: WatchSpec[V]) -> Reflector[V] | None:
        """Return the cache of a stream; None while its kind is not known to be served."""
        running = self._running.get(stream)
        return running.reflector if running is not None else None

    def served(self, stream: WatchSpec[Any]) -> bool:
        """Return False if the stream is not in use, or the API server said that the kind is not served."""
        running = self._running.get(stream)
        if running is None or not running.served:
            return False
        return running.reflector is None or running.reflector.served

    def feed(self, stream: WatchSpec[Any], body: Object) -> None:
        """Put an object that was read or written by name into the cache, if it has the stream's label.

        Without the label it would never leave the cache, because the watch does not report its deletion.
        """
        reflector = self.reflector(stream)
        if reflector is not None and (stream.label is None or stream.label in labels_of(body)):
            reflector.feed(body)

    def forget_deletions(self) -> None:
        """Make every reflector forget the deletions reported so far."""
        for running in self._running.values():
            if running.reflector is not None:
                running.reflector.forget_deletions()

    def pending(self, stream: WatchSpec[Any]) -> bool:
        """Return whether the first list of a stream is still awaited, and no error has occurred."""
        running = self._running.get(stream)
        if running is None or running.fault or not running.served:
            return False
        reflector = running.reflector
        return reflector is None or (not reflector.synced.is_set() and reflector.failing is None)

    def pending_for(self, user: str) -> bool:
        """Return whether any stream of `user` still awaits its first list."""
        return any(self.pending(stream) for stream in self._wanted.get(user, ()))

    def fault(self, stream: WatchSpec[Any]) -> FivespotError | None:
        """Return why a stream has no data, or no new data; None if there is no error."""
        running = self._running.get(stream)
        if running is None:
            return None
        return running.fault or (running.reflector.failing if running.reflector is not None else None)

    def denied(self, stream: WatchSpec[Any]) -> Forbidden | None:
        """Return the error if a stream has been forbidden for so long that its cache is stale; else None."""
        reflector = self.reflector(stream)
        return reflector.denied if reflector is not None else None

    def checks(self, required: Collection[WatchSpec[Any]] = ()) -> list[Check]:
        """Return a health check for every stream. An unserved kind is a problem only if it is required."""
        checks = []
        for stream in self._running:
            name = f"{stream.kind}.{stream.group}" if stream.group else stream.kind
            problem = self._readiness_problem(stream, required=stream in required)
            checks.append(Check(f"watch {name}", problem))
        return checks

    def _readiness_problem(self, stream: WatchSpec[Any], *, required: bool) -> str:
        if not self.served(stream):
            if not required:
                return ""
            return str(self.fault(stream) or "the kind is not served")
        if self.pending(stream):
            return "it has not been read yet"
        fault = self.fault(stream)
        reflector = self.reflector(stream)
        # A watch passes the check during a short failure.
        if fault is None or (reflector is not None and reflector.failing_seconds < _UNHEALTHY_AFTER):
            return ""
        return str(fault)

    async def close(self) -> None:
        """Stop every stream. Afterwards `want` has no effect."""
        self._closed = True
        for running in self._running.values():
            self._stop(running)
        self._running.clear()
        self._wanted.clear()
        await asyncio.gather(*self._stopping, return_exceptions=True)

    def _add_user(self, user: str, stream: WatchSpec[Any]) -> None:
        running = self._running.get(stream)
        if running is None:
            running = self._running[stream] = _Running()
            running.task = asyncio.create_task(self._run(stream, running), name=f"watch {stream.kind}")
        running.users.add(user)

    def _remove_user(self, user: str, stream: WatchSpec[Any]) -> None:
        running = self._running[stream]
        running.users.discard(user)
        if not running.users:
            del self._running[stream]
            self._stop(running)

    def _stop(self, running: _Running) -> None:
        """Keep the cancelled task until it has ended, so that `close` can await it."""
        running.task.cancel()
        self._stopping.add(running.task)
        running.task.add_done_callback(self._stopping.discard)

    async def _run(self, stream: WatchSpec[Any], running: _Running) -> None:
        """Resolve the kind and watch it, until cancelled.

        If the kind is no longer served, or a better version is, resolve it again and start a new reflector: a
        CRD may come back with another version or another plural.
        """
        while True:
            resource = await self._resolve_until_served(stream, running)
            unserved = asyncio.Event()
            running.reflector = reflector = self._new_reflector(stream, running, resource, unserved)
            reflector_task = asyncio.create_task(
                self._keep_running(reflector), name=f"follow {resource.label}"
            )
            report_task = asyncio.create_task(self._report_when_synced(stream, running, reflector))
            try:
                await self._wait_until_resource_changes(stream, resource, unserved)
            finally:
                await cancel_and_wait(reflector_task, report_task)
            running.earlier_objects |= reflector.last_known()
            running.reflector = None
            running.served = not unserved.is_set()
            self._report_state(stream, running)
            has_never_listed = math.isinf(reflector.age)
            if has_never_listed:
                # Discovery names the kind, but no list has succeeded. Pause, so as not to flood the server.
                await self._pause(stream, _ERROR_RETRY_SECONDS)

    async def _wait_until_resource_changes(
        self, stream: WatchSpec[Any], resource: Resource, unserved: asyncio.Event
    ) -> None:
        while not unserved.is_set():
            watches_wanted_version = stream.version in (None, resource.version)
            if watches_wanted_version:
                await unserved.wait()
                return
            pause = _VERSION_CHECK_SECONDS * JITTER.uniform(0.8, 1.2)
            await wait_for_event_or_time(unserved, self._clock, self._clock.monotonic() + pause)
            with contextlib.suppress(ApiError, KindNotServed):
                if await self._gateway.resolve(stream.group, stream.kind, stream.version) != resource:
                    return

    async def _keep_running(self, reflector: Reflector[Any]) -> None:
        """Run the reflector. Log unexpected errors and restart it, or the cache would go stale unnoticed."""
        while True:
            try:
                await reflector.run()
            except Exception:  # noqa: BLE001 - no code awaits this task, so an error would end it unnoticed
                _LOG.exception(
                    "unexpected error in a watch; restarting it", extra={"resource": reflector.resource.label}
                )
            await self._clock.sleep_until(self._clock.monotonic() + _ERROR_RETRY_SECONDS)

    def _new_reflector[V](
        self, stream: WatchSpec[V], running: _Running, resource: Resource, unserved: asyncio.Event
    ) -> Reflector[V]:
        self._metrics.expect_watch(stream.kind)
        return Reflector(
            self._gateway.operations(urgent=stream.urgent),
            resource,
            namespace=stream.namespace,
            label_selector=stream.label,
            field_selector=stream.fields,
            urgent=stream.urgent,
            clock=self._clock,
            read=stream.read,
            index_keys=stream.index_keys,
            on_change=lambda key, old, new: self._report_change(stream, key, old, new),
            on_served_change=lambda served: None if served else unserved.set(),
            on_end=lambda reason: self._metrics.count_watch_restart(stream.kind, reason),
            on_failing=lambda: self._report_recovery(stream, running),
            on_denied_change=lambda: self._report_state(stream, running),
        )

    def _report_recovery(self, stream: WatchSpec[Any], running: _Running) -> None:
        """Notify the users of a `perishable` stream when it ends a long failure.

        If no object has changed meanwhile, no watch event tells the users that the cache is reliable again.
        """
        reflector = running.reflector
        now = self._clock.monotonic()
        if reflector is not None and reflector.failing is not None:
            running.failing_since = now - reflector.failing_seconds
            return
        had_long_failure = now - running.failing_since >= UNRELIABLE_AFTER
        running.failing_since = math.inf
        if stream.perishable and had_long_failure:
            self._report_state(stream, running)

    def _report_change[V](self, stream: WatchSpec[V], key: Key, old: V | None, new: V | None) -> None:
        """Report a change. Log unexpected errors: one object must not stop the changes of the others."""
        try:
            self._on_change(stream, key, old, new)
        except Exception:  # noqa: BLE001 - see above
            _LOG.exception(
                "unexpected error while processing a change",
                extra={"kind": stream.kind, "object": "/".join(filter(None, key))},
            )

    async def _report_when_synced(
        self, stream: WatchSpec[Any], running: _Running, reflector: Reflector[Any]
    ) -> None:
        """Wait for a new reflector's first list, and then notify the stream's users.

        Objects that an earlier reflector had, and that the list lacks, are first reported as deleted.
        """
        await reflector.synced.wait()
        while reflector.served and running.earlier_objects:
            key, old = running.earlier_objects.popitem()
            if reflector.get(*key) is None:
                self._report_change(stream, key, old, None)
        self._report_state(stream, running)

    async def _resolve_until_served(self, stream: WatchSpec[Any], running: _Running) -> Resource:
        fault: FivespotError
        client = self._gateway.operations(urgent=stream.urgent)
        # A machine waits 30 s for its provider before it evicts pods, so the usual retry would be too late.
        early_retries = _EARLY_RETRIES if stream.expected else 0
        attempt = 0
        while True:
            try:
                skips_cache = stream.urgent or 0 < attempt <= early_retries
                resource = await client.resolver.resolve(
                    stream.group, stream.kind, stream.version, urgent=skips_cache
                )
            except KindNotServed as error:
                retry_seconds = _ERROR_RETRY_SECONDS if attempt < early_retries else _UNSERVED_RETRY_SECONDS
                served = False
                fault = error
            except ApiError as error:
                # This error does not say whether the kind is served, so the last state stays.
                retry_seconds = _ERROR_RETRY_SECONDS
                served = running.served
                fault = error
            # Any other error, as for a group that is invalid in a URL, would end this task unnoticed.
            except Exception as error:  # noqa: BLE001
                retry_seconds = _UNSERVED_RETRY_SECONDS
                served = running.served
                fault = FivespotError(f"kind {stream.kind} cannot be looked for: {error!r}")
            else:
                running.served = True
                running.fault = None
                return resource
            if served != running.served or str(fault) != str(running.fault):
                _LOG.warning("%s", fault)
                running.served = served
                running.fault = fault
                self._report_state(stream, running)
            # The jitter is above 1: discovery caches a missing kind for 30 s, as long as the pause for an
            # unserved kind. After a shorter pause, the retry would only get the cached result.
            jitter = JITTER.uniform(1.01, 1.2)
            await self._pause(stream, retry_seconds * jitter)
            attempt += 1

    async def _pause(self, stream: WatchSpec[Any], seconds: float) -> None:
        """Sleep before a kind is looked up again.

        An urgent stream sleeps only briefly: its kind may seem missing only because a proxy responds with 404
        during an outage.
        """
        await self._clock.sleep_until(
            self._clock.monotonic() + (URGENT_BACKOFF.most if stream.urgent else seconds)
        )

    def _report_state(self, stream: WatchSpec[Any], running: _Running) -> None:
        self._on_state(stream, frozenset(running.users))
