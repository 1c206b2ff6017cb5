"""Derive the new status from the observation and the plan."""

from datetime import datetime, timedelta
from typing import Final, TypeAlias

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import MOST_CONDITIONS, Condition, ObjectReference, in_brief
from fivespot.core.api.common import condition as condition_of
from fivespot.core.api.scheduled_machine import (
    Decider,
    LastJoin,
    ScheduledMachineStatus,
    Taint,
)
from fivespot.core.decision import messages
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision import verdict as verdicts
from fivespot.core.decision.actions import Event, Severity
from fivespot.core.decision.context import ReconcileContext, reference
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Absent, Present, Unknown, value_of
from fivespot.core.decision.observation import CapiMachineView, DependentView, Failure
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.plan import Plan
from fivespot.core.decision.up.node_agent import agent_condition
from fivespot.core.errors import InvalidSpec
from fivespot.core.instant import later

_AT_ONCE: Final = frozenset({"Forbidden", "Invalid", reasons.REFERENCES_INVALID})
"""Failures that a retry does not fix. The phase becomes Error without a delay."""
_ACTIVE: Final = Phase.ACTIVE.value
_NAME_CONFLICT: Final = reasons.NAME_CONFLICT
_WARNINGS: Final = frozenset(
    {
        reasons.MACHINE_CREATION_FAILED, reasons.MACHINE_DELETION_FAILED, reasons.MACHINE_MISSING, reasons.PROVISIONING_TIMED_OUT,
        reasons.FINALIZER_CLEANUP_TIMED_OUT, reasons.NODE_DRAIN_TIMED_OUT, reasons.NODE_DRAIN_FAILED, reasons.KILL_SWITCH_ACTIVATED, reasons.NAME_CONFLICT,
        reasons.PERMISSION_DENIED, reasons.REFERENCES_INVALID, reasons.TAINT_OWNERSHIP_CONFLICT, reasons.PATCH_FAILED, reasons.NODE_NOT_READY,
        reasons.CHILD_CLUSTER_UNREACHABLE, reasons.NODE_NOT_FOUND,
    }
)  # fmt: skip
_NEXT_FIELDS: Final = ("next_transition", "next_activation", "next_cleanup")
_OF_A_MACHINE: Final = (
    reasons.NODE_TAINTED,
    reasons.CHILD_CLUSTER_REACHABLE,
    reasons.RECLAIM_HONOURED,
    reasons.AGENT_PROJECTED,
)
"""Conditions that describe an existing machine. They are removed together with it."""

_NewCondition: TypeAlias = tuple[str, str, str, str]
"""Type, status, reason and message of a condition."""


@attrs.frozen(kw_only=True)
class Report:
    """The new status, the Events for its changes, and when it may change again."""

    status: ScheduledMachineStatus
    events: tuple[Event, ...]
    wakes: tuple[datetime | None, ...]


