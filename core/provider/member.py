"""How a composite reads one member: its answer, and whether it has missed a change that it announced.

Members do not publish at the same moment, so each gets a grace period after its announced time. After that it
is overdue. One of 5-Spot's own kinds then has no answer. A third party may only estimate its changes, so its
old answer counts again: that answer can end a loan, but is unconfirmed, and begins none (ADR/0078).

The known days of a calendar may begin or end while it stays inactive, and it announces no such change. So
its spec and the clock say whether it knows the day: its status may be late, or its provider may be dead.
"""

from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import Condition, condition
from fivespot.core.api.kinds import PROMETHEUS
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.decision.knowledge import Present, value_of
from fivespot.core.decision.want import messages
from fivespot.core.decision.want.verdict import (
    STALE_GRACE,
    Verdict,
    announces_exact_ends,
    pending_change,
    stale_until,
    verdict_of,
)
from fivespot.core.provider.answer import Member, Members
from fivespot.core.provider.first_query import query_awaited_until
from fivespot.core.provider.nesting import nesting_of
from fivespot.core.provider.publish import stored_status
from fivespot.core.provider.timed import Timed
from fivespot.core.times.instant import add_clamped, format_instant


def read_member(reference: ScheduleReference, members: Members, now: datetime) -> Member:
    """Read what a member publishes, and whether it knows the day."""
    member = _read_status(reference, members, now)
    verdict = member.verdict
    logic = members.logic_of(reference)
    if not isinstance(logic, Timed) or logic.known is None:
        return attrs.evolve(member, unknown_days=(verdict.message,)) if verdict.is_day_unknown else member
    # The member's clock may be ahead of ours. Then it has closed for a day that has not begun here.
    is_ahead = verdict.is_day_unknown and (verdict.last_transition or now) > now
    lacks_day = verdict.active is False and (is_ahead or logic.lacks_day(now))
    return attrs.evolve(
        member,
        unknown_days=(messages.knows_only(member.name, logic.known.text),) if lacks_day else (),
        known_days_edge=logic.known.schedule.next_transition(now),
    )


def _read_status(reference: ScheduleReference, members: Members, now: datetime) -> Member:
    provider = members.published_view_of(reference)
    verdict = verdict_of(provider, reference)
    below = verdict.overdue_members
    is_unconfirmed = below.unconfirmed_since is not None
    member = Member(
        name=reference.label,
        verdict=verdict,
        overdue=below.due_at,
        is_unconfirmed=is_unconfirmed,
        has_other_fault=below.has_other_fault if is_unconfirmed else not verdict.resolved,
    )
    view = value_of(provider)
    if view is None:
        return member
    if view.stale:
        stale = attrs.evolve(verdict, reason=reasons.PROVIDER_STALE, stale_since=view.stale_since)
        member = attrs.evolve(member, grace_ends_at=stale_until(stale, now))
        # An edit that a dead provider does not answer must not hide the change that it has missed.
        verdict = verdict_of(Present(attrs.evolve(view, generation=0)), reference)
        due_at = pending_change(verdict)
    else:
        status = stored_status(view.status)
        if verdict.resolved and members.leading_since is not None and reference.kind == PROMETHEUS.name:
            until = query_awaited_until(status, members.leading_since, now)
            member = attrs.evolve(member, query_awaited_until=until)
        # To abstain is to give no answer on purpose. Only the condition Ready shows that, because a
        # provider that abstains from the beginning never publishes `status.active`.
        ready = condition(status.conditions, reasons.READY)
        if ready is not None and ready.status == "False" and ready.reason == reasons.EXPIRED:
            member = attrs.evolve(member, abstains=True)
            due_at = _end_of_abstention(status, ready)
        else:
            due_at = pending_change(verdict)
    return member if due_at is None else _with_announced_change(member, due_at, reference, members, now)


def _end_of_abstention(status: ProviderStatus, ready: Condition) -> datetime | None:
    """Return the announced change, unless it was the one with which the provider began to abstain."""
    due_at = status.next_transition_time
    changes = filter(None, (status.last_transition_time, ready.last_transition_time))
    return None if due_at is None or any(at >= due_at for at in changes) else due_at


def _with_announced_change(
    member: Member, due_at: datetime, reference: ScheduleReference, members: Members, now: datetime
) -> Member:
    # A composite first waits for its own members, so each level gets another grace period.
    levels = max(nesting_of([reference], members).levels, 1)
    overdue_at = add_clamped(due_at, STALE_GRACE * levels)
    if now >= overdue_at:
        overdue = (*member.overdue, (member.name, due_at))
        member = attrs.evolve(member, overdue=overdue, is_unconfirmed=True, has_other_fault=False)
        text = messages.provider_overdue(reference.label, member.verdict.message)
        return _without_answer(member, text) if announces_exact_ends(reference) else member
    member = attrs.evolve(member, overdue_at=overdue_at)
    if now < due_at or (member.active is None and not member.abstains):
        return member
    # One member may close just as another opens. Mixing an old answer with a new one would flip the
    # composite briefly.
    text = f"{member.name} is about to publish its transition of {format_instant(due_at)}"
    return _without_answer(attrs.evolve(member, grace_ends_at=overdue_at, abstains=False), text)


def _without_answer(member: Member, why: str) -> Member:
    if member.active is None:
        return member
    return attrs.evolve(member, verdict=Verdict(active=None, reason=reasons.PROVIDER_STALE, message=why))
