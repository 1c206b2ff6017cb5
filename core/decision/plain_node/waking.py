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
    """Return the value of `wake-at`: the earliest start of the next loan; None if that is unknown.

    With `spec.reclaim.wakeUp`, the agent reads this annotation, and wakes its sleeping host at that time.

    If a loan could begin now, and the Node's value is already in the past, that value stays.
    `waits_for_owner` says that the Node will be closed, and waits for its owner to leave. In that case the
    past value is replaced once `wake_annotation_renewal_at` is due.
    """
    if not _wakes_up(context):
        return None
    now = context.now
    start = _earliest_loan(context, announced_start(context.verdict, context.status))
    if start is None:
        return None
    present = keys.WAKE_AT.value_on(node)
    if start <= now and present is not None and present <= now:
        renewal = wake_annotation_renewal_at(context, node) if waits_for_owner else None
        if renewal is None or now < renewal:
            return node.annotations[WAKE_AT_ANNOTATION]
    return format_instant(start.replace(microsecond=0))


def recheck_at_value(context: ReconcileContext) -> str | None:
    """Return the value of `recheck-at`: when a sleeping host has to wake and read its Node again; or None.

    A provider announces only its next change. So the host has to wake where the known schedule ends: at the
    end of the window, or of a keep or an override that outlasts it (ADR/0066).
    """
    if not _wakes_up(context):
        return None
    opens = announced_start(context.verdict, context.status)
    closes = announced_end(context.verdict, context.status)
    if (earliest := _earliest_loan(context, opens or closes)) is None:
        return None
    offer = offer_of(context.facts)
    is_offered_now = offer.is_override_on or context.facts.schedule.active
    if not is_offered_now:
        # If the loan is put off beyond the start of the next window, that window may have closed by then.
        is_put_off = opens is not None and max(opens, context.now) < earliest
        return format_instant(earliest.replace(microsecond=0)) if is_put_off else None
    offer_ends = offer.until if offer.is_override_on else closes
    if offer_ends is None or offer_ends <= context.now:
        return None
    return format_instant(max(earliest, offer_ends).replace(microsecond=0))


def wake_annotation_renewal_at(context: ReconcileContext, node: NodeView) -> datetime | None:
    """Return when to renew `wake-at` on a Node that waits for its owner to leave; None if its host sleeps.

    The annotation tells the agent when to wake its host. The result is also None without the annotation, or
    if the policy renews nothing.
    """
    present = keys.WAKE_AT.value_on(node)
    if present is None or not node.ready or not context.policy.renew_marks:
        return None
    # `wake-at` is a start, not an expiry. It is renewed as if it expired `LEASE` after that start.
    return renewal_due_at(add_clamped(present, LEASE))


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
    """Return when each rule ends that keeps the machine out, apart from the owner. None is an unknown end.

    These rules are the schedule, whose next window begins at `opens`, and a stronger one such as an override.
    No loan can begin before the latest of these times.
    """
    offer = offer_of(facts)
    if offer.up:
        return ()
    schedule_end = () if facts.schedule.active else (opens,)
    has_stronger_rule = offer.decider is not facts.schedule.decider
    return (*schedule_end, offer.until) if has_stronger_rule else schedule_end


def _end_of_hold(ends: Ends, opens: datetime | None, now: datetime) -> datetime | None:
    """Return the earliest end of a hold; None if unknown. `opens` is the start of the next window.

    Return `now` if the hold ends when the owner is away, or when the owner's keep ends. The caller assumes
    that the owner is away, and considers the end of the keep separately.
    """
    if ends.after_owner_away_for or ends.when_keep_expires:
        return now
    return opens if ends.at_next_window else ends.at
