"""What a fleet needs in a cluster besides its manifests: Namespaces, Clusters, kubeconfigs and Nodes."""

from collections.abc import Iterable, Mapping
from typing import Any, Final

from fivespot.core.decision.observation import NodeView
from fivespot.core.names import CAPI_GROUP, V1BETA2
from fivespot.core.tools.fleet import DEFAULT_NAMESPACE, Fleet
from fivespot.core.tools.simulation.plain_nodes import by_node, node_of

_LONGEST_LABEL: Final = 63


def missing_objects(
    fleet: Fleet, documents: Iterable[Mapping[str, Any]], kubeconfig: str
) -> list[dict[str, Any]]:
    """Return the objects that the sandbox must add for a fleet, in the order of their creation.

    These are the Namespaces, Clusters, kubeconfig Secrets and Nodes that the documents lack.

    Args:
        fleet: the machines and providers in the documents.
        documents: all documents.
        kubeconfig: the text to put into the kubeconfig Secrets of the clusters.
    """
    # Never use a kubeconfig of the documents: it is that of a real cluster.
    there = {_identity(document) for document in documents if document.get("kind") != "Secret"}
    homes = {provider.namespace for provider in fleet.providers}
    homes |= {machine.view.metadata.namespace for machine in fleet.machines}
    wanted = {home: _object("v1", "Namespace", "", home) for home in sorted(homes - {DEFAULT_NAMESPACE})}
    for machine in fleet.machines:
        home = machine.view.metadata.namespace
        intent = machine.view.intent
        if not intent.node_name:
            cluster = _object(f"{CAPI_GROUP}/{V1BETA2}", "Cluster", home, intent.cluster_name)
            wanted[f"{home}/{intent.cluster_name}"] = {**cluster, "spec": {}}
        if not intent.in_own_cluster:
            named, key = intent.kubeconfig_secret
            secret = _object("v1", "Secret", home, named) | {"stringData": {key: kubeconfig}}
            wanted[f"{home}//{named}"] = secret
    nodes = [_node(node) for first, *_ in by_node(fleet.machines) if (node := node_of(first.view))]
    return [document for document in (*wanted.values(), *nodes) if _identity(document) not in there]


def _node(node: NodeView) -> dict[str, Any]:
    """Return the manifest of a simulated Node, for the sandbox's API server."""
    # A Node's name may be longer than the value of a label.
    labels = {"kubernetes.io/hostname": node.name[:_LONGEST_LABEL].rstrip(".-"), **node.labels}
    return _object("v1", "Node", "", node.name) | {
        "metadata": {"name": node.name, "labels": labels, "annotations": dict(node.annotations)},
        "spec": {"taints": [{"key": taint.key, "effect": taint.effect} for taint in node.taints]},
    }


def _object(api_version: str, kind: str, namespace: str, name: str) -> dict[str, Any]:
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata}


def _identity(document: Mapping[str, Any]) -> tuple[str, str, str]:
    """Return kind, namespace and name, by which to tell whether the documents have an object already."""
    metadata = document.get("metadata") or {}
    kind = str(document.get("kind"))
    home = "" if kind in {"Namespace", "Node"} else metadata.get("namespace") or DEFAULT_NAMESPACE
    return kind, home, str(metadata.get("name"))
