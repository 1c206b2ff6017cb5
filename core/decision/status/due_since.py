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
from fivespot.core.decision.want.verdict import is_punctual


def unwanted_since(context: ReconcileContext) -> datetime | None:
    """Return since when the machine has not been wanted, if status still says that it is; else None.

    That is the time of the earliest cause of a graceful removal. The result is also None if that time is
    unknown.
    """
    scheduled = condition(context.status.conditions, reasons.SCHEDULED)
    machine = context.machine
    if scheduled is None or scheduled.status != "True":
        return None
    override = context.facts.override
    off = isinstance(override, Override) and not override.active and override.applies(context.now)
    edited = machine.edited_at if off or not machine.intent.enabled else None
    cluster = value_of(context.obs.cluster)
    cluster_deleted = cluster.deleting_since if cluster is not None else None
    return _first(context, machine.metadata.deleting_since, cluster_deleted, edited, _closed_at(context))


def urgent_since(context: ReconcileContext) -> datetime | None:
    """Return when a kill switch or a reclaim request was written that status does not show yet.

    Return None if there is none, or if its time is unknown.

    The deadline for the host's return counts from then, also if the controller was down.
    """
    machine = context.machine
    status = context.status
    node = context.joined
    if status.shutdown is not None and status.shutdown.manner is Manner.NOW:
        return None
    edited = machine.metadata.generation != status.observed_generation
    own = machine.edited_at if edited and machine.intent.kill_switch else None
    asked = context.facts.requested is not None
    return _first(
        context,
        context.obs.host_killed_at if context.obs.host_killed_by else own,
        reclaims.received_at(machine, node, context.now) if asked and node else None,
    )


def _first(context: ReconcileContext, *times: datetime | None) -> datetime | None:
    """Return the earliest of `times` that lies within the loan that status records; None if none does.

    The result is on the clock of `context.removal_time`.

    `times` are the causes of a removal. One from before this loan must not make the host overdue.
    """
    status = context.status
    scheduled = condition(context.status.conditions, reasons.SCHEDULED)
    if not context.is_recorded or scheduled is None:
        return None
    starts = (context.machine.metadata.created_at, status.last_scheduled_time, scheduled.last_transition_time)
    start = max(filter(None, starts), default=context.now).replace(microsecond=0)
    first = min([at for at in times if at is not None and start <= at <= context.now], default=None)
    return first - context.obs.clock_set_by if first is not None else None


def _closed_at(context: ReconcileContext) -> datetime | None:
    """Return since when neither the provider nor an override wants the machine.

    Return None if one of them still does, or if the time is unknown. After an outage, the deadline for the
    host's return counts from this time.
    """
    status = context.status
    override = context.facts.override
    if context.schedule.active or status.spot_schedule is None:
        return None
    ends = [_provider_closed_at(context)] if status.spot_schedule.active is not False else []
    if isinstance(override, Override) and override.active:
        # An end that status does not have may have been written after that instant.
        known = override.until is not None and override.until == status.next_transition
        ends.append(override.until)
        if decided_by_override(status) and not known:
            ends.append(context.machine.edited_at)
    elif decided_by_override(status):
        # The removal of an annotation leaves no time.
        return None
    return None if None in ends else max(filter(None, ends), default=None)


def _provider_closed_at(context: ReconcileContext) -> datetime | None:
    """Return when the provider turned inactive after the active answer in status; None if unknown.

    After an outage, the deadline for the host's return counts from then. A time that may lie before the real
    change is not used: it would make the host overdue too early.
    """
    verdict = context.verdict
    stored = context.status.spot_schedule
    reference = context.machine.intent.schedule
    announced = context.status.next_cleanup
    if verdict.active is not False or stored is None or reference is None:
        return None
    changed = verdict.last_transition or announced
    if changed is None or stored.held_from != reference.label:
        return None
    began = (stored.last_transition_time or changed).replace(microsecond=0)
    if changed < began:
        return None
    ours = is_punctual(reference)
    if stored.generation != verdict.generation:
        # Our providers publish the time of their write. Others may compute an earlier one from the new spec.
        return verdict.last_transition if ours or (announced is not None and changed >= announced) else None
    # That write is late after their own outage. But the edit of a member may have moved a composite's end.
    exact = ours and reference.kind != COMPOSITE.name
    return min(changed, announced) if exact and announced is not None and announced >= began else changed
