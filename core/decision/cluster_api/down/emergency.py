"""An urgent removal: a reclaim or the kill switch deletes the pods by force, and then the Machine.

All steps on the Node are best effort: if one fails, the Machine is deleted nevertheless.
"""

from functools import partial

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import ObjectReference
from fivespot.core.api.machine_status import Shutdown
from fivespot.core.decision.actions import Delete, DeleteNode, Group, Role
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.down.common import (
    annotate,
    annotate_to_skip_drain,
    delete_machine,
    wait_until_gone,
    wait_until_readable,
)
from fivespot.core.decision.cluster_api.down.pods_first import end_pods_first
from fivespot.core.decision.cluster_api.machine_annotations import REMOVAL_ANNOTATIONS
from fivespot.core.decision.knowledge import Absent, Present, Unknown, value_of
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.node.kubelet_wait import StopState, StopStep, is_cluster_out_of_reach
from fivespot.core.decision.node.leaving import URGENT_REASON_PLACEHOLDER, leaving
from fivespot.core.decision.node.stop_work import stop_work
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plan import Plan, best_effort, groups_of, required
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.reclaim.messages import reclaim_in_progress
from fivespot.core.names import CAPI_GROUP, CAPI_MACHINE_KIND


def plan_urgent_removal(context: CapiContext, shutdown: Shutdown) -> Plan:
    """Return the plan for the next step of an urgent removal: a reclaim or the kill switch.

    The cause is already stored, in status or as the kill switch in the spec.
    """
    if isinstance(context.capi, Absent):
        return wait_until_gone(context, shutdown)
    is_reclaim = reclaims.in_progress(context.status.reclaim) and not context.machine.intent.kill_switch
    record = context.status.reclaim if is_reclaim else None
    node = value_of(context.node)
    stop = stop_work(context, node) if node is not None else None
    return end_pods_first(
        context,
        shutdown,
        URGENT_REASON_PLACEHOLDER,
        reclaim_in_progress(record.reason) if record is not None else context.target.why,
        stop=stop,
        then=partial(_end_reclaim if is_reclaim else _end_kill_switch, context, stop),
        record=record,
    )


def _end_reclaim(context: CapiContext, stop: Group | None, step: StopStep) -> Plan:
    node = value_of(context.node)
    if node is None or step.state is StopState.OUT_OF_REACH:
        stop = stop if _has_pods_to_delete(context) else None
        return _delete_at_once(context, step.shutdown, messages.NODE_OUT_OF_REACH, stop_pods=stop)
    why = messages.NO_PODS_TO_STOP if step.state is StopState.NOTHING_TO_STOP else messages.OWNER_WANTS_HOST
    if step.empty and not node.volumes_attached:
        return _delete_at_once(context, step.shutdown, why, empty_node=node)
    return _delete_at_once(context, step.shutdown, why, stop_pods=stop)


def _end_kill_switch(context: CapiContext, stop: Group | None, step: StopStep) -> Plan:
    # An empty Node needs no cordon if Cluster API stops its host soon. During a pause, Cluster API does
    # nothing. Without our annotations, it drains the Node, and waits for the pods' volumes.
    capi = value_of(context.capi)
    is_drained_by_cluster_api = capi and capi.metadata.deleting and annotate(capi, *REMOVAL_ANNOTATIONS)
    needs_stop = context.paused_by or is_drained_by_cluster_api or _has_pods_to_delete(context)
    return _delete_at_once(context, step.shutdown, context.target.why, stop_pods=stop if needs_stop else None)


def _has_pods_to_delete(context: CapiContext) -> bool:
    has_pods = any(has_to_go(pod) and not pod.deleting for pod in context.pods)
    # If the child cluster does not answer, the removal leaves the pods to `Reconciler.stop_work`.
    return has_pods and not is_cluster_out_of_reach(context.obs)


def _delete_at_once(
    context: CapiContext,
    shutdown: Shutdown,
    why: str,
    stop_pods: Group | None = None,
    empty_node: NodeView | None = None,
) -> Plan:
    """Delete the Machine without a drain. Then delete `empty_node`, or else perform `stop_pods`."""
    after = best_effort(DeleteNode(node=empty_node.name, uid=empty_node.uid)) if empty_node else stop_pods
    if context.running_capi_machine is not None:
        return delete_machine(
            context, shutdown, context.running_capi_machine, why, URGENT_REASON_PLACEHOLDER, after
        )
    if isinstance(context.capi, Present):
        # The Machine is being deleted already.
        plan = wait_until_gone(context, shutdown)
        return attrs.evolve(
            plan, groups=groups_of(annotate_to_skip_drain(context, context.capi.value), after, *plan.groups)
        )
    # The Machine cannot be read.
    recorded = context.status.machine_ref
    if recorded is None or not recorded.uid:
        plan = wait_until_readable(
            context, shutdown, context.first_unreadable_part or Unknown(reasons.MACHINE_MISSING)
        )
        return attrs.evolve(plan, groups=groups_of(*plan.groups, stop_pods))
    return _delete_unreadable_machine(context, shutdown, recorded.uid, why, after)


def _delete_unreadable_machine(
    context: CapiContext, shutdown: Shutdown, uid: str, why: str, after: Group | None
) -> Plan:
    # Do not use the name and kind in status: a user who may write status could make us delete any object.
    name = context.machine.metadata.name
    version = f"{CAPI_GROUP}/{context.obs.capi_version}"
    target = ObjectReference(api_version=version, kind=CAPI_MACHINE_KIND, name=name, uid=uid)
    text = messages.deleting_machine(f"{name}, which could not be read", why)
    deletion = required(Delete(role=Role.MACHINE, target=target))
    return leaving(context, shutdown, URGENT_REASON_PLACEHOLDER, text, deletion, after)
