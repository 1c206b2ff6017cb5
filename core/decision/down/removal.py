"""Plan the removal of a machine: first store the intent, then do one level-triggered step in each reconcile.

A decision that starts a removal, or makes it more urgent, only stores `status.shutdown`, and may annotate and cordon. Steps that
cannot be undone require this stored intent. So status always says why a Machine was deleted, even after a write conflict, a crash or
a change of leader.
The kill switch needs no such status, because the spec has the intent.
"""

from datetime import timedelta

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import Decider, Manner, Reclaim, Shutdown
from fivespot.core.decision import messages
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision.actions import Decision, Event, Severity
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.down.common import cordon, leaving, overdue, waiting_message, without_drain
from fivespot.core.decision.down.emergency import urgent
from fivespot.core.decision.down.finalize import finish, is_orphaned, release
from fivespot.core.decision.down.graceful import graceful
from fivespot.core.decision.drain import has_to_go, unstoppable_pods
from fivespot.core.decision.knowledge import Present, Unknown, gone, value_of
from fivespot.core.decision.leftovers import orphaned_node
from fivespot.core.decision.leftovers.stale_request import clear_stale, stale_request
from fivespot.core.decision.observation import Slot
from fivespot.core.decision.plan import Plan, best_effort, groups_of
from fivespot.core.decision.records import reclaim_record
from fivespot.core.instant import later

_NEVER_WAITS = frozenset({Decider.DELETED, Decider.KILL_SWITCH, Decider.RECLAIM, Decider.CLUSTER_DELETING})


def plan_down(context: ReconcileContext) -> Plan:
    """Return the plan for a machine that should not exist."""
    if is_orphaned(context):
        return release(context)
    if context.nothing_exists:
        return finish(context)
    stored = context.status.shutdown
    if stored is None and _cannot_begin(context):
        return _wait_until_readable(context)
    wanted = _current_removal(context)
    if context.machine.intent.kill_switch:
        return _with_reclaim(context, urgent(context, wanted))
    if stored is None or _must_be_stored(stored, wanted):
        return _store_removal(context, wanted)
    if wanted.manner is Manner.GRACEFUL:
        return _without_stale_request(context, graceful(context, wanted))
    return urgent(context, wanted) if context.facts.requested is None else _store_removal(context, wanted)


def reclaim_without_machine(context: ReconcileContext) -> Decision | None:
    """Store a request that is first seen after the Machine has gone. Otherwise it would be deleted with its Node.

    Between two windows such a request begins no hold: the host is not lent then.
    """
    node, status = value_of(context.obs.last_node), context.status
    request = reclaims.request_on(node)
    if node is None or request is None or not gone(context.capi) or not reclaims.is_awaited(context.machine):
        return None
    lent = context.target.up or status.machine_ref is not None
    ours = orphaned_node.is_ours(context, node) and orphaned_node.is_wanted_back(context, node)
    if (
        not lent
        or not ours
        or context.machine.metadata.deleting
        or reclaims.may_be_handled(request, status.reclaim)
    ):
        return None
    record = reclaims.begin(request, status.reclaim, node, context.now)
    return Decision(
        status=attrs.evolve(status, reclaim=record),
        events=_reclaim_events(record, context.policy.rapid_reclaim_window),
    )


def _without_stale_request(context: ReconcileContext, plan: Plan) -> Plan:
    """Extend the plan to remove a reclaim request that was meant for the previous Machine."""
    capi, node, request = value_of(context.capi), value_of(context.node), context.stale
    if capi is None or node is None or request is None or plan.confirm:
        return plan
    record, events = stale_request(context, capi)
    clearing = groups_of(best_effort(*clear_stale(context, node, capi, request)))
    return attrs.evolve(plan, reclaim=record, events=plan.events + events, groups=clearing + plan.groups)


