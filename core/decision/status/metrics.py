"""Derive metrics from a change of status and its Events, and measure reclaims.

Each state is counted once, when it begins, however long it lasts and however often status is written.
"""

from collections.abc import Iterable
from datetime import datetime, timedelta

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider, ScheduledMachineStatus, reason_of
from fivespot.core.decision.actions import ChangeNode, Decision, Delete, DeleteNode, Event, Role, actions_in
from fivespot.core.decision.reclaim.request import in_progress
from fivespot.core.protocol.keys import NodeStep

DRAINED = "drained"
TIMED_OUT = "timed_out"


@attrs.frozen(kw_only=True)
class Tally:
    """What to count for one write of a status.

    Attributes:
        killed: the kill switch took effect.
        transition: the provider's answer changed between active and inactive.
        unsteady: the provider changes its answer too often, and creates no machine from now on.
        drain: how a drain ended, `drained` or `timed_out`; None if none ended.
        reclaim: an emergency reclaim began.
        rapid_reclaim: this reclaim was the third within the window.
        cleanup_timed_out: a removal is overdue.
    """

    killed: bool = False
    transition: bool = False
    unsteady: bool = False
    drain: str | None = None
    reclaim: bool = False
    rapid_reclaim: bool = False
    cleanup_timed_out: bool = False


def tally(before: ScheduledMachineStatus, after: ScheduledMachineStatus, events: Iterable[Event]) -> Tally:
    """Return what to count after `after` replaced `before`, with these Events."""
    told = {event.reason for event in events}
    answered = before.spot_schedule
    answers = after.spot_schedule
    was = answered.active if answered is not None else None
    now = answers.active if answers is not None else None
    return Tally(
        killed=after.decided_by == Decider.KILL_SWITCH.value != before.decided_by,
        transition=was is not None and now is not None and was is not now,
        unsteady=reasons.PROVIDER_UNSTEADY in told,
        drain=_drain(before, after),
        reclaim=reasons.EMERGENCY_RECLAIM in told,
        rapid_reclaim=reasons.RAPID_RE_RECLAIM in told,
        cleanup_timed_out=reasons.FINALIZER_CLEANUP_TIMED_OUT in told,
    )


@attrs.frozen(kw_only=True)
class ReclaimTimes:
    """How long a reclaim took until the controller deleted the CAPI Machine, or ended the Node's loan.

    Attributes:
        latency: the time since the API server stored the request, or else since the controller saw it.
        drain: the part of `latency` until no pod was left to delete.
        outcome: `drained`, or `timed_out` if pods were left or could not be listed at the deletion.
    """

    latency: timedelta
    drain: timedelta
    outcome: str


def reclaim_times(decision: Decision, now: datetime) -> ReclaimTimes | None:
    """Return the times of a reclaim whose loan a decision has ended by `now`; else None.

    The controller calls this after the decision's actions, for the metrics of how long an owner waits.
    """
    record = decision.status.reclaim
    actions = actions_in(decision.groups)
    deletes = any(isinstance(action, Delete) and action.role is Role.MACHINE for action in actions)
    returns = any(isinstance(action, ChangeNode) and action.step is NodeStep.RETURN for action in actions)
    if not (deletes or returns) or record is None or not in_progress(record) or record.observed_at is None:
        return None
    # The Node is deleted together with the Machine only if it has no pod.
    drained = (
        record.pods_deleted_at is not None or returns or any(isinstance(it, DeleteNode) for it in actions)
    )
    since = record.received_at or record.observed_at
    return ReclaimTimes(
        latency=now - since,
        drain=(record.pods_deleted_at or now) - since,
        outcome=DRAINED if drained else TIMED_OUT,
    )


def _drain(before: ScheduledMachineStatus, after: ScheduledMachineStatus) -> str | None:
    """Return how a drain ended between these two statuses, DRAINED or TIMED_OUT; None if none ended."""
    if after.shutdown is not None and after.shutdown.drained_at is not None:
        counted = before.shutdown is not None and before.shutdown.drained_at is not None
        return None if counted else DRAINED
    entered = reason_of(after) == reasons.NODE_DRAIN_TIMED_OUT != reason_of(before)
    return TIMED_OUT if entered else None
