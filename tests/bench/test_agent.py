"""The time from the exec of a program to its match, and to the stored request. Needs root and a server."""

import functools
import os
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from datetime import UTC, datetime
from pathlib import Path

import psutil
import pytest

from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.core import names
from fivespot.core.names import AGENT_HEARTBEAT, AGENT_LABEL
from fivespot.core.times.instant import format_instant
from tests.adapters.node.hanging import release
from tests.adapters.node.started import SLEEP, program, running, unique
from tests.agent import running as agents
from tests.agent.nodes import ANNOTATIONS
from tests.bench.agent_measures import ExecTimes, at, at_rest, service, shown
from tests.bench.bus_relay import relayed
from tests.live.detection import busy_machine, reported, run
from tests.live.own_node import SCRIPT, kubelet, register, script_environment
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.desktop import Desktop
from tests.support.nodeagent.systemd_host import SystemdHost

__all__ = ["service"]  # fixtures

pytestmark = pytest.mark.skipif(os.getuid() != 0, reason="the process connector needs root")

ROUNDS = 200
REFRESH = 0.02
"""Seconds between two reads of the Node, instead of ten, so that each round can begin soon."""
AGENT = f"""
from fivespot.agent import main
from fivespot.core.agent.rules import node_sync
node_sync._SYNC_INTERVAL = {REFRESH}
main.main()
"""


@pytest.fixture
def exec_times() -> Iterator[ExecTimes]:
    times = ExecTimes()
    yield times
    times.close()


@contextmanager
def load_of(load: str) -> Iterator[None]:
    """Keep all cores busy during the block if the load is `loaded`."""
    with ExitStack() as burning:
        for _ in range(os.cpu_count() or 1 if load == "loaded" else 0):
            burning.enter_context(running(["sh", "-c", "while :; do :; done"]))
        yield


@pytest.mark.parametrize("load", ["idle", "loaded"])
@pytest.mark.parametrize("detector", ["netlink", "pyroute2", "poll"])
def test_exec_to_match(
    service: Sequence[str], exec_times: ExecTimes, tmp_path: Path, detector: str, load: str
) -> None:
    """Without requests. In the next bench, the agent reads its Node every 20 ms, which may delay a match."""
    name = unique()
    path = program(tmp_path, name)
    config = tmp_path / "reclaim.toml"
    config.write_text(f'match_commands = ["{name}"]\n')
    matched = []
    with load_of(load), agents.agent(config, "--detector", detector, inside=service) as watching:
        watching.expect("detector")
        for _ in range(ROUNDS):
            with running([path, "60"]) as pid:
                begun = exec_times.of(pid)
                line = next(line for line in watching.lines() if line.get("pid") == pid)
                matched.append(at(line) - begun)
    print(f"\n{detector:8} {load:6}  exec to match   {shown(matched)}")


@pytest.mark.parametrize("load", ["idle", "loaded"])
@pytest.mark.parametrize("detector", ["netlink", "pyroute2", "poll"])
def test_exec_to_annotation(
    control_plane: ControlPlane,
    service: Sequence[str],
    exec_times: ExecTimes,
    tmp_path: Path,
    detector: str,
    load: str,
) -> None:
    name = unique()
    register(control_plane, name)
    path = program(tmp_path, name)
    config = tmp_path / "reclaim.toml"
    config.write_text(f'match_commands = ["{name}"]\n')
    admin = NodeClient(name, functools.partial(find_access, str(control_plane.admin_kubeconfig)))
    options = ("--kubeconfig", kubelet(control_plane, name), "--node-name", name, "--detector", detector)
    stored = []
    agent = agents.agent(config, *options, inside=service, program=(sys.executable, "-c", AGENT), dry=False)
    with closing(admin), load_of(load), agent as watching:
        watching.expect("node: ok")
        for _ in range(ROUNDS):
            with running([path, "60"]) as pid:
                begun = exec_times.of(pid)
                stored.append(at(watching.expect("requested the machine back")) - begun)
            admin.patch({"metadata": {"annotations": dict.fromkeys(ANNOTATIONS)}})
            time.sleep(5 * REFRESH)
    print(f"\n{detector:8} {load:6}  exec to stored  {shown(stored)}")


def test_exec_to_annotation_by_the_script(
    control_plane: ControlPlane, control_plane_programs: Path, exec_times: ExecTimes, tmp_path: Path
) -> None:
    """`reclaim-on-match.sh` looks for programs once a second, and starts kubectl for the request."""
    name, stored = unique(), []
    register(control_plane, name)
    path = program(tmp_path, name)
    environment = script_environment(control_plane, control_plane_programs, name)
    for _ in range(20):
        with (
            subprocess.Popen([SCRIPT, name], env=environment, stdout=subprocess.DEVNULL) as script,
            running([path, "60"]) as pid,
        ):
            begun = exec_times.of(pid)
            script.wait()
            stored.append(time.time() - begun)
        control_plane.kubectl("annotate", "node", name, *(f"{key}-" for key in ANNOTATIONS))
    print(f"\nscript    idle    exec to stored  {shown(stored)}")


