"""What controller and agent conclude from a Node's labels and annotations, and the patch that writes them."""

from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Any, Final

from fivespot.core.names import (
    AGENT_LABEL,
    AGENT_LABEL_VALUE,
    CLAIMED_BY_ANNOTATION,
    CLOSED_TAINT,
    CONSENT_LABEL,
    K0SMOTRON_MACHINE,
    LENT_LABEL_AND_TAINT,
    LENT_SINCE,
    NODE_MACHINE_ANNOTATION,
)

LONGEST_KEEP: Final = timedelta(days=7)
"""How far ahead `kept-until` may be."""
LEASE: Final = timedelta(hours=2)
"""How long a label or annotation stays valid if the controller does not renew it."""


def is_labelled(labels: Mapping[str, str]) -> bool:
    """Whether these labels of a Node select it for the node agent."""
    return labels.get(AGENT_LABEL) == AGENT_LABEL_VALUE


def is_closed(taints: Iterable[tuple[str, str]], annotations: Mapping[str, str]) -> bool:
    """Whether a plain Node is closed and drained: it has our taint, and no `lent-since`.

    That annotation stays until the drain has ended. `taints` are the Node's taints as `(key, effect)` pairs.
    """
    return LENT_SINCE not in annotations and includes_closed_taint(taints)


def includes_closed_taint(taints: Iterable[tuple[str, str]]) -> bool:
    """Whether these `(key, effect)` pairs have the taint that closes a plain Node."""
    return (CLOSED_TAINT, "NoSchedule") in taints


def has_capi_metadata(labels: Mapping[str, str], annotations: Mapping[str, str]) -> bool:
    """Whether Cluster API or k0smotron has marked the Node as a Machine's."""
    return bool(annotations.get(NODE_MACHINE_ANNOTATION) or labels.get(K0SMOTRON_MACHINE))


def is_managed(labels: Mapping[str, str], annotations: Mapping[str, str], *, closed: bool) -> bool:
    """Whether the Node's labels and annotations show that a ScheduledMachine may manage it.

    The agent cannot read ScheduledMachines, so it concludes this from its Node. `closed` says whether the
    Node is closed by our taint. A plain Node needs the claim of a machine in the namespace that its consent
    label names. During a loan, any claim counts: the machine finishes its loan even without the consent.
    """
    if LENT_SINCE in annotations and CLAIMED_BY_ANNOTATION in annotations:
        return True
    is_plain_node = closed or LENT_SINCE in annotations or CLAIMED_BY_ANNOTATION in annotations
    if is_plain_node:
        return CONSENT_LABEL in labels and annotations.get(CLAIMED_BY_ANNOTATION, "").startswith(
            f"{labels[CONSENT_LABEL]}/"
        )
    return has_capi_metadata(labels, annotations) or is_labelled(labels) or LENT_LABEL_AND_TAINT in labels


def node_patch(uid: str, annotations: Mapping[str, str | None], resource_version: str = "") -> dict[str, Any]:
    """Return a merge patch of annotations.

    The API server refuses the patch if the Node was recreated, and so has another uid. With a
    `resource_version`, the server also refuses it if the Node has changed since that version.
    """
    version = {"resourceVersion": resource_version} if resource_version else {}
    return {"metadata": {"uid": uid, "annotations": dict(annotations), **version}}
