"""Random lives with moves at any time, crashes and failing writes; and which machines a provider affects."""

from random import Random
from types import ModuleType

import pytest

from fivespot.core.decision.phase import PHASES_WITHOUT_OBJECTS, Phase
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.machine_story import MachineStory
from fivespot.core.library.simulation.run import simulate
from fivespot.core.times.instant import parse_instant
from tests.model import life as lives
from tests.model import moves, worlds
from tests.model.faulty_ports import ACTION_FAULTS, STATUS_FAULTS
from tests.model.life import Life
from tests.model.moves import ACTIVE
from tests.model.plain_node import worlds as plain
from tests.model.recovery import GOES_ON, behave
from tests.support.builders import Manifest, capital_markets, provider, reference, scheduled_machine
from tests.support.sizes import seeds

FAULTS = (*ACTION_FAULTS, "NameConflict", *STATUS_FAULTS)
STEPS = 60


def _live(chance: Random, trail: list[str], way: ModuleType) -> Life:
    """Return a random life in which only a few kinds of moves happen, so that it gets further.

    The ports check every law on every decision and action.
    """
    world = chance.choice(list(way.WORLDS.values()))
    trail.append(chance.choice(world.starts))
    life = world.lives[trail[0]].copy()
    menu = (ACTIVE, *world.moves[:6], *chance.sample(way.EVERYTHING, chance.randint(2, 10)), *GOES_ON)
    for _ in range(STEPS):
        for _ in range(chance.choice((0, 0, 1, 1, 1, 2, 3))):
            move = chance.choice(menu)
            trail.append(move.__name__)
            if not move(life):
                trail.pop()
        if chance.random() < 0.15:
            life.fault, life.fault_after = chance.choice(FAULTS), chance.randint(0, 3)
            life.fault_times = chance.randint(1, 4)
            trail.append(f"{life.fault} after {life.fault_after}, {life.fault_times} times")
        if life.fake.gone:
            break
        crash = chance.choice((None, None, None, None, 0, 1, 2))
        trail.append("pass" if crash is None else f"crash after {crash}")
        life.step(crash)
        _check(life)
    return life


def _check(life: Life) -> None:
    status = life.fake.machine.status
    assert not status.ready or status.phase == Phase.ACTIVE.value
    assert status.phase not in PHASES_WITHOUT_OBJECTS or status.shutdown is None


@pytest.mark.parametrize(("way", "count"), [(worlds, 400), (plain, 120)], ids=["Cluster API", "a Node"])
def test_random_life_keeps_all_laws_and_reaches_its_target(way, count):
    for seed in seeds(8, count):
        trail: list[str] = []
        try:
            behave(_live(Random(seed), trail, way))
        except AssertionError as error:
            pytest.fail(f"seed {seed}: {' > '.join(trail)}: {error}")


def test_error_phase_ends_when_the_step_succeeds():
    """The action fails for an hour, and then succeeds."""
    life = lives.start("active")
    life.step()
    life.fault, life.fault_times = "Unavailable", 3
    life.step()
    moves.an_hour_passes(life)
    life.step()
    assert life.fake.machine.status.phase == Phase.ERROR.value
    behave(life)
    assert life.fake.machine.status.phase == Phase.ACTIVE.value


# Which machines a provider affects

START, END = parse_instant("2026-03-02T00:00:00Z"), parse_instant("2026-03-09T00:00:00Z")
DESKS, LABS = "desks", "labs"


def _in(namespace: str, manifest: Manifest) -> Manifest:
    return {**manifest, "metadata": {**manifest["metadata"], "namespace": namespace}}


def _machine(namespace: str, name: str, *provider: str) -> Manifest:
    return _in(namespace, scheduled_machine(name, schedule=reference(*provider)))


MACHINES = (
    _machine(DESKS, "desk-1", "nights"),
    _machine(DESKS, "desk-2", "nights", "CapitalMarketsSchedule"),
    _machine(DESKS, "desk-3", "days"),
    _machine(LABS, "lab-1", "nights"),
)


def _open(namespace: str, name: str, hours: str) -> Manifest:
    hours_of_day = {"daysOfWeek": ["mon-fri"], "hoursOfDay": [hours]}
    return _in(namespace, provider("TimeBasedSpotSchedule", name, **hours_of_day))


PROVIDERS = (
    _open(DESKS, "nights", "9-17"),
    _in(DESKS, capital_markets("nights")),
    _open(DESKS, "days", "0-23"),
    _open(LABS, "nights", "20-22"),
)
"""The provider of each of the machines, in order."""


def _stories(*providers: Manifest) -> dict[str, MachineStory]:
    run = simulate(Fleet.from_documents([*MACHINES, *providers], strict=False), start=START, end=END)
    assert not run.problems
    return {story.name: story for story in run.machines}


def _changed(*providers: Manifest) -> set[str]:
    """Return the machines whose week differs from the week with the original providers."""
    usual, now = _stories(*PROVIDERS), _stories(*providers)
    return {name for name in usual if usual[name].intervals != now[name].intervals}


def test_every_machine_of_the_fleet_changes_state():
    """Otherwise, the tests below would compare nothing."""
    assert all(story.hours_active > 10 for story in _stories(*PROVIDERS).values())
    assert len({story.intervals for story in _stories(*PROVIDERS).values()}) == len(MACHINES)


@pytest.mark.parametrize(("gone", "machine"), [*enumerate(["desk-1", "desk-2", "desk-3", "lab-1"])])
def test_missing_provider_affects_only_its_own_machine(gone, machine):
    assert _changed(*PROVIDERS[:gone], *PROVIDERS[gone + 1 :]) == {machine}


def test_changed_provider_affects_only_its_own_machine():
    assert _changed(_open(DESKS, "nights", "3-5"), *PROVIDERS[1:]) == {"desk-1"}


def test_provider_in_another_namespace_is_not_used():
    assert _changed(*PROVIDERS, _open("attic", "nights", "3-5")) == set()
