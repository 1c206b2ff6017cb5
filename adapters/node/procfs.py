"""Reads processes from /proc without a library. No process that hangs stops a caller: see `workers`."""

import contextlib
import functools
import os
from collections.abc import Callable
from typing import NamedTuple

import attrs

from fivespot.adapters.node.path_lookups import HostPaths, ProcessPaths
from fivespot.adapters.node.proc_files import ProcessFiles, list_pids, open_process_files
from fivespot.adapters.node.workers import JOB_WAIT_SECONDS, Busy, Hangs, Job, call_in_worker
from fivespot.core.agent.config.file import Scope
from fivespot.core.agent.matching.lasting import EarlierHit
from fivespot.core.agent.matching.match import NO_AGENT_PROCESS, Hit, Matcher, MatchResult, Miss, Undecided
from fivespot.core.agent.matching.proc_stat import Stat, is_orphan_of
from fivespot.core.agent.matching.process import (
    AgentIdentity,
    Exclusion,
    ProcessFacts,
    exclusive_cgroup,
    exclusive_exe,
    has_v1_hierarchy,
    is_of_kubernetes,
    is_pod_cgroup,
)
from fivespot.core.agent.matching.programs import undeleted

_MAX_GENERATIONS = 64
"""The most ancestors to read. While processes change their parents, the ancestors may seem a loop."""
_CHILD_PID_RANGE = 32
"""The pids after that of an ended process, among which its children are sought. A scan finds later forks."""

Examined = tuple[ProcessFacts, MatchResult]


class NamedProcess(NamedTuple):
    """A process, and the name that the kernel has for it."""

    pid: int
    comm: bytes


