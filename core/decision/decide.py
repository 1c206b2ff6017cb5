"""Decide what to do about one machine: deterministic, without I/O, and for every observation.

`decide` takes four steps:

1. The way of lending builds the context, which has the verdict and the target.
2. The first step of `_BEFORE_THE_PLAN` that returns a decision ends the reconcile.
3. The way makes a plan, and the rules of every phase extend it. A plan may instead ask for live reads.
4. `_to_decision` adds the new status, the Events, and the time to requeue.

After a failed reconcile, the actions of step 2 get no decision of their own: they are retried together with
the plan's actions, or later. An action that keeps failing would otherwise keep the plan from running.
"""

from datetime import datetime
from operator import attrgetter
from typing import Any, Final

import attrs

from fivespot.core.api.machine_status import Manner, ScheduledMachineStatus, Shutdown
from fivespot.core.api.reasons import (
    CLOSED_TAINT_REMOVED,
    HOST_NOT_RESET,
    HOST_STILL_RESERVED,
    HOST_UNREACHABLE,
    LENT_TOO_LONG,
    NODE_LEFT_CLOSED,
    NODE_LEFT_OPEN,
    NODE_REGISTERED_AGAIN,
    PODS_WAIT_FOR_HOST,
)
from fivespot.core.decision.actions import (
    UPKEEP_ACTION_TYPES,
    AddFinalizer,
    Decision,
    Event,
    EventType,
    Group,
    actions_in,
)
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.lending import is_let_go
from fivespot.core.decision.node.absent_host import with_pods_ended
from fivespot.core.decision.node.memory import memory_deletions
from fivespot.core.decision.node.upkeep import with_upkeep
from fivespot.core.decision.observation import NodeView, Observation
from fivespot.core.decision.observation_types import require_observation
from fivespot.core.decision.plan import Plan, best_effort, required
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.decision.reclaim.hold_copy import copy_hold, has_outdated_copy, restored_hold
from fivespot.core.decision.reclaim.request import hold_until
from fivespot.core.decision.record.keeping import due_record, has_disproved_loan
from fivespot.core.decision.record.last_size import due_size
from fivespot.core.decision.status.report import Report, report
from fivespot.core.decision.want import verdict as verdicts
from fivespot.core.decision.want.fail_safe import steady_at
from fivespot.core.decision.want.override import Override
from fivespot.core.decision.ways import Way, way_of
from fivespot.core.names import FINALIZER, FOREGROUND_FINALIZER, ORPHAN_FINALIZER
from fivespot.core.public.arguments import require_type
from fivespot.core.times.instant import add_clamped, require_aware

_LEFT_BEHIND_REASONS: Final = (
    HOST_NOT_RESET,
    HOST_STILL_RESERVED,
    HOST_UNREACHABLE,
    NODE_REGISTERED_AGAIN,
    NODE_LEFT_CLOSED,
    NODE_LEFT_OPEN,
    PODS_WAIT_FOR_HOST,
)
_SHORT_LIVED_FINALIZERS: Final = frozenset({FINALIZER, ORPHAN_FINALIZER, FOREGROUND_FINALIZER})
"""Our finalizer, and those of the garbage collector."""
_REPORTING_FIELDS: Final = frozenset(
    {"phase", "ready", "in_schedule", "message", "observed_generation", "conditions"}
    | {"next_activation", "next_cleanup", "next_transition", "last_join", "failed_joins", "spec_check"}
    | {"return_deadline", "kept_until", "connection_kept", "record", "unready_taints"}
)
"""Status fields that only report. Their new values need not be stored before the actions."""
_RELIED_ON_FIELDS: Final = attrgetter(
    *attrs.fields_dict(ScheduledMachineStatus).keys() - {*_REPORTING_FIELDS, "shutdown"}
)
_UNRECOVERABLE_FIELDS: Final = attrgetter(
    "machine_ref", "bootstrap_ref", "infrastructure_ref", "node_ref", "last_node", "last_host", "provider_id",
    "reclaim",
)  # fmt: skip
"""Status fields that cannot be derived again once the Machine and its Node are gone."""


