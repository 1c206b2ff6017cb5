"""A pod is in a long grace period on a real kubelet, and its owner waits. Only the advised remedy ends it."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from fivespot.core.names import CONSENT_LABEL
from tests.cli.running import run
from tests.live import product
from tests.live.product import World
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.desks import plain_desk
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node
from tests.support.node.pods import pod

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0)]

NAME = "desk-7"
LONG_HOOK = {"preStop": {"exec": {"command": ["sleep", "3000"]}}}
FAILING_PROBE = {
    "exec": {"command": ["sh", "-c", "exit 1"]},
    "periodSeconds": 1,
    "terminationGracePeriodSeconds": 3600,
}


@pytest.fixture
def lent(
    start_control_plane: StartControlPlane, node_programs: NodePrograms, tmp_path: Path
) -> Iterator[tuple[World, Node]]:
    """The running product, and a plain Node that it lends."""
    with (
        start_control_plane() as plane,
        Node(plane, node_programs, name=NAME, provider_id=f"test://{NAME}") as node,
        product.world(plane, tmp_path) as world,
    ):
        world.stand_in.stop()  # its simulated kubelets would confirm the end of each deleted pod
        plane.kubectl("label", "node", NAME, f"{CONSENT_LABEL}=default")
        world.apply(product.open_now("default"), plain_desk(NAME, NAME, reclaim={}))
        world.wait_for_phases("default", {NAME: "Active"})
        yield world, node


def running(node: Node) -> set[str]:
    """Return the names of the pods of `start` that have a process on the host."""
    return set(re.findall(r"# pod ([\w-]+)", " ".join(node.command_lines())))


def start(world: World, node: Node, name: str, *, grace: int = 3600, **container: Any) -> None:
    """Run a pod that ignores SIGTERM."""
    does = f"trap '' TERM; while :; do sleep 1000000; done # pod {name}"
    world.apply(pod("default", name, NAME, does=does, grace=grace, container=container))
    wait_until(lambda: name in running(node), seconds=120, what=f"{name} runs")
    world.plane.kubectl("wait", "--for=condition=Ready", f"pod/{name}", "--timeout=120s")


def delete(world: World, name: str) -> None:
    """Delete a pod as its author does, and wait until the kubelet has begun to end it."""
    world.plane.kubectl("delete", "pod", name, "--wait=false")
    wait_for_killing(world, name)


def wait_for_killing(world: World, name: str) -> None:
    fields = f"reason=Killing,involvedObject.name={name}"
    wait_until(lambda: world.plane.get("events", fields=fields), seconds=120, what=f"{name} is terminating")


def outlast_a_witness(world: World, node: Node) -> None:
    """Wait until the kubelet has ended a further pod, in more time than a short grace period needs."""
    start(world, node, "witness", grace=10)
    world.plane.kubectl("delete", "pod", "witness")


def test_advised_remedy_ends_a_pod_despite_its_grace(lent: tuple[World, Node]) -> None:
    def printed(*command: str) -> str:
        done = run(*command, "--kubeconfig", world.plane.admin_kubeconfig)
        return " ".join((done.out + done.err).split())

    world, node = lent
    slow = ("stubborn", "hooked")
    for name in slow:
        start(world, node, name, lifecycle=LONG_HOOK if name == "hooked" else None)
        delete(world, name)
    printed("reclaim", "request", NAME)
    wait_until(lambda: "PodsOnClosedNode" in printed("status"), seconds=120, what="status names the pods")
    advice = r"`kubectl (delete pod hooked [^`]*)`, and then restart the kubelet"
    (command,) = {
        re.findall(advice, printed(*it.split()))[0] for it in ("status", "reclaim status", "doctor")
    }
    printed("kill-switch", NAME)
    for name in slow:
        world.plane.kubectl(*command.replace("hooked", name).split())
    world.wait_for_phases("default", {NAME: "Terminated"})
    assert running(node) == set(slow)
    assert "default/hooked on Node desk-7 is terminating" in printed("doctor"), "the second step is to do"

    node.restart_kubelet()
    wait_until(lambda: not running(node), seconds=120, what="the containers have ended")
    wait_until(lambda: not world.get("default", "pods"), seconds=120, what="the kubelet has confirmed that")


def test_other_remedies_leave_the_containers_running(lent: tuple[World, Node]) -> None:
    world, node = lent
    for name in ("shortened", "forced", "untouched"):
        start(world, node, name)
        delete(world, name)
    start(world, node, "bystander")
    start(world, node, "probed", grace=30, livenessProbe=FAILING_PROBE)
    wait_for_killing(world, "probed")
    world.plane.kubectl("delete", "pod", "probed", "--grace-period=1", "--wait=false")
    world.plane.kubectl("delete", "pod", "shortened", "--grace-period=1", "--wait=false")
    world.plane.kubectl("delete", "pod", "forced", "--grace-period=0", "--force")
    outlast_a_witness(world, node)
    assert running(node) == {"shortened", "forced", "untouched", "bystander", "probed"}

    node.restart_kubelet()
    wait_until(lambda: running(node) <= {"untouched", "bystander"}, seconds=120, what="the others have ended")
    outlast_a_witness(world, node)
    assert running(node) == {"untouched", "bystander"}
    assert world.get("default", "pod", "bystander")["status"]["containerStatuses"][0]["restartCount"] == 0
