"""When to check a fault again whose end no watch reports."""

from datetime import datetime, timedelta
from typing import Final

from fivespot.core.instant import later

_FIRST: Final = timedelta(seconds=30)
_LONGEST: Final = timedelta(minutes=10)


def recheck_at(since: datetime, checked: datetime) -> datetime:
    """Return the next check of a fault that began at `since`. The wait doubles: a fleet may share a fault."""
    return later(checked, max(_FIRST, min(checked - since, _LONGEST)))
