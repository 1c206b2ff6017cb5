"""Emergency reclaim: the request, the hold that then keeps the machine out of its cluster, and the release.

The hold is in status, with a copy in an annotation (`hold_copy.py`). If the controller wrote `spec`, a GitOps
controller would revert it, and the machine would join and leave in a loop.
"""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api.duration import LIMIT_SECONDS
from fivespot.core.api.machine_status import (
    Reclaim,
    ReclaimedNode,
    ReclaimRecord,
    ReclaimState,
    ScheduledMachineStatus,
)
from fivespot.core.decision.observation import CapiMachineView, MachineView, NodeView
from fivespot.core.names import RECLAIM_RELEASE, RECLAIM_REQUESTED, RECLAIM_REQUESTED_AT
from fivespot.core.protocol.request import Request, read_request
from fivespot.core.times.instant import add_clamped, format_instant

_MAX_RECLAIMS_IN_HISTORY: Final = 10
RAPID_RECLAIM_COUNT: Final = 3
_REPEATED_WITHIN: Final = timedelta(hours=1)
"""A reclaim this soon after the end of the last hold is a repeat: the owner's program probably still runs."""
_NOTICED_LATE: Final = timedelta(seconds=2)
"""The API server's times are rounded down to seconds, so a shorter delay may be none."""
_LEAST_BACK_OFF: Final = timedelta(minutes=1)
_MOST_REPEATS: Final = 11
"""The most doublings of a hold. This many take `_LEAST_BACK_OFF` to the longest allowed duration."""


def request_on(node: NodeView | None) -> Request | None:
    """Return the reclaim request in the Node's annotations; None without one."""
    return read_request(node.annotations, node.uid) if node is not None else None


def is_stale(request: Request, machine: MachineView, capi: CapiMachineView | None) -> bool:
    """Whether a request was meant for the previous CAPI Machine, so that it must not start a reclaim.

    Such a request is on the previous Machine's Node, and is older than the present Machine, `capi`. If `capi`
    is None, status supplies the present Machine's creation time and uid.
    """
    status = machine.status
    if status.node_ref is not None:
        return False  # the present Machine has its own Node, so the request is on that Node
    created = capi.metadata.created_at if capi is not None else status.last_scheduled_time
    if created is None or request.at is None:
        return False  # if the order is unknown, obey the request
    if request.at >= created:
        return False
    record = status.reclaim
    recorded_uid = status.machine_ref.uid if status.machine_ref is not None else None
    machine_uid = capi.metadata.uid if capi is not None else recorded_uid
    if record is not None and record.stale_cleared_for == machine_uid:
        # Status has already recorded one stale request for the present Machine. Any other request was written
        # after that, even if a wrong clock on the host makes it look old.
        return record.requested_at == request.requested_at
    return _had_earlier_machine(status, request.node_uid)


def _had_earlier_machine(status: ScheduledMachineStatus, node_uid: str) -> bool:
    """Whether status proves that the Node is left from an earlier Machine.

    The proof is an earlier join or reclaim, together with this Node in `lastNode`. Two simpler tests fail:

    * `lastNode` alone: it also names the present Node if the ScheduledMachine was restored from a backup
      before its Machine was.
    * The Machine's age: a restore and `clusterctl move` give a running Machine a new creation time.
    """
    joined_before = status.last_join is not None or bool(status.reclaim and status.reclaim.history)
    return joined_before and status.last_node is not None and status.last_node.uid == node_uid


def may_be_handled(request: Request, stored: Reclaim | None) -> bool:
    """Whether the request may be the one of the last reclaim, which we failed to remove from the Node.

    A handled request must not start a second reclaim. A request is surely new only if there was no hold yet,
    or if it is dated after the start of the last hold.
    """
    held_at = stored.history[-1].held_at if stored is not None and stored.history else None
    if held_at is None:
        return False
    return request.at is None or request.at <= held_at


def accepts_request(machine: MachineView) -> bool:
    """Whether a request can start a reclaim: the machine honours requests, and has no reclaim or hold."""
    stored = machine.status.reclaim
    return machine.intent.reclaim_enabled and not (in_progress(stored) or held(stored))


def is_requested(machine: MachineView, node: NodeView | None) -> bool:
    """Whether the Node has a request that the machine accepts. Whether the host is lent is not checked."""
    return accepts_request(machine) and request_on(node) is not None


def received_at(machine: MachineView, node: NodeView, now: datetime) -> datetime | None:
    """Return since when the request on the Node has waited; None if it came just now, or if that is unknown.

    The time comes from the API server. It lets deadlines and metrics include the delay of a controller that
    was down or busy. A request from before the loan gives None.
    """
    status = machine.status
    since = node.requested_at
    has_loan = status.machine_ref is not None or status.lent_since is not None
    if since is None or not has_loan:
        return None
    starts = (machine.metadata.created_at, status.last_scheduled_time)  # of the machine, and of its loan
    predates_loan = any(start is not None and since < start for start in starts)
    if predates_loan:
        return None
    has_unseen_edit = machine.metadata.generation != status.observed_generation
    if has_unseen_edit:
        # That edit may have enabled reclaims. The request has then waited only since the edit.
        since = max(since, machine.edited_at or now)
    return since if now - since >= _NOTICED_LATE else None


