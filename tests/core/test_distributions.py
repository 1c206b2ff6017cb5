"""The table of distributions, and the manifests and pages that cannot import it."""

from typing import Any

import pytest
import yaml

from fivespot.adapters.files.installation import shipped_objects
from fivespot.core.decision.plain_node.consent import why_never_lent
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.kubernetes.distributions import DISTRIBUTIONS, KUBELET_KUBECONFIGS
from tests.cli.running import ROOT


@pytest.mark.parametrize(
    ("label", "refused"),
    [
        ("node.kubernetes.io/microk8s-controlplane", True),
        ("node-role.kubernetes.io/control-plane", True),
        ("node-role.kubernetes.io/master", True),
        ("node-role.kubernetes.io/controlplane", True),
        ("node-role.kubernetes.io/etcd", True),
        ("node.kubernetes.io/microk8s-worker", False),
        ("node-role.kubernetes.io/worker", False),
        ("microk8s.io/cluster", False),
    ],
)
def test_only_nodes_of_a_control_plane_are_refused(label: str, refused: bool) -> None:
    node = read_node({"metadata": {"name": "desk-7", "labels": {label: ""}}})
    assert (label in why_never_lent(node)) is refused


def test_providers_may_reach_the_port_of_each_api_server() -> None:
    policy: Any = yaml.safe_load((ROOT / "deploy/providers/network.yaml").read_text())
    ports = [port for rule in policy["spec"]["egress"] for port in rule["ports"]]
    assert [each.name for each in DISTRIBUTIONS if {"port": each.api_port} not in ports] == []


def test_owners_page_names_each_service() -> None:
    words = (ROOT / "docs/owners.md").read_text(encoding="utf-8").split()
    assert [each.name for each in DISTRIBUTIONS if each.service and each.service not in words] == []


def test_agent_page_names_each_kubeconfig() -> None:
    page = (ROOT / "docs/agent.md").read_text(encoding="utf-8")
    assert [path for path in KUBELET_KUBECONFIGS if f"`{path}`" not in page] == []


@pytest.mark.parametrize("folder", ["controller", "providers"])
def test_deployments_opt_out_of_kube_downscaler(folder: str) -> None:
    (deployment,) = (each for each in shipped_objects(folder) if each["kind"] == "Deployment")
    assert deployment["metadata"]["annotations"]["downscaler/exclude"] == "true"


@pytest.mark.parametrize(
    ("page", "loan"), [("README.md", "$ kubectl apply"), ("docs/trial.md", "$ 5spot init")]
)
def test_warning_of_defaults_precedes_the_first_loan(page: str, loan: str) -> None:
    text = (ROOT / page).read_text(encoding="utf-8")
    assert text.index("plain-nodes.md#secure-k3s-rke2-and-microk8s") < text.index(loan)
