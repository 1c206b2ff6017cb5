"""An urgent removal. The kill switch deletes the Machine at once; a reclaim first deletes the pods on its host.

All steps on the Node are best effort: if one fails, the Machine is deleted nevertheless.
"""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import ObjectReference
from fivespot.core.api.scheduled_machine import Reclaim, Shutdown
from fivespot.core.decision import messages
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision.actions import Delete, DeleteNode, Group, Role
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.down.common import cordon, delete_machine, leaving, unreadable, until_gone
from fivespot.core.decision.drain import forced_deletion, has_to_go
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Absent, Present, Unknown, value_of
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.ownership import CAPI_MACHINE_KIND
from fivespot.core.decision.plan import Plan, best_effort, groups_of, required
from fivespot.core.instant import later
from fivespot.core.names import CAPI_GROUP


def urgent(context: ReconcileContext, shutdown: Shutdown) -> Plan:
    """Return the next step of an urgent removal. Its intent is stored, in status or as the kill switch in the spec."""
    capi = value_of(context.capi)
    if isinstance(context.capi, Absent) or (capi is not None and capi.metadata.deleting):
        return until_gone(context, shutdown)
    record = context.status.reclaim
    if record is not None and reclaims.in_progress(record) and not context.machine.intent.kill_switch:
        return _reclaim(context, shutdown, record)
    return _delete(context, shutdown, context.target.why)


def _delete(
    context: ReconcileContext, shutdown: Shutdown, why: str, *after: Group, empty_node: NodeView | None = None
) -> Plan:
    """Delete the Machine, and the Node too if it has no pods.

    If the Machine could not be read, use the ScheduledMachine's name and the uid in status.
    """
    node = best_effort(DeleteNode(node=empty_node.name, uid=empty_node.uid)) if empty_node else None
    if isinstance(context.capi, Present):
        return delete_machine(context, shutdown, context.capi.value, why, "", *after, node)
    recorded = context.status.machine_ref
    if recorded is None or not recorded.uid:
        unknown = context.capi if isinstance(context.capi, Unknown) else Unknown(reasons.MACHINE_MISSING)
        plan = unreadable(context, shutdown, unknown)
        return attrs.evolve(plan, groups=groups_of(*plan.groups, *after))
    # Do not use the name and kind in status: a user who may write status could make us delete any object.
    target = ObjectReference(
        api_version=f"{CAPI_GROUP}/{context.obs.capi_version}",
        kind=CAPI_MACHINE_KIND,
        name=context.machine.metadata.name,
        uid=recorded.uid,
    )
    text = messages.deleting_machine(f"{target.name}, which could not be read", why)
    gone = required(Delete(role=Role.MACHINE, target=target))
    return leaving(context, shutdown, "", text, gone, *after, node)


def _reclaim(context: ReconcileContext, shutdown: Shutdown, record: Reclaim) -> Plan:
    """Return the next step of a reclaim: delete the pods on the host, wait, then let Cluster API stop the host.

    Only a running kubelet ends containers, up to 3.2 s after their pods are deleted. So wait, unless there was no pod to end.
    An empty list of pods does not prove that: `shutdown.remainingPods` records whether there were any before.
    """
    node, pods, failure = value_of(context.node), context.obs.pods, context.obs.failure
    silent = failure is not None and failure.reason in CHILD_OUT_OF_REACH
    if node is None or silent or (isinstance(pods, Unknown) and pods.reason in CHILD_OUT_OF_REACH):
        return _delete(context, shutdown, messages.NODE_OUT_OF_REACH)
    listed = isinstance(pods, Present)
    leaving_pods = [pod for pod in pods.value if has_to_go(pod)] if isinstance(pods, Present) else []
    stopping = [pod for pod in leaving_pods if not pod.deleting]
    empty_node = node if listed and not leaving_pods else None
    had_pods = bool(stopping or shutdown.remaining_pods or record.pods_deleted_at)
    if listed and not had_pods:
        return _delete(context, shutdown, messages.NO_PODS_TO_STOP, empty_node=empty_node)
    if stopping and not shutdown.remaining_pods:
        shutdown = attrs.evolve(shutdown, remaining_pods=len(leaving_pods))
    if listed and not stopping and record.pods_deleted_at is None:
        record = attrs.evolve(record, pods_deleted_at=context.removal_time)
    freeing = best_effort(
        *cordon(context, node),
        *[forced_deletion(pod, node) for pod in stopping],
    )
    since = record.pods_deleted_at or record.observed_at or context.removal_time
    due = later(since, context.policy.pod_stop_wait)
    # Do not wait if the clock was set back: the owner needs the host.
    if not since <= context.removal_time < due:
        plan = _delete(context, shutdown, messages.OWNER_WANTS_HOST, freeing, empty_node=empty_node)
        return attrs.evolve(plan, reclaim=record)
    text = messages.leaving(messages.reclaim_in_progress(record.reason))
    return leaving(context, shutdown, "", text, freeing, wakes=(due,), reclaim=record)
