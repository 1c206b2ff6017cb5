"""Uninstall 5-Spot on a real server with its garbage collector. Only kept Machines stay in their cluster."""

import json
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from fivespot.core import names
from tests.cli.running import run
from tests.docs import sections
from tests.live import installed, product
from tests.live.product import World, machine
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.shipped import output_of
from tests.support.standins import crds

NAMESPACE = "floor-2"
NAMES = ("by-hand", "while-down", "by-command")
KINDS = ("machines.cluster.x-k8s.io", "k0sworkerconfigs", "remotemachines")
DELETED = ("background", "foreground")
"""Machines that are deleted in these ways before the command runs. They must not stay."""


@pytest.fixture
def world(control_plane: ControlPlane, tmp_path_factory: pytest.TempPathFactory) -> Iterator[World]:
    """The running product."""
    with product.world(control_plane, tmp_path_factory.mktemp("product")) as running:
        yield running


def test_machines_outlive_their_uninstallation(world: World) -> None:
    product.namespace_with_cluster(world, NAMESPACE, "grid")
    world.apply(product.open_now(NAMESPACE), *(machine(NAMESPACE, name) for name in NAMES + DELETED))
    world.wait_for_phases(NAMESPACE, dict.fromkeys(NAMES + DELETED, "Active"))

    def is_released(name: str) -> bool:
        """Whether 5-Spot has orphaned all three objects, and removed its finalizer."""
        found = [world.get(NAMESPACE, kind, name)["metadata"] for kind in KINDS]
        owners = [owner["kind"] for meta in found for owner in meta.get("ownerReferences", ())]
        finalizers = world.get(NAMESPACE, "sm", name)["metadata"]["finalizers"]
        return "ScheduledMachine" not in owners and finalizers == ["orphan"]

    # A stopped garbage collector orphans nothing, like one that has not discovered the kinds yet.
    world.plane.kill("kube-controller-manager")
    with ThreadPoolExecutor() as pool:
        try:
            orphan = ("delete", "sm", "-n", NAMESPACE, "--cascade=orphan", "--wait=false")
            world.plane.kubectl(*orphan, NAMES[0])
            wait_until(lambda: is_released(NAMES[0]), seconds=60, what="the release by a running controller")
            world.controller.stop()
            world.plane.kubectl(*orphan, NAMES[1])
            world.controller.start()
            wait_until(lambda: is_released(NAMES[1]), seconds=60, what="the release by a new controller")
            for name in DELETED:
                world.plane.kubectl(
                    "delete", "sm", name, "-n", NAMESPACE, f"--cascade={name}", "--wait=false"
                )
            wait_until(
                lambda: len(world.get(NAMESPACE, KINDS[0])) <= len(NAMES),
                seconds=60,
                what="the end of the deleted Machines",
            )
            world.controller.stop()
            kubeconfig = world.plane.kubeconfig("test:uninstaller", product.ADMINS)
            command = pool.submit(run, "uninstall", "--yes", "--keep-machines", "--kubeconfig", kubeconfig)
            wait_until(lambda: is_released(NAMES[2]), seconds=60, what="the release by the command")
        finally:
            world.plane.restart("kube-controller-manager")
        assert command.result().status == 0
    wait_until(lambda: world.get(NAMESPACE, "sm") == [], seconds=60, what="the end of all machines")
    left = world.get(NAMESPACE, "machines.cluster.x-k8s.io")
    assert {item["metadata"]["name"] for item in left} == {*NAMES}
    for item in left:
        assert "deletionTimestamp" not in item["metadata"]
        assert "ownerReferences" not in item["metadata"]
    for name in NAMES:
        assert not world.get(NAMESPACE, "node", name)["spec"].get("unschedulable")


def lend_both_ways(world: World) -> None:
    """Lend the hosts of the manual: the plain Node desk-7, and desk-8 through Cluster API."""
    product.namespace_with_cluster(world, NAMESPACE, "grid")
    meta = {"name": "desk-7", "labels": {names.CONSENT_LABEL: NAMESPACE}}
    status = {"conditions": [{"type": "Ready", "status": "True"}]}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": meta, "status": status}
    world.plane.kubectl("create", "-f", "-", input=json.dumps(node))
    plain = machine(NAMESPACE, "desk-7")
    plain["spec"] = {"node": {"name": "desk-7"}, "schedule": plain["spec"]["schedule"]}
    world.apply(product.open_now(NAMESPACE), plain, machine(NAMESPACE, "desk-8", killIfCommands=["steam"]))
    world.wait_for_phases(NAMESPACE, {"desk-7": "Active", "desk-8": "Active"})
    wait_until(lambda: "reclaim-agent" in marks(world, "desk-8"), seconds=60, what="the agent's label")


def marks(world: World, name: str) -> str:
    node = world.plane.get("node", name)
    return str([node["spec"], node["metadata"].get("labels"), node["metadata"].get("annotations")])


@pytest.mark.ci(0)
@pytest.mark.parametrize("keeps", [False, True], ids=["given back", "kept"])
def test_page_uninstalls_both_ways_in_its_order(
    start_control_plane: StartControlPlane, control_plane_programs: Path, tmp_path: Path, keeps: bool
) -> None:
    def shell(line: str) -> str:
        environment = sections.environment_with(control_plane_programs.resolve())
        environment |= {"KUBECONFIG": str(plane.admin_kubeconfig), "HOME": str(tmp_path)}
        return output_of(*sections.bash("exec 2>&1", line), cwd=product.ROOT, env=environment)

    def follow(heading: str, file: str = "uninstalling.md") -> str:
        """Run the commands of a section, and compare what they print with the page. `...` is any text."""
        for example in "".join(sections.blocks(file, heading, "console")).split("$ ")[1:]:
            line, _, shown = example.partition("\n")
            printed = shell(line)
            assert re.search(".*".join(map(re.escape, shown.split("..."))), printed, re.DOTALL), printed
        return printed

    page = (product.ROOT / "docs/uninstalling.md").read_text()
    decide, delete, _on_the_host, open_nodes, check = re.findall(r"(?m)^### (\d\. .*)", page)
    # The plain Node has no kubelet, and has to stay Ready.
    controllers = [name for name in DEFAULT_CONTROLLERS if name != "node-lifecycle-controller"]
    with start_control_plane(controllers=controllers) as plane:
        crds.install(plane)
        for folder in ("", "own-cluster", "node-agent"):
            installed.apply(plane, folder)
        plane.wait_for_definitions()
        with product.processes(plane, tmp_path) as world:
            lend_both_ways(world)
            follow(decide)
            if keeps:
                disable_agent, uninstall = sections.commands("uninstalling.md", "Keep the Machines")
                shell(disable_agent)
                wait_until(lambda: "reclaim-agent" not in marks(world, "desk-8"), seconds=60, what="no agent")
                shell("\n".join(re.findall("kubectl .* desk-8.*", shell(uninstall))))
            else:
                follow(delete)
            assert names.CLOSED_TAINT in marks(world, "desk-7")
            follow(open_nodes)
            follow(check)
        assert "deleted" in follow("Remove with kustomize", "installing.md")
        left = shell("kubectl get crd,namespace,clusterrole,clusterrolebinding,validatingadmissionpolicy")
        kept_marks = marks(world, "desk-8") if keeps else ""
        assert not re.search("5spot|unschedulable", left + marks(world, "desk-7") + kept_marks)
        for kind in KINDS:
            deletions = [each["metadata"].get("deletionTimestamp") for each in world.get(NAMESPACE, kind)]
            assert deletions == ([None] if keeps else [])
