"""The end of a mark on a Node that must not outlast the controller. It is moved once an hour."""

from datetime import datetime, timedelta
from typing import Final

from fivespot.core.instant import later

_AHEAD: Final = timedelta(hours=2)
_RENEWED_BEFORE: Final = timedelta(hours=1)


def lease_end(present: datetime | None, now: datetime) -> datetime:
    """Return the end that the mark should have: the `present` one, until that needs its renewal."""
    if present is not None and now < renewal_of(present) and present <= later(now, _AHEAD):
        return present
    return later(now, _AHEAD).replace(microsecond=0)


def renewal_of(end: datetime) -> datetime:
    """Return when a mark with this end is renewed."""
    return later(end, -_RENEWED_BEFORE)
