"""A cluster, its administrator's terminal with a bare clone, and a desk with a fresh Debian 13.

Kubelet, containerd, the agent's service and the owner's program run on the desk. These things are not as a
user has them; `gnome_office.py` has no need of the second and the third:

* The desk is a container of systemd-nspawn. The kernel announces no programs there, so the agent polls.
* The kubelet is no service, and has its own mounts. The desk gets a copy of its kubeconfig, where kubeadm
  puts it.
* The desktop is a session of the real logind without a screen. The test reports its lock, as GNOME does.
* `ssh` and `scp` are scripts that enter the container, as a user with `sudo`.
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import attrs
import pytest

from fivespot.core.names import CLOSED_TAINT, LENT_SINCE
from tests.docs import sections
from tests.live import product
from tests.live.product import Process
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import until, wait_until
from tests.support.desktop import Desktop
from tests.support.gobuild.programs import skip_or_fail
from tests.support.kubeadm.cluster import KubeadmCluster
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node
from tests.support.node.scheduler import Scheduler
from tests.support.nodeagent import sleeping
from tests.support.nodeagent.systemd_host import SystemdHost
from tests.support.shipped import copy_sources, python_folder

NAME = "desk-7"
_REAPER = "/usr/games/reaper"
_GAME = (_REAPER, "-c", "sleep infinity; :", "SteamLaunch", "AppId=440", "--", "game")
"""A shell, with the name and the arguments of the parent that Steam gives each game."""
QUICK_START = [
    *sections.commands("trial.md", "Prerequisites"),
    *sections.commands("trial.md", "Lend one host"),
]
WAKING_QUICK_START = [line.replace("--on-unlock", "--on-unlock --wake-up") for line in QUICK_START]
"""With the flag that the page offers for a host that sleeps."""
Object = dict[str, Any]
Plane = ControlPlane | KubeadmCluster


@attrs.frozen
class Office:
    """`folder` has the folders `clone`, in which commands are typed, and `work`, that of the claim `work`.

    `node` is None if the kubelet is a service of the desk. `inside` is the prefix of each typed command.
    """

    plane: Plane
    desktop: Desktop
    node: Node | None
    folder: Path
    environment: dict[str, str]
    watch: Process
    inside: tuple[str, ...] = ()

    @property
    def host(self) -> SystemdHost:
        return self.desktop.host

    @property
    def work(self) -> Path:
        return self.folder / "work"

    def type(self, command: str) -> subprocess.CompletedProcess[str]:
        """Type a command into the administrator's shell."""
        shell = (*self.inside, "bash", "-o", "pipefail", "-c", command)
        done = subprocess.run(
            shell,
            cwd=self.folder / "clone",
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{command}: {done.stderr}"
        return done

    def keep_running(self, command: str) -> Process:
        """Type a command into a second shell."""
        variables = (f"{key}={value}" for key, value in self.environment.items())
        shell = (*self.inside, "env", "-i", *variables, "bash", "-c", f"exec {command}")
        process = Process(shell, self.folder / "run.log")
        process.start()
        return process

    @contextlib.contextmanager
    def controller(self, command: str) -> Iterator[None]:
        """Run the controller during the block, and end it with Ctrl-C."""
        controller = self.keep_running(command)
        assert controller.popen is not None
        try:
            yield
            assert controller.popen.poll() is None
            controller.popen.send_signal(signal.SIGINT)
            assert controller.popen.wait(timeout=240) == 0
        finally:
            controller.stop()
            print(controller.log.read_text())

    def agent_says(self, text: str) -> None:
        """Ask the agent until it answers so. It reads its Node for that, and delivers what has matched."""
        asked = f"ssh {NAME} 5spot-agent status || true"
        until(f"the desk {text}", lambda: text in self.type(asked).stdout)

    def create(self, manifest: Object) -> None:
        self.plane.kubectl("create", "-f", "-", input=json.dumps(manifest))

    def change(self, **spec: object) -> None:
        """Patch the spec of the machine."""
        self.plane.kubectl("patch", "sm", NAME, "--type=merge", "-p", json.dumps({"spec": spec}))

    def status(self) -> Object:
        """Return the status of the machine."""
        return self.plane.get("sm", NAME).get("status", {})

    def versions(self) -> list[Object]:
        """Return each version of the Node since `watch_nodes`, up to the present one at least."""
        present = self.plane.get("node", NAME)["metadata"]["resourceVersion"]

        def complete() -> list[Object]:
            # The last line may be incomplete.
            seen = [json.loads(line)["object"] for line in self.watch.log.read_text().split("\n")[:-1]]
            return seen if present in {node["metadata"]["resourceVersion"] for node in seen} else []

        return wait_until(complete, seconds=60, what="the watch has the present Node")

    def watch_nodes(self) -> None:
        """Begin `versions`, or begin it again after the API server has ended."""
        if self.watch.popen is not None:
            self.watch.stop()
        self.watch.log.write_text("")
        self.watch.start()
        until("the Node is watched", self.watch.log.read_text)

    def job_process(self) -> str:
        """Return the id of the Job's process on the host; empty if there is none."""
        return self.host.run("pgrep", "--oldest", "--full", "state=/work/sums", check=False)

    def set_schedule(self, *, night: bool) -> None:
        self.set_window(datetime.now(UTC) + timedelta(hours=-1 if night else 2))

    def set_window(self, opens: datetime) -> None:
        """Give the schedule one window of eight hours. The seconds of its start are cut off."""
        spec = product.schedule("default", opens, opens + timedelta(hours=8))["spec"] | {"timezone": "UTC"}
        (schedule,) = self.plane.kubectl("get", "timebasedspotschedules", "-o", "name").split()
        self.plane.kubectl("patch", schedule, "--type=merge", "-p", json.dumps({"spec": spec}))

    @contextlib.contextmanager
    def steam(self) -> Iterator[None]:
        """Run the owner's program during the block."""
        self.host.run("systemd-run", "--service-type=exec", "--unit=steam", "--uid=owner", *_GAME)
        yield
        self.host.run("systemctl", "stop", "steam")

    def reach(self, phase: str) -> None:
        """Wait for a phase, and then check that the Node is open or closed accordingly."""
        until(f"the phase is {phase}", lambda: self.status().get("phase") == phase)
        node = self.plane.get("node", NAME)
        assert is_open(node) if phase == "Active" else is_closed(node), node
        assert not node["spec"].get("unschedulable")

    def event(self, reason: str, containing: str = "") -> str:
        """Wait for an Event, and return its message."""

        def message() -> str:
            found = self.plane.get("events", fields=f"reason={reason}")
            return next((event["message"] for event in found if containing in event["message"]), "")

        return wait_until(message, seconds=60, what=f"the Event {reason} {containing}", every=0.5)


def annotations(node: Object) -> dict[str, str]:
    return node["metadata"].get("annotations", {})


def is_open(node: Object) -> bool:
    return CLOSED_TAINT not in {taint["key"] for taint in node["spec"].get("taints", ())}


def is_closed(node: Object) -> bool:
    return not is_open(node) and LENT_SINCE not in annotations(node)


@contextlib.contextmanager
def open_office(
    plane: Plane,
    desktop: Desktop,
    node: Node | None,
    kubectl: Path,
    folder: Path,
    inside: tuple[str, ...] = (),
) -> Iterator[Office]:
    """Add the terminal to a cluster and its desk, and watch the Node. `kubectl` is that program's folder."""
    if not Path("/usr/bin/pipx").exists():
        skip_or_fail("no pipx on this machine: install the distribution's package pipx")
    environment = prepare_terminal(folder, plane, kubectl, desktop.host)
    watching = (*inside, "kubectl", "get", "--raw", "/api/v1/nodes?watch=true&timeoutSeconds=3600")
    watch = Process(watching, folder / "nodes.log", environment)
    office = Office(plane, desktop, node, folder, environment, watch, inside)
    try:
        office.watch_nodes()
        office.work.mkdir()
        yield office
    finally:
        watch.stop()
        # pytest shows this after a failure.
        print(desktop.host.run("journalctl", "--unit=5spot-*", check=False))
        print(plane.kubectl("get", "sm,nodes,jobs,pods", "-o", "yaml", check=False))


def add_owner(host: SystemdHost) -> None:
    host.run("useradd", "--create-home", "owner")
    (host.root / "etc/sudoers.d/owner").write_text("owner ALL=(ALL) NOPASSWD: ALL\n")


def prepare_desk(host: SystemdHost, node: Node) -> None:
    """Give the desk its owner, the owner's program, and what a join leaves there."""
    add_owner(host)
    host.run("install", "-D", "/usr/bin/dash", _REAPER)
    (host.root / "etc/kubernetes").mkdir()
    shutil.copy(node.kubeconfig, host.root / "etc/kubernetes/kubelet.conf")


def prepare_terminal(folder: Path, plane: Plane, kubectl: Path, host: SystemdHost) -> dict[str, str]:
    """Make `clone` in the folder, and return the environment of a shell that has nothing of this checkout."""
    copy_sources(folder / "clone")
    (programs := folder / "bin").mkdir()
    as_owner = f"nsenter --target={host.pid} --all -- /usr/sbin/runuser --login owner --command"
    for name, script in (
        ("ssh", f'[ "$1" = -t ] && shift; [ "$1" = {NAME} ] && shift && exec {as_owner} "$*"'),
        ("scp", f'[ "$2" = {NAME}: ] && exec {as_owner} "cat >$1" <"$1"'),
    ):
        (programs / name).write_text(f"#!/bin/sh\n{script}\n")
        (programs / name).chmod(0o755)
    inherited = {
        key: value for key, value in os.environ.items() if not key.startswith(("FIVESPOT", "PYTHON"))
    }
    return inherited | {
        "PATH": f"{programs}:{kubectl}:{python_folder(folder / 'python')}:/usr/bin:/bin",
        "PIPX_HOME": str(folder / "pipx"),
        "PIPX_BIN_DIR": str(programs),
        "KUBECONFIG": str(plane.admin_kubeconfig),
        "KUBECACHEDIR": str(folder / "kubectl"),
    }


@pytest.fixture
def office(
    start_control_plane: StartControlPlane,
    control_plane_programs: Path,
    node_programs: NodePrograms,
    start_systemd: type[SystemdHost],
    debian_13: Path,
    tmp_path: Path,
) -> Iterator[Office]:
    """What the quick start assumes: a cluster with an ordinary Node, and a shell with pipx and kubectl."""
    with (
        start_control_plane(controllers=("*", *DEFAULT_CONTROLLERS)) as plane,
        Scheduler(plane, node_programs),
        start_systemd(debian_13, sleeping.prepare) as host,
        Node(
            plane,
            node_programs,
            name=NAME,
            provider_id="",
            inside=(*host.beside, "unshare", "--mount", "--mount-proc"),
        ) as node,
    ):
        prepare_desk(host, node)
        plane.kubectl("wait", "--for=condition=Ready", "node", NAME, "--timeout=300s")
        with open_office(plane, Desktop(host), node, control_plane_programs, tmp_path) as found:
            yield found
