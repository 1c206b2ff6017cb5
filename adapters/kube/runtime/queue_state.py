"""The state of the work queue: a pure state machine. The time and the random generator are arguments.

A key is in one of these states:

    idle --add--> ready --take--> processing --done--> idle
                    ^               |      ^
                    +-- done, dirty-+      +-- again, dirty

* A key is never processed twice at once. A key that is added while it is processed is dirty: it runs once
  more afterwards, no matter how often it was added.
* A dirty key may run again at once (`claim_rerun`), unless a more urgent key waits.
* An appointment (`add_at`, `add_at_wall_time`) adds the key at a later time. For each clock, only the
  earliest one counts. Taking a key cancels its appointments, so each run has to make a new one.
* The most urgent key is taken first. Tenants with equally urgent keys take turns, each with the key that has
  waited longest. Every FAIR-th take serves the least urgent keys first, so that they never starve.
* A flow is the urgent keys of one tenant, or its removals, or its other keys. If one key hangs, the others
  of its flow probably hang, too. So a spare worker serves only flows of which no key is being processed, and
  only while at least `min_busy_workers` keys are being processed. For a regular worker, that number is 0.

A lower Urgency is more urgent. A worker takes no key that is less urgent than its `min_urgency`, so that it
stays free for urgent keys.
"""

import heapq
import itertools
from collections import OrderedDict
from collections.abc import Callable, Hashable
from datetime import datetime
from random import Random

import attrs

from fivespot.adapters.kube.client.backoff import REMOVAL_BACKOFF, URGENT_BACKOFF, WORK_BACKOFF, Backoff
from fivespot.core.reconcile.urgency import Urgency

"""A time: a reading of the monotonic clock, or an instant of the wall clock."""

FAIR = 16
_MOST_URGENT_FIRST = tuple(Urgency)
_SHORTER_BACKOFFS = {Urgency.NOW: URGENT_BACKOFF, Urgency.REMOVAL: REMOVAL_BACKOFF}


