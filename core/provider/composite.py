"""CompositeSpotSchedule: Kleene's three-valued logic over the answers of other providers.

An unreadable answer is unknown, and so is the result, unless other members decide it. `firstOf` skips only
members that abstain on purpose: while a person edits an override, the calendar after it must wait.

Nested composites publish one after the other, so their statuses may show one leaf both before and after a
change. A composite therefore computes the composites below it from their leaves.

A calendar that does not know the day counts with the answer that lends less: as inactive, but as active if it
is negated, which means under an odd number of `not`. So a composite is active only if it would be so whatever
the calendar said (ADR/0083).
"""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Final, Protocol

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.codec import decode_valid
from fivespot.core.api.common import in_brief
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.providers import CompositeSpec
from fivespot.core.decision.want import messages
from fivespot.core.decision.want.overdue_members import OverdueMembers
from fivespot.core.decision.want.verdict import TRANSITION_OVERDUE_AFTER, Verdict
from fivespot.core.provider.answer import Inputs, LogicAnswer, Member, Members, Outlook, Prediction
from fivespot.core.provider.forecast import Forecast
from fivespot.core.provider.member import read_member
from fivespot.core.provider.nesting import answer_if_badly_nested
from fivespot.core.times.instant import add_clamped

_MAX_NAMED: Final = 5


class _MemberAnswer(Protocol):
    """What `allOf`, `anyOf`, `not` and `firstOf` need to know of a member, now or at another instant."""

    @property
    def active(self) -> bool | None:
        """None if it is unknown."""

    @property
    def abstains(self) -> bool:
        """Whether the member gives no answer on purpose."""


@attrs.frozen(kw_only=True)
class _Outcome[S: _MemberAnswer]:
    """The result of `allOf`, `anyOf`, `not` or `firstOf` over the answers of its members.

    Attributes:
        deciding: the members that decide.
        each_suffices: whether each of them alone decides. Then the result lasts until the last of them
            changes, else until the first.
        skipped: members that `firstOf` skipped; the result lasts until one of them changes.
    """

    active: bool | None
    deciding: tuple[S, ...]
    each_suffices: bool = False
    skipped: tuple[S, ...] = ()
    abstains: bool = False


