"""What `uninstall --open-nodes` removes from a plain Node, and which Nodes it spares.

The functions take the raw stored Node, because `NodeView` has only the keys that this release knows.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

import attrs

from fivespot.cli.uninstall.rules.machine_deletion import plain_node_name, secret_of
from fivespot.core import names
from fivespot.core.decision.node.taints import applied_taints, plan_taints
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plain_node import messages
from fivespot.core.decision.plain_node.consent import is_of_cluster_api
from fivespot.core.decision.plain_node.steps import OUR_EXCLUSION, has_our_cordon, is_closed
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.decision.reading.fields import entries, mapping_field
from fivespot.core.errors import Denial
from fivespot.core.texts.phrases import one_line


@attrs.frozen(kw_only=True)
class Cleanup:
    """The change to one Node.

    Attributes:
        removed: each thing that is removed, such as `taint KEY:EFFECT`.
        patch: a merge patch for this version of the Node.
        why_spared: why the Node stays as it is; then nothing is removed.
        denial: the missing permission, if that is why.
        cordoned: whether the Node keeps a cordon that is not ours.
        kept_until: the end of its owner's `request --until`, as the Node has it; empty without one.
    """

    node: str
    removed: tuple[str, ...] = ()
    patch: Mapping[str, Any] | None = None
    why_spared: str = ""
    denial: Denial | None = None
    cordoned: bool = False
    kept_until: str = ""


def cleanup_of(
    document: Mapping[str, Any],
    namespace: str | None,
    machines: Iterable[Mapping[str, Any]],
    deleted: Collection[str] = (),
) -> Cleanup | None:
    """Return the change that removes all of 5-Spot from a Node, or the reason why the Node is spared.

    Return None if the Node has nothing of 5-Spot, or is not a plain Node of the namespace.

    Args:
        document: the Node.
        namespace: the namespace whose Nodes are cleaned; None for all.
        machines: the machines of that namespace that still exist.
        deleted: `namespace/name` of each machine that the command deletes.
    """
    node = read_node(document)
    if is_of_cluster_api(node):
        return None
    # The consent label names the namespace that may lend the Node. The claim is `namespace/name` of the
    # machine that lends it.
    consent = node.labels.get(names.CONSENT_LABEL)
    claim = node.annotations.get(names.CLAIMED_BY_ANNOTATION, "")
    node_namespace = consent or claim.partition("/")[0]
    if namespace is not None and namespace != node_namespace:
        return None
    cleanup = _full_cleanup(document, node)
    if not cleanup.removed:
        return None
    # Spare a Node that a machine still names. The cleanup removes the claim, and without the claim
    # the machine could no longer give the host back. A machine with a kubeconfig Secret names a Node of
    # another cluster, so it does not count.
    lenders = [
        each["metadata"] for each in machines if plain_node_name(each) == node.name and not secret_of(each)
    ]
    if lenders:
        key = f"{lenders[0]['namespace']}/{lenders[0]['name']}"
        return Cleanup(node=node.name, why_spared=f"ScheduledMachine {key} exists again; remove it from Git")
    has_valid_claim = bool(consent) and claim.startswith(f"{consent}/")
    if has_valid_claim and claim not in deleted:
        # The claim names neither an existing nor a deleted machine of this cluster. So a controller in
        # another cluster lends the Node.
        return Cleanup(node=node.name, why_spared=f"in another cluster, {messages.claimed(node.name, claim)}")
    return cleanup


def closed_nodes(
    documents: Iterable[Mapping[str, Any]], namespace: str | None, deleted: Collection[str]
) -> set[str]:
    """Return the closed Nodes that `--open-nodes` would open. The arguments are as for `cleanup_of`."""
    closed = (document for document in documents if is_closed(read_node(document)))
    cleanups = (cleanup_of(document, namespace, machines=(), deleted=deleted) for document in closed)
    return {each.node for each in cleanups if each is not None and not each.why_spared}


def _is_our_key(key: str) -> bool:
    """Whether the prefix of a key is our domain, or a subdomain of it."""
    prefix, slash, _ = key.partition("/")
    return bool(slash) and f".{prefix}".endswith(f".{names.MACHINE_GROUP}")


def _full_cleanup(document: Mapping[str, Any], node: NodeView) -> Cleanup:
    meta = mapping_field(document, "metadata")
    labels = [
        key
        for key, value in mapping_field(meta, "labels").items()
        if _is_our_key(key)
        or key == names.CONSENT_LABEL
        # The key of this label belongs to Kubernetes, so only the value tells that we have set it.
        or (key, value) == (names.EXCLUDE_DISRUPTION, OUR_EXCLUSION)
    ]
    annotations = [key for key in mapping_field(meta, "annotations") if _is_our_key(key)]
    # The keys of `nodeTaints` are the user's, so only the record on the Node tells that we have set them.
    recorded_taints = applied_taints(node.annotations)
    # A plan that wants no taints removes the recorded taints, and leaves the foreign ones.
    foreign_taints = plan_taints((), node.taints, recorded_taints).taints
    our_taints = [taint for taint in node.taints if _is_our_key(taint.key) or taint not in foreign_taints]
    raw_and_decoded = zip(entries(mapping_field(document, "spec"), "taints"), node.taints, strict=True)
    spec: dict[str, Any] = {}  # part of a merge patch, in which None deletes a key
    if our_taints:
        spec["taints"] = [entry for entry, taint in raw_and_decoded if taint not in our_taints] or None
    lifts_cordon = has_our_cordon(node)
    if lifts_cordon:
        spec["unschedulable"] = None
    return Cleanup(
        node=node.name,
        removed=(
            *(f"taint {taint.key}:{taint.effect}" for taint in our_taints),
            *(["cordon"] if lifts_cordon else []),
            *(f"label {key}" for key in sorted(labels)),
            *(f"annotation {key}" for key in sorted(annotations)),
        ),
        patch={
            "metadata": {
                "resourceVersion": node.resource_version,
                "labels": dict.fromkeys(labels),
                "annotations": dict.fromkeys(annotations),
            },
            "spec": spec,
        },
        cordoned=node.unschedulable and not lifts_cordon,
        kept_until=node.annotations.get(names.KEPT_UNTIL_ANNOTATION, ""),
    )


def cleanup_notes(
    cleanups: Sequence[Cleanup], machines: Iterable[Mapping[str, Any]], *, done: bool
) -> list[str]:
    """Return lines that say what was removed from the Nodes, or, unless `done`, what would be removed.

    `machines` are the machines that the command deletes. If they have plain Nodes in other clusters, the
    last lines say how to open those Nodes.
    """
    notes = []
    for each in cleanups:
        if each.removed:
            notes.append(f"{'Removed' if done else '--yes removes'} from Node {each.node}:")
            notes += [f"  {thing}" for thing in each.removed]
        if each.kept_until:
            notes.append(f"  That ends its owner's request to keep it until {one_line(each.kept_until)}")
        if each.cordoned:
            notes.append(f"  It keeps a cordon that is not ours; to lift it: kubectl uncordon {each.node}")
    if notes:
        notes.append(
            f"Pods may {'now' if done else 'then'} run on these Nodes at any hour, "
            "and nothing ends them for the owner."
        )
    elif not cleanups:
        notes.append("There is nothing to remove from the plain Nodes of this cluster.")
    kubeconfig_secrets = {secret_of(each) for each in machines if plain_node_name(each)} - {""}
    return notes + [
        f"The Nodes of the cluster in Secret {secret} stay closed. To open them, run this against that "
        "cluster, then add --yes:\n"
        f"  5spot uninstall --open-nodes -n {secret.partition('/')[0]} --context CONTEXT"
        for secret in sorted(kubeconfig_secrets)
    ]
