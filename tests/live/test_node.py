"""The real node of the tests: it works, and leaves no trace on this machine. The drain tests depend on it."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from tests.live.busy_node import begin
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.node import host
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node

# Run these tests one after the other, because they compare the state of the whole machine before and after.
pytestmark = pytest.mark.xdist_group("node")

ROOT = Path(__file__).parents[2]

# Start a control plane and a node with pods, print the node's folder and process id, and wait to be killed.
HOLDER = """
import json, sys, time
from pathlib import Path
from tests.support.controlplane.binaries import find_or_build
from tests.support.controlplane.controlplane import ControlPlane
from tests.live.busy_node import begin
from tests.support.node import binaries
with ControlPlane(find_or_build(print)) as plane:
    node = begin(plane, binaries.find_or_build(print))
    print(json.dumps({"folder": str(node.folder), "pid": node.pids["host"]}), flush=True)
    while True:
        time.sleep(0.1)
"""


# This list is written by hand, not taken from `host`.
# Otherwise the test would miss a setting that `host` forgets.
SETTINGS = (
    "kernel/keys/root_maxbytes",
    "kernel/keys/root_maxkeys",
    "kernel/panic",
    "kernel/panic_on_oops",
    "net/ipv4/conf/all/route_localnet",
    "net/ipv4/ip_forward",
    "net/ipv6/conf/all/forwarding",
    "net/netfilter/nf_conntrack_max",
    "vm/max_map_count",
    "vm/overcommit_memory",
    "vm/panic_on_oom",
)
FOLDERS = (
    "/etc/cni",
    "/opt/cni",
    "/opt/containerd",
    "/run/containerd",
    "/run/netns",
    "/run/nri",
    "/usr/libexec/kubernetes",
    "/var/lib/cni",
    "/var/lib/kubelet",
    "/var/log/containers",
    "/var/log/pods",
)

# Every running node has these traces, so other test runs may add and remove some meanwhile.
PASSING = {"cgroup", "folder", "link", "route"}


def traces() -> set[tuple[str, str]]:
    """Return what a node could leave behind on this machine, as pairs of a kind and a name."""
    found = {
        "mount": [line.split()[4] for line in _lines("/proc/self/mountinfo")],
        "link": os.listdir("/sys/class/net"),  # noqa: PTH208 - names
        "route": _lines("/proc/net/route"),
        "rule": [rule for program in ("iptables-save", "ip6tables-save") for rule in _rules(program)],
        "setting": [f"{name} {_lines(f'/proc/sys/{name}')}" for name in SETTINGS],
        # With cgroup v2 there is one hierarchy. With version 1 there are several, one level below.
        "cgroup": [
            path for depth in ("", "*/") for path in Path("/sys/fs/cgroup").glob(f"{depth}{host.PREFIX}*")
        ],
        "file": [
            path for folder in map(Path, FOLDERS) for path in (folder, *folder.rglob("*")) if path.exists()
        ],
        "folder": Path(tempfile.gettempdir()).glob(f"{host.PREFIX}*"),
    }
    return {(kind, str(one)) for kind, those in found.items() for one in those}


def _lines(path: str) -> list[str]:
    found = Path(path)
    return found.read_text().splitlines() if found.exists() else []


def _rules(program: str) -> list[str]:
    if (found := shutil.which(program)) is None:
        return []
    printed = subprocess.run([found], capture_output=True, text=True, check=False).stdout
    return [line for line in printed.splitlines() if not line.startswith("#")]


@pytest.fixture
def before() -> set[tuple[str, str]]:
    return traces()


@pytest.fixture
def node(
    before: set[tuple[str, str]], control_plane: ControlPlane, node_programs: NodePrograms
) -> Iterator[Node]:
    made = begin(control_plane, node_programs)
    yield made
    made.stop()
    control_plane.kubectl("delete", "node", made.name, "--ignore-not-found")
    control_plane.kubectl("delete", "pods", "--all", "-n", "default", "--grace-period=0", "--force")


def test_stopped_node_leaves_nothing_behind(
    before: set[tuple[str, str]], node: Node, control_plane: ControlPlane
) -> None:
    parent = psutil.Process(node.pids["host"])
    # A pod is Ready before its shell has started a process, and before runc has ended.
    wait_until(lambda: _have_started(parent), seconds=30, what="the pods sleep")
    processes = parent.children(recursive=True)
    names = [process.name() for process in processes]
    # Each pod has two sleep processes: the pause container, and the one that its shell waits for.
    assert {name: names.count(name) for name in sorted(set(names))} == {
        "containerd": 1, "containerd-shim-runc-v2": 2, "kubelet": 1, "sh": 2, "sleep": 4,
    }  # fmt: skip
    info = control_plane.get("node", node.name)
    assert info["spec"]["providerID"] == "test://real-1"
    during = traces()
    assert {kind for kind, _ in during - before} == PASSING
    node.stop()
    _nothing_is_left(before, during, processes)
    assert control_plane.kubectl("get", "node", node.name, "-o", "name").strip() == f"node/{node.name}"


def _have_started(parent: psutil.Process) -> bool:
    try:
        names = [process.name() for process in parent.children(recursive=True)]
    except psutil.NoSuchProcess:
        return False
    return names.count("sleep") >= 4 and not any(name.startswith("runc") for name in names)


def test_killed_tests_leave_nothing_behind(
    before: set[tuple[str, str]],
    control_plane_programs: Path,
    node_programs: NodePrograms,
    tmp_path: Path,
) -> None:
    with (
        (tmp_path / "holder.log").open("w") as log,
        subprocess.Popen(
            [sys.executable, "-c", HOLDER],
            cwd=ROOT,
            stdout=subprocess.PIPE,
            stderr=log,
            text=True,
            start_new_session=True,
        ) as holder,
    ):
        assert holder.stdout is not None
        line = holder.stdout.readline()
        assert line, (tmp_path / "holder.log").read_text()
        where = json.loads(line)
        processes = psutil.Process(where["pid"]).children(recursive=True)
        assert len(processes) > 5
        during = traces()
        os.killpg(holder.pid, signal.SIGKILL)
    _nothing_is_left(before, during, processes)


def _nothing_is_left(
    before: set[tuple[str, str]], during: set[tuple[str, str]], processes: list[psutil.Process]
) -> None:
    wait_until(
        lambda: not any(process.is_running() for process in processes), seconds=30, what="no process is left"
    )

    def left() -> set[tuple[str, str]]:
        new = traces() - before
        return {trace for trace in new if trace in during or trace[0] not in PASSING}

    # The kernel removes a pod's network shortly after its last process has ended.
    with contextlib.suppress(TimeoutError):
        wait_until(lambda: not left(), seconds=10, what="the machine is as it was", every=0.2)
    assert left() == set()
