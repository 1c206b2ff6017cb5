"""A pod on a lent Node of each way, beside its twin on an ordinary one, under Kubernetes' real controllers.

No kubelet runs. The test sets each Node's condition Ready, and Kubernetes sets the taints and ends the pods.
"""

import asyncio
import json
from collections.abc import Iterator
from datetime import UTC, datetime

import attrs
import pytest

from fivespot.core.names import CONSENT_LABEL, EXCLUDE_DISRUPTION
from fivespot.core.times.instant import format_instant
from tests.live import product
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import until
from tests.support.node.pods import pod
from tests.support.site.node_controllers import NOT_READY, UNREACHABLE, tolerations

pytestmark = pytest.mark.timeout(900)

TOLERATION = 40
GRACE = 600
MANAGER = "kube-controller-manager"
PODS = "/api/v1/namespaces/default/pods/"
ZONE = "topology.kubernetes.io/zone"


@attrs.frozen
class PlayedHosts:
    plane: ControlPlane

    def register(self, name: str, provider_id: str = "", **labels: str) -> None:
        meta = {"name": name, "labels": labels}
        node = {"apiVersion": "v1", "kind": "Node", "metadata": meta, "spec": {"providerID": provider_id}}
        self.plane.kubectl("apply", "-f", "-", input=json.dumps(node))
        self.report("True", name)

    def report(self, ready: str, *names: str) -> None:
        now = format_instant(datetime.now(UTC).replace(microsecond=0))
        condition = {"type": "Ready", "status": ready, "lastHeartbeatTime": now, "lastTransitionTime": now}
        patch = json.dumps({"status": {"conditions": [condition]}})
        self.plane.kubectl("patch", "node", *names, "--subresource=status", "-p", patch)

    async def switch_on(self, name: str, provider_id: str) -> None:
        if await asyncio.to_thread(self.plane.get, "node", name) is None:
            await asyncio.to_thread(self.register, name, provider_id)

    async def switch_off(self, name: str) -> None:
        pass


@attrs.frozen
class Trio:
    """Three Nodes, each with a pod of its name: a plain one, one of Cluster API, and an ordinary one."""

    world: product.World
    hosts: PlayedHosts
    name: str

    @property
    def nodes(self) -> list[str]:
        return [f"{self.name}-{way}" for way in ("plain", "capi", "twin")]

    def add_pod(self, node: str) -> None:
        tolerated = tolerations(unreachable=TOLERATION, not_ready=TOLERATION)
        self.world.apply(pod("default", node, node, grace=GRACE, tolerations=tolerated))
        running = json.dumps({"status": {"phase": "Running"}})
        self.world.plane.kubectl("patch", "pod", node, "--subresource=status", "-p", running)

    def report(self, ready: str, taint: str | None, *nodes: str) -> None:
        """Set the condition Ready of these Nodes or of all three, and wait for this NoExecute taint."""
        nodes = nodes or tuple(self.nodes)
        self.hosts.report(ready, *nodes)
        wanted = [taint] if taint else []
        until(f"the taint {taint}", lambda: all(self.taints(node) == wanted for node in nodes))

    def taints(self, node: str, effect: str = "NoExecute") -> list[str]:
        found = self.world.plane.get("node", node)["spec"].get("taints", ())
        return [it["key"] for it in found if it["effect"] == effect]

    def first_grace(self, node: str) -> int | None:
        """Return the grace period of a pod's first deletion, from the audit log; None if it runs on."""
        deleters = [
            event["user"]["username"]
            for event in self.world.plane.audit_events()
            if event["verb"] == "delete" and event["requestURI"].partition("?")[0] == f"{PODS}{node}"
        ]
        if not deleters:
            return None
        is_ours = deleters[0] in (product.CONTROLLER, product.IN_CHILD)
        return (
            self.world.plane.get("pod", node)["metadata"]["deletionGracePeriodSeconds"] if is_ours else GRACE
        )

    def outlast_a_toleration(self) -> None:
        """Wait until Kubernetes has deleted the pod of a further Node that falls silent only now."""
        node = f"{self.name}-witness"
        self.hosts.register(node)
        self.add_pod(node)
        self.report("Unknown", UNREACHABLE, node)
        until("the witness is deleted", lambda: self.first_grace(node))


@pytest.fixture(scope="module")
def cluster(start_control_plane, tmp_path_factory) -> Iterator[tuple[product.World, PlayedHosts]]:
    flags = ["--node-monitor-grace-period=2h", "--node-monitor-period=1s", "--node-eviction-rate=100"]
    with start_control_plane(extra_controller_manager_args=flags) as plane:
        hosts = PlayedHosts(plane)
        with product.world(plane, tmp_path_factory.mktemp("product"), hosts=hosts) as world:
            for number in range(3):
                hosts.register(f"server-{number}")
            product.namespace_with_cluster(world, "default", "grid")
            world.apply(product.open_now("default"))
            yield world, hosts


