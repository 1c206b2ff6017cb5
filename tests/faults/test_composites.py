"""Composite schedules whose members have faults, and one unusual object among valid ones."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

import pytest

from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core.provider.kinds import PROVIDER_KINDS
from tests.support import builders
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.faultyapi.faults import Answer, Hold
from tests.support.site.scenario import NAMESPACE, gateway_to, install
from tests.support.site.virtual_time import VirtualClock, run_virtually

GROUP = "spotschedules.5spot.finos.org"
MANUALS, COMPOSITES = f"manualspotschedules.{GROUP}", f"compositespotschedules.{GROUP}"
SCHEDULES = f"timebasedspotschedules.{GROUP}"


@dataclass
class Fleet:
    """Schedule providers on a fake server."""

    server: FakeApi

    def create(self, resource: str, body: dict[str, Any]) -> None:
        self.server.create(f"{GROUP}/v1alpha1", resource.partition(".")[0], body, NAMESPACE)

    def manual(self, name: str, **spec: Any) -> None:
        self.create(MANUALS, builders.manual(name, **spec))

    def composite(self, name: str, operator: str, *members: tuple[str, str]) -> None:
        references = [builders.reference(called, kind=kind) for kind, called in members]
        self.create(COMPOSITES, builders.composite(name, **{operator: references}))

    def edit(self, resource: str, name: str, **spec: Any) -> None:
        """Change a spec as a user would, which increments the generation."""
        store, key = self.server.world.store, (NAMESPACE, name)
        found = store.get(resource, key)
        assert found is not None
        meta = {**found["metadata"], "generation": found["metadata"]["generation"] + 1}
        store.put(resource, key, {**found, "metadata": meta, "spec": spec})

    def says(self, resource: str, name: str) -> tuple[bool | None, str]:
        """Return the published answer, and the reason of the condition Ready."""
        found = self.server.world.store.get(resource, (NAMESPACE, name)) or {}
        status = found.get("status") or {}
        ready = next((entry for entry in status.get("conditions", []) if entry["type"] == "Ready"), {})
        return status.get("active"), ready.get("reason", "")

    async def until(self, resource: str, name: str, *expected: object) -> None:
        """Wait for an answer, at most a minute of virtual time."""
        for _ in range(60):
            if self.says(resource, name) == expected:
                return
            await asyncio.sleep(1)
        assert self.says(resource, name) == expected


@asynccontextmanager
async def working(server: FakeApi, clock: VirtualClock) -> AsyncIterator[None]:
    """Run the controllers of all provider kinds during the block."""

    async def at_once() -> None:
        return

    async with gateway_to(server) as gateway:
        controllers = [
            ProviderController(gateway, clock, of, clock_trusted_from=clock.now() - timedelta(days=1))
            for of in PROVIDER_KINDS
        ]
        running = [asyncio.ensure_future(controller.run(at_once)) for controller in controllers]
        try:
            yield
        finally:
            assert not any(task.done() for task in running)
            for task in running:
                task.cancel()
            await asyncio.gather(*running, return_exceptions=True)


def test_unlistable_kind_does_not_block_a_composite() -> None:
    """The other member decides.

    The controller needs a timer: no event reports that the list has failed long enough.
    """

    async def story(clock: VirtualClock) -> None:
        async with fake_api(now=clock.now) as server:
            install(server)
            fleet = Fleet(server)
            fleet.manual("yes", active=True)
            fleet.composite(
                "either", "anyOf", ("ManualSpotSchedule", "yes"), ("PrometheusSpotSchedule", "unheard")
            )
            server.faults.add(
                Answer(503, "ServiceUnavailable"),
                times=None,
                verb="list",
                resource=f"prometheusspotschedules.{GROUP}",
            )
            async with working(server, clock):
                await fleet.until(COMPOSITES, "either", True, "MembersActive")

    run_virtually(story)


def test_change_of_depth_reaches_the_highest_composite() -> None:
    async def story(clock: VirtualClock) -> None:
        async with fake_api(now=clock.now) as server:
            install(server)
            fleet = Fleet(server)
            fleet.manual("end", active=True)
            for number in range(1, 9):
                fleet.composite(f"c{number}", "allOf", ("CompositeSpotSchedule", f"c{number + 1}"))
            fleet.composite("c9", "allOf", ("ManualSpotSchedule", "end"))
            async with working(server, clock):
                await fleet.until(COMPOSITES, "c1", None, "ReferencesTooDeep")
                end = builders.reference("end", kind="ManualSpotSchedule")
                # c8 and the composites above it keep their answers, so only the length of the chain changes.
                fleet.edit(COMPOSITES, "c8", allOf=[end])
                await fleet.until(COMPOSITES, "c1", True, "MembersActive")
                fleet.edit(COMPOSITES, "c8", allOf=[builders.reference("c9", kind="CompositeSpotSchedule")])
                await fleet.until(COMPOSITES, "c1", True, "ReferencesTooDeep")

    run_virtually(story)


def test_transition_in_the_year_9999_blocks_no_other_object() -> None:
    async def story(clock: VirtualClock) -> None:
        async with fake_api(now=clock.now) as server:
            install(server)
            fleet = Fleet(server)
            fleet.manual("last", active=True, until="9999-12-31T23:59:59.5Z", then="Abstain")
            fleet.manual("plain", active=False)
            async with working(server, clock):
                await fleet.until(MANUALS, "plain", False, "SwitchedOff")
                await fleet.until(MANUALS, "last", True, "SwitchedOn")

    run_virtually(story)


@pytest.mark.quick(0)
def test_composite_does_not_flip_between_adjacent_windows() -> None:
    """One member ends in the second in which the other begins, but their statuses come one by one."""

    async def story(clock: VirtualClock) -> None:
        async with fake_api(now=clock.now) as server:
            install(server)
            fleet = Fleet(server)
            hour = clock.now().hour
            for name, at in (("first", hour), ("second", hour + 1)):
                spec = {"timezone": "UTC", "daysOfWeek": ["mon-sun"], "hoursOfDay": [str(at)]}
                fleet.create(SCHEDULES, builders.provider("TimeBasedSpotSchedule", name, **spec))
            members = (("TimeBasedSpotSchedule", "first"), ("TimeBasedSpotSchedule", "second"))
            fleet.composite("either", "anyOf", *members)
            fleet.composite("both", "allOf", *members)
            answers: dict[str, list[object]] = {"either": [], "both": []}

            def note(change: Revision) -> None:
                if change.resource == COMPOSITES and change.new:
                    answers[change.key[1]].append((change.new.get("status") or {}).get("active"))

            async with working(server, clock):
                await fleet.until(COMPOSITES, "either", True, "MembersActive")
                server.world.store.listen(note)
                late = asyncio.Event()
                server.faults.add(Hold(late), verb="patch", name="second")
                await asyncio.sleep(3605)
                late.set()
                await asyncio.sleep(5)
                assert "second is active" in str(server.world.store.get(COMPOSITES, (NAMESPACE, "either")))
            assert set(answers["either"]) <= {True}
            assert set(answers["both"]) <= {False}

    run_virtually(story)


def test_restart_with_a_slow_list_rewrites_no_composite() -> None:
    """The outer composite has no member of the slow kind, but needs a leaf of it."""

    async def story(clock: VirtualClock) -> None:
        async with fake_api(now=clock.now) as server:
            install(server)
            fleet = Fleet(server)
            fleet.manual("freeze", active=False)
            fleet.composite("inner", "not", ("ManualSpotSchedule", "freeze"))
            fleet.composite("outer", "allOf", ("CompositeSpotSchedule", "inner"))
            async with working(server, clock):
                await fleet.until(COMPOSITES, "outer", True, "MembersActive")
            before = server.world.store.get(COMPOSITES, (NAMESPACE, "outer"))
            server.faults.add(Hold(asyncio.Event()), times=None, verb="list", resource=MANUALS)
            async with working(server, clock):
                await asyncio.sleep(3)
                assert server.world.store.get(COMPOSITES, (NAMESPACE, "outer")) == before

    run_virtually(story)


def test_last_known_midnight_ends_a_nested_not() -> None:
    """The calendar stays inactive, and its status cannot be written, so no event wakes the composites."""

    async def story(clock: VirtualClock) -> None:
        async with fake_api(now=clock.now) as server:
            install(server)
            fleet = Fleet(server)
            midnight = clock.now().replace(hour=0, minute=0, second=0, microsecond=0) + timedelta(days=1)
            days = {"validThrough": clock.now().date().isoformat(), "otherDaysUnknown": True}
            fleet.create(SCHEDULES, builders.provider("TimeBasedSpotSchedule", "exams", windows=[], **days))
            fleet.composite("free", "not", ("TimeBasedSpotSchedule", "exams"))
            fleet.composite("top", "allOf", ("CompositeSpotSchedule", "free"))
            async with working(server, clock):
                await fleet.until(COMPOSITES, "top", True, "MembersActive")
                await asyncio.sleep((midnight - clock.now()).total_seconds() - 1)
                server.faults.add(Answer(403, "Forbidden"), times=None, verb="patch", resource=SCHEDULES)
                await asyncio.sleep(3)
                assert fleet.says(SCHEDULES, "exams") == (False, "WindowClosed")
                assert fleet.says(COMPOSITES, "top") == (False, "DayUnknown")

    run_virtually(story)
