"""Which Node is the machine's."""

from fivespot.core.api import reasons
from fivespot.core.api.common import Metadata
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, value_of
from fivespot.core.decision.observation import (
    CapiMachineView,
    NodeView,
    Observation,
    machine_named_by,
    names_of,
)
from fivespot.core.names import CORDONED_BY


def cordoned_by_us(node: NodeView, mark: str) -> bool:
    """Whether the Node carries our cordon mark, for this machine."""
    return node.annotations.get(CORDONED_BY) == mark


def our_node(obs: Observation, machine: Metadata, capi: Known[CapiMachineView]) -> Known[NodeView]:
    """Return the Node with our Machine's provider id. If the Machine could not be read, the Node has to name this machine."""
    if not isinstance(obs.node, Present):
        return obs.node
    if isinstance(capi, Absent):
        return Absent(live=True)
    node = obs.node.value
    if isinstance(capi, Unknown):
        if machine_named_by(node) in names_of(machine):
            return obs.node
        return Unknown(
            reasons.NO_NODE_YET, f"Node {node.name} may be another machine's: its Machine could not be read"
        )
    wanted = capi.value.provider_id
    if not node.provider_id:
        return Unknown(reasons.NO_NODE_YET, f"Node {node.name} has no provider id yet")
    if not wanted:
        return Unknown(
            reasons.NO_NODE_YET,
            f"Node {node.name} may be another machine's: the Machine has no provider id yet",
        )
    # With another provider id, it is another machine's Node, which has this name by chance.
    return obs.node if node.provider_id == wanted else Absent()


def joined_node(obs: Observation, machine: Metadata, node: Known[NodeView]) -> Known[NodeView]:
    """Return `node`, or a Node that names this machine and has no provider id yet.

    Until Cluster API can find it, the machine is not Active. But it may have pods, and its owner may request it back.
    """
    seen = value_of(obs.node)
    if not isinstance(node, Unknown) or seen is None or seen.provider_id:
        return node
    return obs.node if machine_named_by(seen) in names_of(machine) else node
