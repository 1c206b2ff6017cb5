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
        lasts_until = (
            Forecast(members, now, only_announced=True).active_until(self, next_transition)
            if outcome.active
            else None
        )
        return LogicAnswer(
            active=outcome.active,
            reason=reasons.MEMBERS_ACTIVE if outcome.active else reasons.MEMBERS_INACTIVE,
            message=f"{messages.answer(self.operator, outcome.active)}: {causes}",
            next_transition=next_transition,
            lasts_until=lasts_until if lasts_until != next_transition else None,
        )

    def predict(self, at: datetime, forecast: Outlook) -> Prediction:
        """Return the answer at another instant, from the answers of the referenced providers at that instant.

        The result's `may_change_at`, its edge, says until when the answer lasts at least; None is for ever.
        If `forecast` searches the past, the edge says since when. If each deciding provider suffices alone,
        as in an active `anyOf`, the furthest of their edges counts, else the nearest.
        """
        outcome = self._combine([forecast.predict(reference, at) for reference in self.references])
        # A member that `firstOf` has skipped counts too: it decides as soon as it stops abstaining.
        edges = [prediction.may_change_at for prediction in (*outcome.deciding, *outcome.skipped)]
        finite_edges = [edge for edge in edges if edge is not None]
        lasts_for_ever = not finite_edges or (outcome.each_suffices and None in edges)
        if lasts_for_ever:
            return Prediction(active=outcome.active, abstains=outcome.abstains)
        furthest, nearest = (min, max) if forecast.searches_past else (max, min)
        edge = furthest(finite_edges) if outcome.each_suffices else nearest(finite_edges)
        return Prediction(active=outcome.active, may_change_at=edge, abstains=outcome.abstains)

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

        A stale member has a short grace period to publish its answer. If all unknown members are in that
        period, the result is not `settled`: nothing is published, and the composite is computed again when
        the first of these periods ends.
        """
        if outcome.abstains:
            text = f"every member of {self.operator} abstains"
            return LogicAnswer(active=None, reason=reasons.EXPIRED, message=text)
        unknown = outcome.deciding
        causes = "; ".join(f"{member.name}: {member.verdict.message}" for member in unknown[:_MAX_NAMED])
        if len(unknown) > _MAX_NAMED:
            causes += f"; and {len(unknown) - _MAX_NAMED} more"
        # Each edit of its spec makes a member stale for a moment.
        # `member.stale` is the verdict of a member whose status is about an older spec, else None.
        grace_ends = [stale_until(member.stale or member.verdict, now) for member in unknown]
        running_grace_ends = [end for end in grace_ends if end is not None]
        all_in_grace = len(running_grace_ends) == len(unknown)
        return LogicAnswer(
            active=None,
            reason=reasons.MEMBER_UNRESOLVED,
            message=f"{self.operator} has no answer: {causes}",
            wake_at=min(running_grace_ends) if all_in_grace else None,
            settled=not all_in_grace,
        )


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
        # A provider abstains, or gives no answer on purpose, through Ready=False with the reason EXPIRED.
        # `status.active` cannot show that: a provider that abstains from the beginning never publishes it.
        ready = condition(stored_status(view.status).conditions, reasons.READY)
        if view.stale:
            stale = attrs.evolve(verdict, reason=reasons.PROVIDER_STALE, stale_since=view.stale_since)
        elif ready is not None:
            abstains = ready.status == "False" and ready.reason == reasons.EXPIRED
    return _Member(
        name=reference.label,
        verdict=_unknown_if_overdue(verdict, reference, now),
        abstains=abstains,
        stale=stale,
    )


def _unknown_if_overdue(verdict: Verdict, reference: ScheduleReference, now: datetime) -> Verdict:
    """Return the verdict, or an unknown one if the provider has not yet published a transition that is due.

    A third party's provider may only estimate its transitions, so its verdict counts again after
    `STALE_GRACE`. The verdict of one of our own kinds (`announces_exact_ends`) stays unknown until it
    publishes.
    """
    due_at = verdict.next_transition
    if due_at is None or now < due_at:
        return verdict
    if now < add_clamped(due_at, STALE_GRACE):
        # Wait for the provider. If one member closes as another opens, and the old answer of either counted,
        # the composite would flip until both have published.
        text = f"{reference.label} is about to publish its transition of {format_instant(due_at)}"
    elif announces_exact_ends(reference):
        # A machine notices an overdue answer by a transition time in the past. The composite would publish
        # this member's old answer without that time, so the answer must not count.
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
