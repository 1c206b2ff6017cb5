"""What stays of a machine that `uninstall` deletes, and the patches that let it go.

The functions take the raw stored object, because a machine that cannot be decoded must be deleted, too.
"""

import shlex
from collections.abc import Collection, Mapping, Sequence
from typing import Any, Final

from fivespot.cli.uninstall.rules.deletions import Deletion
from fivespot.core.api import reasons
from fivespot.core.api.common import ObjectReference
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.machine_annotations import REMOVAL_ANNOTATIONS
from fivespot.core.decision.node.labels import LOAN_LABELS_REMOVAL
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plain_node.consent import NODE_LEFT_ALONE_REASONS
from fivespot.core.decision.plain_node.messages import close_command, open_command
from fivespot.core.decision.plain_node.steps import is_closed
from fivespot.core.decision.reading.fields import condition_in, entries, mapping_field, text_of
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.names import (
    CAPI_GROUP,
    CAPI_MACHINE_KIND,
    CLAIMED_BY_ANNOTATION,
    FIELD_MANAGER,
    FINALIZER,
    group_of,
)
from fivespot.core.protocol.keys import KeyLocation, NodeStep, removed_by

_REASONS_OUTLASTING_DELETE: Final = (
    reasons.PODS_WAIT_FOR_HOST,
    reasons.PODS_SPARED,
    reasons.NODE_OUT_OF_SERVICE,
)
"""The problems of a plain Node that the controller cannot end before a deleted machine is gone."""


def plain_node_name(machine: Mapping[str, Any]) -> str:
    """Return `spec.node.name`; empty for a machine of Cluster API."""
    return text_of(mapping_field(mapping_field(machine, "spec"), "node"), "name")


def secret_of(machine: Mapping[str, Any]) -> str:
    """Return `namespace/name` of `spec.kubeconfigSecretRef`; empty without it."""
    name = text_of(mapping_field(mapping_field(machine, "spec"), "kubeconfigSecretRef"), "name")
    return f"{machine['metadata']['namespace']}/{name}" if name else ""


def closed_node_notes(
    machines: Sequence[Mapping[str, Any]],
    seen: Mapping[str, NodeView] | None,
    found_closed: Collection[str] = (),
) -> list[str]:
    """Return notes on how to open the Nodes that deleted machines leave closed, and on the Nodes left open.

    `seen` has the Nodes of the controller's cluster after the deletion, by name; None if they are unknown.
    `found_closed` names its closed Nodes, including those whose machines were deleted earlier.
    """
    closed_by_secret, left_open = _closed_and_open_nodes(machines, seen)
    if found_closed:
        closed_by_secret.setdefault("", set()).update(found_closed)
    notes = []
    for secret, names in sorted(closed_by_secret.items()):
        where = f" of the cluster in Secret {secret}" if secret else ""
        command = open_command(sorted(names))
        notes.append(f"5-Spot leaves these Nodes{where} closed. To open them for good:\n  {command}")
    if left_open:
        notes.append(
            "These Nodes are NOT closed: they had no consent, or no controller has seen their machines. "
            "Their pods keep running. To keep new pods off:\n"
            f"  {close_command(sorted(left_open))}"
        )
    return notes


def _closed_and_open_nodes(
    machines: Sequence[Mapping[str, Any]], seen: Mapping[str, NodeView] | None
) -> tuple[dict[str, set[str]], set[str]]:
    closed_by_secret: dict[str, set[str]] = {}  # by kubeconfig Secret; "" is the controller's cluster
    left_open: set[str] = set()
    deleted_keys = set(map(name_of, machines))
    for machine in filter(plain_node_name, machines):
        name = plain_node_name(machine)
        secret = secret_of(machine)
        if seen is None or secret:
            # The Node was not read, or is in another cluster. Predict its state from the machine.
            if _will_close_node(machine):
                closed_by_secret.setdefault(secret, set()).add(name)
        elif name in seen:
            claimed_by = seen[name].annotations.get(CLAIMED_BY_ANNOTATION)
            is_lent_by_other_machine = claimed_by is not None and claimed_by not in deleted_keys
            if is_lent_by_other_machine:
                continue
            if is_closed(seen[name]):
                closed_by_secret.setdefault("", set()).add(name)
            else:
                left_open.add(name)
    return closed_by_secret, left_open


