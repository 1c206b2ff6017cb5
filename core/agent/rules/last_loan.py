"""Which loan the agent has last seen, and whether that has ended. Its pods outlive a reset that fails.

After a reset, the first kubeconfig that the agent finds may be that of a cluster of the owner. A Node
without a mark of 5-Spot or Cluster API is therefore no loan.
"""

from attrs import evolve

from fivespot.core.agent.actions import StoreLoan
from fivespot.core.agent.events import NodeRead
from fivespot.core.agent.owner.seen_loan import SeenLoan, service_of_kubeconfig
from fivespot.core.agent.state import AgentState, Clocks, StepResult


def on_node_read(state: AgentState, event: NodeRead, _clocks: Clocks) -> StepResult:
    """Remember a loan, also for the next agent of this boot."""
    node = state.node
    if node is None or node.is_closed_and_idle or not node.managed:
        return StepResult(state)
    loan = SeenLoan(event.name, service_of_kubeconfig(event.kubeconfig))
    if loan == state.last_loan:
        return StepResult(state)
    return StepResult(evolve(state, last_loan=loan), (StoreLoan(loan),))


def is_node_of_loan_deleted(state: AgentState) -> bool:
    """Whether the last loan's own cluster has said that its Node is gone."""
    known = state.known_node
    asked_for = SeenLoan(known.name, service_of_kubeconfig(known.kubeconfig))
    return bool(known.why_no_node) and not known.lacks_credentials and asked_for == state.last_loan


def has_loan_ended(state: AgentState) -> bool:
    """Whether there was a loan, and its Node or its kubelet's kubeconfig is gone."""
    known = state.known_node
    if state.last_loan is None or known.error:
        return False
    has_other_credentials = service_of_kubeconfig(known.kubeconfig) != state.last_loan.service
    return has_other_credentials or is_node_of_loan_deleted(state)
