"""CompositeSpotSchedule: Kleene's three-valued logic over the answers of other providers.

An unreadable answer is unknown, and so is the result, unless other members decide it. `firstOf` skips only
members that abstain on purpose: while a person edits an override, the calendar after it must wait.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Final, Generic, Protocol, TypeVar

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.codec import decode_valid
from fivespot.core.api.common import condition
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.providers import CompositeSpec
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.want import messages
from fivespot.core.decision.want.verdict import (
    STALE_GRACE,
    Verdict,
    announces_exact_ends,
    stale_until,
    verdict_of,
)
from fivespot.core.instant import add_clamped, format_instant
from fivespot.core.provider.answer import Inputs, LogicAnswer, Members, Outlook, Prediction
from fivespot.core.provider.forecast import Forecast
from fivespot.core.provider.nesting import answer_if_badly_nested
from fivespot.core.provider.publish import stored_status

_MAX_NAMED: Final = 5
"""Members without an answer that a message names at most."""


class _MemberAnswer(Protocol):
    """What `allOf`, `anyOf`, `not` and `firstOf` need to know of a member, now or at another instant."""

    @property
    def active(self) -> bool | None:
        """The answer of this member of a composite schedule; None if it is unknown."""

    @property
    def abstains(self) -> bool:
        """Whether this member gives no answer on purpose, so that `firstOf` takes the next one."""


S = TypeVar("S", bound=_MemberAnswer)


@attrs.frozen(kw_only=True)
class _Member:
    """A member and its answer. `stale` is its verdict while that refers to an older spec, else None."""

    name: str
    verdict: Verdict
    abstains: bool
    stale: Verdict | None

    @property
    def active(self) -> bool | None:
        """The answer of this member of a composite schedule; None if it is unknown."""
        return self.verdict.active


@attrs.frozen(kw_only=True)
class _Outcome(Generic[S]):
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

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:
        """Return the answer of a CompositeSpotSchedule, combined from the providers that it references.

        These providers are its members. One member may decide the answer, even if others are unknown.
        References that form a cycle or are nested too deeply give no answer.

        In the result, `next_transition` is the predicted next change. `lasts_until` says until when an active
        answer is sure to last; it is None if it would only repeat `next_transition`.
        """
        members = inputs.members
        member_answers = [_read_member(reference, members, now) for reference in self.references]
        refusal = answer_if_badly_nested(self.references, members)
        if refusal is not None:
            return refusal
        outcome = self._combine(member_answers)
        if outcome.active is None:
            return self._unresolved_answer(outcome, now)
        causes = ", ".join(messages.answer(member.name, bool(member.active)) for member in outcome.deciding)
        next_transition = Forecast(members, now).find_change_time(self, outcome.active)
        lasts_until = None
        if outcome.active:
            # A prediction is no promise, so use only the times that the members have announced.
            announced = Forecast(members, now, only_announced=True)
            lasts_until = announced.active_until(self, next_transition)
        return LogicAnswer(
            active=outcome.active,
            reason=reasons.MEMBERS_ACTIVE if outcome.active else reasons.MEMBERS_INACTIVE,
            message=f"{messages.answer(self.operator, outcome.active)}: {causes}",
            next_transition=next_transition,
            lasts_until=lasts_until if lasts_until != next_transition else None,
        )

    def predict(self, at: datetime, forecast: Outlook) -> Prediction:
        """Return the answer at another instant, from the answers of the referenced providers at that instant.

        The answer is sure to last until the result's `may_change_at`; None means for ever. If `forecast`
        searches the past, that time is before `at`, and the answer has lasted since then.
        """
        outcome = self._combine([forecast.predict(reference, at) for reference in self.references])
        may_change_at = _first_possible_change(outcome, searches_past=forecast.searches_past)
        return Prediction(active=outcome.active, may_change_at=may_change_at, abstains=outcome.abstains)

    def deciding_members(self, active: bool | None, members: Members, now: datetime) -> set[str]:  # noqa: FBT001 - a value
        """Return `kind/name` of the referenced providers (members) that decide the composite's answer.

        A command marks these members when it explains the composite. `active` is the answer that the command
        shows. If the members now combine to another answer, they do not explain it, and the set is empty.
        """
        outcome = self._combine([_read_member(reference, members, now) for reference in self.references])
        return {member.name for member in outcome.deciding} if outcome.active is active else set()

    def _combine(self, answers: Sequence[S]) -> _Outcome[S]:
        """Combine the members' answers by the composite's operator, and say which ones decide."""
        if self.operator in ("allOf", "anyOf"):
            return _any_or_all(answers, decisive=self.operator == "anyOf")
        evaluate = {"not": _not, "firstOf": _first_of}[self.operator]
        return evaluate(answers)

    def _unresolved_answer(self, outcome: _Outcome[_Member], now: datetime) -> LogicAnswer:
        """Return the result for a composite without an answer. Its message names the unknown members.

        A member whose status is stale has a short grace period to publish its answer. While all unknown
        members are in such a period, the result has `settled=False`, so it is not published. The composite
        is computed again at `wake_at`, when the first period ends.
        """
        if outcome.abstains:
            text = f"every member of {self.operator} abstains"
            return LogicAnswer(active=None, reason=reasons.EXPIRED, message=text)
        unknown = outcome.deciding
        causes = "; ".join(f"{member.name}: {member.verdict.message}" for member in unknown[:_MAX_NAMED])
        if len(unknown) > _MAX_NAMED:
            causes += f"; and {len(unknown) - _MAX_NAMED} more"
        grace_ends = [_stale_grace_end(member, now) for member in unknown]
        running_grace_ends = [end for end in grace_ends if end is not None]
        all_in_grace = len(running_grace_ends) == len(unknown)
        return LogicAnswer(
            active=None,
            reason=reasons.MEMBER_UNRESOLVED,
            message=f"{self.operator} has no answer: {causes}",
            wake_at=min(running_grace_ends) if all_in_grace else None,
            settled=not all_in_grace,
        )


def _first_possible_change(outcome: _Outcome[Prediction], *, searches_past: bool) -> datetime | None:
    """Return the nearest time at which a composite's predicted answer may change; None if it never does.

    With `searches_past`, time runs backwards: the members' times are in the past, and the latest is nearest.
    """
    nearest, furthest = (max, min) if searches_past else (min, max)
    # A member that `firstOf` has skipped counts too: it decides as soon as it stops abstaining.
    members = (*outcome.deciding, *outcome.skipped)
    change_times = [member.may_change_at for member in members if member.may_change_at is not None]
    if not change_times:
        return None
    if not outcome.each_suffices:  # a change of any one member may change the answer
        return nearest(change_times)
    # Each member alone upholds the answer, as in an active `anyOf`. So all members must change first.
    has_constant_member = len(change_times) < len(members)
    return None if has_constant_member else furthest(change_times)


def _stale_grace_end(member: _Member, now: datetime) -> datetime | None:
    """Return until when a stale member may take to publish its answer; None if it is not stale, or too late.

    A member is stale for a moment after each edit of its spec (`member.stale`), and after a transition has
    become due (`member.verdict`).
    """
    return stale_until(member.stale or member.verdict, now)


def _read_member(reference: ScheduleReference, members: Members, now: datetime) -> _Member:
    """Read the published answer of a provider that a composite references, and whether it abstains.

    If the provider's status is about an older spec, the result's `stale` is a verdict that says since when.
    """
    provider = members.published_view_of(reference)
    verdict = verdict_of(provider, reference)
    view = value_of(provider)
    abstains = False
    stale = None
    if view is not None:
        ready = condition(stored_status(view.status).conditions, reasons.READY)
        if view.stale:
            stale = attrs.evolve(verdict, reason=reasons.PROVIDER_STALE, stale_since=view.stale_since)
        elif ready is not None:
            # To abstain is to give no answer on purpose. Only the condition Ready shows that, because a
            # provider that abstains from the beginning never publishes `status.active`.
            abstains = ready.status == "False" and ready.reason == reasons.EXPIRED
    return _Member(
        name=reference.label,
        verdict=_unknown_if_overdue(verdict, reference, now),
        abstains=abstains,
        stale=stale,
    )


def _unknown_if_overdue(verdict: Verdict, reference: ScheduleReference, now: datetime) -> Verdict:
    """Return a member's verdict, or an unknown verdict if its announced transition is due but unpublished.

    For 5-Spot's own kinds of provider, the verdict stays unknown until the provider publishes. A third party
    may only estimate its transitions, so its old verdict counts again after `STALE_GRACE`.
    """
    due_at = verdict.next_transition
    if due_at is None or now < due_at:
        return verdict
    is_in_grace = now < add_clamped(due_at, STALE_GRACE)
    if is_in_grace:
        # One member may close just as another opens, and the two do not publish at the same moment. Mixing
        # an old answer with a new one would flip the composite briefly.
        text = f"{reference.label} is about to publish its transition of {format_instant(due_at)}"
    elif announces_exact_ends(reference):  # one of 5-Spot's own kinds
        # The composite does not pass on the missed transition time. If it used the member's old answer, the
        # machines that follow the composite could not tell that the answer is overdue.
        text = messages.provider_overdue(verdict.message)
    else:
        return verdict
    return Verdict(active=None, reason=reasons.PROVIDER_STALE, message=text, stale_since=due_at)


def _any_or_all(answers: Sequence[S], *, decisive: bool) -> _Outcome[S]:
    """Evaluate `anyOf`, in which one True is `decisive`, or `allOf`, in which one False is."""
    deciding = tuple(member for member in answers if member.active is decisive)
    if deciding:
        return _Outcome(active=decisive, deciding=deciding, each_suffices=True)
    unknown = tuple(member for member in answers if member.active is None)
    if unknown:
        return _Outcome(active=None, deciding=unknown)
    return _Outcome(active=not decisive, deciding=tuple(answers))


def _not(answers: Sequence[S]) -> _Outcome[S]:
    """Evaluate a composite's `not`: the opposite of its only member's answer. Unknown stays unknown."""
    (only,) = answers
    return _Outcome(active=None if only.active is None else not only.active, deciding=(only,))


def _first_of(answers: Sequence[S]) -> _Outcome[S]:
    """Evaluate a composite's `firstOf`: the answer of the first member that does not abstain on purpose.

    If that member's answer is unknown, so is the result. If all members abstain, so does the composite.
    """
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