def decide(observation: Observation, now: datetime, policy: Policy = DEFAULT_POLICY) -> Decision:
    """Return the new status of one machine, the actions to perform, and when to requeue it.

    Args:
        observation: everything that was read about the machine.
        now: the instant of the observation, with a time zone.
        policy: the operator's settings.

    Raises:
        TypeError: `now` has no time zone, or an argument or a part of the observation has the wrong type.
    """
    require_observation(observation)
    require_type("policy", policy, Policy, "a Policy")
    way = way_of(observation.machine)
    context = way.context_of(observation, require_aware(now, "now"), policy)
    for step in _BEFORE_THE_PLAN:
        if (decision := step(context)) is not None:
            return decision
    plan = way.plan_for(context)
    if isinstance(plan, Decision):
        # No plan is possible yet: this decision first stores something that the plan needs.
        return plan
    if not plan.parts_to_read:
        plan = _with_rules_of_every_phase(way, context, plan)
    if plan.parts_to_read:
        return Decision(status=context.status, confirm=plan.parts_to_read)
    return _with_hold_copied(context, _to_decision(way, context, plan))


def node_to_stop(context: ReconcileContext) -> NodeView | None:
    """Return the Node whose pods must be stopped at once, or None. It uses the same target as `decide`.

    The controller calls this apart from `decide`, so that an owner gets the host back even while the removal
    waits for something else.
    """
    return None if is_let_go(context.machine) else way_of(context.machine).node_to_stop(context)


def _skip_if_let_go(context: ReconcileContext) -> Decision | None:
    return Decision(status=context.status) if is_let_go(context.machine) else None


def _take_ownership(context: ReconcileContext) -> Decision | None:
    """Return a decision that only adds our finalizer and corrects owner references; None if not needed.

    A wrong owner reference is urgent: the garbage collector deletes an object if no owner has that uid.
    """
    groups = _ownership_groups(context)
    last_reconcile_failed = context.obs.failure is not None
    if not groups or last_reconcile_failed:
        return None
    return Decision(status=context.status, groups=groups)


def _restore_hold(context: ReconcileContext) -> Decision | None:
    """Return a decision that restores a hold to status from its copy (`reclaim/hold_copy.py`); else None."""
    hold = restored_hold(context)
    if hold is None or _copy_must_wait(context):
        return None
    return Decision(status=attrs.evolve(context.status, reclaim=hold))


def _remove_released_copy(context: ReconcileContext) -> Decision | None:
    """Return a decision that only removes the copy of a released hold; None if not needed.

    The copy is removed before the hold leaves status: `_restore_hold` would otherwise bring the hold back.
    """
    last_reconcile_failed = context.obs.failure is not None
    if not has_outdated_copy(context) or last_reconcile_failed or _copy_must_wait(context):
        return None
    return Decision(status=context.status, groups=(best_effort(*copy_hold(context)),))


_BEFORE_THE_PLAN: Final = (_skip_if_let_go, _take_ownership, _restore_hold, _remove_released_copy)


def _with_rules_of_every_phase(way: Way[Any], context: ReconcileContext, plan: Plan) -> Plan:
    plan = _with_memory_deletions(context, plan)
    if plan.nothing_exists:
        return plan
    if way.tends_node(context):
        # The upkeep must taint the Node of an absent host before its pods are deleted, or the scheduler would
        # bind their replacements to the same Node.
        return with_pods_ended(context, with_upkeep(context, plan))
    # With Cluster API, a deleted Machine keeps its Node and pods while the provider waits for the host.
    waits_for_reset = context.has_host and not context.loan_goes_on
    return with_pods_ended(context, plan) if waits_for_reset else plan


