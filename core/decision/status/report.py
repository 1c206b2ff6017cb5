"""Derive the new status from the observation and the plan."""

from datetime import datetime
from typing import Final, NamedTuple

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_record import MachineRecord
from fivespot.core.api.machine_status import LastJoin, ScheduledMachineStatus, Taint
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Event
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.lending import unreachable
from fivespot.core.decision.node.agent_readiness import agent_readiness
from fivespot.core.decision.node.eviction_timer import unready_taints
from fivespot.core.decision.node.takes_no_pods import with_node_that_takes_no_pods
from fivespot.core.decision.observation import Failure, StepKind
from fivespot.core.decision.owner.need import loan_after_keep
from fivespot.core.decision.phase import Existence, Phase, phase_of
from fivespot.core.decision.plan import ConditionState, Findings, Plan
from fivespot.core.decision.reclaim.forgetting import kept_reclaim
from fivespot.core.decision.record.keeping import next_record
from fivespot.core.decision.record.last_size import next_size
from fivespot.core.decision.status.conditions import Sources, conditions_of
from fivespot.core.decision.status.progress import stalls_at
from fivespot.core.decision.status.public_text import message_without_cause
from fivespot.core.decision.status.return_deadline import return_deadline_of
from fivespot.core.decision.want import verdict as verdicts
from fivespot.core.decision.want.target import offer_of
from fivespot.core.texts.commands import with_ending
from fivespot.core.times.instant import add_clamped

_PERMANENT_FAILURES: Final = frozenset({"Forbidden", "Invalid", reasons.REFERENCES_INVALID})
"""Failures that a retry does not fix. The phase becomes Error without a delay."""
_NEXT_FIELDS: Final = ("next_transition", "next_activation", "next_cleanup")


@attrs.frozen(kw_only=True)
class Report:
    """The new status, the Events for its changes, and when it may change again."""

    status: ScheduledMachineStatus
    events: tuple[Event, ...]
    requeue_times: tuple[datetime | None, ...]
    late_at: datetime | None
    overdue_node: str
    log_message: str


class _NextChanges(NamedTuple):
    """The next change of the target, and the provider's next activation and cleanup."""

    transition: datetime | None
    activation: datetime | None
    cleanup: datetime | None


def report(context: ReconcileContext, plan: Plan, findings: Findings) -> Report:
    """Return the new status, the Events for its changes, and the times at which to compute it again."""
    plan, error_at = _overlay_failure(context, plan)
    stored = context.status
    phase = phase_of(context.goal, plan.state, stored.phase)
    ready = phase == Phase.ACTIVE.value and _node_ready(context, plan)
    upcoming = _next_changes(context)
    message = _status_message(context, plan, findings)
    host_return = return_deadline_of(context, node_stays=findings.node_stays)
    agent = agent_readiness(context)
    # This adds the condition NodeUndisturbed if a pressure taint or a foreign cordon keeps pods away.
    plan, pressure_recheck_at = with_node_that_takes_no_pods(context, plan)
    ready_condition = ConditionState("True" if ready else "False", plan.reason, message or "")
    sources = Sources(context, plan, findings, ready=ready_condition, late=host_return.condition, agent=agent)
    conditions, condition_events = conditions_of(sources, phase)
    loan_began = context.loan_began_at
    last_join, failed_joins = _join_history(context, loan_began, ready=ready)
    reclaim, reclaim_expires_at = kept_reclaim(context, plan)
    status = ScheduledMachineStatus(
        phase=phase,
        ready=ready,
        in_schedule=context.schedule.active,
        message=message,
        observed_generation=context.machine.metadata.generation,
        decided_by=context.target.decider.value,
        conditions=conditions,
        machine_ref=findings.machine_ref,
        bootstrap_ref=findings.bootstrap_ref,
        infrastructure_ref=findings.infrastructure_ref,
        node_ref=plan.node_ref,
        lent_since=findings.lent_since,
        last_node=plan.last_node,
        last_host=findings.last_host,
        provider_id=findings.provider_id,
        applied_node_taints=_applied_taints(plan, stored),
        unready_taints=unready_taints(context) or None,
        last_scheduled_time=loan_began or stored.last_scheduled_time,
        last_join=last_join,
        failed_joins=failed_joins,
        next_activation=upcoming.activation,
        next_cleanup=upcoming.cleanup,
        next_transition=upcoming.transition,
        kept_until=context.facts.owner_need.host.kept_until,
        connection_kept=_uses_old_connection(context) if unreachable(conditions) else None,
        return_deadline=host_return.deadline,
        spot_schedule=context.schedule_status,
        spec_check=findings.spec_check,
        shutdown=plan.shutdown,
        reclaim=reclaim,
        provisioning=plan.provisioning,
        record=_stored_record_unless_disabled(context),
        last_size=stored.last_size,
    )
    has_changed = status != stored
    throttled_until = _throttled_until(context, status) if has_changed else None
    if throttled_until is not None:
        status = stored
        has_changed = False
    # These two fields serve only reports, so they change only with another field; but see `due_record`.
    if has_changed and (size := next_size(context, status)) != stored.last_size:
        status = attrs.evolve(status, last_size=size)
    if has_changed and context.obs.keeps_record:
        status = attrs.evolve(status, record=next_record(context, status))
    return Report(
        status=status,
        events=_change_events(context, status, plan, condition_events) if has_changed else (),
        late_at=host_return.late_at,
        overdue_node=agent.overdue_node,
        log_message=_log_message(context, plan, status),
        requeue_times=(
            host_return.late_at,
            agent.until,
            pressure_recheck_at,
            error_at,
            throttled_until,
            reclaim_expires_at,
            stalls_at(context, plan),
            verdicts.stale_until(context.verdict, context.now),
        ),
    )


