"""Looks up the paths of the program list and of processes. Any of them may be on a dead mount.

Each step of a path is a guarded read of `workers` with that step's name. So all paths below a dead mount
point hang in the same read, and hold one worker.
"""

import functools
import os
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Final, NamedTuple, TypeVar

import attrs

from fivespot.adapters.node.links import read_link, real_path
from fivespot.adapters.node.proc_files import MAX_READS_IF_NEW_PROCESS, ProcessFiles
from fivespot.adapters.node.workers import Hangs, read_with_hang_guard
from fivespot.core.agent.matching.process import ProcessFacts, is_pod_cgroup

T = TypeVar("T")

_PATH_MAX: Final = 4096
_LINKS_VALID_SECONDS: Final = 1.0
"""A scan, or a burst of new processes, reads each link once."""


class _Resolved(NamedTuple):
    paths: frozenset[bytes]
    links: dict[bytes, bytes]
    hanging: set[bytes]
    valid_until: float


class HostPaths:
    """The file system as the host sees it, also from a pod. Call its methods in a job of `workers`."""

    def __init__(self, proc_root: str) -> None:
        self._proc_root = proc_root
        self._resolved = _Resolved(frozenset(), {}, set(), 0.0)
        self._recent = (0.0, dict[tuple[bytes, bytes], bytes | None]())

    @functools.cached_property
    def root(self) -> bytes:
        """The prefix of the host's paths."""
        # The host's / is the root folder of process 1. An agent in a pod always has access to that folder.
        # An agent without access therefore runs directly on the host, and needs no prefix.
        host = os.fsencode(f"{self._proc_root}/1/root")
        return host if os.access(host, os.X_OK) else b""

    def real_path(self, path: bytes) -> bytes | None:
        """Return a path without links; None for a loop of links. Raise Hangs."""
        return real_path(path, lambda step: _guarded(step, lambda: read_link(self.root + step)))

    def recent_link(self, namespace: bytes, root: bytes, path: bytes, guard: bytes = b"") -> bytes | None:
        """Return `read_link` of a path below `root`, in a mount namespace. Raise Hangs."""
        valid_until, targets = self._recent
        if (now := time.monotonic()) >= valid_until:
            targets = {}
            self._recent = (now + _LINKS_VALID_SECONDS, targets)
        if (namespace, path) not in targets:
            targets[namespace, path] = _guarded(guard or path, lambda: read_link(root + path))
        return targets[namespace, path]

    def links_among(self, paths: frozenset[bytes]) -> Mapping[bytes, bytes]:
        """Return the real path of each path that has another one. One that hangs keeps its last result."""
        last = self._resolved
        if time.monotonic() < last.valid_until and last.paths == paths:
            return last.links
        links = {}
        hanging = set()
        for path in paths:
            try:
                real = self.real_path(path)
            except Hangs:
                real = last.links.get(path)
                hanging.add(path)
            if real is not None and real != path:
                links[path] = real
        self._resolved = _Resolved(paths, links, hanging, time.monotonic() + _LINKS_VALID_SECONDS)
        return links

    def target_of(self, folder: bytes, name: bytes) -> bytes | None:
        """Return the real path of a link in a folder of the last `links_among`; None if it is no link."""
        if folder in self._resolved.hanging:
            return None
        path = self._resolved.links.get(folder, folder) + b"/" + name
        try:
            is_link = self.recent_link(b"", self.root, path, guard=folder + b"/")
            return self.real_path(path) if is_link else None
        except Hangs:
            return None


class ProcessPaths:
    """The `PathLookups` of one process.

    A pod's paths are followed only `with_pods`: a borrower's dead volumes must not hold the workers.
    """

    def __init__(self, host: HostPaths, files: ProcessFiles, *, with_pods: bool) -> None:
        self.links_among = host.links_among
        self.target_of = host.target_of
        self._hangs = False
        self._found: dict[bytes, Sequence[bytes]] = {}
        self._host = host
        self._files = files
        self._with_pods = with_pods

    def paths_of(self, path: bytes) -> Sequence[bytes]:
        """Return a path of the process as an absolute and as a real path; none if it names no file."""
        # A hit is matched twice, and the process may end or change its working directory in between.
        if path not in self._found:
            self._found[path] = self._look_up(path)
        return self._found[path]

    def _look_up(self, path: bytes) -> Sequence[bytes]:
        is_relative = not path.startswith(b"/")
        cwd = self._files.link("cwd") if is_relative else b"/"
        if cwd is None or len(path) > _PATH_MAX or self._is_left_out():
            return ()
        absolute = cwd.rstrip(b"/") + b"/" + path.lstrip(b"/")
        folder = os.fsencode(f"{self._files.root}/{self._files.pid}")
        namespace = self._files.link("ns/mnt") or b""
        root = folder + b"/root" if namespace else self._host.root
        try:
            real = real_path(absolute, functools.partial(self._host.recent_link, namespace, root))
            # It may be a module, or the process may have changed its working directory since its start.
            if is_relative and _guarded(cwd + b"/", lambda: _lacks(folder + b"/cwd/", path)):
                return ()
        except Hangs:
            self._hangs = True
            real = None
        return list(filter(None, (os.path.normpath(absolute), real)))

    def memory_map(self) -> bytes:
        """Return the text of /proc/PID/maps; empty if it cannot be read."""
        try:
            return b"" if self._is_left_out() else self._files.memory("maps") or b""
        except Hangs:
            self._hangs = True
            return b""

    def with_hangs(self, facts: ProcessFacts) -> ProcessFacts:
        """Return the facts, with `read_hangs` if a lookup of the process's own paths has hung."""
        return attrs.evolve(facts, read_hangs=True) if self._hangs else facts

    def _is_left_out(self) -> bool:
        return not self._with_pods and is_pod_cgroup(self._files.content("cgroup") or b"")


def _guarded(path: bytes, read: Callable[[], T]) -> T:
    return read_with_hang_guard(f"path {path!r}", read, limit=MAX_READS_IF_NEW_PROCESS)


def _lacks(folder: bytes, path: bytes) -> bool:
    """Whether a folder is known to have no such file. The agent may not enter a private folder."""
    try:
        os.lstat(folder + path)
    except OSError as error:
        return not isinstance(error, PermissionError) and os.path.lexists(folder)
    return False