def test_programs_of_a_millisecond(service: Sequence[str], tmp_path: Path) -> None:
    """The cores are busy. If a hypervisor stops a core for longer, no process can see the program."""
    name, last, count = unique(), unique(), 10_000
    short, other = program(tmp_path, name), program(tmp_path, unique())
    config = tmp_path / "reclaim.toml"
    config.write_text(f'match_commands = ["{name}", "{last}"]\n')
    with agents.agent(config, inside=service) as watching, busy_machine(other):
        watching.expect("detector netlink")
        pids = [run(short, b"0.001") for _ in range(count)]
        with running([program(tmp_path, last), "60"]):
            found = {line["pid"] for line in reported(watching, last)}
    print(f"\n{len(set(pids) - found)} of {count} programs of a millisecond missed")


@pytest.fixture(params=["static", "archive", "archive on Debian 13"])
def installed(request: pytest.FixtureRequest, tmp_path: Path) -> Sequence[str | Path]:
    """The command of the file that `install` copies. The archive chooses the Python in /usr."""
    print(f"\n{request.param}, load {os.getloadavg()[0]:.1f}")
    if request.param == "static":
        return (request.getfixturevalue("agent_file"),)
    subprocess.run([agents.AGENT, "pack", tmp_path / "archive"], check=True, capture_output=True)
    if request.param == "archive":
        return (tmp_path / "archive",)
    script = f'mount --bind -o ro {request.getfixturevalue("debian_13")}/usr /usr && exec "$0" "$@"'
    return ("unshare", "--mount", "sh", "-c", script, tmp_path / "archive")


def last_fork() -> int:
    """Return the number of processes and threads that have begun since the boot."""
    return int(Path("/proc/stat").read_text().partition("\nprocesses ")[2].split()[0])


def requests_of(watching: agents.RunningAgent, admin: NodeClient, path: Path, exec_times: ExecTimes) -> str:
    """Time the slow case: the agent does not know that the last request is gone, so it reads the Node."""
    stored = []
    for _ in range(100):
        begun = exec_times.of(run(path, b"0.05"))
        stored.append(at(watching.expect("requested the machine back")) - begun)
        admin.patch({"metadata": {"annotations": dict.fromkeys(ANNOTATIONS)}})
        time.sleep(0.15)
    return f"{len(stored)} programs of 50 ms, none lost; exec to stored  {shown(stored)}"


def test_budget(
    control_plane: ControlPlane,
    installed: Sequence[str | Path],
    service: Sequence[str],
    exec_times: ExecTimes,
    tmp_path: Path,
) -> None:
    """The targets: 30 MB, 0.2 % of a core at rest, 20 ms from exec to the stored request, and no loss."""
    name = unique()
    register(control_plane, name)
    control_plane.kubectl("label", "node", name, f"{AGENT_LABEL}=enabled")
    path = program(tmp_path, name)
    config = tmp_path / "reclaim.toml"
    config.write_text(f'match_commands = ["{name}"]\n')
    admin = NodeClient(name, functools.partial(find_access, str(control_plane.admin_kubeconfig)))
    options = ("--kubeconfig", kubelet(control_plane, name), "--node-name", name)
    begun = time.time()
    agent = agents.agent(config, *options, inside=service, program=installed, dry=False)
    with closing(admin), agent as watching:
        start = at(watching.expect("detector")) - begun
        watching.expect("node: ok")
        print(requests_of(watching, admin, path, exec_times))
        # The minute includes a heartbeat.
        admin.patch({"metadata": {"annotations": {AGENT_HEARTBEAT: None}}})
        print(f"start {start * 1000:.0f} ms, {at_rest(watching.process.pid)}")
        assert admin.read().heartbeat


