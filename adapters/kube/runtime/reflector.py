"""A cache of one resource, kept current by a list and then by watches.

The reflector never waits for the users of the cache: it updates the cache and calls `on_change`, which
enqueues a key and returns. `watch_state` decides how an event changes the cache. This module sends the
requests, waits between them and calls the callbacks. `control` chooses the resources.

After a restore of etcd, the server accepts a watch from a version in its future, and sends nothing. So the
reflector lists after an outage. After other interruptions, it compares versions before it resumes.
"""

import logging
from asyncio import Event
from collections import Counter
from collections.abc import Callable
from contextlib import aclosing
from random import Random

import attrs

from fivespot.adapters.kube.client.backoff import JITTER, STREAM_BACKOFF, URGENT_BACKOFF
from fivespot.adapters.kube.client.errors import (
    ApiError,
    Forbidden,
    Gone,
    NotFound,
    Unauthorized,
    Unavailable,
)
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.runtime.watch_state import (
    CacheChange,
    IndexKeys,
    Key,
    Read,
    Watching,
    no_index_keys,
)
from fivespot.core.ports import Clock

_LOG = logging.getLogger(__name__)

SHORTEST, LONGEST = 120.0, 240.0
"""Limits of a watch's timeout in seconds. It is random, so that watches do not all end together."""
RECHECK_INTERVAL = 30.0
"""Seconds, plus or minus 20 %, after which a kind that is not served is listed again."""
_LONGEST_RETRY_AFTER = 60.0
"""The longest Retry-After to respect, in seconds: a wrong header must not stop the reflector for good."""
_BRIEF_WATCH_DELAY = 0.5
"""Seconds before the watch of a `brief` reflector. It saves a connection if the cache is dropped by then."""
_BRIEF_WATCH_DELAY_IF_EMPTY = 1.0
"""The same after an empty list. It is `HEAD_START`: by then, a Node without pods is usually deleted."""
_TIMEOUT_TOLERANCE = 5.0
"""A watch that ends within so many seconds of its timeout was not interrupted."""
_HEALTHY_AFTER = 30.0
"""A watch that lasted so many seconds was healthy, even if no event came."""


