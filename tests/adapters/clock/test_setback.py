"""When the wall clock counts as set back."""

import asyncio
from collections.abc import Callable
from datetime import UTC, datetime

import pytest

from fivespot.adapters.clock import ClockRollback
from tests.support.clock import FakeClock

START = datetime(2026, 3, 2, 9, tzinfo=UTC)
HOUR = 3600.0


async def told(clock: FakeClock, *moves: Callable[[], None]) -> int:
    """Return how many steps back are reported while the clock moves."""
    asked, times = ClockRollback(clock), 0

    async def count() -> None:
        nonlocal times
        while True:
            await asked.wait_until_set_back()
            times += 1

    counting = asyncio.create_task(count())
    for move in moves:
        asked.now()
        move()
        for _ in range(5):
            await asyncio.sleep(0)
    counting.cancel()
    await asyncio.wait([counting])
    return times


@pytest.mark.parametrize(
    ("steps", "times"),
    [
        ([-HOUR], 1),
        ([-HOUR, -HOUR], 2),
        # A reading between the steps was in the future, although the whole minute shows no step back.
        ([HOUR, -HOUR], 1),
        # The clock was set forward, or the host suspended: the monotonic clock stood still.
        ([HOUR, HOUR], 0),
        # NTP slews the clock.
        ([-0.2, -0.2, -0.2], 0),
    ],
)
def test_each_step_back_is_reported_and_nothing_else(steps: list[float], times: int) -> None:
    async def scenario() -> None:
        clock = FakeClock(START)
        moves: list[Callable[[], None]] = []
        for step in steps:
            moves += [lambda step=step: clock.step(step), lambda: clock.advance(60)]  # type: ignore[misc]
        assert await told(clock, *moves) == times

    asyncio.run(scenario())


def test_first_reading_of_the_clock_is_no_step_back() -> None:
    async def scenario() -> None:
        clock = FakeClock(START)
        waiting = asyncio.create_task(ClockRollback(clock).wait_until_set_back())
        for _ in range(3):
            await asyncio.sleep(0)
            clock.step(-HOUR)
            clock.advance(60)
        assert not waiting.done()
        waiting.cancel()
        await asyncio.wait([waiting])

    asyncio.run(scenario())
