"""The interface of every provider kind: the logic of its spec, the inputs of that logic, and its answer."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Any, Protocol

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.knowledge import Known
from fivespot.core.decision.observation import ProviderView
from fivespot.core.decision.want.overdue_members import NONE_OVERDUE, OverdueMembers
from fivespot.core.decision.want.verdict import Verdict
from fivespot.core.provider.query import Query, QueryHistory


@attrs.frozen(kw_only=True)
class LogicAnswer:
    """What a provider answers at one instant.

    Attributes:
        active: the answer; None if there is none now.
        reason: reason of the condition `Ready`.
        message: message of the condition `Ready`, one sentence for people.
        next_transition: when the answer is expected to change; None for never, or if unknown.
        lasts_until: until when the answer is known to last, if that is not `next_transition`; or `NO_END`.
        timezone: the zone that was used, None if the kind has none.
        wake_at: when to compute the answer again although no input changed; None for never.
        settled: whether the answer may be published. It is False while the answer is uncertain for a moment;
            then nothing is written.
        overdue_members: the providers below a composite that have missed a change which they announced.
    """

    active: bool | None
    reason: str
    message: str
    next_transition: datetime | None = None
    lasts_until: datetime | None = None
    timezone: str | None = None
    wake_at: datetime | None = None
    settled: bool = True
    overdue_members: OverdueMembers = NONE_OVERDUE


@attrs.frozen(kw_only=True)
class Prediction:
    """The answer at another instant, for a forecast.

    Attributes:
        active: the predicted answer; None if there is no answer, or if it is unknown.
        may_change_at: until when the answer lasts at least, or since when if the forecast looks back; None
            for ever.
        abstains: whether the provider abstains on purpose.
    """

    active: bool | None
    may_change_at: datetime | None = None
    abstains: bool = False


@attrs.frozen(kw_only=True)
class Nesting:
    """A summary of all providers that a provider references, directly or through composites.

    Attributes:
        levels: how many levels of composites there are, including the provider itself.
        providers: the labels of the providers below it, up to a limit.
        cyclic: whether there is a cycle of references. Then the other attributes are empty.
    """

    levels: int = 0
    providers: frozenset[str] = frozenset()
    cyclic: bool = False


@attrs.frozen(kw_only=True)
class Member:
    """A member of a composite, and its answer.

    Attributes:
        grace_ends_at: until when the composite waits for an answer that is about to come; else None.
        overdue_at: when it will be overdue, unless it answers; None if it is so, or announces no change.
        overdue: the `kind/name` and the missed time of itself, and of the overdue providers below it.
        is_unconfirmed: whether its answer, or the lack of one, depends on an overdue provider.
        has_other_fault: whether it has no answer, for another cause than an overdue provider.
        query_awaited_until: the end of the wait, if its answer depends on a query's old one; else None.
        unknown_days: a sentence for each calendar that does not know the day, if the answer depends on that.
        known_days_edge: when the known days of itself, or of a calendar below it, next begin or end.
    """

    name: str
    verdict: Verdict
    abstains: bool = False
    grace_ends_at: datetime | None = None
    overdue_at: datetime | None = None
    overdue: tuple[tuple[str, datetime], ...] = ()
    is_unconfirmed: bool = False
    has_other_fault: bool = False
    query_awaited_until: datetime | None = None
    unknown_days: tuple[str, ...] = ()
    known_days_edge: datetime | None = None

    @property
    def active(self) -> bool | None:
        """The member's answer; None if it is unknown."""
        return self.verdict.active

    def if_confirmed(self) -> Member:
        """Return the member without its answer, if that is unconfirmed."""
        return self._as_unknown() if self.is_unconfirmed else self

    def if_queried(self) -> Member:
        """Return the member without its answer, if that depends on a query's old one."""
        return self if self.query_awaited_until is None else self._as_unknown()

    def if_negated(self) -> Member:
        """Return the member as it counts under `not`: active on a day that it does not know."""
        if not self.unknown_days:
            return self
        return attrs.evolve(self, verdict=attrs.evolve(self.verdict, active=True))

    def _as_unknown(self) -> Member:
        return attrs.evolve(self, verdict=attrs.evolve(self.verdict, active=None), abstains=False)


