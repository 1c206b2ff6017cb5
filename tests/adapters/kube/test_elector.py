"""Elections over real sockets, with a faulty server and a clock that the test moves."""

import asyncio
import re
from collections.abc import AsyncIterator, Coroutine
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from typing import Any

import attrs
import pytest

from fivespot.adapters.kube.client.errors import LeadershipLost, Unavailable
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, LEASES
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.election.elector import Elector, LeaseNamespaceMissing
from tests.adapters.kube.leases import NAME, NAMESPACE, LeaseServer
from tests.adapters.kube.scripted import Reply, Request, Scripted, connected, scripted
from tests.support.clock import FakeClock
from tests.support.controlplane.waiting import eventually

MICRO_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z")


def run(scenario: Coroutine[Any, Any, None]) -> None:
    asyncio.run(asyncio.wait_for(scenario, 240))


@attrs.define
class Scene:
    """A server with a Lease, a clock, and a gateway."""

    leases: LeaseServer
    server: Scripted
    gateway: Gateway
    clock: FakeClock
    started: list[asyncio.Task[None]] = attrs.field(factory=list)

    def elector(self, identity: str = "a", timing: Timing | None = None) -> Elector:
        return Elector(
            self.gateway.unfenced,
            self.clock,
            identity=identity,
            namespace=NAMESPACE,
            name=NAME,
            timing=timing or Timing(),
        )

    def running(self, elector: Elector) -> asyncio.Task[None]:
        self.started.append(asyncio.create_task(elector.run()))
        return self.started[-1]

    async def pass_time(self, seconds: float) -> None:
        """Advance the clock in steps. Around each step, wait until the electors sleep or have ended."""
        await self._rest()
        for _ in range(round(seconds * 2)):
            self.clock.advance(0.5)
            await self._rest()

    async def _rest(self) -> None:
        await asyncio.sleep(0.01)
        await eventually(lambda: self.clock.sleepers or all(task.done() for task in self.started))


@asynccontextmanager
async def scene() -> AsyncIterator[Scene]:
    leases = LeaseServer()
    async with scripted(leases.handler) as server, connected(server) as gateway:
        made = Scene(leases, server, gateway, FakeClock(datetime(2026, 3, 2, tzinfo=UTC), monotonic=1000.0))
        try:
            yield made
        finally:
            for task in made.started:
                task.cancel()
            await asyncio.gather(*made.started, return_exceptions=True)


@pytest.mark.quick(0)
def test_elector_takes_and_renews_the_lease() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector()
            it.running(elector)
            await elector.wait_to_lead()
            assert elector.leads()
            assert elector.seconds_left() == 10.0
            spec = it.leases.writes[0]["spec"]
            assert (spec["holderIdentity"], spec["leaseDurationSeconds"], spec["leaseTransitions"]) == (
                "a",
                15,
                0,
            )
            assert MICRO_TIME.fullmatch(spec["acquireTime"])
            assert MICRO_TIME.fullmatch(spec["renewTime"])
            await it.pass_time(20)
            assert elector.leads()
            renewals = [request for request in it.server.requests if request.method == "PUT"]
            assert len(renewals) == 10
            assert it.leases.writes[-1]["spec"]["acquireTime"] == spec["acquireTime"]
            assert it.leases.writes[-1]["spec"]["renewTime"] > spec["renewTime"]

    run(scenario())


def test_elector_waits_until_leadership_is_wanted() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector()
            it.running(elector)
            await asyncio.sleep(0.05)
            assert it.server.requests == []
            assert not elector.leads()
            with pytest.raises(LeadershipLost, match="never acquired"):
                elector.seconds_left()

    run(scenario())


def test_standby_takes_a_released_lease_at_once() -> None:
    async def scenario() -> None:
        async with scene() as it:
            first, second = it.elector("a"), it.elector("b")
            running = it.running(first)
            await first.wait_to_lead()
            it.running(second)
            waiting = asyncio.create_task(second.wait_to_lead())
            await eventually(lambda: any(request.query.get("watch") for request in it.server.requests[-1:]))
            running.cancel()
            await asyncio.gather(running, return_exceptions=True)
            await first.release()
            assert not first.leads()
            await waiting
            assert it.leases.holder == "b"
            assert it.leases.writes[-1]["spec"]["leaseTransitions"] == 1
            assert it.clock.monotonic() == 1000.0, "no time has passed"

    run(scenario())


