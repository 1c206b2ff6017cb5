"""The conditions of a machine, and the Events for their changes.

`_TABLE` has a row for each type except AsWanted. The row's function returns None if it has nothing to report,
and the row says whether the stored condition is then removed.
"""

from collections.abc import Callable
from operator import attrgetter
from typing import Final, NamedTuple

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import MOST_CONDITIONS, Condition, condition, in_brief
from fivespot.core.api.machine_status import Decider
from fivespot.core.api.refusals import without_value
from fivespot.core.decision.actions import Event
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Absent, Present, Unknown
from fivespot.core.decision.lending import decided_by_override
from fivespot.core.decision.node.agent_readiness import AGENT_PROBLEMS, Readiness
from fivespot.core.decision.node.agent_setup import agent_condition
from fivespot.core.decision.node.memory import memory_condition
from fivespot.core.decision.phase import Existence
from fivespot.core.decision.plan import ConditionState, Findings, Plan
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.status import messages
from fivespot.core.decision.status.judge import as_wanted, is_overdue_report
from fivespot.core.decision.status.progress import progress_condition
from fivespot.core.decision.status.public_text import message_without_cause
from fivespot.core.decision.want.messages import override as override_says
from fivespot.core.decision.want.messages import provider_overdue
from fivespot.core.decision.want.override import is_mistyped_off, reason_of_invalid
from fivespot.core.decision.want.verdict import missed_change
from fivespot.core.errors import InvalidSpec

_SPEC_VALID: Final = ConditionState("True", reasons.RESOLVED, messages.SPEC_VALID)
_CHILD_REACHABLE: Final = ConditionState("True", reasons.RESOLVED, messages.CHILD_REACHABLE)
_NOT_SCHEDULED: Final = {
    Decider.DELETED: reasons.MACHINE_DELETED,
    Decider.KILL_SWITCH: reasons.KILL_SWITCH_ACTIVATED,
    Decider.RECLAIM: reasons.EMERGENCY_RECLAIM,
    Decider.NO_CONSENT: reasons.NO_CONSENT,
    Decider.DISABLED: reasons.SCHEDULE_DISABLED,
    Decider.NEVER_RESOLVED: reasons.AWAITING_SCHEDULE,
}


@attrs.define(eq=False)
class Sources:
    """The input from which the conditions are derived.

    `ready`, `late` and `agent` are computed by `report.py`, which needs them, too.
    """

    context: ReconcileContext
    plan: Plan
    findings: Findings
    ready: ConditionState
    late: ConditionState | None
    agent: Readiness


def conditions_of(sources: Sources, phase: str | None) -> tuple[tuple[Condition, ...], tuple[Event, ...]]:
    """Return the new conditions and their Events.

    The conditions of other programs stay, as far as the limit on the number of conditions allows.
    """
    context = sources.context
    stored = context.status.conditions
    by_type = {entry.type: entry for entry in stored}
    has_changed = False
    warnings = []
    for of_type, compute_state, should_remove_stored, warns_of_problems, event_state in _TABLE:
        state = compute_state(sources)
        old = by_type.get(of_type)
        if state is None:
            if old is not None and should_remove_stored(sources):
                del by_type[of_type]
                has_changed = True
            continue
        is_updated = _set_condition(context, by_type, of_type, state)
        if is_updated:
            has_changed = True
            has_new_message = old is None or old.message != by_type[of_type].message
            if warns_of_problems and _is_problem(state) and has_new_message:
                warnings.append(Event(state.reason, (event_state(sources) or state).message))
    # AsWanted comes last, because it sums up the other conditions.
    has_changed |= _set_condition(context, by_type, reasons.AS_WANTED, as_wanted(phase, by_type))
    if not has_changed:
        return stored, ()
    _drop_excess_of_others(by_type)
    provider_events = _provider_events(context, by_type.get(reasons.SPOT_SCHEDULE_RESOLVED))
    return tuple(by_type.values()), (*provider_events, *_override_events(context), *warnings)


def _is_problem(state: ConditionState) -> bool:
    return state.status == "False" or state.reason in _ALWAYS_WARN


