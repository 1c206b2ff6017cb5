"""What requests the host back. Each cause becomes a match, which waits until a sync has handled it."""

from attrs import evolve

from fivespot.core.agent.actions import Log
from fivespot.core.agent.events import HostChecked, HostRequested, KeepRequested, Matched, NodeRead, Unlocked
from fivespot.core.agent.owner.delivery import Match, was_lent
from fivespot.core.agent.owner.keeping import with_keeping
from fivespot.core.agent.rules.keeps import undelivered_end
from fivespot.core.agent.rules.triggers import needs_sessions, trigger_states
from fivespot.core.agent.rules.watch import restart_absence
from fivespot.core.agent.state import AgentState, Clocks, StepResult, with_urgent_sync
from fivespot.core.protocol.request import KEEP_REASON


def on_matched(state: AgentState, event: Matched, clocks: Clocks) -> StepResult:
    """Request the host because a listed program runs, and restart the count of the owner's absence.

    The program may end before the next check of the host could see it.
    """
    return StepResult(_with_match(restart_absence(state), event.reason, clocks, event.executable))


def on_unlocked(state: AgentState, event: Unlocked, clocks: Clocks) -> StepResult:
    """Request the host for an unlock, if the list still asks for that."""
    if not needs_sessions(state):
        return StepResult(state)
    state = _with_match(restart_absence(state), event.reason, clocks)
    return StepResult(state, (Log("info", event.reason, matches=1),))


def on_host_checked(state: AgentState, _event: HostChecked, clocks: Clocks) -> StepResult:
    """Request the host if pods may run and a trigger shows the owner, such as an unlocked desktop."""
    if state.is_armed and not state.requests.waiting:
        for trigger in trigger_states(state).values():
            if trigger.lasting_reason:
                return StepResult(_with_match(state, trigger.lasting_reason, clocks))
    return StepResult(state)


def on_host_requested(state: AgentState, event: HostRequested, clocks: Clocks) -> StepResult:
    """Request the host for `5spot-agent request`."""
    state = evolve(state, requests=evolve(state.requests, by_hand_at=clocks.now))
    return StepResult(_with_match(state, f"owner-request: uid {event.uid}", clocks))


def on_keep_requested(state: AgentState, event: KeepRequested, clocks: Clocks) -> StepResult:
    """Request the host for `request --until`. A Node of Cluster API cannot be kept, but it is given back."""
    return StepResult(_with_match(state, KEEP_REASON, clocks) if clocks.now < event.until else state)


def on_node_read(state: AgentState, event: NodeRead, clocks: Clocks) -> StepResult:
    """Log our last request if the Node now has it, even if the response to the write was lost."""
    sent = state.requests.sent
    if sent is None:
        return StepResult(state)
    requests = evolve(state.requests, sent=None)
    if not event.node.requested or event.node.reason != sent.reason:
        return StepResult(evolve(state, requests=requests))
    fields = (("node", event.name), ("exe", sent.executable))
    log = Log("info", f"requested the machine back: {sent.reason}", fields, requests=1)
    return StepResult(evolve(state, requests=evolve(requests, shown=sent, written_at=clocks.uptime)), (log,))


def expects_request(state: AgentState) -> bool:
    """Whether a match may lead to a request. If not, the next scan reports its program again."""
    return state.is_armed or _loan_id(state) is None


def due_request(state: AgentState, clocks: Clocks) -> Match | None:
    """Return the match for which the present sync requests the host; None if the Node needs no request."""
    node = state.node
    if node is None or node.requested:
        return None
    match = next((it for it in state.sync.matches if was_lent(it, node, clocks.uptime)), None)
    return with_keeping(match, node, undelivered_end(state, clocks), clocks.now, state.keeping.refusals)


def without_handled(state: AgentState) -> AgentState:
    """Return the state without the waiting matches that the present sync has handled.

    A match from after the start of the sync stays, because it needs a newer read of the Node.
    """
    waiting = tuple(it for it in state.requests.waiting if it not in state.sync.matches)
    return evolve(state, requests=evolve(state.requests, waiting=waiting))


def _with_match(state: AgentState, reason: str, clocks: Clocks, executable: str = "") -> AgentState:
    """Return the state with a new waiting match, and with an urgent sync to deliver it.

    The match is added even if the Node was idle at its last read: a loan may have begun since.
    """
    requests = state.requests
    match = Match(
        reason=reason, executable=executable, at=clocks.now, uptime=clocks.uptime, uid=_loan_id(state)
    )
    node = state.known.node
    has_cause = bool(requests.waiting) or (node is not None and node.requested)
    shown = requests.shown if has_cause and requests.shown is not None else match
    requests = evolve(requests, waiting=(*requests.waiting[:1], match), shown=shown)
    return with_urgent_sync(evolve(state, requests=requests))


def _loan_id(state: AgentState) -> str | None:
    """Return the value for `Match.uid`: the Node's `loan_id`; empty without a Node; None if unknown."""
    known = state.known
    if known.node is not None:
        return known.node.loan_id
    return "" if known.absence else None
