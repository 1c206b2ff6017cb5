"""Select the manifests of `5spot init --nodes` whose apply only adds objects, and changes no stored one.

A Node's stored machine is printed unchanged, because pruning deletes each object that the output lacks.
A Node is left out if it has another machine, or may have one in a namespace that the user may not list.
"""

from collections.abc import Mapping, Sequence

from fivespot.cli.init.rules.existing import (
    MAX_NAMES_PER_NOTE,
    Manifest,
    Objects,
    Output,
    Stored,
    differing_fields,
    edit_command,
    host_of,
    key_of,
    label_of,
    references_of,
)
from fivespot.core.decision.observation import NodeView
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import name_of, value_at
from fivespot.core.library.provider_copies import SAME_EDIT
from fivespot.core.library.statements import grouped
from fivespot.core.names import CLAIMED_BY_ANNOTATION, CONSENT_LABEL, MACHINE_KIND
from fivespot.core.public.remarks import warning
from fivespot.core.texts.phrases import join_first_names


def only_new_objects(
    wanted: Output, nodes: Mapping[str, NodeView], stored: Stored
) -> tuple[Output, list[Manifest]]:
    """Return the manifests of one namespace without the machines that would change or rival a stored one.

    Also return the machines whose Nodes have a stored one with other settings.

    Raises:
        FivespotError: a schedule would change, or a stored object would begin to follow a new one.
    """
    for provider in wanted.providers:
        same = stored.same_as(provider)
        if same is not None and (why := _why_not_applicable(provider, same)):
            remedy = f"replace it with --overwrite, or rename yours in its file; {SAME_EDIT}"
            raise FivespotError(f"{why}. Or {remedy}")
    by_host = grouped(stored.machines, host_of)
    machines = []
    differing = []
    reasons = {}
    for machine in wanted.machines:
        node = nodes[host_of(machine)]
        if (same := stored.same_as(machine)) is not None:
            why = _why_not_applicable(machine, same)
            if why and host_of(same) == node.name:
                differing.append(machine)
        else:
            why = _why_taken(machine, node, by_host.get(node.name, []), all_known=stored.knows_all_namespaces)
        if why:
            reasons[node.name] = why
        else:
            machines.append(machine)
    notes = [
        warning("ObjectLeftOut", "", f"the options are not applied to a Node: {why}")
        for why in reasons.values()
    ]
    if more := [*reasons][MAX_NAMES_PER_NOTE:]:
        text = f"the options are not applied to these, either: {', '.join(more)}"
        notes[MAX_NAMES_PER_NOTE:] = [warning("ObjectLeftOut", "", text)]
    if machines:
        _refuse_dangling_references([*wanted.providers, *machines], stored.beside(machines[0]))
    return Output(providers=wanted.providers, machines=machines, notes=[*wanted.notes, *notes]), differing


def _refuse_dangling_references(manifests: Sequence[Manifest], stored: Objects) -> None:
    """Raise FivespotError if a stored object that is not printed names a provider that the output creates."""
    printed = {*map(key_of, manifests)}
    new = printed - stored.keys()
    for key, each in stored.items():
        if key not in printed and (dangling := new.intersection(references_of(each))):
            raise FivespotError(
                f"{label_of(each)} names {' '.join(min(dangling))}, which does not exist, so it would follow "
                f"the new one; nothing was printed. Create that schedule first, or run "
                f"{edit_command(each)}, or accept this with --overwrite"
            )


def _why_not_applicable(manifest: Manifest, stored: Manifest) -> str:
    """Return why the manifest cannot be applied over the stored object; empty if it changes nothing."""
    if stored["metadata"].get("deletionTimestamp"):
        return f"{label_of(stored)} is being deleted; run this command again when it is gone"
    if stored["kind"] == MACHINE_KIND and host_of(stored) != host_of(manifest):
        return (
            f"{label_of(stored)} exists for another host, so Node {host_of(manifest)} gets no machine; "
            "choose another namespace with -n, or write a machine with another name"
        )
    if fields := join_first_names(differing_fields(manifest, stored), 5):
        return f"{label_of(stored)} exists, and differs in {fields}; to change it: {edit_command(stored)}"
    return ""


def _why_taken(
    machine: Manifest, node: NodeView, machines_of_node: Sequence[Manifest], *, all_known: bool
) -> str:
    """Return why `init` must not add `machine`, if another machine has or may have its Node; else ""."""
    namespace = machine["metadata"]["namespace"]
    consent = node.labels.get(CONSENT_LABEL)
    for other in machines_of_node:
        # A different kubeconfig may lead to a different cluster, which has its own Node of this name.
        is_same_cluster = _kubeconfig_secret(other) == _kubeconfig_secret(machine)
        has_claimed_node = node.annotations.get(CLAIMED_BY_ANNOTATION) == name_of(other)
        # If the Node consents to our namespace, a machine of another namespace cannot lend it.
        lacks_consent = consent == namespace and other["metadata"]["namespace"] != namespace
        if (is_same_cluster or has_claimed_node) and not lacks_consent:
            return f"Node {node.name} has {label_of(other)} already; to change it: {edit_command(other)}"
    if not all_known and consent not in (None, namespace):
        return (
            f"Node {node.name} consents to the namespace {consent}, where a machine may lend it; "
            "you may not list the machines of all namespaces"
        )
    return ""


def _kubeconfig_secret(machine: Manifest) -> tuple[str, str] | None:
    """Return namespace and name of the machine's kubeconfig Secret; None for the controller's own cluster."""
    secret = value_at(machine, "spec", "kubeconfigSecretRef", "name")
    return (machine["metadata"]["namespace"], secret) if secret else None
