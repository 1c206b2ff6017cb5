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
from fivespot.core.decision.want.verdict import STALE_GRACE, Verdict, is_punctual, stale_until, verdict_of
from fivespot.core.instant import format_instant, later
from fivespot.core.provider.answer import Inputs, LogicAnswer, Members, Outlook, Prediction
from fivespot.core.provider.forecast import Forecast
from fivespot.core.provider.nesting import refusal_of
from fivespot.core.provider.publish import stored_status

_NAMED: Final = 5
"""Members without an answer that a message names at most."""


class _Says(Protocol):
    """What `allOf`, `anyOf`, `not` and `firstOf` need to know of a member, now or at another instant."""

    @property
    def active(self) -> bool | None:
        """The answer of this member of a composite schedule; None if it is unknown."""

    @property
    def abstains(self) -> bool:
        """Whether this member gives no answer on purpose, so that `firstOf` takes the next one."""


S = TypeVar("S", bound=_Says)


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
        by: the members that decide.
        enough: whether each of them alone decides. Then the result lasts until the last of them changes, else
            until the first.
        passed: members that `firstOf` skipped; the result lasts until one of them changes.
    """

    active: bool | None
    by: tuple[S, ...]
    enough: bool = False
    passed: tuple[S, ...] = ()
    abstains: bool = False


@attrs.frozen
class Composite:
    """The logic of a CompositeSpotSchedule: one operator, such as `allOf`, and the providers it combines."""

    operator: str
    references: tuple[ScheduleReference, ...]
    query: None = None

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:
        """Return the answer of a CompositeSpotSchedule, combined from the providers that it references.

        It is known as soon as some of these members decide it, even if others are unknown. It includes the
        predicted next change, and until when an active answer is sure to last. References that form a cycle
        or are nested too deeply give no answer.
        """
        members = inputs.members
        seen = [_member(reference, members, now) for reference in self.references]
        wrong = refusal_of(self.references, members)
        if wrong is not None:
            return wrong
        outcome = self._outcome(seen)
        if outcome.active is None:
            return self._unknown(outcome, now)
        told = ", ".join(messages.answer(member.name, bool(member.active)) for member in outcome.by)
        change = Forecast(members, now).change(self, outcome.active)
        lasts = Forecast(members, now, sure=True).active_until(self, change) if outcome.active else None
        return LogicAnswer(
            active=outcome.active,
            reason=reasons.MEMBERS_ACTIVE if outcome.active else reasons.MEMBERS_INACTIVE,
            message=f"{messages.answer(self.operator, outcome.active)}: {told}",
            next_transition=change,
            lasts_until=lasts if lasts != change else None,
        )

    def predict(self, at: datetime, forecast: Outlook) -> Prediction:
        """Return the answer at another instant, from the answers of the referenced providers at that instant.

        Its `edge` says until when it lasts at least; if `forecast` searches the past, since when. If each
        deciding provider is `enough` alone, as in an active `anyOf`, the furthest of their edges counts, else
        the nearest.
        """
        outcome = self._outcome([forecast.predict(reference, at) for reference in self.references])
        edges = [prediction.edge for prediction in (*outcome.by, *outcome.passed)]
        known = [edge for edge in edges if edge is not None]
        if not known or (outcome.enough and None in edges):
            return Prediction(active=outcome.active, abstains=outcome.abstains)
        furthest, nearest = (min, max) if forecast.back else (max, min)
        edge = furthest(known) if outcome.enough else nearest(known)
        return Prediction(active=outcome.active, edge=edge, abstains=outcome.abstains)

    def causes(self, active: bool | None, members: Members, now: datetime) -> set[str]:  # noqa: FBT001 - a value
        """Return `kind/name` of the members that decide the answer; none if that differs from `active`.

        Commands mark these referenced providers when they explain the composite. `active` is the answer that
        they show, which may be older than that of the members.
        """
        outcome = self._outcome([_member(reference, members, now) for reference in self.references])
        return {member.name for member in outcome.by} if outcome.active is active else set()

    def _outcome(self, seen: Sequence[S]) -> _Outcome[S]:
        """Combine the members' answers in `seen` by the composite's operator, and say which ones decide."""
        if self.operator in ("allOf", "anyOf"):
            return _unless(seen, exception=self.operator == "anyOf")
        return {"not": _not, "firstOf": _first_of}[self.operator](seen)

    def _unknown(self, outcome: _Outcome[_Member], now: datetime) -> LogicAnswer:
        """Return the result for a composite without an answer. Its message names the unknown members.

        If all of them are only briefly stale, the result is not `settled`: nothing is published, and the
        composite is computed again when the first grace period ends.
        """
        if outcome.abstains:
            text = f"every member of {self.operator} abstains"
            return LogicAnswer(active=None, reason=reasons.EXPIRED, message=text)
        told = "; ".join(f"{member.name}: {member.verdict.message}" for member in outcome.by[:_NAMED])
        told += f"; and {rest} more" if (rest := len(outcome.by) - _NAMED) > 0 else ""
        # Each edit makes a member stale for a moment. Write nothing yet if that is the only reason.
        young = [stale_until(member.stale or member.verdict, now) for member in outcome.by]
        waits = [until for until in young if until is not None]
        settled = len(waits) < len(young)
        return LogicAnswer(
            active=None,
            reason=reasons.MEMBER_UNRESOLVED,
            message=f"{self.operator} has no answer: {told}",
            wake_at=None if settled else min(waits),
            settled=settled,
        )


def _member(reference: ScheduleReference, members: Members, now: datetime) -> _Member:
    """Read the published answer of a provider that a composite references, and whether it abstains.

    Once its announced transition is due, the answer counts as unknown until it publishes the new one. For the
    kinds of third parties, whose announcement may be an estimate, that lasts only for `STALE_GRACE`.
    """
    provider = members.seen(reference)
    verdict = verdict_of(provider, reference)
    view = value_of(provider)
    ready = condition(stored_status(view.status).conditions, reasons.READY) if view is not None else None
    # Read `Ready`, not `active`: a provider that abstains from the beginning never published `active`.
    abstains = (
        view is not None
        and not view.stale
        and ready is not None
        and (ready.status, ready.reason) == ("False", reasons.EXPIRED)
    )
    stale = (
        attrs.evolve(verdict, reason=reasons.PROVIDER_STALE, stale_since=view.stale_since)
        if view and view.stale
        else None
    )
    due = verdict.next_transition
    if due is not None and due <= now < later(due, STALE_GRACE):
        # When one member closes as another opens, the composite would flip until both have published.
        text = f"{reference.label} is about to publish its transition of {format_instant(due)}"
        verdict = Verdict(active=None, reason=reasons.PROVIDER_STALE, message=text, stale_since=due)
    elif due is not None and due <= now and is_punctual(reference):
        # Else the composite would repeat this answer without its end, and no machine would see it overdue.
        text = messages.provider_overdue(verdict.message)
        verdict = Verdict(active=None, reason=reasons.PROVIDER_STALE, message=text, stale_since=due)
    return _Member(
        name=reference.label,
        verdict=verdict,
        abstains=abstains,
        stale=stale,
    )


def _unless(seen: Sequence[S], *, exception: bool) -> _Outcome[S]:
    """Evaluate `anyOf` (`exception` is True) or `allOf` (`exception` is False) in three-valued logic.

    The result is `exception` if any member answers it; else unknown if any member is unknown; else the
    opposite.
    """
    deciding = tuple(member for member in seen if member.active is exception)
    if deciding:
        return _Outcome(active=exception, by=deciding, enough=True)
    unknown = tuple(member for member in seen if member.active is None)
    return _Outcome(active=None, by=unknown) if unknown else _Outcome(active=not exception, by=tuple(seen))


def _not(seen: Sequence[S]) -> _Outcome[S]:
    """Evaluate a composite's `not`: the opposite of its only member's answer. Unknown stays unknown."""
    (only,) = seen
    return _Outcome(active=None if only.active is None else not only.active, by=(only,))


def _first_of(seen: Sequence[S]) -> _Outcome[S]:
    """Evaluate a composite's `firstOf`: the answer of the first member that does not abstain on purpose.

    If that member's answer is unknown, so is the result. If all members abstain, so does the composite.
    """
    for index, member in enumerate(seen):
        if not member.abstains:
            return _Outcome(active=member.active, by=(member,), passed=tuple(seen[:index]))
    return _Outcome(active=None, by=tuple(seen), abstains=True)


def read_composite(spec: Mapping[str, Any]) -> Composite:
    """Read the spec of a CompositeSpotSchedule; raise InvalidSpec if it is refused."""
    found = decode_valid(spec, CompositeSpec)
    operators = {"allOf": found.all_of, "anyOf": found.any_of, "not": found.not_, "firstOf": found.first_of}
    operator, references = next((name, given) for name, given in operators.items() if given is not None)
    return Composite(operator, references or ())
