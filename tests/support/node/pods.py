"""Pod manifests for a real node. They use the local image, and a line of shell defines what a pod does."""

from typing import Any

from tests.support.node import images

ENDS_AT_ONCE = "trap 'exit 0' TERM; sleep 1000000 & wait"
"""End on SIGTERM, like a well-behaved server."""

NEVER_ENDS = "trap '' TERM; while :; do sleep 1000000; done"
"""Ignore SIGTERM, so that the kubelet kills the container after the grace period."""


def pod(
    namespace: str,
    name: str,
    node: str | None = None,
    *,
    does: str = ENDS_AT_ONCE,
    grace: int = 30,
    container: dict[str, Any] | None = None,
    labels: dict[str, str] | None = None,
    **spec: Any,
) -> dict[str, Any]:
    """Return a pod with one container.

    Without `node`, a scheduler binds it. `spec` and `container` override fields.
    """
    placed = {"nodeName": node} if node is not None else {}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": namespace, "labels": labels or {}},
        "spec": placed
        | {
            "containers": [main(does) | (container or {})],
            "terminationGracePeriodSeconds": grace,
            # Without a token, the pod needs neither a ServiceAccount nor a network to the API server.
            "automountServiceAccountToken": False,
        }
        | spec,
    }


def main(does: str) -> dict[str, Any]:
    """Return the container of a pod."""
    return {
        "name": "main",
        "image": images.NAME,
        "imagePullPolicy": "Never",
        "command": ["sh", "-c", does],
    }