def begin_reclaim(
    request: Request, stored: Reclaim | None, node: NodeView, now: datetime, received: datetime | None = None
) -> Reclaim:
    """Return `status.reclaim` for a reclaim that begins now.

    `stored` is the previous `status.reclaim`, and `received` the result of `received_at`. The new
    `observedAt` is later than that of all earlier reclaims, because a release identifies its hold by it.
    """
    history = stored.history if stored else ()
    latest = max((entry.observed_at for entry in history if entry.observed_at), default=None)
    observed = now if latest is None or now > latest else latest + timedelta(microseconds=1)
    return Reclaim(
        state=ReclaimState.IN_PROGRESS,
        reason=request.reason,
        requested_at=request.requested_at,
        observed_at=observed,
        received_at=received,
        node=ReclaimedNode(name=node.name, uid=node.uid),
        history=history,
        stale_cleared_for=stored.stale_cleared_for if stored else None,
    )


def hold(stored: Reclaim, now: datetime, rejoin_after: timedelta | None, repeats: int = 0) -> Reclaim:
    """Return `status.reclaim` after the machine has left: the state Held, and one more entry in the history.

    `stored` is the reclaim that has just finished. `rejoin_after` is the basic length of a hold; None for no
    end. `repeats` is how often to double that length, unless the history shows a repeated reclaim.
    """
    if stored.history:
        previous = stored.history[-1]
        previous_hold_end = _hold_end(previous, rejoin_after)
        began_at = stored.observed_at or now
        if previous_hold_end is not None and began_at - previous_hold_end < _REPEATED_WITHIN:
            # The owner has reclaimed the host again soon, so back off: double the previous hold's length.
            repeats = (previous.repeats or 0) + 1
    record = ReclaimRecord(
        observed_at=stored.observed_at,
        held_at=now,
        reason=stored.reason,
        repeats=_capped_repeats(repeats) or None,
    )
    return attrs.evolve(
        stored,
        state=ReclaimState.HELD,
        history=(*stored.history, record)[-_MAX_RECLAIMS_IN_HISTORY:],
        hold_until=_hold_end(record, rejoin_after),
    )


def _capped_repeats(repeats: int | None) -> int:
    # The limit keeps the duration of a hold from overflowing.
    return max(0, min(repeats or 0, _MOST_REPEATS))


def _hold_end(record: ReclaimRecord, rejoin_after: timedelta | None) -> datetime | None:
    """Return when `rejoinAfter` ends a hold; None for never.

    Each repeated reclaim doubles the length of the hold, up to the longest duration that the API allows. The
    doubling starts from at least `_LEAST_BACK_OFF`, so that a very short hold grows, too.
    """
    if rejoin_after is None or record.held_at is None:
        return None
    if repeats := _capped_repeats(record.repeats):
        rejoin_after = max(rejoin_after, _LEAST_BACK_OFF) * 2**repeats
    return add_clamped(record.held_at, min(rejoin_after, timedelta(seconds=LIMIT_SECONDS)))


def hold_until(machine: MachineView) -> datetime | None:
    """Return when the hold ends by the present `spec.reclaim.rejoinAfter`; None for never."""
    stored = machine.status.reclaim
    after = machine.intent.rejoin_after
    if stored is None or stored.state is not ReclaimState.HELD or after is None or not stored.history:
        return None
    return _hold_end(stored.history[-1], timedelta(seconds=after.seconds))


def back_off_ends_at(machine: MachineView, last: ReclaimRecord) -> datetime | None:
    """Return from when a new reclaim is no repeat of the `last` one; None without `rejoinAfter`."""
    after = machine.intent.rejoin_after
    hold_end = _hold_end(last, timedelta(seconds=after.seconds)) if after is not None else None
    return add_clamped(hold_end, _REPEATED_WITHIN) if hold_end is not None else None


def hold_doublings(reclaim: Reclaim) -> int | None:
    """Return how often `rejoinAfter` is doubled for the present hold; None if it is not."""
    return reclaim.history[-1].repeats if held(reclaim) and reclaim.history else None


def release(stored: Reclaim) -> Reclaim:
    """Return `status.reclaim` after a hold is released."""
    return Reclaim(history=stored.history, stale_cleared_for=stored.stale_cleared_for)


def kubectl_release(namespace: str, name: str, observed_at: datetime | None) -> str:
    """Return the command that releases a hold, for the message of a condition.

    `observed_at` identifies the hold, so that the annotation releases no later one.
    """
    when = format_instant(observed_at) if observed_at else ""
    return f"kubectl annotate sm -n {namespace} {name} --overwrite {RECLAIM_RELEASE}={when}"


def is_rapid(reclaim: Reclaim, window: timedelta) -> bool:
    """Whether this is at least the third reclaim within `window`, which an Event then reports."""
    if reclaim.observed_at is None:
        return False
    recent = [
        entry
        for entry in reclaim.history
        if entry.observed_at is not None and reclaim.observed_at - entry.observed_at <= window
    ]
    return len(recent) + 1 >= RAPID_RECLAIM_COUNT  # the history does not have this reclaim yet


def in_progress(reclaim: Reclaim | None) -> bool:
    """Whether a reclaim has begun, and the machine has not left its cluster yet."""
    return reclaim is not None and reclaim.state is ReclaimState.IN_PROGRESS


def held(reclaim: Reclaim | None) -> bool:
    """Whether a finished reclaim keeps the machine out of its cluster."""
    return reclaim is not None and reclaim.state is ReclaimState.HELD


def has_request_of(reclaim: Reclaim, node: NodeView) -> bool:
    """Whether the Node still has the request that started this reclaim.

    The controller removes only that request, and never a newer one.
    """
    if reclaim.node is None or node.uid != reclaim.node.uid or RECLAIM_REQUESTED not in node.annotations:
        return False
    return node.annotations.get(RECLAIM_REQUESTED_AT) == reclaim.requested_at