def _log_message(context: ReconcileContext, plan: Plan, status: ScheduledMachineStatus) -> str:
    hides_cause = context.obs.keeps_record is False
    return (message_without_cause(context, plan) if hides_cause else None) or status.message or ""


def _uses_old_connection(context: ReconcileContext) -> bool:
    return context.obs.access_lost is not None


def _stored_record_unless_disabled(context: ReconcileContext) -> MachineRecord | None:
    return None if context.obs.keeps_record is False else context.status.record


def _status_message(context: ReconcileContext, plan: Plan, findings: Findings) -> str | None:
    if not plan.message:
        return plan.remedy or context.status.message
    # If an override keeps the host lent, say so instead of the remedy. An override that takes the host out
    # needs no such ending, because the plan's message names it.
    ending = f"; {context.target.why}" if context.target.is_override_on else plan.remedy
    message = with_ending(plan.message, ending)
    if plan.nothing_exists and findings.host_reset is not None:
        return f"{findings.host_reset.message}; {message}"
    return message


def _overlay_failure(context: ReconcileContext, plan: Plan) -> tuple[Plan, datetime | None]:
    """Return the plan changed to report a failed step, and when that failure will set the phase Error.

    The time is None if there is no failure to report, or if the plan sets the phase Error now. It does so for
    a step that keeps failing, or that no retry can fix. The actions are still retried.
    """
    failure = context.obs.failure
    # A failure to set up the node agent, or to copy a hold to the Node, is only logged and retried.
    if failure is None or failure.kind in (StepKind.AGENT, StepKind.COPY_HOLD):
        return plan, None
    error_at = add_clamped(failure.since, context.policy.error_after)
    reason = _failure_reason(failure)
    message = messages.step_failed(failure.step, failure.message)
    failed = attrs.evolve(plan, reason=reason, message=message, reports_failure=True)
    if failure.reason in _PERMANENT_FAILURES or context.now >= error_at:
        return attrs.evolve(failed, state=Existence.FAILING), None
    # Before `error_at`, only a name conflict shows in the reason and the message.
    if failure.reason == reasons.NAME_CONFLICT:
        return failed, error_at
    return plan, error_at


def _failure_reason(failure: Failure) -> str:
    if failure.reason == "Forbidden":
        return reasons.PERMISSION_DENIED
    if failure.reason in (reasons.NAME_CONFLICT, reasons.REFERENCES_INVALID):
        return failure.reason
    return {
        StepKind.CREATE: reasons.MACHINE_CREATION_FAILED,
        StepKind.DELETE_MACHINE: reasons.MACHINE_DELETION_FAILED,
        StepKind.DELETE: reasons.MACHINE_DELETION_FAILED,
        StepKind.EVICT: reasons.NODE_DRAIN_FAILED,
    }.get(failure.kind, reasons.PATCH_FAILED)


def _node_ready(context: ReconcileContext, plan: Plan) -> bool:
    node = value_of(context.node)
    keeps_phase = plan.state is None
    if keeps_phase and isinstance(context.node, Unknown):
        return bool(context.status.ready)
    return node is not None and node.ready


