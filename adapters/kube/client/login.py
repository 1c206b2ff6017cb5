"""Runs the exec plugin of a kubeconfig once. A cancellation ends it, with the programs that it has started.

The plugin gets our standard error. It stays in our process group, because only that may read the terminal.
"""

import asyncio
import contextlib
import logging
import os
import signal
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from fivespot.adapters.kube.client.config.plugin import Issued, Plugin
from fivespot.adapters.kube.client.errors import NoCluster

_LOG: Final = logging.getLogger(__name__)
_SLOW_SECONDS: Final = 1.0
_WARNING_INTERVAL: Final = 60.0
_EXIT_SECONDS: Final = 0.4
"""The wait after SIGTERM, and again after SIGKILL. A shutdown allows one second for both."""


class _Output(asyncio.SubprocessProtocol):
    """What a plugin has printed. Unlike `asyncio.subprocess`, this tells its exit from the pipe's end."""

    def __init__(self) -> None:
        self.content = b""
        self.exited = asyncio.Event()
        self.closed = asyncio.Event()

    def pipe_data_received(self, _fd: int, data: bytes) -> None:
        self.content += data

    def process_exited(self) -> None:
        self.exited.set()

    def connection_lost(self, _error: Exception | None) -> None:
        self.closed.set()

    async def closes_soon(self) -> bool:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(_EXIT_SECONDS):
                await self.closed.wait()
        return self.closed.is_set()


async def run_plugin(plugin: Plugin) -> Issued:
    """Return the credentials that the plugin prints, or raise NoCluster."""
    with _terminal_restored_on_error():
        starting = asyncio.create_task(_start(plugin))
        reminders = asyncio.create_task(_log_wait(plugin))
        try:
            # A cancelled start would kill only the plugin, and then wait until its children close the pipe.
            process, output = await asyncio.shield(starting)
            await output.exited.wait()
            status = process.get_returncode() or 0
            # A child may still print the credentials. But a daemon that inherits the pipe never closes it.
            while not await output.closes_soon() and status == 0:
                if output.content.rstrip(b" ").endswith(
                    (b"\n", b"}")
                ):  # YAML with half a token would be valid
                    with contextlib.suppress(NoCluster):
                        plugin.parse_credentials(status, output.content)
                        break
        except asyncio.CancelledError:
            with contextlib.suppress(NoCluster):
                process, output = await starting
                with contextlib.closing(process):
                    await _end(process, output)
            raise
        finally:
            reminders.cancel()
        process.close()
        if status < 0:  # a signal has ended it, so its error has to restore the terminal
            return plugin.parse_credentials(status, output.content)
    return plugin.parse_credentials(status, output.content)


@contextlib.contextmanager
def unstopped_by_terminal() -> Iterator[None]:
    """Keep this process running while a plugin's prompt stops the rest of a background job."""
    loop = asyncio.get_running_loop()
    with contextlib.ExitStack() as handlers:
        # Unlike an ignored signal, a handler does not pass to the plugin. Only the main thread can set one.
        with contextlib.suppress(RuntimeError):
            for number in () if sys.platform == "win32" else (signal.SIGTTIN, signal.SIGTTOU):
                loop.add_signal_handler(number, lambda: None)
                handlers.callback(loop.remove_signal_handler, number)
        yield


async def _start(plugin: Plugin) -> tuple[asyncio.SubprocessTransport, _Output]:
    try:
        return await asyncio.get_running_loop().subprocess_exec(
            _Output,
            *plugin.command,
            env=plugin.environment(),
            stdin=None if plugin.interactive() else asyncio.subprocess.DEVNULL,
            stderr=None,
        )
    except OSError as error:
        raise plugin.not_started_error(error) from error


async def _log_wait(plugin: Plugin) -> None:
    # The arguments may contain a secret.
    waiting = f"waiting for the kubeconfig's exec plugin {plugin.command[0]}"
    await asyncio.sleep(_SLOW_SECONDS)
    # A command would print a warning into the plugin's prompt.
    _LOG.info("%s", waiting)
    while True:
        await asyncio.sleep(_WARNING_INTERVAL)
        _LOG.warning("still %s; finish the login, or restart 5spot if the plugin hangs", waiting)