@attrs.frozen
class Composite:
    """The logic of a CompositeSpotSchedule: one operator, such as `allOf`, and the providers it combines."""

    operator: str
    references: tuple[ScheduleReference, ...]
    query: None = None

    @property
    def _negates(self) -> bool:
        return self.operator == "not"

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:
        """Combine the members' answers, and predict the next change."""
        members = inputs.members
        refusal = answer_if_badly_nested(self.references, members)
        if refusal is not None:
            return refusal
        member_answers = [_answer_of(it, members, now, is_negated=self._negates) for it in self.references]
        outcome = self._combine(member_answers)
        # A dead provider causes no event, so wake when a member becomes overdue, and when that is reported.
        wake_times = [member.overdue_at for member in member_answers]
        wake_times += [member.known_days_edge for member in member_answers]
        wake_times += [_reported_at(due_at) for member in member_answers for _, due_at in member.overdue]
        answer = self._resolved_answer(outcome, members, now) or self._unresolved_answer(outcome)
        overdue = self._overdue_members(member_answers, outcome, now)
        # If the published answer begins loans, too, a wait would only hide its new end.
        begins_loans = (
            outcome.active and overdue.unconfirmed_since is None and not inputs.published_begins_loans
        )
        if begins_loans and (until := self._query_awaited_until(member_answers)):
            answer = attrs.evolve(answer, settled=False, wake_at=until)
        return attrs.evolve(
            answer,
            overdue_members=overdue,
            wake_at=min((at for at in (answer.wake_at, *wake_times) if at and at > now), default=None),
        )

    def as_member(self, name: str, members: Members, now: datetime, *, is_negated: bool) -> Member:
        """Return the answer that the leaves give for this composite, whatever it has published so far."""
        negates = is_negated != self._negates
        below = [_by_leaves(reference, members, now, is_negated=negates) for reference in self.references]
        outcome = self._combine(below)
        overdue = self._overdue_members(below, outcome, now)
        is_unconfirmed = overdue.unconfirmed_since is not None
        grace_ends_at = None
        if outcome.active is None:
            unresolved = self._unresolved_answer(outcome)
            text = messages.provider_not_ready(name, in_brief(f"{unresolved.reason} {unresolved.message}"))
            verdict = Verdict(active=None, reason=reasons.PROVIDER_NOT_READY, message=text)
            grace_ends_at = unresolved.wake_at
        else:
            text = messages.answer(name, outcome.active)
            verdict = Verdict(active=outcome.active, reason=reasons.RESOLVED, message=text)
        return Member(
            name=name,
            verdict=verdict,
            abstains=outcome.abstains,
            grace_ends_at=grace_ends_at,
            overdue_at=min((member.overdue_at for member in below if member.overdue_at), default=None),
            overdue=overdue.due_at,
            is_unconfirmed=is_unconfirmed,
            has_other_fault=overdue.has_other_fault if is_unconfirmed else not verdict.resolved,
            query_awaited_until=self._query_awaited_until(below) if verdict.resolved else None,
            unknown_days=_unknown_days(outcome),
            known_days_edge=min(filter(None, (member.known_days_edge for member in below)), default=None),
        )

    def _query_awaited_until(self, members: Sequence[Member]) -> datetime | None:
        """Return when the first wait for a query ends; None if the confirmed members alone decide."""
        confirmed = self._combine([member.if_confirmed().if_queried() for member in members])
        return min(filter(None, (member.query_awaited_until for member in confirmed.deciding)), default=None)

    def _overdue_members(
        self, members: Sequence[Member], outcome: _Outcome[Member], now: datetime
    ) -> OverdueMembers:
        """Return the overdue members, and whether the other members alone give the composite's answer."""
        confirmed = self._combine([member.if_confirmed() for member in members])
        overdue = sorted(dict(each for member in members for each in member.overdue).items())
        if confirmed.active is None and any(member.is_unconfirmed for member in confirmed.deciding):
            has_other_fault = any(member.has_other_fault for member in outcome.deciding)
            return OverdueMembers(
                due_at=tuple(overdue), unconfirmed_since=now, has_other_fault=has_other_fault
            )
        return OverdueMembers(due_at=tuple(each for each in overdue if _reported_at(each[1]) <= now))

    def _resolved_answer(
        self, outcome: _Outcome[Member], members: Members, now: datetime
    ) -> LogicAnswer | None:
        if outcome.active is None:
            return None
        if unknown_days := _unknown_days(outcome):
            reason = reasons.DAY_UNKNOWN
            message = "; ".join(unknown_days[:_MAX_NAMED])
        else:
            reason = reasons.MEMBERS_ACTIVE if outcome.active else reasons.MEMBERS_INACTIVE
            causes = ", ".join(messages.answer(it.name, bool(it.active)) for it in _causes(outcome))
            message = f"{messages.answer(self.operator, outcome.active)}: {causes}"
        next_transition = Forecast(members, now, trusts_overdue=True).find_change_time(self, outcome.active)
        is_start = not outcome.active
        if next_transition and is_start and not self.predict(next_transition, Forecast(members, now)).active:
            next_transition = None  # no loan begins on the answer of an overdue member
        lasts_until = None
        if outcome.active:
            # A prediction is no promise, so use only the times that the members have announced.
            announced = Forecast(members, now, only_announced=True)
            lasts_until = announced.active_until(self, next_transition)
        return LogicAnswer(
            active=outcome.active,
            reason=reason,
            message=message,
            next_transition=next_transition,
            lasts_until=lasts_until if lasts_until != next_transition else None,
        )

    def predict(self, at: datetime, forecast: Outlook) -> Prediction:
        """Combine the members' predicted answers at `at`."""
        below = forecast.negated() if self._negates else forecast
        outcome = self._combine([below.predict(reference, at) for reference in self.references])
        may_change_at = _first_possible_change(outcome, searches_past=forecast.searches_past)
        return Prediction(active=outcome.active, may_change_at=may_change_at, abstains=outcome.abstains)

    def deciding_members(self, active: bool | None, members: Members, now: datetime) -> set[str]:  # noqa: FBT001 - a value
        """Return `kind/name` of the members that decide `active`; none if they now give another answer."""
        published = [read_member(reference, members, now) for reference in self.references]
        outcome = self._combine([member.if_negated() if self._negates else member for member in published])
        return {member.name for member in _causes(outcome)} if outcome.active is active else set()

    def _combine[S: _MemberAnswer](self, answers: Sequence[S]) -> _Outcome[S]:
        if self.operator in ("allOf", "anyOf"):
            return _any_or_all(answers, decisive=self.operator == "anyOf")
        evaluate = {"not": _not, "firstOf": _first_of}[self.operator]
        return evaluate(answers)

    def _unresolved_answer(self, outcome: _Outcome[Member]) -> LogicAnswer:
        """Return no answer. That is not published during a grace period, unless a member has a fault."""
        if outcome.abstains:
            text = f"every member of {self.operator} abstains"
            return LogicAnswer(active=None, reason=reasons.EXPIRED, message=text)
        unknown = outcome.deciding
        causes = "; ".join(_why_unknown(member) for member in unknown[:_MAX_NAMED])
        if len(unknown) > _MAX_NAMED:
            causes += f"; and {len(unknown) - _MAX_NAMED} more"
        running_grace_ends = [member.grace_ends_at for member in unknown if member.grace_ends_at is not None]
        has_fault = any(member.grace_ends_at is None and not member.abstains for member in unknown)
        waits = bool(running_grace_ends) and not has_fault
        return LogicAnswer(
            active=None,
            reason=reasons.MEMBER_UNRESOLVED,
            message=f"{self.operator} has no answer: {causes}",
            wake_at=min(running_grace_ends) if waits else None,
            settled=not waits,
        )