class Procfs:
    """Reads the processes of the proc file system at `root`, which may show another pid namespace.

    A method waits for `workers.HANG_AFTER_SECONDS` when a read begins to hang. To go on meanwhile, call it in
    a `Job`.
    """

    def __init__(self, root: str = "/proc", paths: type[HostPaths] = HostPaths) -> None:
        self.root = root
        self._host_paths = paths(root)

    def pids(self) -> list[int]:
        """Return the pids of all processes, in order. Raise OSError if the folder cannot be listed."""
        return list_pids(self.root)

    def read(self, pid: int) -> ProcessFacts | None:
        """Return all facts about a process; None if no process has this pid."""

        def read() -> ProcessFacts | None:
            with open_process_files(self.root, pid) as files:
                if files is None:
                    return None
                facts = _read_program_name_facts(files)
                if facts is None:
                    return None
                return self._with_cgroup_and_ancestors(facts, files)

        return call_in_worker(read)

    def examine(
        self,
        pid: int,
        matcher: Matcher,
        itself: AgentIdentity = NO_AGENT_PROCESS,
        *,
        announced: bool = False,
        earlier: EarlierHit | None = None,
    ) -> Examined | None:
        """Read a process, and return its facts and how it matches the owner's programs; None if it is gone.

        If the process exits before its arguments are read, the facts and the match may be those of its child.

        `itself` identifies the agent's own processes, which never match. `announced` says that the kernel has
        just reported the process's exec. `earlier` is the last match that was found for this pid.
        """

        def examine() -> Examined | None:
            with open_process_files(self.root, pid) as files:
                if files is None:
                    return None
                facts = _read_program_name_facts(files, announced=announced)
                if facts is None:
                    return None
                facts = self.with_links(facts, matcher)
                earlier_hit = earlier.hit_for(facts) if earlier else None
                lookups = self.lookups(files, matcher)
                result = matcher.match(
                    facts, itself, announced=announced, earlier=earlier_hit, lookups=lookups
                )
                facts = lookups.with_hangs(facts)
                if not isinstance(result, Undecided):
                    return facts, result  # the program's name rules out most processes
                # The name does not decide. Read the costlier facts, and match again.
                facts = self._with_cgroup_and_ancestors(facts, files, with_pod_ancestors=itself.needs_lineage)
                result = matcher.match(
                    facts, itself, announced=announced, earlier=earlier_hit, lookups=lookups
                )
                if isinstance(result, Hit) and files.link("exe") not in {None, facts.exe}:
                    # An exec has changed the executable since `facts` were read, so the hit is stale.
                    return facts, Undecided()
                ended_before_arguments_were_read = result == Miss(Exclusion.UNREAD)
                if ended_before_arguments_were_read:
                    return self._examine_surviving_child(facts, matcher, itself) or (facts, result)
                return facts, result

        return call_in_worker(examine)

    def _examine_surviving_child(
        self, ended: ProcessFacts, matcher: Matcher, itself: AgentIdentity
    ) -> Examined | None:
        """Look for a running child of a process that has ended, and return the match for it; else None.

        A launcher (`ended`) may fork the owner's program, and exit before the agent has read its arguments.
        The kernel announces no forks, so this searches the pids that follow the launcher's pid:

        * If a process has the launcher's name and is an owner's program, return that process and its hit.
        * If the launcher has left another child behind, return the launcher and a new match for it, in which
          the fact `has_orphan` is set.
        """
        for pid in range(ended.pid + 1, ended.pid + 1 + _CHILD_PID_RANGE):
            candidate = self._stat(pid)
            if candidate is None or candidate.exiting or candidate.is_thread:
                continue
            if candidate.started < ended.started:  # older than the launcher, so not its child
                continue
            # A fork keeps the launcher's name and arguments until it executes another program.
            fork = self.examine(pid, matcher, itself) if candidate.comm == ended.comm else None
            if fork is not None:
                _fork_facts, result = fork
                if isinstance(result, Hit):
                    return fork
                if isinstance(result, Miss) and result.excluded:
                    continue  # this process never counts as the owner's, so it is no orphan to report
            if is_orphan_of(ended, candidate, self._stat(candidate.ppid)):
                return ended, matcher.match(attrs.evolve(ended, has_orphan=True), itself, announced=True)
        return None

    def with_links(self, facts: ProcessFacts, matcher: Matcher) -> ProcessFacts:
        """Return the facts, with `links` set to the configured paths that link to the process's executable.

        For example, the pattern /usr/bin/java then matches a process that runs the file to which
        /usr/bin/java links. If resolving a path hangs, as on a dead mount, the path counts as such a link:
        a needless reclaim is better than missing the owner's program.
        """
        links = []
        hangs = facts.read_hangs
        for path in matcher.possible_links(facts):
            try:
                if call_in_worker(functools.partial(self._host_paths.real_path, path)) == undeleted(
                    facts.exe or b""
                ):
                    links.append(path)
            except Hangs:
                links.append(path)
                hangs = True
        return attrs.evolve(facts, links=tuple(links), read_hangs=hangs) if links else facts

    def lookups(self, files: ProcessFiles, matcher: Matcher) -> ProcessPaths:
        """Return the lookups for a process's normal form. Use them in a `Job`."""
        return ProcessPaths(self._host_paths, files, with_pods=matcher.config.scope is Scope.ALL)

    def why_processes_are_hidden(self) -> str:
        """Return why other users' processes are hidden; empty if they are not.

        The test is whether process 1 is visible, because that always exists.
        """
        if self._exists(1, lambda _: True):
            return ""
        return f"{self.root} hides the processes of other users (hidepid); run as root, or add CAP_SYS_PTRACE"

    def kubernetes_process(self, last: NamedProcess | None = None) -> NamedProcess | None:
        """Return a kubelet or a process of a pod; None if Kubernetes does not run on this host.

        `last` is the previous result. It is checked first, which usually saves reading the other processes.
        """

        def find() -> NamedProcess | None:
            for pid in [last.pid, *self.pids()] if last else self.pids():
                stat = self._stat(pid)
                if stat and is_of_kubernetes(stat.comm, stat.state, self._cgroup(pid)):
                    return NamedProcess(pid, stat.comm)
            return None

        return call_in_worker(find)

    def is_running(self, pid: int, started: int) -> bool:
        """Return whether the process with this pid and start has not ended. This reads no command line."""
        return self._exists(pid, lambda stat: stat.started == started and not stat.is_dead)

    def _exists(self, pid: int, condition: Callable[[Stat], bool]) -> bool:
        """Whether a process with this pid exists and satisfies `condition`. True also if the read hangs."""
        try:
            stat = call_in_worker(ProcessFiles(self.root, pid).stat)
        except Hangs:
            return True
        return stat is not None and condition(stat)

    def environment(self, pid: int) -> bytes | None:
        """Return the text of a process's variables; None if it cannot be read, or if the read hangs."""
        try:
            return call_in_worker(lambda: ProcessFiles(self.root, pid).memory("environ"))
        except Hangs:
            return None

    def fingerprints(self) -> dict[int, object]:
        """Return each process's fingerprint, by pid. It changes when the process executes another program.

        A process is left out if another thread is still reading it.

        A single worker thread reads all processes, because switching threads costs more than a read. If that
        worker stalls, a new worker continues with the unread pids.
        """
        unread_pids = iter(self.pids())
        by_pid = dict[int, object]()

        def read() -> None:
            for pid in unread_pids:
                with contextlib.suppress(Busy):
                    by_pid[pid] = _fingerprint(ProcessFiles(self.root, pid))

        job = Job(read)
        count_at_last_wait = 0
        while not job.wait(JOB_WAIT_SECONDS):
            has_stalled = len(by_pid) <= count_at_last_wait and not job.is_queued
            if has_stalled:
                job = Job(read)
            count_at_last_wait = len(by_pid)
        job.result()  # raises the worker's error, if any
        return by_pid.copy()  # a stalled worker may still write to `by_pid`

    def own_pid(self) -> int:
        """Return the pid of this process in this proc file system; 0 if it has none there."""
        try:
            return int(os.readlink(f"{self.root}/self"))  # noqa: PTH115 - text, not a path
        except (OSError, ValueError):
            return 0

    def own_process_family(self) -> AgentIdentity:
        """Return this process, its threads and its ancestors; `NO_AGENT_PROCESS` if `root` lacks it."""
        pid = self.own_pid()
        own = self.read(pid) if pid else None
        if own is None:
            return NO_AGENT_PROCESS
        family = {pid, *ProcessFiles(self.root, pid).threads(), *(own.ancestor_pids or ())}
        return AgentIdentity(
            pid=pid,
            family=call_in_worker(lambda: self._with_start_times(family)),
            cgroup=exclusive_cgroup(own.cgroup or b"", self._cgroup(1)),
            exe=exclusive_exe(own.exe),
        )

    def _with_start_times(self, pids: set[int]) -> frozenset[tuple[int, int]]:
        stats = {pid: self._stat(pid) for pid in pids}
        return frozenset((pid, stat.started) for pid, stat in stats.items() if stat)

    def _with_cgroup_and_ancestors(
        self, facts: ProcessFacts, files: ProcessFiles, *, with_pod_ancestors: bool = True
    ) -> ProcessFacts:
        """Add the facts that tell whether the process belongs to a pod or to the agent; reread `exiting`."""
        cgroup, exiting = self._read_cgroup_and_exiting(files, facts.ppid)
        needs_ancestors = with_pod_ancestors or not is_pod_cgroup(cgroup or b"")
        ancestor_pids = self._lineage(facts.ppid) if needs_ancestors else None
        return attrs.evolve(
            facts,
            cgroup=cgroup,
            ancestor_pids=ancestor_pids,
            ancestor_cgroups=tuple(map(self._cgroup, ancestor_pids or ())),
            # If its arguments were read in time, the process does not count as exiting, and can still match.
            exiting=exiting and not facts.argv,
        )

    def _read_cgroup_and_exiting(self, files: ProcessFiles, parent_pid: int) -> tuple[bytes | None, bool]:
        """Return the text of a process's cgroup, and whether the process is exiting or gone.

        The text is None if the process was gone before the read, and empty if the kernel has no cgroups.
        """
        cpuset = files.content("cpuset")
        cgroup = files.content("cgroup")
        # Read `stat` last, to notice an exit that has begun during the reads above.
        stat = files.stat_or_none()
        exiting = stat is None or stat.exiting
        kernel_lacks_cgroups = cgroup is None and stat is not None  # the process exists, but not the file
        if kernel_lacks_cgroups:
            return b"", exiting
        if exiting and cgroup and has_v1_hierarchy(cgroup):
            # cgroup v1 shows an exiting process in `/`. Find its pod in `cpuset`, or in its parent's cgroup.
            for fallback in (cpuset, self._cgroup(parent_pid)):
                if fallback and is_pod_cgroup(fallback):
                    return fallback, exiting
        return cgroup, exiting

    def _lineage(self, parent: int) -> tuple[int, ...]:
        """Return the pid `parent`, and the pids of its parent, grandparent and so on."""
        pids: list[int] = []
        while parent > 0 and parent not in pids and len(pids) < _MAX_GENERATIONS:
            pids.append(parent)
            stat = self._stat(parent)
            parent = stat.ppid if stat is not None else 0
        return tuple(pids)

    def _stat(self, pid: int) -> Stat | None:
        return ProcessFiles(self.root, pid).stat_or_none()

    def _cgroup(self, pid: int) -> bytes:
        return ProcessFiles(self.root, pid).content("cgroup") or b""


