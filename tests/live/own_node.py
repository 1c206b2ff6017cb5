"""The Node of this host on a real API server, and its kubelet's access to it."""

import json
import os
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

from fivespot.adapters.node.host import host_identity
from fivespot.core.names import RECLAIM_REASON
from tests.agent.nodes import node
from tests.agent.running import RunningAgent, agent
from tests.support.controlplane.controlplane import ControlPlane

SCRIPT = Path(__file__).parents[2] / "deploy/node-agent/reclaim-on-match.sh"


def register(plane: ControlPlane, name: str) -> None:
    """Create the Node of this host, as its kubelet would."""
    body = {"apiVersion": "v1", "kind": "Node", **node(name, host_identity())}
    plane.kubectl("create", "-f", "-", input=json.dumps(body))
    status = json.dumps({"status": body["status"]})
    plane.kubectl("patch", "node", name, "--subresource=status", "--type=merge", "-p", status)


def kubelet(plane: ControlPlane, name: str) -> Path:
    return plane.kubeconfig(f"system:node:{name}", ["system:nodes"])


def host_agent(plane: ControlPlane, name: str) -> AbstractContextManager[RunningAgent]:
    """Run the real agent for a Node that a test has made. It follows the Node's machine."""
    access = ("--kubeconfig", kubelet(plane, name), "--node-name", name, "--skip-host-id-check")
    return agent(None, "--poll", *access, dry=False)


def script_environment(plane: ControlPlane, programs: Path, name: str) -> dict[str, str]:
    """Return the environment for SCRIPT: the path of kubectl, the kubeconfig and the name of the Node."""
    return {
        # Without it, kubectl writes its cache into the working directory.
        "HOME": str(Path.home()),
        "PATH": f"{programs}:{os.environ['PATH']}",
        "KUBECONFIG": str(plane.admin_kubeconfig),
        "NODE_NAME": name,
    }


def stored(plane: ControlPlane, name: str) -> dict[str, Any]:
    found: dict[str, Any] = plane.get("node", name)
    return found["metadata"]


def requested(plane: ControlPlane, name: str) -> str | None:
    reason: str | None = stored(plane, name).get("annotations", {}).get(RECLAIM_REASON)
    return reason
