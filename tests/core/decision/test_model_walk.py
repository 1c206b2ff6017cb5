"""Breadth-first walks through everything that can happen to a machine in small closed worlds.

`life.py` has the world, `moves.py` the moves, `worlds.py` the moves of each world, and `walk.py` the walk.

There are about 54,000 states and 225,000 edges. Each world has only some of the moves, so most worlds are walked completely, with these
moves in every order. Larger ones, such as the world with every move, are walked up to a limit. A state consists of the existing objects
and the stored status. Of times, it only counts whether they have passed.
"""

import functools

import pytest

from fivespot.core.decision.phase import Phase
from tests.core.decision.laws import ALLOWED
from tests.core.decision.walk import Walk, walk
from tests.core.decision.worlds import PLENTY, WORLDS

# The tests share the walks, so one worker runs them all.
pytestmark = [pytest.mark.xdist_group("walks"), pytest.mark.slow]

CLOSED = [name for name, world in WORLDS.items() if world.limit == PLENTY]


@functools.cache
def walked(name: str) -> Walk:
    world = WORLDS[name]
    return walk(world.all_moves, crashes=world.crashes, limit=world.limit)


@pytest.mark.parametrize("world", WORLDS)
def test_every_reachable_decision_keeps_the_laws(world):
    assert walked(world).broken[:3] == []


@pytest.mark.parametrize("world", WORLDS)
def test_reconciles_alone_end_in_every_state(world):
    assert walked(world).restless[:3] == []


@pytest.mark.parametrize("world", WORLDS)
def test_machine_reaches_its_target_from_every_state(world):
    """This requires that no faults occur any more."""
    assert walked(world).stranded[:3] == []


@pytest.mark.parametrize("world", CLOSED)
def test_walk_visits_every_state(world):
    assert walked(world).complete


@pytest.mark.parametrize("world", WORLDS)
def test_walk_visits_many_states(world):
    found = walked(world)
    assert len(found.states) > 1000
    assert found.at_rest > 100


ARGUED: dict[Phase | None, set[Phase]] = {
    # An unrecorded Machine appears, in a state that needs more than one fault.
    None: {Phase.EMERGENCY_REMOVE},
    Phase.INACTIVE: {Phase.ACTIVE, Phase.EMERGENCY_REMOVE},
    Phase.DISABLED: {Phase.ACTIVE, Phase.EMERGENCY_REMOVE},
    Phase.TERMINATED: {Phase.ACTIVE, Phase.EMERGENCY_REMOVE},
    # All objects vanish at once, and the machine is unwanted.
    Phase.ACTIVE: {Phase.INACTIVE, Phase.DISABLED, Phase.TERMINATED},
    # The kill switch is set when the last object is gone and the hold is not stored yet.
    Phase.EMERGENCY_REMOVE: {Phase.TERMINATED},
}
"""Allowed phase changes that no walk meets. Error is missing, because the walks have no failing actions."""


def _met() -> dict[Phase | None, set[Phase]]:
    met: dict[Phase | None, set[Phase]] = {}
    for name in WORLDS:
        for before, after in walked(name).changes:
            if after is not None:
                met.setdefault(before, set()).add(after)
    return met


def test_every_allowed_phase_change_is_reachable_or_argued():
    """The table of phase changes allows nothing that cannot happen."""
    met = _met()
    for before, allowed in ALLOWED.items():
        if before is Phase.ERROR:
            continue
        known = met.get(before, set()) | ARGUED.get(before, set()) | {Phase.ERROR, before}
        assert allowed <= known, before


def test_every_phase_change_is_allowed():
    for before, after in _met().items():
        assert after <= ALLOWED[before] | {before}, before
