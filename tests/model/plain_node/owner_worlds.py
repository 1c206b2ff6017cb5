"""Small closed worlds, and scenarios, about the owner of a desk."""

from collections.abc import Mapping, Sequence

from tests.model import mishaps, moves, worlds
from tests.model.agent.cluster import add_host
from tests.model.moves import ACTIVE, INACTIVE, NOT_FOUND, Move
from tests.model.plain_node import moves as desk
from tests.model.plain_node import owner
from tests.model.plain_node.owner import agent_reports, owner_comes, owner_leaves
from tests.model.plain_node.worlds import begins
from tests.model.scenarios import UP, Step, Told, goes_on, happens
from tests.model.worlds import SECOND_DRAINS, World
from tests.support.agent_host.network import Link

LIMIT = 200


def _has_an_owner(told: Told) -> None:
    add_host(told.life, Link.LOSES_WRITES)


def _cannot_close(told: Told) -> None:
    """The removal is stored, and the controller crashes before its patch."""
    while told.life.view.status.shutdown is None:
        told.life.step(crash_after=1)


def _is_held(told: Told) -> None:
    """End the reclaim, but not its hold."""
    happens(moves.pods_end)(told)
    while told.life.lent:
        happens(moves.time_passes)(told)


_NEW = (begins("away"), _has_an_owner)
_WAITING = (*_NEW, happens(owner_comes, ACTIVE, agent_reports))
_ANSWERED = (*_WAITING, happens(owner_leaves, owner.absence_grows, agent_reports))
_OPEN = (*_ANSWERED, goes_on)
_BUSY = (*_OPEN, happens(desk.pod_arrives))
_HELD = (*_BUSY, happens(owner_comes), goes_on)
_DRAINING = (*_BUSY, happens(moves.toggle_budget, INACTIVE))
_OVERRULED = (*_BUSY, happens(moves.toggle_budget, moves.override_off))
"""A provider that changed its answer twice would count as unsteady, and cancel no drain."""
STARTS: Mapping[str, Sequence[Step]] = {
    "new": _NEW,
    "new and open": (begins("away", closed=False), _has_an_owner, lambda told: ACTIVE(told.life)),
    "open, and not wanted": (begins("away", closed=False), _has_an_owner, _cannot_close),
    "waiting": _WAITING,
    "without an agent": (*_NEW, happens(owner.toggle_agent, ACTIVE)),
    "answered once": _ANSWERED,
    "open": _OPEN,
    "busy": _BUSY,
    "draining": _DRAINING,
    "wanted again in a drain": (*_OVERRULED, happens(owner.half_a_minute_passes, moves.clear_override)),
    "queued": (*_OPEN, *SECOND_DRAINS, happens(desk.pod_arrives, moves.override_off)),
    "closed, with a pod": (*_NEW, goes_on, happens(moves.toggle_budget, desk.pod_arrives)),
    "held": _HELD,
    "held for ten minutes": (*_BUSY, happens(moves.toggle_rejoin_after, owner.operator_requests), _is_held),
    "before its window": (*_OPEN, happens(INACTIVE), goes_on, happens(moves.OPENS_SOON)),
    "held by an operator": (*_BUSY, happens(owner.operator_requests), goes_on),
    "kept": (*_BUSY, happens(owner.owner_keeps, agent_reports)),
    "kept before its window": (*_NEW, goes_on, happens(owner.owner_keeps, ACTIVE)),
    "with an end": (*_WAITING, happens(moves.ENDS_SOON)),
    "awake": (*_BUSY, happens(owner.toggle_keep_awake, agent_reports)),
    "awake in a drain": (*_DRAINING, happens(desk.HOLD, owner.toggle_keep_awake)),
    "a Machine": (*UP, happens(moves.pods_appear, owner.toggle_keep_awake)),
    "a Machine in a drain": (*worlds.STARTS["draining"], happens(owner.toggle_keep_awake)),
}
_VISITS = (owner_comes, owner_leaves)


def _world(starts: Sequence[str], *some: Move, crashes: bool = False) -> World:
    return World((*some, *owner.GOES_ON), starts=starts, crashes=crashes, limit=LIMIT, steps=STARTS)


WORLDS = {
    "owners who come and go": _world(
        ("waiting", "answered once", "busy", "held", "new and open", "open, and not wanted"),
        *_VISITS,
        ACTIVE,
        INACTIVE,
        crashes=True,
    ),
    "agents that stop, or are old": _world(
        ("waiting", "without an agent", "answered once", "held"),
        *(*_VISITS, owner.toggle_agent, owner.agent_restarts, owner.toggle_old_agent),
        *(moves.controller_restarts, desk.taint_is_removed),
    ),
    "awayFor that is edited": _world(
        ("waiting", "answered once", "draining", "held"),
        *(owner_comes, owner.toggle_away_for, owner.change_away_for, owner.toggle_agent, ACTIVE, INACTIVE),
    ),
    "holds that end by themselves, or not": _world(
        ("held", "held by an operator", "kept", "kept before its window"),
        *(owner_leaves, owner.owner_keeps, owner.owner_cancels, moves.restore, moves.toggle_child),
        *(desk.machine_is_created_again, moves.delete_object),
    ),
    "drains that are cancelled": _world(
        ("wanted again in a drain", "queued"),
        *(moves.clear_override, owner_comes, owner.change_away_for, moves.toggle_program, owner.toggle_agent),
        *(owner.half_a_minute_passes, moves.controller_restarts),
    ),
    "requests on a closed Node": _world(
        ("closed, with a pod",),
        *(owner_comes, owner.owner_keeps, desk.a_minute_passes, moves.controller_restarts, desk.pod_arrives),
        *(ACTIVE, moves.toggle_pause, owner.toggle_away_for),
    ),
    "keeps and other causes": _world(
        ("held for ten minutes", "before its window"),
        *(owner.owner_keeps, owner.owner_cancels, moves.release_reclaim, moves.toggle_enabled),
        *(moves.override_on_for_an_hour, moves.toggle_child),
    ),
    "switches while the owner is awaited": _world(
        ("new", "answered once", "with an end", "held"),
        *(owner_leaves, moves.toggle_kill, moves.toggle_pause, moves.override_on_for_an_hour),
        *(moves.override_off, ACTIVE, NOT_FOUND, mishaps.OUTAGE),
    ),
    "hosts that stay awake": _world(
        ("awake", "awake in a drain", "a Machine", "a Machine in a drain"),
        *(owner.toggle_keep_awake, INACTIVE, moves.toggle_budget, moves.toggle_pause, moves.toggle_kill),
        mishaps.OUTAGE,
    ),
}
SCENARIOS: Mapping[str, Sequence[Step]] = {
    "an owner: works late, leaves, plays, and leaves": (*_HELD, happens(owner_leaves), goes_on),
    "an owner: stays away, so the drain is cancelled": (*STARTS["wanted again in a drain"], goes_on),
}
