"""Hosts that are ready for kubeadm: containerd and the kubelet are services of their systemd."""

import functools
import json
import shutil
from collections.abc import Sequence
from pathlib import Path

from pyroute2 import IPRoute

from tests.support.node import images
from tests.support.node.binaries import NodePrograms
from tests.support.node.host import OWN_SETTINGS
from tests.support.nodeagent.systemd_host import Prepare, SystemdHost, write_files

CGROUP_V1 = not Path("/sys/fs/cgroup/cgroup.controllers").exists()
"""Whether this machine has its controllers in cgroup v1, where the hosts' systemd cannot use them."""
WITH_CONTROLLERS = "/usr/local/bin/with-controllers"
"""A script on each host. It runs a command that needs the controllers of cgroups."""

NSPAWN_OPTIONS = (
    "--private-network",
    "--resolv-conf=off",
    # runc gives each container a keyring, and filters its devices with BPF.
    "--system-call-filter=@keyring bpf",
    # A shutdown would wait 90 seconds for the pause containers, which ignore SIGTERM.
    "--kill-signal=SIGKILL",
)
_CRI = "plugins.'io.containerd.cri.v1"


def _with_controllers() -> str:
    """Return that script. The host's cgroup namespace confines the new mounts to its own cgroups."""
    if not CGROUP_V1:
        return '#!/bin/sh\nexec "$@"\n'
    hierarchies = (line.split(":")[1] for line in Path("/proc/self/cgroup").read_text().splitlines())
    controllers = " ".join(name for name in hierarchies if name and not name.startswith("name="))
    # All other mounts stay shared, because containerd has to see the kubelet's volumes.
    return f"""\
#!/bin/sh
exec unshare --mount --propagation=unchanged sh -ec '
mount --make-rslave /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
for name in {controllers}; do
    mount --mkdir -t cgroup -o $name cgroup /sys/fs/cgroup/$name
done
exec "$@"' sh "$@"
"""


def node_files(name: str, number: int) -> dict[str, str]:
    """Return the files that a host needs for any kubelet, by their paths below its root folder."""
    pods = {"type": "host-local", "ranges": [[{"subnet": f"10.244.{number}.0/24"}]]}
    network = {"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": pods}]}
    return {
        "etc/hostname": f"{name}\n",
        "etc/hosts": f"127.0.0.1 localhost\n{address(number)} {name}\n",
        # The host reaches no name server.
        "etc/resolv.conf": "",
        "etc/cni/net.d/pods.conflist": json.dumps(network),
        WITH_CONTROLLERS.lstrip("/"): _with_controllers(),
    }


def _files(name: str, number: int) -> dict[str, str]:
    return node_files(name, number) | {
        "etc/containerd/config.toml": f"""\
version = 3
[{_CRI}.images'.pinned_images]
sandbox = '{images.NAME}'
[{_CRI}.runtime']
# Where CAP_SYS_RESOURCE is missing, runc cannot lower the score.
restrict_oom_score_adj = true
[{_CRI}.runtime'.cni]
bin_dirs = ['/usr/lib/cni']
[{_CRI}.runtime'.containerd.runtimes.runc.options]
SystemdCgroup = {json.dumps(not CGROUP_V1)}
""",
        "usr/lib/systemd/system/containerd.service": f"""\
[Service]
Type=notify
ExecStart={WITH_CONTROLLERS} /usr/bin/containerd
Delegate=yes
KillMode=process
""",
        # The unit and the drop-in of Kubernetes' own packages, as one file.
        "usr/lib/systemd/system/kubelet.service": f"""\
[Unit]
StartLimitIntervalSec=0
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart={WITH_CONTROLLERS} /usr/bin/kubelet --config=/var/lib/kubelet/config.yaml \\
    --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf \\
    $KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=10
[Install]
WantedBy=multi-user.target
""",
    }


def address(number: int) -> str:
    """Return the address of a host, from a range for documentation (RFC 5737)."""
    return f"192.0.2.{number}"


def hide_kernel(host: SystemdHost) -> None:
    """Keep the host's kubelet from reading the log of this machine's kernel, and from its settings."""
    (host.root / "dev/kmsg").symlink_to("null")
    for name in (name for name in OWN_SETTINGS if not name.startswith("net/")):
        copy = f"/run/{name.replace('/', '.')}"
        host.run("sh", "-c", f"cat /proc/sys/{name} >{copy} && mount --bind {copy} /proc/sys/{name}")


class KubeadmHost(SystemdHost):
    """A host that has its own network, with the address of its `number` after `connect`."""

    def __init__(
        self,
        system: Path,
        programs: NodePrograms,
        kubeadm: Path,
        *,
        name: str,
        number: int,
        prepare: Prepare = lambda _root: (),
    ) -> None:
        self.address = address(number)
        self._busybox = programs.busybox
        installed = (kubeadm, programs.kubernetes / "kubelet", *programs.containerd.iterdir())
        super().__init__(system, functools.partial(_prepare, _files(name, number), installed, prepare))

    def start_runtime(self) -> None:
        """Start containerd with the image for pause containers, and enable the kubelet."""
        hide_kernel(self)
        self.run("sysctl", "net.ipv4.ip_forward=1")
        self.run("systemctl", "start", "containerd")
        self.run("systemctl", "enable", "kubelet")
        self.load_image(images.NAME)

    def load_image(self, name: str, *programs: Path) -> None:
        """Give containerd an image of this name, with busybox and these programs."""
        images.pack(self._busybox, self.root / "var/tmp/image.tar", name, programs)
        self.run_as_service("ctr", "--namespace=k8s.io", "images", "import", "/var/tmp/image.tar")
        (self.root / "var/tmp/image.tar").unlink()

    def kubeadm(self, *arguments: str) -> str:
        """Run kubeadm as root, and return its output."""
        return self.run_as_service(WITH_CONTROLLERS, "kubeadm", *arguments)


def _prepare(files: dict[str, str], programs: Sequence[Path], more: Prepare, root: Path) -> list[str]:
    write_files(root, files)
    for program in programs:
        shutil.copy(program, root / "usr/bin")
    return [*NSPAWN_OPTIONS, *more(root)]


def connect(first: KubeadmHost, second: KubeadmHost) -> None:
    """Connect two hosts by a pair of links. It ends with them, and this machine sees neither link."""
    near, far = ({"ifname": "eth0", "net_ns_pid": host.pid} for host in (first, second))
    with IPRoute() as kernel:
        kernel.link("add", kind="veth", peer=far, **near)
    for host, other in ((first, second), (second, first)):
        host.run("ip", "address", "add", f"{host.address}/24", "dev", "eth0")
        host.run("ip", "link", "set", "eth0", "up")
        # kubeadm and the kubelet choose the address of the link that has the default route.
        host.run("ip", "route", "add", "default", "via", other.address)
