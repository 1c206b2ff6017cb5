"""What the laws of a night share: their time, which counts only while the weather is calm, and their list."""

import math
from collections.abc import Callable
from datetime import datetime

from tests.faults.seeded.night import Night
from tests.support.site.scenario import NOON

TICK = 5.0
SOON = 30.0
SLACK = 3.0
"""Seconds: the API server rounds its times."""
_BACK_OFF = 65.0
"""Seconds after a random fault in which the controller may still wait to repeat a request."""


class Referee:
    """Measures how long facts last. `broken` has the time of each violation.

    The limits of time count only while the weather is calm. A law that forbids an action applies once the
    controller has had a calm moment to read the facts.
    """

    def __init__(self, night: Night) -> None:
        self._night = night
        self.broken: dict[str, float] = {}
        self.owed: list[tuple[float, str, Callable[[], bool]]] = []
        self._calm_ticks: dict[str, int] = {}
        self._ticked: set[str] = set()

    def report(self, what: str) -> None:
        self.broken.setdefault(what, round(self.now(), 1))

    def now(self) -> float:
        return self._night.here.clock.monotonic()

    def calm_since(self, time: float) -> bool:
        """Whether no random fault has had an effect since then."""
        return max(self._night.weather.ends.values(), default=-math.inf) + _BACK_OFF < time

    def lasts(self, what: str, *, holds: bool) -> float:
        """Return for how many calm seconds something has been true. Call this once in each tick."""
        if not holds:
            return 0
        self._ticked.add(what)
        self._calm_ticks[what] = self._calm_ticks.get(what, 0) + self.calm_since(self.now())
        return self._calm_ticks[what] * TICK

    def is_known(self, what: str) -> bool:
        """Whether something has lasted long enough for the controller to read it."""
        return self._calm_ticks.get(what, 0) > 1

    def limit(self, what: str, seconds: float, *, wrong: bool) -> None:
        if self.lasts(what, holds=wrong) > seconds:
            self.report(what)

    def owe(self, what: str, is_done: Callable[[], bool]) -> None:
        """Check soon that the controller has reported something, unless a random fault may have lost that."""
        self.owed.append((self.now(), what, is_done))

    def end_tick(self) -> None:
        """Forget the facts that have ended, and check the reports that are due."""
        self._calm_ticks = {what: n for what, n in self._calm_ticks.items() if what in self._ticked}
        self._ticked.clear()
        while self.owed and self.owed[0][0] + SOON < self.now():
            since, what, is_done = self.owed.pop(0)
            if self.calm_since(since) and not is_done():
                self.report(what)


def seconds_of(instant: datetime | str) -> float:
    """Return the time of the monotonic clock at an instant."""
    return ((datetime.fromisoformat(instant) if isinstance(instant, str) else instant) - NOON).total_seconds()
