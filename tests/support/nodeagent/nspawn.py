"""The parent process of systemd-nspawn: the supervisor of `tests.support.controlplane`, in its own cgroup.

It needs only the standard library.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.support.controlplane import supervisor
from tests.support.node.host import cgroup

_MEMORY = 2**31
"""The bytes that a host may use."""


@contextmanager
def surroundings(folder: Path) -> Iterator[None]:
    """Enter a new cgroup, because systemd-nspawn leaves its cgroups behind in the current one."""
    with cgroup(folder.name) as folders:
        # A new cpuset of cgroup v1 is empty, and refuses processes.
        for path in (path for path in folders if path.parent.name == "cpuset"):
            for name in ("cpuset.cpus", "cpuset.mems"):
                (path / name).write_text((path.parent / name).read_text())
        for file in (path / name for path in folders for name in ("memory.max", "memory.limit_in_bytes")):
            if file.exists():
                file.write_text(str(_MEMORY))
        _move(folders)
        try:
            yield
        finally:
            _move([path.parent for path in folders])


def _move(cgroups: list[Path]) -> None:
    for path in cgroups:
        (path / "cgroup.procs").write_text(str(os.getpid()))


def main() -> None:
    """Serve the process that started this one."""
    supervisor.main("5spot-systemd-", surroundings)
