"""Make a machine of each plain Node."""

import hashlib
from collections.abc import Mapping, Sequence
from typing import Any, Final

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest, Output, host_of
from fivespot.cli.init.rules.pattern import FleetPattern, with_value
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plain_node.consent import why_never_lent
from fivespot.core.errors import FivespotError
from fivespot.core.library.fleet import Document, Fleet, Origin
from fivespot.core.library.linting.findings import lint
from fivespot.core.public.remarks import Level, Remark, warning
from fivespot.core.texts.phrases import join_first_names

_MAX_MACHINE_NAME_LENGTH: Final = 63
"""The CRD refuses longer machine names."""


def machine_name(node: str) -> str:
    """Return the name of a Node's machine. A shortened one ends with a digest, so that it stays unique."""
    if len(node) <= _MAX_MACHINE_NAME_LENGTH:
        return node
    digest = hashlib.sha256(node.encode()).hexdigest()[:8]
    return f"{node[: _MAX_MACHINE_NAME_LENGTH - len(digest) - 1].rstrip('.-')}-{digest}"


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
    return with_value(with_value(machine, "metadata.name", machine_name(node)), "spec.node.name", node)


def node_manifests(nodes: Sequence[NodeView], pattern: FleetPattern, namespace: str) -> Output:
    """Return the pattern's providers, and a copy of its machine for each Node, all with `namespace` set.

    The namespace is explicit, because the consent label of a Node names it.
    """
    machine = with_value(pattern.machine, "metadata.namespace", namespace)
    return Output(
        providers=[with_value(body, "metadata.namespace", namespace) for body in pattern.providers],
        machines=[for_node(machine, node.name) for node in nodes],
    )


def with_node_labels(
    machines: Sequence[Manifest], keys: Sequence[str], nodes: Mapping[str, Mapping[str, str]]
) -> tuple[list[Manifest], list[Remark]]:
    """Copy the labels `keys` from each Node to its machine; return the machines, and warnings.

    `nodes` has the labels of each Node, by its name. A warning names the Nodes that lack a label.

    Raises:
        FivespotError: `keys` has a label that no Node of these machines has.
    """
    labels_by_host = {name: nodes.get(name, {}) for name in map(host_of, machines)}
    notes = []
    for key in keys:
        lacking = [name for name, its_labels in labels_by_host.items() if key not in its_labels]
        if len(lacking) == len(labels_by_host):
            known = (
                join_first_names(
                    {other for its_labels in labels_by_host.values() for other in its_labels},
                    MAX_NAMES_PER_NOTE,
                )
                or "none"
            )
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


def program_mistake(machine: Mapping[str, Any], allowed: AllowedGroups) -> Remark | None:
    """Return the first error or warning of `lint` about a machine's `killIfCommands`; None without one."""
    findings = lint(Fleet.from_documents([Document(machine, Origin(file=""))], allowed=allowed))
    about_programs = (finding for finding in findings if finding.field.startswith("spec.killIfCommands"))
    return next((finding for finding in about_programs if finding.level is not Level.NOTE), None)
