"""Build programs from public Go modules, once per machine.

A folder with go.mod, go.sum and any Go source of ours defines what to build. The cache folder is named
after their digest, so a new version gets a new folder and an old checkout still finds its own.
"""

import fcntl
import hashlib
import os
import platform
import re
import shutil
import subprocess
import sys
import time
from collections import deque
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from threading import Thread
from typing import IO

import attrs

from tests.support.gobuild import golang
from tests.support.gobuild.errors import ProgramsUnavailable

REPORT_EVERY = 15.0
"""Seconds between two progress lines."""

Report = Callable[[str], None]

_FLAGS = ("-trimpath", "-mod=readonly")


def cache() -> Path:
    """Return the folder for everything that is built once per machine."""
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "5spot"


def required_version(folder: Path, module: str) -> str:
    """Return the version of `module` that the go.mod in `folder` requires, such as v1.37.2."""
    return _in_go_mod(folder, rf"{re.escape(module)} (v\S+)")


@attrs.frozen(kw_only=True)
class GoModule:
    """A folder with go.mod and go.sum, and how to build the commands that go.mod lists as tools.

    Attributes:
        folder: the folder of go.mod.
        group: the name of the folder in the cache.
        programs: the files that a complete build produces.
        flags: further flags of `go build`, beside those of every build.
        named: the names of programs that are renamed: Go's name, then ours.
        told: what is built and how long it takes, for the progress line.
    """

    folder: Path
    group: str
    programs: tuple[str, ...]
    flags: tuple[str, ...]
    named: Mapping[str, str] = attrs.field(factory=dict)
    told: str

    def cache_folder(self) -> Path:
        """Return the cache folder for this checkout's go.mod, go.sum and source. It may not exist yet."""
        digest = hashlib.sha256()
        for part in (
            (self.folder / "go.mod").read_bytes(),
            (self.folder / "go.sum").read_bytes(),
            *map(Path.read_bytes, sorted(self.folder.rglob("*.go"))),
            *map(str.encode, (*_FLAGS, *self.flags)),
        ):
            digest.update(part + b"\0")
        # Machines with different architectures may share a home folder.
        digest.update(f"{sys.platform} {platform.machine()}".encode())
        return cache() / self.group / digest.hexdigest()[:16]

    def cached(self, report: Report) -> Path:
        """Return the cache folder with all programs, and build them if necessary. Parallel runs build once.

        Raises:
            ProgramsUnavailable: there is no Go or no network, or the build failed.
        """
        folder = self.cache_folder()
        if not folder.is_dir():
            folder.parent.mkdir(parents=True, exist_ok=True)
            with only_one(folder.with_suffix(".lock"), report) as lock:
                if not folder.is_dir():
                    self._build(folder, lock, report)
        return folder

    def go(self, report: Report) -> str:
        """Return the path of a Go toolchain that is new enough for go.mod.

        Raises:
            ProgramsUnavailable: there is no such toolchain, and it cannot be installed.
        """
        return golang.find_or_install(golang.parse(_in_go_mod(self.folder, r"go (\d[\d.]*)")), report)

    def _build(self, folder: Path, lock: IO[str], report: Report) -> None:
        go = self.go(report)
        part = folder.with_suffix(".part")
        # We hold the lock, so an existing folder is left from a build that was killed.
        shutil.rmtree(part, ignore_errors=True)
        part.mkdir()
        try:
            report(f"building {self.told}")
            command = [go, "build", "-v", *_FLAGS, *self.flags, "-o", str(part), "tool"]
            _run_go(command, self.folder, lock, report)
            for go_name, name in self.named.items():
                (part / go_name).rename(part / name)
            if absent := [name for name in self.programs if not (part / name).is_file()]:
                raise ProgramsUnavailable(f"go build made no {', '.join(absent)}")
            part.rename(folder)
        finally:
            shutil.rmtree(part, ignore_errors=True)


@contextmanager
def only_one(path: Path, report: Report) -> Iterator[IO[str]]:
    """Hold a lock during the block, so that parallel runs build only once. Yields the lock file."""
    with path.open("w") as lock:
        told = float("-inf")
        while True:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if time.monotonic() - told >= REPORT_EVERY:
                    told = time.monotonic()
                    report("another run is building; waiting for it")
                time.sleep(0.5)
        yield lock


def _run_go(command: list[str], folder: Path, lock: IO[str], report: Report) -> None:
    begun = time.monotonic()
    environment = {**os.environ, "CGO_ENABLED": "0", "GOWORK": "off"}
    with subprocess.Popen(
        command,
        cwd=folder,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
        # Go keeps running when we are killed. It inherits the lock, so the next run waits for it.
        pass_fds=(lock.fileno(),),
    ) as process:
        assert process.stderr is not None
        output = _Output(process.stderr)
        try:
            while process.poll() is None:
                try:
                    process.wait(REPORT_EVERY)
                except subprocess.TimeoutExpired:
                    report(f"{time.monotonic() - begun:.0f} s, {output.summary()}")
        except BaseException:
            process.terminate()
            raise
        output.join()
    if process.returncode != 0:
        for line in output.tail:
            report(line)
        raise ProgramsUnavailable(f"go build failed: {output.tail[-1]}")
    report(f"built in {time.monotonic() - begun:.0f} s")


class _Output(Thread):
    """Read the output of `go build -v`: one line for each compiled package, then the errors."""

    def __init__(self, stream: IO[str]) -> None:
        super().__init__(daemon=True)
        self._stream = stream
        self._lines = 0
        self.tail: deque[str] = deque(["nothing yet"], maxlen=5)
        self.start()

    def run(self) -> None:
        for line in self._stream:
            self._lines += 1
            self.tail.append(line.strip())

    def summary(self) -> str:
        return f"{self._lines} lines from go, the last: {self.tail[-1]}"


def _in_go_mod(folder: Path, pattern: str) -> str:
    found = re.search(rf"^\s*{pattern}\b", (folder / "go.mod").read_text(), re.MULTILINE)
    if found is None:
        raise ProgramsUnavailable(f"{folder / 'go.mod'} has no line like {pattern}")
    return found[1]
