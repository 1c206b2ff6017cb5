"""`5spot-agent run` without a cluster, and `check`."""

import asyncio
import json
import signal
import socket
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from fivespot.adapters.node.host import host_identity
from fivespot.adapters.node.local_socket import listen
from fivespot.core.names import ON_LOAD_ANNOTATION, RECLAIM_REASON
from tests.adapters.node.started import program, running, unique
from tests.agent.asking import until_in_thread
from tests.agent.nodes import Scene, close, run
from tests.agent.running import agent, command
from tests.agent.stepped import STEAM
from tests.support.controlplane.ports import free_ports
from tests.support.faultyapi.faults import Answer, Silence


def write(path: Path, *names: str) -> None:
    """Replace a configuration as an editor does."""
    new = path.with_suffix(".new")
    new.write_text(f"match_commands = {list(names)}\n")
    new.replace(path)


@pytest.mark.quick(0)
def test_changed_configuration_is_used_without_a_restart(tmp_path: Path) -> None:
    config, first, second = tmp_path / "reclaim.toml", unique(), unique()
    write(config, first)
    with (
        agent(config, "--poll") as watching,
        running([program(tmp_path, first), "60"]),
        running([program(tmp_path, second), "60"]) as pid,
    ):
        watching.expect(f"{first} runs")
        config.write_text("match_commands = [")
        assert "line 1" in watching.expect("the previous configuration stays in force")["message"]
        write(config, second)
        assert watching.expect(f"{second} runs")["pid"] == pid, "it ran before"
        write(config)
        watching.expect("nothing can match; add a pattern")
        config.unlink()
        assert watching.expect("there is no configuration")["level"] == "error"


def test_once_reports_a_match_by_its_exit_status(tmp_path: Path) -> None:
    config, name = tmp_path / "reclaim.toml", unique()
    write(config, name)
    once = ("run", "--once", "--dry-run", "--poll", "--config", config)
    assert command(*once).returncode == 1
    with running([program(tmp_path, name), "60"]):
        assert command(*once).returncode == 0


@pytest.mark.quick(1)
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_signal_ends_the_agent_in_order(tmp_path: Path, number: signal.Signals) -> None:
    config = tmp_path / "reclaim.toml"
    write(config, unique())
    with agent(config, "--poll") as watching:
        watching.expect("detector poll")
        watching.process.send_signal(number)
        assert [line["message"] for line in watching.lines()] == []
        assert watching.process.wait(240) == 0


@pytest.mark.quick(0)
def test_configuration_without_a_pattern_is_refused(tmp_path: Path) -> None:
    config = tmp_path / "reclaim.toml"
    write(config)
    done = command("run", "--dry-run", "--config", config)
    assert (done.returncode, done.stderr) == (
        1,
        f"Error: {config}: it names no program to look for, so nothing can match; add a pattern\n",
    )


@pytest.mark.quick(0)
def test_check_warns_of_a_list_in_one_entry(tmp_path: Path) -> None:
    write(config := tmp_path / "reclaim.toml", "java / blender")
    done = command("check", "--poll", "--config", config, "--kubeconfig", tmp_path / "missing")
    assert "Warning: 'java / blender': this is one entry, not a list" in done.stderr


@pytest.mark.quick(0)
def test_check_names_each_failure_with_its_remedy(tmp_path: Path) -> None:
    missing = tmp_path / "missing"
    done = command("check", "--config", missing, "--kubeconfig", missing)
    assert done.returncode == 1
    assert f"FAILED  configuration  there is no configuration at {missing}; write one there" in done.stdout
    assert (
        f"FAILED  node           {missing} cannot be read: No such file or directory; check the path"
        in done.stdout
    )


