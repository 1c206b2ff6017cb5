"""Lend a plain Node: the plan for each of its states, and the Node on which work has to stop."""

from datetime import timedelta
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision import messages as shared
from fivespot.core.decision.actions import DeleteAgentConfig
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Present, Unknown, value_of
from fivespot.core.decision.node.agent_features import is_asked
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.phase import Existence
from fivespot.core.decision.plain_node import messages, pods, steps
from fivespot.core.decision.plain_node.closed import keep_closed
from fivespot.core.decision.plain_node.closing import plan_closing
from fivespot.core.decision.plain_node.consent import Refusal, has_returned, lender_of, refusal
from fivespot.core.decision.plain_node.context import PlainContext
from fivespot.core.decision.plain_node.opening import begin_loan, is_out_of_service, keep_lent
from fivespot.core.decision.plan import ConditionState, Findings, Plan, best_effort, groups_of, required
from fivespot.core.decision.reclaim.request import held
from fivespot.core.decision.returned import drop_finalizer, hold_after_reclaim, why_not_lent
from fivespot.core.decision.status_fields import reclaim_record
from fivespot.core.names import CLAIMED_BY_ANNOTATION
from fivespot.core.texts.commands import with_ending
from fivespot.core.times.instant import add_clamped

_NEVER_HAD_ACCESS: Final = CHILD_OUT_OF_REACH - {reasons.CHILD_CLUSTER_UNREACHABLE}


def plan_for(context: PlainContext) -> Plan:
    """Return the plan for a plain Node, chosen by whether it is readable, ours, lent and wanted."""
    node = context.joined_node
    if isinstance(context.node, Unknown):
        plan = _report_unreadable_node(context, context.node)
    elif node is None:  # The Node does not exist, or the machine may not touch it.
        plan = _report_missing_or_refused_node(context)
    elif context.loan_goes_on:
        plan = keep_lent(context, node) if context.target.up else plan_closing(context, node)
    elif context.target.up:
        plan = begin_loan(context, node)
    elif context.target.decider is Decider.DELETED:
        plan = _clean_up_for_deletion(context, node)
    else:
        plan = _with_hold(context, keep_closed(context, node, Existence.GONE, *why_not_lent(context)))
        plan = _with_host_off_reported(context, node, plan)
    return _with_deletion_timeout(context, _with_taint_warning(context, plan))


def tends_node(context: PlainContext) -> bool:
    """Whether this machine may do the upkeep of the Node.

    If a second machine names the same Node, the upkeep waits until one of the two has written `claimed-by`.
    Without that wait, the two could undo each other's changes.

    A Node that has returned without its label gets the upkeep only while it has pods to drain. On an empty
    one, the agent could only start a needless hold.
    """
    node = context.joined_node
    if node is None or (has_returned(context.machine, node) and not any(map(has_to_go, context.pods))):
        return False
    return CLAIMED_BY_ANNOTATION in node.annotations or not context.obs.same_host


def node_to_stop(context: PlainContext) -> NodeView | None:
    """Return the Node whose pods must be stopped at once; None if there is none, or if it is closed."""
    return context.joined_node if context.is_due_back_now and context.loan_goes_on else None


def _with_taint_warning(context: PlainContext, plan: Plan) -> Plan:
    if (node := context.joined_node) is None:
        return plan
    if context.taint_was_removed:
        disturbed = ConditionState("False", reasons.CLOSED_TAINT_REMOVED, messages.taint_removed(node.name))
    elif is_out_of_service(node):
        disturbed = ConditionState("False", reasons.NODE_OUT_OF_SERVICE, messages.out_of_service(node.name))
    else:
        return plan
    return attrs.evolve(plan, disturbed=disturbed)


def _with_host_off_reported(context: PlainContext, node: NodeView, plan: Plan) -> Plan:
    """Report NodeNotReady on an asked Node whose host is off: its agent cannot reply, so it stays closed."""
    if node.ready or not is_asked(node, context.now):
        return plan
    text = f"{messages.closed_until_ready(node.name)}; {plan.message}"
    return attrs.evolve(plan, reason=reasons.NODE_NOT_READY, message=text)