def _join_history(
    context: ReconcileContext, loan_began: datetime | None, *, ready: bool
) -> tuple[LastJoin | None, int | None]:
    """Return when the host last joined, and how often it has failed to join since then.

    Each new loan counts as a failed join until its Node is `ready`, which resets the count to None.
    `loan_began` is None if the host is not lent.
    """
    stored = context.status
    failed_joins = stored.failed_joins
    if loan_began is None:
        return stored.last_join, failed_joins
    is_new_loan = loan_began != stored.last_scheduled_time
    # A plain Node that is found open has a loan even if the machine should not be lent. Do not count that.
    if is_new_loan and context.target.up:
        failed_joins = (failed_joins or 0) + 1
    is_join_pending = bool(failed_joins)  # a counted loan has not had a ready Node yet
    if not (is_join_pending and ready):
        return stored.last_join, failed_joins
    # Record the join only for a recent loan. The host of an older loan, such as that of an adopted Machine,
    # did not join just now.
    is_loan_recent = loan_began <= context.now <= add_clamped(loan_began, context.policy.provisioning_timeout)
    last_join = LastJoin(started_at=loan_began, joined_at=context.now) if is_loan_recent else stored.last_join
    return last_join, None


def _applied_taints(plan: Plan, stored: ScheduledMachineStatus) -> tuple[Taint, ...]:
    if plan.taints is not None:
        return plan.taints.applied
    return () if plan.nothing_exists else stored.applied_node_taints


def _next_changes(context: ReconcileContext) -> _NextChanges:
    """Return `nextTransition`, `nextActivation` and `nextCleanup` for status.

    The first is the machine's next join or removal. The other two are the next start and end that the
    provider announces; they stay as stored while the provider cannot be read.
    """
    verdict = context.verdict
    target = context.target
    activation = verdicts.announced_start(verdict, context.status)
    if verdict.active is None:
        cleanup = context.status.next_cleanup
    else:
        cleanup = verdict.next_transition if verdict.active else None
    if target.decider is context.schedule.decider:  # the schedule decides the target
        transition = cleanup if target.up else activation
    else:
        # A stronger rule, such as an override, decides. The target changes only when that rule ends.
        transition = target.until
    if not target.up:
        transition = _next_loan(context, transition, changes_at=activation or cleanup)
    return _NextChanges(transition, activation, cleanup)


def _next_loan(
    context: ReconcileContext, planned_at: datetime | None, changes_at: datetime | None
) -> datetime | None:
    """Return `planned_at`, postponed to the end of the owner's keep; see `loan_after_keep`."""
    kept_until = context.facts.owner_need.host.kept_until
    if kept_until is None:
        return planned_at
    by_schedule = loan_after_keep(
        kept_until, planned_at, is_active=context.schedule.active, changes_at=changes_at
    )
    offer = offer_of(context.facts)
    if by_schedule is None and offer.is_override_on:
        # The override acts like a schedule that is active until the override ends.
        return loan_after_keep(kept_until, planned_at, is_active=True, changes_at=offer.until)
    return by_schedule


def _throttled_until(context: ReconcileContext, status: ScheduledMachineStatus) -> datetime | None:
    """Return when to write a status in which only the next transition has changed; None to write now.

    This limits the writes for a provider that keeps moving its announced time.
    """
    stored = context.status
    written_at = context.obs.status_written_at
    if written_at is None or written_at > context.now:  # a write in the future: the clock was set back
        return None
    next_write_at = add_clamped(written_at, context.policy.next_transition_interval)
    if context.now >= next_write_at:
        return None
    as_stored = {name: getattr(stored, name) for name in _NEXT_FIELDS}
    only_next_times_differ = attrs.evolve(status, **as_stored) == stored
    return next_write_at if only_next_times_differ else None


def _change_events(
    context: ReconcileContext, status: ScheduledMachineStatus, plan: Plan, condition_events: tuple[Event, ...]
) -> tuple[Event, ...]:
    # A change of the phase, or of Ready's reason, adds an Event, unless another one has that reason.
    events = plan.events + condition_events
    old_ready = condition(context.status.conditions, reasons.READY)
    new_ready = condition(status.conditions, reasons.READY)
    if new_ready is None or any(event.reason == new_ready.reason for event in events):
        return events
    has_same_reason = old_ready is not None and old_ready.reason == new_ready.reason
    if has_same_reason and status.phase == context.status.phase:
        return events
    text = message_without_cause(context, plan) or new_ready.message
    return (*events, Event(new_ready.reason, f"{status.phase}: {text}"))
