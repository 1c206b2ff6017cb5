"""Uninstall 5-Spot on a real server with its garbage collector. The machines must stay in their cluster."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.cli.running import run
from tests.live import product
from tests.live.product import World, machine
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until

NAMESPACE = "leaving"
NAMES = ("by-hand", "while-down", "by-command")
KINDS = ("machines.cluster.x-k8s.io", "k0sworkerconfigs", "remotemachines")
DELETED = ("background", "foreground")
"""Machines that are deleted in these ways before the command runs. They must not stay."""


@pytest.fixture(scope="module")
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
            world.controller.stop()
            for name in DELETED:
                world.plane.kubectl(
                    "delete", "sm", name, "-n", NAMESPACE, f"--cascade={name}", "--wait=false"
                )
            kubeconfig = world.plane.kubeconfig("test:uninstaller", product.ADMINS)
            command = pool.submit(run, "uninstall", "--yes", "--kubeconfig", kubeconfig)
            wait_until(lambda: is_released(NAMES[2]), seconds=60, what="the release by the command")
        finally:
            world.plane.restart("kube-controller-manager")
        assert command.result().status == 0
    wait_until(lambda: world.get(NAMESPACE, "sm") == [], seconds=60, what="the end of all machines")
    wait_until(
        lambda: len(world.get(NAMESPACE, "machines.cluster.x-k8s.io")) <= len(NAMES),
        seconds=60,
        what="the end of the deleted Machines",
    )
    left = world.get(NAMESPACE, "machines.cluster.x-k8s.io")
    assert {item["metadata"]["name"] for item in left} == {*NAMES}
    for item in left:
        assert "deletionTimestamp" not in item["metadata"]
        assert "ownerReferences" not in item["metadata"]
    for name in NAMES:
        assert not world.get(NAMESPACE, "node", name)["spec"].get("unschedulable")
