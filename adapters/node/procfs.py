"""Reads processes from /proc without a library. See proc(5).

All files of a process are opened through one descriptor of its folder. So they belong to the same process,
even if its pid is reused in between. A process that ends while it is read is no error, and neither is a file
that may not be read. A lack of descriptors or memory is an error.
"""

import contextlib
import errno
import os
from collections.abc import Iterator
from typing import NamedTuple

import attrs

from fivespot.adapters.node.links import real_path
from fivespot.core.agent.matching.match import NOBODY, Hit, Matcher, MatchResult, Miss, Undecided
from fivespot.core.agent.matching.proc_stat import Stat, is_orphan_of, parse_stat
from fivespot.core.agent.matching.process import (
    Exclusion,
    Itself,
    ProcessFacts,
    exclusive_cgroup,
    exclusive_exe,
    has_v1_hierarchy,
    is_of_kubernetes,
    is_pod_cgroup,
)
from fivespot.core.agent.matching.programs import undeleted

MAX_CMDLINE = 256 * 1024
"""Most bytes read of a command line. An argument, like a class path, has up to 128 KiB (MAX_ARG_STRLEN)."""

_CHUNK = 16 * 1024
_STAT_BYTES = 4096
_MAX_GENERATIONS = 64
"""The most ancestors to read. While processes change their parents, the ancestors may seem a loop."""
_YOUNGER = 32
"""The pids after that of an ended process, among which its children are sought. A scan finds later forks."""

_EXHAUSTED = frozenset({errno.EMFILE, errno.ENFILE, errno.ENOMEM})
"""Errors of the agent itself. If they counted as processes that have ended, the agent would match nothing."""


class NamedProcess(NamedTuple):
    """A process, and the name that the kernel has for it."""

    pid: int
    comm: bytes


