"""TimeBasedSpotSchedule and CapitalMarketsSchedule: the answers of the schedule engine."""

from collections.abc import Mapping
from datetime import datetime
from typing import Any

import attrs

from fivespot.core.api import reasons
from fivespot.core.provider.answer import Inputs, LogicAnswer, Outlook, Prediction, StandaloneLogic
from fivespot.core.schedule import CAPITAL_MARKETS, TIME_BASED, Schedule
from fivespot.core.schedule.engine import read_schedule
from fivespot.core.times.instant import NO_END, format_instant


@attrs.frozen
class Timed(StandaloneLogic):
    """A compiled schedule, and the reasons of its kind for open and closed."""

    schedule: Schedule
    reason_if_open: str
    reason_if_closed: str

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:  # noqa: ARG002 - it needs none
        """Return the answer at `now`: whether the schedule is active, and when that changes."""
        active = self.schedule.active(now)
        changes_at = self.schedule.next_transition(now)
        word = "open" if active else "closed"
        return LogicAnswer(
            active=active,
            reason=self.reason_if_open if active else self.reason_if_closed,
            message=f"{word} until {format_instant(changes_at)}" if changes_at else f"always {word}",
            next_transition=changes_at,
            # `next_transition` is exact, so `lasts_until` is needed only to say that the answer never ends.
            lasts_until=NO_END if changes_at is None else None,
            timezone=self.schedule.timezone,
            wake_at=changes_at,
        )

    def predict(self, at: datetime, forecast: Outlook) -> Prediction:
        """Return the schedule's state at `at`, with its nearest change in the direction of the search."""
        find_edge = self.schedule.prev_transition if forecast.searches_past else self.schedule.next_transition
        return Prediction(active=self.schedule.active(at), may_change_at=find_edge(at))


def read_time_based(spec: Mapping[str, Any]) -> Timed:
    """Read the spec of a TimeBasedSpotSchedule; raise InvalidSpec if it is refused."""
    return Timed(read_schedule(TIME_BASED, spec), reasons.WINDOW_OPEN, reasons.WINDOW_CLOSED)


def read_capital_markets(spec: Mapping[str, Any]) -> Timed:
    """Read the spec of a CapitalMarketsSchedule; raise InvalidSpec if it is refused."""
    return Timed(read_schedule(CAPITAL_MARKETS, spec), reasons.SESSION_OPEN, reasons.SESSION_CLOSED)
