"""Nights with crashes, pauses, new leaders and outages. The records agree with a count from the Nodes."""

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
from tests.faults.recorded_loans import history
from tests.faults.seeded.replicas import Deployment
from tests.faults.seeded.seed_choice import chosen_seeds
from tests.support.faultyapi.faults import Cut, Silence
from tests.support.site.lab import Lab, lab
from tests.support.site.plain_node import CLOSED, PlainNode
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import SCHEDULES
from tests.support.site.virtual_time import VirtualClock, run_virtually

DESKS = ("joining-1", "joining-2", "plain-1", "plain-2")
NIGHTS, WINDOW, DAY = 3, 1500, 700
"""The last two are seconds."""
TOLERANCE = 100
"""Seconds for each desk."""
UNNOTICED = 32
"""The record does not notice an outage of up to half a minute."""
NOT_READY = {"key": "node.cilium.io/agent-not-ready", "value": "true", "effect": "NoSchedule"}
TIME_TO_FAULT = 125
RESERVED = {"key": "example.com/team", "value": "graphics", "effect": "NoSchedule"}
"""An administrator's taint counts as lent."""
BLOCKS = ("cordon", "not ready", "closed", "reserved")


class Nights:
    """`counted` has the seconds of the active schedule, and those of them in which each Node took pods.

    Attributes:
        doubtful: seconds that a record may call unknown, because a leader ended before it saw the Node.
        is_watched: False from the start of an outage until a leader has had time to see each Node.
    """

    def __init__(self, here: Lab, deployment: Deployment, chance: Random) -> None:
        self.here, self.deployment, self.chance = here, deployment, chance
        self.counted: Counter[str] = Counter()
        self.is_active = False
        self.longest_outages = 0.0
        self.doubtful: Counter[str] = Counter()
        self.is_watched = True
        self._last_write: dict[str, tuple[str, int, int]] = {}
        self._leader_stays_until = 0.0
        self.tasks: list[asyncio.Task[None]] = []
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
        return is_ready and self.here.takes_pods(name) and NOT_READY not in node["spec"].get("taints", ())

    async def count(self) -> None:
        while True:
            await asyncio.sleep(1)
            if self.is_active:
                self.counted.update(["offered", *filter(self.takes_pods, DESKS)])
            for name in DESKS:
                self._check_new_sums(name)

    def _check_new_sums(self, name: str) -> None:
        """Check each write by itself: in a total, unknown time could make up for false lent time."""
        if (record := self.here.status(name).get("record")) is None:
            return
        lent = sum(month["lent"] for month in record.get("months", ()))
        was_until, was_lent, was_counted = self._last_write.get(name, ("", 0, 0))
        if record["countedUntil"] != was_until:
            disproved = lent - was_lent - (self.counted[name] - was_counted)
            assert disproved <= UNNOTICED, f"{name}: {disproved} s since {was_until} were not lent: {record}"
            self._last_write[name] = (record["countedUntil"], lent, self.counted[name])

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
                self.chance.choice(("sleep", "reclaim", "off", "pause", "block")),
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
            elif what == "block":
                await self._block(name, lasts)
            else:
                await self._sleep(name, lasts)

    async def _sleep(self, name: str, seconds: float) -> None:
        if self.takes_pods(name):
            self.here.node_is_silent(name)
            await asyncio.sleep(seconds)
            self.here.others.wake(name)
            if self.here.node(name):
                self.here.node_wakes(name)

    async def _block(self, name: str, seconds: float) -> None:
        """Cordon or taint a Node, at least until a leader has seen it: neither leaves a trace."""
        if not self.takes_pods(name):
            return
        what = self.chance.choice(BLOCKS)
        if what == "closed" and name.startswith("plain"):
            self._taint(name, CLOSED, is_set=True)  # The controller opens the Node again.
            return
        taint = {"not ready": NOT_READY, "reserved": RESERVED}.get(what)
        if taint is NOT_READY:
            # Until it is a fault, only the leader's memory has its seconds (ADR/0072).
            seconds = max(seconds, TIME_TO_FAULT)
            self._leader_stays_until = self.here.clock.monotonic() + TIME_TO_FAULT
        uid = self.here.node(name)["metadata"]["uid"]
        for is_set in (True, False):
            if (self.here.node(name).get("metadata") or {}).get("uid") != uid:
                return
            if taint is not None:
                self._taint(name, taint, is_set=is_set)
            elif is_set or names.CORDONED_BY not in self.here.node(name)["metadata"].get("annotations", {}):
                self.here.change_node(name, unschedulable=is_set)
            await asyncio.sleep(seconds if is_set else 0)
            while is_set and not self.is_watched:  # noqa: ASYNC110
                await asyncio.sleep(10)

    def _taint(self, name: str, taint: dict[str, str], *, is_set: bool) -> None:
        others = [each for each in self.here.node(name)["spec"].get("taints") or () if each != taint]
        self.here.change_node(name, taints=[*others, taint] if is_set else others)

    def _annotate(self, name: str, changes: dict[str, str | None]) -> None:
        merged = (self.here.machine(name)["metadata"].get("annotations") or {}) | changes
        self.here.edit(name, annotations={key: text for key, text in merged.items() if text is not None})

    async def disturb_controllers(self, group: asyncio.TaskGroup) -> None:
        while True:
            await asyncio.sleep(self.chance.uniform(300, 900))
            while self.here.clock.monotonic() < self._leader_stays_until:  # noqa: ASYNC110
                await asyncio.sleep(10)
            what = self.chance.choice((*self.deployment.faults, "cut", "restarts", "restarts"))
            if what in self.deployment.faults:
                await self.deployment.faults[what](None)
                continue
            began = self.here.clock.monotonic()
            self.is_watched = False
            mishaps = [group.create_task(self._disturb_in_outage(name)) for name in DESKS]
            self.tasks += mishaps
            await (self._cut(self.chance.uniform(60, 900)) if what == "cut" else self._restarts())
            self.longest_outages += self.here.clock.monotonic() - began + 60
            await asyncio.sleep(60)
            self.is_watched = True

    async def _disturb_in_outage(self, name: str) -> None:
        await asyncio.sleep(self.chance.uniform(20, 50))
        await self.chance.choice((self._sleep, self._block))(name, self.chance.uniform(100, 200))

    async def _cut(self, seconds: float) -> None:
        rule = self.here.management.faults.add(Cut(), times=None)
        try:
            await asyncio.sleep(seconds)
        finally:
            rule.remove()

    async def _restarts(self) -> None:
        """Between these outages, a leader ends before it has written anything, or soon after that."""
        await self.deployment.stay_down(self.chance.uniform(260, 400))
        for _ in range(self.chance.randint(1, 3)):
            writes = self.chance.choice((True, False))
            rule = self.here.management.faults.add(
                Silence(), times=None, subresource="status", when=lambda _, writes=writes: not writes
            )
            try:
                while not self.deployment.leaders:  # noqa: ASYNC110
                    await asyncio.sleep(1)
                await asyncio.sleep(self.chance.uniform(2, 20))
            finally:
                rule.remove()
            self._doubt_time_since_last_write()
            await self.deployment.stay_down(self.chance.choice((0, 100)))

    def _doubt_time_since_last_write(self) -> None:
        for name in DESKS:
            record = self.here.machine(name)["status"]["record"]
            since = datetime.fromisoformat(record["countedUntil"])
            self.doubtful[name] += round((self.here.clock.now() - since).total_seconds())


