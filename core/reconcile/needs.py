"""When a decision needs the ConfigMap of a Node's agent."""

from fivespot.core.agent.node import is_labelled
from fivespot.core.decision.observation import MachineView, NodeView


def needs_agent_config(machine: MachineView, node: NodeView | None) -> bool:
    """Whether the machine asks for the node agent, or its Node still has the label of one."""
    wanted = machine.spec is not None and machine.spec.has_agent
    return wanted or (node is not None and is_labelled(node.labels))
