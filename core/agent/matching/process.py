"""The facts that Linux tells about a process, and which processes never count as the owner's."""

import enum
import re
from collections.abc import Iterator

import attrs

from fivespot.core.agent.matching.programs import (
    INTERPRETERS,
    WINE,
    basename,
    interpreter,
    is_wine,
    undeleted,
)
from fivespot.core.kubernetes.distributions import KUBELET_PROCESSES

UNIT = b"5spot-reclaim-agent.service"
"""The systemd unit that the agent runs as on a host."""
NAME = b"5spot-agent"
"""The kernel's name for a process of the agent."""
COMM_BYTES = 15
"""Bytes of a program's name that the kernel keeps (TASK_COMM_LEN, without the NUL)."""

_POD = re.compile(
    rb"(?:[^/\n]*-)?pod(?:[0-9a-f]{8}([-_])[0-9a-f]{4}(?:\1[0-9a-f]{4}){2}\1[0-9a-f]{12}|[0-9a-f]{32})(?:\.slice)?"
)
DEAD_STATES = frozenset("ZXx")
_MAY_BE_IN_EXEC = frozenset("RD")
"""The states of a process during an exec: it runs, or waits for the program's file."""
_RUNC_INIT_COMM = b"runc:["


@attrs.frozen(kw_only=True)
class ProcessFacts:
    """One process at one instant.

    Attributes:
        pid, ppid: its number and its parent's.
        comm: the kernel's name for it, at most 15 bytes; any program may change its own.
        exe: the path of its executable, with ` (deleted)` if the file was deleted; None if it cannot be read.
        argv: its arguments; empty for a kernel thread, a zombie, and in the middle of an exec.
        cgroup: the text of /proc/PID/cgroup; empty without cgroups; None if it was not read.
        state: one letter, as in /proc/PID/stat.
        is_kernel_thread: whether it is the kernel's own.
        started: its start in clock ticks since the boot. Together with the pid it identifies the process,
            since pids are reused.
        ancestor_pids: the pids of its parent, grandparent and so on; None if they were not read.
        ancestor_cgroups: the text of /proc/PID/cgroup for each of these.
        links: the paths in patterns that are symbolic links to its executable.
        exiting: whether it has begun to end. It then loses its executable and its arguments.
        group: its process group.
        has_orphan: whether it has ended, and a child with another name still runs.
        read_hangs: whether `argv` or a path is unknown, because a read hangs or too many others do.
    """

    pid: int
    ppid: int
    comm: bytes
    exe: bytes | None
    argv: tuple[bytes, ...]
    cgroup: bytes | None
    state: str = "S"
    is_kernel_thread: bool = False
    started: int = 0
    ancestor_pids: tuple[int, ...] | None = ()
    ancestor_cgroups: tuple[bytes, ...] = ()
    links: tuple[bytes, ...] = ()
    exiting: bool = False
    group: int = 0
    has_orphan: bool = False
    read_hangs: bool = False

    @property
    def is_dead(self) -> bool:
        """Whether it has ended, or is ending. A zombie counts as ended."""
        return self.exiting or self.state in DEAD_STATES

    @property
    def in_exec(self) -> bool:
        """Whether it seems to be in the middle of an exec: it has no arguments yet."""
        return not (self.argv or self.read_hangs or self.is_kernel_thread) and self.state in _MAY_BE_IN_EXEC

    @property
    def is_of_windows(self) -> bool:
        """Whether it is a program of Windows, where upper and lower case are the same."""
        started_as = self.argv[0] if self.argv else b""
        if b".exe" in (self.comm[-4:].lower(), started_as[-4:].lower()):
            return True
        return self.exe is not None and WINE in self.exe and is_wine(basename(undeleted(self.exe)))

    @property
    def in_pod(self) -> bool:
        """Whether its cgroup belongs to a pod, seen from any cgroup namespace."""
        return self.cgroup is not None and is_pod_cgroup(self.cgroup)


def is_pod_cgroup(text: bytes) -> bool:
    """Whether the text of /proc/PID/cgroup names a pod.

    The component of the pod itself decides (`pod<uid>`, `kubepods-besteffort-pod<uid>.slice`), not `kubepods`
    above it: a pod's private cgroup namespace shows its siblings as `/../../pod<uid>/...`.
    """
    if b"pod" not in text:
        return False
    return any(_POD.fullmatch(component) for component in _path_components(text))


