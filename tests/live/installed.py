"""The product as users install it: its image, the folders of deploy/, and pods on a real node."""

import base64
import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import attrs

from tests.live import product
from tests.live.product import IN_CHILD, ROOT, World
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS, OUTSIDE
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.outside import reachable
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node
from tests.support.node.scheduler import Scheduler
from tests.support.standins import crds

CLUSTER: Final = "grid"
ACCOUNTS: Final = tuple(
    f"system:serviceaccount:5spot-system:{name}" for name in ("5spot-controller", "5spot-provider")
)
CONTROLLERS: Final = (*DEFAULT_CONTROLLERS, "deployment-controller", "replicaset-controller")


@attrs.frozen
class Pods:
    """The pods of a Deployment, in place of a `Process`. They are their own `log`."""

    node: Node
    deployment: str

    @property
    def log(self) -> Pods:
        return self

    def read_text(self) -> str:
        """Return what all pods have logged, also those that have ended, except for deleted ones."""
        found = sorted((self.node.folder / "pod-logs").glob(f"5spot-system_{self.deployment}-*/*/*.log"))
        return "".join(path.read_text() for path in found)


@contextlib.contextmanager
def installed(
    start_control_plane: StartControlPlane, programs: NodePrograms, image: Path, folder: Path
) -> Iterator[World]:
    """Install 5-Spot on a cluster with one real node, and the node agent's folder on its child cluster.

    A stand-in for Cluster API starts and stops simulated hosts in the child cluster.
    """
    services = f"--service-cluster-ip-range={OUTSIDE[0].rpartition('.')[0]}.0/24"
    with (
        start_control_plane(controllers=CONTROLLERS, extra_apiserver_args=[services]) as management,
        start_control_plane() as child,
        # Pods get this address from the Service `kubernetes`.
        reachable(management, OUTSIDE[0]),
        reachable(child, OUTSIDE[1]),
        Scheduler(management, programs),
        Node(management, programs, name="rack-1", provider_id="test://rack-1") as node,
    ):
        node.load_image(image)
        crds.install(management)
        apply(management, "")
        apply(child, "node-agent")
        product.grant_roles_in_child(child)
        pods = (Pods(node, "5spot-controller"), Pods(node, "5spot-provider"))
        stand_in = product.stand_in_for(management, child, folder, None)
        stand_in.start()
        try:
            yield World(management, folder, *pods, stand_in, child)  # type: ignore[arg-type]
        finally:
            stand_in.stop()


def apply(plane: ControlPlane, folder: str) -> None:
    """Apply a folder below deploy/, as its documentation says."""
    plane.kubectl("apply", "-k", str(ROOT / "deploy" / folder))


def add_cluster(world: World, namespace: str) -> None:
    """Create a namespace with a Cluster, and grant its kubeconfig.

    The kubeconfig has only the rights of deploy/child-cluster.
    """
    kubeconfig = world.child.kubeconfig_text(IN_CHILD).replace(world.child.url, f"https://{OUTSIDE[1]}")
    metadata = {"name": f"{CLUSTER}-kubeconfig", "namespace": namespace}
    data = {"value": base64.b64encode(kubeconfig.encode()).decode()}
    cluster = {"name": CLUSTER, "namespace": namespace}
    world.apply(
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}},
        {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": cluster, "spec": {}},
        {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data},
    )


def requests(plane: ControlPlane, user: str) -> set[tuple[str, str, str]]:
    """Return verb, resource and API group of all requests of a user, except for discovery."""
    found = (
        (event["verb"].removesuffix(" (dry run)"), event["objectRef"])
        for event in plane.audit_events()
        if event["user"].get("username") == user and event.get("objectRef", {}).get("resource")
    )
    return {(verb, _named(target), target.get("apiGroup", "")) for verb, target in found}


def _named(target: dict[str, Any]) -> str:
    """Return the resource as the manual does, such as `scheduledmachines/status.5spot.finos.org`."""
    resource = "/".join(filter(None, (target["resource"], target.get("subresource"))))
    return ".".join(filter(None, (resource, target.get("apiGroup"))))


def rollout(world: World, *deployments: str) -> None:
    """Wait until all replicas of the Deployments are ready and up to date."""
    for name in deployments:
        try:
            world.plane.kubectl(
                "rollout", "status", f"deployment/{name}", "-n", "5spot-system", "--timeout=300s"
            )
        except Exception as error:
            pods = world.plane.kubectl("describe", "pods", "-n", "5spot-system")
            raise AssertionError(
                f"{error}\n{pods[-6000:]}\n{json.dumps(world.controller.log.read_text()[-3000:])}"
            ) from error
