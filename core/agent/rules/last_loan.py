"""Which loan the agent has last seen, and whether that has ended. Its pods outlive a reset that fails.

After a reset, the first kubeconfig that the agent finds may be that of a cluster of the owner. A Node
without a mark of 5-Spot or Cluster API is therefore no loan.
"""

from typing import Final

from attrs import evolve

from fivespot.core.agent.actions import StoreLoan
from fivespot.core.agent.events import NodeMissing, NodeRead
from fivespot.core.agent.owner.seen_loan import SeenLoan, service_of_kubeconfig
from fivespot.core.agent.state import AgentState, Clocks, StepResult

_USUAL_RESET: Final = 60.0
"""Seconds from the end of a loan until its host is reset. With a stuck volume, a reset begins after 42."""


def on_node_read(state: AgentState, event: NodeRead, _clocks: Clocks) -> StepResult:
    """Remember a loan, also for the next agent of this boot."""
    node = state.node
    if node is None or node.is_closed_and_idle or not node.managed:
        return StepResult(state)
    loan = SeenLoan(event.name, service_of_kubeconfig(event.kubeconfig))
    if loan == state.last_loan:
        return StepResult(state)
    return StepResult(evolve(state, last_loan=loan), (StoreLoan(loan),))


def note_end(state: AgentState, _event: NodeRead | NodeMissing, clocks: Clocks) -> StepResult:
    """Remember when the loan has ended. Call this after the sync has taken the event."""
    if state.last_loan is None or state.last_loan.ended_at is not None or not has_loan_ended(state):
        return StepResult(state)
    loan = evolve(state.last_loan, ended_at=clocks.uptime)
    return StepResult(evolve(state, last_loan=loan), (StoreLoan(loan),))


def is_reset_overdue(loan: SeenLoan, clocks: Clocks) -> bool:
    """Whether the usual time for a reset has passed since the end of the loan."""
    return loan.ended_at is not None and clocks.uptime - loan.ended_at >= _USUAL_RESET


def is_node_of_loan_deleted(state: AgentState) -> bool:
    """Whether the last loan's own cluster has said that its Node is gone."""
    known = state.known_node
    loan = state.last_loan
    if loan is None or not known.why_no_node or known.lacks_credentials:
        return False
    return (known.name, service_of_kubeconfig(known.kubeconfig)) == (loan.node_name, loan.service)


def has_loan_ended(state: AgentState) -> bool:
    """Whether there was a loan, and its Node or its kubelet's kubeconfig is gone."""
    known = state.known_node
    if state.last_loan is None or known.error:
        return False
    has_other_credentials = service_of_kubeconfig(known.kubeconfig) != state.last_loan.service
    return has_other_credentials or is_node_of_loan_deleted(state)
