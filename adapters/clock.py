"""The machine's clock, and waiting by it."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta
from typing import Any, Final

from fivespot.core.ports import Clock
from fivespot.core.times.instant import MAX_SLEW

MAX_SLEEP_SECONDS: Final = 60.0
"""Longest sleep, in seconds: timers stop during a suspend, and do not notice when the wall clock is set."""


class SystemClock:
    """Wall time and monotonic time of this machine (`core.ports.Clock`)."""

    def now(self) -> datetime:
        """Return the current instant, in UTC."""
        return datetime.now(UTC)

    def monotonic(self) -> float:
        """Return seconds that do not advance while the machine is suspended."""
        return time.monotonic()

    async def sleep_until(self, when: datetime | float) -> None:
        """Sleep until `now()` has reached a datetime, or `monotonic()` a float."""
        while (left := seconds_until(self, when)) > 0:  # noqa: ASYNC110
            await asyncio.sleep(min(left, MAX_SLEEP_SECONDS))


def seconds_until(clock: Clock, when: datetime | float) -> float:
    """Return the seconds until an instant, or until a reading of `monotonic()`."""
    if isinstance(when, datetime):
        return (when - clock.now()).total_seconds()
    return when - clock.monotonic()


class BootClock(SystemClock):
    """A clock whose monotonic time advances during a suspend, as the clocks of other machines do."""

    def monotonic(self) -> float:
        """Return the seconds since the machine was started."""
        # macOS has no CLOCK_BOOTTIME. Its CLOCK_MONOTONIC includes suspends, but `time.monotonic` does not.
        return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


class ClockRollback:
    """Reports that the wall clock was set back: then its earlier readings are in the future.

    The origin is the wall-clock time at which monotonic time was 0. It goes back with the wall clock.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._latest_origin: datetime | None = None

    def now(self) -> datetime:
        """Return the current instant, and remember the latest origin seen so far."""
        now, origin = self._now_and_origin()
        if self._latest_origin is None or origin > self._latest_origin:
            self._latest_origin = origin
        return now

    async def wait_until_set_back(self) -> None:
        """Wait until the clock is set back by at least MAX_SLEW after a call of `now`."""
        while True:
            if self._latest_origin is not None:
                _, origin = self._now_and_origin()
                if self._latest_origin - origin >= MAX_SLEW:
                    self._latest_origin = origin
                    return
            await self._clock.sleep_until(self._clock.monotonic() + MAX_SLEEP_SECONDS)

    def _now_and_origin(self) -> tuple[datetime, datetime]:
        now = self._clock.now()
        return now, now - timedelta(seconds=self._clock.monotonic())


async def wait_for_event_or_time(event: asyncio.Event, clock: Clock, *moments: datetime | float) -> None:
    """Return when `event` is set, or the clock reaches one of these instants or `monotonic()` readings."""
    waits = [
        asyncio.ensure_future(event.wait()),
        *(asyncio.ensure_future(clock.sleep_until(when)) for when in moments),
    ]
    try:
        await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
    finally:
        await cancel_and_wait(*waits)


async def cancel_and_wait(*tasks: asyncio.Future[Any]) -> None:
    """Cancel the tasks, and return when all have ended. Their errors are not raised."""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


async def close_despite_cancellation(*closers: Callable[[], Awaitable[None]]) -> None:
    """Await the closers in order. A cancellation takes effect after the last; a second one, at once.

    A task that has failed by itself may be cancelled during its `finally`, which would leave the rest open.
    """

    async def close_all() -> None:
        for close in closers:
            await close()

    closing = asyncio.create_task(close_all())
    try:
        await asyncio.wait([closing])
    finally:
        await closing
