"""An urgent removal. The kill switch deletes the Machine at once; a reclaim first deletes the pods on its host.

All steps on the Node are best effort: if one fails, the Machine is deleted nevertheless.
"""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import ObjectReference
from fivespot.core.api.scheduled_machine import Reclaim, Shutdown
from fivespot.core.decision import messages
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision.actions import Delete, DeleteNode, Group, Part, Role
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.down.common import (
    delete_machine,
    leaving,
    unreadable,
    until_gone,
    without_drain,
)
from fivespot.core.decision.down.stop_work import stop_work
from fivespot.core.decision.drain import has_to_go, unstoppable_pods
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Absent, Present, Unknown, value_of
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.ownership import CAPI_MACHINE_KIND
from fivespot.core.decision.plan import Plan, ask, best_effort, groups_of, required
from fivespot.core.instant import later
from fivespot.core.names import CAPI_GROUP


def urgent(context: ReconcileContext, shutdown: Shutdown) -> Plan:
    """Return the next step of an urgent removal. Its intent is stored, in status or as the kill switch in the spec."""
    if isinstance(context.capi, Absent):
        return until_gone(context, shutdown)
    record, capi, node = context.status.reclaim, value_of(context.capi), value_of(context.node)
    if record is not None and reclaims.in_progress(record) and not context.machine.intent.kill_switch:
        return _reclaim(context, shutdown, record)
    # Cluster API does nothing during a pause, and drains a Machine that was deleted without our annotations.
    drains = capi is not None and capi.metadata.deleting and without_drain(capi) is not None
    stopping = [stop_work(context, node)] if node is not None and (context.paused_by or drains) else []
    return _delete(context, shutdown, context.target.why, *stopping)


def _delete(
    context: ReconcileContext, shutdown: Shutdown, why: str, *after: Group, empty_node: NodeView | None = None
) -> Plan:
    """Delete the Machine, and the Node too if it has no pods.

    If the Machine could not be read, use the ScheduledMachine's name and the uid in status.
    """
    node = best_effort(DeleteNode(node=empty_node.name, uid=empty_node.uid)) if empty_node else None
    if isinstance(context.capi, Present) and context.capi.value.metadata.deleting:
        plan = until_gone(context, shutdown)
        return attrs.evolve(
            plan, groups=groups_of(without_drain(context.capi.value), *after, node, *plan.groups)
        )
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
    Only a live list proves that no pod is left.
    """
    node, pods, failure = value_of(context.node), context.obs.pods, context.obs.failure
    silent = failure is not None and failure.reason in CHILD_OUT_OF_REACH
    if node is None or silent or (isinstance(pods, Unknown) and pods.reason in CHILD_OUT_OF_REACH):
        return _delete(context, shutdown, messages.NODE_OUT_OF_REACH)
    listed, seen = isinstance(pods, Present), value_of(pods)
    leaving_pods = [pod for pod in seen or () if has_to_go(pod)]
    stopped = listed and all(pod.deleting for pod in leaving_pods)
    if stopped and record.pods_deleted_at is None:
        if context.obs.pods_cached:
            return ask(Part.PODS)
        deleted_at = context.removal_time if shutdown.remaining_pods else context.obs.pods_stopped_at
        record = attrs.evolve(
            record, pods_deleted_at=deleted_at, running_pods=unstoppable_pods(seen or ()) or None
        )
    elif not stopped and leaving_pods and not shutdown.remaining_pods:
        shutdown = attrs.evolve(shutdown, remaining_pods=len(leaving_pods))
    had_none = stopped and record.pods_deleted_at is None
    since = record.pods_deleted_at or record.observed_at or context.removal_time
    due = later(since, context.policy.pod_stop_wait)
    # Do not wait if the clock was set back: the owner needs the host.
    if not had_none and since <= context.removal_time < due:
        text = messages.leaving(messages.reclaim_in_progress(record.reason))
        return leaving(context, shutdown, "", text, stop_work(context, node), wakes=(due,), reclaim=record)
    empty = listed and not leaving_pods
    if empty and context.obs.pods_cached:
        return ask(Part.PODS)
    why = messages.NO_PODS_TO_STOP if had_none else messages.OWNER_WANTS_HOST
    stopping = [] if empty else [stop_work(context, node)]
    return attrs.evolve(
        _delete(context, shutdown, why, *stopping, empty_node=node if empty else None), reclaim=record
    )
