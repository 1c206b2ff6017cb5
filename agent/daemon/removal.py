"""Ends an agent that is no longer wanted on its host. Its unit then uninstalls both services."""

import os
import signal
import time
from pathlib import Path
from typing import Final

from fivespot.adapters.node.procfs import NamedProcess, Procfs
from fivespot.agent.daemon.effects.node import Reporter
from fivespot.agent.telemetry import Telemetry

_GONE: Final = 10
"""Seconds after which a missing file counts as deleted. Before that, it may be about to be replaced."""
_RECHECK: Final = 5
"""Seconds between two checks while the agent waits for Kubernetes to end. Each one reads the Node."""


def end_when_removed(file: Path | None, reporter: Reporter | None, telemetry: Telemetry) -> None:
    """End the process when its Node loses the label of the agent, or when the host has left its cluster.

    The host has left when the file or the Node is gone, and no kubelet and no pod runs any more: pods
    outlive both. A Node that registers again has no label yet, which does not turn the agent off.
    """
    procfs, missing, node_was_gone = Procfs(), 0, False
    awaited: NamedProcess | None = None
    while True:
        missing = 0 if file is None or file.exists() else missing + 1
        if reporter is None or reporter.labelled:
            node_was_gone = False
        elif (node := reporter.loan(0).node) is None:
            node_was_gone = True
        elif not (node.labelled or node_was_gone):
            telemetry.log("info", "the Node has lost the label of the agent; the agent ends")
            break
        why = "the Node was deleted" if node_was_gone else f"{file} is gone" if missing > _GONE else ""
        before, awaited = awaited, procfs.kubernetes_process(awaited) if why else None
        if why and awaited is None:
            telemetry.log("info", f"{why}, and no kubelet or pod runs; the agent ends")
            break
        if awaited and not (before and before.pid == awaited.pid):
            text = f"{why}; the agent stays until the kubelet and all pods have ended"
            telemetry.log("warning", text, pid=awaited.pid, comm=os.fsdecode(awaited.comm))
        elif before and not why:
            telemetry.log("info", "the host is in its cluster again; the agent stays installed")
        time.sleep(_RECHECK if awaited else 1)
    os.kill(os.getpid(), signal.SIGUSR1)