@pytest.mark.timeout(900)
def test_budget_beside_hanging_processes(
    control_plane: ControlPlane, installed: Sequence[str | Path], service: Sequence[str], tmp_path: Path
) -> None:
    """The same targets, with 32 MB, beside 2,000 processes of which ten hang.

    In the agent's mount namespace, their `cmdline` is a pipe without a writer. A real memory lock would also
    stop `ps` for every other user of this machine.
    """
    name, pipe, config = unique(), tmp_path / "pipe", tmp_path / "reclaim.toml"
    register(control_plane, name)
    control_plane.kubectl("label", "node", name, f"{AGENT_LABEL}=enabled")
    path = program(tmp_path, name)
    config.write_text(f'match_commands = ["{name}"]\n')
    os.mkfifo(pipe)
    admin = NodeClient(name, functools.partial(find_access, str(control_plane.admin_kubeconfig)))
    options = ("--kubeconfig", kubelet(control_plane, name), "--node-name", name)
    with ExitStack() as stack:
        stack.enter_context(closing(admin))
        crowd = stack.enter_context(
            running(["sh", "-c", f"for _ in $(seq 1990); do {SLEEP} 900 & done; wait"])
        )
        wait_until(
            lambda: len(psutil.Process(crowd).children()) == 1990, seconds=120, what="the crowd", every=1
        )
        # A scan begins with the highest pids.
        hanging = [stack.enter_context(running([SLEEP, "900"])) for _ in range(10)]
        mounts = "".join(f"mount --bind {pipe} /proc/{pid}/cmdline && " for pid in hanging)
        inside = (*service, "unshare", "--mount", "sh", "-c", f'{mounts}exec "$@"', "sh")
        watching = stack.enter_context(
            agents.agent(config, *options, inside=inside, program=installed, dry=False)
        )
        for _ in hanging:
            watching.expect("a read hangs")
        wait_until(lambda: admin.read().heartbeat, seconds=120, what="the first scan", every=0.5)
        # Each program that starts on this machine costs the agent an event.
        before = last_fork()
        print(f"{at_rest(watching.process.pid)}, while {last_fork() - before} processes and threads began")
        exec_times = stack.enter_context(closing(ExecTimes()))
        print(requests_of(watching, admin, path, exec_times))
        stored = []
        for number in range(15):
            # The reads return, and hang again in the whole scan that follows a new list.
            release(pipe)
            config.write_text(f'match_commands = ["{name}", "{name}-{number}"]\n')
            watching.expect(f"read {config}")
            begun = exec_times.of(run(path, b"0.05"))
            stored.append(at(watching.expect("requested the machine back")) - begun)
            admin.patch({"metadata": {"annotations": dict.fromkeys(ANNOTATIONS)}})
            time.sleep(0.7)
        memory = psutil.Process(watching.process.pid).memory_info().rss / 1e6
        print(f"while a scan meets them: {shown(stored)}; {memory:.1f} MB (load {os.getloadavg()[0]:.1f})")


@pytest.mark.timeout(900)
def test_budget_of_a_desk(
    control_plane: ControlPlane,
    installed: Sequence[str | Path],
    service: Sequence[str],
    start_systemd: type[SystemdHost],
    tmp_path: Path,
) -> None:
    """The same targets with `onUnlock`, `awayFor` and `keepAwake`. The test is the controller."""
    name = unique()
    register(control_plane, name)
    path = program(tmp_path, name)
    admin = NodeClient(name, functools.partial(find_access, str(control_plane.admin_kubeconfig)))
    listed = f'match_commands = ["{name}"]\non_unlock = true\n'
    asked = {
        names.AGENT_CONFIG_ANNOTATION: listed,
        names.AWAY_FOR_ANNOTATION: "10m",
        names.WANTED_UNTIL_ANNOTATION: "2999-01-01T00:00:00Z",
    }
    closed = {"taints": [{"key": names.CLOSED_TAINT, "effect": "NoSchedule"}]}
    options = ("--kubeconfig", kubelet(control_plane, name), "--node-name", name)
    options += ("--list-copy", tmp_path / "list.toml")
    with start_systemd() as host, relayed(host.beside, host.root, tmp_path / "bus") as bus, closing(admin):
        admin.patch({"metadata": {"labels": {AGENT_LABEL: "enabled"}, "annotations": asked}, "spec": closed})
        desktop = Desktop(host)
        session, inside = desktop.log_in(), (*service, *bus)
        with agents.agent(None, *options, inside=inside, program=installed, dry=False) as watching:
            with running([path, "600"]):
                wait_until(lambda: admin.read().heartbeat, seconds=120, what="the answer", every=0.5)
                print(f"closed, and the owner works: {at_rest(watching.process.pid)}")
            desktop.set_hint(session, to=True)
            time.sleep(3)  # a match of the last seconds would count for the loan
            now = datetime.now(UTC)
            awake = {names.AWAKE_UNTIL_LABEL: str(int(now.timestamp()) + 7200)}
            lent = {"labels": awake, "annotations": {names.LENT_SINCE: format_instant(now)}}
            admin.patch({"metadata": lent, "spec": {"taints": None}})
            watching.expect("sleep lock: blocked")
            print(f"lent, with the sleep lock:   {at_rest(watching.process.pid)}")
            assert not admin.read().has_reclaim_request
            with closing(ExecTimes()) as exec_times:
                print(requests_of(watching, admin, path, exec_times))
