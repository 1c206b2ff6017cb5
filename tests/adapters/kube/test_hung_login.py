"""A controller starts a hung exec plugin again. An ended plugin leaves no process, and a usable terminal."""

import asyncio
import json
import os
import re
import signal
import subprocess
import sys
import termios
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client.config.files import Entry, parse_entry
from fivespot.adapters.kube.client.config.plugin import plugin_of
from fivespot.adapters.kube.client.errors import NoCluster, Unavailable
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.login import run_plugin
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.adapters.kube.client.service_account import single_context
from fivespot.cli.shared.options.cluster import ClusterAccess
from tests.adapters.kube.scripted import Reply, Request, scripted
from tests.cli.running import MACOS
from tests.support.controlplane.waiting import eventually, until

V1 = "client.authentication.k8s.io/v1"
ISSUE = f"""printf '{{"apiVersion": "{V1}", "status": {{"token": "%s"}}}}' $$"""
HANG = "sh -c 'echo $$ >>runs; exec sleep 600'"
PROMPT = f"stty -g >>settings; stty -echo; {HANG}"
ON_TERMINAL = """
import asyncio, os, runpy, signal, time
os.login_tty(0)
real, skipped = time.monotonic, []
time.monotonic = lambda: real() + sum(skipped)
signal.signal(signal.SIGUSR1, lambda *_: asyncio.get_event_loop().call_soon_threadsafe(skipped.append, 3600))
signal.signal(signal.SIGINT, signal.default_int_handler)
runpy.run_module("fivespot", run_name="__main__")
"""
"""Runs `5spot` with standard input as its terminal. SIGUSR1 moves its clock by an hour."""
ON_BUSY_HOST = """
import runpy, selectors, time
select = selectors.DefaultSelector.select
selectors.DefaultSelector.select = lambda *arguments: time.sleep(0.1) or select(*arguments)
runpy.run_module("fivespot", run_name="__main__")
"""
"""Runs `5spot` with a slow event loop, which learns of a signal and of a child's exit together."""


