"""Collects what the host shows for the warnings of `5spot-agent check` about `ownerFirst`."""

import os
from collections.abc import Iterator
from pathlib import Path

from fivespot.adapters.node.desktop import host_processes
from fivespot.adapters.node.originals import kernel_text
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.service import OWNER_FIRST_UNIT
from fivespot.core.agent.resources.rivals import EARLYOOM, earlyoom_warnings, scheduler_warnings


def owner_first_warnings(procfs: Procfs, root: Path = Path("/")) -> Iterator[str]:
    """Yield a warning for each program that defeats `ownerFirst`; none if that service is not installed."""
    if not os.path.lexists(root / OWNER_FIRST_UNIT.relative_to("/")):
        return
    for arguments in _earlyooms(procfs):
        yield from earlyoom_warnings(arguments, kernel_text(f"{procfs.root}/meminfo"))
    sched_ext = root / "sys/kernel/sched_ext"
    yield from scheduler_warnings(kernel_text(sched_ext / "state"), kernel_text(sched_ext / "root/ops"))


def _earlyooms(procfs: Procfs) -> Iterator[list[str]]:
    """Yield the arguments of each earlyoom. Read no other command line: that can hang."""
    for folder in host_processes(procfs, EARLYOOM):
        if cmdline := kernel_text(folder / "cmdline"):
            yield cmdline.split("\0")[1:]
