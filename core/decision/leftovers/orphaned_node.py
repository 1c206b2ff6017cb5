"""Remove a Node whose Machine is gone: its host was stopped, came back, or registered too late.

Until then, no Machine is created in its cluster: Cluster API would assign the stale Node to a new Machine with the same provider id, and
never correct that.

A Node is changed only if it names this machine, or has the provider id of its last Machine. Status alone proves nothing: a user who may
write it could have any Node deleted.
"""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import LastNode, NodeReference
from fivespot.core.decision import messages
from fivespot.core.decision.actions import (
    Cordon,
    DeleteNode,
    Event,
    Group,
    Part,
    Role,
    Severity,
)
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.drain import (
    NEVER_GONE,
    drain_of,
    forced_deletions,
    has_to_go,
    owner_of,
)
from fivespot.core.decision.knowledge import Absent, Unknown, gone, value_of
from fivespot.core.decision.needs import owner_waits
from fivespot.core.decision.nodes import cordoned_by_us
from fivespot.core.decision.observation import NodeView, machine_named_by, names_of
from fivespot.core.decision.plan import best_effort, groups_of
from fivespot.core.decision.records import last_node


@attrs.frozen(kw_only=True)
class Settlement:
    """What to do about the machine's last Node; no groups and no message if it is not orphaned.

    Attributes:
        doubt: a message about a Node that may be orphaned, without proof.
        elsewhere: whether the Node is in another cluster than the machine joins now. Then it does not delay a new Machine.
        unknown: why the Node could not be looked up.
    """

    last_node: LastNode | None
    node_ref: NodeReference | None = None
    groups: tuple[Group, ...] = ()
    events: tuple[Event, ...] = ()
    message: str = ""
    doubt: str = ""
    elsewhere: bool = False
    unknown: Unknown | None = None
    confirm: tuple[Part, ...] = ()

    @property
    def pending(self) -> bool:
        """Whether an orphaned Node still exists."""
        return bool(self.message)

    @property
    def if_stalled(self) -> str:
        """What a user can do if the Node does not go; empty if nothing waits for it."""
        return messages.delete_node(self.last_node.name) if self.pending and self.last_node else ""


def settle(context: ReconcileContext) -> Settlement:
    """Look for an orphaned Node of this machine, and return the next step of its removal.

    Without a Machine, `status.nodeRef` records that such a Node came back, and was cordoned and reported. If our mark is gone from it
    afterwards, a user has taken the Node over.
    """
    node = value_of(context.obs.last_node)
    last, ours = context.status.last_node, node is not None and is_ours(context, node)
    if ours and node is not None and (last is None or last.name != node.name):
        last = last_node(context, node)
    if last is None:
        return Settlement(last_node=None)
    elsewhere = last.cluster != context.machine.intent.cluster_name
    if isinstance(context.obs.cluster, Absent) and not elsewhere:
        # The Node is gone with its cluster, if a live read confirms that.
        confirmed = gone(context.obs.cluster)
        return Settlement(last_node=None if confirmed else last, confirm=() if confirmed else (Part.CLUSTER,))
    if isinstance(context.obs.last_node, Unknown) and last.system_uuid:
        return Settlement(
            last_node=last,
            node_ref=_recorded_node(context),
            elsewhere=elsewhere,
            unknown=context.obs.last_node,
        )
    if node is None:
        return Settlement(last_node=last)
    if not ours:
        return Settlement(last_node=last, doubt=_doubt(context, last, node))
    if not context.obs.last_node_confirmed:
        # Caches lag: a user may have just created its Machine, or the Node may be gone.
        return Settlement(
            last_node=context.status.last_node,
            node_ref=_recorded_node(context),
            confirm=(Part.MACHINE, Part.LAST_NODE),
        )
    return attrs.evolve(_next_step(context, last, node), elsewhere=elsewhere)


