"""Which Node is the machine's.

The provider id links a Node to a Machine. A new Node may lack it, because k0smotron sets it only after the
Node has joined. Such a Node may already have pods and a reclaim request, and is found because it names the
machine. So a lookup has two steps: `find_nodes` chooses the Nodes of the observation, and then
`node_of_our_machine` (strict) or `joined_node` (lenient) decides whether the present Node is ours.

`former_provider_id` is the provider id of the machine's last CAPI Machine.
"""

from fivespot.core.api import reasons
from fivespot.core.api.common import Metadata
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, value_of
from fivespot.core.decision.lending import is_lent, is_reclaimed
from fivespot.core.decision.node.absent_host import is_absent
from fivespot.core.decision.node.memory import asks_to_end_pods
from fivespot.core.decision.observation import (
    CapiMachineView,
    MachineView,
    Nodes,
    NodeView,
    Observation,
    last_node_name,
    machine_named_by,
    names_of,
)


def node_lookup_keys(machine: MachineView, capi: CapiMachineView | None, former_provider_id: str) -> set[str]:
    """Return the keys by which to look up the past, present and future Nodes of a machine.

    A change of a Node with one of these keys requeues the machine.
    """
    status = machine.status
    lookup_keys = {*names_of(machine.metadata), status.provider_id or "", former_provider_id}
    reclaimed_node = status.reclaim.node if status.reclaim else None
    for node in (status.node_ref, status.last_node, reclaimed_node):
        if node is not None:
            lookup_keys.add(node.name)
    if capi is not None:
        lookup_keys.update((capi.provider_id, capi.node_name))
    return lookup_keys - {""}


def find_nodes(
    machine: MachineView, capi: CapiMachineView | None, nodes: Nodes, former_provider_id: str
) -> tuple[Known[NodeView], Known[NodeView]]:
    """Return the machine's present Node, and a Node that an earlier Machine may have left behind."""
    return find_node(machine, capi, nodes), find_last_node(machine, capi, nodes, former_provider_id)


def find_node(machine: MachineView, capi: CapiMachineView | None, nodes: Nodes) -> Known[NodeView]:
    """Return the machine's Node, for `Observation.node`.

    The provider id comes first, because the Machine may record a wrong Node name.
    """
    if capi is None:
        ref = machine.status.node_ref
        return nodes.named(ref.name) if ref is not None and ref.name else Absent(live=True)
    if matches := nodes.matching(capi.provider_id):
        # A renamed host leaves its earlier Node behind, which is not Ready.
        return Present(max(matches, key=lambda node: (node.ready, node.name == capi.node_name)))
    if capi.node_name:
        return nodes.named(capi.node_name)
    return _node_naming_machine(machine, capi, nodes)


def _node_naming_machine(machine: MachineView, capi: CapiMachineView, nodes: Nodes) -> Known[NodeView]:
    candidates = nodes.matching(*names_of(machine.metadata))
    # Prefer a new Node, which may lack its provider id.
    if without_provider_id := [node for node in candidates if not node.provider_id]:
        return Present(without_provider_id[0])
    if capi.provider_id:
        # The caller has found no Node with this provider id, so each candidate has a different id.
        return Absent(live=False)
    if candidates:
        return Present(max(candidates, key=lambda node: node.ready))
    return Absent(live=True)  # there is no name or provider id that a live read could look up


def find_last_node(
    machine: MachineView, capi: CapiMachineView | None, nodes: Nodes, former_provider_id: str
) -> Known[NodeView]:
    """Return the Node that an earlier Machine may have left behind, for `Observation.last_node`."""
    last = machine.status.last_node
    name_in_status = last_node_name(machine)
    if last is not None and last.cluster != machine.intent.cluster_name:
        # The spec names another Cluster now, and `nodes` has only the Nodes of that Cluster.
        return Unknown(reasons.CHILD_CLUSTER_UNREACHABLE, f"Node {last.name} was in Cluster {last.cluster}")
    if capi is not None:
        return Absent(live=True)
    if matches := nodes.matching(*names_of(machine.metadata), former_provider_id):
        return Present(max(matches, key=lambda node: node.name == name_in_status))
    return nodes.named(name_in_status) if name_in_status else Absent(live=True)