@pytest.fixture(autouse=True)
def _all_hosts_return(cluster) -> Iterator[None]:
    yield
    world, hosts = cluster
    hosts.report("True", *(it["metadata"]["name"] for it in world.plane.get("nodes")))


def gap(trio: Trio) -> None:
    trio.report("Unknown", UNREACHABLE)
    trio.report("True", None)


def long_silence(trio: Trio) -> None:
    trio.report("Unknown", UNREACHABLE)


def silence_in_a_zone_of_desks(trio: Trio) -> None:
    """Kubernetes keeps giving the plain Node's taint a new time."""
    trio.world.plane.kubectl("label", "node", trio.nodes[0], f"{ZONE}=desks")
    trio.report("Unknown", UNREACHABLE)


def outage_of_a_room(trio: Trio) -> None:
    """Each Node shares a zone with three silent Nodes of its kind, and with one server that answers."""
    plane = trio.world.plane
    neighbours = []
    for node in trio.nodes:
        plane.kubectl("label", "node", node, f"{ZONE}={node}")
        labels = plane.get("node", node)["metadata"]["labels"]
        alike = {key: value for key, value in labels.items() if key in (ZONE, EXCLUDE_DISRUPTION)}
        trio.hosts.register(f"{node}-server", **{ZONE: node})
        for number in range(3):
            neighbours.append(f"{node}-{number}")
            trio.hosts.register(neighbours[-1], **alike)
    trio.hosts.report("Unknown", *neighbours)
    # Kubernetes judges the rooms after it has seen their Nodes.
    trio.hosts.register(probe := f"{trio.name}-probe")
    trio.report("Unknown", UNREACHABLE, probe)
    trio.report("True", None, probe)
    trio.hosts.report("Unknown", *trio.nodes)
    until(
        "the NoSchedule taint", lambda: all(UNREACHABLE in trio.taints(it, "NoSchedule") for it in trio.nodes)
    )


def _restart_after_the_tolerations(trio: Trio) -> None:
    """The controller is back first, and finds the old taints."""
    world = trio.world
    trio.report("Unknown", UNREACHABLE)
    tainted_at = datetime.now(UTC)
    world.plane.kill(MANAGER)
    world.controller.stop()
    until("the tolerations have ended", lambda: (datetime.now(UTC) - tainted_at).seconds > TOLERATION + 3)
    started_at = datetime.now(UTC)
    world.controller.start()

    def has_listed_pods() -> bool:
        requests = str(world.requests(product.CONTROLLER, product.IN_CHILD, since=started_at))
        return all(f"nodeName%3D{node}" in requests for node in trio.nodes[:2])

    until("the controller has listed the pods", has_listed_pods)
    world.plane.restart(MANAGER)


def restart_and_return(trio: Trio) -> None:
    _restart_after_the_tolerations(trio)
    trio.report("True", None)


def restart_and_silence(trio: Trio) -> None:
    _restart_after_the_tolerations(trio)


def not_ready_then_silence(trio: Trio) -> None:
    """The taints are further apart than our head start, and another controller sees the second."""
    trio.report("False", NOT_READY)
    tainted_at = datetime.now(UTC)
    until(
        "status has the taint",
        lambda: all("unreadyTaints" in str(trio.world.get("default", "sm", it)) for it in trio.nodes[:2]),
    )
    trio.world.crash_controller()
    until("the head start has passed", lambda: (datetime.now(UTC) - tainted_at).seconds > 11)
    trio.report("Unknown", UNREACHABLE)


FIRST_GRACE_PERIODS = {
    # on the plain Node, on that of Cluster API, and on the ordinary one; None if the pod runs on
    not_ready_then_silence: [1, 1, GRACE],
    restart_and_silence: [1, 1, GRACE],
    gap: [None, None, None],
    long_silence: [1, 1, GRACE],
    silence_in_a_zone_of_desks: [1, 1, GRACE],
    outage_of_a_room: [1, None, None],
    restart_and_return: [None, None, None],
}


@pytest.mark.ci(1)
@pytest.mark.parametrize("mishap", FIRST_GRACE_PERIODS, ids=lambda it: it.__name__)
def test_lent_pod_fares_as_its_twin_but_ends_at_once(cluster, mishap) -> None:
    world, hosts = cluster
    trio = Trio(world, hosts, mishap.__name__.replace("_", "-"))
    plain, capi, twin = trio.nodes
    hosts.register(plain, **{CONSENT_LABEL: "default"})
    hosts.register(twin)
    spec = {"node": {"name": plain}, "schedule": builders.reference()}
    world.apply(product.machine("default", plain) | {"spec": spec}, product.machine("default", capi))
    world.wait_for_phases("default", dict.fromkeys((plain, capi), "Active"), seconds=240)
    for node in trio.nodes:
        trio.add_pod(node)
    mishap(trio)
    trio.outlast_a_toleration()
    assert [*map(trio.first_grace, trio.nodes)] == FIRST_GRACE_PERIODS[mishap]
