"""Kubernetes' rules for which Nodes take a pod or a volume: selectors, node affinities, and taints.

Objects are as the API server returns them. `pod` is the spec of a pod or of its template.
"""

from collections.abc import Mapping
from typing import Any, Final, NamedTuple

from fivespot.core.kubernetes.bodies import labels_of, name_of
from fivespot.core.kubernetes.label_selectors import requirement_of
from fivespot.core.kubernetes.tolerations import toleration_for

Object = Mapping[str, Any]

_CONDITION_TAINT_PREFIX: Final = "node.kubernetes.io/"
"""Kubernetes sets and removes these taints with the state of a Node."""


class Barrier(NamedTuple):
    """A taint that keeps new pods off a Node."""

    key: str
    value: str = ""
    effect: str = "NoSchedule"


def blocking_taints(node: Object) -> list[Barrier]:
    """Return the taints that keep new pods off a Node, except those that Kubernetes sets for its state."""
    return [
        Barrier(taint["key"], taint.get("value", ""), taint["effect"])
        for taint in node.get("spec", {}).get("taints", ())
        if taint["effect"] != "PreferNoSchedule" and not taint["key"].startswith(_CONDITION_TAINT_PREFIX)
    ]


def tolerates(pod: Object, taint: Barrier) -> bool:
    """Whether a pod tolerates a taint."""
    return toleration_for(pod.get("tolerations", ()), taint.key, taint.value, taint.effect) is not None


def selects(pod: Object, node: Object) -> bool:
    """Whether the node selector and the required node affinity of a pod allow a Node."""
    affinity = pod.get("affinity", {}).get("nodeAffinity", {})
    required = affinity.get("requiredDuringSchedulingIgnoredDuringExecution")
    has_selected_labels = pod.get("nodeSelector", {}).items() <= labels_of(node).items()
    if not has_selected_labels:
        return False
    return required is None or any(matches(term, node) for term in required["nodeSelectorTerms"])


def matches(term: Object, node: Object) -> bool:
    """Whether a Node meets one term of a node affinity. An empty term matches no Node."""
    of_labels = term.get("matchExpressions", ())
    of_fields = term.get("matchFields", ())
    return (
        bool(of_labels or of_fields)
        and all(meets(each, labels_of(node)) for each in of_labels)
        and all(meets(each, {"metadata.name": name_of(node)}) for each in of_fields)
    )


def meets(requirement: Object, attributes: Mapping[str, str]) -> bool:
    """Whether labels or fields, `attributes`, meet one requirement of a node or label selector."""
    key = requirement["key"]
    operator = requirement["operator"]
    if operator in ("Gt", "Lt"):  # only node selectors have these
        try:
            value = int(attributes.get(key, ""))
            limit = int(requirement["values"][0])
        except ValueError:
            return False
        return value > limit if operator == "Gt" else value < limit
    return requirement_of(requirement).holds(attributes)
