"""A real node with pods that do not end by themselves."""

import json

from tests.support.controlplane.controlplane import ControlPlane
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node
from tests.support.node.pods import NEVER_ENDS, pod


def begin(plane: ControlPlane, programs: NodePrograms, name: str = "real-1") -> Node:
    """Start a node with two pods that ignore SIGTERM. One of them uses the host's network."""
    node = Node(plane, programs, name=name, provider_id=f"test://{name}")
    plane.kubectl("wait", "--for=create", "serviceaccount/default", "-n", "default", "--timeout=300s")
    made = [
        pod("default", f"{name}-a", name, does=NEVER_ENDS, grace=600),
        pod("default", f"{name}-b", name, does=NEVER_ENDS, grace=600, hostNetwork=True),
    ]
    plane.kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": made}))
    plane.kubectl("wait", "--for=condition=Ready", f"node/{name}", "--timeout=300s")
    plane.kubectl(
        "wait", "--for=condition=Ready", f"pod/{name}-a", f"pod/{name}-b", "-n", "default", "--timeout=300s"
    )
    return node
