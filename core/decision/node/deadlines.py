"""The deadlines of a removal: when they begin to run, and when a drain may outlast them."""

from datetime import datetime, timedelta

import attrs

from fivespot.core.api.machine_spec import DrainTimeout
from fivespot.core.api.machine_status import Decider, Manner, Shutdown
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.observation import Intent, Slot
from fivespot.core.times.instant import add_clamped

_NEVER_WAITS = frozenset(
    {
        Decider.DELETED,
        Decider.KILL_SWITCH,
        Decider.RECLAIM,
        Decider.NO_CONSENT,
        Decider.OWNER,
        Decider.CLUSTER_DELETING,
    }
)
"""A drain with one of these causes needs no slot."""


def current_removal(context: ReconcileContext) -> Shutdown:
    """Return the new `status.shutdown`: the stored or a new removal, with its present manner and deadlines.

    A removal never becomes less urgent.
    """
    cause = context.target.decider.value
    stored = context.status.shutdown or Shutdown(cause=cause)
    if context.target.manner is Manner.NOW and stored.manner is not Manner.NOW:
        stored = attrs.evolve(stored, manner=Manner.NOW, cause=cause, remaining_pods=None, blocked_by=())
    return _with_deadlines(context, stored)


def _with_deadlines(context: ReconcileContext, shutdown: Shutdown) -> Shutdown:
    if context.paused_by is not None:
        if not context.loan_goes_on:
            return shutdown
        # The host is still lent. Clear the times, so that the drain begins again after the pause.
        return attrs.evolve(shutdown, started_at=None, drain_deadline=None, deadline=None, drained_at=None)
    if _waits_for_slot(context, shutdown):
        return shutdown
    is_spec_invalid = context.machine.spec is None
    if is_spec_invalid and shutdown.deadline is not None:
        return shutdown  # an invalid spec must not shorten a deadline
    return _with_times_from_spec(shutdown, context.machine.intent, context.now_without_clock_jumps)


def _waits_for_slot(context: ReconcileContext, shutdown: Shutdown) -> bool:
    needs_slot = shutdown.manner is Manner.GRACEFUL and context.target.decider not in _NEVER_WAITS
    return shutdown.started_at is None and needs_slot and context.obs.slot is Slot.WAITING


def _with_times_from_spec(shutdown: Shutdown, intent: Intent, now: datetime) -> Shutdown:
    # If the start is in the future, the clock was set back while no controller ran: start again now.
    started = min(shutdown.started_at or now, now)
    drain_end = drain_deadline(intent, started, now)
    removal_end = add_clamped(started, timedelta(seconds=intent.graceful_shutdown_timeout.seconds))
    if (started, drain_end, removal_end) == (shutdown.started_at, shutdown.drain_deadline, shutdown.deadline):
        return shutdown
    return attrs.evolve(shutdown, started_at=started, drain_deadline=drain_end, deadline=removal_end)


def drain_deadline(intent: Intent, since: datetime | None, now: datetime) -> datetime:
    """Return when a drain that began at `since` times out.

    The drain counts as beginning now if `since` is None, or is in the future because the clock was set back.
    """
    limit = min(intent.node_drain_timeout.seconds, intent.graceful_shutdown_timeout.seconds)
    return add_clamped(min(since or now, now), timedelta(seconds=limit))


def has_timed_out(context: ReconcileContext, shutdown: Shutdown | None) -> bool:
    """Whether the drain is past its deadline, and `onDrainTimeout: Hold` does not extend it."""
    if shutdown is None or shutdown.drain_deadline is None or drain_ignores_deadlines(context, shutdown):
        return False
    return context.now_without_clock_jumps >= shutdown.drain_deadline


def must_be_stored(stored: Shutdown, wanted: Shutdown) -> bool:
    """Whether a changed removal must be stored before any action.

    A controller that takes over has to continue with the same manner and deadlines.
    """
    if stored.manner is not wanted.manner:
        return True
    return wanted.manner is Manner.GRACEFUL and (
        (stored.started_at, stored.drain_deadline, stored.deadline)
        != (wanted.started_at, wanted.drain_deadline, wanted.deadline)
    )


def drain_ignores_deadlines(context: ReconcileContext, shutdown: Shutdown) -> bool:
    """Whether `onDrainTimeout: Hold` lets the drain continue past its deadlines.

    Then the drain ends only when the Node is empty, when the target changes, or at `forced_end`.
    """
    ends = forced_end(context, shutdown)
    ignores_timeout = context.machine.intent.on_drain_timeout is DrainTimeout.HOLD
    return ignores_timeout and (ends is None or context.now_without_clock_jumps < ends)


def forced_end(context: ReconcileContext, shutdown: Shutdown) -> datetime | None:
    """Return when a drain ends despite `onDrainTimeout: Hold`; None for never.

    Only the drain of a deleted machine has such an end, and only with `--force-finalizer-on-timeout`.
    """
    forced = context.policy.force_finalizer_on_timeout and context.machine.metadata.deleting
    return (
        add_clamped(shutdown.deadline, context.policy.cleanup_grace) if forced and shutdown.deadline else None
    )