def test_once_requests_only_the_node_of_this_host(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.stepped.start_program(8)
        scene.api.faults.add(Answer(409, "Conflict"), verb="patch", times=2)
        files = (
            "--config",
            tmp_path / "own.toml",
            "--kubeconfig",
            scene.kubeconfig,
            "--list-copy",
            scene.list_copy,
        )
        once = ("run", "--once", "--poll", f"--proc-root={tmp_path}/processes", "--node-name=desk-7", *files)
        for options, status in (((), 1), (("--skip-host-id-check",), 0)):
            done = await asyncio.to_thread(command, *once, "--while-labelled", *options)
            assert (done.returncode, RECLAIM_REASON in scene.annotations()) == (status, status == 0)

    run(story, tmp_path)


def test_interrupted_once_claims_no_request(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.api.faults.add(Silence(), times=None)
        with scene.agent(STEAM, "--once", "--poll") as watching:
            await asyncio.to_thread(watching.expect, "detector poll")
            watching.process.send_signal(signal.SIGINT)
            assert await asyncio.to_thread(watching.process.wait, 240) == 130

    run(story, tmp_path)


def test_next_process_delivers_a_request_by_itself(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.set_age(3600)
        scene.stepped.start_program(8)
        options = ("--poll", f"--proc-root={tmp_path}/processes", f"--socket={tmp_path}/s")
        outage = scene.api.faults.add(Answer(503), times=None)
        with scene.agent(STEAM, *options) as watching:
            await asyncio.to_thread(watching.expect, "steam runs")
        assert (
            json.loads((tmp_path / "s.waiting").read_text())["scope"] == f"{host_identity().boot_id} desk-7"
        )
        assert not (tmp_path / "s").exists()
        scene.stepped.end_program(8)
        with scene.agent(STEAM, *options) as watching:
            await asyncio.to_thread(watching.expect, "get nodes")
            outage.remove()
            await until_in_thread(lambda: RECLAIM_REASON in scene.annotations())

    run(story, tmp_path)


def test_second_agent_leaves_the_waiting_requests_alone(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.stepped.start_program(8)
        scene.api.faults.add(Answer(503), times=None)
        options = ("--poll", f"--proc-root={tmp_path}/processes", f"--socket={tmp_path}/s")
        with listen(tmp_path / "s"), scene.agent(STEAM, *options) as watching:
            for line in ("are not available", "steam runs"):
                await asyncio.to_thread(watching.expect, line)
        assert ((tmp_path / "s").exists(), (tmp_path / "s.waiting").exists()) == (True, False)

    run(story, tmp_path)


def test_service_starts_with_its_port_and_groups(tmp_path: Path, monkeypatch) -> None:
    async def story(scene: Scene) -> None:
        (port,) = free_ports(1)
        close(scene, **{ON_LOAD_ANNOTATION: "1"})
        with scene.agent(
            STEAM, "--poll", "--load-cgroups=no-such.slice", f"--metrics-port={port}"
        ) as watching:
            await asyncio.to_thread(watching.expect, "no-such.slice")
            listening = [
                it.laddr
                for it in psutil.Process(watching.process.pid).net_connections()
                if it.status == "LISTEN"
            ]
        assert listening == [("127.0.0.1", port)]
        assert systemd.recv(99, socket.MSG_DONTWAIT) == b"READY=1"

    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(str(tmp_path / "n"))
        monkeypatch.setenv("NOTIFY_SOCKET", str(tmp_path / "n"))
        run(story, tmp_path)


def test_failure_of_any_thread_ends_the_agent(tmp_path: Path) -> None:
    write(config := tmp_path / "reclaim.toml", unique())
    code = (
        "import signal, threading; from fivespot.agent.main import main; "
        "signal.signal(signal.SIGUSR2, lambda *_: threading.Thread(target=lambda: 1 / 0).start()); main()"
    )
    with agent(config, "--poll", program=(sys.executable, "-c", code)) as watching:
        watching.expect("detector poll")
        watching.process.send_signal(signal.SIGUSR2)
        assert watching.process.wait(240) == 1


@pytest.mark.quick(0)
@pytest.mark.skipif(Path("/etc/5spot").exists(), reason="this computer has an agent's list")
def test_missing_list_names_from_node_where_that_works(tmp_path: Path) -> None:
    assert (
        "; add --from-node to follow" in command("run", "--once", "--kubeconfig", tmp_path / "missing").stderr
    )
    assert "--from-node" not in command("run", "--dry-run").stderr


@pytest.mark.quick(0)
def test_first_line_of_the_log_guesses_no_name(tmp_path: Path) -> None:
    write(config := tmp_path / "reclaim.toml", unique())
    with agent(config, "--poll", "--kubeconfig", tmp_path / "missing", dry=False) as watching:
        assert watching.expect("read yet")["message"] == "the Node has not been read yet"


SIGNAL_IN_THREADING = """
import functools, signal, threading, time, traceback
from fivespot.agent.commands.run import _install_exit_handlers
_install_exit_handlers(once=False)
try:
    with (condition := threading.Condition()):
        condition.wait_for(functools.partial(signal.raise_signal, signal.SIGUSR1), timeout=0)
    time.sleep(240)
except SystemExit:
    traceback.print_exc()
    raise
"""


@pytest.mark.quick(0)
def test_signal_interrupts_no_lock_of_a_thread() -> None:
    done = subprocess.run(
        [sys.executable, "-c", SIGNAL_IN_THREADING], capture_output=True, text=True, check=False
    )
    assert (done.returncode, "threading.py" in done.stderr) == (3, False)