def recorded_node(machine: MachineView, nodes: Nodes) -> NodeView | None:
    """Return the Node of `status.nodeRef`. Without that field, return a Node that names the machine.

    Status does not record a Node until it has a provider id.
    """
    if (recorded := machine.status.node_ref) is not None:
        return value_of(nodes.named(recorded.name))
    return next(iter(nodes.matching(*names_of(machine.metadata))), None)


def node_of_our_machine(obs: Observation, machine: Metadata, capi: Known[CapiMachineView]) -> Known[NodeView]:
    """Return the observed Node if it has our Machine's provider id; else Absent or Unknown.

    If `capi` cannot be read, a Node that names `machine` counts as ours, unless status records another Node.
    """
    if not isinstance(obs.node, Present):
        return obs.node
    if isinstance(capi, Absent):
        return Absent(live=True)
    node = obs.node.value
    if isinstance(capi, Unknown):
        names_our_machine = machine_named_by(node) in names_of(machine)
        if names_our_machine and not _may_be_users_node(obs, node):
            return obs.node
        return Unknown(
            reasons.NO_NODE_YET, f"Node {node.name} may be another machine's: its Machine could not be read"
        )
    return _node_if_same_provider_id(obs.node, capi.value)


def _node_if_same_provider_id(observed: Present[NodeView], capi: CapiMachineView) -> Known[NodeView]:
    node = observed.value
    our_provider_id = capi.provider_id
    if not node.provider_id:
        return Unknown(reasons.NO_NODE_YET, f"Node {node.name} has no provider id yet")
    if not our_provider_id and not capi.node_name:
        # The Node is left from an earlier Machine, or Cluster API has not linked it to our Machine yet.
        return Absent(live=True)
    if not our_provider_id:
        return Unknown(
            reasons.NO_NODE_YET,
            f"Node {node.name} may be another machine's: the Machine has no provider id yet",
        )
    # With another provider id, it is another machine's Node, which has this name by chance.
    return observed if node.provider_id == our_provider_id else Absent()


def _may_be_users_node(obs: Observation, node: NodeView) -> bool:
    recorded = obs.machine.status.node_ref
    return isinstance(obs.capi_machine, Unknown) and recorded is not None and recorded.uid != node.uid


def joined_node(
    obs: Observation,
    machine: Metadata,
    linked_node: Known[NodeView],
    capi: CapiMachineView | None,
    *,
    paused: bool,
) -> Known[NodeView]:
    """Return the machine's Node, even if no provider id links it to our CAPI Machine yet.

    `linked_node` is the result of `node_of_our_machine`.
    """
    observed = value_of(obs.node)
    # If our Machine is unreadable and status records another Node, `observed` may be of a user's Machine.
    if observed is None or _may_be_users_node(obs, observed):
        return linked_node
    # Cluster API records no provider id during a pause, and the owner must not wait until the pause ends.
    pause_delays_link = paused and capi is not None and not capi.provider_id
    if pause_delays_link and observed in obs.unclaimed_nodes:
        return obs.node
    awaits_provider_id = isinstance(linked_node, Unknown) and not observed.provider_id
    if awaits_provider_id and machine_named_by(observed) in names_of(machine):
        return obs.node
    return linked_node


def needs_pods(machine: MachineView, node: NodeView) -> bool:
    """Whether the controller has to list the pods of this Node."""
    status = machine.status
    is_leaving = status.shutdown is not None or machine.intent.kill_switch or is_reclaimed(machine, node)
    may_be_orphaned = status.last_node is not None and not is_lent(status)
    return is_leaving or may_be_orphaned or is_absent(node) or asks_to_end_pods(node)