def _path_components(cgroup: bytes) -> Iterator[bytes]:
    for line in cgroup.split(b"\n"):
        yield from line.split(b"/")[1:]


def is_of_kubernetes(comm: bytes, state: str, cgroup: bytes) -> bool:
    """Whether a process is a kubelet or belongs to a pod, and has not ended."""
    return state not in DEAD_STATES and (comm in KUBELET_PROCESSES or is_pod_cgroup(cgroup))


def has_v1_hierarchy(text: bytes) -> bool:
    """Whether the text of /proc/PID/cgroup has lines of cgroup v1. The line of v2 begins with `0::`.

    The lines of v1 show the path `/` for an exiting process, and so no longer tell whether it is in a pod.
    """
    return any(not line.startswith(b"0::") for line in text.splitlines())


@attrs.frozen(kw_only=True)
class AgentIdentity:
    """What identifies the agent's own processes.

    Attributes:
        pid: its number in the process namespace that it reads; 0 if it has none there.
        family: itself, its threads and its ancestors, each as pid and start.
        cgroup: the text of its own cgroup, if no other process is in it.
        exe: its own executable, if no other program runs from it.
    """

    pid: int = 0
    family: frozenset[tuple[int, int]] = frozenset()
    cgroup: bytes | None = None
    exe: bytes | None = None

    @property
    def needs_lineage(self) -> bool:
        """Whether a process's ancestors must be read to tell if it is a child of the agent.

        That is unnecessary if the agent has a cgroup of its own, and impossible if the agent has no pid in
        the process namespace that it reads (`pid` is 0).
        """
        return self.pid != 0 and self.cgroup is None


def exclusive_cgroup(own: bytes, of_pid_1: bytes) -> bytes | None:
    """Return the text of the agent's cgroup if only the agent is in it; None for a login session or the root.

    `own` and `of_pid_1` are the texts of /proc/self/cgroup and /proc/1/cgroup. If a path of pid 1 begins with
    `/..`, the agent has a cgroup namespace of its own.
    """
    is_agents_unit = UNIT in _path_components(own)
    has_own_namespace = any(line.partition(b"/")[2].startswith(b"..") for line in of_pid_1.split(b"\n"))
    return own if is_agents_unit or is_pod_cgroup(own) or has_own_namespace else None


def exclusive_exe(exe: bytes | None) -> bytes | None:
    """Return the agent's executable; None if it is an interpreter, which other programs use too."""
    return None if exe is None or interpreter(basename(exe)) in INTERPRETERS else exe


class Exclusion(enum.StrEnum):
    """Why a process never counts, whatever it is called."""

    KERNEL_THREAD = "kernel thread"
    DEAD = "zombie"
    STARTING_CONTAINER = "container being started"
    AGENT = "the agent itself"
    POD = "inside a pod"
    SYSTEM_JOB = "job of the system"
    EXCEPTION = "exception"
    UNREAD = "ended before its arguments were read"


def excluded_by_nature(facts: ProcessFacts, *, announced: bool) -> Exclusion | None:
    """Return why a process never counts, such as being a kernel thread or a zombie; None if it may count.

    If the kernel has just `announced` its exec, even a zombie counts, by its comm.
    """
    if facts.is_kernel_thread:
        return Exclusion.KERNEL_THREAD
    if facts.is_dead and not announced:
        return Exclusion.DEAD
    is_runc = facts.comm.startswith(_RUNC_INIT_COMM) or (
        facts.argv[1:2] == (b"init",) and basename(facts.argv[0]) == b"runc"
    )
    return Exclusion.STARTING_CONTAINER if is_runc else None


def is_agent(facts: ProcessFacts, itself: AgentIdentity) -> bool:
    """Whether a process belongs to the agent, and so never counts as the owner's.

    That includes its threads, ancestors and descendants, and its other commands, such as `status`.
    """
    if (facts.pid, facts.started) in itself.family:
        return True
    ancestors = facts.ancestor_pids or (facts.ppid,)
    has_pid_in_this_namespace = itself.pid != 0
    if has_pid_in_this_namespace and itself.pid in ancestors:
        return True
    if itself.cgroup is not None and facts.cgroup == itself.cgroup:
        return True
    if itself.exe is not None and facts.exe == itself.exe:
        return True
    # The agent's other commands may run in a Python that the owner uses too, so the executable does not
    # identify them. The argument `-X5spot-agent` or the process name does.
    return facts.argv[1:2] == (b"-X" + NAME,) or facts.comm == NAME
