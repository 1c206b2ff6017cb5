"""Remove a Node whose Machine is gone: its host was stopped, came back, or registered too late.

Until then, no Machine is created in its cluster: Cluster API would assign the stale Node to a new Machine
with the same provider id, and never correct that.
"""

from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_spec import DrainTimeout
from fivespot.core.api.machine_status import LastNode, NodeReference
from fivespot.core.decision.actions import Cordon, DeleteNode, Event, Group, Part, Role
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.knowledge import Absent, Unknown, gone, value_of
from fivespot.core.decision.lending import is_lent, owner_waits
from fivespot.core.decision.node.cordon import cordoned_by_us
from fivespot.core.decision.node.deadlines import drain_deadline, has_timed_out
from fivespot.core.decision.node.drain import (
    Drain,
    always_replacing_controllers,
    controller_of,
    drain_of,
    has_to_go,
)
from fivespot.core.decision.node.drain_step import (
    VOLUME_POLL_INTERVAL,
    evictions,
    overdue_deletions,
    timeout_deletions,
    with_volumes,
)
from fivespot.core.decision.node.stop_work import pod_deletions
from fivespot.core.decision.observation import NodeView, PodView, machine_named_by, names_of
from fivespot.core.decision.plan import ConditionState, best_effort, groups_of
from fivespot.core.decision.status_fields import last_node
from fivespot.core.times.instant import add_clamped


@attrs.define(kw_only=True)
class Settlement:
    """What to do about the machine's last Node; no groups and no message if it is not orphaned.

    Attributes:
        doubt_text: a message about a Node that may be orphaned, without proof.
        in_other_cluster: whether the Node is in another cluster than the spec names. Then a new Machine need
            not wait for it.
        unknown: why the Node could not be looked up.
        draining: whether its drain has begun. The time of the condition NodeRemoved says since when.
        requeue_times: when the drain times out.
    """

    last_node: LastNode | None
    node_ref: NodeReference | None = None
    groups: tuple[Group, ...] = ()
    events: tuple[Event, ...] = ()
    message: str = ""
    doubt_text: str = ""
    in_other_cluster: bool = False
    unknown: Unknown | None = None
    parts_to_read: tuple[Part, ...] = ()
    draining: bool = False
    requeue_times: tuple[datetime, ...] = ()

    @property
    def condition(self) -> ConditionState | None:
        """The condition NodeRemoved: Unknown during the drain, False if the Node is not provably ours."""
        if self.draining:
            return ConditionState("Unknown", reasons.NODE_RETURNED, self.message)
        return ConditionState("False", reasons.NODE_RETURNED, self.doubt_text) if self.doubt_text else None

    @property
    def is_removal_pending(self) -> bool:
        """Whether an orphaned Node still has to be removed. Only then is `message` set."""
        return bool(self.message)

    @property
    def remedy_if_stalled(self) -> str:
        """The advice for a user if the Node is not removed in time; empty if no removal is pending."""
        return messages.delete_node(self.last_node.name) if self.is_removal_pending and self.last_node else ""


def settle_orphaned_node(context: CapiContext) -> Settlement:
    """Look for an orphaned Node of this machine, and return the next step of its removal.

    The result also has the new `status.lastNode`, which records the Node of the last loan, and the new
    `status.nodeRef`, which names an orphaned Node once the controller has cordoned it.
    """
    node = value_of(context.obs.last_node)
    orphan = node if node is not None and is_left_behind(context, node) else None
    last = context.status.last_node
    if orphan is not None and (last is None or last.name != orphan.name):
        last = last_node(context, orphan)  # status does not name this orphaned Node yet
    if last is None:
        return Settlement(last_node=None)
    in_other_cluster = last.cluster != context.machine.intent.cluster_name
    if isinstance(context.obs.cluster, Absent) and not in_other_cluster:
        return _forget_node_of_absent_cluster(context, last)
    if isinstance(context.obs.last_node, Unknown) and last.system_uuid:
        # `last` identifies a host by its UUID, but the Node cannot be read. Report why, and change nothing.
        return Settlement(
            last_node=last,
            node_ref=_recorded_orphan(context),
            in_other_cluster=in_other_cluster,
            unknown=context.obs.last_node,
        )
    if node is None:
        return Settlement(last_node=last)
    if orphan is None:
        return Settlement(last_node=last, doubt_text=_unproven_node_message(context, last, node))
    if not context.obs.last_node_confirmed:
        return _confirm_orphan(context)
    return attrs.evolve(_next_step(context, last, orphan), in_other_cluster=in_other_cluster)