@contextlib.contextmanager
def _terminal_restored_on_error() -> Iterator[None]:
    """A plugin that is ended at a password prompt leaves the echo off. It may open the terminal itself."""
    if sys.platform == "win32":
        yield
        return
    import termios  # noqa: PLC0415 - not on Windows

    settings = None
    with contextlib.suppress(OSError, termios.error), _foreground_terminal() as terminal:
        settings = termios.tcgetattr(terminal)
    try:
        yield
    except BaseException:
        with contextlib.suppress(OSError, termios.error), _foreground_terminal() as terminal:
            if settings is not None and settings != termios.tcgetattr(terminal):
                # Half a password must not reach the next prompt, or the shell.
                termios.tcflush(terminal, termios.TCIFLUSH)
                termios.tcsetattr(terminal, termios.TCSANOW, settings)
        raise


@contextlib.contextmanager
def _foreground_terminal() -> Iterator[int]:
    """Raise OSError without a terminal, and in a background job, which a change of the settings stops."""
    with Path("/dev/tty").open("rb", buffering=0) as terminal:
        if os.tcgetpgrp(terminal.fileno()) != os.getpgrp():
            raise OSError("another job has the terminal")
        yield terminal.fileno()


async def _end(process: asyncio.SubprocessTransport, output: _Output) -> None:
    """End the plugin's children, too: they would keep the login's port, or read the next run's input."""
    if sys.platform == "win32":
        return  # closing the transport kills the plugin
    # Parents usually have the lower ids. A script that outlived its child would go on to its next command.
    for pid in sorted(_processes_of(process)):
        with contextlib.suppress(OSError):
            # Unlike SIGKILL, this lets a program remove its lock file, and a browser save its session.
            os.kill(pid, signal.SIGTERM)
            os.kill(pid, signal.SIGCONT)  # the terminal may have stopped it
    if not await output.closes_soon():
        process.close()  # kills the plugin itself
        await output.closes_soon()


def _processes_of(process: asyncio.SubprocessTransport) -> set[int]:
    """Return the plugin and its descendants. After its exit, those that hold its pipe take its place.

    Without /proc, this finds only the plugin.
    """
    # Read `parents` first. If `_has_exited` is False afterwards, `parents` has all the plugin's children.
    parents = _parents_in_our_group()
    found = {process.get_pid()} if process.get_returncode() is None else set()
    if not parents:  # macOS
        return found
    pipe = process.get_pipe_transport(1)
    if _has_exited(process) and pipe is not None and not pipe.is_closing():
        name = f"pipe:[{os.fstat(pipe.get_extra_info('pipe').fileno()).st_ino}]"
        found |= {pid for pid in parents if pid != os.getpid() and name in _open_files(pid)}
    while children := {pid for pid, parent in parents.items() if parent in found} - found:
        found |= children
    return found


def _has_exited(process: asyncio.SubprocessTransport) -> bool:
    """Ask the kernel, because the event loop learns of an exit late."""
    if process.get_returncode() is not None:
        return True
    try:
        return os.waitid(os.P_PID, process.get_pid(), os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None
    except ChildProcessError:  # asyncio has reaped it
        return True


def _open_files(pid: int) -> list[str]:
    names = []
    with contextlib.suppress(OSError):
        for link in Path(f"/proc/{pid}/fd").iterdir():
            with contextlib.suppress(OSError):
                names.append(str(link.readlink()))
    return names


def _parents_in_our_group() -> dict[int, int]:
    """Return the parent of each process. Like Ctrl-C, this spares a browser that has detached itself."""
    parents = {}
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, ValueError):
            _state, parent, group, *_ = (folder / "stat").read_bytes().rpartition(b")")[2].split()
            if int(group) == os.getpgrp():
                parents[int(folder.name)] = int(parent)
    return parents
