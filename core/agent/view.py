"""The agent's state as its owner sees it. `owner/status.py` and `owner/by_hand.py` have the messages."""

import math
from collections.abc import Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Final

import attrs

from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.status import NO_ANSWER, Loan, status_lines
from fivespot.core.agent.owner.waking import loan_alarms
from fivespot.core.agent.rules import heartbeats, keeps, last_loan, wake_timer, watch
from fivespot.core.agent.rules.scans import list_source
from fivespot.core.agent.rules.triggers import trigger_states
from fivespot.core.agent.state import AgentState, Clocks

if TYPE_CHECKING:
    from fivespot.core.agent.owner.ending_pods import HostProcess

_JUST_NOW: Final = 3.0
"""Seconds before a user's command. A request that was written since then counts as that command's."""


def has_synced_since(state: AgentState, asked_at: float) -> bool:
    """Whether a sync has finished that began at the uptime `asked_at` or later. An older one is stale."""
    return state.sync.fresh_as_of >= asked_at


def was_requested(state: AgentState) -> bool:
    """Whether the Node has a reclaim request, or this agent has written one earlier.

    The second case matters because a controller may remove the request at once.
    """
    node = state.known_node.node
    return state.requests.written_at > -math.inf or (node is not None and node.has_reclaim_request)


def loan_of(state: AgentState, clocks: Clocks, asked_at: float, *, runs_kubernetes: bool = False) -> Loan:
    """Return what the agent knows about the loan, for a command that arrived at the uptime `asked_at`.

    `runs_kubernetes` says that a kubelet or a pod runs although the agent has no Node.
    """
    known = state.known_node
    keep = state.keep_state.keep
    presence = watch.presence_now(state, clocks)
    problem = known.problem
    if not problem and not has_synced_since(state, asked_at):
        problem = NO_ANSWER
    return Loan(
        name=known.name,
        now=clocks.now,
        node=_shown_node(state),
        problem=problem,
        match=state.requests.match_for_status,
        has_undelivered_request=bool(state.requests.waiting_matches),
        undelivered_for=max(
            (clocks.uptime - match.uptime for match in state.requests.waiting_matches), default=0.0
        ),
        just_requested=asked_at - state.requests.written_at < _JUST_NOW,
        undelivered_keep_end=_undelivered_keep_end(state, clocks),
        keep_was_delivered=keep is not None and bool(keep.node_uid),
        keep_was_refused=state.keep_state.refusals > 0,
        why_no_node=known.why_no_node,
        runs_kubernetes=runs_kubernetes,
        presence_signs=presence.signs,
        owner_away_seconds=presence.away_seconds(clocks.uptime),
        sleep=state.sleep_lock.state,
        wake_alarm_at=wake_timer.confirmed_alarm(state),
        expects_loan=_expects_loan(state, clocks),
        alarm_problem=wake_timer.timer_problem(state),
    )


def status_of(state: AgentState, clocks: Clocks, loan: Loan) -> list[str]:
    """Return the lines of `5spot-agent status`."""
    triggers = trigger_states(state)
    failures = {}
    for trigger, trigger_state in triggers.items():
        problem = trigger_state.problem
        failures[trigger] = f"{trigger.heartbeat_word} has not answered yet" if problem is None else problem
    lines = status_lines(
        loan,
        attrs.evolve(state.scans.config, triggers=tuple(triggers)),
        hangs=watch.host_read_hangs(state, clocks),
        why_blind=watch.why_blind(state),
        failures=failures,
        source=list_source(state),
        details=[each.detail for each in triggers.values() if each.detail],
        write_refusal=heartbeats.current_refusal(state, clocks),
    )
    return list(lines)


def commands_to_end_pods(
    state: AgentState, clocks: Clocks, processes: Sequence["HostProcess"], enabled_service: str
) -> list[str]:
    """Return the lines for an owner whose loan has ended, or whose request is unanswered; none in doubt."""
    from fivespot.core.agent.owner import ending_pods  # noqa: PLC0415 - saves memory in `run`

    loan = state.last_loan
    if loan is not None and last_loan.has_loan_ended(state):
        is_deleted = last_loan.is_node_of_loan_deleted(state)
        lines = ending_pods.leftover_lines(processes, loan.service, has_credentials=is_deleted)
        return (
            [ending_pods.BEING_GIVEN_BACK]
            if lines and not last_loan.is_reset_overdue(loan, clocks)
            else lines
        )
    node = state.known_node.node
    may_be_owners_cluster = node is not None and not (node.managed or node.is_plain or node.claimed)
    if may_be_owners_cluster:
        return []
    return ending_pods.ending_lines(processes, enabled_service, loan.service if loan else "")


def _shown_node(state: AgentState) -> NodeState | None:
    node = state.known_node.node
    # A plain Node that registers again may have the agent's label before its machine claims it. It then looks
    # like a managed Node of Cluster API, but no controller would obey a request on it.
    if node is not None and state.keep_state.has_plain_node and not (node.is_plain or node.claimed):
        return attrs.evolve(node, managed=False)
    return node


def _undelivered_keep_end(state: AgentState, clocks: Clocks) -> datetime | None:
    node = state.known_node.node
    # The agent writes a keep only to a plain Node. A Node that has registered again is marked as plain only
    # when its machine claims it.
    awaits_claim_without_keep = node is not None and not node.is_plain and node.kept_until is None
    has_no_node = bool(state.known_node.why_no_node)
    if has_no_node or awaits_claim_without_keep:
        # Any keep in force counts as undelivered, even if the agent has written it to an earlier Node.
        return keeps.owner_keep_end(state, clocks)
    return keeps.undelivered_end(state, clocks)


def _expects_loan(state: AgentState, clocks: Clocks) -> bool:
    """Whether an alarm for an announced loan is still ahead, at a time that no keep covers."""
    node = keeps.node_with_keep(state, clocks)
    if node is None:
        return False
    return any(clocks.now < alarm and not node.is_kept(alarm) for alarm in loan_alarms(node))