def _forget_node_of_absent_cluster(context: CapiContext, last: LastNode) -> Settlement:
    if gone(context.obs.cluster):
        return Settlement(last_node=None)
    return Settlement(last_node=last, parts_to_read=(Part.CLUSTER,))


def _confirm_orphan(context: CapiContext) -> Settlement:
    """Read live first: a user may have just created a Machine for this Node, or the Node may be gone."""
    return Settlement(
        last_node=context.status.last_node,
        node_ref=_recorded_orphan(context),
        parts_to_read=(Part.MACHINE, Part.LAST_NODE),
    )


def _recorded_orphan(context: CapiContext) -> NodeReference | None:
    """Return `status.nodeRef` if it records a Node that came back without a Machine; else None.

    While the host is lent or being removed, `nodeRef` names the Machine's own Node instead.
    """
    status = context.status
    return status.node_ref if not is_lent(status) and status.shutdown is None else None


def is_left_behind(context: CapiContext, node: NodeView) -> bool:
    """Whether the Node is orphaned: it belongs to this machine, and no CAPI Machine claims it.

    The proof is on the Node: it names this machine, or has the provider id of its last Machine.
    """
    has_foreign_machine = Role.MACHINE in context.foreign_roles  # it has our Machine's name, but is not ours
    if context.obs.last_node_claimed or has_foreign_machine:
        return False
    if named := machine_named_by(node):
        return named in names_of(context.machine.metadata)
    return bool(node.provider_id) and node.provider_id == context.obs.former_provider_id


def _unproven_node_message(context: CapiContext, last: LastNode, node: NodeView) -> str:
    """Ask the user to check a Node that is on the host of `last`: that is no proof, so it is not deleted."""
    same_host = node.name == last.name and last.system_uuid and node.system_uuid == last.system_uuid
    if not same_host or context.obs.last_node_claimed or machine_named_by(node):
        return ""
    return messages.unproven_node(node.name)


def _next_step(context: CapiContext, last: LastNode, node: NodeView) -> Settlement:
    """Wait during a pause, delete the Node, or drain it first. A Node with a new uid has registered anew."""
    if context.paused_by is not None:
        text = messages.orphaned_node_paused(node.name, context.paused_by)
        return Settlement(last_node=last, node_ref=_recorded_orphan(context), message=text)
    is_same_node_as_last = node.uid == last.uid
    is_drain_over = node.unschedulable and (node.deleting or has_timed_out(context, context.status.shutdown))
    # After its drain, delete the Node even if it is Ready. A Node stays Ready for 50 seconds after its
    # kubelet has stopped, and a finalizer may keep a deleted Node for that long.
    if is_same_node_as_last and (not node.ready or is_drain_over):
        return Settlement(
            last_node=last,
            groups=(best_effort(DeleteNode(node=node.name, uid=node.uid)),),
            message=messages.deleting_orphaned_node(node.name),
        )
    return _cordon_record_and_drain(context, last, node)


def _cordon_record_and_drain(context: CapiContext, last: LastNode, node: NodeView) -> Settlement:
    """Return the next step for an orphaned Node that came back: cordon it, record it, then drain it.

    Status records the Node before any pod is evicted. If our cordon's mark is gone from a recorded Node, a
    user has taken it over, and it is left alone.
    """
    has_our_cordon = cordoned_by_us(context, node)
    recorded = _recorded_orphan(context)
    is_recorded = recorded is not None and recorded.uid == node.uid
    if is_recorded and not has_our_cordon:
        return Settlement(last_node=last, node_ref=recorded)
    message = messages.returned_node(node.name)
    if not has_our_cordon:
        cordon = Cordon(node=node.name, resource_version=node.resource_version, mark=context.machine_key)
        return Settlement(last_node=last, groups=(best_effort(cordon),), message=message)
    node_ref = NodeReference(name=node.name, uid=node.uid, cluster=last.cluster)
    deadline = _drain_deadline(context)
    requeue_times = (deadline,) if deadline is not None else ()
    step = Settlement(
        last_node=last, node_ref=node_ref, draining=True, requeue_times=requeue_times, message=message
    )
    if not is_recorded:
        return attrs.evolve(step, events=(Event(reasons.NODE_RETURNED, message),))
    return _drain(context, step, node, deadline)


