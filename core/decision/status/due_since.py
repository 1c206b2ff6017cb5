"""Since when a host is due back. After an outage, this is long before the controller sees the cause.

A time counts only if the stored status shows that this loan had no such cause until then.
"""

from datetime import datetime

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.kinds import COMPOSITE
from fivespot.core.api.machine_status import Manner
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.lending import decided_by_override
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.want.override import Override
from fivespot.core.decision.want.verdict import announces_exact_ends


def unwanted_since(context: ReconcileContext) -> datetime | None:
    """Return since when the machine should no longer be lent, if the condition Scheduled is still True.

    That is the time of the earliest cause of a graceful removal. Return None if the stored condition is not
    True, or if no such time is known.
    """
    scheduled = condition(context.status.conditions, reasons.SCHEDULED)
    machine = context.machine
    if scheduled is None or scheduled.status != "True":
        return None
    override = context.facts.override
    is_overridden_off = (
        isinstance(override, Override) and not override.active and override.applies(context.now)
    )
    switched_off_at = machine.edited_at if is_overridden_off or not machine.intent.enabled else None
    cluster = value_of(context.obs.cluster)
    cluster_deleted_at = cluster.deleting_since if cluster is not None else None
    return _earliest_within_loan(
        context,
        machine.metadata.deleting_since,
        cluster_deleted_at,
        switched_off_at,
        _schedule_and_override_ended_at(context),
    )


def urgent_since(context: ReconcileContext) -> datetime | None:
    """Return the time of a kill switch or a reclaim request that status does not show yet.

    The deadline for the host's return counts from that time, even if the controller was down. Return None if
    status already shows an urgent removal, if neither cause applies, or if the time is unknown.
    """
    machine = context.machine
    status = context.status
    node = context.joined_node
    if status.shutdown is not None and status.shutdown.manner is Manner.NOW:
        return None
    has_unseen_edit = machine.metadata.generation != status.observed_generation
    killed_at = None
    if context.obs.host_killed_by:
        # The kill switch of another machine with the same host is on.
        killed_at = context.obs.host_killed_at
    elif has_unseen_edit and machine.intent.kill_switch:
        killed_at = machine.edited_at
    requested_at = None
    if context.facts.requested is not None and node is not None:
        requested_at = reclaims.received_at(machine, node, context.now)
    return _earliest_within_loan(context, killed_at, requested_at)


def _earliest_within_loan(context: ReconcileContext, *times: datetime | None) -> datetime | None:
    """Return the earliest of `times` that lies within the loan that status records; None if none does.

    `times` say when the causes of a removal arose. A cause from before this loan must not make the host
    overdue. If the wall clock has jumped during the removal, that jump (`clock_set_by`) is subtracted from
    the result.
    """
    status = context.status
    scheduled = condition(context.status.conditions, reasons.SCHEDULED)
    if not context.is_loan_in_status or scheduled is None:
        return None
    starts = (context.machine.metadata.created_at, status.last_scheduled_time, scheduled.last_transition_time)
    loan_start = max(filter(None, starts), default=context.now).replace(microsecond=0)
    earliest = min([at for at in times if at is not None and loan_start <= at <= context.now], default=None)
    return earliest - context.obs.clock_set_by if earliest is not None else None


def _schedule_and_override_ended_at(context: ReconcileContext) -> datetime | None:
    """Return since when neither the provider nor an override wants the machine.

    Return None if one of them still does, or if the time is unknown. After an outage, the deadline for the
    host's return counts from this time.
    """
    status = context.status
    override = context.facts.override
    if context.schedule.active or status.spot_schedule is None:
        return None
    was_already_inactive = status.spot_schedule.active is False
    # When the provider and the override each stopped wanting the machine; None for an unknown time.
    ends = [] if was_already_inactive else [_provider_closed_at(context)]
    if isinstance(override, Override) and override.active:
        status_has_end = override.until is not None and override.until == status.next_transition
        ends.append(override.until)
        if decided_by_override(status) and not status_has_end:
            # Status does not know this `until`, so a user may have just set it to a time in the past. The
            # override then ended only at that edit.
            ends.append(context.machine.edited_at)
    elif decided_by_override(status):
        # The override that decided is gone or no longer `on`. A removed annotation leaves no timestamp.
        return None
    if None in ends:
        return None
    return max(filter(None, ends), default=None)


def _provider_closed_at(context: ReconcileContext) -> datetime | None:
    """Return when the provider turned inactive after the active answer in status; None if unknown.

    After an outage, the deadline for the host's return counts from then. A time that may lie before the real
    change is not used: it would make the host overdue too early.
    """
    verdict = context.verdict
    stored = context.status.spot_schedule
    reference = context.machine.intent.schedule
    announced_end = context.status.next_cleanup
    if verdict.active is not False or stored is None or reference is None:
        return None
    closed_at = verdict.last_transition or announced_end
    is_same_provider = stored.held_from == reference.label
    if closed_at is None or not is_same_provider:
        return None
    opened_at = (stored.last_transition_time or closed_at).replace(microsecond=0)
    if closed_at < opened_at:
        return None
    is_our_provider = announces_exact_ends(reference)
    provider_was_edited = stored.generation != verdict.generation
    if provider_was_edited:
        # After an edit, `last_transition` is safe for 5-Spot's own providers: it is the time at which they
        # wrote their status. Another provider may compute it from the new spec, and so name a time before
        # the edit. Such a time is used only if it is not before the announced end.
        is_not_early = announced_end is not None and closed_at >= announced_end
        return verdict.last_transition if is_our_provider or is_not_early else None
    # If one of 5-Spot's own providers was down, it publishes the change late. So the announced end counts if
    # it is earlier. A composite schedule is the exception: an edit of a member may have moved the end.
    ends_as_announced = is_our_provider and reference.kind != COMPOSITE.name
    if ends_as_announced and announced_end is not None and announced_end >= opened_at:
        return min(closed_at, announced_end)
    return closed_at
