"""What is wrong with a machine, by the table in `api/reasons.py` (ADR/0054).

AsWanted, the gauges, `status`, its page and `doctor` all ask this module. It reads only the status, so a
standby and a command find the same as the leader.
"""

from collections.abc import Collection, Iterator, Mapping
from datetime import datetime
from typing import Final, NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.common import Condition, condition
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.api.reasons import ReasonSeverity
from fivespot.core.decision.lending import decided_by_override, is_lent
from fivespot.core.decision.phase import PHASES_WITHOUT_OBJECTS, Phase
from fivespot.core.decision.plan import ConditionState
from fivespot.core.decision.status import messages
from fivespot.core.decision.want.verdict import TRANSITION_OVERDUE_AFTER
from fivespot.core.times.instant import add_clamped

_ROUTINE: Final = frozenset(
    name for name, row in reasons.REASONS.items() if row.severity is ReasonSeverity.ROUTINE
)
_SWITCHED_OFF: Final = frozenset({reasons.SCHEDULE_DISABLED, reasons.KILL_SWITCH_ACTIVATED})
_NOT_CLOSED: Final = frozenset(
    {
        reasons.PODS_ON_CLOSED_NODE,
        reasons.PODS_WAIT_FOR_HOST,
        reasons.PODS_ENDING,
        reasons.CLOSED_TAINT_REMOVED,
    }
)
_ORDER: Final = (
    reasons.RETURNED_ON_TIME, reasons.STATUS_STORED, reasons.REFERENCES_VALID, reasons.SPEC_ACCEPTED,
    reasons.SPOT_SCHEDULE_RESOLVED, reasons.CHILD_CLUSTER_REACHABLE, reasons.RECLAIM_HONOURED, reasons.READY,
    reasons.PROGRESSING, reasons.AGENT_PROJECTED, reasons.AGENT_READY, *reasons.CONDITION_TYPES,
)  # fmt: skip
"""The types of conditions: a host that is lent too long first, then causes before their effects."""


class MachineTrouble(NamedTuple):
    """Something about a machine that needs a person. `condition` is empty if other fields show it."""

    severity: ReasonSeverity
    reason: str
    message: str
    condition: str = ""


def trouble(reason: str, message: str, of_type: str = "") -> MachineTrouble:
    """Return a trouble with the severity that its reason has on this type of condition."""
    row = reasons.row_of(reason)
    severity_by_condition_type = row.on  # the exceptions from the reason's usual severity
    return MachineTrouble(severity_by_condition_type.get(of_type, row.severity), reason, message, of_type)


def find_troubles(status: ScheduledMachineStatus, now: datetime) -> list[MachineTrouble]:
    """Return the troubles in a machine's status: all that needs a person.

    This works even if no controller has updated the status for a while.
    """
    troubles = _troubles_in_conditions(status.conditions)
    reported_reasons = {each.reason for each in troubles}
    return troubles + [
        each for each in _troubles_in_fields(status, now) if each.reason not in reported_reasons
    ]


def as_wanted(phase: str | None, conditions: Mapping[str, Condition]) -> ConditionState:
    """Return the condition AsWanted, which sums up whether the machine is in its desired state.

    It is False with the first fault, Unknown while the machine is on its way, and True once it has arrived.

    It follows from the phase and the new `conditions` alone, so it never causes an extra status write.
    """
    for each in _troubles_in_conditions(conditions.values()):
        is_previous_summary = each.condition == reasons.AS_WANTED
        if each.severity >= ReasonSeverity.FAULT and not is_previous_summary:
            return ConditionState("False", each.reason, each.message)
    ready = conditions[reasons.READY]
    is_wanted = conditions[reasons.SCHEDULED].status == "True"
    seems_arrived = ready.status == "True" if is_wanted else phase in PHASES_WITHOUT_OBJECTS
    agent = conditions.get(reasons.AGENT_READY)
    if seems_arrived and agent is not None and agent.status != "True":
        # The agent has not confirmed the spec. With AsWanted True, a GitOps tool would report success for a
        # commit that adds killIfCommands, even if no agent is installed.
        return ConditionState("Unknown", agent.reason, agent.message)
    # A Node that should be closed has not arrived while it still has pods, or has lost its taint.
    undisturbed = conditions.get(reasons.NODE_UNDISTURBED)
    if undisturbed is not None and undisturbed.reason in _NOT_CLOSED:
        return ConditionState("Unknown", undisturbed.reason, undisturbed.message)
    # The condition Progressing exists only while the controller waits, and `phase` may then be out of date.
    has_arrived = seems_arrived and reasons.PROGRESSING not in conditions
    return ConditionState("True" if has_arrived else "Unknown", ready.reason, ready.message)


def fault_of_unready_host(conditions: Collection[Condition]) -> str | None:
    """Return the reason of the fault that keeps a wanted host from being ready; None without one.

    The fault in Ready itself comes first. An outdated CRD keeps no host out.
    """
    reason_by_type = {
        each.condition: each.reason
        for each in _troubles_in_conditions(conditions)
        if each.severity >= ReasonSeverity.FAULT and each.condition != reasons.STATUS_STORED
    }
    return reason_by_type.get(reasons.READY) or next(iter(reason_by_type.values()), None)