def _with_memory_deletions(context: ReconcileContext, plan: Plan) -> Plan:
    """Add the deletion of the pods whose memory the owner needs, even during a drain."""
    deletions = memory_deletions(context)
    return attrs.evolve(plan, groups=(*plan.groups, best_effort(*deletions))) if deletions else plan


def _with_hold_copied(context: ReconcileContext, decision: Decision) -> Decision:
    """Add the actions that copy the hold to its annotation, unless the decision changes status.

    The annotation and the status would be written with the same resourceVersion, so one write would conflict.
    """
    copy_actions = copy_hold(context)
    if not copy_actions or _copy_must_wait(context) or decision.status != context.status:
        return decision
    return attrs.evolve(decision, groups=(*decision.groups, best_effort(*copy_actions)))


def _copy_must_wait(context: ReconcileContext) -> bool:
    """Whether to postpone writing or removing a hold's copy, and restoring the hold from it.

    These steps wait while the machine is being deleted, and until an urgent removal has freed the host.
    """
    if context.machine.metadata.deleting:
        return True
    may_still_be_lent = context.may_keep_host
    return may_still_be_lent and context.target.manner is Manner.NOW


def _to_decision(way: Way[Any], context: ReconcileContext, plan: Plan) -> Decision:
    if not plan.write_status:
        return _decision_without_status_write(context, plan)
    findings = way.findings_of(context, plan)
    reported = report(context, plan, findings)
    last_reconcile_failed = context.obs.failure is not None
    # A ScheduledMachine that is about to vanish normally needs no further status or Events.
    is_about_to_vanish = (
        plan.nothing_exists and context.machine.metadata.deleting and not last_reconcile_failed
    )
    needs_last_status = is_about_to_vanish and _last_status_matters(context, reported)
    skips_write = is_about_to_vanish and not needs_last_status
    status = context.status if skips_write else reported.status
    ownership_retries = _ownership_groups(context) if last_reconcile_failed else ()
    stores_status_first = needs_last_status or _must_store_status_first(
        context, plan, status, reported.events
    )
    spec_dry_run_at = findings.check_at
    return Decision(
        status=status,
        intent=stores_status_first,
        groups=ownership_retries + plan.groups,
        events=() if skips_write else reported.events,
        wake_at=_next_requeue_at(context, plan, other_times=(*reported.requeue_times, spec_dry_run_at)),
        late_at=reported.late_at,
        check_spec=spec_dry_run_at is not None and spec_dry_run_at <= context.now,
        due_record=None if plan.groups else due_record(context, status),
        due_size=None if plan.groups else due_size(context, status),
        stops_pods=plan.stops_pods,
        overdue_node=reported.overdue_node,
        log_message=reported.log_message,
    )


def _decision_without_status_write(context: ReconcileContext, plan: Plan) -> Decision:
    """Return the decision for a plan that creates objects. The next reconcile sees them and writes status."""
    # Status reports a provider's stale answer only after a grace period, so requeue when that period ends.
    stale_grace_ends_at = verdicts.stale_until(context.verdict, context.now)
    wake_at = _next_requeue_at(context, plan, other_times=(stale_grace_ends_at,))
    return Decision(status=context.status, intent=False, groups=plan.groups, wake_at=wake_at)


def _last_status_matters(context: ReconcileContext, reported: Report) -> bool:
    leaves_host_to_a_person = any(event.reason in _LEFT_BEHIND_REASONS for event in reported.events)
    # If another finalizer keeps the object, its last status must not say that the host is lent.
    has_other_finalizer = not _SHORT_LIVED_FINALIZERS.issuperset(context.machine.metadata.finalizers)
    return leaves_host_to_a_person or (has_other_finalizer and reported.status != context.status)


