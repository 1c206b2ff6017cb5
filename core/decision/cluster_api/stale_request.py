"""A stale reclaim request: one that was meant for the previous Machine.

Status first records it for the present Machine, `machine_uid`. Only then is it removed from the Node. With
that record, any later request counts as a real one.
"""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Reclaim, ReclaimedNode
from fivespot.core.decision.actions import ClearReclaimRequest, Event
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.reclaim import messages
from fivespot.core.decision.status_fields import reclaim_record


def stale_request(context: CapiContext, machine_uid: str) -> tuple[Reclaim | None, tuple[Event, ...]]:
    """Return the new `status.reclaim`, and an Event if it records a stale request for the first time."""
    record = reclaim_record(context)
    request = context.stale_reclaim_request
    if request is None or (record is not None and record.stale_cleared_for == machine_uid):
        return record, ()
    event = Event(reasons.RECLAIM_REQUEST_STALE, messages.STALE_REQUEST_REMOVED)
    record = attrs.evolve(
        record or Reclaim(), stale_cleared_for=machine_uid, requested_at=request.requested_at
    )
    return record, (event,)


def clear_stale(context: CapiContext, node: NodeView, machine_uid: str) -> tuple[ClearReclaimRequest, ...]:
    """Return the action that removes a stale request from the Node; none until status records it."""
    record = context.status.reclaim
    request = context.stale_reclaim_request
    if request is None or record is None or record.stale_cleared_for != machine_uid:
        return ()
    target = ReclaimedNode(name=node.name, uid=node.uid)
    return (ClearReclaimRequest(node=target, requested_at=request.requested_at),)