def _will_close_node(machine: Mapping[str, Any]) -> bool:
    """Whether the controller will close the Node of a `spec.node` machine before it removes the finalizer."""
    reason = condition_in(mapping_field(machine, "status"), reasons.READY).get("reason")
    return (
        FINALIZER in (machine["metadata"].get("finalizers") or ()) and reason not in NODE_LEFT_ALONE_REASONS
    )


def embedded_references(machine: Mapping[str, Any]) -> tuple[ObjectReference, ObjectReference]:
    """Return the bootstrap and the infrastructure object: as in the status, else as in the spec."""

    def reference(part: str) -> ObjectReference:
        recorded = mapping_field(mapping_field(machine, "status"), f"{part}Ref")
        fields = recorded or mapping_field(mapping_field(machine, "spec"), f"{part}Spec")
        return ObjectReference(
            api_version=text_of(fields, "apiVersion"),
            kind=text_of(fields, "kind"),
            name=text_of(recorded, "name") or machine["metadata"]["name"],
        )

    return reference("bootstrap"), reference("infrastructure")


def kinds_that_stay(deletion: Deletion) -> list[tuple[str, str]]:
    """Return group and kind of each object that is orphaned, so that the host stays in its cluster.

    These objects have the machine's name. They are its Machine, bootstrap and infrastructure objects.
    """
    if not deletion.orphans:
        return []
    kinds = [
        (group_of(ref.api_version), ref.kind) for ref in embedded_references(deletion.machine) if ref.kind
    ]
    # The Machine comes first, because its owner references tell the controller that the host stays.
    return [(CAPI_GROUP, CAPI_MACHINE_KIND), *kinds]


def annotations_patch(kept: Mapping[str, Any]) -> dict[str, Any] | None:
    """Return the merge patch that removes our annotations of a removal from a kept object; None without any.

    With them, no health check would repair the Machine, and its deletion would skip the drain.
    """
    annotations = mapping_field(kept["metadata"], "annotations")
    ours = [key for key in REMOVAL_ANNOTATIONS if annotations.get(key) == FIELD_MANAGER]
    return {"metadata": {"annotations": dict.fromkeys(ours)}} if ours else None


def node_cleanup_notes(deletions: Sequence[Deletion]) -> list[str]:
    """Return a note for each Cluster, with the kubectl commands that clean the Nodes of its kept Machines.

    They remove the taints, cordons and labels that otherwise only the controller would remove.
    """
    by_cluster: dict[str, dict[str, list[str]]] = {}
    for machine in (each.machine for each in deletions if each.keeps_host):
        status = mapping_field(machine, "status")
        cluster = (
            f"{machine['metadata']['namespace']}/{text_of(mapping_field(machine, 'spec'), 'clusterName')}"
        )
        if node := text_of(mapping_field(status, "nodeRef"), "name"):
            nodes_by_command = by_cluster.setdefault(cluster, {})
            for command in _cleanup_commands(status):
                nodes_by_command.setdefault(command, []).append(node)
    notes = []
    for cluster, nodes_by_command in by_cluster.items():
        note = f"these marks may stay on the Nodes of Cluster {cluster}; after the uninstall, run there:"
        for command, nodes in nodes_by_command.items():
            note += f"\n  kubectl {command.replace('NODES', shlex.join(nodes))}"
        notes.append(note)
    return notes


