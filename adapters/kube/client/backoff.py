"""Back-off: how long to wait before a retry. It is pure: the random generator is an argument.

Reads (`REQUEST_BACKOFF`), watches (`STREAM_BACKOFF`) and keys that failed (`WORK_BACKOFF`) use it. With
jitter, they do not all retry at the same moment.
"""

from random import Random

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Throttled, Unavailable
from fivespot.core.times.retry import doubling_delay


@attrs.frozen
class Backoff:
    """Doubling delays with jitter, in seconds: from `first` (before jitter) to at most `most`."""

    first: float
    most: float

    def delay(self, failures: int, random: Random) -> float:
        """Return the seconds to wait after `failures` (1 or more) in a row. Jitter takes off up to half."""
        return doubling_delay(failures, self.first, self.most) * random.uniform(0.5, 1.0)


JITTER = Random()  # noqa: S311 - not a secret
"""The generator that the client and the runtime share. The runs with random faults seed it."""

REQUEST_BACKOFF = Backoff(first=0.2, most=2.0)
STREAM_BACKOFF = Backoff(first=0.8, most=30.0)
WORK_BACKOFF = Backoff(first=0.5, most=300.0)
REMOVAL_BACKOFF = Backoff(first=0.5, most=30.0)
URGENT_BACKOFF = Backoff(first=0.5, most=2.0)
"""For reclaims and kill switches: they resume within 5 s after a fault. `most` also limits a Retry-After."""

_TRIES = 4
_URGENT_TRIES = 2
"""Fewer, because the caller retries within seconds, too."""
_RETRY_TIMEOUT = 10.0
"""Seconds within which a read is retried. After that, its caller has to handle the unreachable server."""
_THROTTLED_RETRIES = 10
"""As many as kubectl makes."""
_THROTTLED_TIMEOUT = 120.0
"""Seconds within which a command repeats a request: a wrong Retry-After must not block it for hours."""


def seconds_after_throttling(error: Throttled, tries: int, elapsed: float, random: Random) -> float | None:
    """Return the seconds until a command repeats a throttled request; None if it gives up.

    That is safe for a write, too: the server has not applied it. A disruption budget is no overload, and may
    refuse for hours.
    """
    if error.cause or tries > _THROTTLED_RETRIES:
        return None
    delay = error.retry_after or REQUEST_BACKOFF.delay(tries, random)
    return delay if elapsed + delay <= _THROTTLED_TIMEOUT else None


def seconds_before_retry(
    error: ApiError, tries: int, elapsed: float, random: Random, *, urgent: bool = False
) -> float | None:
    """Return the seconds to wait before a *read* is retried; None if it must not be retried.

    `tries` is at least 1, and `elapsed` is the seconds since the first try began.
    """
    max_tries = _URGENT_TRIES if urgent else _TRIES
    if tries >= max_tries or not isinstance(error, Throttled | Unavailable):
        return None
    delay = REQUEST_BACKOFF.delay(tries, random)
    if error.retry_after is not None:
        delay += error.retry_after
    max_seconds = URGENT_BACKOFF.most if urgent else _RETRY_TIMEOUT
    return delay if elapsed + delay <= max_seconds else None
