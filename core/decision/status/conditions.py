"""The conditions of a machine, and the Events for their changes."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final, TypeAlias

from fivespot.core.api import reasons
from fivespot.core.api.common import MOST_CONDITIONS, Condition, in_brief
from fivespot.core.api.common import condition as condition_of
from fivespot.core.api.scheduled_machine import (
    Decider,
)
from fivespot.core.decision import messages
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision import verdict as verdicts
from fivespot.core.decision.actions import Event, Severity
from fivespot.core.decision.agent_readiness import AGENT_PROBLEMS
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Absent, Present, Unknown
from fivespot.core.decision.plan import ConditionState, Plan
from fivespot.core.decision.spec_check import spec_condition
from fivespot.core.decision.status.health import health_condition
from fivespot.core.decision.status.host_reset import reset_condition
from fivespot.core.decision.status.progress import progress_condition
from fivespot.core.decision.up.node_agent import agent_condition
from fivespot.core.errors import InvalidSpec

_OF_A_MACHINE: Final = (
    reasons.NODE_TAINTED,
    reasons.CHILD_CLUSTER_REACHABLE,
    reasons.RECLAIM_HONOURED,
    reasons.AGENT_PROJECTED,
)
"""Conditions that describe an existing machine. They are removed together with it."""

NewCondition: TypeAlias = tuple[str, str, str, str]
"""Type, status, reason and message of a condition."""


def conditions_of(
    context: ReconcileContext,
    plan: Plan,
    *,
    phase: str | None,
    ready: bool,
    message: str,
    late: ConditionState | None,
    agent_ready: ConditionState | None,
) -> tuple[tuple[Condition, ...], tuple[Event, ...]]:
    """Return the new conditions and their Events. Conditions that others set stay, if there is room."""
    stored = context.status.conditions
    taint, ignored = plan.taints.condition if plan.taints is not None else None, _ignored_request(context)
    agent = agent_condition(context)
    # These are removed while they have no state, and cause a Warning when they report a problem.
    warning = {
        reasons.SPEC_ACCEPTED: spec_condition(context.spec_check if context.machine.spec else None),
        reasons.HOST_RESET: reset_condition(context, plan),
        reasons.RETURNED_ON_TIME: late,
        reasons.AGENT_READY: agent_ready,
        reasons.PROGRESSING: progress_condition(context, plan),
    }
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
        *[(name, *state) for name, state in warning.items() if state is not None],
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
    for name in (*_outdated(context, plan, ignored), *[name for name in warning if warning[name] is None]):
        news = found.pop(name, None) is not None or news
    news = _set_health(context, phase, found) or news
    if not news:
        return stored, ()
    # The server refuses a status with too many conditions, and without a stored status no removal begins.
    others = [name for name in found if name not in reasons.CONDITION_TYPES]
    for name in others[: max(0, len(found) - MOST_CONDITIONS)]:
        del found[name]
    return tuple(found.values()), (*_condition_events(context, ignored), *_warnings(stored, warning))


def _set_health(context: ReconcileContext, phase: str | None, found: dict[str, Condition]) -> bool:
    """Bring AsWanted in `found` up to date with the other conditions. Return whether it has changed."""
    state, before = health_condition(phase, found), found.get(reasons.AS_WANTED)
    if (
        before is not None
        and (before.status, before.reason, before.message) == state
        and before.observed_generation == context.machine.metadata.generation
    ):
        return False
    found[reasons.AS_WANTED] = _condition(context, before, (reasons.AS_WANTED, *state))
    return True


def _warnings(stored: Sequence[Condition], states: Mapping[str, ConditionState | None]) -> Iterator[Event]:
    """Yield a Warning for each condition that reports a problem with a new message."""
    for of_type, state in states.items():
        if state is not None and (state[0] == "False" or state[1] in AGENT_PROBLEMS):
            before = condition_of(stored, of_type)
            if before is None or before.message != in_brief(state[2]):
                yield Event(severity=Severity.WARNING, reason=state[1], message=state[2])


def _condition_events(context: ReconcileContext, ignored: NewCondition | None) -> tuple[Event, ...]:
    """Return Events for an ignored reclaim request or override, and for a provider that has become unsteady or unreadable."""
    before = condition_of(context.status.conditions, ignored[0]) if ignored is not None else None
    found = []
    if ignored is not None and (before is None or before.message != ignored[3]):
        found.append(Event(severity=Severity.WARNING, reason=ignored[2], message=ignored[3]))
    if isinstance(context.facts.override, InvalidSpec):
        scheduled, text = (
            condition_of(context.status.conditions, reasons.SCHEDULED),
            str(context.facts.override),
        )
        if scheduled is None or text not in scheduled.message:
            found.append(Event(severity=Severity.WARNING, reason=reasons.OVERRIDE_IGNORED, message=text))
    stored, spot = context.status.spot_schedule, context.spot
    unsteady = spot.ignored_answer is not None and (stored is None or stored.ignored_answer is None)
    lost = stored is not None and stored.resolved and not spot.resolved
    if spot.reason is not None and (unsteady or lost):
        found.append(Event(severity=Severity.WARNING, reason=spot.reason, message=spot.message or ""))
    return tuple(found)


def _outdated(context: ReconcileContext, plan: Plan, ignored: NewCondition | None) -> tuple[str, ...]:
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


def _condition(context: ReconcileContext, before: Condition | None, wanted: NewCondition) -> Condition:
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


def _scheduled(context: ReconcileContext, plan: Plan) -> NewCondition:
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


def _resolved(context: ReconcileContext) -> NewCondition | None:
    spot = context.spot
    if spot.reason is None or (context.verdict.active is None and spot is context.status.spot_schedule):
        return None
    message = spot.message or ""
    overdue = verdicts.overdue_at(context.verdict)
    if overdue is not None and context.now >= overdue:
        text = messages.provider_overdue(message)
        return reasons.SPOT_SCHEDULE_RESOLVED, "True", reasons.PROVIDER_STALE, text
    return reasons.SPOT_SCHEDULE_RESOLVED, "True" if spot.resolved else "False", spot.reason, message


def _machine_ready(plan: Plan) -> NewCondition | None:
    if plan.machine_ready is not None:
        return (reasons.MACHINE_READY, *plan.machine_ready)
    if plan.state is None:
        return None
    return reasons.MACHINE_READY, "False", plan.reason, plan.message


def _references_valid(context: ReconcileContext) -> NewCondition:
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


def _child_reachable(context: ReconcileContext) -> NewCondition | None:
    for part in (context.node, context.obs.pods):
        if isinstance(part, Unknown) and part.reason in CHILD_OUT_OF_REACH:
            return reasons.CHILD_CLUSTER_REACHABLE, "Unknown", part.reason, part.why
    # Nodes were read, even if ours is not among them: the child cluster is reachable again.
    doubted = condition_of(context.status.conditions, reasons.CHILD_CLUSTER_REACHABLE) is not None
    if isinstance(context.node, Present) or (isinstance(context.node, Absent) and doubted):
        return reasons.CHILD_CLUSTER_REACHABLE, "True", reasons.RESOLVED, messages.CHILD_REACHABLE
    return None


def _host_unique(context: ReconcileContext) -> NewCondition | None:
    """Report a host that two machines share. Cluster API would install it for the newer one."""
    other = context.obs.same_host
    if not other:
        return None
    meta = context.machine.metadata
    text = messages.host_shared(meta.key, other, context.machine.host)
    return reasons.HOST_UNIQUE, "False", reasons.HOST_SHARED, text


def _ignored_request(context: ReconcileContext) -> NewCondition | None:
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


def _status_stored(context: ReconcileContext) -> NewCondition | None:
    """Report that the API server drops fields of status. This process has them in memory; the next one will not."""
    lost = context.obs.pruned_fields
    if not lost:
        return None
    return reasons.STATUS_STORED, "False", reasons.CRD_OUTDATED, messages.crd_outdated(lost)