@pytest.mark.quick(0)
def test_standby_takes_over_only_after_the_lease_duration() -> None:
    async def scenario() -> None:
        async with scene() as it:
            it.leases.held_by("dead")
            elector = it.elector()
            it.running(elector)
            waiting = asyncio.create_task(elector.wait_to_lead())
            await it.pass_time(14.5)
            assert not elector.leads()
            assert it.leases.writes == []
            await it.pass_time(0.5)
            await waiting
            assert it.leases.holder == "a"

    run(scenario())


def test_another_holder_ends_leadership_and_is_named() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector()
            running = it.running(elector)
            await elector.wait_to_lead()
            await eventually(lambda: any(request.query.get("watch") for request in it.server.requests))
            it.leases.held_by("intruder")
            with pytest.raises(
                LeadershipLost, match=f"Lease {NAMESPACE}/{NAME}.*: intruder is the leader now"
            ):
                await running
            with pytest.raises(LeadershipLost):
                elector.seconds_left()

    run(scenario())


@pytest.mark.quick(0)
def test_failing_renewals_end_leadership_at_the_deadline() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector()
            running = it.running(elector)
            await elector.wait_to_lead()

            async def broken(request: Request, reply: Reply) -> bool:
                if request.method != "PUT":
                    return False
                await reply.status(500, "InternalError")
                return True

            it.leases.before = broken
            begun = it.clock.monotonic()
            while not running.done() and it.clock.monotonic() < begun + 30:
                await it.pass_time(0.5)
            assert it.clock.monotonic() <= begun + 10.5
            with pytest.raises(LeadershipLost, match=r"could not be renewed within 10 s: .*InternalError"):
                await running

    run(scenario())


def test_renewal_without_a_response_is_read_again() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector()
            it.running(elector)
            await elector.wait_to_lead()
            cuts = 0

            async def cut(request: Request, reply: Reply) -> bool:
                nonlocal cuts
                if request.method != "PUT" or cuts:
                    return False
                cuts += 1
                it.leases.held_by("a")
                reply.cut()
                return True

            it.leases.before = cut
            await it.pass_time(2)
            await eventually(lambda: cuts)
            assert elector.seconds_left() == 8.0
            await it.pass_time(2)
            await eventually(lambda: elector.seconds_left() == 10.0)

    run(scenario())


@pytest.mark.quick(0)
def test_silent_server_is_asked_again_before_the_deadline() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector(timing=Timing(lease_duration=6, renew_deadline=4, retry_period=0.2))
            it.running(elector)
            await elector.wait_to_lead()
            silent = asyncio.Event()

            async def dead(request: Request, reply: Reply) -> bool:
                if request.method != "PUT" or silent.is_set():
                    return False
                silent.set()
                await asyncio.Event().wait()
                return True

            it.leases.before = dead
            await it.pass_time(0.5)
            await silent.wait()
            # One request may take half of the deadline, in real time.
            await eventually(lambda: it.clock.sleepers)
            it.clock.advance(0.2)
            await eventually(lambda: len(it.leases.writes) > 1)
            assert elector.leads()

    run(scenario())


def test_missing_namespace_ends_the_elector_with_the_remedy() -> None:
    async def scenario() -> None:
        async with scene() as it:

            async def missing(request: Request, reply: Reply) -> bool:
                await reply.status(404, "NotFound")
                return True

            it.leases.before = missing
            elector = it.elector()
            running = it.running(elector)
            waiting = asyncio.create_task(elector.wait_to_lead())
            with pytest.raises(LeaseNamespaceMissing, match="create the namespace, or name another"):
                await running
            waiting.cancel()

    run(scenario())


