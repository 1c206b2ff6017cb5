"""When a decision needs the pods of a Node, or the ConfigMap of its agent."""

from fivespot.core.agent.node import is_labelled
from fivespot.core.api.machine_status import Manner
from fivespot.core.decision.lending import is_lent, is_reclaimed
from fivespot.core.decision.observation import MachineView, NodeView


def needs_pods(machine: MachineView, node: NodeView) -> bool:
    """Return whether the Node's pods matter: in a removal or a reclaim, or if the Node is left over."""
    status, shutdown = machine.status, machine.status.shutdown
    reclaimed = is_reclaimed(machine, node)
    if reclaimed or (shutdown is not None and shutdown.manner is Manner.NOW):
        # The kill switch deletes the Machine first, so it must not wait for the list.
        return reclaimed and not machine.intent.kill_switch
    return shutdown is not None or (status.last_node is not None and not is_lent(status))


def needs_agent_config(machine: MachineView, node: NodeView | None) -> bool:
    """Whether the machine asks for the node agent, or its Node still has the label of one."""
    wanted = machine.spec is not None and machine.spec.has_agent
    return wanted or (node is not None and is_labelled(node.labels))