def _read_program_name_facts(files: ProcessFiles, *, announced: bool = False) -> ProcessFacts | None:
    """Return the facts that name a program, without cgroup and ancestors, which are seldom needed."""
    stat = files.stat_or_none()
    if stat is None:
        return None
    exe = None
    cmdline = None
    hangs = False
    if not stat.is_kernel_thread:
        exe = files.link("exe")
        try:
            cmdline = files.memory("cmdline", announced=announced)
        except Hangs:
            hangs = True
    return ProcessFacts(
        pid=files.pid,
        ppid=stat.ppid,
        group=stat.group,
        comm=stat.comm,
        exe=exe,
        argv=_arguments(cmdline or b""),
        cgroup=None,
        state=stat.state,
        is_kernel_thread=stat.is_kernel_thread,
        started=stat.started,
        ancestor_pids=None,
        exiting=stat.exiting,
        read_hangs=hangs,
    )


def _fingerprint(files: ProcessFiles) -> object:
    try:
        return files.memory("cmdline")
    except Hangs:
        stat = files.stat_or_none()
        if stat is None:
            return None
        return stat.started, stat.comm, files.link("exe")


def _arguments(cmdline: bytes) -> tuple[bytes, ...]:
    """Return the arguments. A program that has overwritten them with a title leaves NULs at the end."""
    return tuple(cmdline.rstrip(b"\0").split(b"\0")) if cmdline else ()
