"""Plan for a Node that is lent, but not wanted: close it, drain it or stop its pods, and end the loan.

The loan ends only when each pod has left, or can be ended no sooner: `pods.py` reports the rest.
"""

from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider, Manner, Shutdown
from fivespot.core.decision import messages as shared
from fivespot.core.decision.actions import Action, Part
from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.node.deadlines import current_removal
from fivespot.core.decision.node.drain_step import (
    DrainState,
    DrainStep,
    drain_result,
    drain_step,
    emptied_after_timeout,
    evict,
    overdue_deletions,
)
from fivespot.core.decision.node.kubelet_wait import stop_step
from fivespot.core.decision.node.leaving import leaving, wait_to_begin_removal
from fivespot.core.decision.node.messages import drain_timed_out
from fivespot.core.decision.node.stop_work import pod_deletions, stop_times
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.plain_node import messages, steps
from fivespot.core.decision.plain_node.consent import has_returned
from fivespot.core.decision.plain_node.context import PlainContext
from fivespot.core.decision.plain_node.pods import grace_period_cuts
from fivespot.core.decision.plan import Plan, best_effort, groups_of, read_live_first, required
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.reclaim.messages import reclaim_in_progress
from fivespot.core.decision.status_fields import new_reclaim, reclaim_events, reclaim_record
from fivespot.core.decision.want.target import Target
from fivespot.core.decision.want.verdict import STALE_GRACE, Verdict
from fivespot.core.names import CLAIMED_BY_ANNOTATION, LENT_SINCE
from fivespot.core.times.instant import add_clamped

_NO_PROVIDER: Final = (reasons.PROVIDER_NOT_FOUND, reasons.PROVIDER_CRD_NOT_INSTALLED)


def plan_closing(context: PlainContext, node: NodeView) -> Plan:
    """Return the plan for the next step of giving back a lent Node that is no longer wanted."""
    shutdown = current_removal(context)
    if context.is_due_back_now:
        return _stop_pods_at_once(context, shutdown, node)
    if shutdown.started_at is None or context.paused_by is not None:
        return _wait_before_closing(context, shutdown, node)
    closing_patch = steps.close(context, node)  # empty if the Node needs no change
    if context.status.shutdown is None or (closing_patch and not has_closed_node(context.machine, node)):
        # First step: record the removal in status, and close the Node. The drain begins in a later reconcile.
        unanswered = context.target.decider is Decider.NEVER_RESOLVED
        text = messages.closing(node.name, context.verdict.message if unanswered else context.target.why)
        return leaving(context, shutdown, reasons.GRACE_PERIOD_ACTIVE, text, required(*closing_patch))
    if not closing_patch:
        return _drain(context, shutdown, node)
    # Another program has removed our taint or cordon, and may do so again. That must not stop the drain. So
    # drain as if the Node were cordoned, and repeat the patch without depending on its success.
    plan = _drain(context, shutdown, attrs.evolve(node, unschedulable=True))
    return attrs.evolve(plan, groups=(best_effort(*closing_patch), *plan.groups))


def _wait_before_closing(context: PlainContext, shutdown: Shutdown, node: NodeView) -> Plan:
    plan = wait_to_begin_removal(context, shutdown)
    if context.facts.lost_consent and not steps.has_closed_taint(node):
        plan = attrs.evolve(plan, remedy=f"; {messages.takes_any_pod(node.name)}")
    # A Node without `lent-since` was found open, and a claim would falsely say that 5-Spot has lent it.
    # Such a Node is claimed only later, together with the taint that closes it.
    may_claim = context.paused_by is None and LENT_SINCE in node.annotations
    claim = steps.claim(context, node) if may_claim else ()
    return attrs.evolve(plan, groups=groups_of(best_effort(*claim), *plan.groups))


def has_closed_node(machine: MachineView, node: NodeView) -> bool:
    """Whether the removal in the machine's status has already closed the Node.

    If such a Node now lacks our taint or cordon, another program has removed that, and the drain goes on.
    """
    shutdown = machine.status.shutdown
    if shutdown is None:
        return False
    if has_returned(machine, node) and CLAIMED_BY_ANNOTATION not in node.annotations:
        return False  # the removal has closed only the Node that was deleted
    shows_drain = shutdown.remaining_pods is not None or steps.has_our_cordon(node)
    # `shutdown.cordoned` is the record in status. Without it, `shows_drain` proves the closing only for a
    # graceful removal: an urgent removal may have cordoned the Node, and not yet closed it.
    return bool(shutdown.cordoned) or (shutdown.manner is Manner.GRACEFUL and shows_drain)


def _drain(context: PlainContext, shutdown: Shutdown, node: NodeView) -> Plan:
    if not isinstance(context.obs.pods, Present):
        return _wait_for_pod_list(context, shutdown, node)
    step = drain_step(context, shutdown, node)
    if step.state is DrainState.VOLUMES_UNREAD:
        return read_live_first(Part.VOLUMES)
    if step.state is DrainState.EMPTY:
        return _end_drained_loan(context, step, node)
    if step.state is DrainState.TIMED_OUT:
        return _end_timed_out_drain(context, step, node)
    if wait := _wait_for_first_answer(context, step, node):
        return wait
    return evict(context, step, node, before_evictions=best_effort(*grace_period_cuts(context, node)))


