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
    event_reasons = {event.reason for event in events}
    old_answer = before.spot_schedule.active if before.spot_schedule is not None else None
    new_answer = after.spot_schedule.active if after.spot_schedule is not None else None
    was_killed = before.decided_by == Decider.KILL_SWITCH.value
    is_killed = after.decided_by == Decider.KILL_SWITCH.value
    return Tally(
        killed=is_killed and not was_killed,
        transition=old_answer is not None and new_answer is not None and old_answer is not new_answer,
        unsteady=reasons.PROVIDER_UNSTEADY in event_reasons,
        drain=_drain_outcome(before, after),
        reclaim=reasons.EMERGENCY_RECLAIM in event_reasons,
        rapid_reclaim=reasons.RAPID_RE_RECLAIM in event_reasons,
        cleanup_timed_out=reasons.FINALIZER_CLEANUP_TIMED_OUT in event_reasons,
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
    """Return how long a reclaim has taken until `now`, if this decision ends its loan; else None."""
    record = decision.status.reclaim
    actions = actions_in(decision.groups)
    deletes_machine = any(isinstance(each, Delete) and each.role is Role.MACHINE for each in actions)
    returns_node = any(isinstance(each, ChangeNode) and each.step is NodeStep.RETURN for each in actions)
    if not deletes_machine and not returns_node:
        return None
    if record is None or not in_progress(record) or record.observed_at is None:
        return None
    # A plan deletes the Node together with the Machine only if the Node has no pods left.
    deletes_node = any(isinstance(each, DeleteNode) for each in actions)
    drained = record.pods_deleted_at is not None or returns_node or deletes_node
    since = record.received_at or record.observed_at
    return ReclaimTimes(
        latency=now - since,
        # A kill switch may have deleted the pods before the reclaim began.
        drain=max(record.pods_deleted_at or now, since) - since,
        outcome=DRAINED if drained else TIMED_OUT,
    )


def _drain_outcome(before: ScheduledMachineStatus, after: ScheduledMachineStatus) -> str | None:
    if after.shutdown is not None and after.shutdown.drained_at is not None:
        was_drained = before.shutdown is not None and before.shutdown.drained_at is not None
        return None if was_drained else DRAINED
    timed_out = reasons.NODE_DRAIN_TIMED_OUT
    has_just_timed_out = reason_of(after) == timed_out and reason_of(before) != timed_out
    return TIMED_OUT if has_just_timed_out else None
