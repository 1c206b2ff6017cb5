"""The copy of a hold in an annotation of the ScheduledMachine.

A restore and `clusterctl move` drop status, and the owner's desk would join. They keep annotations, and
GitOps tools leave those alone that are not in Git. Either copy brings the other one back, so a release
removes the annotation before it changes status.

The copy names its machine and its host, so that it does not hold a manifest that is copied for another desk.
A Node that outlasts its machine carries a copy, too. It has only the time, and what ends the hold:
borrowers can read Nodes.
"""

import json

import attrs

from fivespot.core.api.codec import decode, encode
from fivespot.core.api.machine_status import Reclaim, ReclaimRecord
from fivespot.core.api.schema import prop
from fivespot.core.decision.actions import CopyHold
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner.ends import ends_of_hold, is_hold_over
from fivespot.core.decision.reclaim import messages
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.status_fields import reclaim_record
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import RECLAIM_HOLD
from fivespot.core.protocol.request import REASON_LENGTH
from fivespot.core.texts.phrases import one_line


@attrs.frozen(kw_only=True)
class _Copy(ReclaimRecord):
    """The JSON content of the hold's annotation. A stored copy may lack `machine` and `host`."""

    machine: str | None = prop("Namespace and name.", default=None)
    host: str | None = prop("Address and port.", default=None)


def has_hold_copy(machine: MachineView) -> bool:
    """Whether the ScheduledMachine has an annotation with a copy of its own hold."""
    return _copy_on(machine) is not None


def _copy_on(machine: MachineView) -> _Copy | None:
    """Return the hold in the machine's annotation; None without one, or if it is for another machine.

    An annotation that names no machine, or cannot be parsed, counts as this machine's.
    """
    meta = machine.metadata
    if (text := meta.annotations.get(RECLAIM_HOLD)) is None:
        return None
    copy = _parse_copy(text)
    if copy.machine is None or copy.machine == meta.key:
        return copy
    if machine.spec is None:
        return copy  # without a valid spec, the hosts cannot be compared, so keep the hold
    # The copy names another machine, but may be ours after a move to another namespace. So compare the hosts;
    # if the copy has no host, compare the machines' names.
    if copy.host:
        return copy if copy.host == machine.host else None
    return copy if str(copy.machine).endswith(f"/{meta.name}") else None


def _parse_copy(text: str) -> _Copy:
    """Parse the JSON of a hold's annotation. Damaged text gives an empty copy, which is still a hold."""
    try:
        return decode(json.loads(text), _Copy)
    except ValueError, RecursionError, InvalidSpec:
        return _Copy()


def restored_hold(context: ReconcileContext) -> Reclaim | None:
    """Return a hold that status lacks, rebuilt from the annotation of the machine or of its Node.

    Return None if there is no such hold, or if it is released.
    """
    if reclaims.held(context.status.reclaim) or reclaims.in_progress(context.status.reclaim):
        return None
    for copy in (_copy_on(context.machine), _copy_on_node(context)):
        if copy is None:
            continue
        if hold := _hold_from(context, copy):
            return hold
    return None


def _copy_on_node(context: ReconcileContext) -> _Copy | None:
    # A general text replaces the copy's reason, unless that reason decides how the hold ends.
    if (text := context.hold_copy_on_node) is None:
        return None
    copy = _parse_copy(text)
    deciding_reason = ends_of_hold(context.machine, copy.reason).reason_for_host
    return attrs.evolve(copy, reason=deciding_reason or messages.HELD_BY_NODE)


def copy_for_host(context: ReconcileContext, record: Reclaim | None) -> str | None:
    """Return the value of the hold's annotation on a plain Node; None if there is no hold.

    `record` is the machine's `status.reclaim`. The annotation preserves the hold if the machine is deleted
    and created again.
    """
    status_has_hold = record is not None and record.state is not None
    hold = record if status_has_hold else restored_hold(context)
    if hold is None:
        return None
    reason = ends_of_hold(context.machine, hold.reason).reason_for_host
    return json.dumps(encode(_Copy(observed_at=hold.observed_at, reason=reason)))


def _hold_from(context: ReconcileContext, copy: _Copy) -> Reclaim | None:
    """Rebuild `status.reclaim` from the copy of a hold; None if that hold is released."""
    machine = context.machine
    stored = context.status.reclaim
    if copy.observed_at and stored and any(past.observed_at == copy.observed_at for past in stored.history):
        # The history in status has this hold, so it is over. Only its annotation is not removed yet.
        return None
    # A damaged annotation gives a copy without a time or a reason.
    since = copy.observed_at or machine.metadata.created_at or context.now
    reason = one_line(copy.reason or messages.HOLD_UNREADABLE, REASON_LENGTH)
    reclaim = attrs.evolve(stored or Reclaim(), observed_at=since, reason=reason)
    # Record the hold as if it had begun at the time of the reclaim.
    hold = reclaims.hold(reclaim, now=since, rejoin_after=None, repeats=copy.repeats or 0)
    machine_with_hold = attrs.evolve(machine, status=attrs.evolve(context.status, reclaim=hold))
    return None if is_hold_over(machine_with_hold, context.now) else hold


def has_outdated_copy(context: ReconcileContext) -> bool:
    """Whether the annotation has a hold, and the new status has none."""
    if RECLAIM_HOLD not in context.machine.metadata.annotations:
        return False
    record = reclaim_record(context)
    return record is None or record.state is None


def copy_hold(context: ReconcileContext) -> tuple[CopyHold, ...]:
    """Return the action that writes or removes the hold's annotation; none if it agrees with status."""
    meta = context.machine.metadata
    record = reclaim_record(context)
    text = None  # removes the annotation
    if record is not None and record.state is not None:  # a reclaim has a state until its hold is released
        copy = _Copy(
            observed_at=record.observed_at,
            reason=record.reason,
            repeats=reclaims.hold_doublings(record),
            machine=meta.key,
            host=context.machine.host or None,
        )
        text = json.dumps(encode(copy))
    if text == meta.annotations.get(RECLAIM_HOLD):
        return ()
    return (CopyHold(resource_version=meta.resource_version, text=text),)
