"""Requests that hang: they are hedged, and they leave slots and workers to other namespaces."""

import asyncio

import pytest

from fivespot.adapters.kube.client import http, operations
from fivespot.adapters.kube.client.errors import ApiRequest, Unavailable
from fivespot.adapters.kube.client.hedging import hedged
from fivespot.adapters.kube.client.in_flight import InFlight
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.adapters.kube.runtime.queue_state import Queue
from fivespot.adapters.kube.runtime.workqueue import namespace_of
from tests.adapters.kube.scripted import Reply, Request, connected, scripted
from tests.support.site.virtual_time import VirtualClock, run_virtually


@pytest.mark.parametrize(
    ("delays", "answered_at"), [([1], 1), ([99, 99, 1], 6), ([7, 7, 7], 7)], ids=["quick", "lost", "slow"]
)
def test_hedged_request_takes_the_first_answer(delays: list[float], answered_at: float) -> None:
    async def story(clock: VirtualClock) -> float:
        left = iter(delays)
        await hedged(lambda: asyncio.sleep(next(left)))
        return clock.monotonic()

    assert run_virtually(story) == pytest.approx(answered_at, abs=0.01)


@pytest.mark.parametrize("fault", ["no headers", "no events", "cut", "504", "write"])
def test_only_a_silent_watch_names_a_proxy(fault: str, monkeypatch: pytest.MonkeyPatch) -> None:
    if fault in ("no headers", "write"):
        monkeypatch.setattr(http, "SILENCE_TIMEOUT", 0.05)
    if fault == "no events":
        monkeypatch.setattr(operations, "_GRACE_SECONDS", 0)

    async def fail(_: Request, reply: Reply) -> None:
        if fault == "no events":
            await reply.begin()
        elif fault == "cut":
            reply.cut()
        elif fault == "504":
            await reply.text("Gateway Time-out", 504)
        await asyncio.Event().wait()

    async def scenario() -> None:
        async with scripted(fail) as server, connected(server) as gateway:
            if fault == "write":
                await gateway.merge_patch(CONFIG_MAPS, "ns", "a", {})
            else:
                await anext(gateway.watch(CONFIG_MAPS, resource_version="1", timeout_seconds=0.1))

    with pytest.raises(Unavailable) as raised:
        asyncio.run(scenario())
    assert ("a proxy that buffers" in str(raised.value)) == (fault in ("no headers", "no events"))


def test_other_namespaces_get_a_slot_up_to_twice_the_limit() -> None:
    async def story(_: VirtualClock) -> None:
        slots, admitted = InFlight(2), []

        async def hang(namespace: str) -> None:
            async with slots.slot(ApiRequest("create", "machines", namespace)):
                admitted.append(namespace)
                await asyncio.Event().wait()

        # The second round shows that cancelled requests keep no slot.
        for _round in range(2):
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(asyncio.gather(*map(hang, "aaabbcd"), return_exceptions=True), 1)
        assert "".join(admitted) == "aabc" * 2

    run_virtually(story)


def test_spare_workers_serve_only_idle_namespaces() -> None:
    queue: Queue[str] = Queue(tenant=namespace_of)
    for key in ("a/1", "a/2", "a/3"):
        queue.add(key)
    assert [queue.take(0, min_busy_workers=1), queue.take(0)] == [None, "a/1"]
    for key in ("b/1", "b/2"):
        queue.add(key)
    assert [queue.take(0, min_busy_workers=1), queue.take(0, min_busy_workers=1)] == ["b/1", None]
    assert [queue.take(0) for _ in range(3)] == ["a/2", "b/2", "a/3"]
