"""Real processes with chosen names, and a fake proc file system."""

import os
import shutil
import signal
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from uuid import uuid4

from fivespot.adapters.node.procfs import Procfs
from fivespot.core.agent.matching.match import Matcher, MatchResult, Undecided
from fivespot.core.agent.matching.process import ProcessFacts
from tests.support.controlplane.waiting import wait_until

SLEEP = os.path.realpath(shutil.which("sleep") or "/bin/sleep")


def read_all(procfs: Procfs) -> Iterator[ProcessFacts]:
    return filter(None, map(procfs.read, procfs.pids()))


def unique() -> str:
    """Return a name that no other process of this machine has, short enough for `comm`."""
    return f"fs{uuid4().hex[:8]}"


def program(folder: Path, name: str | bytes) -> bytes:
    """Create a program with this name that sleeps."""
    path = folder / os.fsdecode(name)
    shutil.copy(SLEEP, path)
    return bytes(path)


def script(folder: Path, name: str) -> Path:
    """Create a shell script with this name that waits for its input to end. It starts no child."""
    path = folder / name
    path.write_text("#!/bin/sh\nread line\n")
    path.chmod(0o755)
    return path


@contextmanager
def running(arguments: Sequence[str | bytes | Path], **options: Any) -> Iterator[int]:
    """Run a process, and yield its pid."""
    with subprocess.Popen(
        arguments,
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
        **options,
    ) as process:
        try:
            yield process.pid
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def started(exe: bytes) -> None:
    """Wait until some process runs this executable."""
    wait_until(
        lambda: any(facts.exe == exe and facts.argv for facts in read_all(Procfs())),
        seconds=2,
        what=f"{exe!r} runs",
        every=0.01,
    )


def settled(procfs: Procfs, pid: int, matcher: Matcher, **options: Any) -> MatchResult:
    """Return the matcher's answer after the process has finished its exec."""

    def answer() -> list[MatchResult]:
        found = procfs.examine(pid, matcher, **options)
        assert found is not None
        return [] if isinstance(found[1], Undecided) else [found[1]]

    return wait_until(answer, seconds=2, what=f"process {pid} has finished its exec", every=0.01)[0]


def fake_process(
    root: Path,
    pid: int,
    *,
    comm: bytes,
    argv: Sequence[bytes] = (),
    exe: str | None = None,
    cgroup: bytes | None = b"0::/\n",
    ppid: int = 1,
    state: bytes = b"S",
    exiting: bool = False,
    group: int = 0,
    session: int = 0,
    uid: int = 1000,
    mebibytes: int = 1,
) -> None:
    """Write the files of one process, as the kernel does."""
    folder = root / str(pid)
    folder.mkdir(parents=True)
    flags = b"4194308" if exiting else b"4194304"
    numbers = [b"0"] * 48
    numbers[0], numbers[1], numbers[6], numbers[19] = state, b"%d" % ppid, flags, b"%d" % (pid * 10)
    numbers[2], numbers[3] = b"%d" % group, b"%d" % session
    (folder / "stat").write_bytes(b"%d (%s) %s\n" % (pid, comm, b" ".join(numbers)))
    (folder / "cmdline").write_bytes(b"".join(argument + b"\0" for argument in argv))
    (folder / "status").write_text(f"Uid:\t{uid}\t0\t0\t0\nVmRSS:\t{mebibytes * 1024:8} kB\n")
    if cgroup is not None:
        (folder / "cgroup").write_bytes(cgroup)
    if exe is not None:
        (folder / "exe").symlink_to(exe)
