"""Events on a server: series, a full queue, refusals and lost answers."""

import asyncio
import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass

import pytest

from fivespot.adapters.kube.client.errors import LeadershipLost
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.runtime.recorder import SERIES_GAP_SECONDS, EventRecorder
from fivespot.core.api.common import Metadata
from fivespot.core.decision.actions import Event, EventType
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.faultyapi.faults import Answer, Cut, Hold, RequestEffect
from tests.support.site.scenario import DESK, NAMESPACE, HandClock, gateway_to, install, run

EVENTS = "events.events.k8s.io"
CONTROLLER = "5spot.finos.org/controller"


@dataclass
class Told:
    """A running recorder and its server."""

    server: FakeApi
    gateway: Gateway
    clock: HandClock
    recorder: EventRecorder
    dropped: list[None]

    def say(self, message: str = "it is full", *, name: str = DESK, reason: str = "Full") -> None:
        about = Metadata(name=name, namespace=NAMESPACE, uid=f"uid-of-{name}")
        event = Event(severity=EventType.WARNING, reason=reason, message=message)
        self.recorder.record(about, "5spot.finos.org/v1beta1", "ScheduledMachine", event)

    async def published(self) -> list[Object]:
        """Wait until the queue is empty, and return the Events on the server in any order."""
        await self.recorder.finish()
        return [item for _, item in self.server.world.store.items(EVENTS)]


@asynccontextmanager
async def telling(*, running: bool = True) -> AsyncIterator[Told]:
    clock, dropped = HandClock(), list[None]()
    async with fake_api(now=clock.now) as server, gateway_to(server) as gateway:
        install(server)
        recorder = EventRecorder(gateway, clock, CONTROLLER, on_dropped=lambda: dropped.append(None))
        task = asyncio.ensure_future(recorder.run()) if running else None
        try:
            yield Told(server, gateway, clock, recorder, dropped)
        finally:
            if task is not None:
                assert not task.done()
                task.cancel()
                await asyncio.gather(task, return_exceptions=True)


def counts(events: list[Object]) -> list[int]:
    return sorted((event.get("series") or {}).get("count", 1) for event in events)


def test_equal_events_become_one_with_a_count() -> None:
    async def scenario() -> None:
        async with telling() as here:
            for _ in range(5):
                here.say()
                here.clock.advance(10)
            (event,) = await here.published()
            assert event["series"] == {"count": 5, "lastObservedTime": "2026-03-02T12:00:40.000000Z"}
            assert event["eventTime"] == "2026-03-02T12:00:00.000000Z"
            assert event["regarding"]["uid"] == f"uid-of-{DESK}"
            assert event["reportingController"] == CONTROLLER

    run(scenario())


def test_events_with_other_words_are_separate() -> None:
    async def scenario() -> None:
        async with telling() as here:
            here.say()
            here.say("it is empty")
            here.say(reason="Empty")
            here.say(name="desk-2")
            here.say()
            assert counts(await here.published()) == [1, 1, 1, 2]

    run(scenario())


def test_series_ends_six_minutes_after_its_last_event() -> None:
    async def scenario() -> None:
        async with telling() as here:
            for pause in (
                0.0,
                SERIES_GAP_SECONDS - 1,
                SERIES_GAP_SECONDS - 1,
                SERIES_GAP_SECONDS,
                SERIES_GAP_SECONDS - 1,
            ):
                here.clock.advance(pause)
                here.say()
            assert counts(await here.published()) == [2, 3]

    run(scenario())


def test_series_does_not_follow_the_wall_clock() -> None:
    async def scenario() -> None:
        async with telling() as here:
            here.say()
            for step in (3600.0, -7200.0):
                here.clock.step(step)
                here.say()
            (event,) = await here.published()
            assert event["series"] == {"count": 3, "lastObservedTime": "2026-03-02T11:00:00.000000Z"}

    run(scenario())


@pytest.mark.quick(0)
def test_waiting_events_are_dropped_and_counted_at_the_end() -> None:
    async def scenario() -> None:
        async with telling() as here:
            held = asyncio.Event()
            here.server.faults.add(Hold(held), resource="events", times=None)
            for number in range(3):
                here.say(name=f"desk-{number}")
            here.recorder.stop()
            await here.recorder.finish()
            # The first request was in flight, so it may have been carried out.
            # Only the other two count as dropped.
            assert len(here.dropped) == 2
            held.set()

    run(scenario())


