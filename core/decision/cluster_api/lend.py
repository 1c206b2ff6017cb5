"""Lend a host as a Machine of Cluster API: the plan, and the Node on which work has to stop."""

import attrs

from fivespot.core.decision.actions import Action, Cordon, Decision, DeleteNode, Part, actions_in
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.down.common import with_unmounts_limited
from fivespot.core.decision.cluster_api.down.finalize import is_orphaning_machine
from fivespot.core.decision.cluster_api.down.removal import plan_down, plan_replacement
from fivespot.core.decision.cluster_api.host_users import without_host_reset
from fivespot.core.decision.cluster_api.leftovers import orphaned_node
from fivespot.core.decision.cluster_api.leftovers.stray_nodes import with_stray_nodes_cordoned
from fivespot.core.decision.cluster_api.pool_reservation import with_reservation_reported
from fivespot.core.decision.cluster_api.safe_reset import with_safe_reset
from fivespot.core.decision.cluster_api.unread_reset import without_blind_reset
from fivespot.core.decision.cluster_api.up.provisioning import plan_up
from fivespot.core.decision.knowledge import Absent, Present, value_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.labels import withdraw_hours
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plan import Plan, best_effort, read_live_first
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.status_fields import new_reclaim, reclaim_events


def plan_for(context: CapiContext) -> Plan | Decision:
    """Return the plan for a machine that is lent through Cluster API.

    Return a finished Decision instead if a reclaim has to be stored before anything else happens.
    """
    if (decision := _store_reclaim_of_orphaned_node(context)) is not None:
        return decision
    plan = plan_up(context) if context.target.up else plan_down(context)
    if plan.replace:
        plan = plan_replacement(context, plan)
    if is_orphaning_machine(context):
        return plan
    plan = with_unmounts_limited(context, plan)
    plan = with_stray_nodes_cordoned(context, plan)
    plan = _with_hours_labels_removed(context, plan)
    plan = with_reservation_reported(context, plan)
    plan = without_blind_reset(context, plan)
    if plan.parts_to_read:
        return plan
    return with_safe_reset(context, without_host_reset(context, plan))


def _with_hours_labels_removed(context: CapiContext, plan: Plan) -> Plan:
    """Extend a plan, so that it removes `hours-left` and `stays-*` from an uncordoned Node that will leave.

    These labels promise pods a time on the Node. The promise no longer holds if the Node's Machine is gone,
    or if a pause delays the Machine's deletion.
    """
    if isinstance(context.capi, Absent):
        return _with_hours_labels_removed_from_orphan(context, plan)
    is_machine_deleting_or_unreadable = context.running_capi_machine is None
    if context.paused_by is None or not is_machine_deleting_or_unreadable:
        return plan
    node = context.joined_node
    if node is None or not (label_removal := _hours_label_removal(node, plan)):
        return plan
    return attrs.evolve(plan, groups=(*plan.groups, best_effort(*label_removal)))


def _with_hours_labels_removed_from_orphan(context: CapiContext, plan: Plan) -> Plan:
    node = value_of(context.obs.last_node)
    if node is None or not (label_removal := _hours_label_removal(node, plan)):
        return plan
    if not orphaned_node.is_left_behind(context, node):
        return plan
    if not context.machine_is_proven_gone:
        return read_live_first(Part.MACHINE)
    return attrs.evolve(plan, groups=(*plan.groups, best_effort(*label_removal)))


def _hours_label_removal(node: NodeView, plan: Plan) -> tuple[Action, ...]:
    if node.unschedulable or plan.parts_to_read:
        return ()
    label_removal = withdraw_hours(node)
    if label_removal and any(isinstance(action, Cordon | DeleteNode) for action in actions_in(plan.groups)):
        return ()
    return label_removal


def _store_reclaim_of_orphaned_node(context: CapiContext) -> Decision | None:
    """Return the decision that stores a reclaim request first seen after the Machine is gone; else None.

    The request is on the orphaned Node, and would be lost when that Node is deleted. It is ignored if the
    host is neither wanted nor lent, as between two windows of its schedule.
    """
    node = orphaned_node.orphan_awaited_by_owner(context)
    status = context.status
    request = reclaims.request_on(node)
    if node is None or request is None or not reclaims.accepts_request(context.machine):
        return None
    is_wanted_or_lent = context.target.up or is_lent(status)
    if not is_wanted_or_lent or context.machine.metadata.deleting:
        return None
    if reclaims.may_be_handled(request, status.reclaim):
        # The request may be that of the last reclaim, and must not start a second one.
        return None
    if not context.machine_is_proven_gone:
        return Decision(status=status, confirm=(Part.MACHINE, Part.LAST_NODE))
    record = new_reclaim(context, request, node)
    return Decision(status=attrs.evolve(status, reclaim=record), events=reclaim_events(context, record))


def tends_node(context: CapiContext) -> bool:
    """Whether the Node needs upkeep: our Machine exists, is not being deleted, and is not being orphaned.

    The Node of a deleted Machine is deleted with it.
    """
    return context.running_capi_machine is not None and not is_orphaning_machine(context)


def node_to_stop(context: CapiContext) -> NodeView | None:
    """Return the Node whose pods must be stopped at once; None if there is none, or if it may be a user's."""
    if context.joined_node is None:
        return orphaned_node.orphan_awaited_by_owner(context) if context.machine_is_proven_gone else None
    # If neither our Machine nor status shows a loan, a user may have taken over the Node that status names.
    is_our_loan = isinstance(context.capi, Present) or is_lent(context.status)
    return context.joined_node if is_our_loan and context.is_due_back_now else None


def needs_live_machine_read(context: CapiContext) -> bool:
    """Whether `node_to_stop` needs a live read of the Machine first.

    The Node may only seem orphaned: our cache lacks a Machine that a user has created under the same name,
    and the pods of that Machine must not be stopped.
    """
    if context.machine_is_proven_gone:
        return False
    return orphaned_node.orphan_awaited_by_owner(context) is not None
