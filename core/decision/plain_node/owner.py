"""Whether the owner needs the host of a plain Node, by its marks and its agent's answer (ADR/0065).

With `spec.reclaim.awayFor`, a Node opens after two answers. The first one begins the loan. The second one
comes after that, so it is no leftover of an agent that has stopped.
"""

from datetime import datetime, timedelta
from typing import Final

from fivespot.core import names
from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.duration import Duration
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.node.agent_duties import is_asked, is_confirmed
from fivespot.core.decision.node.lease import renewal_of
from fivespot.core.decision.observation import MachineView, NodeView, Observation
from fivespot.core.decision.plain_node import messages
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.want.owner import SILENT, Owner
from fivespot.core.instant import later
from fivespot.core.protocol import keys
from fivespot.core.protocol.heartbeat import Answer, Heartbeat

_ANSWER_COUNTS: Final = timedelta(minutes=3)
"""For how long after the beginning of a loan the second answer opens the Node."""


def owner_of(
    obs: Observation,
    node: NodeView | None,
    since: datetime | None,
    now: datetime,
    policy: Policy,
    *,
    tainted: bool,
) -> Owner:
    """Return what our Node says. `since` is the beginning of its loan, and None without one."""
    machine, away_for = obs.machine, obs.machine.intent.away_for
    if node is None:
        return _as_stored(machine, now) if isinstance(obs.node, Unknown) else SILENT
    if (until := _kept_until(node, now)) is not None:
        return Owner(reasons.KEPT_BY_OWNER, messages.kept(node.name, until), until, is_read=True)
    if away_for is None:
        return Owner(is_read=True)
    answer = _answer(machine, node, now)
    away = answer is not None and answer.is_away
    check_at = keys.WANTED_UNTIL.on(node)
    if check_at is not None and policy.label_hours and now < renewal_of(check_at):
        check_at = renewal_of(check_at)
    if since is None:
        # The gate reports a Node that is not Ready, and a pause. No agent can be asked then.
        askable = node.ready and (is_asked(node, now) or names.PAUSED not in machine.metadata.annotations)
        waits = askable and not (away and tainted)
    elif tainted:
        # A drain is finished. Else the Node is about to open, and `opening.py` waits for a heartbeat.
        goes_on = machine.status.shutdown is None and (away or names.AGENT_HEARTBEAT not in node.annotations)
        too_late = later(since, _ANSWER_COUNTS if away else policy.scan_wait)
        waits = not (goes_on and since <= now < too_late)
        check_at = min(too_late, check_at or too_late)
    else:
        waits = _was_found_open(machine, node)
    if not waits:
        return Owner(is_read=True, is_away=away and since is None, check_at=check_at)
    return Owner(reasons.WAITING_FOR_OWNER, _waiting(node, away_for, answer), is_read=True, check_at=check_at)


def _kept_until(node: NodeView, now: datetime) -> datetime | None:
    until = keys.KEPT_UNTIL.on(node)
    return until if until is not None and now < until else None


def _answer(machine: MachineView, node: NodeView, now: datetime) -> Heartbeat | None:
    """Return the heartbeat if it answers the present question."""
    spec, away_for, beat = machine.spec, machine.intent.away_for, keys.HEARTBEAT.on(node)
    current = away_for is not None and node.annotations.get(names.AWAY_FOR) == away_for.text
    return beat if spec and beat and current and is_asked(node, now) and is_confirmed(spec, beat) else None


def _was_found_open(machine: MachineView, node: NodeView) -> bool:
    """Whether no agent has vouched for an open Node: we have not opened it, or it is in a drain."""
    draining = machine.status.shutdown is not None and names.CORDONED_BY in node.annotations
    return draining or names.LENT_SINCE not in node.annotations


def _waiting(node: NodeView, away_for: Duration, answer: Heartbeat | None) -> str:
    if answer is None or answer.is_away:
        return messages.awaits_agent(node.name, away_for.text)
    return messages.awaits_owner(
        node.name, away_for.text, lock_unreported=answer.answer is Answer.LOCK_UNREPORTED
    )


def _as_stored(machine: MachineView, now: datetime) -> Owner:
    """While the Node cannot be read, its last word counts."""
    stored = condition(machine.status.conditions, reasons.SCHEDULED)
    if stored is None or machine.status.decided_by != Decider.OWNER.value:
        return SILENT
    until = machine.status.next_transition
    if stored.reason == reasons.KEPT_BY_OWNER and until is not None and now < until:
        return Owner(stored.reason, messages.kept(machine.intent.node_name, until), until)
    if machine.intent.away_for is None:
        return SILENT
    return Owner(reasons.WAITING_FOR_OWNER, messages.owner_unknown(machine.intent.node_name))