def _drop_excess_of_others(by_type: dict[str, Condition]) -> None:
    """Remove conditions that other programs have set, until the rest fits into a status.

    The API server refuses a status with too many conditions. The host could then not be given back, because
    a removal begins only after status has recorded it.
    """
    excess = max(0, len(by_type) - MOST_CONDITIONS)
    foreign_types = [of_type for of_type in by_type if of_type not in reasons.CONDITION_TYPES]
    for of_type in foreign_types[:excess]:
        del by_type[of_type]


def _set_condition(
    context: ReconcileContext, by_type: dict[str, Condition], of_type: str, new: ConditionState
) -> bool:
    """Put a condition into `by_type`, and return whether it has changed.

    Its `lastTransitionTime` changes only when its status does.
    """
    old = by_type.get(of_type)
    generation = context.machine.metadata.generation
    if old and new.is_stored_in(old) and old.observed_generation == generation:
        return False
    # metav1.Time has no microseconds, and the difference would cause another write.
    now = context.now.replace(microsecond=0)
    by_type[of_type] = Condition(
        type=of_type,
        status=new.status,
        reason=new.reason,
        message=in_brief(new.message),
        last_transition_time=old.last_transition_time if old and old.status == new.status else now,
        observed_generation=generation,
    )
    return True


def _provider_events(context: ReconcileContext, resolved: Condition | None) -> tuple[Event, ...]:
    """Return an Event for a provider that has become unreadable, overdue, or unsteady.

    `resolved` is the new condition SpotScheduleResolved.
    """
    stored = context.status.spot_schedule
    schedule_status = context.schedule_status
    became_unsteady = schedule_status.ignored_answer is not None and (
        stored is None or stored.ignored_answer is None
    )
    became_unreadable = stored is not None and stored.resolved and not schedule_status.resolved
    if schedule_status.reason is None or not context.may_join:
        return ()
    if became_unsteady or became_unreadable:
        return (Event(schedule_status.reason, schedule_status.message or ""),)
    before = condition(context.status.conditions, reasons.SPOT_SCHEDULE_RESOLVED)
    if resolved is not None and is_overdue_report(resolved) and not is_overdue_report(before):
        return (Event(resolved.reason, resolved.message),)
    return ()


def _override_events(context: ReconcileContext) -> tuple[Event, ...]:
    """Return an Event if an override was removed before its end, as `kubectl replace` does silently.

    The stored condition OverrideValid shows that there was an override which had not ended.
    """
    if context.facts.override is not None:
        return ()
    before = condition(context.status.conditions, reasons.OVERRIDE_VALID)
    if before is None and decided_by_override(context.status):
        # A stored status may lack OverrideValid. The override's message is then in Scheduled.
        before = condition(context.status.conditions, reasons.SCHEDULED)
    if before is None or before.reason == reasons.OVERRIDE_IGNORED:
        return ()  # there was no override, or it had no effect
    why = messages.RECLAIM_DECIDES if context.target.decider is Decider.RECLAIM else context.target.why
    return (Event(reasons.OVERRIDE_REMOVED, messages.override_removed(before.message, why)),)


def _scheduled(sources: Sources) -> ConditionState:
    target = sources.context.target
    override = sources.context.facts.override
    text = sources.plan.scheduled or target.why
    if isinstance(override, InvalidSpec) and not is_mistyped_off(override):
        text = f"{text}; {override}"
    if target.up:
        return ConditionState("True", reasons.SCHEDULE_ACTIVE, text)
    is_held_after_reclaim = target.decider is Decider.RECLAIM and sources.plan.state is Existence.GONE
    if is_held_after_reclaim:
        return ConditionState("False", reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE, text)
    if target.decider is Decider.OWNER:
        return ConditionState("False", sources.context.facts.owner_need.reason, text)
    return ConditionState("False", _NOT_SCHEDULED.get(target.decider, reasons.SCHEDULE_INACTIVE), text)


def _resolved(sources: Sources) -> ConditionState | None:
    context = sources.context
    schedule_status = context.schedule_status
    if schedule_status.reason is None or _is_missing_answer_unreported(context):
        return None
    verdict = context.verdict
    if missed_change(verdict, context.now) is not None:
        text = provider_overdue(schedule_status.held_from or "", schedule_status.message or "")
        return ConditionState("True", reasons.PROVIDER_STALE, text)
    if verdict.resolved and verdict.overdue_members.due_at:
        return ConditionState("True", reasons.PROVIDER_STALE, verdict.overdue_members.text)
    return ConditionState(
        "True" if schedule_status.resolved else "False", schedule_status.reason, schedule_status.message or ""
    )