def report(context: ReconcileContext, plan: Plan) -> Report:
    """Return the new status. Fields whose source could not be read stay as stored."""
    failed_until = None
    if context.obs.failure is not None and not context.obs.failure.of_agent:
        plan, failed_until = _overlay_failure(context, plan, context.obs.failure)
    stored = context.status
    phase = plan.phase.value if plan.phase is not None else stored.phase
    ready = phase == _ACTIVE and _node_ready(context, plan)
    capi = context.capi.value if isinstance(context.capi, Present) else None
    upcoming, opens, closes = _next_changes(context)
    message = f"{plan.message}{plan.remedy}" or stored.message
    if plan.message and context.target.up and context.target.decider is Decider.OVERRIDE:
        # The message of a removal contains the override already.
        message = f"{plan.message}; {context.target.why}"
    conditions, told = _conditions(context, plan, ready=ready, message=message or "")
    created = capi.metadata.created_at if capi is not None else None
    last_join, failed_joins = _join_history(context, created, ready=ready)
    status = ScheduledMachineStatus(
        phase=phase,
        ready=ready,
        in_schedule=context.schedule.active,
        message=message,
        observed_generation=context.machine.metadata.generation,
        decided_by=context.target.decider.value,
        conditions=conditions,
        machine_ref=_reference(plan, capi, stored.machine_ref),
        bootstrap_ref=_reference(plan, value_of(context.bootstrap), stored.bootstrap_ref),
        infrastructure_ref=_reference(plan, value_of(context.infrastructure), stored.infrastructure_ref),
        node_ref=plan.node_ref,
        last_node=plan.last_node,
        provider_id=_provider_id(plan, capi, stored.provider_id),
        applied_node_taints=_taints(plan, stored),
        last_scheduled_time=created or stored.last_scheduled_time,
        last_join=last_join,
        failed_joins=failed_joins,
        next_activation=opens,
        next_cleanup=closes,
        next_transition=upcoming,
        spot_schedule=context.spot,
        shutdown=plan.shutdown,
        reclaim=plan.reclaim,
        provisioning=plan.provisioning,
    )
    changed = status != stored
    throttled_until = _throttled_until(context, status) if changed else None
    if throttled_until is not None:
        status, changed = stored, False
    return Report(
        status=status,
        events=_change_events(context, status, plan, told) if changed else (),
        wakes=(failed_until, throttled_until, verdicts.stale_until(context.verdict, context.now)),
    )


def _overlay_failure(context: ReconcileContext, plan: Plan, failure: Failure) -> tuple[Plan, datetime | None]:
    """Set phase Error if a step keeps failing, else return when to do so. The actions stay, so the retries go on."""
    until = later(failure.since, context.policy.error_after)
    reason = _failure_reason(failure)
    message = messages.step_failed(failure.step, failure.message)
    if failure.reason in _AT_ONCE or context.now >= until:
        return attrs.evolve(plan, phase=Phase.ERROR, reason=reason, message=message), None
    if failure.reason == _NAME_CONFLICT:
        return attrs.evolve(plan, reason=reason, message=message), until
    return plan, until


def _failure_reason(failure: Failure) -> str:
    if failure.reason == "Forbidden":
        return reasons.PERMISSION_DENIED
    if failure.reason in (_NAME_CONFLICT, reasons.REFERENCES_INVALID):
        return failure.reason
    verb = failure.step.partition(" ")[0]
    return {
        "create": reasons.MACHINE_CREATION_FAILED,
        "delete": reasons.MACHINE_DELETION_FAILED,
        "evict": reasons.NODE_DRAIN_FAILED,
        "taint": reasons.PATCH_FAILED,
    }.get(verb, reasons.PATCH_FAILED)


def _node_ready(context: ReconcileContext, plan: Plan) -> bool:
    node = value_of(context.node)
    if plan.phase is None and isinstance(context.node, Unknown):
        return bool(context.status.ready)
    return node is not None and node.ready


def _reference(
    plan: Plan, view: CapiMachineView | DependentView | None, stored: ObjectReference | None
) -> ObjectReference | None:
    if plan.clear:
        return None
    if view is None:
        return stored
    if stored is not None and stored.uid == view.metadata.uid and stored.api_version == view.api_version:
        return stored
    return reference(view)


def _provider_id(plan: Plan, capi: CapiMachineView | None, stored: str | None) -> str | None:
    if plan.clear:
        return None
    return (capi.provider_id or None) if capi else stored


def _join_history(
    context: ReconcileContext, created: datetime | None, *, ready: bool
) -> tuple[LastJoin | None, int | None]:
    """Return when the host last joined, and how often it has failed to join since then.

    Args:
        context: what was observed.
        created: when the CAPI Machine was created; None without one.
        ready: whether the host has joined.
    """
    stored = context.status
    failed = stored.failed_joins
    if created is not None and created != stored.last_scheduled_time:
        failed = (failed or 0) + 1
    if created is None or not ready or not failed:
        return stored.last_join, failed
    # An adopted machine joined long ago, not now.
    usual = created <= context.now <= later(created, context.policy.provisioning_timeout)
    return LastJoin(started_at=created, joined_at=context.now) if usual else stored.last_join, None


