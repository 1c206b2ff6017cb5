"""Plan for a machine that is not wanted. The first step in `plan_down` that applies decides.

A decision that starts a removal, or makes it more urgent, only stores `status.shutdown`, and may annotate and
cordon. Steps that cannot be undone require this stored intent. So status always says why a Machine was
deleted, even after a write conflict, a crash or a change of leader.
"""

from datetime import timedelta

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider, Manner, Shutdown
from fivespot.core.decision import messages as shared
from fivespot.core.decision.actions import Action, Event, Group, Part
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.down.common import annotate_to_skip_drain, with_removal_timeout
from fivespot.core.decision.cluster_api.down.emergency import plan_urgent_removal
from fivespot.core.decision.cluster_api.down.finalize import (
    cache_may_hide_orphaning,
    finish_removal,
    is_orphaning_machine,
    leave_machine,
    next_orphaning_step,
)
from fivespot.core.decision.cluster_api.down.graceful import plan_graceful_removal
from fivespot.core.decision.cluster_api.stale_request import clear_stale, stale_request
from fivespot.core.decision.knowledge import Present, Unknown, value_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.cordon import cordon
from fivespot.core.decision.node.deadlines import current_removal, must_be_stored
from fivespot.core.decision.node.disruption import REPLACEMENT
from fivespot.core.decision.node.drain import has_to_go, unstoppable_pods
from fivespot.core.decision.node.kubelet_wait import with_pod_count
from fivespot.core.decision.node.leaving import URGENT_REASON_PLACEHOLDER, leaving, wait_to_begin_removal
from fivespot.core.decision.phase import Existence
from fivespot.core.decision.plan import ConditionState, Plan, best_effort, groups_of, read_live_first
from fivespot.core.decision.reclaim.messages import reclaim_in_progress
from fivespot.core.decision.status_fields import new_reclaim, reclaim_events, reclaim_record
from fivespot.core.times.instant import add_clamped


def plan_down(context: CapiContext) -> Plan:
    """Return the plan for a machine that should not exist: begin, continue or end its removal."""
    if is_orphaning_machine(context):
        return _plan_orphaning(context)
    if cache_may_hide_orphaning(context):
        return read_live_first(Part.MACHINE)
    if context.nothing_exists:
        return finish_removal(context)
    if (wait := _wait_if_unreadable(context)) is not None:
        return wait
    shutdown = current_removal(context)
    if context.machine.intent.kill_switch:
        # Status need not be stored first, because the spec already records the cause.
        return _with_reclaim_record(context, plan_urgent_removal(context, shutdown))
    if storing := _plan_to_store_reclaim(context, shutdown) or _plan_to_store_removal(context, shutdown):
        return storing
    return (
        _drain(context, shutdown)
        if shutdown.manner is Manner.GRACEFUL
        else plan_urgent_removal(context, shutdown)
    )


def plan_replacement(context: CapiContext, kept: Plan) -> Plan:
    """Return the plan for the next step of removing a wanted Machine gracefully, in order to replace it.

    `kept` is the plan that has asked for the replacement. Its `message` becomes the reason for the removal,
    and its `provisioning`, which counts the attempts, stays in status.
    """
    as_unwanted = _as_unwanted(context, why=kept.message)
    shutdown = attrs.evolve(current_removal(as_unwanted), cause=REPLACEMENT)
    plan = _plan_to_store_removal(as_unwanted, shutdown) or _drain(as_unwanted, shutdown)
    # The ScheduledMachine is still wanted, so it counts as joining while its old Machine is removed.
    return attrs.evolve(plan, state=Existence.JOINING, provisioning=kept.provisioning)


def _as_unwanted(context: CapiContext, *, why: str) -> CapiContext:
    """Return the context as if the machine were not wanted, so that a replacement can reuse a removal's code.

    A stored removal with another cause is dropped, because the replacement has its own drain.
    """
    stored = context.status.shutdown
    stored_replacement = stored if stored is not None and stored.cause == REPLACEMENT else None
    # Unlike `node`, `joined_node` may be a Node that is not linked to the Machine yet, but has pods to drain.
    node_to_drain = Present(context.joined_node) if context.joined_node is not None else context.node
    return attrs.evolve(
        context,
        status=attrs.evolve(context.status, shutdown=stored_replacement),
        target=attrs.evolve(context.target, up=False, why=why),
        node=node_to_drain,
    )


def _wait_if_unreadable(context: CapiContext) -> Plan | None:
    """Do not begin a removal if none of the machine's objects was found, and some could not be read."""
    removal_has_begun = context.status.shutdown is not None
    if removal_has_begun or any(isinstance(part, Present) for _, part in context.parts):
        return None
    is_urgent = context.target.manner is Manner.NOW
    if is_urgent and isinstance(context.capi, Unknown) and is_lent(context.status):
        return None  # the status of a lent machine has the Machine's uid, which is enough to delete it
    return _wait_for_read(context, context.first_unreadable_part or Unknown(reasons.MACHINE_MISSING))


