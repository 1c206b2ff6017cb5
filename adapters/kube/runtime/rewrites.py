"""Limits how often a status is written that another program rewrites each time.

The Leases show most second installations of 5-Spot (`installations.py`), but not one with another Lease name
or without leader election. The two would replace each other's statuses hundreds of times a second.
"""

import logging
from collections.abc import Hashable
from typing import Final

from fivespot.core.reconcile.repeats import TOLERATED, Repeats

_LOG: Final = logging.getLogger(__name__)


class Rewrites:
    """Our last status of one object, hashed to save memory, and how often another program replaced it."""

    __slots__ = ("_repeats", "_written")

    def __init__(self) -> None:
        """Start with no write. `_written` will be the hash of the last status that this process wrote."""
        self._written: int | None = None
        self._repeats = Repeats()

    def next_write(self, found: Hashable, now: float) -> float:
        """Return the earliest monotonic time for the next write of the status.

        `found` is the stored status. The write has to wait only if that is not the one which we wrote last.

        So two installations that keep replacing each other's status slow down.
        """
        due = self._repeats.due(now)
        return due if due > now and hash(found) != self._written else now

    def wrote(self, name: str, before: Hashable, after: Hashable, now: float) -> None:
        """Record that we have replaced the status `before` by `after`, at the monotonic time `now`.

        If `before` is not our last write, another program has rewritten the status. Warn when that keeps
        happening; `name` is the object, for the log.
        """
        self._repeats.wrote(now, undone=self._written is not None and hash(before) != self._written)
        self._written = hash(after)
        if self._repeats.times == TOLERATED:
            _LOG.warning(
                "another program rewrites the status of %s: "
                "is 5-Spot installed twice? Uninstall one of the two",
                name,
            )
