"""Which call of the API server comes next. One call is in flight at a time.

A sync has four stages, and skips each write that is not due:

    read the Node -> write the keep -> write the request -> write the heartbeat

The Node may have changed since its last read. So a match is dropped only by a sync that began after it.
"""

from typing import Final

from attrs import evolve

from fivespot.core.agent.actions import (
    NodeCall,
    ReadNode,
    ScheduleTick,
    SetProblem,
    WriteHeartbeat,
    WriteKeep,
    WriteRequest,
)
from fivespot.core.agent.events import CallFailed, CallFailure, NodeMissing, NodeRead, StatusAsked
from fivespot.core.agent.node import SANDBOX_REMEDY, identity_problem
from fivespot.core.agent.owner.delivery import awaits_kubelet
from fivespot.core.agent.rules import heartbeats, host_stop, joins, keeps, requests
from fivespot.core.agent.state import AgentState, Clocks, KnownNode, StepResult, with_urgent_sync
from fivespot.core.times.retry import doubling_delay

_SYNC_INTERVAL: Final = 10.0
"""Seconds between two regular syncs. They also keep the connection open."""
_WITHOUT_CREDENTIALS: Final = 300.0
"""Seconds between two syncs of a host without a kubeconfig. A new one begins a sync at once."""
_BEFORE_LOAN: Final = 0.5
"""Seconds between two syncs while a loan is about to begin."""
_BEFORE_STOP: Final = 0.2
"""Seconds between two syncs while a suspend or a shutdown waits for the pods."""
_FIRST_RETRY: Final = 0.1
_LAST_RETRY: Final = 1.5
"""Seconds between two syncs that fail while the owner waits."""
_PAUSE: Final = 0.1
"""Seconds after a match that led to no request. A build may start a hundred matching programs a second."""
_IDLE_PAUSE: Final = 1.0
"""Seconds after such a match on a closed Node, whose owner works all day."""


def plan(state: AgentState, clocks: Clocks) -> StepResult:
    """Begin a sync if one is due, or else ask for a `Tick` at its time."""
    sync = state.sync
    if sync.call_in_flight is not None or state.settings.dry_run:
        return StepResult(state)
    is_urgent = sync.is_urgent or heartbeats.is_urgent(state, clocks)
    next_sync_at = sync.not_before if is_urgent else max(sync.not_before, sync.due_at)
    if clocks.uptime >= next_sync_at:
        return _begin_sync(state, clocks)
    is_tick_scheduled = next_sync_at == sync.tick_at
    # A distant tick would replace the clock's regular ones, which notice a watcher that hangs.
    is_distant = next_sync_at > clocks.uptime + _SYNC_INTERVAL
    if is_tick_scheduled or is_distant:
        return StepResult(state)
    return StepResult(evolve(state, sync=evolve(sync, tick_at=next_sync_at)), (ScheduleTick(next_sync_at),))


def on_status_asked(state: AgentState, _event: StatusAsked, _clocks: Clocks) -> StepResult:
    """Ask for an urgent sync, because a user waits for the current state of the Node."""
    return StepResult(with_urgent_sync(state))


def remember_node(state: AgentState, event: NodeRead, _clocks: Clocks) -> StepResult:
    """Store the Node from a response, and check that it is the Node of this host.

    The last error stays until the whole sync has succeeded.
    """
    host = state.settings.expected_identity
    mismatch = "" if host is None else identity_problem(event.name, host, event.node.identity)
    known = KnownNode(
        name=event.name,
        node=event.node,
        kubeconfig=event.kubeconfig,
        identity_problem=mismatch,
        error=state.known_node.error,
    )
    return StepResult(evolve(state, known_node=known))


def on_call_succeeded(state: AgentState, _event: NodeRead, clocks: Clocks) -> StepResult:
    """Start the next stage of the sync after a successful API call, or end the sync."""
    match state.sync.call_in_flight:
        case WriteHeartbeat() as write:
            state = heartbeats.record_write(state, write, clocks)
            return StepResult(_schedule_next_sync(state, clocks), (SetProblem("heartbeat", ""),))
        case WriteRequest():
            return _finish_successful_sync(state, clocks)  # which writes a due heartbeat
        case WriteKeep() as written:
            state, actions = keeps.adopt_keep_of_node(state, clocks, written)
        case _:  # ReadNode
            keep_write = keeps.due_write(state, clocks)
            if keep_write is not None:
                return _start_call(state, keep_write)
            state, actions = keeps.adopt_keep_of_node(state, clocks)
    return _continue_after_keep(state, clocks).with_earlier_actions(*actions)