def _taints(plan: Plan, stored: ScheduledMachineStatus) -> tuple[Taint, ...]:
    if plan.taints is not None:
        return plan.taints.applied
    return () if plan.clear else stored.applied_node_taints


def _next_changes(context: ReconcileContext) -> tuple[datetime | None, datetime | None, datetime | None]:
    """Return the next change of the target, and the provider's next activation and cleanup.

    The latter two stay as stored while the provider cannot be read.
    """
    verdict, due = context.verdict, context.verdict.next_transition
    if verdict.active is None:
        opens, closes = context.status.next_activation, context.status.next_cleanup
    else:
        opens, closes = (None, due) if verdict.active else (due, None)
    overridden = context.target.decider is Decider.OVERRIDE
    return context.target.until if overridden else opens or closes, opens, closes


def _throttled_until(context: ReconcileContext, status: ScheduledMachineStatus) -> datetime | None:
    """Return when to write a status in which only the next transition has changed; None to write now."""
    stored, written = context.status, context.obs.status_written_at
    if written is None or written > context.now:
        return None
    due = later(written, context.policy.next_transition_interval)
    if context.now >= due:
        return None
    as_stored = {name: getattr(stored, name) for name in _NEXT_FIELDS}
    return due if attrs.evolve(status, **as_stored) == stored else None


# Conditions


def _conditions(
    context: ReconcileContext, plan: Plan, *, ready: bool, message: str
) -> tuple[tuple[Condition, ...], tuple[Event, ...]]:
    """Return the new conditions and their Events. Conditions that others set stay, if there is room."""
    stored = context.status.conditions
    taint, ignored = plan.taints.condition if plan.taints is not None else None, _ignored_request(context)
    agent = agent_condition(context)
    wanted = (
        (reasons.READY, "True" if ready else "False", plan.reason, message),
        _scheduled(context, plan),
        _resolved(context),
        _machine_ready(plan),
        _references_valid(context),
        (reasons.NODE_TAINTED, *taint) if taint is not None else None,
        (reasons.AGENT_PROJECTED, *agent) if agent is not None else None,
        _child_reachable(context),
        ignored,
        _host_unique(context),
        _status_stored(context),
    )
    generation = context.machine.metadata.generation
    found = {entry.type: entry for entry in stored}
    news = False
    for entry in wanted:
        if entry is None:
            continue
        of_type, status, reason, text = entry
        before = found.get(of_type)
        if (
            before is None
            or before.message != text
            or before.reason != reason
            or before.status != status
            or before.observed_generation != generation
        ):
            found[of_type] = _condition(context, before, entry)
            news = True
    if agent is None and isinstance(context.node, Present):
        news = found.pop(reasons.AGENT_PROJECTED, None) is not None or news
    for name in _outdated(context, plan, ignored):
        news = found.pop(name, None) is not None or news
    if not news:
        return stored, ()
    # The server refuses a status with too many conditions, and without a stored status no removal begins.
    others = [name for name in found if name not in reasons.CONDITION_TYPES]
    for name in others[: max(0, len(found) - MOST_CONDITIONS)]:
        del found[name]
    return tuple(found.values()), _condition_events(context, ignored)


def _condition_events(context: ReconcileContext, ignored: _NewCondition | None) -> tuple[Event, ...]:
    """Return Events for an ignored reclaim request, and for a provider that is ignored from now on."""
    before = condition_of(context.status.conditions, ignored[0]) if ignored is not None else None
    found = []
    if ignored is not None and (before is None or before.message != ignored[3]):
        found.append(Event(severity=Severity.WARNING, reason=ignored[2], message=ignored[3]))
    stored, spot = context.status.spot_schedule, context.spot
    if spot.ignored_answer is not None and (stored is None or stored.ignored_answer is None):
        text = spot.message or ""
        found.append(Event(severity=Severity.WARNING, reason=reasons.PROVIDER_UNSTEADY, message=text))
    return tuple(found)


