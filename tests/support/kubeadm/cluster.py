"""A cluster of `kubeadm init` on one host and `kubeadm join` on a second. Both are containers with Debian 13.

It has kubeadm's defaults: static pods, RBAC, NodeRestriction, the taint of the control plane, a bootstrap
token, and a kubelet that rotates its certificate. These things are not as in a user's cluster:

* There is no registry. The images have kubeadm's names, but are packed from the programs of the other live
  tests. busybox is the pause container.
* CoreDNS and kube-proxy are left out. Pods have the CNI plugin `ptp`, and no routes between hosts.
* The hosts reach only each other. A command of this machine reaches them with the prefix `inside`.
* The kubelet's kernel settings are plain files, and its /dev/kmsg is empty.
* The kubelet evicts no pods and removes no images for a full disk, because the disk is this machine's.
* containerd gives no container a lower OOM score than its own. Without CAP_SYS_RESOURCE, the kubelet
  cannot lower its own either.
* On a machine with cgroup v1, the hosts' systemd has cgroup v2 without controllers. Then containerd, the
  kubelet and kubeadm get a view of cgroup v1, with the driver `cgroupfs` and `failCgroupV1: false`.
* kubeadm's check of the system only warns: it refuses cgroup v1, and needs the kernel's configuration.
"""

import json
import shlex
from pathlib import Path
from typing import Any

import yaml

from tests.support.controlplane.kubectl import run_kubectl
from tests.support.kubeadm.binaries import kubernetes_version
from tests.support.kubeadm.hosts import CGROUP_V1, KubeadmHost, connect

_ONLY_WARN = "--ignore-preflight-errors=SystemVerification"


def _configuration() -> str:
    kubeadm = {"apiVersion": "kubeadm.k8s.io/v1beta4"}
    kubelet = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "evictionHard": {"memory.available": "100Mi", "nodefs.available": "0%", "imagefs.available": "0%"},
        "imageGCHighThresholdPercent": 100,
    }
    return yaml.safe_dump_all(
        [
            # Without a version, kubeadm asks the internet for the newest.
            kubeadm | {"kind": "ClusterConfiguration", "kubernetesVersion": kubernetes_version()},
            kubelet | ({"cgroupDriver": "cgroupfs", "failCgroupV1": False} if CGROUP_V1 else {}),
        ]
    )


class KubeadmCluster:
    """The cluster of two new hosts. It ends with them.

    Args:
        server: the host of the control plane.
        worker: the host that joins.
        programs: the folders that have kubectl and the programs of the control plane.
        folder: an empty folder for the administrator's files.
    """

    def __init__(self, server: KubeadmHost, worker: KubeadmHost, programs: list[Path], folder: Path) -> None:
        self.inside = ("nsenter", f"--target={server.pid}", "--net", "--")
        """A prefix that runs a command of this machine in the network of the cluster."""
        self.admin_kubeconfig = folder / "admin.conf"
        self._programs = {file.name: file for place in programs for file in place.iterdir()}
        connect(server, worker)
        for host in (server, worker):
            host.start_runtime()
        self._init(server)
        join = shlex.split(server.kubeadm("token", "create", "--print-join-command"))
        worker.kubeadm(*join[1:], _ONLY_WARN)
        self.kubectl("wait", "--for=condition=Ready", "nodes", "--all", "--timeout=300s")

    def _init(self, server: KubeadmHost) -> None:
        (server.root / "root/kubeadm.yaml").write_text(_configuration())
        config = "--config=/root/kubeadm.yaml"
        for image in server.kubeadm("config", "images", "list", config).split():
            name = image.rpartition("/")[2].partition(":")[0]
            if name in self._programs:
                server.load_image(image, self._programs[name])
            elif name == "pause":
                server.load_image(image)
        server.kubeadm("init", config, "--skip-phases=addon", _ONLY_WARN)
        self.admin_kubeconfig.touch(mode=0o600)
        self.admin_kubeconfig.write_text((server.root / "etc/kubernetes/admin.conf").read_text())

    def kubectl(self, *args: str, input: str | None = None, check: bool = True) -> str:  # noqa: A002
        """See ControlPlane.kubectl."""
        program = (*self.inside, str(self._programs["kubectl"]))
        home = self.admin_kubeconfig.parent
        return run_kubectl(program, args, self.admin_kubeconfig, home, text=input or "", check=check)

    def get(self, kind: str, name: str | None = None, *, namespace: str = "default", fields: str = "") -> Any:
        """See ControlPlane.get."""
        which = (f"--field-selector={fields}",) if name is None else (name, "--ignore-not-found")
        found = json.loads(self.kubectl("get", kind, *which, "-n", namespace, "-o", "json") or "null")
        return found["items"] if name is None else found
