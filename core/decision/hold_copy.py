"""The copy of a hold in an annotation of the ScheduledMachine.

A restore and `clusterctl move` drop status, and the owner's desk would join. They keep annotations, and GitOps tools leave those
alone that are not in Git. Either copy brings the other one back, so a release removes the annotation before it changes status.
"""

import json

import attrs

from fivespot.core.api.codec import decode, encode
from fivespot.core.api.scheduled_machine import Reclaim, ReclaimRecord
from fivespot.core.decision import messages
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision.actions import CopyHold
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.records import reclaim_record
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import RECLAIM_HOLD
from fivespot.core.text import one_line


def restored_hold(context: ReconcileContext) -> Reclaim | None:
    """Return the hold that only the annotation has; None if there is none, or if it is released."""
    machine, stored = context.machine, context.status.reclaim
    text = machine.metadata.annotations.get(RECLAIM_HOLD)
    if text is None or reclaims.held(stored) or reclaims.in_progress(stored):
        return None
    try:
        copy = decode(json.loads(text), ReclaimRecord)
    except (ValueError, RecursionError, InvalidSpec):
        copy = ReclaimRecord()
    if copy.observed_at and stored and any(past.observed_at == copy.observed_at for past in stored.history):
        # Status has released this hold, and the annotation could not be removed before.
        return None
    since = copy.observed_at or machine.metadata.created_at or context.now
    reason = one_line(copy.reason or messages.HOLD_UNREADABLE, reclaims.REASON_LENGTH)
    begun = attrs.evolve(stored or Reclaim(), observed_at=since, reason=reason)
    record = reclaims.hold(begun, since, None, copy.repeats or 0)
    with_hold = attrs.evolve(machine, status=attrs.evolve(context.status, reclaim=record))
    return None if reclaims.is_released(with_hold, context.now) else record


def copy_hold(context: ReconcileContext) -> CopyHold | None:
    """Return the action that makes the annotation agree with status; None if it does."""
    meta, record, text = context.machine.metadata, reclaim_record(context), None
    if record is not None and record.state is not None:
        repeats = reclaims.repeats_of(record)
        copy = ReclaimRecord(observed_at=record.observed_at, reason=record.reason, repeats=repeats)
        text = json.dumps(encode(copy))
    if text == meta.annotations.get(RECLAIM_HOLD):
        return None
    return CopyHold(resource_version=meta.resource_version, text=text)
