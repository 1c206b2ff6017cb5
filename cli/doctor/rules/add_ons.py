"""Recognise the DaemonSets of add-ons that reboot a host, that k3s generates, or that pods depend on."""

import re
from collections.abc import Collection
from typing import Final, NamedTuple

from fivespot.cli.doctor.rules.scheduling import Object
from fivespot.core.kubernetes.bodies import labels_of
from fivespot.core.kubernetes.distributions import K3S_BALANCER_LABEL, K3S_BALANCER_NODE_LABEL
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names


class Rebooter(NamedTuple):
    """An add-on that reboots hosts.

    Attributes:
        word: a word in the name or the image of its DaemonSet, by which it is recognised.
        when: when it reboots a host, for the message.
        remedy: how to keep it off lent Nodes.
    """

    word: str
    when: str
    remedy: str


_REBOOTERS: Final = (
    Rebooter("kured", "after an update", "keep it off these Nodes with a node affinity"),
    Rebooter(
        "self-node-remediation",
        "when it has lost the network",
        "kubectl label node {nodes} remediation.medik8s.io/exclude-from-remediation=true",
    ),
)
_SERVES_PODS: Final = re.compile(
    r"/cni(/|$)|/kubelet/(plugins|plugins_registry|device-plugins)(/|$)|^/run/xtables\.lock$"
)
"""The paths of a host that plugins for network, storage and devices mount, and kube-proxy."""


def rebooter(daemon_set: Object) -> Rebooter | None:
    """Return the known host-rebooting add-on that this DaemonSet's name or images mention; else None."""
    containers = daemon_set["spec"]["template"]["spec"].get("containers") or ()
    names = " ".join([daemon_set["metadata"]["name"], *(each.get("image") or "" for each in containers)])
    return next((it for it in _REBOOTERS if re.search(rf"\b{it.word}\b", names)), None)


def is_k3s_balancer(daemon_set: Object) -> bool:
    """Whether ServiceLB has generated this DaemonSet for a Service, so that an edit would not last."""
    return K3S_BALANCER_LABEL in labels_of(daemon_set)


def k3s_balancer_warning(names: Collection[str]) -> Remark:
    """Warn that these DaemonSets of ServiceLB can have a pod on a lent Node."""
    text = f"ServiceLB can take its Services' ports on a lent host, also by day: {join_first_names(names)}"
    fix = (
        "label each Node that should receive their traffic, and no lent one: "
        f"kubectl label node NAME {K3S_BALANCER_NODE_LABEL}=true"
    )
    return warning("ServiceLBOnLentNode", "DaemonSets", text, fix)


def serves_pods(daemon_set: Object) -> bool:
    """Whether the pods of a host get their network, storage or devices from this DaemonSet."""
    volumes = daemon_set["spec"]["template"]["spec"].get("volumes") or ()
    return any(_SERVES_PODS.search(each.get("hostPath", {}).get("path", "")) for each in volumes)
