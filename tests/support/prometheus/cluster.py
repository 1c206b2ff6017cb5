"""The series of a small cluster, and simple alerts with the names, labels and delays of kube-prometheus."""

from collections.abc import Collection, Mapping

from fivespot.core.names import CLOSED_TAINT

_DAEMONS = "kube_daemonset_status_"
THEIR_RULES = [
    {"alert": name, "for": f"{minutes}m", "expr": expr}
    for name, minutes, expr in (
        ("KubeNodeNotReady", 15, "kube_node_status_condition < 1"),
        ("KubeNodeUnreachable", 15, 'kube_node_spec_taint{key=~".*unreachable"}'),
        ("KubeletInstanceUnreachable", 15, 'up{service="kubelet"} < 1'),
        ("KubePodNotReady", 15, "min by (job, namespace, pod) (kube_pod_status_ready) < 1"),
        ("TargetDown", 10, 'avg by (job, namespace, service) (up{service!=""}) < 0.9'),
        ("KubeDaemonSetMisScheduled", 15, f"{_DAEMONS}number_misscheduled >= 1"),
        (
            "KubeDaemonSetRolloutStuck",
            15,
            f"{_DAEMONS}number_unavailable + {_DAEMONS}number_misscheduled >= 1",
        ),
    )
]
THEIR_ALERTS = {rule["alert"] for rule in THEIR_RULES}

DEAD = frozenset({"not-ready", "kubelet-down", "pod-not-ready", "pod-down"})
ASLEEP = DEAD | {"closed"}
"""The state of a Node is a set of these words, and of `outdated` and `stray-pod`."""


def series(nodes: Mapping[str, Collection[str]]) -> dict[str, int]:
    """Return the samples for Nodes in these states.

    Each Node runs a pod of two DaemonSets. `exporter` tolerates all taints, and `network` only ours.
    """
    found = {}

    def add(name: str, value: int, job: str = "kube-state-metrics", **labels: str) -> None:
        pairs = "".join(f',{key}="{text}"' for key, text in labels.items())
        found[f'{name}{{job="{job}"{pairs}}}'] = int(value)

    for node, state in nodes.items():
        add(
            "kube_node_status_condition",
            "not-ready" not in state,
            node=node,
            condition="Ready",
            status="true",
        )
        add("kube_node_spec_unschedulable", 0, node=node)
        for word, key in (("closed", CLOSED_TAINT), ("not-ready", "node.kubernetes.io/unreachable")):
            if word in state:
                add("kube_node_spec_taint", 1, node=node, key=key, effect="NoSchedule")
        kubelet = {"namespace": "kube-system", "service": "kubelet", "metrics_path": "/metrics"}
        add("up", "kubelet-down" not in state, "kubelet", node=node, **kubelet)
        add("up", "pod-down" not in state, "exporter", namespace="a", service="a", pod=f"exporter-{node}")
        stray = {"database": "StatefulSet"} if "stray-pod" in state else {}
        for owner, kind in {"exporter": "DaemonSet", "network": "DaemonSet", **stray}.items():
            pod = {"namespace": "a", "pod": f"{owner}-{node}"}
            add("kube_pod_info", 1, node=node, created_by_kind=kind, created_by_name=owner, **pod)
            add("kube_pod_owner", 1, owner_kind=kind, **pod)
            add("kube_pod_status_phase", 1, phase="Running", **pod)
            add("kube_pod_status_ready", "pod-not-ready" not in state, condition="true", **pod)
    for owner in ("exporter", "network"):
        desired = [state for state in nodes.values() if owner == "exporter" or "not-ready" not in state]
        for name, count in {
            "desired_number_scheduled": len(desired),
            "updated_number_scheduled": sum("outdated" not in state for state in desired),
            "number_available": sum("pod-not-ready" not in state for state in desired),
            "number_unavailable": sum("pod-not-ready" in state for state in desired),
            "number_misscheduled": len(nodes) - len(desired),
        }.items():
            add(_DAEMONS + name, count, namespace="a", daemonset=owner)
    return found
