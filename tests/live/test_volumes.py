"""A volume follows its pod when a machine leaves without a finished drain.

Kubelets, scheduler, attach/detach controller and Cluster API are real. If a kubelet stops before it has
reported its unmounts, Kubernetes leaves the volumes attached for six minutes.
"""

import contextlib
from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Any, Final

import pytest

from fivespot.core.names import RECLAIM_REASON, RECLAIM_REQUESTED
from fivespot.core.times.instant import parse_instant
from tests.live import managed, product
from tests.live.product import World
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.node.binaries import NodePrograms
from tests.support.node.disks import CONTROLLERS, Disks
from tests.support.node.hosts import RealHosts
from tests.support.node.pods import NEVER_ENDS, pod
from tests.support.node.scheduler import Scheduler

# Run this test apart from `test_node.py`, which compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0)]

NAMESPACE: Final = "stores"
SPARE: Final = "spare"
DESKS: Final[Mapping[str, Mapping[str, Any]]] = {
    "reclaimed": {"reclaim": {}},
    "killed": {},
    # This is also how long Cluster API waits for the kubelet's unmounts.
    "timed-out": {"nodeDrainTimeout": "30s", "onDrainTimeout": "Force"},
}
"""The machines that leave. Each has a disk and a StatefulSet with its name."""


@pytest.fixture
def disks(tmp_path_factory: pytest.TempPathFactory) -> Disks:
    return Disks(tmp_path_factory.mktemp("disks"))


@pytest.fixture
def world(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    node_programs: NodePrograms,
    tmp_path_factory: pytest.TempPathFactory,
    disks: Disks,
) -> Iterator[World]:
    """A cluster in which each desk runs a pod with a disk, and a spare machine runs nothing."""
    with contextlib.ExitStack() as stack:
        enter = stack.enter_context
        controllers = (*DEFAULT_CONTROLLERS, *CONTROLLERS, "statefulset-controller")
        plane = enter(
            start_control_plane(controllers=controllers, extra_controller_manager_args=[disks.flag])
        )
        api = enter(make_cluster_api(plane, limited=True))
        api.install()
        api.start()
        managed.install(plane)
        enter(Scheduler(plane, node_programs))
        hosts = enter(RealHosts(plane, node_programs))
        running = enter(managed.world(plane, tmp_path_factory.mktemp("product"), hosts=hosts))
        managed.namespaces_with_clusters(running, NAMESPACE)
        machines = {**DESKS, SPARE: {}}
        running.apply(
            product.open_now(NAMESPACE),
            *(managed.machine(NAMESPACE, name, **spec) for name, spec in machines.items()),
            *(made for name in DESKS for made in disks.create(NAMESPACE, name)),
        )
        running.wait_for_phases(NAMESPACE, dict.fromkeys(machines, "Active"))
        wait_until(lambda: hosts.nodes.keys() == machines.keys(), seconds=30, what="all hosts run")
        for node in hosts.nodes.values():
            disks.connect(node)
        plane.kubectl("cordon", SPARE)
        running.apply(_budget(), *map(_stateful_set, DESKS))
        wait_until(lambda: all(_writers(disks, name) for name in DESKS), seconds=60, what="all pods run")
        plane.kubectl("uncordon", SPARE)
        yield running


def test_volume_is_unmounted_and_detached_before_its_host_is_reset(world: World, disks: Disks) -> None:
    world.plane.kubectl(
        "annotate", "node", "reclaimed", f"{RECLAIM_REQUESTED}=true", f"{RECLAIM_REASON}=java"
    )
    world.patch(NAMESPACE, "sm", "killed", {"spec": {"killSwitch": True}})
    world.patch(NAMESPACE, "sm", "timed-out", {"spec": {"enabled": False}})
    wait_until(
        lambda: all(SPARE in _writers(disks, name) for name in DESKS), seconds=60, what="all pods move"
    )
    world.wait_for_phases(
        NAMESPACE, {"reclaimed": "Disabled", "killed": "Terminated", "timed-out": "Disabled"}
    )

    for name in DESKS:
        managed.wait_until_out(world, NAMESPACE, name)
        steps = disks.steps(name)
        assert [(step.verb, step.node) for step in steps] == [
            *((verb, name) for verb in ("attach", "mount", "unmount", "detach")),
            *((verb, SPARE) for verb in ("attach", "mount")),
        ]
        # The controller takes a volume off the Node's list when it begins to detach it.
        detaching = _times(world, "patch", "nodes", name, by=":attachdetach-controller")[-1]
        # When the RemoteMachine is deleted, k0smotron stops the kubelet and resets the host.
        reset = _times(world, "delete", managed.HOSTS, name)[0]
        assert steps[2].at < detaching < reset, name
        assert _writers(disks, name) == [name, SPARE]
        managed.require_nothing_left(world, NAMESPACE, name)


def _writers(disks: Disks, name: str) -> list[str]:
    """Return the Nodes on which a pod has started with a disk."""
    path = disks.content(name) / "nodes"
    return path.read_text().split() if path.exists() else []


def _times(world: World, verb: str, resource: str, name: str, by: str = "") -> list[datetime]:
    """Return the times of successful requests in order. `by` is the end of their user's name."""
    return sorted(
        parse_instant(event["requestReceivedTimestamp"])
        for event in world.plane.audit_events()
        if event["verb"] == verb
        and (event["objectRef"]["resource"], event["objectRef"].get("name")) == (resource, name)
        and event["user"]["username"].endswith(by)
        and event["responseStatus"]["code"] < 300
    )


def _stateful_set(name: str) -> dict[str, Any]:
    """Return one pod for a desk or the spare machine. It adds its Node to a file, and ignores SIGTERM."""
    here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [name, SPARE]}
    # The scheduler may see the pod before the cordon of the spare machine.
    desk = {"weight": 100, "preference": {"matchExpressions": [{**here, "values": [name]}]}}
    affinity = {
        "requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{"matchExpressions": [here]}]
        },
        "preferredDuringSchedulingIgnoredDuringExecution": [desk],
    }
    labels = {"app": "store", "disk": name}
    spec = pod(
        NAMESPACE,
        name,
        does=f"echo $NODE >>/disk/nodes; {NEVER_ENDS}",
        grace=600,
        container={
            "env": [{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}],
            "volumeMounts": [{"name": "disk", "mountPath": "/disk"}],
        },
        volumes=[{"name": "disk", "persistentVolumeClaim": {"claimName": name}}],
        affinity={"nodeAffinity": affinity},
    )["spec"]
    return {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": name, "namespace": NAMESPACE},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec},
        },
    }


def _budget() -> dict[str, Any]:
    """Return a budget that allows no eviction."""
    return {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "store", "namespace": NAMESPACE},
        "spec": {"maxUnavailable": 0, "selector": {"matchLabels": {"app": "store"}}},
    }
