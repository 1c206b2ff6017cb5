"""Running pods of a usual size: about 5 kB of JSON, with their status and managed fields."""

from datetime import UTC, datetime

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import DAEMON_SETS, PODS, Object, Resource
from fivespot.core.times.instant import format_instant
from tests.bench.sheets import TAINT
from tests.support.resources import NAMESPACES

JOBS = Resource("batch", "v1", "jobs", "Job", namespaced=True)
_ACCOUNTS = Resource("", "v1", "serviceaccounts", "ServiceAccount", namespaced=True)
_BINDINGS = Resource("", "v1", "bindings", "Binding", namespaced=True)
_IMAGE = "registry.example.com/research/worker"
_CONDITIONS = ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")
_CONTAINER = {
    "name": "worker",
    "image": f"{_IMAGE}:2.14.1",
    "args": ["--queue=nightly", "--results=/scratch/results", "--log-format=json"],
    "env": [{"name": f"WORKER_SETTING_{n}", "value": f"the value of setting {n}"} for n in range(6)],
    "resources": {"requests": {"cpu": "1", "memory": "2Gi"}, "limits": {"memory": "2Gi"}},
}


async def add_owner(gateway: Gateway, resource: Resource, name: str) -> None:
    """Create a DaemonSet or a Job, in a new namespace of the same name. No controller creates its pods."""
    await gateway.create(NAMESPACES, None, {"metadata": {"name": name}})
    await gateway.create(_ACCOUNTS, name, {"metadata": {"name": name}})
    pod = {"containers": [_CONTAINER], "serviceAccountName": name}
    labels = {"app.kubernetes.io/name": name}
    if resource == DAEMON_SETS:
        pod |= {"tolerations": [{"operator": "Exists"}]}
        spec = {"selector": {"matchLabels": labels}}
    else:
        pod |= {"restartPolicy": "Never", "tolerations": [{"key": TAINT, "operator": "Exists"}]}
        spec = {}
    template = {"metadata": {"labels": labels}, "spec": pod}
    await gateway.create(resource, name, {"metadata": {"name": name}, "spec": spec | {"template": template}})


async def add_pod(gateway: Gateway, owner: Object, name: str, node: str) -> None:
    """Create a pod from the template of its owner, bound to a Node, and report that it runs."""
    meta, template = owner["metadata"], owner["spec"]["template"]
    reference = {key: owner[key] for key in ("apiVersion", "kind")} | {
        key: meta[key] for key in ("name", "uid")
    }
    metadata = {
        "name": name,
        "labels": template["metadata"]["labels"],
        "ownerReferences": [reference | {"controller": True}],
    }
    await gateway.create(PODS, meta["namespace"], {"metadata": metadata, "spec": template["spec"]})
    # Bind it as the scheduler does. After a pod that was created with `nodeName`, a Node keeps its cordon.
    binding = {"metadata": {"name": name}, "target": {"kind": "Node", "name": node}}
    await gateway.create(_BINDINGS, meta["namespace"], binding)
    await report_running(gateway, meta["namespace"], name)


async def report_running(gateway: Gateway, namespace: str, name: str, restarts: int = 0) -> None:
    """Write the status of a running pod, as its kubelet does."""
    now = format_instant(datetime.now(UTC).replace(microsecond=0))
    container = {
        "name": _CONTAINER["name"],
        "image": _CONTAINER["image"],
        "imageID": f"{_IMAGE}@sha256:{'5' * 64}",
        "containerID": f"containerd://{'c' * 64}",
        "ready": True,
        "started": True,
        "restartCount": restarts,
        "state": {"running": {"startedAt": now}},
    }
    status = {
        "phase": "Running",
        "startTime": now,
        "hostIP": "192.0.2.1",
        "podIP": "198.51.100.1",
        "conditions": [{"type": each, "status": "True", "lastTransitionTime": now} for each in _CONDITIONS],
        "containerStatuses": [container],
    }
    await gateway.merge_patch(PODS, namespace, name, {"status": status}, "status", field_manager="kubelet")
