"""The state of the work queue: a pure state machine. The time and the random generator are arguments.

A key is in one of these states:

    idle --add--> ready --take--> processing --done--> idle
                    ^               |      ^
                    +-- done, dirty-+      +-- again, dirty

* A key is never processed twice at once. A key that is added while it is processed is dirty: it runs once more
  afterwards, no matter how often it was added.
* A dirty key may run again at once (`again`), unless a more urgent key waits.
* An appointment (`add_at`, `add_on`) adds the key at a later time. For each clock, only the earliest one counts. Taking
  a key cancels its appointments, so each run has to make a new one.
* The most urgent key is taken first; of equally urgent keys, the one that has waited longest. Every FAIR-th take serves
  the least urgent keys first, so that they never starve.
"""

import heapq
import itertools
from collections.abc import Callable, Hashable
from datetime import datetime
from random import Random
from typing import Generic, TypeVar

from fivespot.adapters.kube.client.backoff import WORK, Backoff
from fivespot.core.decision.urgency import Urgency

K = TypeVar("K", bound=Hashable)
W = TypeVar("W", float, datetime)
"""A time: a reading of the monotonic clock, or an instant of the wall clock."""

FAIR = 16


class Queue(Generic[K]):
    """Keys that are ready, being processed, or have an appointment.

    Args:
        backoff: delays between failures of one key.
        urgency: returns the urgency of a key that is added without one, for example by an appointment.
    """

    def __init__(
        self, backoff: Backoff = WORK, urgency: Callable[[K], Urgency] = lambda _: Urgency.CHANGE
    ) -> None:
        self._backoff = backoff
        self._urgency = urgency
        # One lane for each urgency. Dictionaries are ordered sets here: first in, first out, and quick to look up.
        self._lanes: tuple[dict[K, None], ...] = tuple({} for _ in Urgency)
        self._processing: set[K] = set()
        self._dirty: dict[K, Urgency] = {}
        self._due: _Appointments[K, float] = _Appointments()
        self._dates: _Appointments[K, datetime] = _Appointments()
        self._failures: dict[K, int] = {}
        self._taken = 0

    def __len__(self) -> int:
        """The number of keys that can be taken now. A dirty key counts only after `done`."""
        return sum(map(len, self._lanes))

    @property
    def processing(self) -> frozenset[K]:
        """Keys that have been taken and are not done."""
        return frozenset(self._processing)

    def add(self, key: K, urgency: Urgency | None = None) -> None:
        """Enqueue the key. A key that waits already can become more urgent, but not less."""
        wanted = self._urgency(key) if urgency is None else urgency
        if key in self._processing:
            self._dirty[key] = min(wanted, self._dirty.get(key, wanted))
            return
        for lane in self._lanes[: wanted + 1]:
            if key in lane:
                return
        for lane in self._lanes[wanted + 1 :]:
            lane.pop(key, None)
        self._lanes[wanted][key] = None

    def add_at(self, key: K, when: float) -> None:
        """Enqueue the key at a reading of the monotonic clock, or earlier if it has an earlier appointment."""
        self._due.add(key, when)

    def add_on(self, key: K, instant: datetime) -> None:
        """Enqueue the key at an instant of the wall clock. If that clock is set, the appointment follows it."""
        self._dates.add(key, instant)

    def retry(self, key: K, now: float, random: Random, at_least: float = 0.0) -> float:
        """Requeue a failed key after a back-off that grows with each failure in a row. Return the delay in seconds."""
        self._failures[key] = failures = self._failures.get(key, 0) + 1
        delay = max(self._backoff.delay(failures, random), min(at_least, self._backoff.most))
        self.add_at(key, now + delay)
        return delay

    def forget(self, key: K) -> None:
        """Reset the key's back-off after a success."""
        self._failures.pop(key, None)

    def take(self, now: float, at: datetime | None = None, *, least: Urgency = Urgency.ROUTINE) -> K | None:
        """Return the next key and mark it as being processed; None if no key is ready.

        Args:
            now: the monotonic clock, for the appointments of `add_at`.
            at: the wall clock, for the appointments of `add_on`.
            least: keys that are less urgent than this are not taken.
        """
        while (due := self._due.pop(now)) is not None:
            self.add(due)
        while at is not None and (due := self._dates.pop(at)) is not None:
            self.add(due)
        lanes = self._lanes[: least + 1]
        if least is Urgency.ROUTINE:
            self._taken += 1
            lanes = lanes if self._taken % FAIR else lanes[::-1]
        for lane in lanes:
            for key in lane:
                del lane[key]
                self._processing.add(key)
                self._drop_appointments(key)
                return key
        return None

    def ready(self, least: Urgency) -> bool:
        """Whether a key waits that is at least this urgent."""
        return any(self._lanes[: least + 1])

    def dirty(self, key: K) -> bool:
        """Whether a key that is being processed will run once more."""
        return key in self._dirty

    def lower(self, key: K, urgency: Urgency) -> None:
        """Make a dirty key at most this urgent: the urgent part of its work is done."""
        if key in self._dirty:
            self._dirty[key] = max(self._dirty[key], urgency)

    def again(self, key: K, least: Urgency = Urgency.ROUTINE) -> bool:
        """Whether a key that is being processed has to run again at once: it is dirty, and no more urgent key waits.

        If so, the key is no longer dirty. A key that is less urgent than `least` is left to other workers, as in `take`.
        """
        urgency = self._dirty.get(key)
        if urgency is None or urgency > least or any(self._lanes[:urgency]):
            return False
        del self._dirty[key]
        self._drop_appointments(key)
        return True

    def _drop_appointments(self, key: K) -> None:
        self._due.drop(key)
        self._dates.drop(key)

    def done(self, key: K) -> None:
        """End the processing of a key, after a success or a failure. A dirty key is enqueued again.

        Raises:
            ValueError: the key is not being processed. This mistake of the caller could let a key run twice at once.
        """
        if key not in self._processing:
            message = f"{key!r} is not being processed"
            raise ValueError(message)
        self._processing.discard(key)
        if key in self._dirty:
            self.add(key, self._dirty.pop(key))

    def next_due(self) -> float | None:
        """Return the time of the next appointment by the monotonic clock."""
        return self._due.next()

    def next_date(self) -> datetime | None:
        """Return the time of the next appointment by the wall clock."""
        return self._dates.next()


