"""`spec.reclaim.wakeUp`: two annotations tell the agent when to wake its host (ADR/0066)."""

from datetime import datetime

from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.node.lease import renewal_due_at
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.owner.ends import Ends
from fivespot.core.decision.want.target import Facts, offer_of
from fivespot.core.decision.want.verdict import announced_end, announced_start
from fivespot.core.instant import add_clamped, format_instant
from fivespot.core.names import WAKE_AT_ANNOTATION
from fivespot.core.protocol import keys
from fivespot.core.protocol.node_metadata import LEASE


def wake_at_value(context: ReconcileContext, node: NodeView, *, waits_for_owner: bool) -> str | None:
    """Return the value of the annotation `wake-at`: the earliest start of the next loan.

    With `spec.reclaim.wakeUp`, the agent wakes its sleeping host at that time. Return None without `wakeUp`,
    or if the start is unknown. `waits_for_owner` says that the Node will be closed, and waits for its owner
    to leave.
    """
    if not _wakes_up(context):
        return None
    now = context.now
    start = _earliest_loan(context, announced_start(context.verdict, context.status))
    if start is None:
        return None
    stored_wake_at = keys.WAKE_AT.value_on(node)
    # If a loan could begin now, a value in the past stays, so that not every reconcile writes the Node. Only
    # a Node that waits for its owner gets a new value from time to time.
    if start <= now and stored_wake_at is not None and stored_wake_at <= now:
        renewal = wake_annotation_renewal_at(context, node) if waits_for_owner else None
        if renewal is None or now < renewal:
            return node.annotations[WAKE_AT_ANNOTATION]
    return format_instant(start.replace(microsecond=0))


def recheck_at_value(context: ReconcileContext) -> str | None:
    """Return the value of `recheck-at`: when a sleeping host has to wake and read its Node again; or None.

    A provider announces only its next change, so the start of the next window is known only after the present
    window has ended. The host therefore wakes at the end of the window, or at the end of a keep or an
    override that outlasts the window (ADR/0066).
    """
    if not _wakes_up(context):
        return None
    opens = announced_start(context.verdict, context.status)
    closes = announced_end(context.verdict, context.status)
    # During a window, the next start is not announced. It cannot be before this window closes.
    if (earliest := _earliest_loan(context, opens or closes)) is None:
        return None
    offer = offer_of(context.facts)
    is_offered_now = offer.is_override_on or context.facts.schedule.active
    if not is_offered_now:
        # A keep, hold or override may put the loan off beyond the start of the next window. That window may
        # have closed by `earliest`, so the host has to read its Node again then.
        is_put_off = opens is not None and max(opens, context.now) < earliest
        return format_instant(earliest.replace(microsecond=0)) if is_put_off else None
    offer_ends = offer.until if offer.is_override_on else closes
    if offer_ends is None or offer_ends <= context.now:
        return None
    return format_instant(max(earliest, offer_ends).replace(microsecond=0))


def wake_annotation_renewal_at(context: ReconcileContext, node: NodeView) -> datetime | None:
    """Return when to renew `wake-at` on a Node that waits for its owner to leave.

    The annotation tells the agent when to wake its host. Return None if the Node lacks the annotation, if it
    is not ready (as when its host sleeps), or if the policy renews nothing.
    """
    wake_at = keys.WAKE_AT.value_on(node)
    if wake_at is None or not node.ready or not context.policy.renew_marks:
        return None
    # `wake-at` is a start, not an expiry. It is renewed as if it expired `LEASE` after that start.
    return renewal_due_at(add_clamped(wake_at, LEASE))


def _wakes_up(context: ReconcileContext) -> bool:
    """Whether `spec.reclaim.wakeUp` asks the agent to wake its sleeping host for the next loan."""
    spec = context.machine.spec
    return spec is not None and spec.reclaim is not None and bool(spec.reclaim.wake_up)


def _earliest_loan(context: ReconcileContext, opens: datetime | None) -> datetime | None:
    """Return the earliest time at which a loan can begin if the owner is away; None if unknown.

    `opens` is the start of the next window.

    The schedule, an override, a hold and a keep must all allow the loan by then. A sleeping host need not
    wake earlier.
    """
    facts = context.facts
    now = context.now
    hold = facts.owner_need.reclaim
    ends_of_obstacles = (
        *_ends_of_schedule_and_override(facts, opens),
        now if hold is None else _end_of_hold(hold.ending_events, opens, now),
        facts.owner_need.host.kept_until or now,
    )
    if None in ends_of_obstacles:
        return None  # one of the ends is unknown
    return max(end for end in ends_of_obstacles if end is not None)


def _ends_of_schedule_and_override(facts: Facts, opens: datetime | None) -> tuple[datetime | None, ...]:
    """Return the times until which the schedule, and a rule that overrides it, keep the machine out.

    A rule that does not keep the machine out adds no time, and None is an unknown time. `opens` is the start
    of the schedule's next window. The owner's hold and keep are not considered here.
    """
    offer = offer_of(facts)
    if offer.up:
        return ()  # the host is offered now
    schedule_end = () if facts.schedule.active else (opens,)
    is_schedule_overridden = offer.decider is not facts.schedule.decider
    return (*schedule_end, offer.until) if is_schedule_overridden else schedule_end


def _end_of_hold(ends: Ends, opens: datetime | None, now: datetime) -> datetime | None:
    """Return the earliest end of a hold; None if unknown.

    `ends` has the events that end the hold, and `opens` is the start of the next window. If the owner's
    absence or the end of a keep ends the hold, return `now`: the caller assumes that the owner is away, and
    considers the end of the keep separately.
    """
    if ends.after_owner_away_for or ends.when_keep_expires:
        return now
    return opens if ends.at_next_window else ends.at
