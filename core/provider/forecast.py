"""Predict when providers change their answers, from their specs or else from what they publish.

A CompositeSpotSchedule publishes its next transition. That is not always the next transition of a member:
another member may take over, or may have changed twice before.
"""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.want.verdict import verdict_of
from fivespot.core.instant import NO_END, add_clamped
from fivespot.core.provider.answer import Logic, Members, Prediction
from fivespot.core.provider.nesting import answer_if_badly_nested, nesting_of

_SECOND: Final = timedelta(seconds=1)
_HORIZON: Final = timedelta(days=8)
"""How far to search without an announced end: more than the label `hours-left` ever promises then."""
_MAX_LOOKUPS: Final = 1000
"""The most answers that one forecast looks up, which takes some milliseconds.

The more providers a composite has, the fewer instants are examined.
"""


@attrs.define(eq=False)
class Forecast:
    """A search for the first change of an answer after `now`, or the last one before it.

    Attributes:
        searches_past: True to search the last change before `now`.
        only_announced: True if an answer without an announced end, such as that of a query, counts as
            unknown. Else it counts as lasting.
    """

    members: Members
    now: datetime
    searches_past: bool = False
    only_announced: bool = False

    def __attrs_post_init__(self) -> None:
        """Empty the namespace's cache of predictions if forecasts for another present time have filled it."""
        shared = self.members.shared_cache
        if shared.now != self.now:
            shared.now = self.now
            shared.predictions = {}

    def find_change_time(self, logic: Logic, active: bool) -> datetime | None:  # noqa: FBT001 - a value, not a flag
        """Return when the answer next changes from `active`. With `searches_past`: when it became `active`.

        `logic` is the provider's compiled spec. The search jumps from one possible change to the next, for a
        limited number of steps. Return None if there is no such change, or if it is unknown.
        """
        at = self.now
        instants_left = self._max_instants(logic)
        try:
            while True:
                prediction = logic.predict(at, self)
                if prediction is None or prediction.active is not active or prediction.may_change_at is None:
                    break
                instants_left -= 1
                if instants_left == 0:
                    return None
                # In a search of the past, `may_change_at` is the first second of the predicted answer.
                # So the previous answer is found one second earlier.
                at = prediction.may_change_at - _SECOND if self.searches_past else prediction.may_change_at
            changes_at = at + _SECOND if self.searches_past else at
        except OverflowError:
            return None
        is_opposite = prediction is not None and prediction.active is (not active)
        # If the search is still at `now`, the prediction contradicts `active`. That is no change.
        return changes_at if is_opposite and at != self.now else None

    def active_until(self, logic: Logic, change: datetime | None) -> datetime | None:
        """Return until when a provider is sure to stay active; None if it is not sure to be active now.

        A composite publishes the result, which may be `NO_END`, as `activeAtLeastUntil`. `logic` is the
        provider's compiled spec, and `change` is its predicted next transition.

        The search jumps from one possible change to the next, up to `change`. If `change` is None, it ends
        `_HORIZON` after the first possible change. That is far enough, because the search runs again whenever
        a member of the composite changes.
        """
        at = self.now
        search_end = change
        for _ in range(self._max_instants(logic)):
            prediction = logic.predict(at, self)
            if prediction is None or not prediction.active:
                break
            if prediction.may_change_at is None or prediction.may_change_at >= NO_END:
                return NO_END
            at = prediction.may_change_at
            search_end = search_end or add_clamped(prediction.may_change_at, _HORIZON)
            if at >= search_end:
                break
        return at if at != self.now else None

    def _max_instants(self, logic: Logic) -> int:
        """Return how many instants a search may examine, so that no large composite blocks the controller.

        Each instant costs one lookup for every provider below `logic`.
        """
        # Count cached lookups, too. Otherwise the limit would depend on which forecasts have run earlier.
        lookups_per_instant = len(nesting_of(logic.references, self.members).providers) or 1
        return _MAX_LOOKUPS // lookups_per_instant

    def predict(self, reference: ScheduleReference, at: datetime) -> Prediction:
        """Return the answer of the referenced provider at `at`, and cache it for the other composites.

        It is computed from the provider's spec if possible, else from its published status. It is unknown if
        the references form a cycle or are nested too deeply.
        """
        key = (reference.label, at, self.searches_past, self.only_announced)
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
        """Predict a provider's answer at `at` from its published status, if its spec does not determine it.

        With `only_announced`, a provider that publishes `activeAtLeastUntil` (`verdict.active_until`) counts
        as active before that time, and as unknown from then on. If it publishes neither that time nor a next
        transition, its answer is unknown.
        """
        verdict = verdict_of(self.members.published_view_of(reference), reference)
        if verdict.active is None:
            return Prediction(active=None)
        if self.only_announced and (verdict.next_transition is None or verdict.active_until is not None):
            if verdict.active_until is not None and at < verdict.active_until:
                return Prediction(active=True, may_change_at=verdict.active_until)
            return Prediction(active=None)
        if self.searches_past:
            return _predict_past(at, verdict.last_transition, active=verdict.active)
        return _predict_future(at, verdict.next_transition, active=verdict.active)


def _predict_past(at: datetime, last_transition: datetime | None, *, active: bool) -> Prediction:
    """Predict the answer at a past instant `at`, for a provider that answers `active` now.

    The answer has been `active` since `last_transition`. One second before that, it was the opposite. Earlier
    answers are unknown. In this search of the past, `may_change_at` is the instant since which the predicted
    answer has applied.
    """
    next_second = at + _SECOND
    if last_transition is None or at >= last_transition:
        return Prediction(active=active, may_change_at=last_transition)
    if next_second == last_transition:
        return Prediction(active=not active, may_change_at=at)
    return Prediction(active=None)


def _predict_future(at: datetime, next_transition: datetime | None, *, active: bool) -> Prediction:
    """Predict the answer at a future instant `at`, for a provider that answers `active` now.

    The answer stays `active` until `next_transition`. For one second from then, it is the opposite. Later
    answers are unknown.
    """
    if next_transition is None or at < next_transition:
        return Prediction(active=active, may_change_at=next_transition)
    if at == next_transition:
        return Prediction(active=not active, may_change_at=at + _SECOND)
    return Prediction(active=None)