def _cleanup_commands(status: Mapping[str, Any]) -> list[str]:
    """Return the kubectl commands that clean a machine's Node, with the placeholder NODES for its name."""
    applied_keys = {text_of(taint, "key") for taint in entries(status, "appliedNodeTaints")}
    commands = [
        f"taint node NODES {key}-"
        for key in removed_by(NodeStep.LEAVE, KeyLocation.TAINT)
        if key in applied_keys
    ]
    if mapping_field(status, "shutdown").get("cordoned"):
        commands.append("uncordon NODES")
    # For kubectl, a key with a `-` at its end means: remove this label or taint.
    commands.append(f"label node NODES {'- '.join(LOAN_LABELS_REMOVAL)}-")
    return commands


def has_changed(deletion: Deletion, stored: Mapping[str, Any]) -> bool:
    """Whether the `stored` machine has another spec or status than the deletion was decided on.

    A loan or a reclaim may have begun since, so the controller has to finish this deletion.
    """
    return any(stored.get(part) != deletion.machine.get(part) for part in ("spec", "status"))


def finalizer_patch(machine: Mapping[str, Any]) -> dict[str, Any] | None:
    """Return the merge patch that removes our finalizer; None if the machine does not have it."""
    meta = machine["metadata"]
    if FINALIZER not in (meta.get("finalizers") or ()):
        return None
    # Keep all other finalizers. Kubernetes needs `orphan` until it has removed the owner references.
    others = [entry for entry in meta["finalizers"] if entry != FINALIZER]
    return {"metadata": {"resourceVersion": meta["resourceVersion"], "finalizers": others}}


def node_warning(machine: Mapping[str, Any]) -> str:
    """Return the message of a problem on a plain Node that will remain after `uninstall`; else "".

    The condition that reports the problem is deleted with the machine.
    """
    undisturbed = condition_in(mapping_field(machine, "status"), reasons.NODE_UNDISTURBED)
    return (
        text_of(undisturbed, "message")
        if text_of(undisturbed, "reason") in _REASONS_OUTLASTING_DELETE
        else ""
    )


def reset_warning(deletion: Deletion) -> str:
    """Return a warning for `uninstall` if a host has missed its reset, or may miss it; else "".

    Cluster API's provider resets a host when its Machine is deleted, which stops the kubelet. A host that is
    off misses the reset. Usually a condition reports that, and the next join resets the host. Neither happens
    once `uninstall` has deleted the ScheduledMachine. A host that stays needs no reset.
    """
    if deletion.keeps_host:
        return ""
    machine = deletion.machine
    spec = mapping_field(machine, "spec")
    status = mapping_field(machine, "status")
    kind = text_of(mapping_field(spec, "bootstrapSpec"), "kind")
    reset = condition_in(status, reasons.HOST_RESET)
    ready = condition_in(status, reasons.READY)
    if reset.get("status") == "False":
        return messages.reset_missed(text_of(reset, "message") or "the host has missed its reset", kind)
    if not deletion.has_machine:
        return ""  # no reset is pending
    if ready.get("reason") == reasons.NODE_NOT_READY:
        return messages.reset_at_risk("its Node is not Ready", kind)
    is_leaving = (
        machine["metadata"].get("deletionTimestamp") or spec.get("killSwitch") or status.get("shutdown")
    )
    return messages.reset_at_risk("its removal has not finished", kind) if is_leaving else ""


def what_stays(deletion: Deletion, *, open_nodes: bool = False) -> str:
    """Return in words what is left of a machine after `uninstall`, for that command's table.

    `open_nodes` is the option `--open-nodes`, which opens the plain Nodes of this cluster after their drain.
    """
    machine = deletion.machine
    if name := plain_node_name(machine):
        is_drained = _will_close_node(machine)
        if open_nodes and not secret_of(machine):
            return f"Node {name}, drained and then opened" if is_drained else f"Node {name}"
        return f"Node {name}, drained and closed" if is_drained else f"Node {name}, as it is, and maybe open"
    if not deletion.has_machine:
        return "nothing: it is not in a cluster"
    if deletion.returns_host:
        return "nothing: its host goes back to its owner"
    node = f" with Node {deletion.node_name}" if deletion.node_name else ""
    return f"Machine {deletion.view.metadata.name}{node}"
