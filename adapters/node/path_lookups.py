"""Looks up the paths of the program list and of processes. Any of them may be on a dead mount.

Each step of a path is a guarded read of `workers` with that step's name. So all paths below a dead mount
point hang in the same read, and hold one worker.
"""

import contextlib
import functools
import os
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Final, NamedTuple, TypeVar

import attrs

from fivespot.adapters.node.links import denied_folder, folder_closed_to_service, read_link, real_path
from fivespot.adapters.node.proc_files import MAX_READS_IF_NEW_PROCESS, ProcessFiles
from fivespot.adapters.node.workers import Hangs, read_with_hang_guard
from fivespot.core.agent.matching.normal_form import ListedPaths
from fivespot.core.agent.matching.process import ProcessFacts, is_pod_cgroup

T = TypeVar("T")

_MAX_PATH_BYTES: Final = 1024
_MAX_STEPS: Final = 64
"""A process may put any text where its program's path belongs. Real paths are shorter."""
_MAX_RECENT_LINKS: Final = 512
_LINKS_VALID_SECONDS: Final = 1.0
"""A scan, or a burst of new processes, reads each link once."""


class _Resolved(NamedTuple):
    listed: ListedPaths | None
    links: dict[bytes, bytes]
    real_folders: dict[bytes, bytes]
    denied_folders: dict[bytes, bytes]
    valid_until: float


class HostPaths:
    """The file system as the host sees it, also from a pod. Call its methods in a job of `workers`."""

    def __init__(self, proc_root: str) -> None:
        self._proc_root = proc_root
        self._resolved = _Resolved(None, {}, {}, {}, 0.0)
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
        return real_path(path, self._link)

    def recent_link(self, namespace: bytes, root: bytes, path: bytes, guard: bytes = b"") -> bytes | None:
        """Return `read_link` of a path below `root`, in a mount namespace. Raise Hangs.

        The result is cached briefly. `guard` names the read, so that a folder's files can share one name.
        """
        valid_until, targets = self._recent
        if (now := time.monotonic()) >= valid_until or len(targets) > _MAX_RECENT_LINKS:
            targets = {}
            self._recent = (now + _LINKS_VALID_SECONDS, targets)
        if (namespace, path) not in targets:
            targets[namespace, path] = _guarded(guard or path, lambda: self._read_link(path, root))
        return targets[namespace, path]

    def listed_links(self, listed: ListedPaths) -> Mapping[bytes, bytes]:
        """See `PathLookups`. A path that hangs keeps its last result."""
        return self._resolve(listed).links

    def denied_folders(self, listed: ListedPaths) -> Mapping[bytes, bytes]:
        """See `PathLookups`."""
        return self._resolve(listed).denied_folders

    def links_named(self, listed: ListedPaths, name: bytes) -> Mapping[bytes, bytes]:
        """See `PathLookups`."""
        links = {}
        for folder, real_folder in self._resolve(listed).real_folders.items():
            path = real_folder + b"/" + name
            with contextlib.suppress(Hangs):
                is_link = self.recent_link(b"", self.root, path, guard=real_folder + b"/")
                if is_link and (target := self.real_path(path)):
                    links[folder + b"/" + name] = target
        return links

    def _resolve(self, listed: ListedPaths) -> _Resolved:
        last = self._resolved
        if last.listed is listed and time.monotonic() < last.valid_until:
            return last
        target_of = functools.cache(self._link)  # the paths share most of their steps
        links = {}
        real_folders = {}
        denied = {}
        for path in listed.possible.union(listed.folders):
            try:
                real = real_path(path, target_of)
                if real and path in listed.folders and self._is_folder(real):
                    real_folders[path] = real
                elif real and path in listed.wanted_files and (folder := self._denied_folder(real)):
                    denied[path] = folder
            except Hangs:
                real = last.links.get(path)
            if path in listed.possible and real is not None and real != path:
                links[path] = real
        resolved = _Resolved(listed, links, real_folders, denied, time.monotonic() + _LINKS_VALID_SECONDS)
        self._resolved = resolved
        return resolved

    def _link(self, path: bytes) -> bytes | None:
        return _guarded(path, lambda: self._read_link(path, self.root))

    def _read_link(self, path: bytes, root: bytes) -> bytes | None:
        return read_link(root + path)

    def _denied_folder(self, path: bytes) -> bytes:
        return _guarded(path, lambda: denied_folder(path, self.root))

    def _is_folder(self, path: bytes) -> bool:
        return _guarded(path, lambda: os.path.isdir(self.root + path))