@attrs.define(eq=False, repr=False, slots=False)
class Reflector[V]:
    """A cache of the objects of one resource, or of those that selectors match.

    A private method that returns a float returns the seconds until the next `step`.

    Args:
        read: returns what the cache keeps of an object (`watch_state.whole`: all of it).
        index_keys: returns the texts by which `by_index` finds an object.
        namespace: one namespace; None for all.
        on_change: called after each change, with the key, the old value and the new value; must not block.
        on_served_change: called with the new value when `served` changes; must not block.
        on_end: called with the reason when a watch has ended.
        on_failing: called after each failure, and after the first success that follows.
        lasting: the shortest and the longest timeout of a watch, in seconds.
        brief: whether the cache is needed at once, and perhaps only for a moment. Then the first list comes
            from the server's cache, and the watch begins up to a second later.
        urgent: whether reclaims and kill switches need the cache. Then it always retries within seconds.

    Attributes:
        synced: set after the first list, or when the kind is not served.
        failing: the error of the last try; None if it succeeded.
        restart_reasons: how many watches have ended, by reason: `end`, `gone`, `error`.
    """

    _gateway: Operations
    resource: Resource
    _clock: Clock
    _read: Read[V]
    _on_change: Callable[[Key, V | None, V | None], None]
    _on_served_change: Callable[[bool], None] = lambda _: None
    _on_end: Callable[[str], None] = lambda _: None
    _on_failing: Callable[[], None] = lambda: None
    _namespace: str | None = None
    _label_selector: str | None = None
    _field_selector: str | None = None
    _index_keys: IndexKeys[V] = no_index_keys
    _random: Random = JITTER
    _lasting: tuple[float, float] = (SHORTEST, LONGEST)
    _brief: bool = False
    _urgent: bool = False

    def __attrs_post_init__(self) -> None:
        self.synced = Event()
        self.failing: ApiError | None = None
        self.restart_reasons: Counter[str] = Counter()
        self._selection = (self._namespace, self._label_selector, self._field_selector)
        self._backoff = URGENT_BACKOFF if self._urgent else STREAM_BACKOFF
        self._longest_retry_after = URGENT_BACKOFF.most if self._urgent else _LONGEST_RETRY_AFTER
        self._interrupted = False
        self._state = Watching(self._read, self._index_keys, labelled=self._label_selector is not None)
        self._objects_before_unserved: dict[Key, V] = {}
        self._failures = 0
        # Whether the last watch ended because its version was too old, and none has been healthy since.
        self._last_watch_expired = False
        self._last_response_at = float("-inf")
        self._failing_since = float("inf")

    async def run(self) -> None:
        """List and watch until cancelled."""
        while True:
            delay = await self.step()
            await self._clock.sleep_until(self._clock.monotonic() + delay)

    async def step(self) -> float:
        """Send one list, or follow one watch until it ends. Return the seconds until the next step."""
        if self._state.version is None:
            return await self._list()
        return await self._watch(self._state.version)

    @property
    def served(self) -> bool:
        """False if the server does not serve the kind. The empty cache then proves no absence."""
        return self._state.served

    @property
    def age(self) -> float:
        """Seconds since the last list, event or bookmark of this resource; infinite before the first."""
        return self._clock.monotonic() - self._last_response_at

    @property
    def failing_seconds(self) -> float:
        """Seconds since the first of the failures in a row; 0 if the last try succeeded."""
        return max(0.0, self._clock.monotonic() - self._failing_since)

    def __len__(self) -> int:
        return len(self._state.objects)

    def get(self, namespace: str | None, name: str) -> V | None:
        """Return the cached value of an object, or None. Do not modify it. It may be stale."""
        return self._state.objects.get((namespace or "", name))

    def items(self) -> list[V]:
        """Return all cached values, in no order."""
        return list(self._state.objects.values())

    def last_known(self) -> dict[Key, V]:
        """Return the cache. While the kind is not served, return its last content. Do not modify it.

        If the kind returns, the caller compares this with the new list to find the deleted objects.
        """
        return self._state.objects if self.served else self._objects_before_unserved

    def by_index(self, index_key: str) -> list[V]:
        """Return the cached values of the objects with this index key, such as a Node's provider id."""
        return self._state.by_index(index_key)

    def feed(self, item: Object) -> None:
        """Put the response to our own write into the cache, unless the cache has a later version.

        Pass only an object that matches this reflector's selectors: the reflector cannot evaluate them.
        """
        self._report_change(self._state.apply_own_write(item))

    def forget(self, namespace: str | None, name: str, uid: str | None = None) -> None:
        """Remove an object that the server reported gone: by a 404, or by a deletion without finalizers.

        If `uid` is given, a cached object of this name with another uid stays.
        """
        self._report_change(self._state.remove_gone((namespace or "", name), uid))

    def is_gone(self, namespace: str | None, name: str) -> bool:
        """Whether the server has reported that the named object is deleted, so no live read is needed."""
        return self._state.is_gone((namespace or "", name))

    def expect_creation(self, namespace: str | None, name: str) -> None:
        """Forget that an object of this name was deleted, because a new one is about to be created.

        Otherwise `is_gone` would stay true if the response to the creation is lost.
        """
        self._state.expect_creation((namespace or "", name))

    def forget_deletions(self) -> None:
        """Forget which objects were seen deleted: another leader may have created them again."""
        self._state.forget_deletions()

    async def _list(self) -> float:
        was_served = self._state.served
        from_server_cache = self._brief and not self.synced.is_set()
        if not from_server_cache:
            self._state.begin_list()
        try:
            result = await self._gateway.list(self.resource, *self._selection, cached=from_server_cache)
            changes = self._state.apply_list(result.each(), result.resource_version)
        except NotFound as error:
            return self._handle_not_served(error)
        except ApiError as error:
            return self._back_off(error)
        self._interrupted = False
        self._record_response()
        if not was_served:
            _LOG.info("the API server now serves this kind", extra={"resource": self.resource.label})
            self._on_served_change(True)  # noqa: FBT003 - the callback's only argument
        for change in changes:
            self._report_change(change)
        self.synced.set()
        if not from_server_cache:
            return 0.0
        return _BRIEF_WATCH_DELAY if len(self) else _BRIEF_WATCH_DELAY_IF_EMPTY

    async def _watch(self, version: str) -> float:
        timeout_seconds = self._random.uniform(*self._lasting)
        begun = self._clock.monotonic()
        got_event = False
        error = None
        try:
            if self._interrupted and await self._versions_went_back():
                _LOG.warning(
                    "resource versions went back, as after a restore of etcd; listing again",
                    extra={"resource": self.resource.label},
                )
                self._state.drop_expired_version()
                return 0.0
            async with aclosing(
                self._gateway.watch(
                    self.resource,
                    *self._selection,
                    resource_version=version,
                    timeout_seconds=timeout_seconds,
                    opened=self._record_response,
                )
            ) as events:
                async for event in events:
                    got_event = True
                    self._record_response()
                    self._report_change(self._state.apply_event(event))
        except ApiError as raised:
            error = raised
        lasted_seconds = self._clock.monotonic() - begun
        ended_at_timeout = abs(lasted_seconds - timeout_seconds) <= _TIMEOUT_TOLERANCE
        self._interrupted = error is not None or not ended_at_timeout
        if _is_failed_check_for_restore(error):
            # List again. A later check could miss a restore, because the versions may have caught up by then.
            self._state.drop_expired_version()
        # A watch that ends with a 410 or a 404 has made no progress, even if it delivered events before.
        made_progress = got_event and not isinstance(error, Gone | NotFound)
        if made_progress or lasted_seconds >= _HEALTHY_AFTER:
            self._failures = 0
            self._last_watch_expired = False
        return self._handle_watch_end(error)

    async def _versions_went_back(self) -> bool:
        current = await self._gateway.current_version(self.resource, self._namespace, self._field_selector)
        return self._state.went_back(current)

    def _handle_watch_end(self, error: ApiError | None) -> float:
        # After a 410, our version is too old. After a 404, a list shows whether the kind is still served.
        if isinstance(error, Gone | NotFound):
            self._count_watch_end("gone")
            self._state.drop_expired_version()
            expired_twice = self._last_watch_expired
            self._last_watch_expired = True
            delay = self._back_off(error)
            # List at once after the first 410 or 404. Back off if the server repeats that response.
            return delay if expired_twice else 0.0
        if error is not None:
            self._count_watch_end("error")
            return self._back_off(error)
        self._count_watch_end("end")
        # Back off after a normal end too: the server may close every watch at once.
        self._failures += 1
        return self._backoff.delay(self._failures, self._random)

    def _count_watch_end(self, reason: str) -> None:
        self.restart_reasons[reason] += 1
        self._on_end(reason)

    def _handle_not_served(self, error: NotFound) -> float:
        self._objects_before_unserved = self.last_known()
        if self._state.mark_unserved():
            _LOG.warning("%s", error, extra={"resource": self.resource.label})
            self._on_served_change(False)  # noqa: FBT003 - the callback's only argument
        self.failing = None
        self._failures = 0
        self._failing_since = float("inf")
        self.synced.set()
        return RECHECK_INTERVAL * self._random.uniform(0.8, 1.2)

    def _back_off(self, error: ApiError) -> float:
        self._failures += 1
        self.failing = error
        self._failing_since = min(self._failing_since, self._clock.monotonic())
        self._on_failing()
        self._log_failure(error)
        retry_after = min(error.retry_after or 0.0, self._longest_retry_after)
        return max(self._backoff.delay(self._failures, self._random), retry_after)

    def _log_failure(self, error: ApiError) -> None:
        count_is_power_of_two = self._failures.bit_count() == 1
        if self._urgent and not count_is_power_of_two:
            # An urgent reflector retries every two seconds, so log only failures 1, 2, 4, 8, ... above DEBUG.
            level = logging.DEBUG
        elif isinstance(error, Forbidden | Unauthorized) and self._failures > 1:
            # Warn, because a person has to fix missing permissions. Do not warn of the first failure: a
            # starting server forbids everything until it has read its roles.
            level = logging.WARNING
        else:
            level = logging.INFO
        _LOG.log(
            level, "%s; retrying", error, extra={"resource": self.resource.label, "failures": self._failures}
        )

    def _record_response(self) -> None:
        self._last_response_at = self._clock.monotonic()
        was_failing = self.failing is not None
        self.failing = None
        self._failing_since = float("inf")
        if was_failing:
            self._on_failing()  # this callback also reports a recovery

    def _report_change(self, change: CacheChange[V] | None) -> None:
        if change is not None:
            self._on_change(change.key, change.old, change.new)


def _is_failed_check_for_restore(error: ApiError | None) -> bool:
    """The check precedes the watch. It sends a request with the verb `list`, which the watch never does."""
    return isinstance(error, Unavailable) and error.request.verb == "list"
