"""The commands of docs/cluster-api.md, typed against a real API server and a stand-in for Cluster API.

The cluster is its own child. The host and clusterctl are scripts: test_plain_node.py installs a real agent.
"""

import base64
import json
import re
import signal
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from fivespot.cli.sandbox.local_cluster.crds import crd
from fivespot.core import names
from tests.cli.running import ROOT
from tests.docs import sections
from tests.live import product
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.shipped import output_of
from tests.support.standins import crds

PAGE = (ROOT / "docs" / "cluster-api.md").read_text()
KINDS = (
    *crds.PROVIDERS,
    ("infrastructure.cluster.x-k8s.io", "v1beta2", "RemoteCluster", "remoteclusters"),
    ("controlplane.cluster.x-k8s.io", "v1beta2", "K0smotronControlPlane", "k0smotroncontrolplanes"),
)
SCRIPTS = {
    "clusterctl": """kubectl get secret "$3-kubeconfig" "$4" "$5" -o 'jsonpath={.data.value}' | base64 -d""",
    "ssh-keygen": 'for file; do :; done; echo key >"$file"',
    "ssh-copy-id": 'test -f "$2"',
    "scp": 'test -f "$1"',
    "ssh": 'shift; "$@" --help',
}


@pytest.fixture
def plane(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    """A cluster with the CRDs that the first step of the page installs."""
    # The shared control plane must keep storing these kinds in v1beta1.
    with start_control_plane() as started:
        crds.install(started, crds.CLUSTER_API)
        kinds = [crd(group, "v1beta2", kind, plural, older=("v1beta1",)) for group, _, kind, plural in KINDS]
        started.kubectl("apply", "-f", "-", input="\n".join(map(json.dumps, kinds)))
        started.wait_for_definitions()
        yield started


def test_host_of_the_page_is_lent_and_reclaimed(
    plane: ControlPlane, control_plane_programs: Path, tmp_path: Path
) -> None:
    for name, text in SCRIPTS.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    for name, text in re.findall(r"Save this as `(.*?)`.*?```yaml\n(.*?)```", PAGE, re.DOTALL):
        (tmp_path / name).write_text(text)
    environment = sections.environment_with(tmp_path, control_plane_programs.resolve())
    environment |= {"KUBECONFIG": str(plane.admin_kubeconfig), "FIVESPOT_ALLOW_LOCAL_CHILD": "true"}

    step = partial(sections.commands, "cluster-api.md")

    def typed(*lines: str) -> str:
        return output_of(*sections.bash(*lines), cwd=tmp_path, env=environment)

    create_cluster, *use_cluster = step("2. The child cluster")
    typed(create_cluster)
    # k0smotron creates this Secret.
    kubeconfig = base64.b64encode(plane.kubeconfig_text(product.IN_CHILD, product.ADMINS).encode()).decode()
    secret = {"kind": "Secret", "apiVersion": "v1", "metadata": {"name": "night-kubeconfig"}}
    plane.kubectl(
        "create", "-n", "rack", "-f", "-", input=json.dumps(secret | {"data": {"value": kubeconfig}})
    )
    *install, run = step("4. The machine and its schedule")
    typed(*use_cluster, *step("3. The host"), *install)

    controller = product.Process(("bash", "-c", f"exec {run}"), tmp_path / "controller.log", environment)
    stand_in = product.stand_in_for(plane, plane, tmp_path, None)
    controller.start()
    stand_in.start()
    try:
        assert "rack/desk-7 should be up" in typed(*step("5. Lend it now"))
        wait = "kubectl wait sm/desk-7 -n rack --timeout=2m"
        typed(f"{wait} --for=condition=AgentProjected")
        typed(f"kubectl annotate node desk-7 {names.RECLAIM_REQUESTED}=true")
        typed(f"{wait} --for=jsonpath={{.status.phase}}=Disabled")
        typed(*re.findall("`(5spot reclaim release .*?)`", PAGE), f"{wait} --for=condition=Ready")
        typed("5spot override desk-7 off -n rack", f"{wait} --for=jsonpath={{.status.phase}}=Inactive")
        controller.popen.send_signal(signal.SIGINT)
        assert controller.popen.wait(timeout=240) == 0
    finally:
        controller.stop()
        stand_in.stop()
        print(controller.log.read_text())
