"""A network namespace for a whole cluster. No link leaves it, so no engine reaches another machine."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from pyroute2 import IPRoute

from tests.support.controlplane.commands import OUTSIDE
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.outside import reachable
from tests.support.controlplane.processes import SupervisedProcesses
from tests.support.node.host import call_libc

ADDRESS = OUTSIDE[0]
"""The address of the DNS server and of the API server, for pods."""
SERVICE_RANGE = f"--service-cluster-ip-range={ADDRESS.rpartition('.')[0]}.0/24"
"""With this flag, the Service `kubernetes` has ADDRESS, and needs no kube-proxy."""

_CLONE_NEWNET = 0x4000_0000


@contextmanager
def closed_network() -> Iterator[None]:
    """Move this thread into a new namespace during the block. New threads and processes inherit that."""
    with Path("/proc/thread-self/ns/net").open() as outer:
        call_libc("unshare", _CLONE_NEWNET)
        try:
            Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
            with IPRoute() as route:
                route.link("set", ifname="lo", state="up")
            yield
        finally:
            call_libc("setns", outer.fileno(), _CLONE_NEWNET)


@contextmanager
def cluster_services(plane: ControlPlane, coredns: Path) -> Iterator[None]:
    """Serve the API and the cluster's names at ADDRESS during the block."""
    with reachable(plane, ADDRESS), closing(SupervisedProcesses()) as processes:
        (corefile := processes.folder / "Corefile").write_text(
            f"cluster.local {{\nbind {ADDRESS}\nkubernetes {{\nkubeconfig {plane.admin_kubeconfig}\n}}\n}}\n"
        )
        processes.start("coredns", [str(coredns), "-conf", str(corefile)])
        yield
