"""What a plan records in status about the Node and the reclaim."""

from fivespot.core.api.scheduled_machine import (
    LastNode,
    NodeReference,
    Reclaim,
)
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.next_window import follow_provider
from fivespot.core.decision.observation import (
    NodeView,
)


def node_reference(context: ReconcileContext, node: NodeView | None) -> NodeReference | None:
    """Return the new `status.nodeRef`. A Node with a stale reclaim request is not recorded yet: after that, all requests count."""
    stored = context.status.node_ref
    if node is None or context.stale is not None:
        return stored
    cluster = context.machine.intent.cluster_name
    if stored is not None and (stored.uid, stored.name, stored.cluster) == (node.uid, node.name, cluster):
        return stored
    return NodeReference(name=node.name, uid=node.uid, cluster=cluster)


def last_node(context: ReconcileContext, node: NodeView | None) -> LastNode | None:
    """Return the new `status.lastNode`: the given Node, else the stored one."""
    stored = context.status.last_node
    if node is None:
        return stored
    seen = (context.machine.intent.cluster_name, node.name, node.uid, node.system_uuid)
    if stored is not None and (stored.cluster, stored.name, stored.uid, stored.system_uuid) == seen:
        return stored
    return LastNode(cluster=seen[0], name=seen[1], uid=seen[2], system_uuid=seen[3])


def reclaim_record(context: ReconcileContext) -> Reclaim | None:
    """Return the new `status.reclaim`; only its history if the hold was released."""
    record = context.status.reclaim
    if record is None or not reclaims.held(record):
        return record
    if reclaims.is_released(context.machine, context.now):
        return reclaims.release(record)
    return follow_provider(context, record)