def on_call_failed(state: AgentState, event: CallFailed, clocks: Clocks) -> StepResult:
    """Handle a failed API call: continue the sync if a later stage can succeed, else end the sync."""
    is_conflict = event.failure is CallFailure.CONFLICT
    match state.sync.call_in_flight:
        case WriteRequest(is_cached=True) if is_conflict:
            return _start_call(state, ReadNode())
        case WriteKeep() if not is_conflict:
            state, actions = keeps.record_failure(state, event)
            return _continue_after_keep(state, clocks).with_earlier_actions(*actions)
        case WriteHeartbeat() if is_conflict:
            # The Node stays closed until it has the heartbeat, so do not wait for the next regular sync.
            state = _with_pause(state, clocks, _PAUSE)
            state = _schedule_next_sync(state, clocks)
            return StepResult(with_urgent_sync(state))
        case WriteHeartbeat():
            state = heartbeats.record_failure(state, event)
            problem = SetProblem("heartbeat", f"the heartbeat was not written: {event.message}", "warning")
            return StepResult(_schedule_next_sync(state, clocks), (problem,))
    return _finish_failed_sync(state, event, clocks)


def _finish_failed_sync(state: AgentState, event: CallFailed, clocks: Clocks) -> StepResult:
    is_conflict = event.failure is CallFailure.CONFLICT
    # A user's command, such as `status`, waits for a finished sync, which it recognizes by a later
    # `fresh_as_of`. After a conflict, keep the old value, so that the command waits for the retry.
    fresh_as_of = state.sync.fresh_as_of if is_conflict else state.sync.begun_at
    state = evolve(
        state,
        known_node=evolve(state.known_node, name=event.name, error=event.message),
        sync=evolve(state.sync, online_since=None, fresh_as_of=fresh_as_of),
    )
    # A join writes the credentials file by file, and a reset deletes them so.
    is_out = state.known_node.is_deleted or joins.is_joining(state, clocks)
    problem = SetProblem("node", event.message, "warning" if is_out else "error")
    return StepResult(_end_sync(state, clocks, needs_retry=True), (problem,))


def on_node_missing(state: AgentState, event: NodeMissing, clocks: Clocks) -> StepResult:
    """End the sync, and report the missing Node in /readyz. Nothing is lent, so drop this sync's matches."""
    usual_cause = _usual_cause_of_no_node(state, event, clocks)
    why = usual_cause or f"there is no Node {event.name}; if it has another name, set --node-name"
    is_host_in_cluster = not event.why_not_joined
    # The Node counts as deleted only once the cluster itself has said that it does not exist.
    is_deleted = state.known_node.is_deleted or is_host_in_cluster
    state = evolve(
        requests.without_handled_matches(state),
        known_node=KnownNode(
            name=event.name,
            kubeconfig=event.kubeconfig,
            why_no_node=why,
            is_deleted=is_deleted,
            lacks_credentials=not is_host_in_cluster,
        ),
        sync=evolve(state.sync, fresh_as_of=state.sync.begun_at),
    )
    # These remedies are for the operator. Keep them out of `why_no_node`, which `status` shows to owners.
    if not is_host_in_cluster and not is_deleted:
        why += "; without a cluster, try --dry-run with --config, or `5spot sandbox`"
    elif not usual_cause:
        why += f" to a name from `kubectl get nodes`; {SANDBOX_REMEDY}"
    problem = SetProblem("node", why, "info" if usual_cause else "error")
    return StepResult(_end_sync(state, clocks, needs_retry=False), (problem,))


def _usual_cause_of_no_node(state: AgentState, event: NodeMissing, clocks: Clocks) -> str:
    if event.why_not_joined:
        return event.why_not_joined
    if joins.is_joining(state, clocks):
        return f"there is no Node {event.name} yet; the host is joining its cluster"
    was_lent = state.last_loan is not None and state.last_loan.node_name == event.name
    if was_lent or (state.join.node_uid and not state.join.attempts):
        return f"there is no Node {event.name} any more"
    return ""


