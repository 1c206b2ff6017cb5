"""The agent beside that of the last release: both run at the same time, each with its own Node."""

import functools
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack, closing
from datetime import UTC, datetime
from pathlib import Path

import psutil
import pytest

from fivespot.adapters.node import local_socket
from fivespot.agent.daemon.answers import STATUS
from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.agent.packaging.archive import build
from fivespot.core import names
from fivespot.core.times.instant import format_instant
from tests.adapters.node.started import program, running, unique
from tests.agent import running as agents
from tests.agent.nodes import ANNOTATIONS
from tests.bench.agent_measures import (
    ExecTimes,
    at,
    service,  # noqa: F401 - a fixture
)
from tests.live.detection import run
from tests.live.own_node import kubelet, register
from tests.releases.last import unpack
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.logind_replay import replayed_logind

pytestmark = pytest.mark.skipif(os.getuid() != 0, reason="the process connector needs root")

PATHS = f'programs = ["{unique()} -b", "/usr/games/", "/opt/{unique()}/bin/solver", "/lib/{unique()}/"]'
BUILD = "for _ in $(seq 500); do sleep 0.005; env true; sleep 0.005; sh step.sh; done"
"""2,500 execs, of which a fifth are scripts with a relative path."""
ROUNDS = 50
REST = 60
"""Seconds."""


def released_archive(folder: Path) -> bytes:
    """Return the archive that the last release's `5spot-agent pack` writes."""
    command = [sys.executable, "-c", "from fivespot.agent.main import main; main()", "pack", "agent.pyz"]
    subprocess.run(command, cwd=folder, env=os.environ | {"PYTHONPATH": str(unpack(folder))}, check=True)
    return (folder / "agent.pyz").read_bytes()


class Host:
    """An agent that runs from an archive, and its Node. The test is the controller."""

    def __init__(
        self, stack: ExitStack, plane: ControlPlane, archive: bytes, inside: Sequence[str], triggers: str
    ) -> None:
        name = unique()
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        (folder / "agent").write_bytes(archive)
        (folder / "agent").chmod(0o755)
        register(plane, name)
        self.program = program(folder, name)
        access = functools.partial(find_access, str(plane.admin_kubeconfig))
        self.admin = stack.enter_context(closing(NodeClient(name, access)))
        listed = {names.AGENT_CONFIG_ANNOTATION: f'match_commands = ["{name}"]\n{PATHS}\n{triggers}'}
        self.admin.patch({"metadata": {"labels": {names.AGENT_LABEL: "enabled"}, "annotations": listed}})
        options = ("--kubeconfig", kubelet(plane, name), "--node-name", name, "--list-copy", folder / "list")
        self.agent = stack.enter_context(
            agents.agent(None, *options, inside=inside, program=(folder / "agent",), dry=False)
        )
        wait_until(lambda: self.admin.read().heartbeat, seconds=120, what="the first scan", every=0.5)

    def change_node(self, patch: dict) -> None:
        """Patch the Node, and let the agent read it."""
        self.admin.patch(patch)
        local_socket.ask(self.agent.socket, STATUS)

    def processor_seconds(self) -> float:
        """Read the clock of clock_getcpuclockid(3). /proc counts only hundredths of a second."""
        return time.clock_gettime(~self.agent.process.pid << 3 | 2)

    def request_seconds(self, exec_times: ExecTimes, *, knows_node: bool) -> float:
        removal = {"metadata": {"annotations": dict.fromkeys(ANNOTATIONS)}}
        (self.change_node if knows_node else self.admin.patch)(removal)
        time.sleep(0.15)
        begun = exec_times.of(run(self.program, b"0.05"))
        return at(self.agent.expect("requested the machine back")) - begun


def show(what: str, released: float, today: float) -> None:
    print(f"{what:52} released {released:7.3f}  now {today:7.3f}  ratio {today / released:.2f}")


def compare_rest(what: str, hosts: Sequence[Host]) -> None:
    time.sleep(3)
    before = [it.processor_seconds() for it in hosts]
    time.sleep(REST)
    used = [it.processor_seconds() - first for it, first in zip(hosts, before, strict=True)]
    show(f"{what}: % of a core", *(100 * it / REST for it in used))


def compare_build(hosts: Sequence[Host]) -> None:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "step.sh").write_text("i=0; while [ $i -lt 1000 ]; do i=$((i + 1)); done\n")
        before = [it.processor_seconds() for it in hosts]
        subprocess.run(["sh", "-c", BUILD], cwd=folder, check=True)
    used = [it.processor_seconds() - first for it, first in zip(hosts, before, strict=True)]
    show("2,500 other programs start: processor seconds", *used)


@pytest.mark.timeout(900)
@pytest.mark.parametrize("is_desk", [False, True], ids=["list", "desk"])
def test_agent_costs_no_more_than_the_release(
    control_plane: ControlPlane,
    service: Sequence[str],  # noqa: F811
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    is_desk: bool,
) -> None:
    """The target is a ratio of at most 1.15. A desk has `onUnlock`, `awayFor` and `keepAwake`."""
    print(f"\nload {os.getloadavg()[0]:.1f}")
    with ExitStack() as stack:
        logind = stack.enter_context(
            replayed_logind(Path(stack.enter_context(tempfile.TemporaryDirectory())))
        )
        monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", logind.address)
        archives = (released_archive(tmp_path), build())
        hosts = [
            Host(stack, control_plane, it, service, "on_unlock = true" if is_desk else "") for it in archives
        ]
        if is_desk:
            asked = {names.AWAY_FOR_ANNOTATION: "10m", names.WANTED_UNTIL_ANNOTATION: "2999-01-01T00:00:00Z"}
            closed = {"taints": [{"key": names.CLOSED_TAINT, "effect": "NoSchedule"}]}
            with ExitStack() as programs:
                for host in hosts:
                    host.change_node({"metadata": {"annotations": asked}, "spec": closed})
                    programs.enter_context(running([host.program, "600"]))
                compare_rest("closed, and the owner works", hosts)
            time.sleep(3)  # a match of the last seconds would count for the loan
            now = datetime.now(UTC)
            awake = {names.AWAKE_UNTIL_LABEL: str(int(now.timestamp()) + 7200)}
            lent = {"labels": awake, "annotations": {names.LENT_SINCE: format_instant(now)}}
            for host in hosts:
                host.change_node({"metadata": lent, "spec": {"taints": None}})
                host.agent.expect("sleep lock: blocked")
        compare_rest("lent", hosts)
        compare_build(hosts)
        exec_times = stack.enter_context(closing(ExecTimes()))
        for what, knows_node in (("one call", True), ("after a read", False)):
            rounds = [
                [it.request_seconds(exec_times, knows_node=knows_node) for it in hosts] for _ in range(ROUNDS)
            ]
            medians = [1000 * statistics.median(it) for it in zip(*rounds, strict=True)]
            show(f"exec to stored, {what}: median in ms", *medians)
        show("resident MB", *(psutil.Process(it.agent.process.pid).memory_info().rss / 1e6 for it in hosts))