def awaits_first_answer(target: Target, verdict: Verdict) -> bool:
    """Whether the machine is unwanted only because its provider, which exists, has never answered."""
    return target.decider is Decider.NEVER_RESOLVED and verdict.reason not in _NO_PROVIDER


def _wait_for_first_answer(context: PlainContext, step: DrainStep, node: NodeView) -> Plan | None:
    """Delay the evictions: a provider that is applied with its machine needs a moment to exist and answer."""
    started = step.shutdown.started_at
    deadline = step.shutdown.drain_deadline
    # An owner who needs the host does not wait for a provider that may never come.
    awaits_creation = (
        context.target.decider is Decider.NEVER_RESOLVED and not context.facts.owner_need.has_keep_or_presence
    )
    if not (awaits_creation or awaits_first_answer(context.target, context.verdict)):
        return None
    if started is None or deadline is None:
        return None
    half_of_drain = (deadline - started) / 2
    until = add_clamped(started, min(STALE_GRACE, half_of_drain))
    if context.now_without_clock_jumps >= until:
        return None
    text = messages.closing(node.name, messages.awaits_answer(context.verdict.message))
    return leaving(context, step.shutdown, reasons.GRACE_PERIOD_ACTIVE, text, wakes=(until,))


def _wait_for_pod_list(context: PlainContext, shutdown: Shutdown, node: NodeView) -> Plan:
    pods = context.obs.pods
    cause = pods if isinstance(pods, Unknown) else Unknown(reasons.NODE_DRAINING, "they are being listed")
    plan = leaving(context, shutdown, cause.reason, messages.pods_unreadable(node.name, cause.why))
    return attrs.evolve(plan, remedy_if_stalled=shared.RUN_DOCTOR)


def _end_drained_loan(context: PlainContext, step: DrainStep, node: NodeView) -> Plan:
    if grace_cuts := grace_period_cuts(context, node):
        next_actions = required(*grace_cuts)
    else:
        next_actions = required(*steps.give_back(context, node, reclaim_record(context)))
    if shutdown := emptied_after_timeout(context, step):
        text = context.status.message or ""
        return leaving(context, shutdown, reasons.NODE_DRAIN_TIMED_OUT, text, next_actions)
    text = messages.closing(node.name, drain_result(context))
    return leaving(context, step.shutdown, reasons.NODE_DRAINED, text, next_actions)


def _end_timed_out_drain(context: PlainContext, step: DrainStep, node: NodeView) -> Plan:
    """Delete the pods that are left. The kubelet gets `unmount_wait` to end them and free their volumes."""
    unmounts_end = add_clamped(
        step.shutdown.drain_deadline or context.now_without_clock_jumps, context.policy.unmount_wait
    )
    deletions = [*overdue_deletions(step.drain, node), *grace_period_cuts(context, node)]
    is_over = not deletions and context.now_without_clock_jumps >= unmounts_end
    giving_back = steps.give_back(context, node, reclaim_record(context)) if is_over else ()
    text = messages.closing(node.name, drain_timed_out(step.left))
    actions = best_effort(*deletions, *giving_back)
    return leaving(context, step.shutdown, reasons.NODE_DRAIN_TIMED_OUT, text, actions, wakes=(unmounts_end,))


def _stop_pods_at_once(context: PlainContext, shutdown: Shutdown, node: NodeView) -> Plan:
    """Close the Node and delete its pods for a reclaim or the kill switch, even during a pause.

    The pods are deleted even if the API server refuses the taint.
    """
    new_request = context.facts.requested
    pods = context.obs.pods
    text = context.target.why
    # `record` becomes `status.reclaim`. It is None if no reclaim is recorded, as under the kill switch alone.
    record = new_reclaim(context, new_request, node) if new_request is not None else reclaim_record(context)
    kubelet_wait_ends: datetime | None = None  # None: the plan does not wait for the kubelet
    stops_pods = False
    if record is not None and reclaims.in_progress(record):
        text = reclaim_in_progress(record.reason)
        step = stop_step(context, shutdown, record)
        shutdown = step.shutdown
        record = step.reclaim_record
        kubelet_wait_ends = step.until
        stops_pods = step.has_begun
    stop_actions: tuple[Action, ...] = (
        *steps.close(context, node),
        *pod_deletions(context, node),
        *grace_period_cuts(context, node),
    )
    all_stopped = not stop_actions and kubelet_wait_ends is None and isinstance(pods, Present)
    if all_stopped and context.obs.pods_cached:
        return read_live_first(Part.PODS)  # only a live list proves that no pod runs
    actions = steps.give_back(context, node, record) if all_stopped else stop_actions
    deletion_times = [at for _pod, at in stop_times(context)]
    plan = leaving(
        context,
        shutdown,
        reasons.NODE_DRAINING,
        messages.closing(node.name, text),
        best_effort(*actions),
        wakes=(kubelet_wait_ends, *deletion_times),
        events=reclaim_events(context, record) if new_request is not None and record is not None else (),
        reclaim=record,
    )
    remedy = shared.RUN_DOCTOR if isinstance(pods, Unknown) else ""
    return attrs.evolve(plan, remedy_if_stalled=remedy, stops_pods=stops_pods)
