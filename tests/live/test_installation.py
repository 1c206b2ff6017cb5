"""A day of 5-Spot as users install it: the image, `kubectl apply -k`, pods under the shipped accounts."""

from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import pytest

from tests.cli.running import run
from tests.core.permission_tables import table
from tests.live import installed, product
from tests.live.installed import ACCOUNTS
from tests.live.product import ADMINS, IN_CHILD, ROOT, World, machine
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.node.binaries import NodePrograms

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0)]

RACK = "rack"
NAMES = [f"box-{number}" for number in range(10)]


@pytest.fixture
def world(
    start_control_plane: StartControlPlane, node_programs: NodePrograms, image: Path, tmp_path: Path
) -> Iterator[World]:
    with installed.installed(start_control_plane, node_programs, image, tmp_path) as running:
        yield running


def command(world: World, *arguments: str | Path) -> str:
    """Run `5spot` as an administrator who may request machines back."""
    users = [
        cluster.kubeconfig("operator", [*ADMINS, "5spot:reclaimers"])
        for cluster in (world.plane, world.child)
    ]
    child = ("--child-kubeconfig", users[1]) if arguments[:2] == ("reclaim", "request") else ()
    done = run(*arguments, "--kubeconfig", users[0], *child)
    assert done.status == 0, done.err
    return done.out


@pytest.mark.oldest
def test_rack_is_lent_for_a_day(world: World) -> None:
    installed.add_cluster(world, RACK)
    world.apply(product.open_now(RACK), *(machine(RACK, name, killIfCommands=["java"]) for name in NAMES))
    world.plane.kubectl("apply", "-f", "-", input=command(world, "doctor", "--print-roles"))
    world.wait_for_phases(RACK, dict.fromkeys(NAMES, "Active"), seconds=100)

    out, asked, *others = NAMES
    command(world, "override", f"sm/{out}", "off", "-n", RACK)
    command(world, "reclaim", "request", f"sm/{asked}", "-n", RACK, "--reason", "its owner is back")
    world.wait_for_phases(RACK, {out: "Inactive", asked: "Disabled"})
    command(world, "override", f"sm/{out}", "--clear", "-n", RACK)
    command(world, "reclaim", "release", f"sm/{asked}", "-n", RACK)
    world.wait_for_phases(RACK, dict.fromkeys(NAMES, "Active"))

    begun = datetime.now(UTC)
    world.plane.kubectl("rollout", "restart", "deployment/5spot-controller", "-n", "5spot-system")
    world.plane.restart("kube-apiserver")
    installed.rollout(world, "5spot-controller")
    assert not [each for each in world.writes(*ACCOUNTS, since=begun) if each["verb"] in ("create", "delete")]

    command(world, "override", f"sm/{out}", "on", "--until", "2h", "-n", RACK)
    world.apply(product.closed_now(RACK))
    world.wait_for_phases(RACK, {out: "Active", asked: "Inactive"} | dict.fromkeys(others, "Inactive"))

    command(world, "uninstall", "--yes")
    world.plane.kubectl("delete", "-k", str(ROOT / "deploy"), "--timeout=300s")
    assert world.get(RACK, "machines.cluster.x-k8s.io") == [], "each host is back with its owner"
    assert "5spot" not in world.plane.kubectl("get", "crd,clusterrole,clusterrolebinding", "-o", "name")
    for plane, user, heading in (
        (world.plane, ACCOUNTS[0], "Controller"),
        (world.plane, ACCOUNTS[1], "Provider"),
        (world.child, IN_CHILD, "Controller in a child cluster"),
    ):
        asked = installed.requests(plane, user)
        assert asked, heading
        explained = table(heading) | (
            {"secrets": {"get", "list", "watch"}} if heading == "Controller" else {}
        )
        for verb, resource, group in asked:
            listed = explained.get(resource, set()) | explained.get(f"*.{group}", set())
            assert verb in listed, f"docs/threat-model.md does not explain why {user} may {verb} {resource}"
