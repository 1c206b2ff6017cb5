"""The new `status.record` of a reconcile, for both ways of lending. It only reports: no rule reads it."""

from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_record import MachineRecord, Use
from fivespot.core.api.machine_status import Decider, ScheduledMachineStatus, reason_of
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, value_of
from fivespot.core.decision.node.agent_readiness import AGENT_PROBLEMS, OWNER_UNSEEN_REASONS
from fivespot.core.decision.node.takes_no_pods import BLOCKING_REASONS
from fivespot.core.decision.node.usable import is_usable
from fivespot.core.decision.observation import Unseen
from fivespot.core.decision.record.last_size import due_size
from fivespot.core.decision.record.stretches import SeenNow, stretches_since, with_joining
from fivespot.core.decision.record.sums import UseAndReason, is_sound, state_of, with_stretches
from fivespot.core.decision.status.judge import fault_of_unready_host
from fivespot.core.decision.want.override import Override, in_force, offer_changes_at
from fivespot.core.decision.want.target import offer_of
from fivespot.core.decision.want.verdict import TRANSITION_OVERDUE_AFTER, announces_exact_ends, overdue_at
from fivespot.core.names import AGENT_TAINT, MEMORY_TAINT

_OWNER_DECIDERS: Final = (Decider.RECLAIM, Decider.OWNER)
_HIDES_OWNER: Final = frozenset(
    {
        reasons.NODE_NOT_READY,
        reasons.NODE_NOT_FOUND,
        reasons.NO_CONSENT,
        *CHILD_OUT_OF_REACH,
        *OWNER_UNSEEN_REASONS,
    }
)
"""With these faults, the controller cannot learn whether the owner still needs the host."""


def next_record(context: ReconcileContext, status: ScheduledMachineStatus) -> MachineRecord:
    """Return the new `status.record`, with the time since its last update added to its sums.

    Call this only if the new `status` is written. A missing or damaged record is replaced by an empty one.
    """
    now = context.now.replace(microsecond=0)
    present_use = _present_use(context, status)
    record = _record_counted_until(now, context, present_use)
    # With this time, an outage of the controller can be accounted for afterwards.
    changes_at = offer_changes_at(status, _override_on(context))
    if changes_at is not None:
        changes_at = changes_at.replace(microsecond=0) if changes_at > now else None
    return attrs.evolve(
        record,
        use=present_use.use.value,
        reason=present_use.reason,
        offer_changes_at=changes_at,
    )


def due_record(context: ReconcileContext, status: ScheduledMachineStatus) -> MachineRecord | None:
    """Return the record to write although the new `status` equals the stored one; None if it can wait.

    It is due if `5spot history` would be wrong without it: after an upgrade, and after an outage that only
    this process knows of. `obs.unseen` ends with the first write, so a process makes at most one such write.
    It is also due with a `due_size`, because each write of the status updates the record.
    """
    if due_size(context, status) is not None:
        return next_record(context, status)
    outage = context.obs.unseen
    if outage is None or not context.obs.keeps_record or status != context.status:
        return None
    stored = context.status.record
    present_use = _present_use(context, status)
    if stored is None or not is_sound(stored):
        is_due = present_use.use is not Use.NOT_OFFERED
    else:
        is_due = state_of(stored) != present_use or _changes_sums(outage, stored, context)
    return next_record(context, status) if is_due else None


def has_disproved_loan(context: ReconcileContext) -> bool:
    """Whether the stored record says Lent, but this process has found a Node that takes no pods."""
    outage = context.obs.unseen
    stored = context.status.record
    return outage is not None and outage.was_unusable and stored is not None and stored.use == Use.LENT.value


def _changes_sums(outage: Unseen, stored: MachineRecord, context: ReconcileContext) -> bool:
    state = state_of(stored)
    # A mere restart is worth a write only if the Node disproves lent time.
    if not outage.is_gap and state.use is not Use.LENT:
        return False
    now = context.now.replace(microsecond=0)
    conditions = context.status.conditions
    with_outage = stretches_since(stored, conditions, now, outage, _seen_now(context, state))
    as_read = stretches_since(stored, conditions, now, None)
    return with_stretches(stored, with_outage) != with_stretches(stored, as_read)


def _record_counted_until(
    now: datetime, context: ReconcileContext, present_use: UseAndReason
) -> MachineRecord:
    stored = context.status.record
    if stored is None or not is_sound(stored):
        return MachineRecord(counted_until=now, use=Use.NOT_OFFERED.value)
    if stored.counted_until == now:
        return stored
    if stored.counted_until > now:
        return _with_clock_set_back(stored, now)
    present = _seen_now(context, present_use)
    stretches = stretches_since(
        stored, context.status.conditions, now, outage=context.obs.unseen, present=present
    )
    return with_stretches(stored, with_joining(stretches, stored.counted_until, context.obs.unusable_for))


