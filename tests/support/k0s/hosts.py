"""Hosts with the program k0s, on one bridge in a closed network."""

import uuid
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from pyroute2 import IPRoute

from tests.support.engines.network import closed_network
from tests.support.k0s.programs import K0sPrograms
from tests.support.kubeadm.hosts import NSPAWN_OPTIONS, address, node_files
from tests.support.nodeagent.systemd_host import SystemdHost, write_files

K0S = "/usr/local/bin/k0s"
KUBERNETES = "/opt/kubernetes"
BRIDGE_ADDRESS = address(1)
"""The address at which hosts reach the test's own servers."""

_BRIDGE = "hosts"


@contextmanager
def bridged_network() -> Iterator[None]:
    """Move this thread into a `closed_network` with a bridge for hosts."""
    with closed_network():
        with IPRoute() as kernel:
            # Without its own hardware address, a bridge may get another one with each new port.
            kernel.link("add", kind="bridge", ifname=_BRIDGE, address="02:00:00:00:00:01")
            (bridge,) = kernel.link_lookup(ifname=_BRIDGE)
            kernel.addr("add", index=bridge, address=BRIDGE_ADDRESS, prefixlen=24)
            kernel.link("set", index=bridge, state="up")
        yield


class K0sHost(SystemdHost):
    """A host of a `bridged_network`, with the address of its `number`."""

    def __init__(self, programs: K0sPrograms, name: str, number: int) -> None:
        self.name = name
        self.address = address(number)
        self._number = number
        self._programs = programs
        super().__init__(programs.system, self._prepare)
        try:
            self._set_up()
        except BaseException:
            self.stop()
            raise

    def shell(self, *lines: str) -> str:
        """Run lines as root, in the host's own namespaces and cgroups. Stop at the first failure."""
        return self.run_as_service("bash", "-ec", "\n".join(lines), options=["--expand-environment=no"])

    def journal(self, unit: str, lines: int = 30) -> str:
        """Return the end of a service's log."""
        return self.run("journalctl", f"--unit={unit}", f"--lines={lines}", "--no-pager", check=False)

    def _prepare(self, root: Path) -> Sequence[str]:
        """Change the root folder before the boot, and return options for systemd-nspawn."""
        write_files(root, node_files(self.name, self._number) | {"etc/machine-id": f"{uuid.uuid4().hex}\n"})
        # k0s starts its own containerd.
        for unit in ("containerd.service", "apt-daily.timer", "apt-daily-upgrade.timer", "fstrim.timer"):
            (root / "etc/systemd/system" / unit).symlink_to("/dev/null")
        return [
            *NSPAWN_OPTIONS,
            f"--machine={root.parent.name.replace('_', '0')}",
            f"--bind-ro={self._programs.k0s}:{K0S}",
            f"--bind-ro={self._programs.kubernetes}:{KUBERNETES}",
        ]

    def _set_up(self) -> None:
        """Finish the host after its boot."""
        with IPRoute() as kernel:
            (bridge,) = kernel.link_lookup(ifname=_BRIDGE)
            kernel.link("add", kind="veth", ifname=self.name, peer={"ifname": "eth0", "net_ns_pid": self.pid})
            kernel.link("set", ifname=self.name, master=bridge, state="up")
        self.shell(
            f"ip address add {self.address}/24 dev eth0",
            "ip link set eth0 up",
            f"ip route add default via {BRIDGE_ADDRESS}",
        )
