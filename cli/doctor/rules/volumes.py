"""Find the PersistentVolumes that only lent Nodes can mount. Their pods cannot run anywhere else."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final

import attrs

from fivespot.cli.doctor.rules.scheduling import Object, matches
from fivespot.cli.shared.health.rules.checks import shortened
from fivespot.core.kubernetes.bodies import labels_of, name_of
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names

_UNUSED: Final = ("Released", "Failed")
"""The claim of such a volume is gone, and no other can bind it."""
SUBJECT: Final = "volumes"
_FIX: Final = (
    "none, if its pods may wait; else move the data to a volume that other Nodes can mount, "
    "and keep services off lent Nodes with spec.nodeTaints"
)


@attrs.frozen
class TiedVolume:
    """A PersistentVolume that only lent Nodes can mount: its name, its claim, and those Nodes.

    `claim` is `namespace/name`, or empty if the volume has none.
    """

    name: str
    claim: str
    nodes: frozenset[str]


def tied_volumes(
    volumes: Iterable[Object], nodes: Sequence[Object], lent: Collection[str]
) -> list[TiedVolume]:
    """Return the volumes whose node affinity allows only `lent` Nodes. `nodes` has all Nodes."""
    nodes_by_label: dict[tuple[str, str], list[Object]] = {}
    for node in nodes:
        for label in labels_of(node).items():
            nodes_by_label.setdefault(label, []).append(node)
    tied = []
    for volume in volumes:
        spec = volume["spec"]
        terms = spec.get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms", ())
        allowed_nodes = frozenset(
            name_of(node)
            for term in terms
            for node in _candidates(term, nodes, nodes_by_label)
            if matches(term, node)
        )
        in_use = volume.get("status", {}).get("phase") not in _UNUSED
        if in_use and allowed_nodes and all(name in lent for name in allowed_nodes):
            claim = name_of({"metadata": spec["claimRef"]}) if spec.get("claimRef", {}).get("name") else ""
            tied.append(TiedVolume(name_of(volume), claim, allowed_nodes))
    return tied


def check_volumes(
    volumes: Iterable[Object], nodes: Sequence[Object], claims: Iterable[Object] | None, lent: Collection[str]
) -> list[Remark]:
    """Warn of each volume that is tied to `lent` Nodes. Without `claims`, also of an ephemeral one."""
    return tied_volume_warnings(tied_volumes(volumes, nodes, lent), claims or ())


def tied_volume_warnings(tied: Iterable[TiedVolume], claims: Iterable[Object]) -> list[Remark]:
    """Warn of each volume that only lent Nodes can mount: its pods run nowhere while these are closed.

    `claims` are PersistentVolumeClaims. A volume whose claim ends with its pod, as that of an ephemeral
    volume does, gets no warning.
    """
    ephemeral = {
        name_of(claim)
        for claim in claims
        if any(owner["kind"] == "Pod" for owner in claim["metadata"].get("ownerReferences", ()))
    }
    # Volumes with a claim come first, because `shortened` cuts off the end of a long list.
    lasting = sorted((each for each in tied if each.claim not in ephemeral), key=lambda each: not each.claim)
    return list(shortened(warning("VolumeTiedToLentNode", SUBJECT, _message(each), _FIX) for each in lasting))


def _message(volume: TiedVolume) -> str:
    claim = f"of the claim {volume.claim}" if volume.claim else "without a claim"
    where = "that Node is" if len(volume.nodes) == 1 else "these Nodes are"
    return (
        f"PersistentVolume {volume.name} {claim} is tied to {join_first_names(volume.nodes)}: "
        f"a pod that mounts it runs nowhere while {where} closed"
    )


def _candidates(
    term: Object, nodes: Sequence[Object], by_label: Mapping[tuple[str, str], list[Object]]
) -> Sequence[Object]:
    """Return the Nodes that may match a node selector term, looked up in an index of their labels.

    This avoids testing thousands of volumes against thousands of Nodes.
    """
    for each in term.get("matchExpressions", ()):
        if each["operator"] == "In":
            return [node for value in each["values"] for node in by_label.get((each["key"], value), ())]
    return nodes
