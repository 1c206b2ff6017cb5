"""Spare most simulations if a script reclaims equal machines once each, at different times.

Take an early and a late reclaim. If the machine does nothing between them, and each change of its history has
the same time in both or the same delay after the reclaim, then that holds for each reclaim between them.
Until its reclaim, each machine has the same life. So a simulation goes on from a copy of an earlier one.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from datetime import datetime

from fivespot.core.tools.simulation.history import Shift
from fivespot.core.tools.simulation.place import Place


class ReclaimSeries:
    """The times at which the members of one group are reclaimed, and the simulations for some of them.

    Attributes:
        next: the time to simulate next; None if no other one is needed.
    """

    def __init__(self, times: Iterable[datetime], end: datetime) -> None:
        self._times, self._end = sorted(set(times)), end
        self._known: dict[datetime, tuple[Place, Shift | None]] = {}
        self._open = [(self._times[0], self._times[-1])]
        self._rests: dict[int, Place] = {}
        """The last copy of the machine before each time, by the index of that time."""
        self.next: datetime | None = None

    def __getitem__(self, at: datetime) -> tuple[Place, Shift | None]:
        """Return a simulated machine, and what a reclaim at this time changes in its history."""
        return self._known[at]

    def rests(self, place: Place, now: datetime) -> None:
        """Take the machine as it rests before its reclaim."""
        index = bisect_right(self._times, now)
        if index not in self._rests or not self._rests[index].is_known(now):
            self._rests[index] = place.copy(now)

    def before(self, at: datetime) -> Place | None:
        """Return the machine at its last known rest before a reclaim at this time."""
        last = bisect_left(self._times, at)
        found = self._rests.get(max((index for index in self._rests if index <= last), default=-1))
        return found.copy(found.known_until) if found and found.known_until else None

    def add(self, at: datetime, place: Place) -> None:
        """Take the simulation for a reclaim at this time."""
        self._known[at], self.next = (place, None), None
        while self._open and self.next is None:
            self.next = next((time for time in self._open[-1] if time not in self._known), None)
            if self.next is None:
                self._between(*self._open.pop())

    def _between(self, early: datetime, late: datetime) -> None:
        """Derive the histories for the times between two simulated ones, or divide these times."""
        times = self._times[bisect_right(self._times, early) : bisect_left(self._times, late)]
        first, last = self._known[early][0], self._known[late][0]
        steps, later_steps = first.history.steps(self._end), last.history.steps(self._end)
        change = next((at for at, _ in later_steps if early < at < late), None)
        moved = frozenset(n for n, (a, b) in enumerate(zip(steps, later_steps, strict=False)) if a[0] != b[0])
        if (
            change is None
            and Shift(early, late, moved).of(steps) == later_steps
            and (first.ignored, first.history.notices) == (last.ignored, last.history.notices)
        ):
            self._known |= {at: (first, Shift(early, at, moved)) for at in times}
        elif times:
            middle = times[max(0, bisect_left(times, change) - 1) if change else len(times) // 2]
            self._open += [(middle, late), (early, middle)]
