"""What a plan records in status about the Node and the reclaim."""

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import LastNode, NodeReference, Reclaim
from fivespot.core.decision.actions import Event
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.owner.ends import follow_host, is_hold_over
from fivespot.core.decision.owner.next_window import follow_provider
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.reclaim.messages import reclaim_in_progress, reclaimed_again
from fivespot.core.protocol.request import Request


def node_reference(context: ReconcileContext, node: NodeView | None) -> NodeReference | None:
    """Return the new `status.nodeRef`: a reference to `node`.

    The stored one stays if there is no Node, or if the Node has a stale reclaim request to clear first.
    """
    stored = context.status.node_ref
    if node is None or not context.may_record_node:
        return stored
    cluster = context.machine.intent.cluster_name
    if stored is not None and (stored.uid, stored.name, stored.cluster) == (node.uid, node.name, cluster):
        return stored
    return NodeReference(name=node.name, uid=node.uid, cluster=cluster)


def last_node(context: ReconcileContext, node: NodeView | None) -> LastNode | None:
    """Return the new `status.lastNode`: the given Node, else the stored one.

    That field outlasts the loan, so that the controller recognises a Node that is left behind. It
    permits the drain of a plain Node without consent, so such a Node never replaces the stored one.
    """
    stored = context.status.last_node
    if node is None or context.facts.lost_consent:
        return stored
    cluster = context.machine.intent.cluster_name
    seen = (cluster, node.name, node.uid, node.system_uuid)
    if stored is not None and (stored.cluster, stored.name, stored.uid, stored.system_uuid) == seen:
        return stored
    return LastNode(cluster=cluster, name=node.name, uid=node.uid, system_uuid=node.system_uuid)


def reclaim_record(context: ReconcileContext) -> Reclaim | None:
    """Return the new `status.reclaim`. A stored hold is updated, or released if it is over."""
    record = context.status.reclaim
    if record is None or not reclaims.held(record):
        return record
    if is_hold_over(context.machine, context.now):
        return reclaims.release(record)
    with_next_window = follow_provider(context, record)
    return follow_host(context.machine, context.facts.owner_need.host, with_next_window, context.now)


def new_reclaim(context: ReconcileContext, request: Request, node: NodeView) -> Reclaim:
    """Return `status.reclaim` for a request that starts a reclaim now."""
    request_stored_at = reclaims.received_at(context.machine, node, context.now)
    return reclaims.begin_reclaim(request, context.status.reclaim, node, context.now, request_stored_at)


def reclaim_events(context: ReconcileContext, record: Reclaim) -> tuple[Event, ...]:
    """Return the Event for a reclaim that begins, and a second one if the host is reclaimed too often."""
    window = context.policy.rapid_reclaim_window
    text = reclaim_in_progress(record.reason, names_cause=context.obs.keeps_record is not False)
    begun = Event(reasons.EMERGENCY_RECLAIM, text)
    if not reclaims.is_rapid(record, window):
        return (begun,)
    text = reclaimed_again(int(window.total_seconds() // 60))
    return (begun, Event(reasons.RAPID_RE_RECLAIM, text))
