"""How long `java Hello.java` takes beside busy pods on a real Node, with and without `ownerFirst`.

Four control groups stand for the pods, `user.slice`, `system.slice` (kubelet, containerd, agent), and the
computers of the control planes. $FIVESPOT_BENCH_PODS changes the number of pods, and $FIVESPOT_BENCH_TURNS
how often 5-Spot and a bare client each end them.
"""

import contextlib
import os
import shutil
import statistics
import subprocess
import time
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import attrs
import psutil
import pytest

from fivespot.adapters.node.weights import is_owner_first_in_force
from fivespot.agent.packaging.archive import build
from tests.adapters.node.started import unique
from tests.bench.agent_measures import at_rest
from tests.bench.bare_reclaim import bare_client
from tests.live.desk import NAME, KubeletDesk, desk
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.node.binaries import NodePrograms
from tests.support.node.host import cgroup

pytestmark = pytest.mark.skipif(not shutil.which("javac"), reason="no JDK on this machine")

PODS = int(os.environ.get("FIVESPOT_BENCH_PODS", "40"))
RUNS = 7
TURNS = int(os.environ.get("FIVESPOT_BENCH_TURNS", "5"))
HELLO = 'class Hello { public static void main(String[] all) { System.out.println("hello"); } }'
IS_V2 = Path("/sys/fs/cgroup/cgroup.controllers").exists()
CPU, WEIGHT = (Path("/sys/fs/cgroup"), "cpu.weight") if IS_V2 else (Path("/sys/fs/cgroup/cpu"), "cpu.shares")

CASES = {"with ownerFirst": True, "without": False}


@attrs.frozen
class Workstation:
    """The desk, and the control groups of its owner, its services, and the rest of the cluster."""

    at: KubeletDesk
    folder: Path
    owner: Path
    system: Path
    cluster: Path

    def join(self) -> Path:
        """Wait for the pods, put each process into its group, and return the group of the pods."""
        self.at.join(PODS)
        node = self.at.hosts.nodes[NAME]
        pods = CPU / node.folder.name
        # On a workstation, kubepods is at the top of the hierarchy.
        (pods / WEIGHT).write_text((pods / "kubepods" / WEIGHT).read_text())
        busy, of_node = self.at.containers(), psutil.Process(node.pids["host"]).children(recursive=True)
        for process in psutil.Process().children(recursive=True):
            with contextlib.suppress(ProcessLookupError, psutil.NoSuchProcess):
                if process not in busy and process.name() != "sleep":
                    group = self.system if process in of_node else self.cluster
                    (group / "cgroup.procs").write_text(str(process.pid))
        return pods

    def java(self) -> float:
        """Return the seconds that the owner's program takes."""
        script = f"echo $$ >{self.owner}/cgroup.procs; echo; exec java Hello.java"
        with subprocess.Popen(["sh", "-c", script], cwd=self.folder, stdout=subprocess.PIPE) as process:
            assert process.stdout is not None
            process.stdout.readline()
            begun = time.monotonic()
            assert process.stdout.read() == b"hello\n"
        return time.monotonic() - begun

    @contextlib.contextmanager
    def owner_first(self, pods: Path) -> Iterator[int]:
        """Run the program of the unit, from the archive as on a host. Yield its pid."""
        (archive := self.folder / "5spot-agent").write_bytes(build())
        archive.chmod(0o755)
        options = [
            f"--pods-cgroup={pods.name}",
            f"--owner-cgroup={self.owner.name}",
            f"--state-dir={self.folder}",
            f"--sysctl-root={self.folder}",
        ]
        with subprocess.Popen([archive, "owner-first", *options]) as unit:
            try:
                wait_until(
                    lambda: is_owner_first_in_force(self.folder), seconds=60, what="the weights are set"
                )
                yield unit.pid
            finally:
                unit.terminate()


@pytest.fixture
def host(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    node_programs: NodePrograms,
    image: Path,
    tmp_path: Path,
) -> Iterator[Workstation]:
    name = unique()
    groups = [CPU / f"5spot-{part}-{name}" for part in ("owner", "system", "cluster")]
    (tmp_path / "Hello.java").write_text(HELLO)
    with contextlib.ExitStack() as stack:
        for group in groups:
            stack.enter_context(cgroup(group.name))
        with desk(start_control_plane, make_cluster_api, node_programs, image, tmp_path, name) as at:
            yield Workstation(at, tmp_path, *groups)


def _take_turn(host: Workstation, bare_reclaim, *, first: bool, times_java: bool) -> dict[str, float]:
    """Let the bare client end the pods while Java starts, and then 5-Spot. Return seconds by subject."""
    seconds = {}
    provider = host.at.world.stand_in
    for is_bare in (True, False):
        pods = host.join()
        unit = host.owner_first(pods) if first else contextlib.nullcontext()
        with unit as pid, ThreadPoolExecutor() as pool:
            if times_java and is_bare and pid:
                print(f"\nthe unit beside {PODS} idle pods: {at_rest(pid)}")
            if times_java and is_bare:
                seconds["idle"] = statistics.median(host.java() for _ in range(RUNS))
            provider.stop()  # its reset would end containers, too
            containers = host.at.burn()
            if times_java and is_bare:
                seconds["busy"] = statistics.median(host.java() for _ in range(RUNS))
            java = pool.submit(host.java)
            if is_bare:
                seconds["bare"] = bare_reclaim(containers)
                provider.start()
            else:
                with host.at.reclaim(containers, on_stopped=provider.start) as line:
                    seconds |= line.seconds() | {"java": java.result()}
    host.at.release()
    return seconds


@pytest.mark.timeout(0)
def test_owners_program_beside_busy_pods(host: Workstation) -> None:
    found = {case: defaultdict(list) for case in CASES}
    with bare_client(host.at) as bare_reclaim:
        for turn in range(TURNS):
            for case, values in found.items():
                seconds = _take_turn(host, bare_reclaim, first=CASES[case], times_java=turn == 0)
                print(f"{case}:", {name: round(took, 2) for name, took in seconds.items()})
                for name, took in seconds.items():
                    values[name].append(took)
    for case, values in found.items():
        median = {name: statistics.median(each) for name, each in values.items()}
        idle, ours, bare = median["idle"], median["containers_stopped"], median["bare"]
        print(
            f"\n{case}, medians of {TURNS}: {idle:.2f} s on the idle node, "
            f"{median['busy'] / idle:.2f} times that beside {PODS} busy pods, "
            f"{median['java'] / idle:.2f} times in a reclaim (target 1.2); "
            f"Node deleted after {median['node_deleted']:.2f} s, containers stopped after {ours:.2f} s, "
            f"by a bare client after {bare:.2f} s: {ours / bare:.2f} times as long (target 1.15)"
        )
