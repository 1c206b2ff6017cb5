"""Dawns with `--max-draining 1`, in which a seed chooses what happens to four desks, two of each way.

Budgets protect all pods, so one desk is in its drain and others are in the queue for one. Half of the dawns
have random faults. `phase_laws.py` has the laws. FIVESPOT_SEEDS=100-299 runs these seeds instead.
"""

import asyncio
from collections.abc import Callable
from contextlib import aclosing, closing, suppress
from datetime import timedelta
from random import Random

import pytest

from fivespot.adapters.kube.client.backoff import JITTER
from fivespot.core import names
from fivespot.core.protocol.request import KEEP_REASON, request_annotations
from fivespot.core.reconcile.caps import Caps, Stage
from fivespot.core.times.instant import format_instant
from tests.faults.seeded.desk import AgentDesk
from tests.faults.seeded.night import PLAIN, Night
from tests.faults.seeded.phase_laws import OUR_TAINTS, PhaseLaws, needs_release
from tests.faults.seeded.referee import SOON, TICK, Referee
from tests.faults.seeded.replicas import SingleReplica
from tests.faults.seeded.seed_choice import chosen_seeds
from tests.support.site.lab import lab
from tests.support.site.plain_node import PROGRAM
from tests.support.site.virtual_time import VirtualClock, run_virtually
from tests.support.sizes import seeds

ASKED = f"{PLAIN}asked"
"""The desk with `awayFor` and an agent."""
_DESKS = ("first", "second", f"{PLAIN}desk", ASKED)
_TIMES = {"gracefulShutdownTimeout": "400s", "nodeDrainTimeout": "300s"}
_KEEPS = 300
"""Seconds that an owner keeps a desk at most."""


class Dawn:
    """The desks. `told` has each event with its time."""

    def __init__(self, night: Night) -> None:
        self.night, self.here, self.chance = night, night.here, night.chance
        night.protected.update(_DESKS)
        self.here.add_agent_namespace()
        self.agent = AgentDesk(night.register(ASKED))
        self.referee = Referee(night)
        self._laws = PhaseLaws(night, self.referee)
        self.told: list[str] = []
        for name in _DESKS:
            programs = {"killIfCommands": [PROGRAM]} if name == ASKED else {}
            night.add(name, reclaim=self.reclaim_of(name), **programs, **_TIMES)

    def reclaim_of(self, name: str) -> dict[str, str]:
        away_for = {"awayFor": self.chance.choice(("10s", "20s", "30s"))} if name == ASKED else {}
        return {"rejoinAfter": self.chance.choice(("1m", "2m")), **away_for}

    def happens(self, name: str, *events: Callable[[Dawn, str], None]) -> None:
        for event in events:
            self.told.append(f"{self.referee.now():.1f} {name}: {event.__name__} in {self.here.phase(name)}")
            event(self, name)

    async def run(self) -> None:
        """Check the laws until cancelled."""
        while True:
            await asyncio.sleep(TICK)
            self._laws.check()
            self.referee.end_tick()


def list_is_edited(it: Dawn, name: str) -> None:
    it.night.edit(name, killIfCommands=[PROGRAM, f"tool-{len(it.told)}"])


def taints_are_edited(it: Dawn, name: str) -> None:
    taint = {"key": f"{OUR_TAINTS}taint-{len(it.told)}", "effect": "NoSchedule"}
    it.night.edit(name, nodeTaints=[taint] * it.chance.choice((0, 1, 1)))


def reclaim_is_edited(it: Dawn, name: str) -> None:
    it.night.edit(name, reclaim=it.reclaim_of(name))


def window_ends(it: Dawn, name: str) -> None:
    it.night.answer(name, active=False)


def override_is_on(it: Dawn, name: str) -> None:
    """It cancels a drain. Unlike a change of the provider, it counts however often it happens."""
    it.night.override(
        name, f"on until {it.here.management.world.time_text_after(it.chance.randint(40, 200))}"
    )


def pod_arrives(it: Dawn, name: str) -> None:
    if name in it.night.plain:
        it.night.plain[name].add_pod(app="protected")