class _Appointments(Generic[K, W]):
    """The earliest appointment of each key, by one clock."""

    def __init__(self) -> None:
        self._when: dict[K, W] = {}
        # Entries that differ from _when are stale, and skipped. The number prevents comparisons of keys.
        self._heap: list[tuple[W, int, K]] = []
        self._numbers = itertools.count()

    def add(self, key: K, when: W) -> None:
        before = self._when.get(key)
        if before is not None and when >= before:
            return
        self._when[key] = when
        heapq.heappush(self._heap, (when, next(self._numbers), key))
        if len(self._heap) > 2 * len(self._when):
            # Each reconcile leaves a stale entry, which would stay until its time, perhaps for months.
            live = {entry[2]: entry for entry in self._heap if self._when.get(entry[2]) == entry[0]}
            self._heap = sorted(live.values())

    def drop(self, key: K) -> None:
        self._when.pop(key, None)

    def next(self) -> W | None:
        while self._heap and self._when.get(self._heap[0][2]) != self._heap[0][0]:
            heapq.heappop(self._heap)
        return self._heap[0][0] if self._heap else None

    def pop(self, now: W) -> K | None:
        """Return a key whose time has come, and remove its appointment; None if there is none."""
        when = self.next()
        if when is None or when > now:
            return None
        key = heapq.heappop(self._heap)[2]
        del self._when[key]
        return key
