"""Stop a process whose queue of Events is too long to be flushed in time."""

import asyncio
from datetime import timedelta

import pytest

from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.manager import Election, Process, lead
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.names import SYSTEM_NAMESPACE
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from tests.faults.publishing import MINUTE, MORNING, SCHEDULES, Publishing
from tests.support import builders
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.faultyapi.faults import Hold
from tests.support.site.scenario import NAMESPACE, HandClock, gateway_to, install, run

MANY = 50
LEASE = "5spot-provider-time-based"


def _answers(server: FakeApi) -> list[bool | None]:
    return [(body.get("status") or {}).get("active") for _, body in server.world.store.items(SCHEDULES)]


@pytest.mark.quick(0)
def test_waiting_events_do_not_delay_the_next_leader() -> None:
    """All schedules pass a boundary at once, and the API server answers slowly when Events are written."""

    async def scenario() -> None:
        clock = HandClock(MORNING)
        async with fake_api(now=clock.now) as server, gateway_to(server) as gateway:
            install(server)
            here = Publishing(server, clock)
            server.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
            for number in range(MANY):
                body = builders.provider(
                    "TimeBasedSpotSchedule", f"noon-{number}", hoursOfDay=["12-13"], daysOfWeek=["mon-sun"]
                )
                server.create(body["apiVersion"], "timebasedspotschedules", body, NAMESPACE)
            controller = ProviderController(
                gateway,
                clock,
                PROVIDER_KIND_BY_NAME["TimeBasedSpotSchedule"],
                clock_trusted_from=MORNING - timedelta(days=1),
            )
            stop, held = asyncio.Event(), asyncio.Event()
            election = Election(enabled=True, name=LEASE, namespace=SYSTEM_NAMESPACE, timing=Timing())
            leading = asyncio.ensure_future(
                lead(Process(gateway, stop, Metrics()), [controller], election=election, default_name=LEASE)
            )
            await here.until(lambda: _answers(server) == [False] * MANY)
            server.faults.add(Hold(held), resource="events", times=None)
            clock.advance(30 * MINUTE)
            await here.until(lambda: _answers(server) == [True] * MANY)
            stop.set()
            await leading
            (lease,) = (body for _, body in server.world.store.items("leases.coordination.k8s.io"))
            assert not lease["spec"].get("holderIdentity"), "it is free"

    run(scenario())
