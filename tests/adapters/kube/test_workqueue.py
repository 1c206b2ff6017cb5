"""Workers that wait for keys, with a clock that the test moves."""

import asyncio
from collections.abc import Coroutine
from datetime import UTC, datetime
from typing import Any

from fivespot.adapters.kube.runtime.workqueue import WorkQueue
from fivespot.core.reconcile.urgency import Urgency
from tests.support.clock import FakeClock


def run(scenario: Coroutine[Any, Any, None]) -> None:
    asyncio.run(asyncio.wait_for(scenario, 240))


def clock() -> FakeClock:
    return FakeClock(datetime(2026, 3, 2, tzinfo=UTC))


async def settle() -> None:
    for _ in range(10):
        await asyncio.sleep(0)


def test_waiting_worker_gets_an_added_key() -> None:
    async def scenario() -> None:
        queue: WorkQueue[str] = WorkQueue(clock())
        worker = asyncio.create_task(queue.get())
        await settle()
        queue.add("a")
        assert await worker == "a"

    run(scenario())


def test_closed_queue_ends_all_workers() -> None:
    async def scenario() -> None:
        queue: WorkQueue[str] = WorkQueue(clock())
        workers = [asyncio.create_task(queue.get()) for _ in range(3)]
        await settle()
        queue.close()
        queue.add("a")
        assert await asyncio.gather(*workers) == [None] * 3
        assert await queue.get() is None

    run(scenario())


def test_appointment_wakes_a_worker_at_its_time() -> None:
    async def scenario() -> None:
        time = clock()
        queue: WorkQueue[str] = WorkQueue(time)
        queue.add_at("a", 100.0)
        worker = asyncio.create_task(queue.get())
        await settle()
        time.advance(99.9)
        await settle()
        assert not worker.done()
        time.advance(0.1)
        assert await worker == "a"
        assert time.sleepers == 0

    run(scenario())


def test_earlier_appointment_shortens_the_wait() -> None:
    async def scenario() -> None:
        time = clock()
        queue: WorkQueue[str] = WorkQueue(time)
        queue.add_at("late", 100.0)
        worker = asyncio.create_task(queue.get())
        await settle()
        queue.add_at("soon", 5.0)
        await settle()
        time.advance(5.0)
        assert await worker == "soon"

    run(scenario())


def test_workers_never_share_a_key_and_lose_none() -> None:
    async def scenario() -> None:
        queue: WorkQueue[int] = WorkQueue(clock())
        busy: set[int] = set()
        runs: list[int] = []

        async def work() -> None:
            while True:
                key = await queue.get()
                assert key not in busy
                busy.add(key)
                await asyncio.sleep(0)
                runs.append(key)
                busy.discard(key)
                queue.done(key)

        workers = [asyncio.create_task(work()) for _ in range(8)]
        for round_ in range(50):
            for key in range(20):
                queue.add(key)
            if round_ % 7 == 0:
                await asyncio.sleep(0)
        while len(queue) or queue.processing:  # noqa: ASYNC110 - the queue has no event for it
            await asyncio.sleep(0)
        assert set(runs) == set(range(20))
        for worker in workers:
            assert not worker.done()
            worker.cancel()
        await asyncio.gather(*workers, return_exceptions=True)

    run(scenario())


def test_cancelled_worker_loses_no_key() -> None:
    async def scenario() -> None:
        time = clock()
        queue: WorkQueue[str] = WorkQueue(time)
        queue.add_at("a", 1.0)
        first, second = asyncio.create_task(queue.get()), asyncio.create_task(queue.get())
        await settle()
        first.cancel()
        await settle()
        time.advance(1.0)
        assert await second == "a"
        assert time.sleepers == 0

    run(scenario())


def test_failed_key_returns_with_growing_delays() -> None:
    async def scenario() -> None:
        time = clock()
        queue: WorkQueue[str] = WorkQueue(time)
        queue.add("a")
        for failures in range(1, 6):
            assert await queue.get() == "a"
            delay = queue.retry("a")
            queue.done("a")
            assert 0.25 * 2 ** (failures - 1) <= delay <= 0.5 * 2 ** (failures - 1)
            worker = asyncio.create_task(queue.get())
            await settle()
            assert not worker.done()
            time.advance(delay)
            assert await worker == "a"
            queue.done("a")
            queue.add("a")

    run(scenario())


def test_reserved_worker_leaves_other_keys_alone() -> None:
    async def scenario() -> None:
        queue: WorkQueue[str] = WorkQueue(clock())
        reserved = asyncio.create_task(queue.get(Urgency.NOW))
        queue.add("a")
        await settle()
        assert not reserved.done()
        queue.add("b", Urgency.NOW)
        assert await reserved == "b"

    run(scenario())


def test_low_priority_work_waits_for_an_idle_queue() -> None:
    async def scenario() -> None:
        time = clock()
        queue: WorkQueue[str] = WorkQueue(time)
        await queue.wait_until_quiet()
        queue.add("b", Urgency.ROUTINE)
        # The queue checks at each call which keys are due.
        queue.add_at("a", 1.0)
        time.advance(1)
        waiting = asyncio.create_task(queue.wait_until_quiet())
        assert await queue.get() == "a"
        await settle()
        assert not waiting.done()
        assert await queue.get() == "b"
        await waiting
        queue.add("c")
        waiting = asyncio.create_task(queue.wait_until_quiet())
        await settle()
        assert not waiting.done()
        queue.close()
        await waiting

    run(scenario())