def _is_missing_answer_unreported(context: ReconcileContext) -> bool:
    """Whether the provider has no usable answer, but the decision leaves `status.spotSchedule` as stored."""
    is_left_as_stored = context.schedule_status is context.status.spot_schedule
    return context.verdict.active is None and is_left_as_stored


def _machine_ready(sources: Sources) -> ConditionState | None:
    plan = sources.plan
    if plan.machine_ready is not None or plan.state is None:
        return plan.machine_ready
    return ConditionState("False", plan.reason, plan.message)


def _references_valid(sources: Sources) -> ConditionState:
    context = sources.context
    obs = sources.context.obs
    if context.machine.problems:
        return ConditionState("False", reasons.REFERENCES_INVALID, without_value(context.machine.problems[0]))
    if context.machine.harm is not None:
        return ConditionState("False", reasons.HARMFUL_RESET, context.machine.harm.refusal)
    if obs.failure is not None and obs.failure.reason == reasons.REFERENCES_INVALID:
        return ConditionState("False", reasons.REFERENCES_INVALID, obs.failure.message)
    return sources.findings.references_condition or _SPEC_VALID


def _child_reachable(sources: Sources) -> ConditionState | None:
    context = sources.context
    if (lost := context.obs.access_lost) is not None:
        return ConditionState("Unknown", lost.reason, lost.why)
    if sources.plan.nothing_exists:
        # There is no Node to read. Report missing access now, so that it can be fixed before the next loan.
        fault = context.child_access_failure if context.may_join and sources.findings.has_cluster else None
        return ConditionState("Unknown", fault.reason, fault.why) if fault else None
    for part in (context.node, context.obs.pods):
        if isinstance(part, Unknown) and part.reason in CHILD_OUT_OF_REACH:
            return ConditionState("Unknown", part.reason, part.why)
    if isinstance(context.node, Absent):
        # The Nodes were read, although ours is missing. Set a stored condition to True, but add no new one.
        stored = condition(context.status.conditions, reasons.CHILD_CLUSTER_REACHABLE)
        return _CHILD_REACHABLE if stored else None
    return _CHILD_REACHABLE if isinstance(context.node, Present) else None


def _reclaim_honoured(sources: Sources) -> ConditionState | None:
    """Return a False condition if the Node has a reclaim request, but the spec does not enable reclaim.

    The request takes effect once the user enables reclaim. The controller leaves it on the Node, because an
    agent that still sees the program would write it again and again.
    """
    request = sources.context.request
    machine = sources.context.machine
    if request is None or machine.intent.reclaim_enabled or sources.plan.nothing_exists:
        return None
    if reclaims.in_progress(machine.status.reclaim) or reclaims.held(machine.status.reclaim):
        return None
    text = messages.request_ignored(request.requested_at)
    return ConditionState("False", reasons.RECLAIM_NOT_ENABLED, text)


def _node_tainted(sources: Sources) -> ConditionState | None:
    plan = sources.plan
    return None if plan.nothing_exists or plan.taints is None else plan.taints.condition


def _agent_projected(sources: Sources) -> ConditionState | None:
    return None if sources.plan.nothing_exists else agent_condition(sources.context)


def _host_unique(sources: Sources) -> ConditionState | None:
    text = sources.findings.host_shared_text
    return ConditionState("False", reasons.HOST_SHARED, text) if text else None


def _status_stored(sources: Sources) -> ConditionState | None:
    lost = sources.context.obs.pruned_fields
    return ConditionState("False", reasons.CRD_OUTDATED, messages.crd_outdated(lost)) if lost else None


def _override_valid(sources: Sources) -> ConditionState | None:
    # A valid override gets the condition even if a stronger rule decides, so that `_override_events` can
    # notice when the override is removed.
    override = sources.context.facts.override
    if isinstance(override, InvalidSpec):
        return ConditionState("False", reason_of_invalid(override), str(override))
    if override is None or not override.applies(sources.context.now):
        return None
    return ConditionState("True", reasons.RESOLVED, override_says(str(override), ended=False))


