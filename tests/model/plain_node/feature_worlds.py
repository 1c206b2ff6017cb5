"""Moves and worlds about the later features of an agent. `hearing_laws.py` has their laws."""

from datetime import timedelta

from tests.model import hearing_laws, moves
from tests.model.life import Life
from tests.model.plain_node import owner, owner_worlds, states
from tests.model.scenarios import happens
from tests.model.worlds import World


def toggle_wake_up(life: Life) -> bool:
    return "awake" in life.edits and moves.toggle(life, "wakes")


def _sets_wake_up(life: Life) -> bool:
    """Edit the spec, and let the agent confirm that before the controller is at rest."""
    toggle_wake_up(life)
    life.step()
    return owner.agent_reports(life)


def toggle_on_load(life: Life) -> bool:
    """Add `onLoad` to a host that is open, or remove it at any time."""
    if "load" not in life.edits and not states.is_open(life.fake.node):
        return False
    life.old_beats = 0
    return moves.toggle(life, "load")


def old_agent_renews(life: Life) -> bool:
    """Let two minutes pass, and the old agent of a lent host repeat its heartbeat."""
    if not life.desk.old or life.silent or not life.lent or life.old_beats >= 2:
        return False
    # The controller counts only what arrives after it has seen the Node with the limit.
    while life.step():
        pass
    life.wait_until(life.now + timedelta(minutes=2))
    if owner.agent_reports(life) or life.renew_heartbeat(states.NODE):
        life.old_beats = life.old_beats + 1 if hearing_laws.ignores_load(life) else 0
    return True


def agent_is_upgraded(life: Life) -> bool:
    return life.desk.old and owner.toggle_old_agent(life)


_OWNER = owner_worlds.STARTS
_WAKES = happens(owner.half_a_minute_passes, owner.toggle_keep_awake, _sets_wake_up)
_OLD = (*_OWNER["busy"], happens(owner.toggle_old_agent, owner.agent_reports))
STARTS = {
    "lent, with an old agent": _OLD,
    "onLoad is ignored once": (*_OLD, happens(toggle_on_load, old_agent_renews)),
    "waiting, with wakeUp": (*_OWNER["waiting"], _WAKES),
    "lent for an hour": (*_OWNER["open"], _WAKES, happens(moves.an_hour_passes)),
}
WORLDS = {
    "onLoad and an old agent": World(
        (old_agent_renews, toggle_on_load, agent_is_upgraded, moves.controller_restarts, *owner.GOES_ON),
        starts=("onLoad is ignored once", "lent, with an old agent"),
        crashes=True,
        limit=owner_worlds.LIMIT,
        steps=STARTS,
    ),
    "owners who leave late": World(
        (owner.owner_comes, owner.owner_leaves, moves.an_hour_passes, moves.INACTIVE, *owner.GOES_ON),
        starts=("waiting, with wakeUp", "lent for an hour"),
        crashes=False,
        limit=owner_worlds.LIMIT,
        steps=STARTS,
    ),
}