def owner_requests(it: Dawn, name: str, reason: str = f"process-match: {PROGRAM}") -> None:
    request = request_annotations(reason, it.here.clock.now())
    if name in it.night.plain:
        it.night.plain[name].change(annotations=request)
    elif it.here.node(name):
        it.here.change_node(name, annotations=request)


def owner_keeps(it: Dawn, name: str) -> None:
    if node := it.night.plain.get(name):
        end = it.here.clock.now().replace(microsecond=0) + timedelta(seconds=it.chance.randint(180, _KEEPS))
        node.change(annotations={names.KEPT_UNTIL_ANNOTATION: format_instant(end)})
        if node.is_lent and not node.is_requested:
            owner_requests(it, name, KEEP_REASON)


def owner_keeps_under_a_hold(it: Dawn, name: str) -> None:
    owner_requests(it, name)
    owner_keeps(it, name)


_EVENTS = (
    *(list_is_edited, taints_are_edited, reclaim_is_edited, override_is_on) * 2,
    pod_arrives, owner_requests, owner_keeps,
)  # fmt: skip


async def _happens(it: Dawn) -> None:
    night, chance = it.night, it.chance
    await night.until("all desks have pods", lambda: all(map(night.pods_on, _DESKS)))
    for name in chance.sample(_DESKS, k=chance.choice((3, 4, 4))):
        window_ends(it, name)
        await night.pause(0, 3)
    for name in _DESKS:
        it.happens(name, list_is_edited, taints_are_edited, reclaim_is_edited)
    await night.pause(5, 3 * SOON)
    for _ in range(4):
        for name in _DESKS:
            it.happens(name, *chance.sample(_EVENTS, k=chance.choice((1, 2))))
        await night.pause(5, chance.choice((20, 3 * SOON, 3 * SOON)))
    for name in night.plain:
        it.happens(name, owner_keeps_under_a_hold)


async def _comes_to_rest(it: Dawn) -> None:
    """All desks return to their owners. A protected pod arrives, and a request ends it. Then all rests."""
    night, here = it.night, it.here
    await night.until_calm()
    await asyncio.sleep(2 * SOON)
    for name in _DESKS:
        night.answer(name, active=False)
        night.override(name, "off")
        night.cluster_of(name).budget("protected", 9)
    await night.until("all desks are back", lambda: all(map(night.is_back, _DESKS)))
    for name in filter(lambda name: needs_release(here.machine(name)), _DESKS):
        night.release(name)
    await asyncio.sleep(_KEEPS)
    for name in night.plain:
        night.cluster_of(name).budget("protected", 0)
        pod_arrives(it, name)
        await asyncio.sleep(it.chance.choice((0, 5)))
        owner_requests(it, name)
    await asyncio.sleep(4 * SOON)
    for request in await night.requests_within(660):
        it.referee.report(f"spec: a request at rest: {request}")


async def dawn(clock: VirtualClock, seed: int) -> Dawn:
    JITTER.seed(seed)
    caps = {Stage.DRAINING: Caps(overall=1)}
    async with lab(clock) as here, aclosing(SingleReplica(here, caps)) as controller:
        it = Dawn(Night(here, controller, Random(f"dawn {seed}")))
        with closing(it.night.installer):
            async with asyncio.TaskGroup() as group:
                tasks = [group.create_task(each.run()) for each in (it, it.agent)]
                with suppress(TimeoutError):
                    await _happens(it)
                    await _comes_to_rest(it)
                for task in tasks:
                    task.cancel()
    return it


@pytest.mark.quick(0)
@pytest.mark.parametrize("seed", chosen_seeds(seeds(1, 3)))
def test_owner_is_heard_in_a_drain_and_in_its_queue(seed: int) -> None:
    it = run_virtually(lambda clock: dawn(clock, seed))
    story = (*it.referee.broken.items(), *it.night.weather.ends.items(), *it.told)
    assert not [*it.referee.broken.items(), *it.night.given_up], "\n".join(map(str, story))
