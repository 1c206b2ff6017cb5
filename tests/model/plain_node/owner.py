"""The owner of a plain Node and its agent, and what the spec says about them: `awayFor` and `keepAwake`.

The agent is the real decision. These moves try the controller with each order of its writes: they are lost
until `agent_reports`, and only the host's uptime passes. In `tests/model/agent/`, both share one clock.
"""

from collections.abc import Callable
from datetime import timedelta
from typing import Final

import attrs

from fivespot.core import names
from fivespot.core.agent.node import node_state
from tests.model import moves
from tests.model.agent.cluster import ModelCluster, own_host
from tests.model.laws import LawBroken
from tests.model.life import Life
from tests.model.plain_node import moves as desk
from tests.model.plain_node.owner_laws import ABSENCE_STEP, counted_steps, words_on
from tests.support.agent_host import commands
from tests.support.agent_host.host import Host
from tests.support.agent_host.network import Link
from tests.support.agent_host.old_agent import old_agent_writes

BY_HAND: Final = "maintenance"
"""The reason of an operator's request."""
PROGRAM: Final = "java"


# The spec


def toggle_away_for(life: Life) -> bool:
    return moves.toggle(life, "away")


def change_away_for(life: Life) -> bool:
    return "away" in life.edits and moves.toggle(life, "longer")


def toggle_keep_awake(life: Life) -> bool:
    return moves.toggle(life, "awake")


# People


def owner_comes(life: Life) -> bool:
    """Start a listed program. The agent notices at once, but its request is a move of its own."""
    if life.desk.host.program:
        return False
    own_host(life).start_program(PROGRAM)
    return True


def owner_leaves(life: Life) -> bool:
    if not life.desk.host.program:
        return False
    own_host(life).end_program()
    life.desk = attrs.evolve(life.desk, requests=0)
    return True


def owner_keeps(life: Life) -> bool:
    """Run `5spot-agent request --until` for an hour. The request that follows is a move of its own."""
    return life.kept_until is None and _change_keep(life, commands.keep)


def owner_cancels(life: Life) -> bool:
    return life.kept_until is not None and _change_keep(life, commands.cancel)


def _change_keep(life: Life, command: Callable[[Host], object]) -> bool:
    if life.fake.node is None or not life.desk.host.runs:
        return False
    host = own_host(life)
    _end_pause(host)
    host.link = Link.WRITES_ONLY_KEEPS
    command(host)
    _end_pause(host)
    host.link = Link.LOSES_WRITES
    return True


def half_a_minute_passes(life: Life) -> bool:
    """Make the last heartbeat older than what follows."""
    if life.desk.reported_at != life.now:
        return False
    life.wait_until(life.now + timedelta(seconds=30))
    return True


def operator_requests(life: Life) -> bool:
    if not life.lent or not desk.owner_asks(life):
        return False
    ModelCluster(life).annotate({names.RECLAIM_REASON: BY_HAND})
    return True


# The agent


def toggle_agent(life: Life) -> bool:
    """Stop the agent, and leave its last heartbeat on the Node. Or start it: it counts from the beginning."""
    life.silent = not life.silent
    return _replace_agent(life)


def agent_restarts(life: Life) -> bool:
    return counted_steps(life.desk.host) > 0 and _replace_agent(life)


def toggle_old_agent(life: Life) -> bool:
    """Replace the agent by one from before `awayFor`, or upgrade it."""
    life.desk = attrs.evolve(life.desk, old=not life.desk.old)
    return _replace_agent(life)


def _replace_agent(life: Life) -> bool:
    if life.silent or life.desk.old:
        own_host(life).stop_agent()
    else:
        own_host(life).start_agent()
    return True


def _reaches_node(life: Life) -> bool:
    node = life.fake.node
    return life.desk is not None and not life.silent and node is not None and node.reachable


def absence_grows(life: Life) -> bool:
    """Let the agent count one more step. After a new list or limit, it begins again."""
    if not _reaches_node(life) or life.desk.host.program or life.desk.old:
        return False
    before = life.desk
    host = own_host(life)
    _sync(host)
    counted = counted_steps(host)
    needed = 2 if "longer" in life.edits else 1
    if counted >= needed or not host.listed:
        life.desk = before
        return False
    for _ in range(ABSENCE_STEP):
        host.advance(ABSENCE_STEP / 3)
        if counted_steps(host) > counted:
            return True
    raise LawBroken("the agent counts no absence")


def agent_reports(life: Life) -> bool:
    """Let the agent's writes arrive, if they request the host or say something new."""
    if not _reaches_node(life):
        return False
    trial = life.copy()
    _write(trial)
    if _written(trial) == _written(life):
        return False
    _write(life)
    return True


def _written(life: Life) -> object:
    node = life.fake.node
    return words_on(node), node.annotations.get(names.RECLAIM_REASON), life.kept_until


def _write(life: Life) -> None:
    host = own_host(life)
    if life.desk.old:
        host.cluster.annotate(old_agent_writes(node_state(host.cluster.body()), host.program, life.now))
        return
    host.link = Link.UP
    _sync(host)
    host.link = Link.LOSES_WRITES


def _sync(host: Host) -> None:
    """Let the agent read its Node now, and check its host."""
    commands.status(host)
    _end_pause(host)
    host.check()
    _end_pause(host)


def _end_pause(host: Host) -> None:
    host.advance(max(0, host.agent.sync.not_before - host.uptime))


GOES_ON: Final = (agent_reports, absence_grows)
"""The moves that happen without a user."""


def mend(life: Life) -> None:
    """Let the owner leave, and a present agent run. `keepAwake` goes, because its renewals never end."""
    if "awake" in life.edits:
        toggle_keep_awake(life)
    if life.desk is None:
        return
    for applies, move in ((life.silent, toggle_agent), (life.desk.old, toggle_old_agent)):
        if applies:
            move(life)
    owner_leaves(life)
