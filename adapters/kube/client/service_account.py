"""Finds the cluster of this pod, from the ServiceAccount that the kubelet mounts."""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final

import attrs

from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.node.files import is_missing

SERVICE_ACCOUNT: Final = Path("/var/run/secrets/kubernetes.io/serviceaccount")
"""Where the kubelet mounts a pod's token, authority and namespace."""


@attrs.frozen
class InCluster:
    """A pod's own access to its cluster.

    Attributes:
        kubeconfig: server, authority and token file. The kubelet replaces the token about once an hour.
    """

    kubeconfig: Object
    namespace: str


def in_cluster(folder: Path = SERVICE_ACCOUNT) -> InCluster | None:
    """Return the pod's own access; None outside a pod, and in a pod without a ServiceAccount token."""
    host = os.environ.get("KUBERNETES_SERVICE_HOST")
    port = os.environ.get("KUBERNETES_SERVICE_PORT")
    token = folder / "token"
    authority = folder / "ca.crt"
    if not host or not port or is_missing(token):
        return None
    url_host = f"[{host}]" if ":" in host else host
    cluster = {"server": f"https://{url_host}:{port}"}
    if not is_missing(authority):
        cluster["certificate-authority"] = str(authority)
    try:
        namespace = os.environ.get("POD_NAMESPACE") or (folder / "namespace").read_text().strip()
    except OSError:
        namespace = ""
    return InCluster(single_context(cluster, {"tokenFile": str(token)}), namespace or "default")


def single_context(cluster: Mapping[str, str], user: Mapping[str, str]) -> Object:
    """Return a kubeconfig with one cluster, one user, and a context for both."""
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "cluster", "cluster": dict(cluster)}],
        "users": [{"name": "user", "user": dict(user)}],
        "contexts": [{"name": "context", "context": {"cluster": "cluster", "user": "user"}}],
        "current-context": "context",
    }
