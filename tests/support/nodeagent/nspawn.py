"""The parent process of systemd-nspawn: the supervisor of `tests.support.controlplane`, in its own cgroup.

It needs only the standard library.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.support.controlplane import supervisor
from tests.support.node.host import cgroup

_HIERARCHIES = frozenset({"cgroup", "systemd", "unified", "cpu", "cpuacct", "cpu,cpuacct", "blkio", "memory"})
_MEMORY = 2**31
"""The bytes that a host may use."""


@contextmanager
def surroundings(folder: Path) -> Iterator[None]:
    """Enter a new cgroup, because systemd-nspawn leaves its cgroups behind in the current one."""
    with cgroup(folder.name) as folders:
        # Only move into the hierarchies that systemd uses, and those with weights or limits.
        # Others would refuse the process.
        own = [path for path in folders if path.parent.name in _HIERARCHIES]
        for file in (path / name for path in own for name in ("memory.max", "memory.limit_in_bytes")):
            if file.exists():
                file.write_text(str(_MEMORY))
        _move(own)
        try:
            yield
        finally:
            _move([path.parent for path in own])


def _move(cgroups: list[Path]) -> None:
    for path in cgroups:
        (path / "cgroup.procs").write_text(str(os.getpid()))


def main() -> None:
    """Serve the process that started this one."""
    supervisor.main("5spot-systemd-", surroundings)