def is_joining(status: ScheduledMachineStatus) -> bool:
    """Whether the host is wanted, and not in its cluster."""
    if status.phase not in (Phase.PENDING.value, Phase.ERROR.value):
        return False
    states = {each.type: each.status for each in status.conditions}
    return states.get(reasons.SCHEDULED) == "True" and states.get(reasons.MACHINE_READY) != "True"


def needs_provider(conditions: Collection[Condition]) -> bool:
    """Whether the provider's answer matters. It does not while a switch in the spec keeps the machine out."""
    return not any(each.type == reasons.SCHEDULED and each.reason in _SWITCHED_OFF for each in conditions)


def is_overdue_report(resolved: Condition | None) -> bool:
    """Whether SpotScheduleResolved says that a provider with an answer, or a member of it, is overdue."""
    return resolved is not None and resolved.status == "True" and resolved.reason == reasons.PROVIDER_STALE


def _troubles_in_conditions(conditions: Collection[Condition]) -> list[MachineTrouble]:
    unusual = [each for each in conditions if each.reason not in _ROUTINE and _may_be_trouble(each)]
    if not unusual:
        return []
    if not needs_provider(conditions):
        unusual = [each for each in unusual if each.type != reasons.SPOT_SCHEDULE_RESOLVED]
    unusual.sort(key=lambda each: _ORDER.index(each.type))
    return [trouble(each.reason, each.message, each.type) for each in unusual]


def _may_be_trouble(each: Condition) -> bool:
    """Whether a condition may be reported as a trouble: it is ours, and does not repeat another one."""
    if each.type == reasons.AS_WANTED:
        # AsWanted copies its reason from another condition, which is reported itself. But an unknown reason
        # comes from a later release, and its original may be a type of condition that this release ignores.
        return each.reason not in reasons.REASONS
    if each.type == reasons.PROGRESSING:
        # False means that a wait has stalled. True only repeats what the controller waits for.
        return each.status == "False"
    return each.type != reasons.MACHINE_READY and each.type in reasons.CONDITION_TYPES


def _troubles_in_fields(status: ScheduledMachineStatus, now: datetime) -> Iterator[MachineTrouble]:
    """Yield the troubles that a condition's reason alone does not show, such as an overdue return."""
    deadline = due_back(status)
    if deadline is not None and deadline <= now:
        yield trouble(reasons.LENT_TOO_LONG, messages.lent_too_long(deadline, messages.STILL_LENT))
    if status.shutdown is not None and status.shutdown.blocked_by:
        ready = condition(status.conditions, reasons.READY)
        if ready is not None and ready.reason == reasons.NODE_DRAINING:
            yield trouble(reasons.DRAIN_BLOCKED, ready.message)
    # While a new Machine replaces a failed one, no condition reports a fault. Report the retry, so that the
    # alert about the failed join does not end.
    if status.provisioning is not None and status.provisioning.attempt and is_joining(status):
        yield trouble(reasons.JOIN_RETRIED, messages.join_retried(status.message))
    # A status in stored format 3 has no condition OwnerFirst, but only these words in AgentReady.
    agent_ready = condition(status.conditions, reasons.AGENT_READY)
    if agent_ready is not None and "ownerFirst is not in force" in agent_ready.message:
        yield trouble(reasons.OWNER_NOT_FIRST, agent_ready.message)


def due_back(status: ScheduledMachineStatus) -> datetime | None:
    """Return the time after which the host counts as lent too long, from status alone; None for never.

    That is `status.returnDeadline`. For a lent host without one, it is `TRANSITION_OVERDUE_AFTER` after the
    expected end of the loan, when a running controller would report the delay too (`return_deadline.py`).
    """
    if status.return_deadline is not None or not is_lent(status):
        return status.return_deadline
    end = _expected_end_of_loan(status)
    return add_clamped(end, TRANSITION_OVERDUE_AFTER) if end is not None else None


def _expected_end_of_loan(status: ScheduledMachineStatus) -> datetime | None:
    """Return when the loan should end, for a status that has no `returnDeadline`; None if no end is known."""
    if status.shutdown is not None:
        # A stored status without the condition AsWanted never has a returnDeadline. For it, the deadline of
        # the removal counts instead.
        lacks_as_wanted = condition(status.conditions, reasons.AS_WANTED) is None
        return status.shutdown.deadline if lacks_as_wanted else None
    announced_end = status.next_cleanup
    if announced_end is None or decided_by_override(status):
        return None
    schedule_status = status.spot_schedule
    active_since = schedule_status.last_transition_time if schedule_status is not None else None
    # If the provider's answer has changed since the announced end, the announcement is out of date.
    if active_since is not None and active_since >= announced_end:
        return None
    return announced_end
