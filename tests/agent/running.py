"""`5spot-agent run` as a process of its own, and what it logs."""

import fcntl
import io
import json
import os
import queue
import signal
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, redirect_stderr, redirect_stdout, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Thread
from typing import Any, TextIO

import pytest

from fivespot.agent.main import main

AGENT = Path(sys.executable).with_name("5spot-agent")
_SECONDS = 240
"""The longest time between two lines that a test awaits."""


class RunningAgent:
    """The agent, and its log lines."""

    def __init__(self, process: subprocess.Popen[str], socket: Path) -> None:
        self.socket = socket
        self.process = process
        assert process.stderr is not None
        # A full pipe would stop the agent.
        fcntl.fcntl(process.stderr, fcntl.F_SETPIPE_SZ, 2**20)
        self._lines: queue.SimpleQueue[dict[str, Any]] = queue.SimpleQueue()
        # The thread has a file of its own: `Popen` closes its pipe while the last lines may still come.
        log = os.fdopen(os.dup(process.stderr.fileno()))
        Thread(target=self._read, args=(log,), daemon=True).start()

    def expect(self, message: str) -> dict[str, Any]:
        """Wait for the next line whose message has this text, and return it."""
        for line in self.lines():
            if message in line["message"]:
                return line
        raise AssertionError(f"the agent ended without {message!r}")

    def lines(self) -> Iterator[dict[str, Any]]:
        """The lines that come, until the agent ends."""
        while line := self._lines.get(timeout=_SECONDS):
            yield line

    def _read(self, log: TextIO) -> None:
        with log:
            for line in log:
                whole = line.startswith("{") and line.endswith("}\n")
                self._lines.put(json.loads(line) if whole else {"message": line})
        self._lines.put({})


@contextmanager
def agent(
    config: Path | None,
    *options: str | Path,
    inside: Sequence[str] = (),
    program: Sequence[str | Path] = (AGENT,),
    dry: bool = True,
) -> Iterator[RunningAgent]:
    """An agent that has chosen its detector.

    Args:
        config: the configuration file; None takes the list from the Node.
        options: of `run`.
        inside: a command such as `unshare --net` that runs it.
        program: the agent.
        dry: whether it writes to no Node.
    """
    source = ("--from-node",) if config is None else ("--config", config)
    with TemporaryDirectory() as folder, ExitStack() as stack:
        # This computer may have a real agent, with state in the default places.
        state = ("--list-copy", f"{folder}/list", "--owner-first-dir", folder) if AGENT in program else ()
        command = [*inside, *program, "run", *source, "--log-format", "json", *state, *options]
        process = stack.enter_context(
            subprocess.Popen(
                [*command, *(["--dry-run"] if dry else [])],
                stderr=subprocess.PIPE,
                text=True,
                start_new_session=True,
                env={**os.environ, "FIVESPOT_AGENT_SOCKET": f"{folder}/socket"},
            )
        )
        try:
            yield RunningAgent(process, Path(folder, "socket"))
        finally:
            # `unshare --fork` ignores the signal; the agent below it does not.
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)


def command(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([AGENT, *arguments], capture_output=True, text=True, timeout=240, check=False)


def in_process(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    """Run in this process, which is faster. There the agent ignores the programs that a test starts."""
    out, err, status = io.StringIO(), io.StringIO(), 0
    with pytest.MonkeyPatch.context() as patch, redirect_stdout(out), redirect_stderr(err):
        patch.setattr(sys, "argv", ["5spot-agent", *map(str, arguments)])
        try:
            main()
        except SystemExit as end:
            status = end.code
    return subprocess.CompletedProcess(arguments, status, out.getvalue(), err.getvalue())