def _recorded_node(context: ReconcileContext) -> NodeReference | None:
    """Return the recorded Node that came back. Until a removal ends, nodeRef is the Machine's own Node."""
    status = context.status
    return status.node_ref if status.machine_ref is None and status.shutdown is None else None


def is_ours(context: ReconcileContext, node: NodeView) -> bool:
    """Whether the Node proves that it is this machine's, and no Machine has it."""
    if context.obs.last_node_claimed or Role.MACHINE in context.foreign:
        return False
    if named := machine_named_by(node):
        return named in names_of(context.machine.metadata)
    return bool(node.provider_id) and node.provider_id == context.obs.former_provider_id


def _doubt(context: ReconcileContext, last: LastNode, node: NodeView) -> str:
    """Return a message if the Node may be orphaned: it is on the host that status records, and names no machine."""
    same_host = node.name == last.name and last.system_uuid and node.system_uuid == last.system_uuid
    if not same_host or context.obs.last_node_claimed or machine_named_by(node):
        return ""
    return messages.unproven_node(node.name)


def _next_step(context: ReconcileContext, last: LastNode, node: NodeView) -> Settlement:
    if context.paused_by is not None:
        text = messages.orphaned_node_paused(node.name, context.paused_by)
        return Settlement(last_node=last, node_ref=_recorded_node(context), message=text)
    # A Node stays Ready for 50 seconds after its kubelet has stopped, and a finalizer may keep it for as long.
    if node.uid == last.uid and (not node.ready or (node.deleting and node.unschedulable)):
        return Settlement(
            last_node=last,
            groups=(best_effort(DeleteNode(node=node.name, uid=node.uid)),),
            message=messages.deleting_orphaned_node(node.name),
        )
    return _returned(context, last, node)


def _returned(context: ReconcileContext, last: LastNode, node: NodeView) -> Settlement:
    mark = cordoned_by_us(node, context.mark)
    ref = _recorded_node(context)
    known = ref is not None and ref.uid == node.uid
    if known and not mark:
        return Settlement(last_node=last, node_ref=ref)
    message = messages.returned_node(node.name)
    if not mark:
        cordon = Cordon(node=node.name, resource_version=node.resource_version, mark=context.mark)
        return Settlement(last_node=last, groups=(best_effort(cordon),), message=message)
    here = NodeReference(name=node.name, uid=node.uid, cluster=last.cluster)
    # Evict its pods only after status records the Node.
    return Settlement(
        last_node=last,
        node_ref=here,
        groups=_drain(context, node) if known else (),
        events=() if known else (_event(node),),
        message=message,
    )


def _drain(context: ReconcileContext, node: NodeView) -> tuple[Group, ...]:
    pods = value_of(context.obs.pods)
    if pods is None:
        return ()
    returning = context.obs.returning
    drain = drain_of(node, pods, context.obs.blocked, deadline=None, now=context.now, returning=returning)
    never_gone = {entry.owner for entry in returning if entry.times >= NEVER_GONE}
    urgent = is_wanted_back(context, node)
    running = [pod for pod in pods if urgent and has_to_go(pod) and not pod.deleting]
    if all(owner_of(pod) in never_gone for pod in (*drain.remaining, *running)):
        return (best_effort(DeleteNode(node=node.name, uid=node.uid)),)
    return groups_of(
        best_effort(*(forced_deletions(node, pods, returning, context.now) if urgent else drain.evictions))
    )


def is_wanted_back(context: ReconcileContext, node: NodeView) -> bool:
    """Whether the owner waits for the host of an orphaned Node, which no user has taken over."""
    known = _recorded_node(context)
    if known is not None and known.uid == node.uid and not cordoned_by_us(node, context.mark):
        return False
    return owner_waits(context.machine, node)


def _event(node: NodeView) -> Event:
    text = messages.returned_node(node.name)
    return Event(severity=Severity.WARNING, reason=reasons.NODE_RETURNED, message=text)
