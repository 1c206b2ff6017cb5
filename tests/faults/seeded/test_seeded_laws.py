"""Mornings and nights in which a seed chooses the faults and their times.

In the morning, the owners of five desks want them back, during up to four faults. A night has two or three
mishaps, and often faults. Each fleet has both ways of lending.

All limits are in virtual time. The order of simultaneous requests may differ between two runs of a seed.
FIVESPOT_SEEDS=100-2099 runs these seeds instead of the usual ones; only the first third has a night.
"""

import asyncio
from contextlib import aclosing, closing, suppress
from random import Random

import pytest

from fivespot.adapters.kube.client.backoff import JITTER
from tests.faults.seeded.laws import Laws
from tests.faults.seeded.mishaps import MISHAPS
from tests.faults.seeded.night import PLAIN, Night
from tests.faults.seeded.night_laws import NightLaws
from tests.faults.seeded.office import CLOSED, KILLED, RECLAIMED, Office, OfficeDesk, random_fault
from tests.faults.seeded.plain_node_mishaps import PLAIN_NODE_MISHAPS
from tests.faults.seeded.referee import TICK
from tests.faults.seeded.replicas import Deployment, SingleReplica
from tests.faults.seeded.seed_choice import chosen_seeds
from tests.support.site.lab import lab
from tests.support.site.virtual_time import VirtualClock, run_virtually
from tests.support.sizes import seeds, sized

_SETTLES = 400.0
"""Seconds, more than the longest back-off."""
_STAYS = 70.0
"""Seconds, more than the back-off after a random fault."""
_RESTS = 660.0
"""Seconds, more than the longest wait before a fault is checked again."""
_FOUND_DEFECTS = (20095, 20189, 21241, 22431, 23412, 23451, 24352)
"""Mornings with a pause after a restore, a version given out twice, a lost status, a silent watch, a deleted
bootstrap object in a stale cache, a 404 of discovery, and a refused status after a restore."""


async def _settle(office: Office, laws: Laws) -> None:
    """Wait until each desk has reached its target."""
    here = office.here

    def has_arrived(desk: OfficeDesk) -> bool:
        # While no replica leads, a request waits on its Node.
        asked = desk.wanted_back is not None and office.is_requested(desk)
        reclaimed = "Disabled" if desk.held or asked else "Active"
        phase = {RECLAIMED: reclaimed, KILLED: "Terminated", CLOSED: "Inactive"}[desk.fate]
        if here.phase(desk.name) != phase:
            return False
        if node := desk.plain:
            return node.is_at(wanted=phase == "Active") and not node.untrue()
        return bool(here.made(desk.name)) == (phase == "Active")

    def astray() -> list[str]:
        return [name for name, desk in office.desks.items() if not has_arrived(desk)]

    with suppress(TimeoutError):
        async with asyncio.timeout(_SETTLES):
            await here.until(lambda: not astray())
            await asyncio.sleep(2)
            await here.until(lambda: not astray())
    for name in astray():
        laws.report(f"law 2: {name} stays {here.phase(name)}: {here.status(name).get('message')}")


async def morning(clock: VirtualClock, seed: int) -> tuple[Office, Laws]:
    chance = Random(seed)
    JITTER.seed(seed)
    faults = [random_fault(chance) for _ in range(chance.randint(1, 4))]
    async with lab(clock) as here, aclosing(Deployment(here, chance.choice((1, 1, 2)))) as deployment:
        office = Office(here, deployment, chance)
        for fate, own in ((RECLAIMED, seed % 2 == 0), ((KILLED, CLOSED)[seed // 2 % 2], seed % 2 == 1)):
            office.add_plain_node(fate, Random(f"{fate} {seed}"), own=own)
        laws = Laws(office)
        async with asyncio.TaskGroup() as group:
            checking = group.create_task(laws.run())
            await asyncio.gather(office.weather.run(faults), office.owners_come())
            await office.retire_twin()
            await _settle(office, laws)
            if chance.random() < 0.25:
                office.release()
                await _settle(office, laws)
            checking.cancel()
    return office, laws


@pytest.mark.ci(8)
@pytest.mark.parametrize("seed", chosen_seeds([*seeds(2, 24), *sized((), _FOUND_DEFECTS)]))
def test_owners_get_their_machines_back(seed: int) -> None:
    office, laws = run_virtually(lambda clock: morning(clock, seed))
    assert not laws.broken, "\n".join(map(str, (*office.weather.ends, *office.desks.values())))


async def _heal(world: Night, laws: NightLaws) -> None:
    """Wait until all machines are as wanted, and stay so. The laws limit this wait."""
    await world.until_calm()
    settled = 0.0
    while settled < _STAYS and not (laws.broken or world.given_up):
        await asyncio.sleep(TICK)
        settled = settled + TICK if laws.is_settled() else 0


async def night(clock: VirtualClock, seed: int) -> tuple[Night, NightLaws]:
    chance = Random(f"night {seed}")
    JITTER.seed(seed)
    mishaps = [MISHAPS[seed % len(MISHAPS)]]
    if chance.random() < 0.25:
        mishaps.append(chance.choice([other for other in MISHAPS if other not in mishaps]))
    plain = PLAIN_NODE_MISHAPS[seed % len(PLAIN_NODE_MISHAPS)]
    async with lab(clock) as here, aclosing(SingleReplica(here)) as controller:
        world = Night(here, controller, chance)
        laws = NightLaws(world)
        with closing(world.installer):
            async with asyncio.TaskGroup() as group:
                checking = group.create_task(laws.run())
                await asyncio.gather(*map(world.suffer, mishaps), world.suffer(plain, prefix=PLAIN))
                await _heal(world, laws)
                checking.cancel()
            if not (laws.broken or world.given_up) and chance.random() < 0.5:
                for request in await world.requests_within(_RESTS):
                    laws.report(f"faults: a request at rest: {request}")
            laws.assert_invariants()
    return world, laws


@pytest.mark.quick(0)
@pytest.mark.ci(10)
@pytest.mark.parametrize("seed", chosen_seeds(seeds(2, max(len(MISHAPS), len(PLAIN_NODE_MISHAPS))), one_in=3))
def test_mishaps_of_a_night_break_no_law(seed: int) -> None:
    world, laws = run_virtually(lambda clock: night(clock, seed))
    reports = (f"{name}: {world.here.condition('AsWanted', name)}" for name in world.machines())
    assert not [*laws.broken.items(), *world.given_up], "\n".join(
        map(str, (*world.weather.ends.items(), *reports))
    )