def _with_hold(context: PlainContext, plan: Plan) -> Plan:
    """Turn a finished reclaim into a hold, and name the pods that still run."""
    record, events = hold_after_reclaim(context)
    message_describes_hold = plan.reason == reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE
    running: tuple[str, ...] = ()
    if record is not None and held(record) and context.joined_node is not None:
        running = _still_running_pods(context)
        record = attrs.evolve(record, running_pods=running or None)
    hold_until = record.hold_until if record is not None else None
    return attrs.evolve(
        plan,
        message=f"{messages.pods_survive(running)}; {plan.message}" if running else plan.message,
        reclaim=record,
        events=plan.events + events,
        # `scheduled` replaces the message of the condition Scheduled; "" keeps the usual message.
        scheduled=plan.message if message_describes_hold else "",
        requeue_times=(*plan.requeue_times, hold_until) if hold_until is not None else plan.requeue_times,
    )


def _still_running_pods(context: PlainContext) -> tuple[str, ...]:
    if isinstance(context.obs.pods, Present):
        return pods.survivors(context)
    stored = context.status.reclaim
    return (stored.running_pods or ()) if stored is not None else ()


def _report_only(context: PlainContext, state: Existence | None, reason: str, message: str) -> Plan:
    """Return a plan without actions. While the host may be lent, status keeps what it knows of the loan."""
    status = context.status
    lent = context.loan_goes_on
    return Plan(
        state=state,
        reason=reason,
        message=message,
        reclaim=reclaim_record(context),
        # A removal in progress stays recorded, unless the machine is wanted again.
        shutdown=status.shutdown if lent and not context.target.up else None,
        node_ref=status.node_ref if lent else None,
        last_node=status.last_node,
    )


def _report_unreadable_node(context: PlainContext, unknown: Unknown) -> Plan:
    """Return the plan for a Node that cannot be read: report why, and keep the stored loan.

    A deleted machine loses its finalizer only if it has never had access to the Node's cluster, and so has
    never changed the Node.
    """
    name = context.machine.intent.node_name
    status = context.status
    is_new_machine = status.phase is None
    state = _first_state_without_node(context, unknown) if is_new_machine else None  # None keeps the phase
    plan = _report_only(context, state, unknown.reason, messages.node_unreadable(name, unknown.why))
    # `status.lastNode` is written before the first change to the Node. Without it, nothing is left to undo.
    untouched = status.last_node is None and unknown.reason in _NEVER_HAD_ACCESS
    return attrs.evolve(
        plan,
        groups=groups_of(drop_finalizer(context) if untouched else None),
        machine_ready=ConditionState("Unknown", unknown.reason, unknown.why),
        remedy=messages.close_by_hand(name) if context.loan_goes_on and not context.target.up else "",
        remedy_if_stalled=shared.RUN_DOCTOR,
    )


def _first_state_without_node(context: PlainContext, unknown: Unknown) -> Existence:
    """Return the state in which a new machine begins if its Node cannot be read.

    An unreachable cluster may only be slow with the first list of its Nodes. So a machine that should be lent
    begins as joining in that case, and only its conditions report the fault.
    """
    may_still_join = context.target.up and unknown.reason == reasons.CHILD_CLUSTER_UNREACHABLE
    return Existence.JOINING if may_still_join else Existence.FAILING