class Procfs:
    """The processes of the proc mounted at `root`. Another than /proc may show another pid namespace."""

    def __init__(self, root: str = "/proc") -> None:
        self.root = root

    def pids(self) -> list[int]:
        """Return the pids of all processes, in order. Raise OSError if the folder cannot be listed."""
        with os.scandir(self.root) as entries:
            return sorted(int(entry.name) for entry in entries if _is_pid(entry.name))

    def read(self, pid: int) -> ProcessFacts | None:
        """Return all facts about a process; None if no process has this pid."""
        with self._folder(pid) as folder:
            if folder is None or (facts := _names(pid, folder)) is None:
                return None
            return self._complete(facts, folder)

    def examine(
        self, pid: int, matcher: Matcher, itself: Itself = NOBODY, *, announced: bool = False
    ) -> tuple[ProcessFacts, MatchResult] | None:
        """Read a process and match it. Return None if the process has ended.

        Most processes miss by name, after three files; the others are read completely. After a hit, the
        executable is read again: if an exec has changed it in between, the answer is undecided. For a
        process that ended unread, the result may be that of its fork.
        """
        with self._folder(pid) as folder:
            if folder is None or (facts := _names(pid, folder)) is None:
                return None
            facts = self.with_links(facts, matcher)
            answer = matcher.match(facts, itself, announced=announced)
            if not isinstance(answer, Undecided):
                return facts, answer
            facts = self._complete(facts, folder, with_lineage=itself.needs_lineage)
            answer = matcher.match(facts, itself, announced=announced)
            if isinstance(answer, Hit) and _exe(folder) not in {None, facts.exe}:
                return facts, Undecided()
            if answer == Miss(Exclusion.UNREAD):
                return self._survivor(facts, matcher, itself) or (facts, answer)
            return facts, answer

    def _survivor(
        self, facts: ProcessFacts, matcher: Matcher, itself: Itself
    ) -> tuple[ProcessFacts, MatchResult] | None:
        """Return a hit if an ended process has left a program running. The kernel announces no forks."""
        for pid in range(facts.pid + 1, facts.pid + 1 + _YOUNGER):
            other = self._stat(pid)
            if other is None or other.exiting or other.is_thread or other.started < facts.started:
                continue
            # A fork has the same arguments, until it executes another program.
            fork = self.examine(pid, matcher, itself) if other.comm == facts.comm else None
            if fork and isinstance(fork[1], Hit):
                return fork
            if fork and isinstance(fork[1], Miss) and fork[1].excluded:
                continue
            if is_orphan_of(facts, other, self._stat(other.ppid)):
                return facts, matcher.match(attrs.evolve(facts, has_orphan=True), itself, announced=True)
        return None

    def with_links(self, facts: ProcessFacts, matcher: Matcher) -> ProcessFacts:
        """Add the paths in patterns that lead to the executable, as /usr/bin/java leads to a JDK."""
        paths = matcher.possible_links(facts)
        if not paths:
            return facts
        # In a pod, / belongs to the image. Without the right to read the root of process 1, this is no pod.
        host = os.fsencode(f"{self.root}/1/root")
        root, exe = host if os.access(host, os.X_OK) else b"", undeleted(facts.exe or b"")
        return attrs.evolve(facts, links=tuple(path for path in paths if real_path(path, root) == exe))

    def hidden_problem(self) -> str:
        """Return why other users' processes are hidden; empty if they are not. Process 1 always exists."""
        if self.read(1) is not None:
            return ""
        return f"{self.root} hides the processes of other users (hidepid); run as root, or add CAP_SYS_PTRACE"

    def kubernetes_process(self, last: NamedProcess | None = None) -> NamedProcess | None:
        """Return a kubelet or a process of a pod. While `last` runs, no other process is read.

        This reads no command line, because such a read can hang.
        """
        for pid in [last.pid, *self.pids()] if last else self.pids():
            stat = self._stat(pid)
            if stat and is_of_kubernetes(stat.comm, stat.state, self._file(f"{pid}/cgroup") or b""):
                return NamedProcess(pid, stat.comm)
        return None

    def runs(self, pid: int, started: int) -> bool:
        """Return whether the process with this pid and start has not ended. This reads no command line."""
        stat = self._stat(pid)
        return stat is not None and stat.started == started and not stat.is_dead

    def cmdline(self, pid: int) -> bytes | None:
        """Return the start of a command line, to see whether it changes; None if the process has ended."""
        return self._file(f"{pid}/cmdline")

    def own_pid(self) -> int:
        """Return the pid of this process in this proc file system; 0 if it has none there."""
        try:
            return int(os.readlink(f"{self.root}/self"))  # noqa: PTH115 - text, not a path
        except (OSError, ValueError):
            return 0

    def itself(self) -> Itself:
        """Return this process, its threads and its ancestors; `NOBODY` if this proc does not show it."""
        pid = self.own_pid()
        own = self.read(pid) if pid else None
        if own is None:
            return NOBODY
        family = {pid, *self._threads(pid), *(own.lineage or ())}
        first = self._file("1/cgroup")
        return Itself(
            pid=pid,
            family=frozenset(
                (member, stat.started) for member in family if (stat := self._stat(member)) is not None
            ),
            cgroup=exclusive_cgroup(own.cgroup or b"", first or b""),
            exe=exclusive_exe(own.exe),
        )

    def _complete(self, facts: ProcessFacts, folder: int, *, with_lineage: bool = True) -> ProcessFacts:
        lineage = self._lineage(facts.ppid) if with_lineage else None
        cpuset, cgroup = _content("cpuset", folder, _CHUNK), _cgroup(folder)
        # The exit may have begun since the first reading.
        stat = parse_stat(_content("stat", folder, _STAT_BYTES) or b"")
        exiting = stat is None or stat.exiting
        if exiting and cgroup and has_v1_hierarchy(cgroup):
            # cgroup v1 shows an exiting process in `/`. `cpuset` and a parent still name its pod.
            others = (cpuset, self._file(f"{facts.ppid}/cgroup"))
            cgroup = next((text for text in others if text and is_pod_cgroup(text)), cgroup)
        # If the arguments were read, the process ran then. It must count although it ends now.
        return attrs.evolve(facts, cgroup=cgroup, lineage=lineage, exiting=exiting and not facts.argv)

    def _lineage(self, parent: int) -> tuple[int, ...]:
        pids: list[int] = []
        while parent > 0 and parent not in pids and len(pids) < _MAX_GENERATIONS:
            pids.append(parent)
            stat = self._stat(parent)
            parent = stat.ppid if stat is not None else 0
        return tuple(pids)

    def _threads(self, pid: int) -> list[int]:
        try:
            return [int(name) for name in os.listdir(f"{self.root}/{pid}/task") if _is_pid(name)]  # noqa: PTH208
        except OSError:
            return []

    def _stat(self, pid: int) -> Stat | None:
        return parse_stat(self._file(f"{pid}/stat") or b"")

    def _file(self, name: str) -> bytes | None:
        return _content(f"{self.root}/{name}", None, _CHUNK)

    @contextlib.contextmanager
    def _folder(self, pid: int) -> Iterator[int | None]:
        try:
            descriptor = os.open(f"{self.root}/{pid}", os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        except OSError as error:
            _refuse_exhaustion(error)
            yield None
            return
        try:
            yield descriptor
        finally:
            os.close(descriptor)


def _names(pid: int, folder: int) -> ProcessFacts | None:
    """Return the facts that name a program, without cgroup and ancestors, which are seldom needed."""
    stat = parse_stat(_content("stat", folder, _STAT_BYTES) or b"")
    if stat is None:
        return None
    nameless = stat.is_kernel_thread
    return ProcessFacts(
        pid=pid,
        ppid=stat.ppid,
        group=stat.group,
        comm=stat.comm,
        exe=None if nameless else _exe(folder),
        argv=() if nameless else _arguments(_content("cmdline", folder, MAX_CMDLINE) or b""),
        cgroup=None,
        state=stat.state,
        is_kernel_thread=stat.is_kernel_thread,
        started=stat.started,
        lineage=None,
        exiting=stat.exiting,
    )


def _arguments(cmdline: bytes) -> tuple[bytes, ...]:
    """Return the arguments. A program that has overwritten them with a title leaves NULs at the end."""
    return tuple(cmdline.rstrip(b"\0").split(b"\0")) if cmdline else ()


def _exe(folder: int) -> bytes | None:
    """Return the executable's path; None for a kernel thread or a zombie, or for lack of CAP_SYS_PTRACE."""
    try:
        return os.readlink(b"exe", dir_fd=folder)
    except OSError as error:
        _refuse_exhaustion(error)
        return None


def _cgroup(folder: int) -> bytes | None:
    """Return the cgroup; empty on a kernel without cgroups, None if the process has ended."""
    text = _content("cgroup", folder, MAX_CMDLINE)
    return b"" if text is None and _content("stat", folder, 1) else text


def _content(name: str, folder: int | None, limit: int) -> bytes | None:
    try:
        return _read(os.open(name, os.O_RDONLY | os.O_CLOEXEC, dir_fd=folder), limit)
    except OSError as error:
        _refuse_exhaustion(error)
        return None


def _read(descriptor: int, limit: int) -> bytes:
    """Return at most `limit` bytes. proc returns large files in pieces, and a short one may not be last."""
    try:
        data = b""
        while len(data) < limit and (piece := os.read(descriptor, min(_CHUNK, limit - len(data)))):
            data += piece
        return data
    finally:
        os.close(descriptor)


def _refuse_exhaustion(error: OSError) -> None:
    if error.errno in _EXHAUSTED:
        raise error


def _is_pid(name: str) -> bool:
    return name.isascii() and name.isdigit()