def _present_use(context: ReconcileContext, status: ScheduledMachineStatus) -> UseAndReason:
    """Return the category in which the host's time counts from now on. `status` is the new status."""
    if _override_on(context) is None:
        if _has_provider_stalled(context):
            return UseAndReason(Use.UNWATCHED)  # It is unknown whether the host should be offered.
        if not context.schedule.active:
            return UseAndReason(Use.NOT_OFFERED)
    # Here the schedule is active, or an override says `on`. So only an administrator can prevent the offer.
    if not offer_of(context.facts).up:
        return UseAndReason(Use.ADMINISTRATOR)
    if context.target.decider in _OWNER_DECIDERS:
        return _use_while_owner_decides(status)
    if status.ready:
        return _use_of_open_node(context, status)
    if fault := fault_of_unready_host(status.conditions):
        return UseAndReason(Use.FAULT, fault)
    return UseAndReason(Use.ADMINISTRATOR if context.paused_by is not None else Use.JOINING)


def _has_provider_stalled(context: ReconcileContext) -> bool:
    """Whether a provider is so overdue with an announced change that the offer is unknown."""
    overdue = overdue_at(context.verdict)
    if overdue is None or context.now < overdue:
        return False
    if announces_exact_ends(context.machine.intent.schedule):
        return True
    # The answer of another kind still decides. An active one keeps the host lent, and these hours count.
    # After an inactive one, windows may be missing, unless it has merely left an old time in place.
    answered_at = context.schedule_status.last_transition_time
    has_answered_since = answered_at is not None and answered_at >= overdue - TRANSITION_OVERDUE_AFTER
    return not context.schedule.active and not has_answered_since


def _use_while_owner_decides(status: ScheduledMachineStatus) -> UseAndReason:
    for condition_type in (reasons.READY, reasons.AGENT_READY):
        reason = reason_of(status, condition_type)
        if reason in _HIDES_OWNER:
            return UseAndReason(Use.FAULT, reason)
    return UseAndReason(Use.OWNER)


def _use_of_open_node(context: ReconcileContext, status: ScheduledMachineStatus) -> UseAndReason:
    # A fault counts only if it keeps pods off the Node.
    if value_of(context.node) is None:
        return UseAndReason(Use.UNKNOWN)
    if (disturbance := reason_of(status, reasons.NODE_UNDISTURBED)) in BLOCKING_REASONS:
        return UseAndReason(Use.FAULT, disturbance)
    taints = {each.key for each in status.applied_node_taints}
    if AGENT_TAINT in taints:  # Pods are kept off until the agent is ready.
        agent_reason = reason_of(status, reasons.AGENT_READY)
        if agent_reason in AGENT_PROBLEMS:
            return UseAndReason(Use.FAULT, agent_reason)
        return UseAndReason(Use.JOINING)
    if MEMORY_TAINT in taints:  # Pods are kept off because the owner needs the memory.
        return UseAndReason(Use.OWNER)
    return UseAndReason(Use.ADMINISTRATOR if disturbance == reasons.FOREIGN_CORDON else Use.LENT)


def _override_on(context: ReconcileContext) -> Override | None:
    override = in_force(context.facts.override, context.now)
    return override if override is not None and override.active else None


def _seen_now(context: ReconcileContext, state: UseAndReason) -> SeenNow:
    node = value_of(context.node)
    answered_at = context.verdict.last_transition
    stored_loan_began_at = context.status.last_scheduled_time
    is_same_loan = context.loan_goes_on and context.loan_began_at == stored_loan_began_at
    takes_pods = node is not None and is_usable(node, context.machine.node_taints)
    outage = context.obs.unseen
    return SeenNow(
        state,
        answer_changed_at=answered_at and answered_at.replace(microsecond=0),
        has_stayed_open=is_same_loan and takes_pods and not (outage is not None and outage.was_unusable),
        ready_changed_at=node.ready_changed_at if node is not None else None,
    )


def _with_clock_set_back(record: MachineRecord, now: datetime) -> MachineRecord:
    """Return the record so that it ends at `now`. The sums stay, except those of months after `now`."""
    windows = record.windows
    if windows and windows[-1].end == record.counted_until:
        last = windows[-1]
        windows = (*windows[:-1], attrs.evolve(last, start=min(last.start, now), end=now))
    months = tuple(each for each in record.months if each.start <= now)
    return attrs.evolve(record, counted_until=now, windows=windows, months=months)