@attrs.define(eq=False)
class Shared:
    """A cache that the composites of a namespace share, so that nested composites cost linear time.

    Attributes:
        nestings: the Nesting of each provider, by its label.
        predictions: the cached predictions, by the provider's label, the instant, and the options of the
            Forecast.
        by_leaves: the answer that the leaves give for each composite, by its label and by whether it is
            negated. Empty it when the status of a leaf changes.
        now: the present time for which `predictions` and `by_leaves` were computed.
    """

    nestings: dict[str, Nesting] = attrs.field(factory=dict)
    predictions: dict[tuple[str, datetime, bool, bool, bool, bool], Prediction] = attrs.field(factory=dict)
    by_leaves: dict[tuple[str, bool], Member] = attrs.field(factory=dict)
    now: datetime | None = None

    def move_to(self, now: datetime) -> None:
        """Empty `predictions` and `by_leaves` if `now` has changed."""
        if self.now != now:
            self.now = now
            self.predictions = {}
            self.by_leaves = {}


@attrs.frozen
class Members:
    """The other providers of the same namespace, as they are known now.

    Attributes:
        published_view_of: returns what a provider publishes.
        logic_of: returns the logic of its spec; None if it is missing, refused, or of a kind that is not
            ours.
        shared_cache: a cache of results from `published_view_of` and `logic_of`. Make new Members when a spec
            changes, or the status of a provider that has no logic.
        leading_since: since when the controller that reads them leads, in whole seconds; None in a
            simulation, which awaits no query.
    """

    published_view_of: Callable[[ScheduleReference], Known[ProviderView]]
    logic_of: Callable[[ScheduleReference], Logic | None]
    shared_cache: Shared = attrs.field(factory=Shared)
    leading_since: datetime | None = None


@attrs.frozen(kw_only=True)
class Inputs:
    """What a logic may use besides the spec and the instant.

    Attributes:
        members: the other providers of its namespace.
        query_history: the results of the logic's query; None before the first result, and without a query.
        published_active: the answer that the provider publishes now; None if it never published one.
        published_begins_loans: whether that answer is active and confirmed, and its end has not passed.
    """

    members: Members
    query_history: QueryHistory | None = None
    published_active: bool | None = None
    published_begins_loans: bool = False


class Outlook(Protocol):
    """The part of a Forecast that `Logic.predict` may use."""

    members: Members
    searches_past: bool
    is_negated: bool

    def negated(self) -> Outlook:
        """Return the outlook for the member of a `not`."""

    def predict(self, reference: ScheduleReference, at: datetime) -> Prediction:
        """Return the referenced provider's answer at `at`."""


class Logic(Protocol):
    """The compiled spec of a provider, which computes its answers.

    It is built once per generation, and called at each change and transition.
    """

    @property
    def references(self) -> tuple[ScheduleReference, ...]:
        """The providers whose answers it combines."""

    @property
    def query(self) -> Query | None:
        """The query to Prometheus; None if this kind of provider does not use Prometheus."""

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:
        """Return the answer at `now` (UTC, whole seconds)."""

    def predict(self, at: datetime, forecast: Outlook) -> Prediction | None:
        """Return the answer at another instant; None if the spec alone does not determine it."""


class StandaloneLogic(ABC):
    """Base class of a Logic that needs neither other providers nor a query."""

    references: tuple[ScheduleReference, ...] = ()
    query: Query | None = None

    @abstractmethod
    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:
        """Return the answer at `now` (UTC, whole seconds)."""

    def predict(self, at: datetime, forecast: Outlook) -> Prediction | None:
        """Return the answer at `at`.

        In a search of the past, `may_change_at` is None: this logic does not know when its answer began.
        """
        answer = self.answer(at, Inputs(members=forecast.members))
        return Prediction(
            active=answer.active,
            may_change_at=None if forecast.searches_past else answer.wake_at,
            abstains=answer.reason == reasons.EXPIRED,
        )


type Reads = Callable[[Mapping[str, Any]], Logic]
"""A function that makes the Logic of a spec. It raises InvalidSpec with a field relative to the spec."""
