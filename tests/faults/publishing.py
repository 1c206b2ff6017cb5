"""A schedule that is active from 12:00 to 14:00, and its controller, on a clock that a test advances."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from tests.support import builders
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.site.scenario import NAMESPACE, HandClock, gateway_to, install, until_open
from tests.support.site.site import SCHEDULES

MORNING = datetime(2026, 3, 2, 11, 30, tzinfo=UTC)
SECOND = 1.0
MINUTE = 60.0
HOUR = 60 * MINUTE
DAY = 24 * HOUR
NAME = "noon"


@dataclass
class Publishing:
    """The schedule, its server, and its controller's clock."""

    server: FakeApi
    clock: HandClock

    def schedule(self) -> Object:
        found = self.server.world.store.get(SCHEDULES, (NAMESPACE, NAME))
        assert found is not None
        return found

    def status(self) -> Object:
        return self.schedule().get("status") or {}

    def answer(self) -> bool | None:
        return self.status().get("active")

    def ready(self) -> tuple[str, str]:
        """Return the status and the reason of the condition `Ready`."""
        (found,) = self.status()["conditions"]
        return found["status"], found["reason"]

    def copy(self, name: str) -> None:
        """Create another schedule with the same hours."""
        body = builders.provider("TimeBasedSpotSchedule", name, **self.schedule()["spec"])
        self.server.create(body["apiVersion"], "timebasedspotschedules", body, NAMESPACE)

    def edit(self, *hours: str) -> None:
        """Change the hours as a user would, which increments the generation."""
        found = self.schedule()
        meta = {**found["metadata"], "generation": found["metadata"]["generation"] + 1}
        spec = {**found["spec"], "hoursOfDay": list(hours)}
        self.server.world.store.put(SCHEDULES, (NAMESPACE, NAME), {**found, "metadata": meta, "spec": spec})

    def told(self) -> list[str]:
        """Return the reasons of the Events, repeated as often as the Events count."""
        return [
            event["reason"]
            for _, event in self.server.world.store.items("events.events.k8s.io")
            for _ in range((event.get("series") or {}).get("count", 1))
        ]

    def written(self) -> list[Any]:
        """Return the successful updates of the status."""
        return [entry for entry in self.server.writes if entry.asked.subresource == "status" and entry.done]

    async def until(self, check: Callable[[], bool]) -> None:
        """Wait for a condition without advancing the clock."""
        while not check():  # noqa: ASYNC110 - there is no event to wait for
            await asyncio.sleep(0.001)

    async def says(self, answer: bool | None) -> None:
        """Wait until the schedule publishes this answer, without advancing the clock."""
        await self.until(lambda: self.answer() is answer)

    async def until_it_expects(self, transition: str) -> None:
        """Wait until the schedule publishes the time of its next transition, without advancing the clock."""
        await self.until(lambda: self.status().get("nextTransitionTime") == transition)

    async def goes_on_saying(self, answer: bool) -> None:
        """Let pending tasks run, and check that the answer does not change and that no status is written."""
        writes = len(self.server.writes)
        for _ in range(50):
            await asyncio.sleep(0)
        assert self.answer() is answer
        # An Event about the last change may still be written.
        assert [entry for entry in self.server.writes[writes:] if entry.asked.resource != "events"] == []


@asynccontextmanager
async def publishing(metrics: Metrics | None = None) -> AsyncIterator[Publishing]:
    """Run the controller, starting half an hour before the schedule becomes active."""
    clock = HandClock(MORNING)
    async with fake_api(now=clock.now) as server, gateway_to(server) as gateway:
        install(server)
        body = builders.provider("TimeBasedSpotSchedule", NAME, hoursOfDay=["12-13"], daysOfWeek=["mon-sun"])
        group = "spotschedules.5spot.finos.org/v1alpha1"
        server.create(group, "timebasedspotschedules", body, NAMESPACE)
        controller = ProviderController(
            gateway,
            clock,
            PROVIDER_KIND_BY_NAME["TimeBasedSpotSchedule"],
            clock_trusted_from=MORNING - timedelta(days=1),
            metrics=metrics,
            resync=None,
        )
        working = asyncio.ensure_future(controller.run(no_election))
        here = Publishing(server, clock)
        try:
            await here.says(answer=False)
            await until_open(server, "timebasedspotschedules")
            yield here
        finally:
            assert not working.done()
            working.cancel()
            await asyncio.gather(working, return_exceptions=True)
