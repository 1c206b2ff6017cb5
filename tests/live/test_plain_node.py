"""The five commands of the README on an existing cluster, and then the days and nights of its desk.

There is no stand-in, and no Cluster API. Kubelet, containerd, the agent's service and the owner's program
run on one host with systemd. These things are not as a user has them:

* The host is a container of systemd-nspawn. The kernel announces no programs there, so the agent polls.
* The kubelet is no service, and has its own mounts. The host gets a copy of its kubeconfig, where kubeadm
  puts it.
* The host's shell is root's, so `sudo` is left out.
* Evenings and mornings are edits of the schedule. The first precedes the controller, so any hour will do.
* The controller has a longer Lease.
* The Job has two short indexes, and a folder as its volume. The machine gets the `notice` that it needs.
"""

from __future__ import annotations

import contextlib
import json
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import attrs
import pytest

from fivespot.core.api import reasons
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    CLOSED_TAINT,
    CONSENT,
    CORDONED_BY,
    LENT_SINCE,
    RECLAIM_REQUESTED,
)
from tests.adapters.node.started import program
from tests.docs import pages, sections
from tests.live import product
from tests.live.product import Process
from tests.live.test_jobs import STEP, STEPS, from_page
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node
from tests.support.node.pods import pod
from tests.support.node.scheduler import Scheduler
from tests.support.nodeagent.systemd_host import SystemdHost

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = pytest.mark.xdist_group("node")

NAME = "desk-7"
Object = dict[str, Any]


