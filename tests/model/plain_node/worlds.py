"""Small closed worlds, and scenarios, of a machine with `spec.node`."""

from collections.abc import Mapping, Sequence

import attrs

from fivespot.core.decision.actions import Part
from tests.model import life as lives
from tests.model import mishaps, moves, neighbours
from tests.model.moves import ACTIVE, INACTIVE, NOT_FOUND, UNREADABLE, Move
from tests.model.plain_node import moves as desk
from tests.model.plain_node import states
from tests.model.scenarios import UP, Step, Told, goes_on, happens
from tests.model.worlds import EXPIRES, KEPT, OF_BOTH_WAYS, SECOND_DRAINS, World

LIMIT = 800


def begins(*edits: str, closed: bool = True) -> Step:
    """Return the first step: the machine names a Node that consents, and has not been reconciled yet."""

    def step(told: Told) -> None:
        fresh, life = lives.start(edits=frozenset({"node", *edits})), told.life
        life.fake, life.edits = fresh.fake, fresh.edits
        life.fake.node = states.registered(closed=closed)

    return step


_OPEN = (begins(), *UP)
_BUSY = (*_OPEN, happens(desk.pod_arrives))
_DRAINING = (*_BUSY, happens(moves.toggle_budget, INACTIVE))
STARTS: Mapping[str, Sequence[Step]] = {
    "new": (begins(),),
    "new and open": (begins(closed=False),),
    "new, without an agent": (begins("no agent"),),
    "closed": (*_OPEN, happens(INACTIVE), goes_on),
    "scanning": (begins(), happens(ACTIVE)),
    "open": _OPEN,
    "busy": _BUSY,
    "draining": _DRAINING,
    "queued": (*_OPEN, *SECOND_DRAINS, happens(desk.pod_arrives, INACTIVE)),
    "with a volume": (*_OPEN, happens(moves.pod_with_a_volume_appears)),
    "with notice": (*_OPEN, happens(moves.toggle_notice, moves.ENDS_LATE)),
    "stopping": (*_BUSY, happens(desk.owner_asks)),
    "held": (*_BUSY, happens(desk.owner_asks), goes_on),
    "asleep": (*_BUSY, happens(moves.lose_node)),
    "evicted": (*_BUSY, happens(INACTIVE)),
    "with a replica": (*_OPEN, happens(desk.pod_is_placed)),
    "protecting a replica": (*_OPEN, happens(INACTIVE, moves.toggle_budget, desk.pod_is_placed)),
    "expired": (*_OPEN, happens(INACTIVE), EXPIRES),
    "never answered": (begins(closed=False), happens(NOT_FOUND)),
    "busy, and shared": (*_BUSY, happens(neighbours.second_on_same_host)),
    "let go": (*_OPEN, KEPT, goes_on, happens(desk.taint_is_removed)),
}


def _world(starts: Sequence[str], *some: Move, crashes: bool = False) -> World:
    return World((*some, *desk.GOES_ON), starts=starts, crashes=crashes, limit=LIMIT, steps=STARTS)


