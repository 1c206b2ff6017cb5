"""The owners of three desks want them back, while up to four faults happen. A seed chooses the faults and their times.

All limits are in virtual time. The order of simultaneous requests may differ between two runs of a seed.
FIVESPOT_SEEDS=100-2099 runs these seeds instead of the usual ones.
"""

from __future__ import annotations

import asyncio
import os
from contextlib import aclosing, suppress
from random import Random

import pytest

from fivespot.adapters.kube.client.backoff import JITTER
from tests.faults.seeded.laws import Laws
from tests.faults.seeded.office import CLOSED, KILLED, RECLAIMED, Office, random_fault
from tests.faults.seeded.replicas import Deployment
from tests.support.site.lab import lab
from tests.support.site.virtual_time import VirtualClock, run_virtually

_USUAL = range(24)
_SETTLES = 400.0
"""Seconds, more than the longest back-off."""


def _seeds() -> list[int]:
    first, _, last = os.environ.get("FIVESPOT_SEEDS", "").partition("-")
    return list(range(int(first), int(last or first) + 1) if first else _USUAL)


async def _settle(office: Office, laws: Laws) -> None:
    """Wait until each desk has reached its target."""
    here = office.here

    def astray() -> list[str]:
        reclaimed = "Disabled" if office.desks[RECLAIMED].held else "Active"
        return [
            name
            for name, phase in {RECLAIMED: reclaimed, KILLED: "Terminated", CLOSED: "Inactive"}.items()
            if here.phase(name) != phase or bool(here.made(name)) != (phase == "Active")
        ]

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


@pytest.mark.parametrize("seed", _seeds())
def test_owners_get_their_machines_back(seed: int) -> None:
    office, laws = run_virtually(lambda clock: morning(clock, seed))
    assert not laws.broken, "\n".join(map(str, (*office.weather.ends, *office.desks.values())))
