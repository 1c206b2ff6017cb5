"""What a plain Node reports about its owner, by its annotations and its agent's answer (ADR/0065).

With `spec.reclaim.awayFor`, only a living agent opens a Node. `_OWNER_WAITS` has a row for each state:

| state         | the owner has the host                                                              |
| ------------- | ----------------------------------------------------------------------------------- |
| closed, asked | until the agent says "away": that begins the loan                                   |
| about to open | again, unless the agent repeats that in time: the first answer may be a dead one's  |
| open          | if we have not opened it, its host stops, or its agent keeps ignoring a trigger     |
| being drained | until the agent says "away" anew: that cancels the drain                            |
"""

from collections.abc import Callable, Mapping
from datetime import datetime, timedelta
from enum import Enum, auto
from typing import Final, NamedTuple

from fivespot.core import names
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.node.agent_features import (
    announces_stop,
    ignored_triggers,
    is_asked,
    is_confirmed,
    is_overdue,
)
from fivespot.core.decision.node.lease import next_check_of
from fivespot.core.decision.observation import MachineView, NodeView, Observation
from fivespot.core.decision.owner import messages
from fivespot.core.decision.owner.host import SILENT, HostReport, last_report
from fivespot.core.decision.plain_node.steps import has_taint
from fivespot.core.decision.policy import Policy
from fivespot.core.instant import later
from fivespot.core.protocol import keys
from fivespot.core.protocol.heartbeat import Heartbeat, OwnerReport
from fivespot.core.protocol.node_metadata import LONGEST_KEEP

_ANSWER_COUNTS: Final = timedelta(minutes=3)
"""For how long an answer shows that the agent lives."""
_CLOCKS_DIFFER: Final = timedelta(minutes=10)


class _State(Enum):
    CLOSED = auto()
    OPENING = auto()
    OPEN = auto()
    DRAINING = auto()


class _Seen(NamedTuple):
    """The input of the rules in `_OWNER_WAITS`.

    `away` is true if the agent's heartbeat replies to the present ask that the owner is away. `too_late` is
    when a Node that is about to open stops waiting for its agent.
    """

    obs: Observation
    node: NodeView
    now: datetime
    away: bool
    too_late: datetime | None


def _while_closed(it: _Seen) -> bool:
    """Whether a closed Node waits for its owner: it does until the agent reports that the owner is away."""
    # No agent can be asked on a Node that is not Ready, or during a pause. The gate reports these.
    paused = names.PAUSED in it.obs.machine.metadata.annotations and not is_asked(it.node, it.now)
    return it.node.ready and not paused and not (it.away and has_taint(it.node))


def _while_opening(it: _Seen) -> bool:
    """Whether an opening is called off, because the agent has not repeated in time that the owner is away.

    `it.too_late` is the end of that time. Until then, a Node without a heartbeat keeps waiting. The
    repetition is needed because the first report may be from an agent that has died since.
    """
    in_time = it.too_late is not None and it.now < it.too_late
    return not (in_time and (it.away or keys.HEARTBEAT.on(it.node) is None))


def _while_open(it: _Seen) -> bool:
    """Whether an open Node must close: we did not open it, its host stops, or its agent ignores a trigger."""
    return (
        names.LENT_SINCE not in it.node.annotations or announces_stop(it.node) or _keeps_ignoring_trigger(it)
    )


def _keeps_ignoring_trigger(it: _Seen) -> bool:
    """Whether the agent has left a trigger of the spec unconfirmed for too long.

    Such an agent could miss the owner, so the open Node has to close.
    """
    spec = it.obs.machine.spec
    if spec is None or not (ignored := ignored_triggers(spec.triggers, it.node)):
        return False
    # A restart forgets the heartbeats. That must not cancel a removal that waits for its turn.
    removal = it.obs.machine.status.shutdown
    if removal is not None and removal.cause == Decider.OWNER.value:
        return True
    beat = it.obs.heartbeat
    return beat is not None and any(is_overdue(each, spec, it.node, beat.repeated_for) for each in ignored)


