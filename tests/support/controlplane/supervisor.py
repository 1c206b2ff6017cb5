"""The parent of the control plane's processes. When its stdin ends, it stops them and removes their folder.

It runs as a separate program and needs only the standard library. However the tests end, even by Ctrl-C or
SIGKILL, the kernel closes their end of the pipe. This process needs no other event to clean up.

It creates a temporary folder and prints {"folder": path}, or {"error": reason}. Then it answers each line of
JSON on standard input with one line of JSON:

    {"do": "start", "name": ..., "argv": [...]}     {"pid": n}; output is appended to NAME.log in the folder
    {"do": "poll", "name": ...}                     {"returncode": n or null}
    {"do": "signal", "name": ..., "signal": n}      {}
    {"do": "end", "name": ..., "signal": n}         {"returncode": n}, when dead; SIGKILL after GRACE seconds
"""

import ctypes
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from pathlib import Path
from typing import Any

GRACE = 3.0
"""Seconds that a process has to stop by itself. There is nothing to save: its folder is removed, too."""

_PR_SET_PDEATHSIG = 1


class Processes:
    """Named child processes, with their logs in one folder."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._running: dict[str, subprocess.Popen[bytes]] = {}
        self._pid = os.getpid()
        self._libc = ctypes.CDLL(None, use_errno=True) if sys.platform == "linux" else None

    def start(self, name: str, argv: list[str]) -> int:
        """Start a process, and return its process id."""
        with (self._folder / f"{name}.log").open("ab") as log:
            process = subprocess.Popen(
                argv,
                cwd=self._folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                # Safe: this program has one thread.
                preexec_fn=self._die_with_parent,  # noqa: PLW1509
            )
        # A restarted process keeps its position in the dictionary, and so in the order of `end_all`.
        self._running[name] = process
        return process.pid

    def poll(self, name: str) -> int | None:
        """Return the exit code of a process, or None while it runs."""
        return self._running[name].poll()

    def signal(self, name: str, number: int) -> None:
        """Send a signal. Without effect if the process is dead."""
        self._running[name].send_signal(number)

    def end(self, name: str, number: int) -> int:
        """Send a signal, and wait until the process is dead. Kill it after GRACE seconds."""
        process = self._running[name]
        process.send_signal(number)
        # A process that a test has stopped with SIGSTOP handles SIGTERM only after SIGCONT.
        process.send_signal(signal.SIGCONT)
        try:
            return process.wait(GRACE)
        except subprocess.TimeoutExpired:
            process.kill()
            return process.wait()

    def end_all(self) -> None:
        """Stop all processes, the last one first: an API server without its etcd needs a minute to stop."""
        for name in reversed(self._running):
            self.end(name, signal.SIGTERM)

    def _die_with_parent(self) -> None:
        """Ask the kernel to kill this child if the supervisor is killed. Runs in the child before exec."""
        if self._libc is not None:
            self._libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
            # The supervisor may have died before the call above took effect.
            if os.getppid() != self._pid:
                os._exit(1)


def serve(processes: Processes) -> None:
    """Answer requests until standard input ends, or until nobody reads the answers."""
    for line in sys.stdin:
        request: dict[str, Any] = json.loads(line)
        answer: dict[str, Any]
        try:
            answer = _answer(processes, request)
        except OSError as error:
            answer = {"error": str(error)}
        print(json.dumps(answer), flush=True)


def _answer(processes: Processes, request: dict[str, Any]) -> dict[str, Any]:
    name = request["name"]
    match request["do"]:
        case "start":
            return {"pid": processes.start(name, request["argv"])}
        case "poll":
            return {"returncode": processes.poll(name)}
        case "signal":
            processes.signal(name, request["signal"])
            return {}
        case "end":
            return {"returncode": processes.end(name, request["signal"])}
    return {"error": f"unknown request {request['do']!r}"}


@contextmanager
def _folder(prefix: str) -> Iterator[Path]:
    folder = Path(tempfile.mkdtemp(prefix=prefix))
    try:
        # From now on, write our own errors to a file. The caller's stderr may be a pipe, whose reader would
        # wait until we close it.
        log = os.open(folder / "supervisor.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
        os.dup2(log, 2)
        os.close(log)
        yield folder
    finally:
        # Try several times: the tests may still write a kubeconfig into the folder.
        for _ in range(10):
            shutil.rmtree(folder, ignore_errors=True)
            if not folder.exists():
                break


def main(
    prefix: str = "5spot-control-plane-",
    surroundings: Callable[[Path], AbstractContextManager[object]] = nullcontext,
) -> None:
    """Serve the process that started this one, and clean up however this process is asked to end.

    The folder's name begins with `prefix`. `surroundings` is a context manager for the folder. It is entered
    before the first process starts, and left after the last one has ended.
    """
    ends = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)
    for number in ends:
        signal.signal(number, lambda received, _frame: sys.exit(128 + received))
    with _folder(prefix) as folder, ExitStack() as around:
        try:
            around.enter_context(surroundings(folder))
        except OSError as error:
            print(json.dumps({"error": str(error)}), flush=True)
            raise
        processes = Processes(folder)
        try:
            print(json.dumps({"folder": str(folder)}), flush=True)
            serve(processes)
        except BrokenPipeError:
            pass
        finally:
            for number in ends:
                signal.signal(number, signal.SIG_IGN)
            processes.end_all()


if __name__ == "__main__":
    main()
