"""Pods of borrowers on the desk of a lab, the workloads that replace them, and a kubelet that starts them."""

import asyncio
import itertools
from collections.abc import Sequence

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core.names import GIVE_UP_LABEL
from tests.support.site.lab import Lab
from tests.support.site.node_controllers import tolerations
from tests.support.site.scenario import DESK

GRACE = 600
OPTS_IN = {GIVE_UP_LABEL: "true"}
_API_VERSIONS = {"Job": "batch/v1", "ReplicaSet": "apps/v1"}


class Borrowers:
    """Each pod ignores SIGTERM, and has a long grace period. Its name is `APP` or `APP-NUMBER`.

    Attributes:
        replicas: the number of pods of each workload that is pinned to the desk.
    """

    def __init__(self, here: Lab) -> None:
        self.replicas: dict[str, int] = {}
        self._here, self._store = here, here.child.world.store
        self._templates: dict[str, Object] = {}
        self._numbers = itertools.count(1)
        self._store.listen(self._changed)

    def add(
        self,
        name: str,
        *,
        kind: str = "Job",
        labels: Object | None = None,
        claims: Sequence[str] = (),
        unreachable: int | None = 300,
        not_ready: int | None = 300,
    ) -> None:
        """Create a pod whose controller is of this kind, and has the name of its app."""
        app = name.partition("-")[0]
        owner = {"apiVersion": _API_VERSIONS[kind], "kind": kind, "name": app, "uid": app, "controller": True}
        meta = {"name": name, "labels": {"app": app, **(labels or {})}, "ownerReferences": [owner]}
        spec = {
            "nodeName": DESK,
            "containers": [{"name": "c", "image": "i"}],
            "terminationGracePeriodSeconds": GRACE,
            "tolerations": tolerations(unreachable=unreachable, not_ready=not_ready),
            "volumes": [{"name": it, "persistentVolumeClaim": {"claimName": it}} for it in claims],
        }
        self._here.others.slow_pods.add(name)
        self._here.child.create("v1", "pods", {"metadata": meta, "spec": spec}, "default")

    def pin(self, app: str, replicas: int = 1, **template: object) -> None:
        """Add a workload that puts each replacement on the desk. A Job replaces only a Failed pod."""
        self.replicas[app], self._templates[app] = replicas, template
        self._reconcile()

    def pods(self, app: str) -> list[Object]:
        return [pod for _, pod in self._store.items("pods") if pod["metadata"]["labels"]["app"] == app]

    def phase(self, name: str) -> str | None:
        pod = self._store.get("pods", ("default", name))
        return pod and pod["status"]["phase"]

    def _changed(self, change: Revision) -> None:
        if change.resource in ("nodes", "pods"):
            asyncio.get_running_loop().call_later(0.05, self._reconcile)

    def _reconcile(self) -> None:
        if not self._here.node():
            return
        for app, count in self.replicas.items():
            for _ in range(count - sum(map(_counts, self.pods(app)))):
                self.add(f"{app}-{next(self._numbers)}", **self._templates[app])
        for key, pod in self._store.items("pods"):
            is_new = pod["status"]["phase"] == "Pending" and "deletionTimestamp" not in pod["metadata"]
            if is_new and DESK not in self._here.others.asleep:
                started = {"phase": "Running", "startTime": self._here.child.world.now()}
                ready = {"conditions": [{"type": "Ready", "status": "True"}]}
                self._store.put("pods", key, pod | {"status": started | ready})


def _counts(pod: Object) -> bool:
    if pod["metadata"]["ownerReferences"][0]["kind"] == "Job":
        return pod["status"]["phase"] != "Failed"
    return "deletionTimestamp" not in pod["metadata"]


def attach_volume(here: Lab, claim: str) -> None:
    """Attach the disk of a claim to the desk."""
    reference = {"namespace": "default", "name": claim}
    volume = {"csi": {"driver": "disks", "volumeHandle": claim}, "claimRef": reference}
    here.child.create("v1", "persistentvolumes", {"metadata": {"name": claim}, "spec": volume})
    spec = {"attacher": "disks", "nodeName": DESK, "source": {"persistentVolumeName": claim}}
    made = here.child.create(
        "storage.k8s.io/v1", "volumeattachments", {"metadata": {"name": claim}, "spec": spec}
    )
    store, node = here.child.world.store, here.node()
    store.put("volumeattachments.storage.k8s.io", ("", claim), made | {"status": {"attached": True}})
    listed = {"volumesAttached": [{"name": f"kubernetes.io/csi/disks^{claim}", "devicePath": ""}]}
    store.put("nodes", ("", DESK), node | {"status": node["status"] | listed})
