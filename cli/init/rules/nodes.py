"""Make a machine of each plain Node."""

from collections.abc import Mapping, Sequence

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest, host_of
from fivespot.cli.init.rules.pattern import with_value
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plain_node.consent import why_never_lent
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import labels_of
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.object_names import shortened_name
from fivespot.core.texts.phrases import join_first_names


def lendable(nodes: Sequence[NodeView]) -> tuple[list[NodeView], list[Remark]]:
    """Return the Nodes that a machine may lend, sorted by name, and a warning for each other Node.

    Raises:
        FivespotError: none of the Nodes may be lent.
    """
    ordered = sorted(nodes, key=lambda node: node.name)
    refused = [why for node in ordered if (why := why_never_lent(node))]
    if len(refused) == len(nodes):
        raise FivespotError(f"no Node of --nodes can be lent: {refused[0]}")
    accepted = [node for node in ordered if not why_never_lent(node)]
    return accepted, [warning("NodeNeverLent", "", f"a Node is left out: {why}") for why in refused]


def for_node(machine: Manifest, node: str) -> Manifest:
    """Return a copy of the machine's manifest that is named after this Node, and lends it."""
    return with_value(with_value(machine, "metadata.name", shortened_name(node)), "spec.node.name", node)


def with_node_labels(
    machines: Sequence[Manifest], keys: Sequence[str], nodes: Mapping[str, Manifest] | None
) -> tuple[list[Manifest], list[Remark]]:
    """Copy the labels `keys` from each Node to its machine; return the machines, and warnings.

    `nodes` is None if they were not read. A warning names the Nodes that lack a label.

    Raises:
        FivespotError: `keys` has a label that no Node of these machines has.
    """
    if not keys or not machines:
        return [*machines], []
    if nodes is None:
        raise FivespotError(f"--label {keys[0]}: no such column has a value, and the Nodes were not read")
    labels_by_host = {it: labels_of(nodes[it]) if it in nodes else {} for it in map(host_of, machines)}
    notes = []
    for key in keys:
        lacking = [name for name, its_labels in labels_by_host.items() if key not in its_labels]
        if len(lacking) == len(labels_by_host):
            keys_of_nodes = {other for its_labels in labels_by_host.values() for other in its_labels}
            known = join_first_names(keys_of_nodes, MAX_NAMES_PER_NOTE) or "none"
            raise FivespotError(f"--label {key}: no column and no Node has this name; the Nodes have {known}")
        if lacking:
            text = f"these Nodes lack the label {key}, so -l misses their machines"
            names = join_first_names(lacking, MAX_NAMES_PER_NOTE)
            notes.append(warning("NodesLackLabel", key, f"{text}: {names}"))
    labelled = []
    for machine in machines:
        node_labels = labels_by_host[host_of(machine)]
        copied = {key: node_labels[key] for key in keys if key in node_labels}
        own = machine["metadata"].get("labels", {})
        labelled.append(with_value(machine, "metadata.labels", {**own, **copied}) if copied else machine)
    return labelled, notes
