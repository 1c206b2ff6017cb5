"""A real API server accepts every manifest of docs/quickstart.md, and its machine joins and leaves."""

import base64
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from fivespot.adapters.sandbox.crds import crd
from tests.cli.running import run
from tests.live import product
from tests.live.product import ADMINS, IN_CHILD, ROOT, World
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.standins import crds

KINDS = (
    *crds.PROVIDERS,
    ("infrastructure.cluster.x-k8s.io", "v1beta2", "RemoteCluster", "remoteclusters"),
    ("controlplane.cluster.x-k8s.io", "v1beta2", "K0smotronControlPlane", "k0smotroncontrolplanes"),
)


@pytest.fixture
def world(start_control_plane: StartControlPlane, tmp_path: Path) -> Iterator[World]:
    """The running product, and the kinds of Cluster API and k0smotron that the page uses."""
    # The shared control plane must keep storing these kinds in v1beta1.
    control_plane = start_control_plane()
    with product.world(control_plane, tmp_path) as running:
        running.apply(
            *(crd(group, "v1beta2", kind, plural, older=("v1beta1",)) for group, _, kind, plural in KINDS)
        )
        control_plane.wait_for_definitions()
        yield running
    control_plane.stop()


def test_machine_of_the_quick_start_joins_and_leaves(world: World) -> None:
    page = (ROOT / "docs" / "quickstart.md").read_text()
    for manifests in re.findall(r"^```yaml\n(.*?)^```", page, re.MULTILINE | re.DOTALL):
        world.apply(*yaml.safe_load_all(manifests))
    # k0smotron creates this Secret.
    secret = {"name": "night-kubeconfig", "namespace": "rack"}
    data = {"value": base64.b64encode(world.plane.kubeconfig_text(IN_CHILD, ADMINS).encode()).decode()}
    world.apply({"apiVersion": "v1", "kind": "Secret", "metadata": secret, "data": data})
    override = ("override", "sm/desk-7", "-n", "rack", "--kubeconfig", world.plane.admin_kubeconfig)
    assert run(*override, "on", "--until", "1h").status == 0
    world.wait_for_phases("rack", {"desk-7": "Active"})
    assert run(*override, "off").status == 0
    world.wait_for_phases("rack", {"desk-7": "Inactive"})
