"""How a process becomes the leader, works and ends, with a small server that stores a real Lease."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

import pytest

from fivespot.adapters.kube.client.errors import LeadershipLost
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.manager import (
    FINISH_SECONDS,
    Election,
    Process,
    identity,
    lead,
    readiness,
)
from fivespot.adapters.telemetry.health import Check
from fivespot.adapters.telemetry.metrics import Metrics
from tests.adapters.kube.leases import NAME, NAMESPACE, LeaseServer
from tests.adapters.kube.scripted import connected, scripted

QUICK = Timing(lease_duration=300, renew_deadline=240, retry_period=0.1)


class Work:
    """A controller that reports its progress, and ends when the test allows it."""

    def __init__(self) -> None:
        self.standing, self.working, self.stopped = asyncio.Event(), asyncio.Event(), asyncio.Event()
        self.finished = asyncio.Event()
        self.cancelled = False

    async def run(self, wait_to_lead: Callable[[], Awaitable[object]]) -> None:
        try:
            self.standing.set()
            await wait_to_lead()
            self.working.set()
            await self.stopped.wait()
            await self.finished.wait()
        except asyncio.CancelledError:
            self.cancelled = True
            raise

    def stop(self) -> None:
        self.stopped.set()

    def checks(self) -> list[Check]:
        return [Check("work")] if self.standing.is_set() else []


Scenario = Callable[[LeaseServer, Work, asyncio.Event, "asyncio.Task[None]"], Coroutine[Any, Any, None]]


def led(
    scenario: Scenario, *, held_by: str = "", enabled: bool = True, finish_timeout: float = FINISH_SECONDS
) -> None:
    """Run a scenario beside `lead`."""

    async def whole() -> None:
        leases, work, stop = LeaseServer(), Work(), asyncio.Event()
        if held_by:
            leases.held_by(held_by)
        election = Election(enabled=enabled, name=None, namespace=NAMESPACE, timing=QUICK)
        async with scripted(leases.handler) as server, connected(server) as gateway:
            process = Process(gateway, stop, Metrics())
            leading = lead(
                process, [work], election=election, default_name=NAME, finish_timeout=finish_timeout
            )
            leader = asyncio.create_task(leading)
            await scenario(leases, work, stop, leader)

    asyncio.run(asyncio.wait_for(whole(), 240))


@pytest.mark.quick(0)
def test_leader_releases_the_lease_after_its_work_has_ended() -> None:
    async def scenario(leases: LeaseServer, work: Work, stop: asyncio.Event, leader: Any) -> None:
        await work.working.wait()
        assert leases.holder
        stop.set()
        await work.stopped.wait()
        renewals = len(leases.writes)
        while len(leases.writes) < renewals + 3:  # noqa: ASYNC110 - it goes on renewing
            await asyncio.sleep(0.05)
        assert leases.holder, "not while anything is in hand"
        work.finished.set()
        await leader
        assert not work.cancelled
        assert leases.holder is None

    led(scenario)


@pytest.mark.quick(0)
def test_work_that_does_not_end_leaves_the_lease_to_expire(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def scenario(leases: LeaseServer, work: Work, stop: asyncio.Event, leader: Any) -> None:
        await work.working.wait()
        stop.set()
        await leader
        assert work.cancelled
        assert leases.holder

    led(scenario, finish_timeout=0.2)
    assert "the Lease was not released" in caplog.text


def test_stopped_standby_does_not_touch_the_lease() -> None:
    async def scenario(leases: LeaseServer, work: Work, stop: asyncio.Event, leader: Any) -> None:
        await work.standing.wait()
        stop.set()
        await leader
        assert not work.working.is_set()
        assert leases.holder == "somebody"
        assert leases.writes == []

    led(scenario, held_by="somebody")


def test_lost_lease_cancels_the_work() -> None:
    async def scenario(leases: LeaseServer, work: Work, stop: asyncio.Event, leader: Any) -> None:
        await work.working.wait()
        leases.held_by("somebody")
        with pytest.raises(LeadershipLost):
            await leader
        assert work.cancelled
        assert leases.holder == "somebody"

    led(scenario)


def test_lost_lease_during_shutdown_is_an_error() -> None:
    async def scenario(leases: LeaseServer, work: Work, stop: asyncio.Event, leader: Any) -> None:
        await work.working.wait()
        stop.set()
        await work.stopped.wait()
        leases.held_by("somebody")
        with pytest.raises(LeadershipLost):
            await leader
        assert work.cancelled

    led(scenario)


def test_work_begins_at_once_without_an_election() -> None:
    async def scenario(leases: LeaseServer, work: Work, stop: asyncio.Event, leader: Any) -> None:
        await work.working.wait()
        stop.set()
        await work.stopped.wait()
        work.finished.set()
        await leader
        assert not work.cancelled
        assert leases.lease is None

    led(scenario, enabled=False)


def test_process_is_ready_only_when_each_controller_watches() -> None:
    async def whole() -> None:
        async with scripted(LeaseServer().handler) as server, connected(server) as gateway:
            process = Process(gateway, asyncio.Event(), Metrics())

            async def has_started() -> bool:
                return not any(it.problem for it in await readiness(process) if it.name != "api")

            assert not await has_started()
            first, second = process.controllers = [Work(), Work()]
            first.standing.set()
            assert not await has_started()
            second.standing.set()
            assert await has_started()

    asyncio.run(whole())


@pytest.mark.parametrize(
    ("environment", "starts"),
    [
        ({"OPERATOR_INSTANCE_ID": "blue", "POD_NAME": "pod-1"}, "blue_"),
        ({"POD_NAME": "pod-1"}, "pod-1_"),
        ({}, "host_"),
    ],
)
def test_identity_is_readable_and_unique(
    environment: dict[str, str], starts: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("OPERATOR_INSTANCE_ID", "POD_NAME"):
        monkeypatch.delenv(name, raising=False)
    for name, value in environment.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setattr("socket.gethostname", lambda: "host")
    made = {identity() for _ in range(100)}
    assert len(made) == 100
    assert all(one.startswith(starts) for one in made)
