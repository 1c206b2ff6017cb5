"""When a decision needs the pods of a Node, or the ConfigMap of its agent."""

from fivespot.core.agent.node import is_labelled
from fivespot.core.api.scheduled_machine import Manner
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision.observation import (
    MachineView,
    NodeView,
)


def is_reclaimed(machine: MachineView, node: NodeView) -> bool:
    """Return whether a reclaim is in progress or requested. Its first status records whether the Node has pods."""
    exists = machine.status.machine_ref is not None
    return reclaims.in_progress(machine.status.reclaim) or (exists and reclaims.is_requested(machine, node))


def needs_pods(machine: MachineView, node: NodeView) -> bool:
    """Return whether the Node's pods matter: the machine is being removed or reclaimed, or its Node is left over."""
    status, shutdown = machine.status, machine.status.shutdown
    reclaimed = is_reclaimed(machine, node)
    if reclaimed or (shutdown is not None and shutdown.manner is Manner.NOW):
        # The kill switch deletes the Machine first, so it must not wait for the list.
        return reclaimed and not machine.intent.kill_switch
    return shutdown is not None or (status.last_node is not None and not status.machine_ref)


def needs_agent_config(machine: MachineView, node: NodeView | None) -> bool:
    """Whether the machine asks for the node agent, or its Node still has the label of one."""
    wanted = machine.spec is not None and bool(machine.spec.kill_if_commands)
    return wanted or (node is not None and is_labelled(node.labels))


def owner_waits(machine: MachineView, node: NodeView | None) -> bool:
    """Whether the kill switch or a reclaim forbids all work on the machine's host."""
    record = machine.status.reclaim
    reclaimed = reclaims.in_progress(record) or reclaims.held(record) or reclaims.is_requested(machine, node)
    return machine.intent.kill_switch or reclaimed
