"""CRDs of Cluster API and its providers. Their schemas accept any fields."""

from typing import Any, Final

type Kind = tuple[str, str, str, str]
"""Group, version, kind and plural."""

CLUSTER_API: Final[tuple[Kind, ...]] = (
    ("cluster.x-k8s.io", "v1beta2", "Cluster", "clusters"),
    ("cluster.x-k8s.io", "v1beta2", "Machine", "machines"),
)
CONTRACT: Final = "v1beta2"
"""The version of Cluster API's provider contract that the stand-ins implement."""


def crd(group: str, version: str, kind: str, plural: str, *, older: tuple[str, ...] = ()) -> dict[str, Any]:
    """Return a CRD that accepts any fields. Objects are stored in `version`, and also served in `older`."""
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {
            "name": f"{plural}.{group}",
            # Cluster API reads from this label which version of a provider's kind implements the contract.
            "labels": {f"cluster.x-k8s.io/{CONTRACT}": version},
            # The groups *.x-k8s.io are protected: the API server refuses their CRDs without this annotation.
            "annotations": {"api-approved.kubernetes.io": "https://example.com/stand-in"},
        },
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"plural": plural, "singular": kind.lower(), "kind": kind, "listKind": f"{kind}List"},
            "versions": [
                {
                    "name": name,
                    "served": True,
                    "storage": name == version,
                    "subresources": {"status": {}},
                    "schema": {
                        "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
                    },
                }
                for name in (version, *older)
            ],
        },
    }
