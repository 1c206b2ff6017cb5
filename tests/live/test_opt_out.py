"""A loan that loses its opt-in label, with the controller's own account and all shipped policies."""

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from fivespot.core import names
from fivespot.core.decision.plain_node.messages import left_closed
from tests.cli.running import run
from tests.live import product
from tests.live.node_patches import REQUEST, refused
from tests.live.product import ROOT
from tests.live.tenant import TENANT, add_machine, create, has_taint, running_controller, wait_for_reason
from tests.support import builders
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.shipped import output_of


@pytest.fixture(scope="module")
def plane(
    start_control_plane: StartControlPlane, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[ControlPlane]:
    # The Nodes have no kubelets, and have to stay Ready.
    controllers = [name for name in DEFAULT_CONTROLLERS if name != "node-lifecycle-controller"]
    with (
        start_control_plane(controllers=controllers) as plane,
        running_controller(plane, tmp_path_factory.mktemp("opt-out")),
    ):
        yield plane


def kubelet(plane: ControlPlane, name: str) -> Path:
    return plane.kubeconfig(f"system:node:{name}", ["system:nodes"])


def register(plane: ControlPlane, name: str, annotations: dict[str, str]) -> None:
    """Create a Node as its kubelet, with a pod that its disruption budget keeps from eviction."""
    status = {"conditions": [{"type": "Ready", "status": "True"}]}
    node = {"kind": "Node", "metadata": {"name": name, "annotations": annotations}, "status": status}
    create(plane, {"apiVersion": "v1", **node}, kubelet(plane, name))
    plane.kubectl("taint", "node", name, "node.kubernetes.io/not-ready-")
    plane.kubectl("create", "pdb", name, f"--selector=run={name}", "--min-available=1")
    plane.kubectl("run", name, "--image=work", "--overrides", json.dumps({"spec": {"nodeName": name}}))
    running = json.dumps({"status": {"phase": "Running"}})
    plane.kubectl("patch", "pod", name, "--subresource=status", "-p", running)


def opt_out_in_a_loan(plane: ControlPlane, name: str, label: str = f"{names.CONSENT_LABEL}-") -> None:
    """Lend a new Node, change its label, and wait until its drain has begun."""
    register(plane, name, {})
    plane.kubectl("label", "node", name, f"{names.CONSENT_LABEL}=default")
    add_machine(plane, name)
    wait_for_reason(plane, name, "Ready", "ReconcileSucceeded")
    wait_until(lambda: names.LENT_SINCE in str(plane.get("node", name)), seconds=60, what="the claim")
    plane.kubectl("label", "node", name, "--overwrite", label)
    wait_for_reason(plane, name, "Ready", "NodeDraining")
    assert has_taint(plane, name)


def confirm_end_of_pod(plane: ControlPlane, name: str) -> None:
    """Wait until the controller has ended the pod, and remove it as its kubelet."""
    wait_until(
        lambda: "deletionTimestamp" in plane.get("pod", name)["metadata"], seconds=60, what="the pod ends"
    )
    plane.kubectl("delete", "pod", name, "--force", "--wait=false", kubeconfig=kubelet(plane, name))


@pytest.mark.parametrize(("name", "change"), [("removed", "-"), ("moved", "=lab")])
def test_reclaim_ends_the_drain_after_an_opt_out(plane: ControlPlane, name: str, change: str) -> None:
    opt_out_in_a_loan(plane, name, names.CONSENT_LABEL + change)
    for command in (["status"], ["doctor"], ["explain", name], ["override", name, "on", "--dry-run"]):
        done = run(*command, "--kubeconfig", plane.admin_kubeconfig)
        said = " ".join((done.out + done.err).split())
        assert f"Node {name} no longer consents" in said, command
        assert "StatusOutdated" not in said, command
    assert refused(plane, name, REQUEST, kubelet(plane, name)) == ""
    confirm_end_of_pod(plane, name)
    wait_for_reason(plane, name, "Ready", "NoConsent")
    status = plane.get("sm", name)["status"]
    assert (has_taint(plane, name), "lentSince" in status, status["reclaim"]["state"]) == (
        True,
        False,
        "Held",
    )


def test_deleted_machine_finishes_its_drain(plane: ControlPlane, control_plane_programs: Path) -> None:
    opt_out_in_a_loan(plane, "deleted")
    kubectl = [control_plane_programs / "kubectl", f"--kubeconfig={plane.admin_kubeconfig}"]
    deletion = [*kubectl, f"--cache-dir={plane.folder}", "delete", "sm", "deleted", "--wait=false"]
    done = subprocess.run(deletion, capture_output=True, text=True, check=True, timeout=120)
    assert left_closed("deleted") in done.stderr
    wait_for_reason(plane, "deleted", "Scheduled", "MachineDeleted")
    plane.kubectl("delete", "pdb", "deleted")
    confirm_end_of_pod(plane, "deleted")
    wait_until(lambda: plane.get("sm", "deleted") is None, seconds=60, what="the machine is gone")
    assert (has_taint(plane, "deleted"), names.LENT_SINCE in str(plane.get("node", "deleted"))) == (
        True,
        False,
    )


def test_tenant_and_kubelet_cannot_forge_a_loan(plane: ControlPlane) -> None:
    since = "2026-03-02T19:00:00Z"
    claim = {names.CLAIMED_BY_ANNOTATION: "default/server", names.LENT_SINCE: since}
    register(plane, "server", claim | REQUEST["metadata"]["annotations"])
    node, pod = plane.get("node", "server"), plane.get("pod", "server")
    label = {"metadata": {"labels": {names.CONSENT_LABEL: "default"}}}
    assert "forbidden" in refused(plane, "server", label, kubelet(plane, "server"))
    add_machine(plane, "server", killSwitch=True)
    reference = {"name": "server", "uid": node["metadata"]["uid"]}
    forged = json.dumps({"status": {"lentSince": since, "lastNode": reference, "nodeRef": reference}})
    patch = ("patch", "sm", "server", "--type=merge", "-p", forged)
    with pytest.raises(KubectlFailed, match="forbidden"):
        plane.kubectl(*patch, "--subresource=status", kubeconfig=plane.kubeconfig(TENANT))
    plane.kubectl(*patch, kubeconfig=plane.kubeconfig(TENANT))  # the API server drops the status
    wait_for_reason(plane, "server", "Ready", "NoConsent")
    plane.kubectl("delete", "sm", "server")
    assert (plane.get("node", "server"), plane.get("pod", "server")) == (node, pod)


@pytest.mark.ci(0)
def test_chart_keeps_the_role_while_a_node_may_return(
    start_control_plane: StartControlPlane, tools: Path
) -> None:
    def grants() -> bool:
        chart = (ROOT / "deploy" / "chart", "-n", names.SYSTEM_NAMESPACE, "--set=image.repository=5spot")
        cluster = ("--dry-run=server", "--take-ownership", f"--kubeconfig={plane.admin_kubeconfig}")
        return "5spot-controller-lends-nodes" in output_of(
            tools / "helm", "template", "5spot", *chart, *cluster
        )

    def store(**status: Any) -> None:
        body = json.dumps({"status": status})
        plane.kubectl("patch", "sm", "desk", "--subresource=status", "--type=merge", "-p", body)

    with start_control_plane() as plane:
        product.install(plane)
        machine = product.machine("default", "desk")
        create(plane, machine | {"spec": {"node": {"name": "desk"}, "schedule": builders.reference()}})
        assert not grants()
        store(lastNode={"name": "desk", "uid": "of-a-deleted-node"})
        assert grants()
        create(plane, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "desk"}})
        assert grants()
        store(lastNode=None)
        assert not grants()
