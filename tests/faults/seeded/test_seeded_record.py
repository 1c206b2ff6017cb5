"""Nights with crashes, pauses, new leaders and outages. The records agree with a count from the Nodes."""

from __future__ import annotations

import asyncio
from collections import Counter
from contextlib import aclosing
from datetime import datetime
from random import Random

import pytest

from fivespot.adapters.kube.client.backoff import JITTER
from fivespot.core import names
from fivespot.core.decision.record.sums import total
from fivespot.core.protocol.request import request_annotations
from tests.faults.seeded.replicas import Deployment
from tests.faults.seeded.test_seeded_laws import _seeds
from tests.faults.test_record import history
from tests.support.faultyapi.faults import Cut
from tests.support.site.lab import Lab, lab
from tests.support.site.plain_node import PlainNode
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import SCHEDULES
from tests.support.site.virtual_time import VirtualClock, run_virtually

DESKS = ("joining-1", "joining-2", "plain-1", "plain-2")
NIGHTS, WINDOW, DAY = 3, 1500, 700
"""The last two are seconds."""
TOLERANCE = 100
"""Seconds for each desk. The record does not notice an outage of up to half a minute."""


class Nights:
    """`counted` has the seconds of the active schedule, and those of them in which each Node took pods.

    `forgotten` has the seconds of outages that only the leader's memory had when it ended (ADR/0072).
    """

    def __init__(self, here: Lab, deployment: Deployment, chance: Random) -> None:
        self.here, self.deployment, self.chance = here, deployment, chance
        self.counted: Counter[str] = Counter()
        self.is_active = False
        self.longest_outages = 0.0
        self.forgotten: Counter[str] = Counter()
        for name in DESKS:
            if name.startswith("plain"):
                node = PlainNode(here, name, own=False)
                node.employs = False
                node.add_machine(name, reclaim={"rejoinAfter": "1m"})
            else:
                here.add_machine(name, reclaim={"rejoinAfter": "1m"})

    def takes_pods(self, name: str) -> bool:
        node = self.here.node(name)
        conditions = (node.get("status") or {}).get("conditions") or ()
        is_ready = any((it["type"], it["status"]) == ("Ready", "True") for it in conditions)
        return is_ready and self.here.takes_pods(name)

    async def count(self) -> None:
        while True:
            await asyncio.sleep(1)
            if self.is_active:
                self.counted.update(["offered", *filter(self.takes_pods, DESKS)])

    async def provide(self) -> None:
        for active, lasts in [(False, 60), *[(True, WINDOW), (False, DAY)] * NIGHTS]:
            world, self.is_active = self.here.management.world, active
            status = {"active": active, "observedGeneration": 1, "lastTransitionTime": world.now()}
            status["nextTransitionTime"] = world.time_text_after(lasts if active else lasts + 1)
            found = self.here.get(SCHEDULES, "nights")
            world.store.put(SCHEDULES, (NAMESPACE, "nights"), found | {"status": status})
            await asyncio.sleep(lasts)

    async def disturb_desk(self, name: str) -> None:
        here = self.here
        while True:
            await asyncio.sleep(self.chance.uniform(200, 700))
            what, lasts = (
                self.chance.choice(("sleep", "reclaim", "off", "pause")),
                self.chance.uniform(60, 300),
            )
            if what in ("off", "pause"):
                self._annotate(
                    name, {names.OVERRIDE: "off"} if what == "off" else {names.CAPI_PAUSED_ANNOTATION: ""}
                )
                await asyncio.sleep(lasts)
                self._annotate(name, {names.OVERRIDE: None, names.CAPI_PAUSED_ANNOTATION: None})
            elif what == "reclaim" and self.takes_pods(name):
                here.change_node(name, annotations=request_annotations("game", here.clock.now()))
            elif self.takes_pods(name):
                here.node_is_silent(name)
                await asyncio.sleep(lasts)
                here.others.wake(name)
                if here.node(name):
                    here.node_wakes(name)

    def _annotate(self, name: str, changes: dict[str, str | None]) -> None:
        merged = (self.here.machine(name)["metadata"].get("annotations") or {}) | changes
        self.here.edit(name, annotations={key: text for key, text in merged.items() if text is not None})

    def _forget_outage(self, ended_at: datetime, seconds: int) -> None:
        for name in DESKS:
            counted_until = self.here.machine(name)["status"]["record"]["countedUntil"]
            if datetime.fromisoformat(counted_until) < ended_at:
                self.forgotten[name] += seconds

    async def disturb_controllers(self) -> None:
        outage = None
        while True:
            await asyncio.sleep(self.chance.uniform(300, 900))
            if outage is not None:
                self._forget_outage(*outage)
                outage = None
            what = self.chance.choice((*self.deployment.faults, "outage"))
            if what != "outage":
                await self.deployment.faults[what](None)
                continue
            rule, lasts = self.here.management.faults.add(Cut(), times=None), self.chance.uniform(60, 900)
            self.longest_outages += lasts + 60
            try:
                await asyncio.sleep(lasts)
            finally:
                rule.remove()
            outage = (self.here.clock.now(), round(lasts))


async def nights(clock: VirtualClock, seed: int) -> None:
    JITTER.seed(seed)
    async with lab(clock, active=False) as here, aclosing(Deployment(here, 2)) as deployment:
        it = Nights(here, deployment, Random(f"record {seed}"))
        work = (it.count(), it.disturb_controllers(), *map(it.disturb_desk, DESKS))
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(each) for each in work]
            await it.provide()
            for task in tasks:
                task.cancel()
        await here.rest(120)
        for name in DESKS:
            found = history(here, name)
            sums, told = total(found.months), f"seed {seed}, {name}: {it.counted}, {found.windows}"
            unseen = sums.unknown + sums.unwatched
            slack = TOLERANCE + it.forgotten[name]
            assert -slack <= it.counted[name] - sums.lent <= unseen + slack, told
            assert -TOLERANCE <= it.counted["offered"] - sums.offered <= sums.unwatched + TOLERANCE, told
            assert unseen <= it.longest_outages + TOLERANCE, told
            for window in found.windows:
                assert window.offered + window.unwatched == (window.end - window.start).total_seconds(), told


@pytest.mark.quick(0)
@pytest.mark.parametrize("seed", _seeds([2, 6]))
def test_recorded_hours_agree_with_the_nodes(seed: int) -> None:
    run_virtually(lambda clock: nights(clock, seed))
