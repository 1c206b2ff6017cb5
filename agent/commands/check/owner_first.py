"""Collects what the host shows for the warnings of `5spot-agent check` about `ownerFirst`."""

import os
from collections.abc import Iterator
from pathlib import Path

from fivespot.adapters.node.originals import kernel_text
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.service import OWNER_FIRST_UNIT
from fivespot.core.agent.matching.process import is_pod_cgroup
from fivespot.core.agent.resources.rivals import EARLYOOM, earlyoom_warnings, scheduler_warnings


def owner_first_warnings(procfs: Procfs, root: Path = Path("/")) -> Iterator[str]:
    """Yield what defeats `ownerFirst` on the host with this root folder; nothing without its unit."""
    if not os.path.lexists(root / OWNER_FIRST_UNIT.relative_to("/")):
        return
    for arguments in _earlyooms(procfs):
        yield from earlyoom_warnings(arguments, kernel_text(f"{procfs.root}/meminfo"))
    sched_ext = root / "sys/kernel/sched_ext"
    yield from scheduler_warnings(kernel_text(sched_ext / "state"), kernel_text(sched_ext / "root/ops"))


def _earlyooms(procfs: Procfs) -> Iterator[list[str]]:
    """Yield the arguments of each earlyoom outside the pods. Read no other command line: that can hang."""
    try:
        pids = procfs.pids()
    except OSError:
        # The test of the processes reports this.
        return
    for pid in pids:
        folder = f"{procfs.root}/{pid}"
        if kernel_text(f"{folder}/comm").strip() != EARLYOOM:
            continue
        in_pod = is_pod_cgroup(kernel_text(f"{folder}/cgroup").encode())
        if not in_pod and (cmdline := kernel_text(f"{folder}/cmdline")):
            yield cmdline.split("\0")[1:]
