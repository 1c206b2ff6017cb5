"""A clock for the sandbox, and the event loop that advances it.

The clock pauses during a request or other work. Otherwise a second of work would last ten minutes at
speed 600, and the controllers would give up. Only the clock is virtual: requests have real timeouts.
"""

import asyncio
import errno
import ipaddress
import os
import selectors
import socket
import time
from collections.abc import Callable, Coroutine
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import datetime, timedelta
from typing import Any, Final

import anyio.to_thread
from anyio import CapacityLimiter

from fivespot.adapters.clock import seconds_until
from fivespot.core.times.instant import require_aware

_MIN_ADVANCE_SECONDS: Final = 1e-5
"""The smallest step in seconds. Without it, rounding could make a step that reaches no deadline."""
_THREAD_TIMEOUT: Final = 5.0
"""Seconds to wait for a thread."""
_MAX_LAG_REAL_SECONDS: Final = 1.0
"""Seconds of real time that the clock makes up for after work."""


class VirtualClock:
    """A clock (`core.ports.Clock`) that only `advance` moves.

    Sleepers wake in the next turns of the event loop, the one with the earliest deadline first.
    """

    def __init__(self, now: datetime, *, monotonic: float = 0.0) -> None:
        self._now = require_aware(now)
        self._monotonic = monotonic
        self._sleepers: list[tuple[datetime | float, asyncio.Future[None]]] = []

    def now(self) -> datetime:
        """The current wall time."""
        return self._now

    def monotonic(self) -> float:
        """The current monotonic time in seconds."""
        return self._monotonic

    def advance(self, seconds: float) -> None:
        """Advance both times. Negative seconds raise ValueError, because monotonic time never goes back."""
        if seconds < 0:
            raise ValueError(f"cannot advance by {seconds} s")
        self._now += timedelta(seconds=seconds)
        self._monotonic += seconds
        self._wake()

    async def sleep_until(self, when: datetime | float) -> None:
        """Return when the clock reaches or passes `when`."""
        if seconds_until(self, when) <= 0:
            return
        woken: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        sleeper = (when, woken)
        self._sleepers.append(sleeper)
        try:
            await woken
        finally:
            self._sleepers.remove(sleeper)

    def until_next(self) -> float | None:
        """Return the seconds until the next deadline of a task in `sleep_until`; None without such a task."""
        left = [seconds_until(self, when) for when, sleeper in self._sleepers if not sleeper.done()]
        return min(left, default=None)

    def _wake(self) -> None:
        expired = []
        for when, sleeper in self._sleepers:
            seconds_left = seconds_until(self, when)
            if seconds_left <= 0:
                expired.append((seconds_left, sleeper))
        for _, sleeper in sorted(expired, key=lambda entry: entry[0]):
            if not sleeper.done():
                sleeper.set_result(None)


class IdleSelector(selectors.DefaultSelector):
    """Waits for sockets. While there is nothing else to do, it advances a clock.

    Attributes:
        threads: the threads in which kr8s reads files. The clock waits for them.
    """

    def __init__(self, clock: VirtualClock, speed: float | None) -> None:
        super().__init__()
        self.threads: CapacityLimiter | None = None
        self._clock = clock
        self.set_speed(speed)

    def set_speed(self, speed: float | None) -> None:
        """Let the clock run at `speed` times the real speed. 0 stops it; None jumps to the next deadline."""
        self.speed = speed
        self._real_start = time.monotonic()
        self._virtual_start = self._clock.monotonic()

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        """Return the sockets that are ready. Advance the clock if no socket, callback or thread has work."""
        ready = super().select(0)
        loop_has_work = timeout is not None and timeout <= 0
        if ready or loop_has_work:
            return ready
        # Data between two sockets of this process may still be on its way. Let the kernel deliver it first.
        os.sched_yield()
        if ready := super().select(0):
            return ready
        is_thread_busy = self.threads is not None and self.threads.borrowed_tokens > 0
        if is_thread_busy:
            return super().select(_THREAD_TIMEOUT)
        return self.idle(timeout)

    def idle(self, timeout: float | None) -> list[tuple[selectors.SelectorKey, int]]:
        """Advance the clock towards the next deadline, and return the sockets that are ready.

        If the clock lags by less than the time to that deadline, first wait in real time for the rest. A
        ready socket, or `timeout` real seconds, end that wait early.
        """
        until_deadline = self._clock.until_next()
        if until_deadline is None or self.speed == 0:
            return super().select(timeout)
        if self.speed is None:  # unlimited speed: jump to the deadline
            self._clock.advance(max(_MIN_ADVANCE_SECONDS, until_deadline))
            return []
        ready: list[tuple[selectors.SelectorKey, int]] = []
        lag = self._lag_seconds(self.speed)
        if lag < until_deadline:
            real_seconds = (until_deadline - lag) / self.speed
            wait_start = time.monotonic()
            ready = super().select(real_seconds if timeout is None else min(real_seconds, timeout))
            # The clock stood still during this wait. Add all of it, without the limit of `_lag_seconds`,
            # which is only meant for time spent on work.
            lag += (time.monotonic() - wait_start) * self.speed
        self._clock.advance(max(_MIN_ADVANCE_SECONDS, min(until_deadline, lag)))
        return ready

    def _lag_seconds(self, speed: float) -> float:
        """Return the virtual seconds that the clock has to catch up, because it stood still during work.

        A lag beyond `_MAX_LAG_REAL_SECONDS` of real time is forgotten.
        """
        real_now = time.monotonic()
        virtual_now = self._clock.monotonic()
        expected_virtual_now = self._virtual_start + (real_now - self._real_start) * speed
        lag = expected_virtual_now - virtual_now
        max_lag = _MAX_LAG_REAL_SECONDS * speed
        if lag > max_lag:
            lag = max_lag
            self._real_start = real_now
            self._virtual_start = virtual_now + max_lag
        return max(0.0, lag)


class _InlineExecutor(ThreadPoolExecutor):
    """An executor that runs each function in the caller's thread. The clock would not wait for another."""

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        done: Future[T] = Future()
        try:
            done.set_result(fn(*args, **kwargs))
        except Exception as error:  # noqa: BLE001 - the future passes it to its caller
            done.set_exception(error)
        return done


class VirtualLoop(asyncio.SelectorEventLoop):
    """An event loop with such a selector. It connects only to this machine.

    A user may apply a real cluster's kubeconfig to the sandbox. No controller here may act on that cluster.
    """

    def __init__(self, selector: IdleSelector) -> None:
        super().__init__(selector)
        self.set_default_executor(_InlineExecutor())

    async def sock_connect(self, sock: socket.socket, address: Any) -> None:
        """Connect a socket to an address of this machine. Raise OSError for another machine's."""
        if sock.family != socket.AF_UNIX and not ipaddress.ip_address(address[0]).is_loopback:
            raise OSError(
                errno.EACCES, f"{address[0]} is not this machine, and the sandbox connects to no other"
            )
        await super().sock_connect(sock, address)


def run[T](
    work: Callable[[], Coroutine[Any, Any, T]],
    selector: IdleSelector,
    loop: Callable[[], VirtualLoop] | None = None,
) -> T:
    """Run a coroutine in its own event loop, which advances the selector's clock."""

    async def watched() -> T:
        selector.threads = anyio.to_thread.current_default_thread_limiter()
        return await work()

    with asyncio.Runner(loop_factory=loop or (lambda: VirtualLoop(selector))) as runner:
        return runner.run(watched())
