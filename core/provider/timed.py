"""TimeBasedSpotSchedule and CapitalMarketsSchedule: the answers of the schedule engine."""

from collections.abc import Mapping
from datetime import datetime
from typing import Any

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision.want import messages
from fivespot.core.provider.answer import Inputs, LogicAnswer, Outlook, Prediction, StandaloneLogic
from fivespot.core.schedule import CAPITAL_MARKETS, TIME_BASED, Schedule, read_spec
from fivespot.core.schedule.engine import read_schedule, schedule_of
from fivespot.core.schedule.known_days import KnownDays, known_days
from fivespot.core.times.instant import NO_END, format_instant


@attrs.frozen
class Timed(StandaloneLogic):
    """A compiled schedule, the reasons of its kind for open and closed, and its days unless it knows all."""

    schedule: Schedule
    reason_if_open: str
    reason_if_closed: str
    known: KnownDays | None = None

    def lacks_day(self, at: datetime) -> bool:
        """Return whether `at` is outside the known days. The schedule is inactive then."""
        return self.known is not None and not self.known.schedule.active(at)

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:  # noqa: ARG002 - it needs none
        """Return the answer at `now`: whether the schedule is active, and when that changes."""
        active = self.schedule.active(now)
        changes_at = self.schedule.next_transition(now)
        word = "open" if active else "closed"
        answer = LogicAnswer(
            active=active,
            reason=self.reason_if_open if active else self.reason_if_closed,
            message=f"{word} until {format_instant(changes_at)}" if changes_at else f"always {word}",
            next_transition=changes_at,
            # `next_transition` is exact, so `lasts_until` is needed only to say that the answer never ends.
            lasts_until=NO_END if changes_at is None else None,
            timezone=self.schedule.timezone,
            wake_at=changes_at,
        )
        if self.known is None:
            return answer
        if self.lacks_day(now):
            text = messages.knows_only("it", self.known.text)
            answer = attrs.evolve(answer, reason=reasons.DAY_UNKNOWN, message=text)
        edges = (changes_at, self.known.schedule.next_transition(now))
        return attrs.evolve(answer, wake_at=min(filter(None, edges), default=None))

    def predict(self, at: datetime, forecast: Outlook) -> Prediction:
        """Return the schedule's state at `at`, with its nearest change in the direction of the search."""
        find_edge = Schedule.prev_transition if forecast.searches_past else Schedule.next_transition
        if self.known is None or not forecast.is_negated:
            return Prediction(active=self.schedule.active(at), may_change_at=find_edge(self.schedule, at))
        nearest = max if forecast.searches_past else min
        edges = (find_edge(self.schedule, at), find_edge(self.known.schedule, at))
        return Prediction(
            active=self.schedule.active(at) or self.lacks_day(at),
            may_change_at=nearest(filter(None, edges), default=None),
        )


def read_time_based(spec: Mapping[str, Any]) -> Timed:
    """Read the spec of a TimeBasedSpotSchedule; raise InvalidSpec if it is refused."""
    checked = read_spec(TIME_BASED, spec)
    return Timed(schedule_of(checked), reasons.WINDOW_OPEN, reasons.WINDOW_CLOSED, known_days(checked))


def read_capital_markets(spec: Mapping[str, Any]) -> Timed:
    """Read the spec of a CapitalMarketsSchedule; raise InvalidSpec if it is refused."""
    return Timed(read_schedule(CAPITAL_MARKETS, spec), reasons.SESSION_OPEN, reasons.SESSION_CLOSED)
