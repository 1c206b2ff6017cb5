"""Performs what concerns the agent's own process: its log, and its end."""

import os
import signal

from fivespot.adapters.node.procfs import NamedProcess, Procfs
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.actions import Exit, FindKubernetes, Log, SetProblem
from fivespot.core.agent.events import KubernetesSearched


def log_or_exit(telemetry: Telemetry, action: Log | SetProblem | Exit) -> None:
    """Perform an action. One thread does both, so that the log has the reason for an exit."""
    match action:
        case Log():
            telemetry.matches += action.matches
            telemetry.requests += action.requests
            telemetry.log(action.level, action.message, at=None, **dict(action.fields))
        case SetProblem():
            telemetry.problem(action.part, action.text, level=action.level)
        case Exit(is_removed=True):
            os.kill(os.getpid(), signal.SIGUSR1)
        case Exit():
            # A signal handler needs the main thread, which hangs.
            os._exit(1)


class KubernetesSearch:
    """Finds a kubelet or a pod. While the last one still runs, it reads no other process."""

    def __init__(self, procfs: Procfs) -> None:
        self._procfs = procfs
        self._last: NamedProcess | None = None

    def perform(self, _action: FindKubernetes) -> KubernetesSearched:
        """Search, and return the result."""
        self._last = self._procfs.kubernetes_process(self._last)
        if self._last is None:
            return KubernetesSearched()
        return KubernetesSearched(self._last.pid, os.fsdecode(self._last.comm))
