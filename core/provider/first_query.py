"""The answer that a query has stored before a restart is unconfirmed until its first new result (ADR/0078).

A query announces no change, so its answer does not show an outage. Each new leader of the queries therefore
renews the condition `Queried`. A new leader of the composites may read the status before that write, so it
trusts only a condition from its own time as leader.
"""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api.common import Condition, condition
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.times.instant import add_clamped

QUERIED: Final = "Queried"
FIRST_QUERY_WAIT: Final = timedelta(seconds=20)
"""Longer than a query's time-out, and shorter than `STALE_GRACE`, after which a wait is reported."""
_SAME_START: Final = timedelta(seconds=1)
"""The controllers of one process do not begin to lead at the same instant."""


def with_queried(
    status: ProviderStatus, leading_since: datetime, now: datetime, *, has_result: bool
) -> ProviderStatus:
    """Return a query's status with the condition `Queried`. One leader changes that at most twice."""
    queried = condition(status.conditions, QUERIED)
    if queried is not None and not _is_since(queried, leading_since):
        queried = None
    if not has_result and (queried is not None or status.active is None):
        return status
    if queried is None or queried.status != "True":
        queried = Condition(
            type=QUERIED,
            status="True" if has_result else "False",
            reason="FirstQueryEnded" if has_result else "FirstQueryRunning",
            message=f"the provider controller's first query {'has ended' if has_result else 'is running'}",
            last_transition_time=max(now, leading_since),  # the clock may have been set back
        )
    others = (entry for entry in status.conditions if entry.type != QUERIED)
    return attrs.evolve(status, conditions=(*others, queried))


def query_awaited_until(status: ProviderStatus, leading_since: datetime, now: datetime) -> datetime | None:
    """Return until when a composite waits for the first result of a query; None if it does not wait.

    The wait needs an end: the queries may run in another process, which has not restarted or is older.
    """
    queried = condition(status.conditions, QUERIED)
    starts = [leading_since]
    if queried is not None and queried.status == "True":
        if _is_since(queried, add_clamped(leading_since, -_SAME_START)):
            return None
    elif queried is not None and queried.last_transition_time is not None:
        starts.append(queried.last_transition_time)
    # After a wrong clock, a start may be far in the future. `abs` ends the wait then.
    recent_starts = [start for start in starts if abs(now - start) < FIRST_QUERY_WAIT]
    return add_clamped(max(recent_starts), FIRST_QUERY_WAIT) if recent_starts else None


def _is_since(queried: Condition, instant: datetime) -> bool:
    return queried.last_transition_time is not None and queried.last_transition_time >= instant
