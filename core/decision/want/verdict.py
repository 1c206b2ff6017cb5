"""The provider's verdict: its answer, or why it has none, and the changes that it has announced.

A provider has no answer while it is missing, unreadable, not Ready or stale. It is stale if its status is
about an older generation of its spec. `fail_safe.py` says what counts then.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any, Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.kinds import KINDS
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.observation import ProviderView
from fivespot.core.decision.want import messages
from fivespot.core.decision.want.overdue_members import NONE_OVERDUE, OverdueMembers, overdue_members_in
from fivespot.core.public.values import short_repr
from fivespot.core.texts.phrases import one_line
from fivespot.core.times.instant import add_clamped, instant_or_none

STALE_GRACE: Final = timedelta(seconds=30)
"""Each edit of a provider makes its answer stale for a moment. Status reports only a longer time."""
TRANSITION_OVERDUE_AFTER: Final = timedelta(minutes=5)
"""If an announced transition is late by this much, the provider's controller may not be running."""
_MAX_QUOTED_CHARACTERS: Final = 1024


@attrs.frozen(kw_only=True)
class Verdict:
    """The provider's answer.

    Attributes:
        active: the answer; None if it could not be read.
        reason: `Resolved`, or why the answer could not be read.
        message: one sentence for people.
        next_transition, last_transition: the times of the next and the last change, as the provider publishes
            them; None if absent or unreadable.
        active_until: `activeAtLeastUntil` of an active answer; else None.
        stale_since: when the answer was first seen to be stale; None unless staleness is the only fault.
        generation: the `metadata.generation` of the provider.
        overdue_members: the members of a composite that have missed a change which they announced.
        is_day_unknown: whether it is inactive only because a calendar does not know the day.
    """

    active: bool | None
    reason: str
    message: str
    next_transition: datetime | None = None
    last_transition: datetime | None = None
    active_until: datetime | None = None
    stale_since: datetime | None = None
    generation: int = 0
    overdue_members: OverdueMembers = NONE_OVERDUE
    is_day_unknown: bool = False

    __repr__ = short_repr()

    @property
    def resolved(self) -> bool:
        """Whether the provider has a usable answer, active or inactive."""
        return self.active is not None


def verdict_of(provider: Known[ProviderView], reference: ScheduleReference | None) -> Verdict:
    """Read a provider's answer by the contract in docs/api.md.

    `reference` is `spec.schedule`; None if that is missing or invalid.
    """
    if reference is None:
        return _no_answer(reasons.PROVIDER_NOT_FOUND, messages.NO_REFERENCE)
    name = reference.label
    if isinstance(provider, Present):
        verdict = _verdict_of_status(provider.value, name)
        overdue = overdue_members_in(provider.value.status or {})
        return verdict if overdue is NONE_OVERDUE else attrs.evolve(verdict, overdue_members=overdue)
    if isinstance(provider, Absent):
        if provider.why == reasons.PROVIDER_CRD_NOT_INSTALLED:
            return _no_answer(provider.why, messages.provider_not_served(reference.kind))
        return _no_answer(reasons.PROVIDER_NOT_FOUND, messages.provider_missing(name))
    return _no_answer(reasons.PROVIDER_UNREADABLE, messages.provider_unreadable(name, provider.why))


def _no_answer(reason: str, message: str, stale_since: datetime | None = None) -> Verdict:
    return Verdict(active=None, reason=reason, message=message, stale_since=stale_since)


def _verdict_of_status(provider: ProviderView, name: str) -> Verdict:
    status = provider.status or {}
    active = status.get("active")
    fault = _why_not_ready(status)
    if not isinstance(active, bool):
        # A provider that has never had an answer may still say why, such as a cycle of references.
        if fault:
            text = messages.provider_not_ready(name, fault)
        elif active is None:
            text = messages.provider_without_answer(name)
        else:
            text = messages.answer_not_boolean(name, active)
        return _no_answer(reasons.STATUS_ACTIVE_MISSING, text)
    if fault is not None:
        return _no_answer(reasons.PROVIDER_NOT_READY, messages.provider_not_ready(name, fault))
    if provider.stale:
        text = messages.provider_stale(name, status["observedGeneration"], provider.generation)
        return _no_answer(reasons.PROVIDER_STALE, text, provider.stale_since)
    unknown_day = None if active else _why_day_unknown(status)
    return Verdict(
        active=active,
        reason=reasons.RESOLVED,
        message=": ".join(filter(None, (messages.answer(name, active), unknown_day))),
        is_day_unknown=unknown_day is not None,
        next_transition=instant_or_none(status.get("nextTransitionTime")),
        last_transition=instant_or_none(status.get("lastTransitionTime")),
        active_until=instant_or_none(status.get("activeAtLeastUntil")) if active else None,
        generation=provider.generation,
    )


