"""Compute the status that a provider's controller writes, and when to requeue the object.

Level-triggered: the status describes the present, and missed transitions are not replayed. An equal status is
not written.
"""

from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Any

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.codec import decode_or
from fivespot.core.api.common import Condition, condition, in_brief
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.api.refusals import without_value
from fivespot.core.decision.actions import Event, EventType
from fivespot.core.decision.want.overdue_members import (
    ANSWER_CONFIRMED,
    MEMBER_OVERDUE,
    conditions_for,
    is_about_overdue_members,
)
from fivespot.core.errors import InvalidSpec
from fivespot.core.provider.answer import Inputs, Logic, LogicAnswer, Members
from fivespot.core.provider.first_query import with_queried
from fivespot.core.provider.query import QueryHistory


@attrs.frozen(kw_only=True)
class Publication:
    """What to write, and when to requeue.

    Attributes:
        status: the complete new status; equal to the stored one if there is nothing to write.
        answer: the new answer; None if there is none, and then `status.active` keeps the stored value.
        events: Events to send after the write.
        wake_at: when to requeue the object, None for never.
    """

    status: ProviderStatus
    answer: bool | None
    events: tuple[Event, ...] = ()
    wake_at: datetime | None


def compute_publication(
    logic: Logic | InvalidSpec,
    members: Members,
    generation: int,
    stored: ProviderStatus,
    now: datetime,
    *,
    query_history: QueryHistory | None = None,
    clock_trusted_from: datetime | None = None,
) -> Publication:
    """Return the status and the Events that a provider's controller should write now, and when to requeue.

    `logic` is an error if the spec is refused. `generation` is that of the spec. `clock_trusted_from` is the
    earliest plausible time; None if time is simulated. Before that time, the provider gives no answer,
    because a wrong clock could start or stop machines.
    """
    now = now.replace(microsecond=0)  # metav1.Time has whole seconds
    inputs = Inputs(
        members=members,
        query_history=query_history,
        published_active=stored.active,
        published_begins_loans=_begins_loans(stored, now),
    )
    answer = _answer(logic, inputs, now, clock_trusted_from)
    publication = _publication(answer, generation, stored, now)
    if isinstance(logic, InvalidSpec) or logic.query is None or members.leading_since is None:
        return publication
    status = with_queried(
        publication.status, members.leading_since, now, has_result=query_history is not None
    )
    return attrs.evolve(publication, status=status)


def _begins_loans(stored: ProviderStatus, now: datetime) -> bool:
    has_ended = stored.next_transition_time is not None and stored.next_transition_time <= now
    return bool(stored.active) and not has_ended and condition(stored.conditions, ANSWER_CONFIRMED) is None


def _publication(answer: LogicAnswer, generation: int, stored: ProviderStatus, now: datetime) -> Publication:
    if not answer.settled:
        return Publication(status=stored, answer=None, wake_at=answer.wake_at)
    active = stored.active if answer.active is None else answer.active
    overdue = _overdue_conditions(stored, answer, now)
    others = (entry for entry in stored.conditions if not is_about_overdue_members(entry))
    return Publication(
        answer=answer.active,
        events=(*_events(stored, generation, answer), *_overdue_events(stored, answer, overdue)),
        status=ProviderStatus(
            active=active,
            observed_generation=generation,
            last_transition_time=stored.last_transition_time if stored.active is active else now,
            next_transition_time=answer.next_transition,
            active_at_least_until=answer.lasts_until if answer.active else None,
            effective_timezone=answer.timezone,
            conditions=_conditions_with_ready((*others, *overdue), generation, now, answer),
        ),
        wake_at=answer.wake_at,
    )


def _answer(
    logic: Logic | InvalidSpec, inputs: Inputs, now: datetime, clock_trusted_from: datetime | None
) -> LogicAnswer:
    if isinstance(logic, InvalidSpec):
        return LogicAnswer(active=None, reason=reasons.INVALID_SPEC, message=without_value(logic))
    if clock_trusted_from is not None and now < clock_trusted_from:
        text = f"the clock shows {now:%Y-%m-%d}, which is before this program was built: correct the clock"
        return LogicAnswer(
            active=None, reason=reasons.CLOCK_UNTRUSTED, message=text, wake_at=clock_trusted_from
        )
    return logic.answer(now, inputs)


def _events(stored: ProviderStatus, generation: int, answer: LogicAnswer) -> Iterator[Event]:
    """Yield an Event if the provider's answer has changed, or if it has no answer for a new reason."""
    if answer.active is not None:
        if stored.active is not None and stored.active is not answer.active:
            reason = reasons.WINDOW_OPENED if answer.active else reasons.WINDOW_CLOSED
            yield Event(severity=EventType.NORMAL, reason=reason, message=answer.message)
        return
    ready = condition(stored.conditions, reasons.READY)
    is_reported = ready is not None and ready.status == "False" and ready.reason == answer.reason
    # An edited spec that is still invalid may have another error under the same reason, so report it again.
    is_refused_again = answer.reason == reasons.INVALID_SPEC and stored.observed_generation != generation
    if not is_reported or is_refused_again:
        severity = EventType.NORMAL if answer.reason == reasons.EXPIRED else EventType.WARNING
        yield Event(severity=severity, reason=answer.reason, message=answer.message)


def _overdue_conditions(stored: ProviderStatus, answer: LogicAnswer, now: datetime) -> list[Condition]:
    """Return the conditions about overdue members. An unconfirmed answer keeps the time at which it began."""
    overdue = answer.overdue_members
    if overdue.unconfirmed_since is not None:
        before = condition(stored.conditions, ANSWER_CONFIRMED)
        # The composite waits for a late member, so its own announced change may be earlier than `now`.
        since = before.last_transition_time if before is not None else stored.next_transition_time
        overdue = attrs.evolve(overdue, unconfirmed_since=min(since or now, now))
    return conditions_for(overdue)


def _overdue_events(stored: ProviderStatus, answer: LogicAnswer, overdue: list[Condition]) -> Iterator[Event]:
    if answer.active is None:
        return  # the Event of the lost answer names the members
    for entry in overdue:
        if entry.type != ANSWER_CONFIRMED and condition(stored.conditions, entry.type) is None:
            yield Event(severity=EventType.WARNING, reason=MEMBER_OVERDUE, message=entry.message)


def _conditions_with_ready(
    conditions: tuple[Condition, ...], generation: int, now: datetime, answer: LogicAnswer
) -> tuple[Condition, ...]:
    before = condition(conditions, reasons.READY)
    status = "False" if answer.active is None else "True"
    since = before.last_transition_time if before is not None and before.status == status else now
    ready = Condition(
        type=reasons.READY,
        status=status,
        reason=answer.reason,
        message=in_brief(answer.message),
        last_transition_time=since,
        observed_generation=generation,
    )
    others = tuple(entry for entry in conditions if entry.type != reasons.READY)
    return (*others, ready)


def is_transition(stored: ProviderStatus, new: ProviderStatus) -> bool:
    """Whether a provider's answer has changed from `stored` to `new`. Its first answer is no transition."""
    return {stored.active, new.active} == {True, False}


def stored_status(status: Mapping[str, Any] | None) -> ProviderStatus:
    """Decode the stored status. An unreadable one counts as empty, and is replaced at the next write."""
    return decode_or(dict(status or {}), ProviderStatus, ProviderStatus())
