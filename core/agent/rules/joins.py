"""Whether the host is joining its cluster. The owner may be at work already, and pods come within seconds.

A join writes the kubelet's files, registers a Node, and ends when the controller has put the list on that
Node. Only in this time does the agent read its Node often. A kubelet that starts after a missed reset looks
like a join, too.
"""

from typing import Final

from attrs import evolve

from fivespot.core.agent.events import HostChecked, NodeMissing, NodeRead
from fivespot.core.agent.state import AgentState, Clocks, StepResult, with_urgent_sync

_JOIN_TIMEOUT: Final = 120.0
"""Seconds from a new file of the kubelet to the Node, and again from the Node to its list."""
_MOST_ATTEMPTS: Final = 5
"""New files in a row that count although no Node follows. A kubelet may crash and restart all day."""
_ATTEMPTS_EXPIRE_AFTER: Final = 600.0
"""Seconds without a new file, after which the kubelet no longer counts as crashing."""


def is_joining(state: AgentState, clocks: Clocks) -> bool:
    """Whether the Node or its list may appear at any moment."""
    return clocks.uptime < state.join.expected_until


def needs_kubelet_files(state: AgentState) -> bool:
    """Whether a check of the host has to look at the kubelet's files. A plain Node does not join again."""
    node = state.known_node.node
    return not state.settings.dry_run and (node is None or not node.is_plain)


def awaits_credentials(state: AgentState) -> bool:
    """Whether a sync is useless until a check of the host finds a new file."""
    return state.known_node.lacks_credentials and state.join.kubelet_files == frozenset()


def on_host_checked(state: AgentState, event: HostChecked, clocks: Clocks) -> StepResult:
    """Expect a Node if the kubelet has a new file. Those of the first check may be left from an old loan."""
    before = state.join.kubelet_files
    files = event.kubelet_files
    if files == before:
        return StepResult(state)
    join = evolve(state.join, kubelet_files=files)
    if not files:
        return StepResult(evolve(state, join=evolve(join, expected_until=0.0, attempts=0)))
    if before is None or files <= before:
        return StepResult(evolve(state, join=join))
    attempts = join.attempts if clocks.uptime < join.attempted_at + _ATTEMPTS_EXPIRE_AFTER else 0
    join = evolve(join, attempted_at=clocks.uptime)
    if attempts >= _MOST_ATTEMPTS:
        return StepResult(evolve(state, join=join))
    join = evolve(join, expected_until=clocks.uptime + _JOIN_TIMEOUT, attempts=attempts + 1)
    return StepResult(with_urgent_sync(evolve(state, join=join)))


def on_node_read(state: AgentState, event: NodeRead, clocks: Clocks) -> StepResult:
    """Expect the list on a young, uncordoned Node. The age also serves an agent that starts in a join."""
    node = event.node
    join = state.join
    if node.config_text or node.is_plain or node.cordoned or state.settings.list_file:
        expected_until = 0.0
    elif node.uid != join.node_uid:
        expected_until = clocks.uptime + _JOIN_TIMEOUT - node.age
    else:
        return StepResult(state)
    if (join.expected_until, join.node_uid) == (expected_until, node.uid):
        return StepResult(state)
    join = evolve(join, expected_until=expected_until, node_uid=node.uid, attempts=0)
    return StepResult(evolve(state, join=join))


def on_node_missing(state: AgentState, _event: NodeMissing, _clocks: Clocks) -> StepResult:
    """Stop waiting for the list of a deleted Node, unless the kubelet has begun another attempt since."""
    if state.join.attempts or not state.join.expected_until:
        return StepResult(state)
    return StepResult(evolve(state, join=evolve(state.join, expected_until=0.0)))