def _drain_deadline(context: CapiContext) -> datetime | None:
    """Return when the drain of an orphaned Node times out, by the spec's usual time-outs; None for never."""
    intent = context.machine.intent
    stored = condition(context.status.conditions, reasons.NODE_REMOVED)
    if intent.on_drain_timeout is DrainTimeout.HOLD:
        return None
    # The condition NodeRemoved became Unknown when the drain began.
    began_at = stored.last_transition_time if stored is not None and stored.status == "Unknown" else None
    return drain_deadline(intent, began_at, context.now)


def _drain(context: CapiContext, step: Settlement, node: NodeView, deadline: datetime | None) -> Settlement:
    pods = value_of(context.obs.pods)
    now = context.now
    drain = drain_of(
        node, pods or (), context.obs.blocked, deadline=deadline, now=now, returning=context.obs.returning
    )
    if deadline is not None and now >= deadline:
        return _delete_after_unmounts(context, step, node, drain, deadline)
    if pods is None:
        return step  # the pods are not known yet
    owner_is_waiting = _is_wanted_back(context, node)
    if _has_pods_to_await(context, drain, pods, owner_is_waiting=owner_is_waiting):
        actions = pod_deletions(context, node) if owner_is_waiting else evictions(context, drain, node)
        return attrs.evolve(step, groups=groups_of(best_effort(*actions)))
    # Any pods that remain would only come back, so treat the drain as complete.
    completed_drain = attrs.evolve(drain, remaining_pods=())
    return _delete_after_unmounts(context, step, node, completed_drain, deadline)


def _has_pods_to_await(
    context: CapiContext, drain: Drain, pods: tuple[PodView, ...], *, owner_is_waiting: bool
) -> bool:
    awaited_pods = list(drain.remaining_pods)
    if owner_is_waiting:
        # The owner needs the whole host, so also wait for the pods that a normal drain would skip.
        awaited_pods += [pod for pod in pods if has_to_go(pod) and not pod.deleting]
    # Do not wait for pods whose controller always replaces them on this Node: the drain would never end.
    replacing_controllers = always_replacing_controllers(context.obs.returning)
    return any(controller_of(pod) not in replacing_controllers for pod in awaited_pods)


def _delete_after_unmounts(
    context: CapiContext, step: Settlement, node: NodeView, drain: Drain, deadline: datetime | None
) -> Settlement:
    """Delete the remaining pods, and delete the Node once its volumes are detached, or that wait is over.

    The Node has to stay until then, because the kubelet reports its unmounts on the Node.
    """
    drain_with_volumes = with_volumes(context, drain, node)
    if drain_with_volumes is None:
        return attrs.evolve(step, parts_to_read=(Part.VOLUMES,))
    if drain_with_volumes.volumes and (
        deadline is None or context.now < add_clamped(deadline, context.policy.unmount_wait)
    ):
        return attrs.evolve(
            step,
            groups=groups_of(best_effort(*overdue_deletions(drain_with_volumes, node))),
            requeue_times=(*step.requeue_times, add_clamped(context.now, VOLUME_POLL_INTERVAL)),
            message=f"{step.message}; {messages.UNMOUNTING}",
        )
    delete_node = best_effort(DeleteNode(node=node.name, uid=node.uid))
    delete_all_pods = best_effort(*timeout_deletions(drain_with_volumes, node))
    return attrs.evolve(step, groups=groups_of(delete_all_pods, delete_node))


def orphan_awaited_by_owner(context: CapiContext) -> NodeView | None:
    """Return the machine's orphaned Node if the owner waits for its host; else None.

    The caller may change this Node only if `context.machine_is_proven_gone`.
    """
    node = value_of(context.obs.last_node) if isinstance(context.capi, Absent) else None
    if node is None or not is_left_behind(context, node):
        return None
    return node if _is_wanted_back(context, node) else None


def _is_wanted_back(context: CapiContext, node: NodeView) -> bool:
    recorded = _recorded_orphan(context)
    is_taken_over = recorded is not None and recorded.uid == node.uid and not cordoned_by_us(context, node)
    return not is_taken_over and owner_waits(context.machine, node)