@pytest.mark.quick(0)
def test_missing_permission_is_logged_once_and_can_be_granted(caplog: pytest.LogCaptureFixture) -> None:
    async def scenario() -> None:
        async with scene() as it:

            async def forbidden(request: Request, reply: Reply) -> bool:
                if request.method == "GET" and request.path.endswith(NAME):
                    await reply.status(403, "Forbidden")
                    return True
                return False

            it.leases.before = forbidden
            elector = it.elector()
            it.running(elector)
            waiting = asyncio.create_task(elector.wait_to_lead())
            await it.pass_time(8)
            assert not elector.leads()
            warned = [
                r for r in caplog.records if r.levelname == "WARNING" and "get leases" in r.getMessage()
            ]
            assert len(warned) == 1
            it.leases.before = None
            await it.pass_time(2.5)
            await waiting

    run(scenario())


def test_lease_is_released_after_an_unanswered_renewal() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector()
            running = it.running(elector)
            await elector.wait_to_lead()
            running.cancel()
            await asyncio.gather(running, return_exceptions=True)
            it.leases.held_by("a")
            await elector.release()
            assert it.leases.lease is not None
            assert "holderIdentity" not in it.leases.lease["spec"]

    run(scenario())


def test_lease_of_others_is_not_released() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector()
            running = it.running(elector)
            await elector.wait_to_lead()
            running.cancel()
            await asyncio.gather(running, return_exceptions=True)
            it.leases.held_by("b")
            await elector.release()
            assert it.leases.holder == "b"

    run(scenario())


def test_fence_refuses_writes_but_not_reads_or_the_lease() -> None:
    async def scenario() -> None:
        async with scene() as it:
            elector = it.elector()
            it.gateway.fence = elector.seconds_left
            with pytest.raises(LeadershipLost):
                await it.gateway.create(CONFIG_MAPS, "ns", {"metadata": {"name": "x"}})
            with pytest.raises(LeadershipLost):
                await it.gateway.delete(CONFIG_MAPS, "ns", "x")
            assert it.server.requests == [], "nothing was sent"
            await it.gateway.list(LEASES, NAMESPACE)
            it.running(elector)
            await elector.wait_to_lead()

    run(scenario())


def test_waiting_write_checks_the_fence_when_it_is_sent() -> None:
    """It was allowed to write when it began to wait, but not when it is sent."""

    async def scenario() -> None:
        held, go_on = asyncio.Event(), asyncio.Event()

        async def handler(_: Request, reply: Reply) -> None:
            held.set()
            await go_on.wait()
            await reply.json({"metadata": {"name": "x"}})

        leading = True

        def fence() -> float:
            if not leading:
                raise LeadershipLost
            return 10.0

        async with scripted(handler) as server, connected(server, in_flight=1) as gateway:
            gateway.fence = fence
            first = asyncio.create_task(gateway.create(CONFIG_MAPS, "ns", {"metadata": {"name": "x"}}))
            await held.wait()
            second = asyncio.create_task(gateway.create(CONFIG_MAPS, "ns", {"metadata": {"name": "y"}}))
            await asyncio.sleep(0)
            leading = False
            go_on.set()
            await first
            with pytest.raises(LeadershipLost):
                await second
            assert len(server.requests) == 1

    run(scenario())


@pytest.mark.quick(0)
def test_write_is_cancelled_when_leadership_ends() -> None:
    async def scenario() -> None:
        async def handler(_: Request, reply: Reply) -> None:
            await asyncio.Event().wait()

        async with scripted(handler) as server, connected(server) as gateway:
            renewals = [0.5, 0.5]

            def fence() -> float:
                if not renewals:
                    raise LeadershipLost("the Lease has ended")
                return renewals.pop()

            gateway.fence = fence
            with pytest.raises(Unavailable) as given_up:
                await gateway.delete(CONFIG_MAPS, "ns", "x")
            assert given_up.value.outcome_unknown
            assert not renewals

    run(scenario())


def test_update_without_a_resource_version_is_refused() -> None:
    async def scenario() -> None:
        async with scene() as it:
            with pytest.raises(ValueError, match="needs the resourceVersion"):
                await it.gateway.update(CONFIG_MAPS, "ns", {"metadata": {"name": "x"}})
            assert it.server.requests == []

    run(scenario())
