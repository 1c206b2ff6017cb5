"""Uninstall 5-Spot on a real server with its garbage collector. The machines must stay in their cluster."""

from collections.abc import Iterator

import pytest

from tests.cli.running import run
from tests.live import product
from tests.live.product import World, machine
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until

NAMESPACE = "leaving"
NAMES = ("by-hand", "while-down", "by-command")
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
    # The garbage collector orphans only dependents of kinds that it knows, and deletes the others later.
    # It looks for new kinds at its start, and then every 30 seconds.
    world.plane.restart("kube-controller-manager")
    orphan = ("delete", "sm", "-n", NAMESPACE, "--cascade=orphan")
    world.plane.kubectl(*orphan, NAMES[0])
    world.controller.stop()
    world.plane.kubectl(*orphan, NAMES[1], "--wait=false")

    def is_released() -> bool:
        """Whether the garbage collector has finished. Only then may the controller start again."""
        found = world.get(NAMESPACE, "sm", NAMES[1])
        return "orphan" not in found["metadata"]["finalizers"]

    wait_until(is_released, seconds=60, what="the end of the orphan finalizer")
    world.controller.start()
    wait_until(
        lambda: world.get(NAMESPACE, "sm", NAMES[1]) is None, seconds=60, what="the end of the machine"
    )
    world.controller.stop()
    for name in DELETED:
        world.plane.kubectl("delete", "sm", name, "-n", NAMESPACE, f"--cascade={name}", "--wait=false")
    kubeconfig = world.plane.kubeconfig("test:uninstaller", product.ADMINS)
    assert run("uninstall", "--yes", "--kubeconfig", kubeconfig).status == 0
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