def _must_store_status_first(
    context: ReconcileContext, plan: Plan, status: ScheduledMachineStatus, events: tuple[Event, ...]
) -> bool:
    """Return `Decision.intent`. A status that only informs users must not delay the actions."""
    last_reconcile_failed = context.obs.failure is not None
    # The kill switch's wait for the kubelet has to end even if no status can be stored.
    is_killing_pods = context.machine.intent.kill_switch and plan.stops_pods and context.may_keep_host
    if (not plan.groups or last_reconcile_failed) and not is_killing_pods:
        return True
    if context.machine.intent.kill_switch:
        # A kill switch is urgent, so its actions wait only for facts that would otherwise be lost. Its own
        # Event is no such fact: the next controller sees the kill switch in the spec.
        return _crash_would_lose_facts(context.status, status, events)
    if context.target.up and not status.ready and has_disproved_loan(context):
        # Opening the Node would erase the only sign that it was closed during an outage.
        return True
    # LENT_TOO_LONG is exempt: the removal is late already, and must not also wait for this warning.
    if any(event.severity is EventType.WARNING and event.reason != LENT_TOO_LONG for event in events):
        return True
    does_more_than_upkeep = any(
        not isinstance(action, UPKEEP_ACTION_TYPES) for action in actions_in(plan.groups)
    )
    may_have_changed = status is not context.status  # only saves the comparison of the fields
    return does_more_than_upkeep and may_have_changed and _successor_needs(context.status, status)


def _crash_would_lose_facts(
    stored: ScheduledMachineStatus, new: ScheduledMachineStatus, events: tuple[Event, ...]
) -> bool:
    """Whether the new status or its Events have facts that no controller can find again after the actions."""
    # The actions put a removed taint back on the Node. Only this Event then shows that the taint was missing.
    restores_taint = any(event.reason == CLOSED_TAINT_REMOVED for event in events)
    return restores_taint or _UNRECOVERABLE_FIELDS(stored) != _UNRECOVERABLE_FIELDS(new)


def _successor_needs(stored: ScheduledMachineStatus, new: ScheduledMachineStatus) -> bool:
    """Whether a controller that takes over after a crash needs the new status to decide correctly."""
    # The direct comparison only saves time: it avoids two copies if `shutdown` is unchanged.
    if stored.shutdown != new.shutdown and (
        _without_reporting_fields(stored.shutdown) != _without_reporting_fields(new.shutdown)
    ):
        return True
    return _RELIED_ON_FIELDS(stored) != _RELIED_ON_FIELDS(new)


def _without_reporting_fields(shutdown: Shutdown | None) -> Shutdown | None:
    # The number of pods becomes 0 or 1: it only matters whether there were pods to stop.
    if shutdown is None:
        return None
    pods = min(shutdown.remaining_pods or 0, 1)
    return attrs.evolve(shutdown, remaining_pods=pods, blocked_by=(), cordoned=False)


def _next_requeue_at(
    context: ReconcileContext, plan: Plan, other_times: tuple[datetime | None, ...]
) -> datetime | None:
    """Return the next instant at which time alone could change the decision; None for never."""
    override = context.facts.override
    host_report = context.facts.owner_need.host
    # `next_eviction_at` ignores jumps of the wall clock during the removal, so add them for the requeue.
    next_evictions = [
        add_clamped(pods.next_eviction_at, context.obs.clock_set_by) for pods in context.obs.returning
    ]
    candidates = (
        *plan.requeue_times,
        *other_times,
        *next_evictions,
        verdicts.overdue_at(context.verdict),
        steady_at(context.schedule_status, context.policy.unsteady_window),
        hold_until(context.machine) if context.status.reclaim is not None else None,
        override.until if isinstance(override, Override) else None,
        host_report.kept_until,
        host_report.check_at,  # the ask (`wanted-until`) needs renewal or expires, or its reply expires
    )
    return min([at for at in candidates if at is not None and at > context.now], default=None)


def _ownership_groups(context: ReconcileContext) -> tuple[Group, ...]:
    meta = context.machine.metadata
    groups = (best_effort(*context.adoptions),) if context.adoptions else ()
    if meta.deleting or FINALIZER in meta.finalizers:
        return groups
    return (*groups, required(AddFinalizer(resource_version=meta.resource_version)))
