"""A kube-scheduler, for tests whose pods belong to a ReplicaSet or DaemonSet."""

from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.processes import StoppedAtTheEnd, SupervisedProcesses
from tests.support.node.binaries import NodePrograms


class Scheduler(StoppedAtTheEnd):
    """A kube-scheduler that runs from construction until `stop`. It is not awaited: pending pods wait."""

    def __init__(self, plane: ControlPlane, programs: NodePrograms) -> None:
        self._processes = SupervisedProcesses()
        (port,) = free_ports(1)
        command = [
            str(programs.kubernetes / "kube-scheduler"),
            f"--kubeconfig={plane.kubeconfig('system:kube-scheduler')}",
            "--bind-address=127.0.0.1",
            f"--secure-port={port}",
            f"--cert-dir={self._processes.folder / 'certs'}",
            "--leader-elect=false",
        ]
        self._processes.start("kube-scheduler", command)

    def stop(self) -> None:
        """Stop the scheduler. A second call does nothing."""
        self._processes.close()
