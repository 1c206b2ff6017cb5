"""The parent process of everything that a node runs. When its stdin ends, it ends all of it and cleans up.

It is `tests.support.controlplane.supervisor`, with the same protocol, in its own environment. It runs as root
and needs only the standard library.

* It adopts orphans. Stopping kubelet and containerd does not stop containers, but shims and containers are
  descendants of this process. So it can kill them all without inspecting other processes of the machine.
* It has its own mount namespace. Mounts of a node are invisible outside, and vanish with the last process.
  The fixed paths of kubelet, containerd and CNI are covered by a tmpfs, and the kernel settings that they
  write by plain files.
* It creates the cgroup that contains the kubelet's cgroups, and removes them.

Processes and network interfaces are the machine's: a pod with `hostPID` or `hostNetwork` sees the same as on
a workstation. Therefore, if this process itself is killed, kubelet and containerd end with it, but containers
do not.
"""

import contextlib
import ctypes
import os
import shutil
import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.support.controlplane import supervisor

PREFIX = "5spot-node-"
"""The prefix of the names of a node's folder and cgroup."""

OWN_FOLDERS = (
    "/run/containerd",
    "/run/nri",
    "/var/lib/cni",
    "/var/lib/kubelet",
    "/var/log/containers",
)
"""Paths that are compiled into kubelet, containerd and its libraries."""

OWN_SETTINGS = (
    "kernel/keys/root_maxbytes",
    "kernel/keys/root_maxkeys",
    "kernel/panic",
    "kernel/panic_on_oops",
    "net/ipv4/ip_forward",
    "vm/overcommit_memory",
    "vm/panic_on_oom",
)
"""The settings below /proc/sys that the kubelet and the `ptp` plugin write."""

_CONTROLLERS = ("cpu", "cpuset", "memory", "pids")
"""The controllers that the kubelet needs in its cgroup, under cgroup v2."""

_DEATH_SECONDS = 120.0
"""The time for killed processes to die.

They take milliseconds; the limit keeps a process stuck in the kernel from hanging the tests.
"""

_CGROUP_SECONDS = 30.0
"""The time until the kernel reports a cgroup as empty after its processes have died."""

# From <linux/prctl.h>, <linux/sched.h> and <linux/mount.h>.
_PR_SET_CHILD_SUBREAPER = 36
_CLONE_NEWNS = 0x00020000
_MNT_DETACH = 2
_MS_BIND, _MS_REC, _MS_PRIVATE = 0x1000, 0x4000, 0x40000

_libc = ctypes.CDLL(None, use_errno=True)


