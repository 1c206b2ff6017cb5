"""Install, upgrade and uninstall on a real server, with the commands of the manual.

The controllers run as processes under the chart's accounts. test_installation.py runs the same Deployments as
pods.
"""

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from fivespot._version import VERSION
from tests.docs.sections import bash, blocks, command, environment_with, script
from tests.live import managed, product
from tests.live.installed import ACCOUNTS
from tests.live.product import ROOT, World, machine
from tests.live.team import assert_team_lends_only_in
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.shipped import output_of
from tests.support.standins import crds

FLOOR = "floor-2"
CRD = "deploy/chart/files/crds/scheduledmachines.5spot.finos.org.yaml"
IMAGE = "registry.example.com/5spot"
AGENT = "--set nodeAgent.enabled=true,controller.enabled=false,providers.enabled=false"
Follow = Callable[[str, str], str]
Shell = Callable[[str], str]


@pytest.fixture
def plane(start_control_plane: StartControlPlane) -> Iterator[ControlPlane]:
    with start_control_plane() as started:
        started.kubectl("create", "namespace", FLOOR)
        yield started


@pytest.fixture
def helm(request: pytest.FixtureRequest, tools: Path) -> Path:
    """The folder with Helm 4, or with the Helm that the test names."""
    return tools.parents[1] / getattr(request, "param", "tools") / "bin"


@pytest.fixture
def shell(plane: ControlPlane, helm: Path, control_plane_programs: Path, tmp_path: Path) -> Shell:
    """Runs commands beside a copy of deploy/ and the values of the manual."""
    shutil.copytree(ROOT / "deploy", tmp_path / "deploy", symlinks=True)
    (tmp_path / "values.yaml").write_text(*blocks("installing.md", "With Helm", "yaml"))
    environment = environment_with(helm, control_plane_programs.resolve())
    environment |= {"KUBECONFIG": str(plane.admin_kubeconfig), "HOME": str(tmp_path)}
    assert (helm / "helm").exists()
    return lambda text: output_of(*bash(text), cwd=tmp_path, env=environment)


@pytest.fixture
def follow(shell: Shell) -> Follow:
    """Runs the commands below a heading of a page."""
    return lambda page, heading: shell(script(page, heading)[-1])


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
        for kind in ("crd", "sm", "tbss", "node", *managed.CREATED)
        for found in world.get(FLOOR, kind)
    }


@pytest.mark.parametrize(
    "helm",
    [pytest.param("helm3", marks=[pytest.mark.oldest, pytest.mark.ci(0)]), "tools"],
    ids=["helm3", "helm4"],
    indirect=True,
)
def test_machines_outlive_upgrade_and_uninstall(
    plane: ControlPlane, follow: Follow, shell: Shell, tmp_path: Path
) -> None:
    crds.install(plane)
    remove_field(tmp_path / CRD, "priority")
    follow("installing.md", "With Helm")
    follow("agent.md", "With a DaemonSet")
    plane.wait_for_definitions()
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
        assert_team_lends_only_in(world, FLOOR)
        before = identities(world)

        assert not stores_priority(world)
        shutil.copy(ROOT / CRD, tmp_path / CRD)
        # A namespace that was replaced by hand has no owner. The upgrade must not drop it from the release.
        plane.kubectl("annotate", "namespace", "5spot-node-agent", "meta.helm.sh/release-name-")
        follow("installing.md", "Upgrade with Helm")
        assert "Terminating" not in plane.kubectl("get", "namespace")
        wait_until(lambda: stores_priority(world), seconds=60, what="the new CRD is in force")

        # Without a kubelet, nothing else stops the processes of the deleted Deployments.
        world.controller.stop()
        world.provider.stop()
        shell(command("installing.md", "Remove with Helm", "uninstall 5spot -n"))
        assert world.get("5spot-system", "deployment") == []
        assert identities(world) == before

        follow("installing.md", "With Helm")
        world.controller.start()
        world.patch(FLOOR, "sm", "out", {"spec": {"enabled": True}})
        world.wait_for_phases(FLOOR, {"lent": "Active", "out": "Active"})
        assert identities(world).items() > before.items()


def images(plane: ControlPlane) -> set[str]:
    return set(plane.kubectl("get", "deployment,daemonset", "-A", "-o", "jsonpath={..image}").split())


@pytest.mark.ci(0)
@pytest.mark.parametrize("helm", ["tools", "helm3"], ids=["helm4", "helm3"], indirect=True)
def test_takeover_upgrade_and_rollback(
    plane: ControlPlane, follow: Follow, shell: Shell, tmp_path: Path
) -> None:
    follow("installing.md", "With only the package")
    uids = ("get", "crd,deployment,daemonset,namespace", "-A", "-o", "jsonpath={.items[*].metadata.uid}")
    before = plane.kubectl(*uids)
    assert "created" not in follow("installing.md", "With kustomize")
    values, chart = tmp_path / "values.yaml", tmp_path / "deploy/chart/Chart.yaml"
    old, new = (f"sha256:{digit * 64}" for digit in "01")
    values.write_text(values.read_text().replace("image:\n", f"image:\n  digest: {old}\n"))
    flags = " --take-ownership" + (" --server-side=false" if "v4." in shell("helm version --short") else "")
    takeover = script("installing.md", "From kustomize to Helm")[-1]
    shell(takeover.replace(" --take-ownership --server-side=false", flags))
    shell(script("agent.md", "With a DaemonSet")[-1] + flags)
    assert "- --max-provisioning=10" in plane.kubectl("get", "deployment", "-n", "5spot-system", "-o", "yaml")
    assert images(plane) == {f"{IMAGE}:{VERSION}@{old}"}

    chart.write_text(chart.read_text().replace(VERSION, "9.0.0"))
    with pytest.raises(
        AssertionError, match=r"DaemonSet 5spot-reclaim-agent already runs: set the digest of 9"
    ):
        shell("helm upgrade 5spot-agent deploy/chart -n 5spot-system --reuse-values")
    values.write_text(values.read_text().replace(old, new))
    follow("installing.md", "Upgrade with Helm")
    assert images(plane) == {f"{IMAGE}:9.0.0@{new}"}
    shell("helm rollback 5spot -n 5spot-system && helm rollback 5spot-agent -n 5spot-system")
    assert images(plane) == {f"{IMAGE}:{VERSION}@{old}"}
    assert plane.kubectl(*uids) == before

    # Namespaces that were there before outlast a release, wherever Helm stores it.
    shell(f"helm uninstall 5spot-agent -n 5spot-system && helm install agent deploy/chart -n {FLOOR} {AGENT}")
    shell(f"helm upgrade agent deploy/chart -n {FLOOR} {AGENT} && helm uninstall agent -n {FLOOR}")
    assert "Terminating" not in plane.kubectl("get", "namespace")