def _progress_without_cause(sources: Sources) -> ConditionState | None:
    text = message_without_cause(sources.context, sources.plan)
    return progress_condition(sources.context, attrs.evolve(sources.plan, message=text)) if text else None


def _node_is_read(sources: Sources) -> bool:
    """Whether a condition about the Node may be removed."""
    return sources.plan.nothing_exists or isinstance(sources.context.node, Present)


def _pods_are_read(sources: Sources) -> bool:
    """Whether no read of the Node or its pods has failed."""
    return not any(isinstance(part, Unknown) for part in (sources.context.node, sources.context.obs.pods))


class _Row(NamedTuple):
    """How one type of condition is computed, removed and reported.

    Attributes:
        is_removed: whether the stored condition is removed while `state` is None. Otherwise it stays.
        warns: whether each new message of a problem causes an Event.
        event_state: the condition as its Event words it; None if there is no difference.
    """

    type: str
    state: Callable[[Sources], ConditionState | None]
    is_removed: Callable[[Sources], bool] = lambda _: True
    warns: bool = False
    event_state: Callable[[Sources], ConditionState | None] = lambda _: None


_ALWAYS_WARN: Final = frozenset(
    {*AGENT_PROBLEMS, reasons.HOST_UNREACHABLE, reasons.PODS_WAIT_FOR_HOST, reasons.PODS_SPARED}
)
"""Reasons that get an Event also while their condition is not False."""
_TABLE: Final = (
    _Row(reasons.READY, attrgetter("ready")),
    _Row(reasons.SCHEDULED, _scheduled),
    _Row(reasons.SPOT_SCHEDULE_RESOLVED, _resolved, is_removed=lambda _: False),
    _Row(reasons.MACHINE_READY, _machine_ready, is_removed=lambda _: False),
    _Row(reasons.REFERENCES_VALID, _references_valid),
    _Row(
        reasons.NODE_TAINTED,
        _node_tainted,
        is_removed=lambda sources: sources.plan.nothing_exists or sources.plan.taints is not None,
    ),
    _Row(
        reasons.AGENT_PROJECTED,
        _agent_projected,
        is_removed=_node_is_read,
    ),
    _Row(reasons.CHILD_CLUSTER_REACHABLE, _child_reachable, is_removed=attrgetter("plan.nothing_exists")),
    _Row(reasons.RECLAIM_HONOURED, _reclaim_honoured, is_removed=_node_is_read, warns=True),
    _Row(reasons.HOST_UNIQUE, _host_unique),
    # Only the answer to a write shows whether the server stores all fields again.
    _Row(
        reasons.STATUS_STORED,
        _status_stored,
        is_removed=lambda sources: sources.context.obs.status_written_at is not None,
    ),
    _Row(reasons.OVERRIDE_VALID, _override_valid, warns=True),
    _Row(
        reasons.SPEC_ACCEPTED,
        attrgetter("findings.spec_accepted"),
        warns=True,
    ),
    _Row(reasons.HOST_RESET, attrgetter("findings.host_reset"), warns=True),
    _Row(reasons.NODE_REMOVED, attrgetter("plan.node_removed"), warns=True),
    _Row(reasons.NODE_UNDISTURBED, attrgetter("plan.disturbed"), is_removed=_pods_are_read, warns=True),
    _Row(reasons.RETURNED_ON_TIME, attrgetter("late"), warns=True),
    _Row(reasons.AGENT_READY, attrgetter("agent.condition"), warns=True),
    _Row(
        reasons.OWNER_FIRST,
        attrgetter("agent.owner_first"),
        is_removed=lambda sources: sources.agent.condition is None or _node_is_read(sources),
    ),
    _Row(
        reasons.MEMORY_AVAILABLE,
        lambda sources: memory_condition(sources.context),
        is_removed=_node_is_read,
        warns=True,
    ),
    _Row(
        reasons.PROGRESSING,
        lambda sources: progress_condition(sources.context, sources.plan),
        warns=True,
        event_state=_progress_without_cause,
    ),
)
