"""Predict when providers change their answers, from their specs or else from what they publish.

A CompositeSpotSchedule publishes its next transition. That is not always the next transition of a member:
another member may take over, or may have changed twice before.
"""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.want.verdict import verdict_of
from fivespot.core.instant import NO_END, later
from fivespot.core.provider.answer import Logic, Members, Prediction
from fivespot.core.provider.nesting import nesting_of, refusal_of

_SECOND: Final = timedelta(seconds=1)
_FAR: Final = timedelta(days=8)
"""How far to search without an announced end: more than the label `hours-left` ever promises then."""
_LOOKS: Final = 1000
"""The most answers that one forecast looks up, which takes some milliseconds.

The more providers a composite has, the fewer instants are examined.
"""


@attrs.define(eq=False)
class Forecast:
    """A search for the first change of an answer after `now`, or the last one before it.

    Attributes:
        back: True to search the last change before `now`.
        sure: True if an answer without an announced end, such as that of a query, counts as unknown. Else it
            counts as lasting.
    """

    members: Members
    now: datetime
    back: bool = False
    sure: bool = False

    def __attrs_post_init__(self) -> None:
        """Empty the namespace's cache of predictions if forecasts for another present time have filled it."""
        shared = self.members.shared
        if shared.now != self.now:
            shared.now = self.now
            shared.predictions = {}

    def change(self, logic: Logic, active: bool) -> datetime | None:  # noqa: FBT001 - a value, not a flag
        """Return when the answer next changes from `active`; with `back`, when it last changed to `active`.

        `logic` is the provider's compiled spec. The search jumps from one possible change (`edge`) to the
        next, for a limited number of steps. Return None if there is no such change, or if it is unknown.
        """
        at = self.now
        instants = self._instants(logic)
        try:
            while (
                (prediction := logic.predict(at, self))
                and prediction.active is active
                and prediction.edge is not None
            ):
                if not (instants := instants - 1):
                    return None
                at = prediction.edge - _SECOND if self.back else prediction.edge
            found = at + _SECOND if self.back else at
        except OverflowError:
            return None
        return (
            found if prediction is not None and prediction.active is (not active) and at != self.now else None
        )

    def active_until(self, logic: Logic, change: datetime | None) -> datetime | None:
        """Return until when a provider is sure to stay active, which may be `NO_END`; None if not even now.

        A composite publishes this as `activeAtLeastUntil`. The search jumps from one possible change (`edge`)
        to the next. It ends at `change`, the predicted next transition, or without one `_FAR` after the first
        edge. At that edge a member changes, and the composite searches again.
        """
        at = self.now
        enough = change
        for _ in range(self._instants(logic)):
            prediction = logic.predict(at, self)
            if prediction is None or not prediction.active:
                break
            if prediction.edge is None or prediction.edge >= NO_END:
                return NO_END
            at = prediction.edge
            enough = enough or later(prediction.edge, _FAR)
            if at >= enough:
                break
        return at if at != self.now else None

    def _instants(self, logic: Logic) -> int:
        """Return how many instants a search may examine: `_LOOKS` divided by the number of providers.

        `_LOOKS` is the budget of answers for one search. Each instant costs one answer of every provider
        below `logic`, so a large composite cannot block the controller.
        """
        # The limit does not depend on what other forecasts have left in `shared`, nor does the result.
        return _LOOKS // (len(nesting_of(logic.references, self.members).providers) or 1)

    def predict(self, reference: ScheduleReference, at: datetime) -> Prediction:
        """Return the answer of the referenced provider at `at`, and cache it for the other composites.

        It is computed from the provider's spec if possible, else from its published status. It is unknown if
        the references form a cycle or are nested too deeply.
        """
        key = (reference.label, at, self.back, self.sure)
        known = self.members.shared.predictions
        if key not in known:
            # Else the recursion would not end, or would overflow the stack.
            if refusal_of([reference], self.members):
                return Prediction(active=None)
            logic = self.members.logic(reference)
            known[key] = (logic and logic.predict(at, self)) or self._published(reference, at)
        return known[key]

    def _published(self, reference: ScheduleReference, at: datetime) -> Prediction:
        """Predict a provider's answer at `at` from its published status, if its spec does not determine it.

        The published answer holds up to its transition, and the opposite for one second beyond that. Any
        other instant is unknown. With `back`, the transition is the last one instead of the next. With
        `sure`, an answer without an announced end counts only up to its `activeAtLeastUntil`.
        """
        verdict = verdict_of(self.members.seen(reference), reference)
        if verdict.active is None:
            return Prediction(active=None)
        if self.sure and (verdict.next_transition is None or verdict.active_until is not None):
            known = verdict.active_until is not None and at < verdict.active_until
            return Prediction(active=True, edge=verdict.active_until) if known else Prediction(active=None)
        edge = verdict.next_transition
        beyond = at
        if self.back:
            edge = verdict.last_transition
            beyond = at + _SECOND
        if edge is None or (at >= edge if self.back else at < edge):
            return Prediction(active=verdict.active, edge=edge)
        if beyond != edge:
            return Prediction(active=None)
        return Prediction(active=not verdict.active, edge=at if self.back else at + _SECOND)
