"""When the Node gets a heartbeat, and what that says. A heartbeat lets pods onto the Node (ADR/0048)."""

from typing import Final

from attrs import evolve

from fivespot.core.agent.actions import WriteHeartbeat
from fivespot.core.agent.events import CallFailed, CallFailure, ScanFinished, ShortageRead
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.rules import sleep_lock, wake_timer
from fivespot.core.agent.rules.keeps import undelivered_end
from fivespot.core.agent.rules.scans import scan_result
from fivespot.core.agent.rules.triggers import trigger_states
from fivespot.core.agent.rules.watch import presence_now
from fivespot.core.agent.state import AgentState, Clocks, StepResult
from fivespot.core.protocol.heartbeat import (
    RENEW_AFTER,
    Heartbeat,
    heartbeat_for_feature,
    heartbeat_from_words,
)

_NO_SCAN: Final = Heartbeat(digest="none")
_LOAN_FOLLOWS: Final = 5.0
"""Seconds after the answer that the owner is away in which a loan will probably begin."""


def on_shortage_read(state: AgentState, event: ShortageRead, _clocks: Clocks) -> StepResult:
    """Store the memory shortage that `owner-first` reports, for the next heartbeat."""
    return StepResult(evolve(state, heartbeats=evolve(state.heartbeats, memory_shortage_words=event.words)))


def on_scan_finished(state: AgentState, _event: ScanFinished, _clocks: Clocks) -> StepResult:
    """After a scan of the processes, forget which heartbeat the agent has last tried to write.

    A heartbeat that equals `last_attempted` waits for the next regular sync (see `is_urgent`). The heartbeat
    after a scan must not wait, even if its content is unchanged, because a new loan may depend on it.
    """
    return StepResult(evolve(state, heartbeats=evolve(state.heartbeats, last_attempted=None)))


def due_write(state: AgentState, clocks: Clocks) -> WriteHeartbeat | None:
    """Return the write of the heartbeat that the Node needs now; None if it needs none, or must get none."""
    node = state.node
    if node is None or not _may_write(state, node, clocks):
        return None
    heartbeat = (
        _heartbeat_announcing_stop(state, node)
        or _full_heartbeat(state, node, clocks)
        or _heartbeat_withdrawing_away(state, node, clocks)
    )
    if heartbeat is None:
        return None
    if heartbeat == node.heartbeat and clocks.uptime < state.heartbeats.renew_at:
        return None
    return WriteHeartbeat(node, heartbeat, clocks.now)


def is_urgent(state: AgentState, clocks: Clocks) -> bool:
    """Whether a heartbeat is due that should not wait for the next regular sync.

    If the agent has already tried to write the same heartbeat, the next attempt waits for that sync: the API
    server may just have refused the write.
    """
    write = due_write(state, clocks)
    return write is not None and write.heartbeat != state.heartbeats.last_attempted


def record_write(state: AgentState, write: WriteHeartbeat, clocks: Clocks) -> AgentState:
    """Return the state after a heartbeat was written: when to renew it, and whether a loan is expected."""
    was_away = write.node.heartbeat is not None and write.node.heartbeat.is_away
    expects_loan = write.node.closed and write.heartbeat.is_away and not was_away
    heartbeats = evolve(
        state.heartbeats,
        renew_at=clocks.uptime + RENEW_AFTER,
        expects_loan_until=clocks.uptime + _LOAN_FOLLOWS if expects_loan else 0.0,
        refusal="",
    )
    return evolve(state, heartbeats=heartbeats)


def record_failure(state: AgentState, event: CallFailed) -> AgentState:
    """Return the state after a heartbeat was not written."""
    refusal = event.message if event.failure is CallFailure.REFUSED else ""
    return evolve(state, heartbeats=evolve(state.heartbeats, refusal=refusal))


def current_refusal(state: AgentState, clocks: Clocks) -> str:
    """Return why the cluster forbids the heartbeat that is due; empty if it does not, or if none is due."""
    return state.heartbeats.refusal if due_write(state, clocks) else ""


def _may_write(state: AgentState, node: NodeState, clocks: Clocks) -> bool:
    """A request or keep of the owner has to be written first."""
    if state.settings.once or state.known_node.error or not node.has_agent_label:
        return False
    has_unwritten_keep = undelivered_end(state, clocks) is not None
    if has_unwritten_keep:
        return False
    if node.closed:
        # Here, a request that is not written yet does not stop the heartbeat. A build on the host may start
        # listed programs all the time, and the heartbeat already reports them as the owner's presence.
        return node.asks_if_owner_is_away(clocks.now)
    # An open Node gets no heartbeat once the owner has requested the host.
    has_unwritten_request = bool(state.requests.waiting_matches)
    return state.request_would_end_pods and not has_unwritten_request


def _heartbeat_announcing_stop(state: AgentState, node: NodeState) -> Heartbeat | None:
    """Return the heartbeat that says that a lent host is about to suspend or shut down; else None.

    Unlike a full heartbeat, it lets no pod onto the Node, so it does not wait for a scan of the processes.
    """
    if node.closed or not state.host_is_stopping:
        return None
    return evolve(node.heartbeat or _NO_SCAN, owner_report=None, host_stops=True)


def _full_heartbeat(state: AgentState, node: NodeState, clocks: Clocks) -> Heartbeat | None:
    """Return the full heartbeat; None while the scan, a trigger or the sleep lock has no result yet.

    With a part missing, the heartbeat would say that the agent lacks that feature.
    """
    heartbeat = scan_result(state, clocks)
    if heartbeat is None or sleep_lock.awaits_logind(state):
        return None
    for trigger, trigger_state in trigger_states(state).items():
        if trigger_state.problem is None:
            return None
        heartbeat |= heartbeat_for_feature(trigger, works=not trigger_state.problem)
    if state.heartbeats.memory_shortage_words and not node.closed:
        heartbeat |= heartbeat_from_words(state.heartbeats.memory_shortage_words.split())
    presence = _presence_part(state, node, clocks)
    return heartbeat | presence | sleep_lock.heartbeat_part(state) | wake_timer.heartbeat_part(state)


def _heartbeat_withdrawing_away(state: AgentState, node: NodeState, clocks: Clocks) -> Heartbeat | None:
    """Return the Node's heartbeat without its "owner is away", if that is no longer true; else None.

    With the outdated report, a loan could begin while the owner uses the host. Unlike a full heartbeat, this
    correction needs no scan of the processes.
    """
    if node.heartbeat is None or not node.heartbeat.is_away or _presence_part(state, node, clocks).is_away:
        return None
    return evolve(node.heartbeat, owner_report=None)


def _presence_part(state: AgentState, node: NodeState, clocks: Clocks) -> Heartbeat:
    return presence_now(state, clocks).heartbeat_part(clocks.uptime, node, clocks.now)
