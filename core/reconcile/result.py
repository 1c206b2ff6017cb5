"""How a reconcile has ended, and when the next one is due."""

from datetime import datetime
from enum import Enum, auto

import attrs


class Progress(Enum):
    """How far a reconcile has come."""

    DONE = auto()
    """It did all that can be done now. The key's back-off is reset."""
    WAITING = auto()
    """The key waits for an event or a time. Its back-off is unchanged."""
    OUTDATED = auto()
    """Its data was stale or incomplete. The key is retried after a back-off: the watch may report nothing."""
    FAILED = auto()
    """The error is logged, and the key is retried after a back-off."""


@attrs.frozen
class Result:
    """How a reconcile has ended, and when the next one is due. The earliest of all times counts.

    Attributes:
        requeue_at_once: whether the next reconcile is due at once.
        requeue_times: the times to requeue, as instants of the wall clock or readings of the monotonic clock.
        error: why it has failed.
        retry_after: the shortest back-off in seconds, if a server has asked for one.
    """

    progress: Progress = Progress.DONE
    requeue_at_once: bool = attrs.field(default=False, kw_only=True)
    requeue_times: tuple[datetime | float, ...] = attrs.field(default=(), kw_only=True)
    error: Exception | None = attrs.field(default=None, kw_only=True)
    retry_after: float | None = attrs.field(default=None, kw_only=True)

    def failed(self, error: Exception, retry_after: float | None = None) -> Result:
        """Return this result of a reconcile as a failure with `error`. It keeps its requeue times."""
        return attrs.evolve(self, progress=Progress.FAILED, error=error, retry_after=retry_after)
