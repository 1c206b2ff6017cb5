"""Patch a Node as an agent's pod or as another user, and read the refusal."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from fivespot.core.names import RECLAIM_REASON, RECLAIM_REQUESTED
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed

AGENT = "5spot-reclaim-agent"
AGENTS = "5spot-node-agent"
REQUEST = {"metadata": {"annotations": {RECLAIM_REQUESTED: "true", RECLAIM_REASON: "java"}}}


def refused(plane: ControlPlane, node: str, patch: Mapping[str, Any], user: Path, *more: str) -> str:
    """Patch a Node as this user. Return the reason of a refusal, or an empty text if it was accepted."""
    try:
        plane.kubectl(
            *("patch", "node", node, "--type=merge", "-p", json.dumps(patch), *more), kubeconfig=user
        )
    except KubectlFailed as error:
        return str(error)
    return ""


def agent_on(plane: ControlPlane, node: str, folder: Path) -> Path:
    """Return a kubeconfig with the token of an agent's pod on this Node."""
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": f"agent-{node}", "namespace": AGENTS},
        "spec": {
            "nodeName": node,
            "serviceAccountName": AGENT,
            "containers": [{"name": "agent", "image": "agent"}],
        },
    }
    plane.kubectl("apply", "-f", "-", input=json.dumps(pod))
    bound = ("--bound-object-kind=Pod", f"--bound-object-name=agent-{node}")
    token = plane.kubectl("create", "token", AGENT, "-n", AGENTS, *bound).strip()
    config = yaml.safe_load(plane.kubeconfig_text("replaced"))
    config["users"][0]["user"] = {"token": token}
    path = folder / node
    path.write_text(yaml.safe_dump(config))
    return path
