"""From the start of a program to the annotations: the agent with a real API server and Node authorization."""

import functools
import json
import subprocess
import urllib.request
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.core.protocol.node_metadata import node_patch
from fivespot.core.protocol.request import request_annotations
from tests.adapters.node.started import program, running, unique
from tests.agent.nodes import ANNOTATIONS
from tests.agent.running import AGENT, agent
from tests.live.own_node import SCRIPT, kubelet, register, requested, script_environment, stored
from tests.live.product import wait_until_allowed
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.waiting import wait_until

RIGHTS = {
    "apiVersion": "rbac.authorization.k8s.io/v1",
    "kind": "ClusterRole",
    "metadata": {"name": "reclaim-agent"},
    "rules": [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get", "patch"]}],
}


def bound_token(plane: ControlPlane, name: str, folder: Path) -> Path:
    """Return a kubeconfig with the token of a pod on this Node. As in a pod, the token is a file."""
    plane.kubectl("apply", "-f", "-", input=json.dumps(RIGHTS))
    plane.kubectl("create", "serviceaccount", name)
    plane.kubectl(
        "create",
        "clusterrolebinding",
        name,
        "--clusterrole=reclaim-agent",
        f"--serviceaccount=default:{name}",
    )
    wait_until_allowed(plane, f"system:serviceaccount:default:{name}", "patch", "nodes")
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {
            "nodeName": name,
            "serviceAccountName": name,
            "containers": [{"name": "agent", "image": "agent"}],
        },
    }
    plane.kubectl("create", "-f", "-", input=json.dumps(pod))
    token = plane.kubectl("create", "token", name, "--bound-object-kind=Pod", f"--bound-object-name={name}")
    (folder / "token").write_text(token)
    config = yaml.safe_load(plane.kubeconfig_text("replaced"))
    config["users"][0]["user"] = {"tokenFile": "token"}
    path = folder / "kubeconfig"
    path.write_text(yaml.safe_dump(config))
    return path


@pytest.mark.parametrize("credentials", ["kubelet", "bound token"])
def test_program_start_annotates_the_node(
    control_plane: ControlPlane, tmp_path: Path, credentials: str
) -> None:
    name = unique()
    register(control_plane, name)
    if credentials == "kubelet":
        kubeconfig = kubelet(control_plane, name)
    else:
        kubeconfig = bound_token(control_plane, name, tmp_path)
    config = tmp_path / "reclaim.toml"
    config.write_text(f'match_commands = ["{name}"]\n')
    options = ("--config", config, "--kubeconfig", kubeconfig, "--node-name", name)
    checked = subprocess.run([AGENT, "check", *options], capture_output=True, text=True, check=False)
    assert (checked.returncode, checked.stderr) == (0, ""), checked.stdout
    assert requested(control_plane, name) is None, "a check changes nothing"
    with agent(config, *options[2:], dry=False) as watching, running([program(tmp_path, name), "60"]):
        watching.expect("requested the machine back")
    assert requested(control_plane, name) == f"process-match: {name}"


def test_shell_script_writes_the_same_annotations(
    control_plane: ControlPlane, control_plane_programs: Path, tmp_path: Path
) -> None:
    name = unique()
    register(control_plane, name)
    environment = script_environment(control_plane, control_plane_programs, name)
    with running([program(tmp_path, name), "60"]):
        subprocess.run([SCRIPT, "another", name], env=environment, check=True)
    assert requested(control_plane, name) == f"process-match: {name}"
    assert stored(control_plane, name)["annotations"].keys() >= set(ANNOTATIONS)


def test_match_is_delivered_after_an_outage(
    control_plane: ControlPlane, agent_file: Path, tmp_path: Path
) -> None:
    """The program starts and ends while the API server is down, so only the kept match causes the request."""
    name = unique()
    register(control_plane, name)
    config = tmp_path / "reclaim.toml"
    config.write_text(f'match_commands = ["{name}"]\n')
    options = ("--kubeconfig", kubelet(control_plane, name), "--node-name", name)
    (port,) = free_ports(1)

    def ready() -> bool:
        with suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as answer:
            return b"\nfivespot_agent_ready 1\n" in answer.read()
        return False

    with agent(config, *options, "--metrics-port", str(port), program=(agent_file,), dry=False) as watching:
        wait_until(ready, seconds=10, what="the agent has read its Node")
        control_plane.kill("kube-apiserver")
        try:
            with running([program(tmp_path, name), "60"]):
                watching.expect(f"{name} runs")
        finally:
            control_plane.restart("kube-apiserver")
        wait_until(
            lambda: requested(control_plane, name) == f"process-match: {name}", seconds=60, what="the request"
        )


def test_node_of_another_uid_or_name_is_refused(control_plane: ControlPlane) -> None:
    name, other = unique(), unique()
    register(control_plane, name)
    register(control_plane, other)
    access = functools.partial(find_access, str(kubelet(control_plane, name)))
    patch = functools.partial(
        node_patch, annotations=request_annotations("process-match: java", datetime.now(UTC))
    )
    own, foreign = NodeClient(name, access), NodeClient(other, access)
    with pytest.raises(ApiError, match="uid"):
        own.patch(patch("1d1c5c1e-0000-4000-8000-000000000000"))
    with pytest.raises(ApiError, match="403"):
        foreign.patch(patch(stored(control_plane, other)["uid"]))
    own.close()
    assert requested(control_plane, name) is None
    assert requested(control_plane, other) is None
