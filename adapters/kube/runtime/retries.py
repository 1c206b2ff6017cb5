"""The failures in a row of a list or a watch: when to try again, and whether its cache can be relied on."""

import logging
import math
from collections.abc import Callable
from random import Random
from typing import Final

import attrs

from fivespot.adapters.kube.client.backoff import JITTER, STREAM_BACKOFF, URGENT_BACKOFF
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, Unauthorized
from fivespot.adapters.kube.client.resources import Resource
from fivespot.core.ports import Clock

_LOG: Final = logging.getLogger(__name__)
UNRELIABLE_AFTER: Final = 15.0
"""Seconds for which a stream may be forbidden, or a `perishable` one fail, before its cache is unreliable."""
_LONGEST_RETRY_AFTER: Final = 60.0
"""The longest Retry-After to respect, in seconds: a wrong header must not stop a cache for good."""


@attrs.define(eq=False, repr=False)
class Retries:
    """Counts and logs failures, and returns the pauses between the tries.

    Args:
        urgent: whether reclaims and kill switches need the cache. Then it always retries within seconds.
        on_failing: called after each failure, and after the first success that follows.
        on_denied_change: called when `denied` is set or cleared.

    Attributes:
        failing: the error of the last try; None if it succeeded.
        denied: the error if the tries are forbidden, and none has succeeded for 15 s. The cache may then stay
            stale: a missing permission lasts until a person grants it, while a busy server recovers.
    """

    _resource: Resource
    _clock: Clock
    _urgent: bool = False
    _on_failing: Callable[[], None] = lambda: None
    _on_denied_change: Callable[[], None] = lambda: None
    _random: Random = JITTER
    failing: ApiError | None = attrs.field(init=False, default=None)
    denied: Forbidden | None = attrs.field(init=False, default=None)
    _tries: int = attrs.field(init=False, default=0)
    _failing_since: float = attrs.field(init=False, default=math.inf)

    @property
    def failing_seconds(self) -> float:
        """Seconds since the first of the failures in a row; 0 if the last try succeeded."""
        return max(0.0, self._clock.monotonic() - self._failing_since)

    def next_pause(self) -> float:
        """Return the seconds until the next try. They grow with each call, until `reset_pauses`."""
        self._tries += 1
        return (URGENT_BACKOFF if self._urgent else STREAM_BACKOFF).delay(self._tries, self._random)

    def reset_pauses(self) -> None:
        """Begin with the shortest pause again."""
        self._tries = 0

    def record_failure(self, error: ApiError) -> float:
        """Record and log a failure. Return the seconds until the next try."""
        pause = self.next_pause()
        self.failing = error
        self._failing_since = min(self._failing_since, self._clock.monotonic())
        if isinstance(error, Forbidden) and self.failing_seconds >= UNRELIABLE_AFTER:
            self._set_denied(error)
        self._on_failing()
        self._log_failure(error)
        longest_retry_after = URGENT_BACKOFF.most if self._urgent else _LONGEST_RETRY_AFTER
        return max(pause, min(error.retry_after or 0.0, longest_retry_after))

    def record_success(self) -> None:
        """Record that the server has answered. The pauses stay: it may end each watch at once."""
        if self.failing is not None:
            self.failing = None
            self._failing_since = math.inf
            self._set_denied(None)
            self._on_failing()

    def _set_denied(self, denied: Forbidden | None) -> None:
        has_changed = (denied is None) != (self.denied is None)
        self.denied = denied
        if has_changed:
            self._on_denied_change()

    def _log_failure(self, error: ApiError) -> None:
        count_is_power_of_two = self._tries.bit_count() == 1
        if self._urgent and not count_is_power_of_two:
            # An urgent stream retries every two seconds, so log only failures 1, 2, 4, 8, ... above DEBUG.
            level = logging.DEBUG
        elif isinstance(error, Forbidden | Unauthorized) and self._tries > 1:
            # Warn, because a person has to fix missing permissions. Do not warn of the first failure: a
            # starting server forbids everything until it has read its roles.
            level = logging.WARNING
        else:
            level = logging.INFO
        _LOG.log(
            level, "%s; retrying", error, extra={"resource": self._resource.label, "failures": self._tries}
        )
