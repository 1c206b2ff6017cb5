"""The work queue: `queue_state` with a clock and an event loop.

A worker gets a key with `get`, reconciles it, and calls `forget` after a success or `retry` after a failure.
It repeats this while `claim_rerun` is true, and always calls `done` at the end. It stops when `get` returns
None.

Only `get` and `wait_until_quiet` wait. Callbacks may call the other methods. All calls have to come from one
event loop.
"""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Hashable
from datetime import datetime
from random import Random

import attrs

from fivespot.adapters.clock import wait_for_event_or_time
from fivespot.adapters.kube.client.backoff import JITTER, WORK_BACKOFF, Backoff
from fivespot.adapters.kube.runtime.queue_state import Queue
from fivespot.core.ports import Clock
from fivespot.core.reconcile.urgency import Urgency

_STALLED_AFTER = 2.0
"""Seconds since a regular worker took a key. Then they all wait for answers, and the processor is free."""


def namespace_of(key: str) -> str:
    """Return the namespace of the key `namespace/name`."""
    return key.rpartition("/")[0]


@attrs.define(eq=False, repr=False, slots=False)
class WorkQueue[K: Hashable]:
    """A queue of keys. Two workers never process the same key at once.

    Args:
        backoff, urgency, tenant: see `Queue`.
        waited: called with the seconds that a ready key has waited for a worker.
    """

    _clock: Clock
    _backoff: Backoff = WORK_BACKOFF
    _random: Random = JITTER
    _urgency: Callable[[K], Urgency] = lambda _: Urgency.CHANGE
    _tenant: Callable[[K], str] = lambda _: ""
    _waited: Callable[[float], None] = lambda _: None

    def __attrs_post_init__(self) -> None:
        self._since: dict[K, float] = {}  # when each waiting key was enqueued, by the monotonic clock
        self._queue: Queue[K] = Queue(self._backoff, self._urgency, self._tenant)
        self._last_regular_take_at = self._clock.monotonic()
        self._groups: defaultdict[tuple[Urgency, int], _WorkerGroup] = defaultdict(_WorkerGroup)
        self._closed = False
        self._drained = asyncio.Event()

    def __len__(self) -> int:
        """The number of keys that wait for a worker."""
        return len(self._queue)

    @property
    def processing(self) -> frozenset[K]:
        """The keys that workers are processing."""
        return self._queue.processing

    def add(self, key: K, urgency: Urgency | None = None) -> None:
        """Enqueue the key. If a worker is processing it, it runs once more afterwards."""
        self._queue.add(key, urgency)
        self._since.setdefault(key, self._clock.monotonic())
        self._wake_workers()

    def add_at(self, key: K, when: float | datetime) -> None:
        """Enqueue the key at a reading of the clock's `monotonic` (float) or of its `now` (datetime).

        After several calls, the key is due at the earliest time of each clock. A datetime is due when the
        wall clock shows it, even if that clock is set meanwhile.
        """
        if isinstance(when, datetime):
            self._queue.add_at_wall_time(key, when)
        else:
            self._queue.add_at(key, when)
        self._wake_workers()

    def retry(self, key: K, at_least: float | None = None) -> float:
        """Requeue a failed key after a back-off, and return the delay in seconds. See `Queue.retry`."""
        delay = self._queue.retry(key, self._clock.monotonic(), self._random, at_least or 0.0)
        self._wake_workers()
        return delay

    def forget(self, key: K) -> None:
        """Reset the key's back-off after a success."""
        self._queue.forget(key)

    def done(self, key: K) -> None:
        """End the processing of a key, after a success or a failure."""
        self._queue.done(key)
        self._wake_workers()

    def close(self) -> None:
        """Hand out no more keys: waiting and later calls of `get` return None."""
        self._closed = True
        self._wake_workers()
        self._drained.set()

    async def wait_until_quiet(self) -> None:
        """Wait until no key waits, the workers are stalled, or the queue is closed.

        Low-priority work calls this first. The workers are stalled if keys are in progress, but no regular
        worker has taken a key for `_STALLED_AFTER` seconds. Spare and reserved workers are not regular.
        """
        while len(self._queue) and not self._closed:
            now = self._clock.monotonic()
            # With no key in progress, the workers are not stalled, so the time to a stall counts from now.
            busy_since = self._last_regular_take_at if self.processing else now
            stalled_at = busy_since + _STALLED_AFTER
            if stalled_at <= now:
                return
            self._drained.clear()
            await wait_for_event_or_time(self._drained, self._clock, stalled_at)

    def dirty(self, key: K) -> bool:
        """Whether a key was added again while a worker is processing it."""
        return self._queue.dirty(key)

    def lower_urgency(self, key: K, urgency: Urgency) -> None:
        """Make the next run of a dirty key at most this urgent. See `Queue.lower_urgency`."""
        self._queue.lower_urgency(key, urgency)

    def claim_rerun(self, key: K, min_urgency: Urgency = Urgency.ROUTINE) -> bool:
        """Whether the worker has to rerun its key at once: it was added again, and no more urgent key waits.

        `min_urgency` is the worker's, as in `get`.
        """
        if self._closed or not self._queue.claim_rerun(key, min_urgency):
            return False
        self._since.pop(key, None)
        return True

    async def get(self, min_urgency: Urgency = Urgency.ROUTINE, min_busy_workers: int = 0) -> K | None:
        """Wait for the next key; None if the queue is closed. No other worker gets this key before `done`.

        `queue_state` explains the arguments.
        """
        group = self._groups[min_urgency, min_busy_workers]
        async with group.lock:
            while not self._closed:
                key = self._take(min_urgency, min_busy_workers)
                if key is not None:
                    return key
                await self._wait_for_work(group)
            return None

    def _take(self, min_urgency: Urgency, min_busy_workers: int) -> K | None:
        now = self._clock.monotonic()
        key = self._queue.take(
            now, self._clock.now(), min_urgency=min_urgency, min_busy_workers=min_busy_workers
        )
        if key is None:
            return None
        # A key whose time has just come has no entry in `_since`: it has not waited.
        self._waited(now - self._since.pop(key, now))
        is_regular_worker = min_urgency is Urgency.ROUTINE and not min_busy_workers
        if is_regular_worker:
            self._last_regular_take_at = now
        if len(self._queue):
            self._wake_workers()
        else:
            self._drained.set()
        return key

    async def _wait_for_work(self, group: _WorkerGroup) -> None:
        group.wake_up.clear()
        group.due_times = self._queue.next_due(), self._queue.next_due_wall_time()
        times = [when for when in group.due_times if when is not None]
        await wait_for_event_or_time(group.wake_up, self._clock, *times)

    def _wake_workers(self) -> None:
        due_times = self._queue.next_due(), self._queue.next_due_wall_time()
        for (min_urgency, min_busy_workers), group in self._groups.items():
            if (
                self._closed
                or self._queue.ready(min_urgency, min_busy_workers)
                or group.due_times != due_times
            ):
                group.wake_up.set()


@attrs.define(eq=False)
class _WorkerGroup:
    """The workers that call `get` with the same arguments. Only the holder of `lock` waits for work."""

    lock: asyncio.Lock = attrs.field(factory=asyncio.Lock)
    wake_up: asyncio.Event = attrs.field(factory=asyncio.Event)
    due_times: tuple[float | None, datetime | None] = (None, None)