def _cannot_begin(context: ReconcileContext) -> bool:
    """Whether the removal cannot begin yet: no object of the machine was found, and at least one could not be read.

    An urgent removal can begin if status records the Machine: its uid is enough to delete it.
    """
    if any(isinstance(part, Present) for _, part in context.parts):
        return False
    blindly = isinstance(context.capi, Unknown) and context.status.machine_ref is not None
    return not (blindly and context.target.manner is Manner.NOW)


def _wait_until_readable(context: ReconcileContext) -> Plan:
    """Wait until the objects can be read. Phase and references stay as stored."""
    unknown = context.unknown or Unknown(reasons.MACHINE_MISSING)
    text = messages.unreadable(unknown.why)
    plan = Plan(
        state=None,
        reason=unknown.reason,
        message=text,
        if_stalled=messages.RUN_DOCTOR if context.status.machine_ref else "",
        reclaim=reclaim_record(context),
        provisioning=context.status.provisioning,
        last_node=context.status.last_node,
        node_ref=context.status.node_ref,
        machine_ready=("Unknown", unknown.reason, unknown.why),
    )
    since = context.machine.metadata.deleting_since
    bound = timedelta(seconds=context.machine.intent.graceful_shutdown_timeout.seconds)
    return overdue(context, plan, later(since, bound) if since else None, unknown)


def _current_removal(context: ReconcileContext) -> Shutdown:
    """Return the stored removal with its present manner and deadlines. It can become more urgent, but not less."""
    cause = context.target.decider.value
    stored = context.status.shutdown or Shutdown(cause=cause)
    if context.target.manner is Manner.NOW and stored.manner is not Manner.NOW:
        stored = attrs.evolve(stored, manner=Manner.NOW, cause=cause, remaining_pods=None, blocked_by=())
    return _with_deadlines(context, stored)


def _with_deadlines(context: ReconcileContext, shutdown: Shutdown) -> Shutdown:
    """Return the removal with its deadlines, by the time-outs that the spec has now.

    They count from when the drain has a slot and nothing is paused.
    """
    if context.paused_by is not None:
        return _without_deadlines(shutdown) if _has_machine(context) else shutdown
    if shutdown.started_at is None and _waits_for_slot(context, shutdown):
        return shutdown
    # If the start is in the future, the clock was set back while no controller ran: start again now.
    started = min(shutdown.started_at or context.removal_time, context.removal_time)
    if shutdown.deadline is not None and context.machine.spec is None:
        return shutdown  # an invalid spec must not shorten a deadline
    intent = context.machine.intent
    whole = timedelta(seconds=intent.graceful_shutdown_timeout.seconds)
    drain = min(whole, timedelta(seconds=intent.node_drain_timeout.seconds))
    bounds = (started, later(started, drain), later(started, whole))
    if bounds == (shutdown.started_at, shutdown.drain_deadline, shutdown.deadline):
        return shutdown
    return attrs.evolve(shutdown, started_at=started, drain_deadline=bounds[1], deadline=bounds[2])


def _without_deadlines(shutdown: Shutdown) -> Shutdown:
    """Return the removal as a pause leaves it: without deadlines, and the Node counts as not drained."""
    return attrs.evolve(shutdown, started_at=None, drain_deadline=None, deadline=None, drained_at=None)


def _has_machine(context: ReconcileContext) -> bool:
    return isinstance(context.capi, Present) and not context.capi.value.metadata.deleting


def _waits_for_slot(context: ReconcileContext, shutdown: Shutdown) -> bool:
    """Whether the drain waits for a slot. Kill switch, deletion, ClusterDeleting and reclaim never wait."""
    return (
        context.obs.slot is Slot.WAITING
        and shutdown.manner is Manner.GRACEFUL
        and context.target.decider not in _NEVER_WAITS
    )


def _must_be_stored(stored: Shutdown, wanted: Shutdown) -> bool:
    """Whether to store the removal before the next step: it became more urgent, or deadlines that matter have changed."""
    if stored.manner is not wanted.manner:
        return True
    return wanted.manner is Manner.GRACEFUL and (
        (stored.started_at, stored.drain_deadline, stored.deadline)
        != (wanted.started_at, wanted.drain_deadline, wanted.deadline)
    )


