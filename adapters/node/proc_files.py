"""Reads the single files of a process in /proc. See proc(5).

A process that ends while it is read is no error, and neither is a file that may not be read. A lack of
descriptors or memory is an error. These reads can hang, so they need a job of `workers`:

* `cmdline`, `environ` and `maps` take the memory lock of the process, and may load a page from a dead mount.
* `stat` and the links can wait for the end of an exec, which closes files.
"""

import contextlib
import errno
import os
from collections.abc import Iterator
from typing import Final

import attrs

from fivespot.adapters.node.workers import Hangs, count_reads_in_flight, read_with_hang_guard
from fivespot.core.agent.matching.proc_stat import Stat, Usage, parse_stat, parse_usage

MAX_CMDLINE: Final = 256 * 1024
"""Most bytes read of a command line. An argument, like a class path, has up to 128 KiB (MAX_ARG_STRLEN)."""

# Each read that hangs occupies a worker, and the last workers must stay free for the owner's new programs.
# So the agent stops reading the memory of each kind of process when this many reads are in flight.
MAX_READS_IF_BLOCKED: Final = 16
"""Processes with a thread in uninterruptible sleep, which may hold the lock."""
MAX_READS_IF_OLD_PROCESS: Final = 32
"""Processes that ran already when this number was reached."""
MAX_READS_IF_NEW_PROCESS: Final = 44
"""Processes that have started since."""
MAX_READS_IF_ANNOUNCED: Final = 52
"""Processes whose exec the kernel has just announced. Their memory is new, so they hardly ever hang."""

_CHUNK: Final = 16 * 1024
_EXHAUSTED: Final = frozenset({errno.EMFILE, errno.ENFILE, errno.ENOMEM})
"""Errors of the agent itself. If they counted as processes that have ended, the agent would match nothing."""
_OLD_PIDS: Final[dict[str, frozenset[int]]] = {}
"""The pids of each proc file system when MAX_READS_IF_OLD_PROCESS was reached."""


@attrs.frozen
class ProcessFiles:
    """The files of one process in /proc.

    If `folder` is a descriptor of its folder, all reads are of the same process, even if the pid is reused.
    """

    root: str
    pid: int
    folder: int | None = None

    def content(self, name: str) -> bytes | None:
        """Return the bytes of the process's file `name`; None on failure. This has no guard against hangs."""
        try:
            return _read_and_close(
                os.open(self._path_to_open(name), os.O_RDONLY | os.O_CLOEXEC, dir_fd=self.folder)
            )
        except OSError as error:
            _reraise_if_exhausted(error)
            return None

    def stat(self) -> Stat | None:
        """Return the fields of /proc/PID/stat; None if the process has ended.

        Raise Hangs if the read already hangs in another thread, or if too many reads wait.
        """
        return parse_stat(read_with_hang_guard(self._full_path("stat"), lambda: self.content("stat")) or b"")

    def stat_or_none(self) -> Stat | None:
        """Return the fields of `stat`; None if the process has ended, or if the read hangs.

        The read hangs only while the process is in an exec. Skipping the process then is safe, because the
        kernel announces the process when its exec ends.
        """
        try:
            return self.stat()
        except Hangs:
            return None

    def usage(self) -> Usage:
        """Return the user and memory of the process; they are unknown if it has ended, or the read hangs."""
        try:
            text = read_with_hang_guard(self._full_path("status"), lambda: self.content("status"))
        except Hangs:
            text = None
        return parse_usage(text or b"")

    def link(self, name: str) -> bytes | None:
        """Return the target of a link such as `exe`; None for a zombie, a hang, or lack of rights."""
        try:
            path = os.fsencode(self._path_to_open(name))
            return read_with_hang_guard(
                self._full_path(name), lambda: os.readlink(path, dir_fd=self.folder), self._program_identity
            )
        except OSError as error:
            _reraise_if_exhausted(error)
            return None
        except Hangs:
            return None

    def memory(self, name: str, *, announced: bool = False) -> bytes | None:
        """Return `cmdline`, `environ` or `maps`, which need the process's memory; None on failure.

        Raise Hangs as `stat` does. `announced` says that the kernel has just reported the process's exec.
        """
        limit = MAX_READS_IF_ANNOUNCED if announced else self._memory_read_limit()
        return read_with_hang_guard(
            self._full_path(name), lambda: self.content(name), self._program_identity, limit
        )

    def threads(self) -> list[int]:
        """Return the ids of the process's threads; empty if they cannot be listed."""
        try:
            return list_pids(self._full_path("task"))
        except OSError as error:
            _reraise_if_exhausted(error)
            return []

    def _memory_read_limit(self) -> int:
        """Each check for an old or blocked process is costly, so it runs only once its limit is reached."""
        reads_in_flight = count_reads_in_flight()
        if reads_in_flight >= MAX_READS_IF_OLD_PROCESS:
            if self.pid in self._old_pids():
                return MAX_READS_IF_OLD_PROCESS
        else:
            _OLD_PIDS.pop(self.root, None)
        if reads_in_flight >= MAX_READS_IF_BLOCKED and self._is_blocked():
            return MAX_READS_IF_BLOCKED
        return MAX_READS_IF_NEW_PROCESS

    def _old_pids(self) -> frozenset[int]:
        if pids := _OLD_PIDS.get(self.root):
            return pids
        return _OLD_PIDS.setdefault(self.root, frozenset(list_pids(self.root)))

    def _is_blocked(self) -> bool:
        stat = self.stat()
        if stat is None:
            return False
        if stat.state == "D":
            return True
        if stat.threads <= 1:
            return False
        others = (ProcessFiles(self._full_path("task"), thread).stat() for thread in self.threads())
        return any(other is not None and other.state == "D" for other in others)

    def _program_identity(self) -> tuple[int, bytes] | bool:
        """Return the start time and name, which change when the pid is reused or the program changes."""
        stat = self.stat()
        if stat is None:
            return False  # not None, which `read_with_hang_guard` takes for "not asked yet"
        return stat.started, stat.comm

    def _full_path(self, name: str) -> str:
        return f"{self.root}/{self.pid}/{name}"

    def _path_to_open(self, name: str) -> str:
        return self._full_path(name) if self.folder is None else name


@contextlib.contextmanager
def open_process_files(root: str, pid: int) -> Iterator[ProcessFiles | None]:
    """Yield the files of a process, through a descriptor of its folder; None if no process has this pid."""
    try:
        folder = os.open(f"{root}/{pid}", os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    except OSError as error:
        _reraise_if_exhausted(error)
        yield None
        return
    try:
        yield ProcessFiles(root, pid, folder)
    finally:
        os.close(folder)


def list_pids(folder: str) -> list[int]:
    """Return the pids that name the entries of a folder, sorted. Raise OSError if it cannot be listed."""
    return sorted([int(name) for name in os.listdir(folder) if name.isascii() and name.isdigit()])  # noqa: PTH208


def _read_and_close(descriptor: int) -> bytes:
    """Read at most MAX_CMDLINE bytes from a descriptor, and close it.

    proc returns large files in pieces, and a short piece may not be the last one.
    """
    try:
        data = b""
        while len(data) < MAX_CMDLINE:
            piece = os.read(descriptor, min(_CHUNK, MAX_CMDLINE - len(data)))
            if not piece:
                break
            data += piece
        return data
    finally:
        os.close(descriptor)


def _reraise_if_exhausted(error: OSError) -> None:
    if error.errno in _EXHAUSTED:
        raise error
