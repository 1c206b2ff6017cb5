"""Limits how often a status is written that another program rewrites each time.

The Leases show most second installations of 5-Spot (`installations.py`), but not one with another Lease name
or without leader election. The two would replace each other's statuses hundreds of times a second.
"""

import logging
from collections.abc import Hashable
from typing import Final

_LOG: Final = logging.getLogger(__name__)
_TOLERATED: Final = 3
"""This many times in a row, a replaced status is written again at once."""
_LONGEST: Final = 60.0
_FORGOTTEN: Final = 5 * _LONGEST
"""Seconds after which a replaced status does not count any more."""


class Rewrites:
    """Our last status of one object, hashed to save memory, and how often another program replaced it."""

    __slots__ = ("_at", "_times", "_written")

    def __init__(self) -> None:
        self._written: int | None = None
        self._at = 0.0
        self._times = 0

    def next_write(self, found: Hashable, now: float) -> float:
        """Return when the next write may be, if `found` is the stored status. All times are monotonic."""
        if self._times < _TOLERATED or not self._is_replaced(found, now):
            return now
        return self._at + min(2.0 ** min(self._times - _TOLERATED, 10), _LONGEST)

    def wrote(self, name: str, before: Hashable, after: Hashable, now: float) -> None:
        """Record a write, which has replaced the status `before`. `name` is the object, for the log."""
        self._times = self._times + 1 if self._is_replaced(before, now) else 0
        self._written, self._at = hash(after), now
        if self._times == _TOLERATED:
            _LOG.warning(
                "another program rewrites the status of %s: "
                "is 5-Spot installed twice? Uninstall one of the two",
                name,
            )

    def _is_replaced(self, found: Hashable, now: float) -> bool:
        return self._written is not None and now - self._at < _FORGOTTEN and hash(found) != self._written
