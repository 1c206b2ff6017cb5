"""The end of a mark on a Node that must not outlast the controller. It is moved once an hour."""

from datetime import datetime, timedelta
from typing import Final

from fivespot.core.decision.policy import Policy
from fivespot.core.instant import LAST_SECOND, from_seconds, later
from fivespot.core.protocol.node_metadata import LEASE

_RENEWED_BEFORE: Final = timedelta(hours=1)


def lease_end(present: datetime | None, now: datetime, policy: Policy) -> datetime:
    """Return the end that the mark should have: the `present` one, until that needs its renewal."""
    if not policy.renew_marks:
        return from_seconds(LAST_SECOND)
    if present is not None and now < renewal_of(present) and present <= later(now, LEASE):
        return present
    return later(now, LEASE).replace(microsecond=0)


def next_check_of(end: datetime, now: datetime, policy: Policy) -> datetime:
    """Return when a mark with this end needs its renewal, or else ends."""
    return renewal_of(end) if policy.renew_marks and now < renewal_of(end) else end


def renewal_of(end: datetime) -> datetime:
    """Return when a mark with this end is renewed."""
    return later(end, -_RENEWED_BEFORE)
