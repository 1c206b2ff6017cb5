"""What follows when a host is back with its owner, in any way of lending: a hold, or the finalizer's end."""

from datetime import timedelta

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Decider, Reclaim
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Event, Group, RemoveFinalizer
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.owner.ends import ends_of_hold
from fivespot.core.decision.plan import required
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.reclaim.messages import reclaim_held
from fivespot.core.decision.status_fields import reclaim_record
from fivespot.core.names import FINALIZER


def hold_after_reclaim(context: ReconcileContext) -> tuple[Reclaim | None, tuple[Event, ...]]:
    """Return the new `status.reclaim` and its Events: a finished reclaim becomes a hold.

    Call it once the host is back with its owner. For an existing hold, the end is computed again, because
    `rejoinAfter` may have been edited.
    """
    record = reclaim_record(context)
    if record is None:
        return None, ()
    if reclaims.held(record):
        if record.observed_at is None:  # after an edit by hand; a release needs this time
            record = attrs.evolve(record, observed_at=context.now)
        until = reclaims.hold_until(context.machine)
        if until != record.hold_until:
            record = attrs.evolve(record, hold_until=until)
        return record, ()
    if not reclaims.in_progress(record):
        return record, ()
    return _begin_hold(context, record)


def _begin_hold(context: ReconcileContext, record: Reclaim) -> tuple[Reclaim, tuple[Event, ...]]:
    # The condition HostReset warns that the host's kubelet may not have been uninstalled. Without that
    # warning, no pod can still run, so clear `running_pods`.
    kubelet_may_remain = condition(context.status.conditions, reasons.HOST_RESET) is not None
    if not kubelet_may_remain:
        record = attrs.evolve(record, running_pods=None)
    rejoin_after = context.machine.intent.rejoin_after
    duration = timedelta(seconds=rejoin_after.seconds) if rejoin_after else None
    hold = reclaims.hold(record, context.now, duration)
    text = hold_message(context, record, names_cause=False)
    return hold, (Event(reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE, text),)


def hold_message(context: ReconcileContext, record: Reclaim, *, names_cause: bool) -> str:
    """Return the message of a hold, which says how it ends."""
    meta = context.machine.metadata
    # `record` may not be written to the status yet, so the command names the time of the stored hold.
    stored = context.status.reclaim
    observed_at = stored.observed_at if stored else None
    release_command = reclaims.kubectl_release(meta.namespace, meta.name, observed_at)
    ends = ends_of_hold(context.machine, record.reason).ends_clause
    return reclaim_held(record.reason, release_command, ends=ends, names_cause=names_cause)


def why_not_lent(context: ReconcileContext) -> tuple[str, str]:
    """Return reason and message of the condition Ready for a machine that is neither wanted nor deleted."""
    need = context.facts.owner_need
    if context.target.decider is Decider.OWNER:
        return need.reason, context.target.why
    reason, text = _why_kept_out_by_rule(context)
    if need.keep_cause:
        text = f"{text}; {need.keep_cause.message}"
    return reason, text


def _why_kept_out_by_rule(context: ReconcileContext) -> tuple[str, str]:
    intent = context.machine.intent
    record = context.status.reclaim
    if intent.kill_switch:
        # If the kill switch is that of another machine with the same host, `target.why` names that machine.
        text = context.target.why if context.obs.host_killed_by else messages.KILLED
        return reasons.KILL_SWITCH_ACTIVATED, text
    if context.target.decider is Decider.RECLAIM and record is not None:
        return reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE, hold_message(context, record, names_cause=True)
    if not intent.enabled:
        return reasons.SCHEDULE_DISABLED, messages.DISABLED
    if context.target.decider is Decider.NEVER_RESOLVED:
        return reasons.AWAITING_SCHEDULE, context.target.why
    return reasons.SCHEDULE_INACTIVE, context.target.why


def awaits_finalizer(context: ReconcileContext) -> bool:
    """Whether the ScheduledMachine is being deleted, and still has our finalizer."""
    meta = context.machine.metadata
    return meta.deleting and FINALIZER in meta.finalizers


def drop_finalizer(context: ReconcileContext) -> Group | None:
    """Return the group that removes our finalizer if the ScheduledMachine is being deleted; else None."""
    version = context.machine.metadata.resource_version
    return required(RemoveFinalizer(resource_version=version)) if awaits_finalizer(context) else None
