"""The owner of a plain Node and its agent, and what the spec says about them: `awayFor` and `keepAwake`.

The agent counts the absence by a clock of its own, as a real one does. So its moves take no time.
"""

from datetime import timedelta
from typing import Final

import attrs

from fivespot.core import names
from fivespot.core.agent.config.digest import confirmation
from fivespot.core.agent.node import NodeState, node_state
from fivespot.core.agent.owner.presence import Presence, Sign
from fivespot.core.api.machine_status import ReclaimState
from fivespot.core.instant import format_instant
from fivespot.core.protocol.duties import KEEP_AWAKE, LOAD, WAKE_UP
from fivespot.core.protocol.heartbeat import Heartbeat, of_duty
from fivespot.core.protocol.request import KEEP_REASON
from tests.model import model, moves
from tests.model.life import Life
from tests.model.plain_node import moves as desk
from tests.model.plain_node.owner_laws import loan_of

BY_HAND: Final = "maintenance"
"""The reason of an operator's request."""
_STEP: Final = 30.0
"""Seconds that the agent counts in one move: the short `awayFor`, and half of the long one."""


def _set(life: Life, **changes: object) -> bool:
    before, life.desk = life.desk, attrs.evolve(life.desk, **changes)
    return life.desk != before


def _annotate(life: Life, changes: dict[str, str | None]) -> None:
    merged = {**life.fake.node.annotations, **changes}
    life.fake.node = attrs.evolve(
        life.fake.node, annotations={key: text for key, text in merged.items() if text is not None}
    )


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
    return not life.desk.there and _set(life, there=True, presence=Presence(frozenset({Sign.PROGRAM})))


def owner_leaves(life: Life) -> bool:
    return life.desk.there and _set(life, there=False, presence=Presence(frozenset()), requests=0)


def owner_keeps(life: Life) -> bool:
    """Run `5spot-agent request --until` for an hour."""
    if life.fake.node is None or life.kept_until is not None or life.silent or life.desk.old:
        return False
    _annotate(life, {names.KEPT_UNTIL: format_instant(life.server_time + timedelta(hours=1))})
    life.history.untimed = True
    return True


def owner_cancels(life: Life) -> bool:
    if life.kept_until is None:
        return False
    _annotate(life, {names.KEPT_UNTIL: None})
    return True


def half_a_minute_passes(life: Life) -> bool:
    """Make the last heartbeat older than what follows."""
    if life.desk.reported_at != life.now:
        return False
    life.wait_until(life.now + timedelta(seconds=30))
    return True


def _request(life: Life, reason: str) -> bool:
    if not desk.owner_asks(life):
        return False
    _annotate(life, {names.RECLAIM_REASON: reason})
    return True


def operator_requests(life: Life) -> bool:
    return life.lent and _request(life, BY_HAND)


# The agent


def toggle_agent(life: Life) -> bool:
    """Stop the agent, and leave its last heartbeat on the Node. Or start it: it counts from the beginning."""
    life.silent = not life.silent
    _set(life, presence=Presence(frozenset({Sign.PROGRAM} if life.desk.there else ())))
    return True


def agent_restarts(life: Life) -> bool:
    return not life.silent and life.desk.presence.checked > 0 and _set(life, presence=Presence(frozenset()))


def toggle_old_agent(life: Life) -> bool:
    """Replace the agent by that of the last release, or upgrade it."""
    agent_restarts(life)
    return _set(life, old=not life.desk.old)


def _read(life: Life) -> NodeState | None:
    """Return the Node as the agent reads it; None if the agent cannot."""
    node = life.fake.node
    if life.desk is None or life.silent or node is None or not node.reachable:
        return None
    meta = {"uid": node.uid, "resourceVersion": "", "labels": node.labels, "annotations": node.annotations}
    taints = [{"key": taint.key, "effect": taint.effect} for taint in node.taints]
    return node_state({"metadata": meta, "spec": {"taints": taints}})


def absence_grows(life: Life) -> bool:
    node = _read(life)
    if node is None or life.desk.there or life.desk.old:
        return False
    counted, needed = life.desk.presence.checked, 2 * _STEP if "longer" in life.edits else _STEP
    return counted < needed and _set(life, presence=life.desk.presence.after_check(counted + _STEP, ()))


def agent_reports(life: Life) -> bool:
    """Request the host back, or else write a heartbeat that says something new."""
    node, config, host = _read(life), life.fake.agent_config, life.desk
    if node is None or config is None:
        return False
    # The agent of the last release rests on each closed Node.
    watches = not node.closed or (not node.is_idle and not host.old)
    if watches and node.requested:
        return False
    if watches and host.there:
        return _request(life, model.REQUEST_REASON) and _count_request(life)
    if watches and not host.old and node.is_kept(life.now):
        return _request(life, KEEP_REASON)
    if node.closed and (host.old or not node.is_asked(life.now)):
        return False
    beat = confirmation(config.text)
    if host.old:
        beat = attrs.evolve(beat, fulfilled=beat.fulfilled - {LOAD})
    else:
        beat |= host.presence.answer(host.presence.checked, node, life.now)
        beat |= of_duty(KEEP_AWAKE) if node.awake_until is not None else Heartbeat()
        beat |= of_duty(WAKE_UP) if node.wake_at is not None else Heartbeat()
    if beat == node.heartbeat:
        return False
    _annotate(life, {names.AGENT_HEARTBEAT: beat.words})
    life.scanned |= not node.closed
    _set(life, vouched=(loan_of(life), node.away_for.text) if beat.is_away else None, reported_at=life.now)
    return True


def _count_request(life: Life) -> bool:
    record = life.view.status.reclaim
    if life.lent and not (record is not None and record.state is ReclaimState.HELD):
        _set(life, requests=min(2, life.desk.requests + 1))
    return True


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