async def nights(clock: VirtualClock, seed: int) -> None:
    JITTER.seed(seed)
    async with lab(clock, active=False) as here, aclosing(Deployment(here, 2)) as deployment:
        it = Nights(here, deployment, Random(f"record {seed}"))
        async with asyncio.TaskGroup() as group:
            work = (it.count(), it.disturb_controllers(group), *map(it.disturb_desk, DESKS))
            it.tasks += map(group.create_task, work)
            await it.provide()
            for task in it.tasks:
                task.cancel()
        await here.rest(120)
        for name in DESKS:
            found = history(here, name)
            sums, told = total(found.months), f"seed {seed}, {name}: {it.counted}, {found.windows}"
            unseen = sums.unknown + sums.unwatched
            assert -TOLERANCE <= it.counted[name] - sums.lent <= unseen + TOLERANCE, told
            assert -TOLERANCE <= it.counted["offered"] - sums.offered <= sums.unwatched + TOLERANCE, told
            assert unseen <= it.longest_outages + it.doubtful[name] + TOLERANCE, told
            for window in found.windows:
                assert window.offered + window.unwatched == (window.end - window.start).total_seconds(), told


@pytest.mark.quick(0)
@pytest.mark.ci(1)
@pytest.mark.parametrize("seed", chosen_seeds([2, 6]))
def test_recorded_hours_agree_with_the_nodes(seed: int) -> None:
    run_virtually(lambda clock: nights(clock, seed))
