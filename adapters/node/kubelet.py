"""Reads where the kubelet and the pods of a host run. `core.agent.owner.ending_pods` has the rules."""

import os
from pathlib import Path
from typing import Final

from fivespot.adapters.node.proc_files import ProcessFiles
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.workers import call_in_worker
from fivespot.core.agent.matching.process import DEAD_STATES
from fivespot.core.agent.owner.ending_pods import HostProcess
from fivespot.core.kubernetes.distributions import DISTRIBUTIONS, KUBELET_PROCESSES

_ENABLED: Final = Path("/etc/systemd/system/multi-user.target.wants")


def host_processes(procfs: Procfs) -> list[HostProcess]:
    """Return each running process. This reads no command line."""

    def read(pid: int) -> HostProcess | None:
        files = ProcessFiles(procfs.root, pid)
        stat = files.stat_or_none()
        if stat is None or stat.state in DEAD_STATES:
            return None
        return HostProcess(files.content("cgroup") or b"", stat.comm in KUBELET_PROCESSES, pid, stat.ppid)

    def read_all() -> list[HostProcess]:
        processes = map(read, procfs.pids())
        return [process for process in processes if process]

    return call_in_worker(read_all)


def enabled_service() -> str:
    """Return the kubelet's unit that starts at a boot; empty if no known one does."""
    services = (each.service for each in DISTRIBUTIONS if each.service)
    return next((name for name in services if os.path.islink(_ENABLED / name)), "")