def _why_not_ready(status: Mapping[str, Any]) -> str | None:
    """Return why the provider is not Ready; None if its condition Ready is True or missing.

    The text is empty if the condition has neither reason nor message.
    """
    conditions = status.get("conditions")
    if conditions is None:
        return None
    if not isinstance(conditions, list):
        return "its conditions are malformed"
    for entry in conditions:
        if isinstance(entry, Mapping) and entry.get("type") == "Ready" and entry.get("status") != "True":
            detail = " ".join(str(entry[key]) for key in ("reason", "message") if entry.get(key))
            return one_line(detail, _MAX_QUOTED_CHARACTERS)
    return None


def _why_day_unknown(status: Mapping[str, Any]) -> str | None:
    """Return the message of Ready, which names the calendar's days, if its reason is DayUnknown."""
    for entry in status.get("conditions") or ():
        is_ready = isinstance(entry, Mapping) and entry.get("type") == reasons.READY
        if is_ready and entry.get("reason") == reasons.DAY_UNKNOWN:
            return one_line(str(entry.get("message") or ""), _MAX_QUOTED_CHARACTERS)
    return None


def pending_change(verdict: Verdict) -> datetime | None:
    """Return the time of the announced change; None if none is announced, or the provider has answered since.

    A provider may leave an old `nextTransitionTime` in place. Its `lastTransitionTime` then is not earlier.
    """
    announced_at = verdict.next_transition
    if announced_at is None or verdict.active is None:
        return None
    has_answered = verdict.last_transition is not None and verdict.last_transition >= announced_at
    return None if has_answered else announced_at


def missed_change(verdict: Verdict, now: datetime) -> datetime | None:
    """Return the time of the provider's own announced change, if it is overdue; else None.

    An overdue answer still counts. A condition reports that the provider's controller may not be running.
    """
    due_at = pending_change(verdict)
    return due_at if due_at is not None and now >= add_clamped(due_at, TRANSITION_OVERDUE_AFTER) else None


def overdue_at(verdict: Verdict) -> datetime | None:
    """Return from when the answer is overdue: by its own announced change, or by a member that it needs."""
    if verdict.active is not None and verdict.overdue_members.unconfirmed_since is not None:
        return verdict.overdue_members.unconfirmed_since
    due_at = pending_change(verdict)
    return add_clamped(due_at, TRANSITION_OVERDUE_AFTER) if due_at is not None else None


def announced_start(verdict: Verdict, status: ScheduledMachineStatus) -> datetime | None:
    """Return when an inactive provider has announced to become active; else None.

    If the provider cannot be read, return the last announcement, from status.
    """
    if verdict.active is None:
        return status.next_activation
    return None if verdict.active else verdict.next_transition


def announced_end(verdict: Verdict, status: ScheduledMachineStatus) -> datetime | None:
    """Return when an active provider has announced to become inactive; else None.

    If the provider cannot be read, return the last announcement, from status. If only an overdue member keeps
    a composite active, return since when it does.
    """
    if verdict.active is None:
        return status.next_cleanup
    if not verdict.active:
        return None
    return verdict.overdue_members.unconfirmed_since or pending_change(verdict)


def announces_exact_ends(reference: ScheduleReference | None) -> bool:
    """Whether a provider is of our own kinds, whose answers end as announced. Others may only estimate."""
    return reference is not None and any(kind.name == reference.kind for kind in KINDS)


def stale_until(verdict: Verdict, now: datetime) -> datetime | None:
    """Return when the `STALE_GRACE` of a stale answer ends; None if it has, or the answer is not stale."""
    if verdict.reason != reasons.PROVIDER_STALE:
        return None
    until = add_clamped(verdict.stale_since or now, STALE_GRACE)
    return until if now < until else None