def _while_draining(it: _Seen) -> bool:
    """Whether the drain continues: only a fresh report that the owner is away cancels it."""
    beat = it.obs.heartbeat
    removal = it.obs.machine.status.shutdown
    if not it.away or beat is None or not beat.renewed or beat.age >= _ANSWER_COUNTS:
        return True
    # Only an answer after its start cancels a removal, and none starts during a pause.
    answered_at = it.now - it.obs.clock_set_by - beat.age
    return removal is not None and (removal.started_at is None or answered_at < removal.started_at)


_OWNER_WAITS: Final[Mapping[_State, Callable[[_Seen], bool]]] = {
    _State.CLOSED: _while_closed,
    _State.OPENING: _while_opening,
    _State.OPEN: _while_open,
    _State.DRAINING: _while_draining,
}


def owner_facts(
    obs: Observation, node: NodeView | None, since: datetime | None, now: datetime, policy: Policy
) -> HostReport:
    """Return what the Node's annotations and its agent report about the owner.

    `since` is when the loan began; None if the host is not lent.

    The report has the end of the owner's keep, whether `spec.reclaim.awayFor` keeps the Node closed and why,
    and when to check again. If the Node cannot be read, it is rebuilt from status.
    """
    machine = obs.machine
    away_for = obs.machine.intent.away_for
    if node is None:
        return last_report(machine, now) if isinstance(obs.node, Unknown) else SILENT
    if (kept_until := _kept_until(machine, node, now)) is not None or away_for is None:
        return HostReport(kept_until, is_read=True)
    state = _state_of(machine, node, since)
    answer = _answer(machine, node, now)
    away = answer is not None and answer.is_away
    too_late = None
    if state is _State.OPENING and since is not None and since <= now:
        too_late = later(since, _ANSWER_COUNTS if away else policy.scan_wait)
    asked_until = keys.WANTED_UNTIL.on(node)
    check_at = min(
        filter(None, (too_late, asked_until and next_check_of(asked_until, now, policy))), default=None
    )
    if not _OWNER_WAITS[state](_Seen(obs, node, now, away, too_late)):
        return HostReport(is_read=True, is_away=away and state is _State.CLOSED, check_at=check_at)
    if machine.spec is not None and (ignored := ignored_triggers(machine.spec.triggers, node)):
        text = messages.awaits_trigger(node.name, ignored[0])
    elif answer is None or away:
        text = messages.awaits_agent(node.name, away_for.text)
    else:
        unreported = answer.answer is OwnerReport.LOCK_UNREPORTED
        text = messages.awaits_owner(node.name, away_for.text, lock_unreported=unreported)
    return HostReport(waiting=text, is_read=True, check_at=check_at)


def _state_of(machine: MachineView, node: NodeView, since: datetime | None) -> _State:
    """Return whether a plain Node is closed, about to open, open, or being drained.

    Each state has its own rule for when the owner has the host. `since` is when the loan began; None if the
    host is not lent.
    """
    if since is None:
        return _State.CLOSED
    tainted = has_taint(node)
    # A removal, the taint and our cordon: any two show a drain. One may be yet to come, or gone already.
    signs = (machine.status.shutdown is not None, tainted, names.CORDONED_BY in node.annotations)
    return _State.DRAINING if sum(signs) > 1 else _State.OPENING if tainted else _State.OPEN


def _kept_until(machine: MachineView, node: NodeView, now: datetime) -> datetime | None:
    """Return when the owner's keep ends, from the Node's `kept-until`; None if no keep applies.

    The result is capped at a week from now, because the agent's clock may have been wrong.
    """
    if (until := keys.KEPT_UNTIL.on(node)) is None or until <= now:
        return None
    # The end in status has passed this check before. If it fails now, our own clock was set back.
    if until == machine.status.kept_until or until <= later(now, LONGEST_KEEP + _CLOCKS_DIFFER):
        return until
    # Whole hours, or status would change in each reconcile until the Node has the new end.
    return later(now, LONGEST_KEEP).replace(minute=0, second=0, microsecond=0)


def _answer(machine: MachineView, node: NodeView, now: datetime) -> Heartbeat | None:
    """Return the heartbeat if it is a valid reply to the present ask whether the owner is away; else None."""
    spec = machine.spec
    away_for = machine.intent.away_for
    beat = keys.HEARTBEAT.on(node)
    current = away_for is not None and node.annotations.get(names.AWAY_FOR) == away_for.text
    return beat if spec and beat and current and is_asked(node, now) and is_confirmed(spec, beat) else None
