"""Moves and worlds about the later duties of an agent. `hearing_laws.py` has their laws."""

from tests.model import moves
from tests.model.life import Life
from tests.model.plain_node import owner, owner_worlds
from tests.model.scenarios import happens
from tests.model.worlds import World


def toggle_wake_up(life: Life) -> bool:
    return "awake" in life.edits and moves.toggle(life, "wakes")


def _sets_wake_up(life: Life) -> bool:
    """Edit the spec, and let the agent confirm that before the controller is at rest."""
    toggle_wake_up(life)
    life.step()
    return owner.agent_reports(life)


_OWNER = owner_worlds.STARTS
_WAKES = happens(owner.half_a_minute_passes, owner.toggle_keep_awake, _sets_wake_up)
STARTS = {
    "waiting, with wakeUp": (*_OWNER["waiting"], _WAKES),
    "lent for an hour": (*_OWNER["open"], _WAKES, happens(moves.an_hour_passes)),
}
WORLDS = {
    "owners who leave late": World(
        (owner.owner_comes, owner.owner_leaves, moves.an_hour_passes, moves.INACTIVE, *owner.GOES_ON),
        starts=("waiting, with wakeUp", "lent for an hour"),
        crashes=False,
        limit=owner_worlds.LIMIT,
        steps=STARTS,
    ),
}