class ServicePaths(HostPaths):
    """The file system as the agent's service sees it, for a command of root, which may enter more folders."""

    def _read_link(self, path: bytes, root: bytes) -> bytes | None:
        target = super()._read_link(path, root)
        return None if target and folder_closed_to_service(path, root) else target

    def _denied_folder(self, path: bytes) -> bytes:
        closed = _guarded(path, lambda: folder_closed_to_service(path, self.root))
        return closed or super()._denied_folder(path)

    def _is_folder(self, path: bytes) -> bool:
        return super()._is_folder(path) and not self._denied_folder(path)


class ProcessPaths:
    """The `PathLookups` of one process.

    A pod's paths are followed only `with_pods`: a borrower's dead volumes must not hold the workers.
    """

    def __init__(self, host: HostPaths, files: ProcessFiles, *, with_pods: bool) -> None:
        self.listed_links = host.listed_links
        self.links_named = host.links_named
        self.denied_folders = host.denied_folders
        self._hangs = False
        self._found: dict[bytes, Sequence[bytes]] = {}
        self._namespace: bytes | None = None
        self._with_pods = with_pods
        self._is_in_pod: bool | None = None
        self._host = host
        self._files = files

    def paths_of(self, path: bytes, *, is_guess: bool = False) -> Sequence[bytes]:
        """See `PathLookups`."""
        # A hit is matched twice, and the process may end or change its working directory in between.
        if path not in self._found:
            self._found[path] = self._look_up(path, is_guess=is_guess)
        return self._found[path]

    def _look_up(self, path: bytes, *, is_guess: bool) -> Sequence[bytes]:
        if len(path) > _MAX_PATH_BYTES or path.count(b"/") > _MAX_STEPS or self._is_left_out():
            return ()
        is_relative = not path.startswith(b"/")
        cwd = self._files.link("cwd") if is_relative else b"/"
        if cwd is None:
            return ()
        absolute = cwd.rstrip(b"/") + b"/" + path.lstrip(b"/")
        real_paths = []
        exists = None
        try:
            real_paths = self._real_paths(absolute)
            if is_relative:  # the process may have changed its working directory since its start
                exists = _guarded(cwd + b"/", lambda: _has_file(self._in_proc("cwd/"), path))
            elif is_guess and real_paths:  # the kernel would follow an absolute link in the agent's root
                root = self._root()
                exists = _guarded(real_paths[0], lambda: _has_file(root, real_paths[0]))
        except Hangs:
            self._hangs = True
        if exists is False or (is_guess and not exists):
            return ()
        return list(dict.fromkeys((os.path.normpath(absolute), *real_paths)))

    def _mount_namespace(self) -> bytes:
        if self._namespace is None:
            self._namespace = self._files.link("ns/mnt") or b""
        return self._namespace

    def _root(self) -> bytes:
        return self._in_proc("root") if self._mount_namespace() else self._host.root

    def _real_paths(self, path: bytes) -> list[bytes]:
        target_of = functools.partial(self._host.recent_link, self._mount_namespace(), self._root())
        folder, _, name = path.rpartition(b"/")
        real_folder = real_path(folder, target_of)
        if real_folder is None:
            return []
        file = os.path.normpath(real_folder + b"/" + name)
        return [file, real_path(file, target_of) or file] if target_of(file) else [file]

    def _in_proc(self, name: str) -> bytes:
        return os.fsencode(f"{self._files.root}/{self._files.pid}/{name}")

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
        if self._with_pods:
            return False
        if self._is_in_pod is None:
            self._is_in_pod = is_pod_cgroup(self._files.content("cgroup") or b"")
        return self._is_in_pod


def _guarded(path: bytes, read: Callable[[], T]) -> T:
    return read_with_hang_guard(f"path {path!r}", read, limit=MAX_READS_IF_NEW_PROCESS)


def _has_file(folder: bytes, path: bytes) -> bool | None:
    """Return None if that is unknown: the agent may not enter a private folder."""
    try:
        os.lstat(folder + path)
    except OSError as error:
        return None if isinstance(error, PermissionError) or not os.path.lexists(folder) else False
    return True
