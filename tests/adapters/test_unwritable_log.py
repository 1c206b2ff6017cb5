"""Each service does its work, and ends with its usual status, although it cannot write its log."""

import asyncio
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from fivespot.core.names import RECLAIM_REASON
from tests.agent.nodes import Scene, run
from tests.agent.running import AGENT
from tests.cli.floors import Floors
from tests.cli.running import FIVESPOT
from tests.support.command_server import command_server
from tests.support.controlplane.waiting import wait_until

_REDIRECTIONS = {"closed pipe": "", "full disk": "2>/dev/full", "no stream": "2>&-"}
pytestmark = [pytest.mark.quick(0), pytest.mark.parametrize("fault", _REDIRECTIONS)]


@contextmanager
def without_log(fault: str, *command: str | Path) -> Iterator[subprocess.Popen[bytes]]:
    reader, writer = os.pipe()
    os.close(reader)
    line = ["sh", "-c", f'exec "$@" {_REDIRECTIONS[fault]}', "sh", *command]
    with subprocess.Popen(line, stderr=writer) as process:
        os.close(writer)
        try:
            yield process
        finally:
            process.kill()


def test_agent_requests_the_host(tmp_path: Path, fault: str) -> None:
    async def story(scene: Scene) -> None:
        scene.stepped.start_program(8)
        options = ("--once", "--poll", "--skip-host-id-check", "--node-name=desk-7")
        files = (f"--config={tmp_path}/own.toml", f"--proc-root={tmp_path}/processes")
        state = (f"--kubeconfig={scene.kubeconfig}", f"--list-copy={scene.list_copy}")
        with without_log(fault, AGENT, "run", *options, *files, *state) as process:
            assert await asyncio.to_thread(process.wait, 240) == 0
        assert RECLAIM_REASON in scene.annotations()

    run(story, tmp_path)


def test_owner_first_restores_beside_a_damaged_file(tmp_path: Path, fault: str) -> None:
    (tmp_path / "originals.json").write_text("{")
    groups = ("--pods-cgroup=5spot-none", "--owner-cgroup=5spot-nobody", f"--sysctl-root={tmp_path}")
    files = (f"--state-dir={tmp_path}", f"--own-pods={tmp_path}/own-pods.json")
    command = (AGENT, "owner-first", "--restore", *groups, *files)
    assert b"is damaged" in subprocess.run(command, capture_output=True, check=True).stderr
    (tmp_path / "originals.json").write_text("{")
    with without_log(fault, *command) as process:
        assert process.wait(240) == 0


@pytest.mark.parametrize("command", ["controller run --with-providers", "provider run time-based"])
def test_controller_works_and_ends_in_order(tmp_path: Path, command: str, fault: str) -> None:
    kubeconfig = tmp_path / "kubeconfig"
    options = ("--no-leader-elect", "--bind-address=127.0.0.1", "--kubeconfig", kubeconfig)
    schedule = ("timebasedspotschedules.spotschedules.5spot.finos.org", ("tokyo", "nights"))
    with command_server(kubeconfig) as server:
        Floors(server, kubeconfig)
        with without_log(fault, *FIVESPOT, *command.split(), *options) as process:
            wait_until(lambda: server.world.store.get(*schedule).get("status"), seconds=120, what="an answer")
            process.terminate()
            assert process.wait(240) == 0