def _answer_of(reference: ScheduleReference, members: Members, now: datetime, *, is_negated: bool) -> Member:
    """Return a direct member's answer. A stale composite gets the same grace period as other members."""
    computed = _by_leaves(reference, members, now, is_negated=is_negated)
    if not isinstance(members.logic_of(reference), Composite):
        return computed
    published = read_member(reference, members, now)
    # A composite that awaits a query is late on purpose. Below a `not`, its answer still has to end a loan.
    if published.verdict.reason == reasons.PROVIDER_STALE and computed.query_awaited_until is None:
        return published
    overdue_at = min(filter(None, (published.overdue_at, computed.overdue_at)), default=None)
    return attrs.evolve(computed, overdue_at=overdue_at)


def _by_leaves(reference: ScheduleReference, members: Members, now: datetime, *, is_negated: bool) -> Member:
    """The caller has ruled out a cycle."""
    logic = members.logic_of(reference)
    if not isinstance(logic, Composite):
        member = read_member(reference, members, now)
        return member.if_negated() if is_negated else member
    cache = members.shared_cache
    cache.move_to(now)
    key = (reference.label, is_negated)
    if key not in cache.by_leaves:
        cache.by_leaves[key] = logic.as_member(reference.label, members, now, is_negated=is_negated)
    return cache.by_leaves[key]


def _causes(outcome: _Outcome[Member]) -> tuple[Member, ...]:
    """Return the deciding members. An unknown day is no cause if another member alone decides."""
    knowing = tuple(member for member in outcome.deciding if not member.unknown_days)
    return knowing if outcome.each_suffices and knowing else outcome.deciding


def _unknown_days(outcome: _Outcome[Member]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(text for member in _causes(outcome) for text in member.unknown_days))


def _why_unknown(member: Member) -> str:
    # The message of an overdue member begins with its name.
    return member.verdict.message if member.is_unconfirmed else f"{member.name}: {member.verdict.message}"


def _reported_at(due_at: datetime) -> datetime:
    """Return when an overdue member that decides nothing is reported: as late as a machine's own provider."""
    return add_clamped(due_at, TRANSITION_OVERDUE_AFTER)


def _first_possible_change(outcome: _Outcome[Prediction], *, searches_past: bool) -> datetime | None:
    """Return the nearest time at which the outcome may change; None if it never does."""
    nearest, furthest = (max, min) if searches_past else (min, max)
    members = (*outcome.deciding, *outcome.skipped)
    change_times = [member.may_change_at for member in members if member.may_change_at is not None]
    if not change_times:
        return None
    if not outcome.each_suffices:
        return nearest(change_times)
    has_constant_member = len(change_times) < len(members)
    return None if has_constant_member else furthest(change_times)


def _any_or_all[S: _MemberAnswer](answers: Sequence[S], *, decisive: bool) -> _Outcome[S]:
    """Evaluate `anyOf`, in which one True is `decisive`, or `allOf`, in which one False is."""
    deciding = tuple(member for member in answers if member.active is decisive)
    if deciding:
        return _Outcome(active=decisive, deciding=deciding, each_suffices=True)
    unknown = tuple(member for member in answers if member.active is None)
    if unknown:
        return _Outcome(active=None, deciding=unknown)
    return _Outcome(active=not decisive, deciding=tuple(answers))


def _not[S: _MemberAnswer](answers: Sequence[S]) -> _Outcome[S]:
    (only,) = answers
    return _Outcome(active=None if only.active is None else not only.active, deciding=(only,))


def _first_of[S: _MemberAnswer](answers: Sequence[S]) -> _Outcome[S]:
    for index, member in enumerate(answers):
        if not member.abstains:
            return _Outcome(active=member.active, deciding=(member,), skipped=tuple(answers[:index]))
    return _Outcome(active=None, deciding=tuple(answers), abstains=True)


def read_composite(spec: Mapping[str, Any]) -> Composite:
    """Read the spec of a CompositeSpotSchedule; raise InvalidSpec if it is refused."""
    decoded = decode_valid(spec, CompositeSpec)
    operators = {
        "allOf": decoded.all_of,
        "anyOf": decoded.any_of,
        "not": decoded.not_,
        "firstOf": decoded.first_of,
    }
    operator, references = next((name, given) for name, given in operators.items() if given is not None)
    return Composite(operator, references or ())
