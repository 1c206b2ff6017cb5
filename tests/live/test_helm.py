"""Install, upgrade and uninstall on a real server, with the commands of the manual.

The controllers run as processes under the chart's accounts. test_installation.py runs the same Deployments as pods.
"""

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from tests.docs.sections import blocks, environment_with, script
from tests.live import managed, product
from tests.live.installed import ACCOUNTS
from tests.live.product import ROOT, World, machine
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.shipped import output_of
from tests.support.standins import crds

FLOOR = "floor-2"
CRD = "deploy/crds/scheduledmachines.5spot.finos.org.yaml"
Follow = Callable[[str, str], str]


@pytest.fixture
def plane(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    with start_control_plane() as started:
        started.kubectl("create", "namespace", FLOOR)
        yield started


@pytest.fixture
def follow(plane: ControlPlane, tools: Path, control_plane_programs: Path, tmp_path: Path) -> Follow:
    """Runs the commands below a heading of a page, beside a copy of deploy/ and the values of the manual."""
    shutil.copytree(ROOT / "deploy", tmp_path / "deploy", symlinks=True)
    (tmp_path / "values.yaml").write_text(*blocks("installing.md", "With Helm", "yaml"))
    environment = environment_with(tools, control_plane_programs.resolve())
    environment |= {"KUBECONFIG": str(plane.admin_kubeconfig), "HOME": str(tmp_path)}
    return lambda page, heading: output_of(*script(page, heading), cwd=tmp_path, env=environment)


def remove_field(file: Path, field: str) -> None:
    """Make a CRD look like that of an earlier version."""
    crd = yaml.safe_load(file.read_text())
    del crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"][field]
    file.write_text(yaml.safe_dump(crd))


def stores_priority(world: World) -> bool:
    world.patch(FLOOR, "sm", "out", {"spec": {"priority": 7}})
    return world.get(FLOOR, "sm", "out")["spec"].get("priority") == 7


def identities(world: World) -> dict[str, object]:
    """Return what would change if a machine were replaced, deleted or drained."""
    return {
        found["metadata"]["uid"]: (
            found["metadata"].get("deletionTimestamp"),
            found["spec"].get("unschedulable"),
        )
        for found in world.get(FLOOR, ",".join(("crd", "sm", "tbss", "node", *managed.CREATED)))
    }


@pytest.mark.oldest
def test_machines_outlive_upgrade_and_uninstall(plane: ControlPlane, follow: Follow, tmp_path: Path) -> None:
    crds.install(plane)
    remove_field(tmp_path / CRD, "priority")
    follow("installing.md", "With Helm")
    follow("installing.md", "The node agent")
    plane.kubectl("wait", "--for=condition=Established", "--timeout=300s", "crd", "--all")
    other_secret = ("auth", "can-i", "get", "secret/other", "-n", FLOOR, f"--as={ACCOUNTS[0]}")
    assert plane.kubectl(*other_secret, check=False).strip() == "no"

    with product.processes(plane, tmp_path, users=ACCOUNTS, groups=()) as world:
        product.namespace_with_cluster(world, FLOOR, "grid")
        world.apply(product.open_now(FLOOR), machine(FLOOR, "lent"), machine(FLOOR, "out", enabled=False))
        world.wait_for_phases(FLOOR, {"lent": "Active", "out": "Disabled"})
        wait_until(
            lambda: world.condition(FLOOR, "lent", "ChildClusterReachable").get("status") == "True",
            seconds=60,
            what="the controller reads the Secret of the values",
        )
        before = identities(world)

        assert not stores_priority(world)
        shutil.copy(ROOT / CRD, tmp_path / CRD)
        follow("upgrading.md", "With Helm")
        wait_until(lambda: stores_priority(world), seconds=60, what="the new CRD is in force")

        # Without a kubelet, nothing else stops the processes of the deleted Deployments.
        world.controller.stop()
        world.provider.stop()
        follow("uninstalling.md", "With Helm")
        assert world.get("5spot-system", "deployment") == []
        assert identities(world) == before

        follow("installing.md", "With Helm")
        world.controller.start()
        world.patch(FLOOR, "sm", "out", {"spec": {"enabled": True}})
        world.wait_for_phases(FLOOR, {"lent": "Active", "out": "Active"})
        assert identities(world).items() > before.items()


def test_helm_takes_over_other_installations(plane: ControlPlane, follow: Follow) -> None:
    follow("installing.md", "With only the package")
    uids = ("get", "crd,deployment", "-A", "-o", "jsonpath={.items[*].metadata.uid}")
    before = plane.kubectl(*uids)
    assert "created" not in follow("installing.md", "With kustomize")
    follow("upgrading.md", "From kustomize to Helm")
    assert plane.kubectl(*uids) == before
    assert "- --max-draining=10" in plane.kubectl("get", "deployment", "-n", "5spot-system", "-o", "yaml")