def _plan_orphaning(context: CapiContext) -> Plan:
    """Keep the finalizer while an object is unread: it may still be owned, and get garbage-collected."""
    unread = [part for _, part in context.parts if isinstance(part, Unknown) and part.served]
    if not unread:
        return leave_machine(context)
    return attrs.evolve(
        _wait_for_read(context, unread[0]),
        groups=next_orphaning_step(context, may_finish=False),
        shutdown=context.status.shutdown,  # an unread Machine may still have the removal's annotations
    )


def _wait_for_read(context: CapiContext, unknown: Unknown) -> Plan:
    plan = Plan(
        state=None,  # keep the stored phase
        reason=unknown.reason,
        message=messages.unreadable(unknown.why),
        remedy_if_stalled=shared.RUN_DOCTOR if is_lent(context.status) else "",
        reclaim=reclaim_record(context),
        provisioning=context.status.provisioning,
        last_node=context.status.last_node,
        node_ref=context.status.node_ref,
        machine_ready=ConditionState("Unknown", unknown.reason, unknown.why),
    )
    deleting_since = context.machine.metadata.deleting_since
    timeout = timedelta(seconds=context.machine.intent.graceful_shutdown_timeout.seconds)
    # The wait has a deadline only if the ScheduledMachine is being deleted.
    deadline = add_clamped(deleting_since, timeout) if deleting_since else None
    return with_removal_timeout(context, plan, deadline, unknown)


def _plan_to_store_reclaim(context: CapiContext, shutdown: Shutdown) -> Plan | None:
    if context.facts.requested is None:
        return None
    # Later reconciles of this reclaim use the same text, so they need no status write before they end pods.
    why = reclaim_in_progress(context.facts.requested.reason)
    shutdown = with_pod_count(context, shutdown, [pod for pod in context.pods if has_to_go(pod)])
    # Without pods to stop, the next step is to delete the Machine, so prepare that deletion now.
    preparation = None if shutdown.remaining_pods else _prepare_deletion(context)
    message = shared.leaving(why)
    removal_step = leaving(
        context, shutdown, URGENT_REASON_PLACEHOLDER, message, preparation, events=_adoption_events(context)
    )
    plan = _with_reclaim_record(context, removal_step)
    if context.target.decider is Decider.RECLAIM:
        return attrs.evolve(plan, scheduled=why)  # the message of the condition Scheduled
    return plan


def _prepare_deletion(context: CapiContext) -> Group | None:
    if context.running_capi_machine is None:
        return None
    actions: list[Action] = []
    if skip_drain := annotate_to_skip_drain(context, context.running_capi_machine):
        actions.extend(skip_drain.actions)
    node = value_of(context.node)
    # If the pods could not be listed, the child cluster probably does not answer.
    # Skip the cordon then, because it would only wait for that cluster a second time.
    if node is not None and not isinstance(context.obs.pods, Unknown):
        actions.extend(cordon(context, node))
    return best_effort(*actions)


def _plan_to_store_removal(context: CapiContext, shutdown: Shutdown) -> Plan | None:
    if context.status.shutdown is not None and not must_be_stored(context.status.shutdown, shutdown):
        return None
    waits_for_slot_or_pause = shutdown.started_at is None and shutdown.manner is Manner.GRACEFUL
    if waits_for_slot_or_pause:
        plan = wait_to_begin_removal(context, shutdown)
    else:
        plan = leaving(context, shutdown, reasons.GRACE_PERIOD_ACTIVE, shared.leaving(context.target.why))
    return attrs.evolve(plan, events=_adoption_events(context))


def _drain(context: CapiContext, shutdown: Shutdown) -> Plan:
    """Return the plan of a graceful removal, which also records and clears a stale reclaim request."""
    plan = plan_graceful_removal(context, shutdown)
    capi = value_of(context.capi)
    node = value_of(context.node)
    has_stale_request = context.stale_reclaim_request is not None
    if capi is None or node is None or not has_stale_request or plan.parts_to_read:
        return plan
    record, events = stale_request(context, capi.metadata.uid)
    clearing = groups_of(best_effort(*clear_stale(context, node, capi.metadata.uid)))
    return attrs.evolve(plan, reclaim=record, events=plan.events + events, groups=clearing + plan.groups)


def _with_reclaim_record(context: CapiContext, plan: Plan) -> Plan:
    """Extend a plan, so that it stores a new reclaim request in `status.reclaim`, and emits its Events."""
    request = context.facts.requested
    node = value_of(context.node)
    if request is None or node is None or plan.parts_to_read:
        return plan
    record = new_reclaim(context, request, node)
    pods = value_of(context.obs.pods)
    # If a reconcile is slow, the controller deletes the pods without waiting for a plan (`stop_work`).
    pods_were_deleted_early = context.obs.pods_stopped_at is not None
    if not pods_were_deleted_early:
        record = attrs.evolve(record, running_pods=unstoppable_pods(pods or ()) or None)
    return attrs.evolve(plan, reclaim=record, events=plan.events + reclaim_events(context, record))


def _adoption_events(context: CapiContext) -> tuple[Event, ...]:
    capi = value_of(context.capi)
    if capi is None or context.status.shutdown is not None or is_lent(context.status):
        return ()
    return (Event(reasons.ORPHAN_ADOPTED, messages.removing_unrecorded(capi.metadata.name)),)