WORLDS = {
    **{
        name: attrs.evolve(world, moves=(*world.moves, *desk.GOES_ON), steps=STARTS)
        for name, world in OF_BOTH_WAYS.items()
    },
    "evenings, mornings and crashes": _world(
        ("closed", "busy"), ACTIVE, INACTIVE, desk.pod_arrives, crashes=True
    ),
    "consent, and who else has the Node": _world(
        ("new", "new and open", "busy", "draining", "stopping"),
        *(desk.toggle_consent, desk.toggle_control_plane, desk.toggle_rival),
        *(ACTIVE, INACTIVE, moves.delete_object),
    ),
    "loans that lose their consent": _world(
        ("scanning", "busy", "draining", "queued", "asleep"),
        *(desk.toggle_consent, desk.consent_moves_away, desk.owner_asks, moves.toggle_kill),
        *(moves.toggle_pause, moves.delete_object),
        crashes=True,
    ),
    "Nodes that register again": _world(
        ("closed", "busy", "stopping"),
        *(desk.node_is_deleted, desk.node_registers_open, desk.node_registers_closed, desk.toggle_consent),
        *(desk.another_computer_registers, ACTIVE, INACTIVE),
    ),
    "Nodes that return with their pods": _world(
        ("closed", "busy", "draining", "stopping", "held"),
        *(desk.node_returns_open, desk.node_returns_closed, desk.owner_asks, moves.toggle_kill),
        *(moves.toggle_pause, moves.delete_object, moves.next_action_fails, desk.taint_is_removed),
        crashes=True,
    ),
    "an administrator's cordons and taints": _world(
        ("closed", "scanning", "busy", "draining", "held"),
        *(desk.toggle_cordon, desk.taint_is_removed, ACTIVE, INACTIVE, moves.delete_object),
    ),
    "owners, holds and old agents": _world(
        ("closed", "scanning", "draining", "stopping", "held"),
        *(desk.owner_asks, moves.release_reclaim, moves.work_is_stopped, moves.restore, ACTIVE, INACTIVE),
        crashes=True,
    ),
    "switches and pauses": _world(
        ("closed", "scanning", "busy", "draining"),
        *(moves.toggle_kill, moves.toggle_enabled, moves.toggle_pause, moves.delete_object, desk.owner_asks),
        crashes=True,
    ),
    "pods that arrive and come back": _world(
        ("closed", "draining", "held", "with a volume"),
        *(desk.pod_arrives, desk.pod_that_skips_drains_arrives, moves.toggle_budget, desk.HOLD),
        *(moves.toggle_kill, INACTIVE),
    ),
    "desks that sleep": _world(
        ("new, without an agent", "closed", "scanning", "busy", "draining"),
        *(moves.lose_node, desk.host_wakes, desk.pod_arrives, ACTIVE, INACTIVE),
    ),
    "desks that sleep with their pods": _world(
        ("asleep", "evicted"),
        *(moves.lose_node, desk.host_wakes, desk.toggle_out_of_service, moves.toggle_kill, ACTIVE, INACTIVE),
        moves.delete_object,
    ),
    "pods that are placed, and their time": _world(
        ("with a replica", "protecting a replica"),
        *(desk.pod_is_placed, desk.pod_arrives, desk.a_minute_passes, desk.toggle_cordon, ACTIVE, INACTIVE),
        *(moves.delete_object, moves.controller_restarts),
    ),
    "Nodes that change hands": _world(
        ("held", "draining", "closed"),
        *(desk.consent_moves_here, desk.consent_moves_away, desk.machine_is_created_again, ACTIVE),
        *(moves.release_reclaim, moves.toggle_foreign_finalizer, moves.delete_object, desk.toggle_cordon),
    ),
    "agents that are required, or silent": _world(
        ("new", "closed", "scanning"),
        *(desk.AGENT_REQUIRED, desk.NO_AGENT, moves.toggle_agent, desk.INVALID, ACTIVE, INACTIVE),
    ),
    "agents that are optional": _world(
        ("closed", "scanning"), desk.AGENT_OPTIONAL, moves.toggle_agent, moves.toggle_pause, ACTIVE, INACTIVE
    ),
    "notice and overrides": _world(
        ("new and open", "with notice", "closed"),
        *(moves.ENDS_SOON, moves.toggle_pause, moves.override_on_for_an_hour, moves.override_off),
        *(INACTIVE, NOT_FOUND),
    ),
    "Nodes and pods that are unreadable or stale": _world(
        ("closed", "busy", "draining", "stopping"),
        *(moves.toggle_child, UNREADABLE[Part.PODS], desk.NODE_LAGS, moves.next_action_fails),
        *(ACTIVE, INACTIVE, moves.delete_object),
    ),
    "outages, restores and clocks": _world(
        ("busy", "scanning", "draining"),
        *(mishaps.OUTAGES[name] for name in ("the window ends", "killed", "deleted")),
        *(moves.restore, NOT_FOUND, moves.clock_is_set_back, moves.controller_restarts),
    ),
}
EVERYTHING = tuple(dict.fromkeys(move for world in WORLDS.values() for move in world.all_moves))

_EVENING = (happens(ACTIVE), goes_on)
SCENARIOS: Mapping[str, Sequence[Step]] = {
    "a Node: opening": _OPEN,
    "a Node: two nights": (*_BUSY, happens(INACTIVE), goes_on, *_EVENING),
    "a Node: open at first sight": (begins(closed=False), goes_on),
    "a Node: a drain that times out": (*_DRAINING, goes_on),
    "a Node: a change of mind during the drain": (*_DRAINING, *_EVENING),
    "a Node: the kill switch, taken back": (*_BUSY, happens(moves.toggle_kill, moves.toggle_kill), goes_on),
    "a Node: a reclaim, released": (*STARTS["held"], happens(moves.release_reclaim), goes_on),
    "a Node: a pod that returns to the closed Node": (
        *STARTS["closed"],
        *(happens(desk.pod_arrives), goes_on) * 2,
        happens(moves.controller_restarts),
    ),
    "a Node: a desk that sleeps through the morning": (
        *STARTS["asleep"],
        happens(INACTIVE, desk.host_wakes),
        goes_on,
    ),
    "a Node: a hold that changes hands": (*STARTS["held"], happens(desk.consent_moves_here), goes_on),
    "a Node: it returns open in a loan": (*_BUSY, happens(desk.node_returns_open), goes_on),
    "a Node: it returns closed in a drain": (*_DRAINING, happens(desk.node_returns_closed), goes_on),
    "a Node: deletion": (*_BUSY, happens(moves.delete_object), goes_on),
    "a Node: a restored backup": (*_DRAINING, happens(moves.restore), goes_on),
}