@contextmanager
def surroundings(folder: Path) -> Iterator[None]:
    """Enter the environment of a node's processes. On exit, kill all descendants, orphans too."""
    call_libc("prctl", _PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    with cgroup(folder.name), _own_mounts(folder):
        try:
            yield
        finally:
            _kill_descendants()


def _kill_descendants() -> None:
    deadline = time.monotonic() + _DEATH_SECONDS
    while time.monotonic() < deadline:
        # When a shim dies, its containers become our children.
        for pid in _children(os.getpid()):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        try:
            while os.waitpid(-1, os.WNOHANG) != (0, 0):
                pass
        except ChildProcessError:
            return
        time.sleep(0.01)


def cut_power() -> None:
    """Kill all other processes of a node, and remove what a host keeps only in memory. Runs on that node."""
    folder = Path.cwd()
    while others := set(_children(os.getppid())) - {os.getpid()}:
        for pid in others:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        time.sleep(0.01)
    for line in reversed(Path("/proc/self/mountinfo").read_text().splitlines()):
        if (mount := line.split()[4]).startswith((f"{folder}/containerd-state/", f"{folder}/kubelet/")):
            call_libc("umount2", os.fsencode(mount), _MNT_DETACH)
    for name in ("containerd-state", "runc"):
        shutil.rmtree(folder / name)
    for hierarchy, _ in _hierarchies():
        _remove(hierarchy / folder.name / "kubepods")


def _children(parent: int) -> Iterator[int]:
    """Yield the living children of a process."""
    for entry in Path("/proc").iterdir():
        if entry.name.isdecimal():
            with contextlib.suppress(OSError):
                # The program's name is in parentheses and may contain anything.
                # State and parent come after it, and later the number of threads.
                fields = (entry / "stat").read_text().rpartition(")")[2].split()
                # A process whose first thread has ended is shown as a zombie, too.
                if int(fields[1]) == parent and (fields[0] != "Z" or int(fields[17]) > 1):
                    yield int(entry.name)


@contextmanager
def _own_mounts(folder: Path) -> Iterator[None]:
    outside = os.open("/proc/self/ns/mnt", os.O_RDONLY)
    call_libc("unshare", _CLONE_NEWNS)
    try:
        _mount(None, "/", None, _MS_REC | _MS_PRIVATE)
        for path in map(Path, OWN_FOLDERS):
            if not path.is_dir():
                _make_room(path.parent, folder)
                path.mkdir()
            _mount("tmpfs", path, "tmpfs", 0)
        for name in OWN_SETTINGS:
            setting, copy = Path("/proc/sys") / name, folder / name.replace("/", ".")
            if setting.exists():
                copy.write_text(setting.read_text())
                _mount(copy, setting, None, _MS_BIND)
        yield
    finally:
        # Return to the outer namespace, where nothing is mounted in the folder, so that it can be removed.
        call_libc("setns", outside, _CLONE_NEWNS)
        os.close(outside)


def _make_room(parent: Path, folder: Path) -> None:
    """Make a folder writable in our namespace only: mount a tmpfs over it, and bind its old entries."""
    below = folder / f"below{str(parent).replace('/', '-')}"
    if below.exists():
        return
    below.mkdir()
    _mount(parent, below, None, _MS_BIND | _MS_REC)
    _mount("tmpfs", parent, "tmpfs", 0)
    for entry in below.iterdir():
        again = parent / entry.name
        # Other programs may remove entries of /run meanwhile.
        with contextlib.suppress(FileNotFoundError):
            if entry.is_symlink():
                again.symlink_to(entry.readlink())
                continue
            if entry.is_dir():
                again.mkdir()
            else:
                again.touch()
            _mount(entry, again, None, _MS_BIND | _MS_REC)


def _mount(source: object, target: object, kind: str | None, flags: int) -> None:
    encoded = (None if text is None else os.fsencode(str(text)) for text in (source, target, kind))
    call_libc("mount", *encoded, ctypes.c_ulong(flags), None)


def call_libc(name: str, *arguments: object) -> None:
    """Call a function of the C library. Raise OSError unless it returns 0."""
    if getattr(_libc, name)(*arguments) != 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{name}{arguments}: {os.strerror(number)}")


@contextmanager
def cgroup(name: str) -> Iterator[list[Path]]:
    """Create a cgroup at the top of every hierarchy, and remove it with its children at the end."""
    folders: list[Path] = []
    for hierarchy, kind in _hierarchies():
        if kind == "cgroup2":
            _delegate(hierarchy)
        (hierarchy / name).mkdir()
        folders.append(hierarchy / name)
    try:
        yield folders
    finally:
        for folder in folders:
            _remove(folder)


def _hierarchies() -> Iterator[tuple[Path, str]]:
    """Yield the cgroup mounts and their type: `cgroup` (version 1, one per controller group) or `cgroup2`."""
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        mount, _, file_system = line.partition(" - ")
        kind = file_system.split()[0]
        if kind in ("cgroup", "cgroup2"):
            yield Path(mount.split()[4]), kind


def _delegate(hierarchy: Path) -> None:
    """Enable the controllers for cgroups below the top, as systemd does for nearly all of them."""
    offered = (hierarchy / "cgroup.controllers").read_text().split()
    enabled = (hierarchy / "cgroup.subtree_control").read_text().split()
    for controller in _CONTROLLERS:
        if controller in offered and controller not in enabled:
            (hierarchy / "cgroup.subtree_control").write_text(f"+{controller}")


def _remove(folder: Path) -> None:
    # The kernel needs a moment to notice that the last process of a cgroup has ended.
    deadline = time.monotonic() + _CGROUP_SECONDS
    for path, _, _ in os.walk(folder, topdown=False):
        while not _removed(Path(path)) and time.monotonic() < deadline:
            time.sleep(0.02)


def _removed(folder: Path) -> bool:
    try:
        folder.rmdir()
    except FileNotFoundError:
        return True
    except OSError:
        return False
    return True


def main() -> None:
    """Serve the process that started this one."""
    supervisor.main(PREFIX, surroundings)


if __name__ == "__main__":
    main()