def _begin_sync(state: AgentState, clocks: Clocks) -> StepResult:
    sync = evolve(state.sync, begun_at=clocks.uptime, matches=state.requests.waiting_matches, is_urgent=False)
    state = evolve(state, sync=sync)
    if state.known_node.problem or keeps.undelivered_end(state, clocks) is not None:
        return _start_call(state, ReadNode())
    # Try the write without a read: the cached Node is only seconds old, and the owner is spared one call.
    return _start_request_if_due(state, clocks, is_cached=True) or _start_call(state, ReadNode())


def _continue_after_keep(state: AgentState, clocks: Clocks) -> StepResult:
    return _start_request_if_due(state, clocks) or _finish_successful_sync(state, clocks)


def _start_call(state: AgentState, call: NodeCall) -> StepResult:
    return StepResult(evolve(state, sync=evolve(state.sync, call_in_flight=call)), (call,))


def _start_request_if_due(state: AgentState, clocks: Clocks, *, is_cached: bool = False) -> StepResult | None:
    node = state.node
    match = requests.due_request(state, clocks)
    if node is None or match is None:
        return None
    state = evolve(state, requests=evolve(state.requests, unconfirmed_match=match))
    return _start_call(state, WriteRequest(node, match, is_cached))


def _finish_successful_sync(state: AgentState, clocks: Clocks) -> StepResult:
    """End a sync in which the Node has got its request, or needs none. Then write a due heartbeat."""
    sync = state.sync
    online_since = clocks.uptime if sync.online_since is None else sync.online_since
    state = evolve(
        state,
        known_node=evolve(state.known_node, error=""),
        sync=evolve(sync, online_since=online_since, fresh_as_of=sync.begun_at),
    )
    awaits_report = _awaits_kubelet(state, clocks, online_since)
    if not awaits_report:
        state = requests.without_handled_matches(state)
    state = _end_sync(state, clocks, needs_retry=awaits_report or keeps.needs_retry(state))
    problem = SetProblem("node", state.known_node.identity_problem)
    heartbeat_write = heartbeats.due_write(state, clocks)
    if heartbeat_write is None:
        return StepResult(state, (problem,))
    state = evolve(state, heartbeats=evolve(state.heartbeats, last_attempted=heartbeat_write.heartbeat))
    return _start_call(state, heartbeat_write).with_earlier_actions(problem)


def _awaits_kubelet(state: AgentState, clocks: Clocks, online_since: float) -> bool:
    host = state.settings.expected_identity
    node = state.known_node.node
    if host is None or node is None or not state.known_node.identity_problem or not state.sync.matches:
        return False
    return awaits_kubelet(state.sync.matches[-1], node, host, clocks.uptime, online_since)


def _end_sync(state: AgentState, clocks: Clocks, *, needs_retry: bool) -> AgentState:
    """If work is left (`needs_retry`) and the owner waits, count a failure: the next sync comes sooner."""
    state = _with_pause_if_nothing_requested(state, clocks)
    has_unwritten_request = bool(state.requests.waiting_matches)
    owner_waits = has_unwritten_request or keeps.undelivered_end(state, clocks) is not None
    failures = state.sync.failures + 1 if needs_retry and owner_waits else 0
    state = evolve(state, sync=evolve(state.sync, matches=(), failures=failures))
    return _schedule_next_sync(state, clocks)


def _with_pause_if_nothing_requested(state: AgentState, clocks: Clocks) -> AgentState:
    has_written_request = state.requests.written_at >= state.sync.begun_at
    if not state.sync.matches or has_written_request:
        return state
    node = state.known_node.node
    is_idle = node is not None and node.is_closed_and_idle
    return _with_pause(state, clocks, _IDLE_PAUSE if is_idle else _PAUSE)


def _with_pause(state: AgentState, clocks: Clocks, seconds: float) -> AgentState:
    not_before = max(state.sync.not_before, clocks.uptime + seconds)
    return evolve(state, sync=evolve(state.sync, not_before=not_before))


def _schedule_next_sync(state: AgentState, clocks: Clocks) -> AgentState:
    if host_stop.delays_stop(state):
        delay = _BEFORE_STOP
    elif state.sync.failures:
        delay = doubling_delay(state.sync.failures, _FIRST_RETRY, _LAST_RETRY)
    elif clocks.uptime < state.heartbeats.expects_loan_until or joins.is_joining(state, clocks):
        delay = _BEFORE_LOAN
    elif joins.awaits_credentials(state):
        delay = _WITHOUT_CREDENTIALS
    else:
        delay = _SYNC_INTERVAL
    return evolve(state, sync=evolve(state.sync, call_in_flight=None, due_at=clocks.uptime + delay))
