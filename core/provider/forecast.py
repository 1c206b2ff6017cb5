"""Predict when providers change their answers, from their specs or else from what they publish.

A CompositeSpotSchedule publishes its next transition. That is not always the next transition of a member:
another member may take over, or may have changed twice before. So a search jumps from one possible change to
the next, and predicts the answer at each.
"""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.want.verdict import STALE_GRACE, pending_change, verdict_of
from fivespot.core.provider.answer import Logic, Members, Prediction
from fivespot.core.provider.nesting import answer_if_badly_nested, nesting_of
from fivespot.core.times.instant import NO_END, add_clamped

_SECOND: Final = timedelta(seconds=1)
_HORIZON: Final = timedelta(days=8)
"""How far to search without an announced end: more than the label `hours-left` ever promises then."""
_MAX_LOOKUPS: Final = 1000
"""The most answers that one forecast looks up, so that no large composite blocks the controller.

They take some milliseconds. Each instant costs one lookup for every provider below the composite.
"""


@attrs.define(eq=False)
class Forecast:
    """A search for the first change of an answer after `now`, or the last one before it.

    Attributes:
        searches_past: True to search the last change before `now`.
        only_announced: True if an answer without an announced end, such as that of a query, counts as
            unknown. Else it counts as lasting.
        trusts_overdue: True if the answer of a provider that has missed its announced change counts as
            lasting. Else it counts as unknown.
        is_negated: True under an odd number of `not`, where a day that a calendar lacks counts as active.
    """

    members: Members
    now: datetime
    searches_past: bool = False
    only_announced: bool = False
    trusts_overdue: bool = False
    is_negated: bool = False

    def __attrs_post_init__(self) -> None:
        self.members.shared_cache.move_to(self.now)

    def negated(self) -> Forecast:
        """Return the forecast for the member of a `not`."""
        return attrs.evolve(self, is_negated=not self.is_negated)

    def find_change_time(self, logic: Logic, active: bool) -> datetime | None:  # noqa: FBT001 - a value, not a flag
        """Return when the present answer `active` changes; with `searches_past`, when it last changed.

        Return None if there is no such transition, or if it is unknown.
        """
        try:
            opposite_at = self._find_opposite_answer(logic, active=active)
            # An opposite answer at `now` only means that the prediction contradicts the present answer.
            if opposite_at is None or opposite_at == self.now:
                return None
            # A search of the past finds the last second before the transition.
            return opposite_at + _SECOND if self.searches_past else opposite_at
        except OverflowError:  # the search has left the years 1 to 9999
            return None

    def _find_opposite_answer(self, logic: Logic, *, active: bool) -> datetime | None:
        """Return the instant nearest to `now` at which the predicted answer is `not active`."""
        at = self.now
        instants_left = self._max_instants(logic)
        while True:
            prediction = logic.predict(at, self)
            if prediction is None or prediction.active is None:
                return None
            if prediction.active is not active:
                return at
            instants_left -= 1
            if prediction.may_change_at is None or instants_left == 0:
                return None
            # In a search of the past, `may_change_at` is the first second of the predicted answer.
            # So the previous answer is found one second earlier.
            at = prediction.may_change_at - _SECOND if self.searches_past else prediction.may_change_at

    def active_until(self, logic: Logic, change: datetime | None) -> datetime | None:
        """Return until when a provider is sure to stay active; None if it is not sure to be active now.

        The result, which may be `NO_END`, is `activeAtLeastUntil`. `change` is the predicted next transition.
        If the search stops while the provider is still active, the result is the instant that it has reached.
        """
        active_until = self.now
        search_end = change
        for _ in range(self._max_instants(logic)):
            prediction = logic.predict(active_until, self)
            if prediction is None or not prediction.active:
                break
            if prediction.may_change_at is None or prediction.may_change_at >= NO_END:
                return NO_END
            active_until = prediction.may_change_at
            if search_end is None:
                # No transition is predicted, so limit the search. It runs again whenever a member changes.
                search_end = add_clamped(active_until, _HORIZON)
            if active_until >= search_end:
                break
        return active_until if active_until != self.now else None

    def _max_instants(self, logic: Logic) -> int:
        # Count cached lookups, too. Otherwise the limit would depend on which forecasts have run earlier.
        lookups_per_instant = len(nesting_of(logic.references, self.members).providers) or 1
        return _MAX_LOOKUPS // lookups_per_instant

    def predict(self, reference: ScheduleReference, at: datetime) -> Prediction:
        """Return the answer of the referenced provider at `at`, and cache it for the other composites.

        It is computed from the provider's spec if possible, else from its published status. It is unknown if
        the references form a cycle or are nested too deeply.
        """
        options = (self.searches_past, self.only_announced, self.trusts_overdue, self.is_negated)
        key = (reference.label, at, *options)
        cache = self.members.shared_cache.predictions
        if key not in cache:
            # Check the nesting first: a cycle or a deep chain would overflow the stack in `logic.predict`.
            if answer_if_badly_nested([reference], self.members):
                return Prediction(active=None)
            logic = self.members.logic_of(reference)
            from_spec = logic.predict(at, self) if logic is not None else None
            cache[key] = from_spec or self._predict_from_status(reference, at)
        return cache[key]

    def _predict_from_status(self, reference: ScheduleReference, at: datetime) -> Prediction:
        verdict = verdict_of(self.members.published_view_of(reference), reference)
        if verdict.active is None:
            return Prediction(active=None)
        if verdict.is_day_unknown and self.is_negated:
            return Prediction(active=True)  # a status does not tell when the known days begin
        change_at = pending_change(verdict)
        if self.trusts_overdue and change_at is not None and add_clamped(change_at, STALE_GRACE) <= self.now:
            change_at = None
        if self.only_announced:
            if verdict.active_until is not None:  # the provider publishes `activeAtLeastUntil`
                if at < verdict.active_until:
                    return Prediction(active=True, may_change_at=verdict.active_until)
                return Prediction(active=None)
            if change_at is None:  # the provider announces no end of its answer
                return Prediction(active=None)
        if self.searches_past:
            return _predict_past(at, verdict.last_transition, active=verdict.active)
        return _predict_future(at, change_at, active=verdict.active)


def _predict_past(at: datetime, last_transition: datetime | None, *, active: bool) -> Prediction:
    """A status tells the answer back to `last_transition`, and the opposite one for one second before it."""
    next_second = at + _SECOND
    if last_transition is None or at >= last_transition:
        return Prediction(active=active, may_change_at=last_transition)
    if next_second == last_transition:
        return Prediction(active=not active, may_change_at=at)
    return Prediction(active=None)


def _predict_future(at: datetime, next_transition: datetime | None, *, active: bool) -> Prediction:
    """A status tells the answer up to `next_transition`, and the opposite one for one second from then."""
    if next_transition is None or at < next_transition:
        return Prediction(active=active, may_change_at=next_transition)
    if at == next_transition:
        return Prediction(active=not active, may_change_at=at + _SECOND)
    return Prediction(active=None)