@attrs.frozen
class Office:
    """A cluster, its administrator's terminal, and the desk. `work` is the folder of the claim `work`."""

    plane: ControlPlane
    host: SystemdHost
    node: Node
    work: Path
    environment: dict[str, str]
    watch: Process

    def type(self, command: str) -> subprocess.CompletedProcess[str]:
        """Type a command into the administrator's shell."""
        shell = ("bash", "-o", "pipefail", "-c", command)
        done = subprocess.run(shell, env=self.environment, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{command}: {done.stderr}"
        return done

    def type_on_desk(self, command: str, *, check: bool = True) -> str:
        """Type a command into root's shell on the desk."""
        return self.host.run("env", "-i", "PATH=/usr/local/bin:/usr/bin", "bash", "-c", command, check=check)

    def agent_says(self, text: str) -> None:
        """Ask the agent until it answers so. It reads its Node for that, and delivers what has matched."""
        until(f"the desk {text}", lambda: text in self.type_on_desk("5spot-agent status", check=False))

    def get(self, *what: str) -> Any:
        """Return an object, or the objects of a kind."""
        found = json.loads(self.plane.kubectl("get", *what, "-o", "json"))
        return found.get("items", found)

    def create(self, manifest: Object) -> None:
        self.plane.kubectl("create", "-f", "-", input=json.dumps(manifest))

    def status(self) -> Object:
        """Return the status of the machine."""
        return self.get("sm", NAME).get("status", {})

    def versions(self) -> list[Object]:
        """Return each version of the Node since before the first command, up to the present one at least."""
        present = self.get("node", NAME)["metadata"]["resourceVersion"]

        def complete() -> list[Object]:
            # The last line may be incomplete.
            seen = [json.loads(line)["object"] for line in self.watch.log.read_text().split("\n")[:-1]]
            return seen if present in {node["metadata"]["resourceVersion"] for node in seen} else []

        return wait_until(complete, seconds=60, what="the watch has the present Node")

    def job_process(self) -> str:
        """Return the id of the Job's process on the host; empty if there is none."""
        return self.host.run("pgrep", "--oldest", "--full", "state=/work/sums", check=False)

    def set_schedule(self, *, night: bool) -> None:
        now = datetime.now(UTC)
        opens = now + timedelta(hours=-1 if night else 2)
        spec = product.schedule("default", opens, opens + timedelta(hours=8))["spec"] | {"timezone": "UTC"}
        (schedule,) = self.plane.kubectl("get", "timebasedspotschedules", "-o", "name").split()
        self.plane.kubectl("patch", schedule, "--type=merge", "-p", json.dumps({"spec": spec}))

    @contextlib.contextmanager
    def steam(self) -> Iterator[None]:
        """Run the owner's program during the block."""
        self.host.run("systemd-run", "--service-type=exec", "--unit=steam", "/tmp/steam", "infinity")
        yield
        self.host.run("systemctl", "stop", "steam")

    def reach(self, phase: str) -> None:
        """Wait for a phase, and then check that the Node is open or closed accordingly."""
        until(f"the phase is {phase}", lambda: self.status().get("phase") == phase)
        node = self.get("node", NAME)
        assert is_open(node) if phase == "Active" else is_closed(node), node
        assert not node["spec"].get("unschedulable")

    def event(self, reason: str, containing: str = "") -> str:
        """Wait for an Event, and return its message."""

        def message() -> str:
            found = self.get("events", f"--field-selector=reason={reason}")
            return next((event["message"] for event in found if containing in event["message"]), "")

        return wait_until(message, seconds=60, what=f"the Event {reason} {containing}", every=0.5)


def until(what: str, done: Callable[[], object]) -> None:
    wait_until(done, seconds=60, what=what, every=0.3)


def annotations(node: Object) -> dict[str, str]:
    return node["metadata"].get("annotations", {})


def is_open(node: Object) -> bool:
    return CLOSED_TAINT not in {taint["key"] for taint in node["spec"].get("taints", ())}


def is_closed(node: Object) -> bool:
    return not is_open(node) and LENT_SINCE not in annotations(node)


@pytest.fixture
def office(
    start_control_plane: StartControlPlane,
    control_plane_programs: Path,
    node_programs: NodePrograms,
    start_systemd: type[SystemdHost],
    agent_file: Path,
    tmp_path: Path,
) -> Iterator[Office]:
    """What the README assumes: a cluster with an ordinary Node, on whose host the agent's file is."""
    with (
        start_control_plane(controllers=("*", *DEFAULT_CONTROLLERS)) as plane,
        Scheduler(plane, node_programs),
        start_systemd() as host,
        Node(
            plane,
            node_programs,
            name=NAME,
            provider_id="",
            inside=(*host.beside, "unshare", "--mount", "--mount-proc"),
        ) as node,
    ):
        for source, target in (
            (node.kubeconfig, host.root / "etc/kubernetes/kubelet.conf"),
            (agent_file, host.root / "usr/local/bin/5spot-agent"),
        ):
            target.parent.mkdir(exist_ok=True)
            shutil.copy(source, target)
        program(host.root / "tmp", "steam")
        plane.kubectl("label", "node", NAME, "role=desk")
        plane.kubectl("wait", "--for=condition=Ready", "node", NAME, "--timeout=300s")
        environment = sections.environment_with(control_plane_programs) | {
            "KUBECONFIG": str(plane.admin_kubeconfig),
            "HOME": str(tmp_path),
        }
        watching = ("kubectl", "get", "--raw", "/api/v1/nodes?watch=true&timeoutSeconds=3600")
        watch = Process(watching, tmp_path / "nodes.log", environment)
        watch.start()
        try:
            until("the Node is watched", watch.log.read_text)
            (tmp_path / "work").mkdir()
            yield Office(plane, host, node, tmp_path / "work", environment, watch)
        finally:
            watch.stop()
            # pytest shows this after a failure.
            print(host.run("journalctl", "--unit=5spot-*", check=False))
            print(plane.kubectl("get", "sm,nodes,jobs,pods", "-o", "yaml", check=False))


@contextlib.contextmanager
def five_commands(office: Office) -> Iterator[None]:
    """Type them. The controller runs during the block, and ends with Ctrl-C."""
    section = (product.ROOT / "README.md").read_text().partition("## Lend a Node of your cluster\n")[2]
    install, describe, consent, run, agent = pages.commands(section.partition("\n## ")[0])
    office.type(install)
    office.plane.wait_for_definitions()
    printed = office.type(describe).stderr
    assert printed[printed.index("kubectl label") :].splitlines()[0] == consent
    with pytest.raises(KubectlFailed, match="not allowed to modify labels"):
        office.plane.kubectl(*consent.split()[1:], kubeconfig=office.node.kubeconfig)
    office.type(consent)
    office.set_schedule(night=False)
    controller = Process(("bash", "-c", f"exec {run}"), office.work.with_name("run.log"), office.environment)
    controller.start()
    assert controller.popen is not None
    try:
        office.reach("Inactive")
        office.type_on_desk(agent.removeprefix("sudo "))
        yield
        controller.popen.send_signal(signal.SIGINT)
        assert controller.popen.wait(timeout=240) == 0
    finally:
        controller.stop()
        print(controller.log.read_text())


def submit_job(office: Office) -> None:
    """Create the Job of docs/borrowers.md, and what that page says it needs: a claim, and notice."""
    office.plane.kubectl("patch", "sm", NAME, "--type=merge", "-p", '{"spec": {"notice": "10m"}}')
    size, shared = {"storage": "1Mi"}, {"accessModes": ["ReadWriteMany"]}
    for kind, spec in (
        ("PersistentVolume", {"capacity": size, "hostPath": {"path": str(office.work)}}),
        ("PersistentVolumeClaim", {"resources": {"requests": size}}),
    ):
        office.create({"apiVersion": "v1", "kind": kind, "metadata": {"name": "work"}, "spec": spec | shared})
    job = from_page("A Job", ("-lt 600", f"-lt {STEPS}"), ("sleep 1", STEP))
    job["spec"] |= {"completions": 2, "parallelism": 1}
    office.create(job)


def owners_day(office: Office) -> None:
    """The owner plays all day. Neither the kubelet, nor a pod that names the Node, nor the Job gets it."""
    office.reach("Inactive")
    begun = len(office.versions()) - 1
    with office.steam():
        with pytest.raises(KubectlFailed, match="not allowed to modify taints"):
            office.plane.kubectl("taint", "node", NAME, f"{CLOSED_TAINT}-", kubeconfig=office.node.kubeconfig)
        office.node.restart_kubelet()

        office.create(pod("default", "intruder", NAME))
        office.event(reasons.PODS_ON_CLOSED_NODE, "default/intruder")
        until("the intruder is gone", lambda: not office.get("pods"))
        # The intruder has caused a cordon. Without it, the taint alone keeps the Job out.
        assert office.get("node", NAME)["spec"].get("unschedulable")
        office.plane.kubectl("uncordon", NAME)
        until("our mark is gone", lambda: CORDONED_BY not in annotations(office.get("node", NAME)))

        submit_job(office)
        office.event("FailedScheduling", "untolerated taint")
        assert [waiting["spec"].get("nodeName") for waiting in office.get("pods")] == [None]
        office.agent_says("is not lent")
    office.agent_says("is not lent")
    for node in office.versions()[begun:]:
        assert is_closed(node), node
        assert RECLAIM_REQUESTED not in annotations(node)
    assert (office.status()["phase"], office.status().get("reclaim")) == ("Inactive", None)


def scan_may_be_overdue(since: float) -> bool:
    """Return whether the controller may have stopped waiting for the agent. It rounds down to a second."""
    return time.monotonic() - since >= DEFAULT_POLICY.scan_wait.total_seconds() - 1


@contextlib.contextmanager
def opens(office: Office) -> Iterator[None]:
    """Wait until the Node opens because of the block. The agent has scanned the host before."""
    begun, since = len(office.versions()), time.monotonic()
    yield
    office.reach("Active")
    opened = next(filter(is_open, office.versions()[begun:]))
    assert AGENT_HEARTBEAT in annotations(opened) or scan_may_be_overdue(since)
    office.agent_says(f"is lent to a cluster, as {NAME}")


def await_half_done(office: Office, index: int) -> None:
    until(f"index {index} is half done", (office.work / f"sums-{index}.waits").exists)


def restart_at_night(office: Office) -> None:
    begun, process = len(office.versions()) - 1, office.job_process()
    office.node.restart_kubelet()
    until("the agent is ready", lambda: _has(office.status(), "AgentReady"))
    office.reach("Active")
    assert all(map(is_open, office.versions()[begun:]))
    assert office.job_process() == process != ""


def release(office: Office) -> None:
    shown = office.type("5spot reclaim status").stdout
    office.type(shown[shown.index("5spot reclaim release") :])


def reclaim_and_release(office: Office) -> None:
    """The first release comes while the program still runs, and lets no pod in."""
    with office.steam():
        office.reach("Disabled")
        until("no container runs", lambda: not office.job_process())
        office.event("PodsDisrupted", "its owner has reclaimed it")

        begun, since, first = len(office.versions()), time.monotonic(), _last_reclaim(office)
        release(office)
        until("the next reclaim", lambda: _last_reclaim(office) not in {None, first})
        office.reach("Disabled")
        assert not any(map(is_open, office.versions()[begun:])) or scan_may_be_overdue(since)
    office.agent_says("is not lent")
    held = office.status()["reclaim"]
    assert (held["state"], held["reason"]) == ("Held", "process-match: steam")
    (office.work / "sums-0.go").touch()
    with opens(office):
        release(office)


def morning(office: Office) -> None:
    """The pod is evicted, and has saved its checkpoint and ended when the owner has the desk."""
    (running,) = office.get("pods", "--field-selector=status.phase!=Succeeded,status.phase!=Failed")
    office.set_schedule(night=False)
    office.reach("Inactive")
    assert not office.job_process()
    assert (office.work / "sums-1").read_text().split()[0] == "2"
    office.event("PodsDisrupted", "its time in the cluster has ended")
    eviction = f"/pods/{running['metadata']['name']}/eviction"
    assert any(eviction in event["requestURI"] for event in office.plane.audit_events())
    (office.work / "sums-1.go").touch()


def await_results(office: Office) -> None:
    def has_ended() -> bool:
        return any(_has(office.get("job", "sums")["status"], end) for end in ("Complete", "Failed"))

    until("the Job has ended", has_ended)
    assert _has(office.get("job", "sums")["status"], "Complete")
    results = [int((office.work / f"sums-{index}.result").read_text()) for index in range(2)]
    assert results == [sum(range(1, STEPS + 1)) + STEPS * index for index in range(2)]
    assert (office.work / "sums-1.steps").read_text().split() == [str(step) for step in range(STEPS)]


def delete_machine(office: Office) -> None:
    """The Node stays closed, until the printed command opens it. Only the consent is left on it."""
    office.type(f"kubectl delete sm {NAME} --timeout=300s")
    assert is_closed(office.get("node", NAME))
    message = office.event(reasons.NODE_LEFT_CLOSED)
    office.type(message[message.index("kubectl") :])
    node = office.get("node", NAME)
    assert is_open(node)
    marks = node["metadata"]["labels"] | annotations(node)
    assert [key for key, value in marks.items() if "5spot" in key + value] == [CONSENT]


def _last_reclaim(office: Office) -> str | None:
    return office.status().get("reclaim", {}).get("observedAt")


def _has(status: Object, condition: str) -> bool:
    return any((it["type"], it["status"]) == (condition, "True") for it in status.get("conditions", ()))


@pytest.mark.timeout(1200)
def test_five_commands_lend_a_desk_night_after_night(office: Office) -> None:
    with five_commands(office):
        owners_day(office)
        with opens(office):
            office.set_schedule(night=True)
        await_half_done(office, 0)
        restart_at_night(office)
        reclaim_and_release(office)
        # The Job controller doubles its delay of 10 s, unless an index has succeeded since the last failure.
        await_half_done(office, 1)
        morning(office)
        with opens(office):
            office.set_schedule(night=True)
        await_results(office)
        delete_machine(office)
    assert len({node["metadata"]["uid"] for node in office.versions()}) == 1
    assert "x-k8s.io" not in office.plane.kubectl("get", "crds", "-o", "name")
