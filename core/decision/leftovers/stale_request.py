"""A reclaim request that was meant for the previous Machine."""

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import (
    Reclaim,
    ReclaimedNode,
)
from fivespot.core.decision import messages
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision.actions import (
    ClearReclaimRequest,
    Event,
    Severity,
)
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.observation import CapiMachineView, NodeView
from fivespot.core.decision.records import reclaim_record


def stale_request(
    context: ReconcileContext, capi: CapiMachineView
) -> tuple[Reclaim | None, tuple[Event, ...]]:
    """Record a stale request in status before it is removed from the Node."""
    record = reclaim_record(context)
    request, uid = context.stale, capi.metadata.uid
    if request is None or (record is not None and record.stale_cleared_for == uid):
        return record, ()
    text = messages.stale_request_removed(request.reason)
    event = Event(severity=Severity.NORMAL, reason=reasons.RECLAIM_REQUEST_STALE, message=text)
    return reclaims.clear_stale(record, request, uid), (event,)


def clear_stale(
    context: ReconcileContext, node: NodeView, capi: CapiMachineView, request: reclaims.Request
) -> tuple[ClearReclaimRequest, ...]:
    """Remove a stale request from the Node once status records it, because any later request counts."""
    record = context.status.reclaim
    if record is None or record.stale_cleared_for != capi.metadata.uid:
        return ()
    target = ReclaimedNode(name=node.name, uid=node.uid)
    return (ClearReclaimRequest(node=target, requested_at=request.requested_at),)
