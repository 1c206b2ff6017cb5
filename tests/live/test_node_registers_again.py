"""After `kubectl delete node` and a restart, a real kubelet registers without the opt-in label."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from fivespot.core import names
from fivespot.core.decision.plain_node.messages import open_command
from fivespot.core.kubernetes.system_uuid import is_same_computer
from tests.cli.running import run
from tests.live.tenant import add_machine, create, has_taint, running_controller, wait_for_reason
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node
from tests.support.node.pods import pod

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = pytest.mark.xdist_group("node")

NAME = "desk-7"


@pytest.fixture
def desk(
    start_control_plane: StartControlPlane, node_programs: NodePrograms, tmp_path: Path, taints: list[str]
) -> Iterator[tuple[ControlPlane, Node]]:
    with (
        start_control_plane() as plane,
        Node(plane, node_programs, name=NAME, provider_id=f"test://{NAME}", taints=taints) as node,
        running_controller(plane, tmp_path),
    ):
        uuid = plane.get("node", NAME)["status"]["nodeInfo"]["systemUUID"]
        if not is_same_computer(uuid, uuid):
            pytest.skip(f"this computer has no system UUID of its own: {uuid!r}")
        yield plane, node


def opt_in(plane: ControlPlane) -> None:
    plane.kubectl("label", "node", NAME, f"{names.CONSENT_LABEL}=default")


def register_again(plane: ControlPlane, node: Node) -> None:
    old_uid = plane.get("node", NAME)["metadata"]["uid"]
    plane.kubectl("delete", "node", NAME)
    wait_for_reason(plane, NAME, "Ready", "NodeNotFound")
    node.restart_kubelet()
    meta = plane.get("node", NAME)["metadata"]
    assert (meta["uid"] == old_uid, names.CONSENT_LABEL in meta["labels"]) == (False, False)


def start_job(plane: ControlPlane, node: Node) -> None:
    does = "trap exit TERM; while :; do sleep 1; done # the job"
    create(plane, pod("default", "job", NAME, does=does, labels={"app": "job"}))
    plane.kubectl("wait", "--for=condition=Ready", "pod/job", "--timeout=120s")
    assert runs_job(node)


def runs_job(node: Node) -> bool:
    return any("# the job" in line for line in node.command_lines())


def assert_commands_say(plane: ControlPlane, words: str) -> None:
    for command in (["status"], ["explain", NAME], ["doctor"]):
        done = run(*command, "--kubeconfig", plane.admin_kubeconfig)
        assert words in " ".join((done.out + done.err).split()), command


@pytest.mark.ci(1)
@pytest.mark.parametrize("taints", [[], [f"{names.CLOSED_TAINT}:NoSchedule"]], ids=["open", "closed"])
def test_loan_ends_on_a_node_that_registers_again(desk: tuple[ControlPlane, Node]) -> None:
    plane, node = desk
    opt_in(plane)
    add_machine(plane, NAME)
    wait_for_reason(plane, NAME, "Ready", "ReconcileSucceeded")
    start_job(plane, node)
    plane.kubectl("create", "pdb", "job", "--selector=app=job", "--min-available=1")

    register_again(plane, node)
    wait_for_reason(plane, NAME, "Ready", "NodeDraining")
    assert (has_taint(plane, NAME), runs_job(node)) == (True, True)
    assert_commands_say(plane, f"Node {NAME} has registered again")
    plane.kubectl("delete", "pdb", "job")
    wait_for_reason(plane, NAME, "Ready", "NoConsent")
    wait_until(lambda: not runs_job(node), seconds=120, what="the job has ended")
    assert has_taint(plane, NAME)

    opt_in(plane)
    wait_for_reason(plane, NAME, "Ready", "ReconcileSucceeded")
    assert not has_taint(plane, NAME)


@pytest.mark.parametrize("taints", [[]], ids=["open"])
def test_node_that_registers_by_day_is_closed_once(desk: tuple[ControlPlane, Node]) -> None:
    def has_message(words: str) -> bool:
        return words in plane.get("sm", NAME)["status"]["message"]

    plane, node = desk
    opt_in(plane)
    add_machine(plane, NAME)
    plane.kubectl("annotate", "sm", NAME, "--overwrite", f"{names.OVERRIDE}=off")
    wait_for_reason(plane, NAME, "Ready", "ScheduleInactive")

    register_again(plane, node)
    wait_for_reason(plane, NAME, "Ready", "NoConsent")
    assert has_taint(plane, NAME)

    plane.kubectl(*open_command([NAME]).split()[1:])
    wait_until(lambda: has_message("any pod may run there"), seconds=60, what="status calls the Node open")
    start_job(plane, node)
    assert_commands_say(plane, f"any pod may run there; to close it: kubectl taint node {NAME}")
    spec = plane.get("node", NAME)["spec"]
    # Kubernetes taints a new Node and a cordoned one, and removes these taints in its own time.
    taints = {it["key"] for it in spec.get("taints", ()) if not it["key"].startswith("node.kubernetes.io/")}
    assert (taints, spec.get("unschedulable"), runs_job(node)) == (set(), None, True)
