"""A reclaim request that was meant for the previous Machine."""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Reclaim, ReclaimedNode
from fivespot.core.decision.actions import ClearReclaimRequest, Event
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.reclaim import messages
from fivespot.core.decision.records import reclaim_record


def stale_request(context: CapiContext, machine_uid: str) -> tuple[Reclaim | None, tuple[Event, ...]]:
    """Return the new `status.reclaim`, which records a stale request, and the Event about it.

    A stale request was meant for the previous Machine. `machine_uid` is the uid of the present CAPI Machine.

    Status records the request before `clear_stale` removes it from the Node, so that a later request counts
    as a real one. Without a stale request, or if status has recorded one for this Machine already, the record
    is unchanged and there is no Event.
    """
    record = reclaim_record(context)
    request = context.stale_reclaim_request
    if request is None or (record is not None and record.stale_cleared_for == machine_uid):
        return record, ()
    event = Event(reasons.RECLAIM_REQUEST_STALE, messages.stale_request_removed(request.reason))
    record = attrs.evolve(
        record or Reclaim(), stale_cleared_for=machine_uid, requested_at=request.requested_at
    )
    return record, (event,)


def clear_stale(context: CapiContext, node: NodeView, machine_uid: str) -> tuple[ClearReclaimRequest, ...]:
    """Return the action that removes a stale reclaim request, one for the previous Machine, from the Node.

    There is no action until status records the stale request for the present CAPI Machine, `machine_uid`.
    With that record, any later request counts as a real one.
    """
    record = context.status.reclaim
    request = context.stale_reclaim_request
    if request is None or record is None or record.stale_cleared_for != machine_uid:
        return ()
    target = ReclaimedNode(name=node.name, uid=node.uid)
    return (ClearReclaimRequest(node=target, requested_at=request.requested_at),)
