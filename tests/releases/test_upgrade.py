"""Today's controller and providers take over what each release has stored."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest

from fivespot.adapters.apiserver.schemas import unknown
from fivespot.adapters.kube.client.fleet import read_machines
from fivespot.adapters.kube.control.provider.controller import provider_controllers
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.cli.commands.override import replace_override
from fivespot.core import Fleet
from fivespot.core.names import RECLAIM_RELEASE, SKIP_REMEDIATION
from fivespot.core.provider.kinds import PROVIDER_KINDS
from fivespot.core.selection import Selection
from tests.releases.stored import AGE, FIRST, RELEASES, objects_of, restore
from tests.support.site.lab import Lab, lab
from tests.support.site.scenario import NAMESPACE, NOON, gateway_to
from tests.support.site.site import CAPI
from tests.support.site.standins import MADE
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.parametrize("release", RELEASES)

PHASES = {
    "active": "Active",
    "pending": "Pending",
    "draining": "ShuttingDown",
    "held": "Disabled",
    "overridden": "Active",
    "queried": "Active",
}


@asynccontextmanager
async def upgraded(release: str, clock: VirtualClock) -> AsyncIterator[Lab]:
    """Run the controller and the providers, without a Prometheus server, for two minutes on a release's objects."""
    await asyncio.sleep(AGE)
    async with lab(clock) as here, gateway_to(here.management) as gateway:
        here.others.joins = False
        restore(release, here.management, here.child)
        # The invariants are about the controller's changes, not about the order of the file.
        here.broken.clear()
        here.changes.clear()
        providers = provider_controllers(PROVIDER_KINDS, gateway, clock, clock_trusted_from=NOON)
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(provider.run(no_election)) for provider in providers]
            await here.live()
            await here.rest(120)
            yield here
            await here.end()
            for task in tasks:
                task.cancel()
        here.look_back()


def _phases(here: Lab) -> dict[str, str]:
    return {name: here.phase(name) for name in PHASES}


def _refer_to(here: Lab, name: str, schedule: str) -> None:
    here.edit(name, schedule={**here.machine("active")["spec"]["schedule"], "name": schedule})


def test_stored_objects_lose_no_field(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            for item in ours:
                group, version = item["apiVersion"].split("/")
                kind = here.management.world.kinds.find(group, version, f"{item['kind'].lower()}s")
                assert kind is not None
                assert unknown(kind, version, item) == []

    ours = [item for item in objects_of(release) if "5spot" in item["apiVersion"]]
    fleet = Fleet.from_documents(ours)
    assert (len(fleet.machines), fleet.problems) == (len(PHASES), ())
    run_virtually(story)


def test_upgrade_touches_no_machine(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            assert [change for change in here.changes if change.resource in (*MADE, "nodes", "pods")] == []
            for name, phase in PHASES.items():
                assert {here.phase(name), *here.phases(name)} == {phase}
            schedule = here.get("prometheusspotschedules.spotschedules.5spot.finos.org", "idle") or {}
            (ready,) = schedule["status"]["conditions"]
            url = " https://prometheus.example.com" if release == FIRST else ""
            assert ready["status"] == "False"
            assert ready["message"].endswith(f"--prometheus-url{url}")

    run_virtually(story)


def test_join_and_drain_finish_after_an_upgrade(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            here.others.joins = True
            here.others.look_again()
            here.budget("web", 1)
            await here.rest(120)
            assert _phases(here) == PHASES | {"pending": "Active", "draining": "Inactive"}
            assert (here.made("draining"), here.evicted(), here.created(CAPI)) == ([], ["web-1"], 0)

    run_virtually(story)


def test_every_state_can_be_undone_after_an_upgrade(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            for name in ("active", "pending", "queried"):
                _refer_to(here, name, "closed")
            _refer_to(here, "draining", "open")
            found = await read_machines(here.gateway, Selection(names=(f"{NAMESPACE}/overridden",)))
            await replace_override(here.gateway, found.machines[0].view, None)
            await here.rest()
            here.others.joins = True
            held = here.machine("held")
            releasing = {RECLAIM_RELEASE: held["status"]["reclaim"]["observedAt"]}
            here.edit("held", annotations=held["metadata"].get("annotations", {}) | releasing)
            await here.rest()
            assert _phases(here) == dict.fromkeys(PHASES, "Inactive") | {
                "draining": "Active",
                "held": "Active",
            }
            assert here.there(CAPI) == here.there("nodes") == ["draining", "held"]
            assert SKIP_REMEDIATION not in (here.get(CAPI, "draining") or {})["metadata"]["annotations"]
            assert not here.node("draining")["spec"].get("unschedulable")
            assert (here.shutdown("draining"), here.created(CAPI)) == ({}, 1)

    run_virtually(story)
