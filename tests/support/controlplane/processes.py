"""Start, watch, signal and stop named processes through the supervisor. The tests' side of its protocol."""

import contextlib
import json
import shutil
import signal
import subprocess
import sys
from abc import ABC, abstractmethod
from collections.abc import Sequence
from pathlib import Path
from threading import Lock
from types import TracebackType
from typing import Any, Self

from tests.support.controlplane.errors import ControlPlaneFailed

_TAIL = 4_000
"""The number of bytes from the end of a log that an error message includes."""


# With -I, this file's folder is not on the import path.
# Otherwise our modules could hide those of the standard library.
_SUPERVISOR = ("-I", str(Path(__file__).with_name("supervisor.py")))


class StoppedAtTheEnd(ABC):
    """Something that stops at the end of a `with` block."""

    @abstractmethod
    def stop(self) -> None:
        """Stop it. A second call does nothing."""

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self.stop()


class SupervisedProcesses:
    """Processes that end with this Python process, even if it is killed.

    Args:
        supervisor: Python's arguments to run the parent process: `supervisor`, or a program with the same
            protocol.
        inside: a command prefix such as `nsenter ...` for the parent process.

    Raises:
        ControlPlaneFailed: the parent process did not start.
    """

    def __init__(self, supervisor: Sequence[str] = _SUPERVISOR, inside: Sequence[str] = ()) -> None:
        self._supervisor = subprocess.Popen(
            [*inside, sys.executable, *supervisor],
            cwd="/",
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            # Keep Ctrl-C in the terminal from the supervisor. It must outlive the tests to clean up.
            start_new_session=True,
        )
        self._lock = Lock()
        self._pids: dict[str, int] = {}
        begun = self._read()
        if "error" in begun:
            self._supervisor.communicate()
            raise ControlPlaneFailed(f"the parent of the processes cannot start: {begun['error']}")
        self.folder = Path(begun["folder"])

    @property
    def supervisor_pid(self) -> int:
        """The process id of the supervisor, the parent of all others."""
        return self._supervisor.pid

    @property
    def pids(self) -> dict[str, int]:
        """The process id of each name, from its last start."""
        return dict(self._pids)

    def start(self, name: str, argv: Sequence[str]) -> None:
        """Start a process. Its output is appended to NAME.log in the folder.

        Raises:
            ControlPlaneFailed: the program cannot be executed.
        """
        self._pids[name] = self._ask(do="start", name=name, argv=list(argv))["pid"]

    def returncode(self, name: str) -> int | None:
        """Return the exit code of a process, or None while it runs."""
        code: int | None = self._ask(do="poll", name=name)["returncode"]
        return code

    def send_signal(self, name: str, number: int) -> None:
        """Send a signal without waiting for its effect."""
        self._ask(do="signal", name=name, signal=int(number))

    def end(self, name: str, number: int = signal.SIGTERM) -> None:
        """Send a signal, and wait until the process is dead. Kill it after a few seconds."""
        self._ask(do="end", name=name, signal=int(number))

    def log(self, name: str) -> str:
        """Return the end of a process' log."""
        path = self.folder / f"{name}.log"
        return path.read_bytes()[-_TAIL:].decode(errors="replace") if path.exists() else ""

    def close(self) -> None:
        """Stop all processes and remove the folder. A second call does nothing."""
        with self._lock:
            assert self._supervisor.stdin is not None
            assert self._supervisor.stdout is not None
            # If the supervisor is dead, `close` fails to flush the buffered requests. Ignore that.
            with contextlib.suppress(BrokenPipeError):
                self._supervisor.stdin.close()
            self._supervisor.stdout.close()
            self._supervisor.wait()
        # The supervisor removes the folder itself, unless it was killed.
        shutil.rmtree(self.folder, ignore_errors=True)

    def _ask(self, **request: object) -> dict[str, Any]:
        with self._lock:
            assert self._supervisor.stdin is not None
            try:
                self._supervisor.stdin.write(json.dumps(request) + "\n")
                self._supervisor.stdin.flush()
            except (ValueError, OSError) as error:
                raise ControlPlaneFailed(
                    f"the control plane is stopped; {request} was asked of it"
                ) from error
            answer = self._read()
        if "error" in answer:
            raise ControlPlaneFailed(f"{request}: {answer['error']}")
        return answer

    def _read(self) -> dict[str, Any]:
        assert self._supervisor.stdout is not None
        line = self._supervisor.stdout.readline()
        if not line:
            raise ControlPlaneFailed("the supervisor of the control plane has died")
        answer: dict[str, Any] = json.loads(line)
        return answer
