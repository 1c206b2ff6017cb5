"""What 5-Spot knows of each distribution of Kubernetes. No other module names their files and labels.

The values are the defaults in their sources and manuals; only k0s and kubeadm have been run. The node
agent imports this module, so it imports nothing.
"""

from typing import Final, NamedTuple

K0S_SERVICE: Final = "k0sworker.service"
_ROLE: Final = "node-role.kubernetes.io"
_USUAL_LABELS: Final = (f"{_ROLE}/control-plane", f"{_ROLE}/master")


class Distribution(NamedTuple):
    """One distribution.

    Attributes:
        kubelet_kubeconfig: the path of the kubelet's kubeconfig. It exists from a host's join until its
            reset.
        service: the systemd unit that runs the kubelet of a worker; empty without systemd.
        admin_kubeconfig: the path of the administrator's kubeconfig on a host of the control plane; empty if
            the distribution has none.
        process: the name, as in /proc/PID/comm, of the process that is or contains the kubelet of a worker.
        control_plane_labels: each one marks a Node of the control plane, whatever its value.
        api_port: the port of the API server itself, which is the port that a NetworkPolicy sees.
    """

    name: str
    kubelet_kubeconfig: str
    service: str
    admin_kubeconfig: str
    process: str = "kubelet"
    control_plane_labels: tuple[str, ...] = _USUAL_LABELS
    api_port: int = 6443


DISTRIBUTIONS: Final = (
    Distribution(
        name="k0s",
        kubelet_kubeconfig="/var/lib/k0s/kubelet.conf",
        service=K0S_SERVICE,
        admin_kubeconfig="/var/lib/k0s/pki/admin.conf",
    ),
    Distribution(
        name="kubeadm",
        kubelet_kubeconfig="/etc/kubernetes/kubelet.conf",
        service="kubelet.service",
        admin_kubeconfig="/etc/kubernetes/admin.conf",
    ),
    Distribution(
        name="k3s",
        kubelet_kubeconfig="/var/lib/rancher/k3s/agent/kubelet.kubeconfig",
        service="k3s-agent.service",
        admin_kubeconfig="/etc/rancher/k3s/k3s.yaml",
        process="k3s-agent",
        control_plane_labels=(*_USUAL_LABELS, f"{_ROLE}/etcd"),
    ),
    Distribution(
        name="RKE2",
        kubelet_kubeconfig="/var/lib/rancher/rke2/agent/kubelet.kubeconfig",
        service="rke2-agent.service",
        admin_kubeconfig="/etc/rancher/rke2/rke2.yaml",
        # `controlplane` is the spelling of its predecessor, RKE.
        control_plane_labels=(*_USUAL_LABELS, f"{_ROLE}/etcd", f"{_ROLE}/controlplane"),
    ),
    Distribution(
        name="MicroK8s",
        kubelet_kubeconfig="/var/snap/microk8s/current/credentials/kubelet.config",
        service="snap.microk8s.daemon-kubelite.service",
        admin_kubeconfig="/var/snap/microk8s/current/credentials/client.config",
        process="kubelite",
        # Every Node has it, unless it has joined with --worker.
        control_plane_labels=("node.kubernetes.io/microk8s-controlplane",),
        api_port=16443,
    ),
    Distribution(
        name="Talos",
        kubelet_kubeconfig="/etc/kubernetes/kubeconfig-kubelet",
        service="",
        admin_kubeconfig="",
    ),
)
"""The agent takes the first kubeconfig that exists. So add at the end, or installed agents may switch."""

KUBELET_KUBECONFIGS: Final = tuple(each.kubelet_kubeconfig for each in DISTRIBUTIONS)
KUBELET_PROCESSES: Final = frozenset(each.process.encode() for each in DISTRIBUTIONS)
KUBERNETES_EXECUTABLES: Final = (
    rb"^/(?:var/lib/k0s|var/lib/rancher|snap/microk8s)/"
    rb"|/(?:kube-[a-z-]+|kubeadm|kubelite|k3s-[a-z]+|rke2|etcd|cri-dockerd|containerd-[^/]+)$"
)
"""A regular expression for the paths of what the distributions run outside pods."""
CONTROL_PLANE_LABELS: Final = tuple(
    dict.fromkeys(label for each in DISTRIBUTIONS for label in each.control_plane_labels)
)
SYSTEMD_DISTRIBUTIONS_TEXT: Final = ", ".join(each.name for each in DISTRIBUTIONS if each.service)
"""The distributions on whose hosts the agent can be installed, for help texts."""

K0S_BALANCER_KUBECONFIG: Final = "/run/k0s/nllb/kubeconfig.yaml"
"""Exists only with k0s's running node-local balancer (pkg/component/worker/nllb/reconciler.go).

Then kubelet.conf names only one controller, which may be down. The balancer is a pod, and may be down too.
"""

K0S_KUBELET_PID_FILE: Final = "/run/k0s/kubelet.pid"
"""Written at each start of the kubelet (pkg/supervisor/supervisor.go)."""

K3S_BALANCER_LABEL: Final = "svccontroller.k3s.cattle.io/svcname"
"""Marks the DaemonSets that ServiceLB generates (pkg/cloudprovider/servicelb.go)."""
K3S_BALANCER_NODE_LABEL: Final = "svccontroller.k3s.cattle.io/enablelb"
"""Once any Node has this label, ServiceLB runs only on the Nodes where it is `true`."""

MICROK8S_ENABLE_RBAC: Final = "microk8s enable rbac"
