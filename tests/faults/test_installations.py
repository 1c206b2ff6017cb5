"""5-Spot is installed in two namespaces. One installation leads, the other logs this and waits."""

import asyncio
from collections import Counter
from typing import Any

import pytest

from fivespot.adapters.kube.client.errors import LeadershipLost
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.election.installations import OtherInstallations
from fivespot.adapters.kube.runtime.election.lease import micro_time
from fivespot.cli.sandbox.apiserver.store import Key, Revision
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.faultyapi.faults import Answer
from tests.support.site.lab import lab
from tests.support.site.providers import running_providers
from tests.support.site.scenario import gateway_to
from tests.support.site.site import MACHINES, SCHEDULES
from tests.support.site.virtual_time import VirtualClock, run_virtually

NAME, OURS, THEIRS = "5spot-leader", "blue", "green"
LEASES = "leases.coordination.k8s.io"
MANY = 20


def renew(server: FakeApi, clock: VirtualClock, namespace: str, holder: str) -> None:
    """Create or renew a Lease as its holder does."""
    spec: dict[str, Any] = {"holderIdentity": holder, "renewTime": micro_time(clock.now())}
    found = server.world.store.get(LEASES, (namespace, NAME))
    if found is None:
        server.create(
            "coordination.k8s.io/v1", "leases", {"metadata": {"name": NAME}, "spec": spec}, namespace
        )
    else:
        server.world.store.put(LEASES, (namespace, NAME), {**found, "spec": spec})


def test_second_installation_waits_until_the_first_is_gone(caplog: pytest.LogCaptureFixture) -> None:
    async def story(clock: VirtualClock) -> None:
        async with fake_api(now=clock.now) as server, gateway_to(server) as gateway:
            for namespace in (OURS, THEIRS):
                server.create("v1", "namespaces", {"metadata": {"name": namespace}})
            renew(server, clock, OURS, "our other replica")
            renew(server, clock, THEIRS, "green-1")
            others = OtherInstallations(gateway, clock, namespace=OURS, name=NAME, timing=Timing())
            waiting = asyncio.ensure_future(others.stand_by())
            for _ in range(60):
                await asyncio.sleep(2)
                renew(server, clock, THEIRS, "green-1")
            assert not waiting.done()
            with pytest.raises(LeadershipLost, match="green-1 is the leader, by Lease green/5spot-leader"):
                await others.refuse_second()
            await asyncio.wait_for(waiting, 50)
            await others.refuse_second()

    run_virtually(story)
    assert caplog.text.count("5-Spot is installed twice") == 1


def test_missing_permission_does_not_delay_an_installation(caplog: pytest.LogCaptureFixture) -> None:
    async def story(clock: VirtualClock) -> None:
        async with fake_api(now=clock.now) as server, gateway_to(server) as gateway:
            server.faults.add(Answer(403, "Forbidden"), times=None, verb="list", resource="leases")
            others = OtherInstallations(gateway, clock, namespace=OURS, name=NAME, timing=Timing())
            await others.stand_by()

    run_virtually(story)
    assert "could not check whether 5-Spot is installed twice" in caplog.text


@pytest.mark.usefixtures("way")
def test_status_that_others_rewrite_is_written_rarely(caplog: pytest.LogCaptureFixture) -> None:
    """Another installation has a Lease of another name, or none, and publishes other texts and times."""
    theirs = {MACHINES: {"message": "theirs"}, SCHEDULES: {"nextTransitionTime": "2030-01-01T00:00:00Z"}}

    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            store, ours = here.management.world.store, Counter[str]()

            def rewrite(resource: str, key: Key) -> None:
                if (found := store.get(resource, key)) is not None:
                    store.put(resource, key, {**found, "status": {**found["status"], **theirs[resource]}})

            def notice(change: Revision) -> None:
                status, own = (change.new or {}).get("status"), theirs.get(change.resource)
                if status and own and not own.items() <= status.items() and ours[change.resource] < MANY:
                    ours[change.resource] += 1
                    asyncio.get_running_loop().call_soon(rewrite, change.resource, change.key)

            await here.start_controller()
            here.add_machine()
            await here.until_phase("Active")
            async with running_providers(here, "time-based"):
                stop = store.listen(notice)
                here.edit(annotations={"any": "change"}, priority=1)
                await here.rest(60)
                assert ours.keys() == theirs.keys()
                assert max(ours.values()) < MANY
                stop()
            await here.end()

    run_virtually(story)
    assert caplog.text.count("is 5-Spot installed twice?") == len(theirs)