@attrs.define(eq=False, repr=False, slots=False)
class Queue[K: Hashable]:
    """Keys that are ready, being processed, or have an appointment.

    Args:
        backoff: delays between failures of one key, unless it is urgent or a removal.
        urgency: returns the urgency of a key that is added without one, for example by an appointment.
        tenant: returns the tenant of a key.
    """

    _backoff: Backoff = WORK_BACKOFF
    _urgency: Callable[[K], Urgency] = lambda _: Urgency.CHANGE
    _tenant: Callable[[K], str] = lambda _: ""

    def __attrs_post_init__(self) -> None:
        # A lane has the ready keys of one urgency, by tenant (a namespace), in the order of their arrival.
        # The keys are in an OrderedDict, because a plain dict is slow to find its first key after removals.
        self._lanes: tuple[dict[str, OrderedDict[K, None]], ...] = tuple({} for _ in Urgency)
        self._ready: dict[K, Urgency] = {}
        self._processing: dict[K, tuple[str, Urgency]] = {}  # each key's flow
        self._dirty: dict[K, Urgency] = {}
        self._due: _Appointments[K, float] = _Appointments()  # by the monotonic clock
        self._due_wall_time: _Appointments[K, datetime] = _Appointments()
        self._failures: dict[K, int] = {}
        self._regular_takes = 0

    def __len__(self) -> int:
        """The number of keys that can be taken now. A dirty key counts only after `done`."""
        return len(self._ready)

    @property
    def processing(self) -> frozenset[K]:
        """Keys that have been taken and are not done."""
        return frozenset(self._processing)

    def add(self, key: K, urgency: Urgency | None = None) -> None:
        """Enqueue the key, or make it dirty. A waiting key can become more urgent, but not less."""
        new_urgency = self._urgency(key) if urgency is None else urgency
        if key in self._processing:
            self._dirty[key] = min(new_urgency, self._dirty.get(key, new_urgency))
            return
        if key in self._ready:
            if self._ready[key] <= new_urgency:
                return
            self._leave_lane(key)
        self._ready[key] = new_urgency
        self._lanes[new_urgency].setdefault(self._tenant(key), OrderedDict())[key] = None

    def _leave_lane(self, key: K) -> None:
        """The key's tenant moves to the end of the lane, so that tenants take turns."""
        lane = self._lanes[self._ready.pop(key)]
        tenant = self._tenant(key)
        keys = lane.pop(tenant)
        del keys[key]
        if keys:
            lane[tenant] = keys

    def add_at(self, key: K, when: float) -> None:
        """Enqueue the key when the monotonic clock reaches `when`, unless it is due earlier by that clock."""
        self._due.add(key, when)

    def add_at_wall_time(self, key: K, instant: datetime) -> None:
        """Enqueue the key when the wall clock reaches `instant`, even if that clock is set meanwhile."""
        self._due_wall_time.add(key, instant)

    def retry(self, key: K, now: float, random: Random, at_least: float = 0.0) -> float:
        """Requeue a failed key after a back-off that grows with each failure in a row. Return its seconds.

        Urgent keys and removals have shorter back-offs. `at_least` is a server's Retry-After in seconds. It
        lengthens the delay, but not beyond the longest back-off.
        """
        failures = self._failures.get(key, 0) + 1
        self._failures[key] = failures
        backoff = _SHORTER_BACKOFFS.get(self._urgency(key), self._backoff)
        delay = max(backoff.delay(failures, random), min(at_least, backoff.most))
        self.add_at(key, now + delay)
        return delay

    def forget(self, key: K) -> None:
        """Reset the key's back-off after a success."""
        self._failures.pop(key, None)

    def take(
        self,
        now: float,
        at: datetime | None = None,
        *,
        min_urgency: Urgency = Urgency.ROUTINE,
        min_busy_workers: int = 0,
    ) -> K | None:
        """Return the next key and mark it as being processed; None if no key is ready.

        First enqueue the keys that are due at `now` by the monotonic clock, or `at` by the wall clock.
        """
        self._add_due_keys(now, at)
        order = _MOST_URGENT_FIRST[: min_urgency + 1]  # down to and including `min_urgency`
        is_regular_routine_worker = min_urgency is Urgency.ROUTINE and not min_busy_workers
        if is_regular_routine_worker:
            self._regular_takes += 1
            if self._regular_takes % FAIR == 0:
                order = order[::-1]
        key = self._peek(order, min_busy_workers)
        if key is not None:
            self._processing[key] = _flow(self._tenant(key), self._ready[key])
            self._leave_lane(key)
            self._drop_appointments(key)
        return key

    def _add_due_keys(self, monotonic_now: float, wall_now: datetime | None) -> None:
        while (key := self._due.pop(monotonic_now)) is not None:
            self.add(key)
        if wall_now is not None:
            while (key := self._due_wall_time.pop(wall_now)) is not None:
                self.add(key)

    def ready(self, min_urgency: Urgency, min_busy_workers: int = 0) -> bool:
        """Whether a key waits that `take` would give to a worker with these arguments."""
        order = _MOST_URGENT_FIRST[: min_urgency + 1]
        return self._peek(order, min_busy_workers) is not None

    def _peek(self, order: tuple[Urgency, ...], min_busy_workers: int) -> K | None:
        if len(self._processing) < min_busy_workers:
            return None
        is_spare = min_busy_workers > 0
        for urgency in order:
            for tenant, keys in self._lanes[urgency].items():
                if not is_spare or _flow(tenant, urgency) not in self._processing.values():
                    return next(iter(keys))
        return None

    def dirty(self, key: K) -> bool:
        """Whether a key that is being processed will run once more."""
        return key in self._dirty

    def lower_urgency(self, key: K, urgency: Urgency) -> None:
        """Make the next run of a dirty key at most this urgent.

        The present run may have done the urgent part of the work. The next run must then not occupy a worker
        that is reserved for urgent keys.
        """
        if key in self._dirty:
            self._dirty[key] = max(self._dirty[key], urgency)

    def claim_rerun(self, key: K, min_urgency: Urgency = Urgency.ROUTINE) -> bool:
        """Return whether the worker that processes `key` has to run it again at once.

        If so, the key is no longer dirty.
        """
        urgency = self._dirty.get(key)
        if urgency is None or urgency > min_urgency:
            return False
        more_urgent_lanes = self._lanes[:urgency]
        if any(more_urgent_lanes):
            return False
        del self._dirty[key]
        self._drop_appointments(key)
        return True

    def _drop_appointments(self, key: K) -> None:
        self._due.drop(key)
        self._due_wall_time.drop(key)

    def done(self, key: K) -> None:
        """End the processing of a key, after a success or a failure. A dirty key is enqueued again.

        Raises:
            ValueError: the key is not being processed. This mistake could let a key run twice at once.
        """
        if key not in self._processing:
            raise ValueError(f"{key!r} is not being processed")
        del self._processing[key]
        if key in self._dirty:
            self.add(key, self._dirty.pop(key))

    def next_due(self) -> float | None:
        """Return the monotonic time at which the next key of `add_at` is due; None if there is none."""
        return self._due.next()

    def next_due_wall_time(self) -> datetime | None:
        """Return when the next key of `add_at_wall_time` is due; None if there is none."""
        return self._due_wall_time.next()


def _flow(tenant: str, urgency: Urgency) -> tuple[str, Urgency]:
    """All keys of a tenant that are less urgent than a removal are one flow."""
    return tenant, urgency if urgency <= Urgency.REMOVAL else Urgency.CHANGE


class _Appointments[K: Hashable, W: (float, datetime)]:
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
            self._drop_stale_entries()

    def _drop_stale_entries(self) -> None:
        """Each reconcile leaves a stale entry, which could otherwise stay in the heap for months."""
        live = {key: (when, number, key) for when, number, key in self._heap if self._when.get(key) == when}
        self._heap = sorted(live.values())

    def drop(self, key: K) -> None:
        self._when.pop(key, None)

    def next(self) -> W | None:
        while self._heap:
            when, _, key = self._heap[0]
            if self._when.get(key) == when:
                return when
            heapq.heappop(self._heap)
        return None

    def pop(self, now: W) -> K | None:
        """Return a key whose time has come, and remove its appointment; None if there is none."""
        when = self.next()
        if when is None or when > now:
            return None
        _, _, key = heapq.heappop(self._heap)
        del self._when[key]
        return key