def _outdated(context: ReconcileContext, plan: Plan, ignored: _NewCondition | None) -> tuple[str, ...]:
    """Return the types of the conditions to remove."""
    # Only the answer to a write shows whether the server stores all fields again.
    stored = (
        (reasons.STATUS_STORED,) if context.obs.status_written_at and not context.obs.pruned_fields else ()
    )
    host = () if context.obs.same_host else (reasons.HOST_UNIQUE,)
    if plan.clear:
        return _OF_A_MACHINE + stored + host
    taints = (reasons.NODE_TAINTED,) if plan.taints is not None and plan.taints.condition is None else ()
    request = (reasons.RECLAIM_HONOURED,) if ignored is None and isinstance(context.node, Present) else ()
    return taints + request + stored + host


def _condition(context: ReconcileContext, before: Condition | None, wanted: _NewCondition) -> Condition:
    """Return a condition. Its transition time changes only with its status."""
    of_type, status, reason, message = wanted
    same = before is not None and before.status == status
    return Condition(
        type=of_type,
        status=status,
        reason=reason,
        message=in_brief(message),
        last_transition_time=before.last_transition_time if same and before else _whole_second(context.now),
        observed_generation=context.machine.metadata.generation,
    )


def _whole_second(at: datetime) -> datetime:
    """Drop microseconds: metav1.Time has none, and the difference would cause another write."""
    return at - timedelta(microseconds=at.microsecond)


_SCHEDULED = {
    Decider.DELETED: reasons.MACHINE_DELETED,
    Decider.KILL_SWITCH: reasons.KILL_SWITCH_ACTIVATED,
    Decider.RECLAIM: reasons.EMERGENCY_RECLAIM,
    Decider.DISABLED: reasons.SCHEDULE_DISABLED,
    Decider.CLUSTER_DELETING: reasons.SCHEDULE_INACTIVE,
    Decider.NEVER_RESOLVED: reasons.AWAITING_SCHEDULE,
}


def _scheduled(context: ReconcileContext, plan: Plan) -> _NewCondition:
    decider = context.target.decider
    text = plan.scheduled or context.target.why
    if isinstance(context.facts.override, InvalidSpec):
        text = f"{text}; {context.facts.override}"
    if context.target.up:
        return reasons.SCHEDULED, "True", reasons.SCHEDULE_ACTIVE, text
    reason = _SCHEDULED.get(decider, reasons.SCHEDULE_INACTIVE)
    if decider is Decider.RECLAIM and plan.clear:
        reason = reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE
    return reasons.SCHEDULED, "False", reason, text


def _resolved(context: ReconcileContext) -> _NewCondition | None:
    spot = context.spot
    if spot.reason is None or (context.verdict.active is None and spot is context.status.spot_schedule):
        return None
    message = spot.message or ""
    overdue = verdicts.overdue_at(context.verdict)
    if overdue is not None and context.now >= overdue:
        text = messages.provider_overdue(message)
        return reasons.SPOT_SCHEDULE_RESOLVED, "True", reasons.PROVIDER_STALE, text
    return reasons.SPOT_SCHEDULE_RESOLVED, "True" if spot.resolved else "False", spot.reason, message


def _machine_ready(plan: Plan) -> _NewCondition | None:
    if plan.machine_ready is not None:
        return (reasons.MACHINE_READY, *plan.machine_ready)
    if plan.phase is None:
        return None
    return reasons.MACHINE_READY, "False", plan.reason, plan.message


