"""The clock of the sandbox advances only while the event loop is idle."""

import asyncio
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import aiohttp
import pytest

from fivespot.cli.sandbox.apiserver.server import ApiServer
from fivespot.cli.sandbox.local_cluster.virtual_time import IdleSelector, VirtualClock, run
from tests.support.site.virtual_time import run_virtually

START = datetime(2026, 3, 2, tzinfo=UTC)


def test_clock_waits_for_work_and_then_jumps_to_the_next_deadline() -> None:
    clock = VirtualClock(START)

    async def story() -> None:
        sleeping = asyncio.ensure_future(clock.sleep_until(START + timedelta(days=1)))
        for _ in range(100):
            await asyncio.sleep(0)
            assert clock.now() == START
        await sleeping
        assert clock.now() - START - timedelta(days=1) < timedelta(seconds=1)

    run(story, IdleSelector(clock, None))


def test_stopped_clock_stands_while_real_time_passes() -> None:
    clock = VirtualClock(START)
    selector = IdleSelector(clock, 0)

    async def story() -> None:
        sleeping = asyncio.ensure_future(clock.sleep_until(START + timedelta(seconds=1)))
        await asyncio.sleep(0.01)
        assert clock.now() == START
        selector.set_speed(100_000)
        await sleeping

    run(story, selector)


def test_clock_waits_for_a_burst_of_connections() -> None:
    """120 is more than asyncio's backlog, and less than the limit of older kernels."""
    clock = VirtualClock(START)

    async def story() -> None:
        server = ApiServer(tls=False, now=clock.now)
        await server.start()
        sleeping = asyncio.ensure_future(clock.sleep_until(START + timedelta(hours=1)))
        async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0)) as session:
            await asyncio.gather(*(session.get(f"{server.url}/version") for _ in range(120)))
        sleeping.cancel()
        await server.stop()

    run(story, IdleSelector(clock, None))
    assert clock.now() == START


def test_event_loop_connects_only_to_this_machine() -> None:
    async def story() -> None:
        async with aiohttp.ClientSession() as session:
            with pytest.raises(aiohttp.ClientConnectorError, match="the sandbox connects to no other"):
                await session.get("http://192.0.2.1/")

    run(story, IdleSelector(VirtualClock(START), 1))


@pytest.mark.quick(0)
def test_clock_loses_no_time_in_a_long_wait() -> None:
    clock = VirtualClock(START)

    async def wait() -> None:
        sleeper = asyncio.ensure_future(clock.sleep_until(3600.0))
        selector.set_speed(1)
        await asyncio.sleep(0)
        selector.idle(1.5)
        sleeper.cancel()

    selector = IdleSelector(clock, 0)
    run(wait, selector)
    assert clock.monotonic() > 1.4


def test_clock_of_a_story_stands_while_its_event_loop_closes(monkeypatch: pytest.MonkeyPatch) -> None:
    def shut_down_slowly(_: ThreadPoolExecutor, wait: bool) -> None:
        time.sleep(0.2 if wait else 0)

    async def story(clock: VirtualClock) -> tuple[VirtualClock, float]:
        asyncio.get_running_loop().call_later(3600, int)
        return clock, clock.monotonic()

    monkeypatch.setattr(ThreadPoolExecutor, "shutdown", shut_down_slowly)
    clock, end = run_virtually(story)
    assert clock.monotonic() == end