def _store_removal(context: ReconcileContext, shutdown: Shutdown) -> Plan:
    """Return a plan that stores the removal. Pods, Node and Machine are deleted in later reconciles."""
    if context.facts.requested is not None:
        # Later reconciles have the same text: a new one would need a status write before the pods are deleted.
        why = messages.reclaim_in_progress(context.facts.requested.reason)
        capi, shutdown = value_of(context.capi), _with_pod_count(context, shutdown)
        # Without pods, the next step deletes the Machine, which needs these annotations. The cordon keeps the Node empty.
        group = None
        if capi is not None and not capi.metadata.deleting and not shutdown.remaining_pods:
            # If the pods could not be listed, the cordon would only be a second wait for a silent cluster.
            node = None if isinstance(context.obs.pods, Unknown) else value_of(context.node)
            marks = without_drain(capi)
            group = best_effort(*(marks.actions if marks else ()), *(cordon(context, node) if node else ()))
        plan = leaving(context, shutdown, "", messages.leaving(why), group)
        plan = _with_reclaim(context, attrs.evolve(plan, events=_unrecorded_machine_events(context)))
        return attrs.evolve(plan, scheduled=why) if context.target.decider is Decider.RECLAIM else plan
    if shutdown.started_at is None and shutdown.manner is Manner.GRACEFUL:
        reason = reasons.PAUSED if context.paused_by else reasons.WAITING_FOR_SLOT
        return leaving(
            context, shutdown, reason, waiting_message(context), events=_unrecorded_machine_events(context)
        )
    text = messages.leaving(context.target.why)
    return leaving(
        context, shutdown, reasons.GRACE_PERIOD_ACTIVE, text, events=_unrecorded_machine_events(context)
    )


def _with_reclaim(context: ReconcileContext, plan: Plan) -> Plan:
    """Extend the plan to record the requested reclaim."""
    request, node = context.facts.requested, value_of(context.node)
    if request is None or node is None or plan.confirm:
        return plan
    record = reclaims.begin(request, context.status.reclaim, node, context.now)
    pods = value_of(context.obs.pods)
    if context.obs.pods_stopped_at is None:
        record = attrs.evolve(record, running_pods=unstoppable_pods(pods or ()) or None)
    events = _reclaim_events(record, context.policy.rapid_reclaim_window)
    return attrs.evolve(plan, reclaim=record, events=plan.events + events)


def _with_pod_count(context: ReconcileContext, shutdown: Shutdown) -> Shutdown:
    """Record the number of pods if they are listed already: a reclaim waits only if there were any."""
    pods = [pod for pod in value_of(context.obs.pods) or () if has_to_go(pod)]
    stopping = any(not pod.deleting for pod in pods)
    return attrs.evolve(shutdown, remaining_pods=len(pods)) if stopping else shutdown


def _unrecorded_machine_events(context: ReconcileContext) -> tuple[Event, ...]:
    """Report a Machine that was missing from status. It is removed like any other."""
    capi = value_of(context.capi)
    if capi is None or context.status.shutdown is not None or context.status.machine_ref is not None:
        return ()
    text = messages.removing_unrecorded(capi.metadata.name)
    return (Event(severity=Severity.NORMAL, reason=reasons.ORPHAN_ADOPTED, message=text),)


def _reclaim_events(record: Reclaim, window: timedelta) -> tuple[Event, ...]:
    begun = Event(
        severity=Severity.WARNING,
        reason=reasons.EMERGENCY_RECLAIM,
        message=messages.reclaim_in_progress(record.reason),
    )
    if not reclaims.is_rapid(record, window):
        return (begun,)
    text = messages.reclaimed_again(int(window.total_seconds() // 60))
    return (begun, Event(severity=Severity.WARNING, reason=reasons.RAPID_RE_RECLAIM, message=text))
