"""One watch after the other, each from the version that its cache has reached.

After a restore of etcd, the server accepts a watch from a version in its future, and sends nothing. So a
cache has to list after an outage. After other interruptions, the watcher compares versions before it resumes.
"""

import logging
from collections.abc import Callable
from contextlib import aclosing
from random import Random
from typing import Final, NamedTuple

import attrs

from fivespot.adapters.kube.client.backoff import JITTER
from fivespot.adapters.kube.client.errors import ApiError, Gone, NotFound, Unavailable
from fivespot.adapters.kube.client.frames import BadAnswer, WatchEvent
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.runtime.retries import Retries
from fivespot.adapters.kube.runtime.watch_state import older
from fivespot.core.ports import Clock

_LOG: Final = logging.getLogger(__name__)
VERSIONS_WENT_BACK: Final = "resource versions went back, as after a restore of etcd; listing again"
LASTING: Final = (120.0, 240.0)
"""Limits of a watch's timeout in seconds. It is random, so that watches do not all end together."""
_TIMEOUT_TOLERANCE: Final = 5.0
"""A watch that ends within so many seconds of its timeout was not interrupted."""
_HEALTHY_AFTER: Final = 30.0
"""A watch that lasted so many seconds was healthy, even if no event came."""


class Selection(NamedTuple):
    """The objects of a resource that are listed and watched. None selects all."""

    namespace: str | None = None
    labels: str | None = None
    fields: str | None = None


class WatchEnd(NamedTuple):
    """The seconds until the next request. With `must_list`, no watch can resume, so that is a list."""

    pause: float
    must_list: bool = False


@attrs.define(kw_only=True, eq=False, repr=False)
class Watcher:
    """Follows the watches of one selection.

    Args:
        on_event: called with each event and bookmark; must not block.
        on_response: called when the server has accepted a watch, and before each `on_event`.
        on_end: called when a watch has ended, with the reason: `end`, `gone` or `error`.
        lasting: the shortest and the longest timeout of a watch, in seconds.
    """

    _client: Operations
    _resource: Resource
    _selection: Selection
    _clock: Clock
    retries: Retries
    _on_event: Callable[[WatchEvent], None]
    _on_response: Callable[[], None]
    _on_end: Callable[[str], None]
    _lasting: tuple[float, float] = LASTING
    _random: Random = JITTER
    _interrupted: bool = attrs.field(init=False, default=False)
    _last_watch_expired: bool = attrs.field(init=False, default=False)
    """Whether the last watch ended because its version was too old, and none has been healthy since."""
    _last_event_was_unreadable: bool = attrs.field(init=False, default=False)

    async def follow(self, version: str) -> WatchEnd:
        """Follow one watch from `version` until it ends."""
        timeout_seconds = self._random.uniform(*self._lasting)
        begun = self._clock.monotonic()
        was_interrupted, self._interrupted = self._interrupted, False
        got_event = False
        error = None
        try:
            if was_interrupted and await self._have_versions_gone_back(version):
                return WatchEnd(0.0, must_list=True)
            async with aclosing(
                self._client.watch(
                    self._resource,
                    *self._selection,
                    resource_version=version,
                    timeout_seconds=timeout_seconds,
                    opened=self._record_response,
                )
            ) as events:
                async for event in events:
                    got_event = True
                    self._record_response()
                    self._on_event(event)
        except ApiError as raised:
            error = raised
        lasted_seconds = self._clock.monotonic() - begun
        # A watch that ends with a 410 or a 404 has made no progress, even if it delivered events before.
        made_progress = got_event and not isinstance(error, Gone | NotFound)
        if made_progress or lasted_seconds >= _HEALTHY_AFTER:
            self.retries.reset_pauses()
            self._last_watch_expired = False
        is_unreadable = error is not None and isinstance(error.__cause__, BadAnswer)
        # Each watch from this version would end at the same event. Only a list gets past it.
        is_stuck = is_unreadable and self._last_event_was_unreadable and not got_event
        self._last_event_was_unreadable = is_unreadable
        end = self._end(error, is_stuck=is_stuck)
        ended_at_timeout = error is None and abs(lasted_seconds - timeout_seconds) <= _TIMEOUT_TOLERANCE
        self._interrupted = not (ended_at_timeout or end.must_list)
        return end

    async def _have_versions_gone_back(self, reached: str) -> bool:
        namespace, _, fields = self._selection
        went_back = older(await self._client.current_version(self._resource, namespace, fields), reached)
        if went_back:
            _LOG.warning(VERSIONS_WENT_BACK, extra={"resource": self._resource.label})
        return went_back

    def _end(self, error: ApiError | None, *, is_stuck: bool) -> WatchEnd:
        # After a 410, our version is too old. After a 404, a list shows whether the kind is still served.
        if isinstance(error, Gone | NotFound):
            self._on_end("gone")
            expired_twice = self._last_watch_expired
            self._last_watch_expired = True
            pause = self.retries.record_failure(error)
            # List at once after the first 410 or 404. Back off if the server repeats that response.
            return WatchEnd(pause if expired_twice else 0.0, must_list=True)
        if error is not None:
            self._on_end("error")
            # A later check could miss a restore, because the versions may have caught up by then.
            must_list = _is_failed_check_for_restore(error) or is_stuck
            return WatchEnd(self.retries.record_failure(error), must_list)
        self._on_end("end")
        # Back off after a normal end too: the server may close every watch at once.
        return WatchEnd(self.retries.next_pause())

    def _record_response(self) -> None:
        self._on_response()
        self.retries.record_success()


def _is_failed_check_for_restore(error: ApiError) -> bool:
    """The check precedes the watch. It sends a request with the verb `list`, which the watch never does."""
    return isinstance(error, Unavailable) and error.request.verb == "list"
