"""A cache of one resource, kept current by a list and then by watches.

The reflector never waits for the users of the cache: it updates the cache and calls `on_change`, which
enqueues a key and returns. `watch_state` decides how an event changes the cache, `watcher` follows the
watches, and `retries` paces them. This module sends the lists, and calls the callbacks. `control` chooses the
resources.
"""

import logging
from asyncio import Event
from collections import Counter
from collections.abc import Callable
from random import Random

import attrs

from fivespot.adapters.kube.client.backoff import JITTER
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, NotFound
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.runtime.retries import Retries
from fivespot.adapters.kube.runtime.watch_state import (
    CacheChange,
    IndexKeys,
    Key,
    Read,
    Watching,
    no_index_keys,
)
from fivespot.adapters.kube.runtime.watcher import LASTING, Selection, Watcher
from fivespot.core.ports import Clock

_LOG = logging.getLogger(__name__)

RECHECK_INTERVAL = 30.0
"""Seconds, plus or minus 20 %, after which a kind that is not served is listed again."""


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
        on_end, lasting: see `Watcher`.
        on_failing, on_denied_change, urgent: see `Retries`.

    Attributes:
        synced: set after the first list, or when the kind is not served.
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
    _on_denied_change: Callable[[], None] = lambda: None
    _namespace: str | None = None
    _label_selector: str | None = None
    _field_selector: str | None = None
    _index_keys: IndexKeys[V] = no_index_keys
    _random: Random = JITTER
    _lasting: tuple[float, float] = LASTING
    _urgent: bool = False

    def __attrs_post_init__(self) -> None:
        self.synced = Event()
        self.restart_reasons: Counter[str] = Counter()
        self._selection = Selection(self._namespace, self._label_selector, self._field_selector)
        self._state = Watching(self._read, self._index_keys, labelled=self._label_selector is not None)
        self._objects_before_unserved: dict[Key, V] = {}
        self._last_response_at = float("-inf")
        self._retries = Retries(
            self.resource, self._clock, self._urgent, self._on_failing, self._on_denied_change, self._random
        )
        self._watcher = Watcher(
            client=self._gateway,
            resource=self.resource,
            selection=self._selection,
            clock=self._clock,
            retries=self._retries,
            on_event=lambda event: self._report_change(self._state.apply_event(event)),
            on_response=self._record_response,
            on_end=self._count_watch_end,
            lasting=self._lasting,
            random=self._random,
        )

    async def run(self) -> None:
        """List and watch until cancelled."""
        while True:
            delay = await self.step()
            await self._clock.sleep_until(self._clock.monotonic() + delay)

    async def step(self) -> float:
        """Send one list, or follow one watch until it ends. Return the seconds until the next step."""
        if self._state.version is None:
            return await self._list()
        end = await self._watcher.follow(self._state.version)
        if end.must_list:
            self._state.drop_expired_version()
        return end.pause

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
        return self._retries.failing_seconds

    @property
    def failing(self) -> ApiError | None:
        """The error of the last try; None if it succeeded."""
        return self._retries.failing

    @property
    def denied(self) -> Forbidden | None:
        """See `Retries`."""
        return self._retries.denied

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
        self._state.begin_list()
        try:
            result = await self._gateway.list(self.resource, *self._selection)
            changes = self._state.apply_list(result.each(), result.resource_version)
        except NotFound as error:
            return self._handle_not_served(error)
        except ApiError as error:
            return self._retries.record_failure(error)
        self._record_response()
        self._retries.record_success()
        if not was_served:
            _LOG.info("the API server now serves this kind", extra={"resource": self.resource.label})
            self._on_served_change(True)  # noqa: FBT003 - the callback's only argument
        for change in changes:
            self._report_change(change)
        self.synced.set()
        return 0.0

    def _count_watch_end(self, reason: str) -> None:
        self.restart_reasons[reason] += 1
        self._on_end(reason)

    def _handle_not_served(self, error: NotFound) -> float:
        self._objects_before_unserved = self.last_known()
        if self._state.mark_unserved():
            _LOG.warning("%s", error, extra={"resource": self.resource.label})
            self._on_served_change(False)  # noqa: FBT003 - the callback's only argument
        self._retries.record_success()
        self._retries.reset_pauses()
        self.synced.set()
        return RECHECK_INTERVAL * self._random.uniform(0.8, 1.2)

    def _record_response(self) -> None:
        self._last_response_at = self._clock.monotonic()

    def _report_change(self, change: CacheChange[V] | None) -> None:
        if change is not None:
            self._on_change(change.key, change.old, change.new)