def test_deleted_event_is_created_again_with_its_count() -> None:
    async def scenario() -> None:
        async with telling() as here:
            here.say()
            here.say()
            (event,) = await here.published()
            store = here.server.world.store
            store.remove(EVENTS, (NAMESPACE, event["metadata"]["name"]))
            here.say()
            (again,) = await here.published()
            assert counts([again]) == [3]
            assert again["note"] == event["note"]
            here.say()
            assert counts(await here.published()) == [4]

    run(scenario())


@pytest.mark.quick(0)
def test_full_queue_drops_and_counts_events() -> None:
    async def scenario() -> None:
        async with telling() as here:
            held = here.server.faults.add(Hold(asyncio.Event()), resource=EVENTS)
            here.say(name="first")
            await held.hit()
            for number in range(20_200):
                here.say(name=f"desk-{number}")
            assert len(here.dropped) == 200

    run(scenario())


def test_missing_permission_for_events_is_logged_once(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def scenario() -> None:
        async with telling() as here:
            here.server.authorizer = lambda _, asked: asked.resource != "events"
            for _ in range(2):
                here.say()
                assert await here.published() == []
            warnings = [record.message for record in caplog.records if record.levelno == logging.WARNING]
            assert len(warnings) == 2
            assert all('grant verb "create" on resource "events"' in text for text in warnings)
            assert len(here.server.writes) == 2, "a refusal is not repeated"
            here.server.authorizer = None
            here.say()
            assert counts(await here.published()) == [1]

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "effect",
    [
        Answer(500, "InternalError"),
        Answer(503, "ServiceUnavailable"),
        Answer(504, "Timeout"),
        Answer(429, "TooManyRequests", headers={"Retry-After": "1"}),
        Answer(409, "Conflict"),
        Answer(422, "Invalid"),
        Answer(200, body=b"<html>"),
        Cut(),
    ],
    ids=str,
)
@pytest.mark.parametrize("verb", ["create", "patch"])
def test_failed_event_does_not_affect_the_next_one(effect: RequestEffect, verb: str) -> None:
    async def scenario() -> None:
        async with telling() as here:
            here.server.faults.add(effect, verb=verb, resource=EVENTS)
            for _ in range(4):
                here.say()
                events = await here.published()
            assert 1 <= len(events) <= 2
            assert sum(counts(events)) == 3
            assert len(here.server.writes) == 4

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "effect", [Answer(504, "Timeout", after=True), Cut(after=True)], ids=["504", "a cut"]
)
@pytest.mark.parametrize("verb", ["create", "patch"])
def test_event_with_a_lost_response_is_counted_once(effect: RequestEffect, verb: str) -> None:
    async def scenario() -> None:
        async with telling() as here:
            here.server.faults.add(effect, verb=verb, resource=EVENTS)
            for _ in range(4):
                here.say()
                events = await here.published()
            assert sum(counts(events)) == 4

    run(scenario())


@pytest.mark.quick(0)
@pytest.mark.parametrize("text", ["ä" * 1000, "€" * 1000, "\U0001f984" * 1000, "a" + "é" * 1000, "x" * 5000])
def test_long_note_is_cut_between_characters(text: str) -> None:
    async def scenario() -> None:
        async with telling() as here:
            here.say(text)
            (event,) = await here.published()
            note = event["note"]
            assert text.startswith(note)
            assert 1024 - 4 < len(note.encode()) <= 1024

    run(scenario())


def test_object_with_the_longest_name_can_have_events() -> None:
    async def scenario() -> None:
        async with telling() as here:
            here.say(name="x" * 253)
            (event,) = await here.published()
            assert len(event["metadata"]["name"]) <= 253

    run(scenario())


def test_lost_leadership_stops_events() -> None:
    async def scenario() -> None:
        async with telling(running=False) as here:

            def lost() -> float:
                raise LeadershipLost

            here.gateway.fence = lost
            here.say()
            with pytest.raises(LeadershipLost):
                await here.recorder.run()
            assert here.server.writes == []

    run(scenario())