def _report_missing_or_refused_node(context: PlainContext) -> Plan:
    """Report why the Node is left alone. A deleted machine loses its finalizer: it can clean up nothing."""
    meta = context.machine.metadata
    node = value_of(context.obs.node)
    missing = Refusal(reasons.NODE_NOT_FOUND, messages.not_found(context.machine.intent.node_name))
    refused = refusal(meta, node) if node is not None else None
    reason, message = refused or missing
    is_switched_off = not context.may_join and not meta.deleting  # disabled, or by its kill switch
    # A machine that is switched off needs no Node, so a missing Node is no failure.
    if node is None and is_switched_off:
        plan = _report_only(context, Existence.GONE, *why_not_lent(context))
    elif context.loan_goes_on and meta.deleting:
        text = messages.left_open(context.machine.intent.node_name)
        plan = _report_only(context, Existence.FAILING, reasons.NODE_LEFT_OPEN, text)
    else:
        still_open = messages.STILL_OPEN if context.loan_goes_on else ""
        if node is not None and reason == reasons.NO_CONSENT and _stays_open(node):
            message = f"{messages.takes_any_pod(node.name)} ; {message}"
        plan = _report_only(context, Existence.FAILING, reason, still_open + message)
    # `drop_finalizer` acts only on a deleted machine. `nothing_exists` drops the Node from status.
    plan = attrs.evolve(plan, groups=groups_of(drop_finalizer(context)), nothing_exists=True)
    if context.loan_goes_on:
        return plan
    if refused:
        # `lastNode` permits a drain without consent. If it stayed, a forged claim could cause one later.
        plan = attrs.evolve(plan, last_node=None)
    return _with_hold(context, plan)


def _stays_open(node: NodeView) -> bool:
    return not steps.has_closed_taint(node) and not lender_of(node)


def _clean_up_for_deletion(context: PlainContext, node: NodeView) -> Plan:
    """Return the plan for a deleted machine: wait for the pods, clean up the Node, remove the finalizer.

    The Node stays closed: if it were opened, no machine would be left to close it again.
    """
    has_used_node = context.status.last_node is not None
    may_have_unseen_pods = has_used_node and isinstance(context.obs.pods, Unknown)
    if may_have_unseen_pods or pods.must_keep_finalizer(context, node):
        text = messages.awaits_pods(node.name)
        return keep_closed(context, node, Existence.LEAVING, reasons.NODE_DRAINING, text)
    config = value_of(context.obs.agent_config)
    config_deletion = (DeleteAgentConfig(node=node.name, uid=config.uid),) if config is not None else ()
    node_cleanup = required(*steps.leave(context, node))
    return Plan(
        state=Existence.GONE,
        reason=reasons.NODE_LEFT_CLOSED,
        message=messages.left_closed(node.name),
        groups=groups_of(best_effort(*config_deletion), node_cleanup, drop_finalizer(context)),
        nothing_exists=True,  # drops the Node and its taints from status
        disturbed=pods.condition_of(context, node),
        reclaim=context.status.reclaim,
        last_node=context.status.last_node,
    )


def _with_deletion_timeout(context: PlainContext, plan: Plan) -> Plan:
    meta = context.machine.metadata
    finalizer_removal = drop_finalizer(context)
    if (
        finalizer_removal is None
        or meta.deleting_since is None
        or context.paused_by is not None
        or plan.parts_to_read
    ):
        return plan
    removal_timeout = timedelta(seconds=context.machine.intent.graceful_shutdown_timeout.seconds)
    times_out_at = add_clamped(meta.deleting_since, removal_timeout + context.policy.cleanup_grace)
    if context.now < times_out_at:
        return attrs.evolve(plan, requeue_times=(*plan.requeue_times, times_out_at))
    # Keep the finalizer while the Node may be open: no machine would be left to close it, or to answer a
    # reclaim request.
    if context.policy.force_finalizer_on_timeout and not context.loan_goes_on:
        return attrs.evolve(plan, groups=(finalizer_removal, *plan.groups))
    is_about_to_finish = finalizer_removal in plan.groups and context.obs.failure is None
    if is_about_to_finish:
        return plan
    kubectl_command = shared.remove_finalizers("sm", meta.namespace, meta.name)
    remedy = with_ending(plan.remedy, shared.stuck_deletion_remedy(kubectl_command))
    return attrs.evolve(plan, reason=reasons.FINALIZER_CLEANUP_TIMED_OUT, remedy=remedy, remedy_if_stalled="")


def findings_of(context: PlainContext, _plan: Plan) -> Findings:
    """Return the start of the loan, and a warning if another machine names the same Node."""
    machine = context.machine
    other = context.obs.same_host
    shared_with = messages.node_shared(machine.metadata.key, other, machine.intent.node_name) if other else ""
    return Findings(lent_since=context.lent_since, host_shared_text=shared_with)