class Plugin:
    """A shell script as the exec plugin of a kubeconfig."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        (folder / "runs").touch()

    def kubeconfig(self, script: str, server: str = "http://127.0.0.1:0") -> str:
        arguments = ["-c", f"cd '{self._folder}'; {script}"]
        entry = {"apiVersion": V1, "command": "sh", "args": arguments, "interactiveMode": "IfAvailable"}
        path = self._folder / "kubeconfig"
        path.write_text(json.dumps(single_context({"server": server}, {"exec": entry})))
        return str(path)

    def runs(self) -> list[int]:
        return [int(pid) for pid in (self._folder / "runs").read_text().split()]

    def hanging(self) -> list[int]:
        found = []
        for pid in self.runs():
            with suppress(psutil.NoSuchProcess):
                if psutil.Process(pid).status() != psutil.STATUS_ZOMBIE:
                    found.append(pid)
        return found


@pytest.fixture
def plugin(tmp_path: Path) -> Iterator[Plugin]:
    yield (made := Plugin(tmp_path))
    for pid in made.hanging():
        os.kill(pid, signal.SIGKILL)


class SkippingLoop(asyncio.SelectorEventLoop):
    """Its clock can jump, so a time limit expires exactly when the test is ready."""

    skipped = 0.0

    def time(self) -> float:
        return super().time() + self.skipped


def limits(log: str) -> list[int]:
    return [int(it) for it in re.findall(r"exec plugin sh timed out after (\d+) s", log)]


def test_limit_doubles_and_resets_after_a_login(plugin: Plugin, caplog: pytest.LogCaptureFixture) -> None:
    loop = SkippingLoop()

    async def time_out(run: int) -> None:
        await eventually(lambda: len(plugin.runs()) == run)
        await eventually(lambda: plugin.hanging() == plugin.runs()[-1:])
        loop.skipped += 3600

    async def refuse_once(_: Request, reply: Reply) -> None:
        await reply.json({"metadata": {"name": "a"}}, 200 if len(plugin.runs()) == 8 else 401)

    async def scenario() -> None:
        async with scripted(refuse_once) as server:
            script = f"echo >>count; case $(grep -c '' count) in 8|10) {ISSUE};; *) {HANG};; esac"
            access = ClusterAccess(plugin.kubeconfig(script, server.url))
            connecting = asyncio.create_task(access.connect(restarts_login=True))
            for run in range(1, 8):
                await time_out(run)
            async with await connecting as gateway:
                await asyncio.gather(gateway.get(CONFIG_MAPS, "ns", "a"), time_out(8))

    with asyncio.Runner(loop_factory=lambda: loop) as runner:
        runner.run(scenario())
    assert limits(caplog.text) == [180, 360, 720, 1440, 2880, 3600, 3600, 180]


def test_restart_uses_a_repaired_kubeconfig(plugin: Plugin) -> None:
    loop = SkippingLoop()

    async def scenario() -> None:
        access = ClusterAccess(plugin.kubeconfig(HANG))
        connecting = asyncio.create_task(access.connect(restarts_login=True))
        await eventually(plugin.runs)
        plugin.kubeconfig(ISSUE)
        loop.skipped += 180
        await eventually(connecting.done)
        await connecting.result().close()

    with asyncio.Runner(loop_factory=lambda: loop) as runner:
        runner.run(scenario())


@pytest.mark.parametrize(
    "script",
    [
        f"{HANG} &",
        f"trap '' TERM; exec {HANG}",
        f"touch lock; token=$(trap 'sleep 0.1; rm lock' TERM; {HANG} & wait)",
        f"touch lock; trap 'rm lock' TERM; {HANG} & wait",
    ],
    ids=["orphan with the pipe", "ignores SIGTERM", "wrapped lock file", "lock file"],
)
def test_ended_plugin_leaves_nothing(
    plugin: Plugin, tmp_path: Path, script: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if "lock" in script:
        monkeypatch.setattr("fivespot.adapters.kube.client.login._EXIT_SECONDS", 60)

    async def scenario() -> None:
        connecting = asyncio.create_task(Gateway.connect(kubeconfig=plugin.kubeconfig(script)))
        await eventually(plugin.runs)
        await cancel_and_wait(connecting)
        await eventually(lambda: not plugin.hanging() and not (tmp_path / "lock").exists())

    asyncio.run(scenario())


def test_end_finds_the_orphan_of_an_exit_that_the_loop_has_not_seen(plugin: Plugin) -> None:
    async def scenario() -> None:
        connecting = asyncio.create_task(Gateway.connect(kubeconfig=plugin.kubeconfig(f"{HANG} & wait")))
        await eventually(plugin.runs)
        child = psutil.Process(plugin.runs()[0])
        plugin_pid = child.ppid()
        os.kill(plugin_pid, signal.SIGKILL)
        until("the child is an orphan", lambda: child.ppid() != plugin_pid)  # blocks the event loop
        await cancel_and_wait(connecting)
        await eventually(lambda: not plugin.hanging())

    asyncio.run(scenario())


def test_end_spares_a_browser_that_has_left_the_plugin(plugin: Plugin) -> None:
    async def scenario() -> None:
        connecting = asyncio.create_task(Gateway.connect(kubeconfig=plugin.kubeconfig(f"({HANG} &); {HANG}")))
        await eventually(lambda: len(plugin.runs()) == 2)
        await cancel_and_wait(connecting)
        await eventually(lambda: len(plugin.hanging()) < 2)

    asyncio.run(scenario())
    assert len(plugin.hanging()) == 1


@pytest.mark.quick(0)
def test_end_spares_the_browser_of_a_plugin_that_only_looks_exited(plugin: Plugin) -> None:
    """/proc shows a zombie if the main thread has ended, although another thread still runs."""
    code = "import ctypes, threading as t; t.Timer(600, int).start(); ctypes.CDLL(None).pthread_exit(None)"
    kubeconfig = plugin.kubeconfig(f"({HANG} &); echo $$ >>runs; exec {sys.executable} -c '{code}'")

    async def scenario() -> None:
        connecting = asyncio.create_task(Gateway.connect(kubeconfig=kubeconfig))
        await eventually(lambda: (len(plugin.runs()), len(plugin.hanging())) == (2, 1))
        (plugin_pid,) = set(plugin.runs()) - set(plugin.hanging())
        await cancel_and_wait(connecting)
        await eventually(lambda: not psutil.pid_exists(plugin_pid))

    asyncio.run(scenario())
    assert len(plugin.hanging()) == 1


def test_daemon_with_the_pipe_hides_no_failure(plugin: Plugin) -> None:
    with pytest.raises(NoCluster):
        asyncio.run(Gateway.connect(kubeconfig=plugin.kubeconfig(f"{HANG} & exit 1")))


def test_watch_that_awaits_a_login_names_no_proxy(plugin: Plugin) -> None:
    loop = SkippingLoop()

    async def scenario() -> None:
        async with scripted(lambda _, reply: reply.json({}, 401)) as server:
            kubeconfig = plugin.kubeconfig(f"test -e once && {HANG}; touch once; {ISSUE}", server.url)
            async with await Gateway.connect(kubeconfig=kubeconfig) as gateway:
                watching = asyncio.ensure_future(
                    anext(gateway.watch(CONFIG_MAPS, resource_version="1", timeout_seconds=60))
                )
                await eventually(plugin.runs)
                loop.skipped += 31
                await watching

    with asyncio.Runner(loop_factory=lambda: loop) as runner, pytest.raises(Unavailable) as raised:
        runner.run(scenario())
    assert "proxy" not in str(raised.value)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["TTIN", "TTOU"])
def test_prompt_in_the_background_stops_no_controller(plugin: Plugin, name: str) -> None:
    """A terminal sends these signals to the whole job."""
    kubeconfig = plugin.kubeconfig(f"echo $$ >>runs; kill -{name} 0")
    command = [sys.executable, "-m", "fivespot", "controller", "run", f"--kubeconfig={kubeconfig}"]
    with subprocess.Popen(command, process_group=0) as process:
        try:
            asyncio.run(
                eventually(lambda: any(psutil.Process(it).status() == "stopped" for it in plugin.runs()))
            )
            process.terminate()
            assert (process.wait(120), plugin.hanging()) == (0, [])
        finally:
            process.kill()


@pytest.mark.slow
@pytest.mark.parametrize(("whole_job", "status"), [(True, 0), (False, 1)])
def test_login_that_ctrl_c_has_ended_is_no_failure(plugin: Plugin, whole_job: bool, status: int) -> None:
    kubeconfig = plugin.kubeconfig("echo $$ >>runs; exec sleep 600")
    command = [sys.executable, "-c", ON_BUSY_HOST, "controller", "run", f"--kubeconfig={kubeconfig}"]
    with subprocess.Popen(command, process_group=0, stderr=subprocess.PIPE) as process:
        try:
            next(line for line in process.stderr if b"waiting for the kubeconfig" in line)
            asyncio.run(eventually(plugin.runs))
            os.kill(-process.pid if whole_job else plugin.runs()[0], signal.SIGINT)
            assert process.wait(120) == status
        finally:
            process.kill()


@pytest.mark.quick(0)
def test_interrupted_login_needs_no_linux(plugin: Plugin) -> None:
    kubeconfig = plugin.kubeconfig("echo $$ >>runs; exec sleep 600")
    with subprocess.Popen([*MACOS, "fivespot.cli.main", "status", f"--kubeconfig={kubeconfig}"]) as process:
        try:
            until("the plugin runs", plugin.runs)
            process.send_signal(signal.SIGINT)
            assert (process.wait(120), plugin.hanging()) == (130, [])
        finally:
            process.kill()


def test_daemon_with_the_pipe_holds_no_login_up(plugin: Plugin) -> None:
    async def scenario() -> None:
        connecting = asyncio.create_task(Gateway.connect(kubeconfig=plugin.kubeconfig(f"{HANG} & {ISSUE}")))
        await eventually(connecting.done)
        await connecting.result().close()
        await eventually(plugin.hanging)

    asyncio.run(scenario())


def test_login_awaits_the_rest_of_a_line_of_yaml(plugin: Plugin) -> None:
    first = f"printf 'apiVersion: {V1}\\nstatus:\\n  token: half'"
    # The pause of the child is the input: it is longer than the login waits for a daemon's pipe.
    kubeconfig = Path(plugin.kubeconfig(f"{first}; (sleep 1; echo -and-half) &"))
    (user,) = parse_entry(kubeconfig.read_bytes(), str(kubeconfig)).parts("users")
    program = plugin_of(user.part("user"), Entry(), b"")
    assert program is not None
    assert asyncio.run(run_plugin(program)).token == "half-and-half"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "end", "runs", "status"),
    [
        ("controller run", "Ctrl-C", 2, 0),
        ("provider run time-based", "SIGTERM", 2, 0),
        ("status", "Ctrl-C", 1, 130),
    ],
)
def test_prompt_on_a_terminal_is_ended_cleanly(
    plugin: Plugin, tmp_path: Path, *, command: str, end: str, runs: int, status: int
) -> None:
    keyboard, terminal = os.openpty()
    os.set_blocking(keyboard, False)
    before = termios.tcgetattr(terminal)
    screen = bytearray()

    def shown() -> str:
        with suppress(BlockingIOError):
            screen.extend(os.read(keyboard, 65536))
        return screen.decode(errors="replace")

    def skip_to_a_warning() -> bool:
        if "still waiting" in shown():
            return True
        process.send_signal(signal.SIGUSR1)
        return False

    async def scenario() -> None:
        await eventually(lambda: plugin.runs() or process.poll() is not None)
        assert plugin.runs(), shown()
        os.write(keyboard, b"half a password")
        if runs == 1:
            await eventually(skip_to_a_warning)
        else:
            process.send_signal(signal.SIGUSR1)
            await eventually(lambda: limits(shown()) == [180] and len(plugin.runs()) == 2)
        if end == "Ctrl-C":
            os.write(keyboard, b"\x03")
        else:
            process.terminate()
        await eventually(lambda: process.poll() is not None and not plugin.hanging())

    arguments = [*command.split(), f"--kubeconfig={plugin.kubeconfig(PROMPT)}"]
    with subprocess.Popen(
        [sys.executable, "-c", ON_TERMINAL, *arguments], stdin=terminal, stdout=terminal, stderr=terminal
    ) as process:
        try:
            asyncio.run(scenario())
            assert (process.returncode, len(plugin.runs())) == (status, runs)
            assert "Traceback" not in shown()
            assert termios.tcgetattr(terminal) == before
            assert len(set((tmp_path / "settings").read_text().split())) == 1
            os.write(keyboard, b"\n")
            assert os.read(terminal, 99) == b"\n"
        finally:
            process.kill()
            os.close(keyboard)
            os.close(terminal)