def _references_valid(context: ReconcileContext) -> _NewCondition:
    problems = context.machine.problems
    if problems:
        return reasons.REFERENCES_VALID, "False", reasons.REFERENCES_INVALID, str(problems[0])
    failure = context.obs.failure
    if failure is not None and failure.reason == reasons.REFERENCES_INVALID:
        return reasons.REFERENCES_VALID, "False", reasons.REFERENCES_INVALID, failure.message
    if isinstance(context.obs.cluster, Absent) and isinstance(context.capi, Present):
        text = messages.cluster_missing_for_machine(context.machine.intent.cluster_name)
        return reasons.REFERENCES_VALID, "False", reasons.REFERENCES_INVALID, text
    obs = context.obs
    for part in (obs.capi_machine, obs.cluster, obs.infrastructure, obs.bootstrap):
        if isinstance(part, Unknown) and not part.served:
            return reasons.REFERENCES_VALID, "False", reasons.REFERENCES_INVALID, part.why
        # A missing permission does no harm until the machine is removed. Report it before.
        if isinstance(part, Unknown) and part.reason == reasons.PERMISSION_DENIED:
            return reasons.REFERENCES_VALID, "Unknown", part.reason, part.why
    return reasons.REFERENCES_VALID, "True", reasons.RESOLVED, messages.SPEC_VALID


def _child_reachable(context: ReconcileContext) -> _NewCondition | None:
    for part in (context.node, context.obs.pods):
        if isinstance(part, Unknown) and part.reason in CHILD_OUT_OF_REACH:
            return reasons.CHILD_CLUSTER_REACHABLE, "Unknown", part.reason, part.why
    # Nodes were read, even if ours is not among them: the child cluster is reachable again.
    doubted = condition_of(context.status.conditions, reasons.CHILD_CLUSTER_REACHABLE) is not None
    if isinstance(context.node, Present) or (isinstance(context.node, Absent) and doubted):
        return reasons.CHILD_CLUSTER_REACHABLE, "True", reasons.RESOLVED, messages.CHILD_REACHABLE
    return None


def _host_unique(context: ReconcileContext) -> _NewCondition | None:
    """Report a host that two machines share. Cluster API would install it for the newer one."""
    other = context.obs.same_host
    if not other:
        return None
    meta = context.machine.metadata
    text = messages.host_shared(f"{meta.namespace}/{meta.name}", other, context.machine.host)
    return reasons.HOST_UNIQUE, "False", reasons.HOST_SHARED, text


def _ignored_request(context: ReconcileContext) -> _NewCondition | None:
    """Report a reclaim request that the machine does not honour.

    Leave it on the Node: an agent that still sees the program would write it again and again. It counts once the user enables reclaim.
    """
    request, record = context.request, context.status.reclaim
    if request is None or context.machine.intent.reclaim_enabled:
        return None
    if reclaims.in_progress(record) or reclaims.held(record):
        return None
    text = messages.request_ignored(request.requested_at, request.reason)
    return reasons.RECLAIM_HONOURED, "False", reasons.RECLAIM_NOT_ENABLED, text


def _status_stored(context: ReconcileContext) -> _NewCondition | None:
    """Report that the API server drops fields of status. This process has them in memory; the next one will not."""
    lost = context.obs.pruned_fields
    if not lost:
        return None
    return reasons.STATUS_STORED, "False", reasons.CRD_OUTDATED, messages.crd_outdated(lost)


# Events


def _change_events(
    context: ReconcileContext, status: ScheduledMachineStatus, plan: Plan, told: tuple[Event, ...]
) -> tuple[Event, ...]:
    """Return the Events of plan and conditions, and one if phase or reason changed."""
    events = plan.events + told
    before = condition_of(context.status.conditions, reasons.READY)
    after = condition_of(status.conditions, reasons.READY)
    changed = status.phase != context.status.phase or (before.reason if before else None) != (
        after.reason if after else None
    )
    if not changed or after is None or any(event.reason == after.reason for event in events):
        return events
    severity = Severity.WARNING if after.reason in _WARNINGS else Severity.NORMAL
    text = f"{status.phase}: {after.message}"
    return (*events, Event(severity=severity, reason=after.reason, message=text))
