"""Machines under a real Cluster API: its core manager, CRDs and webhooks. Only k0smotron is a stand-in."""

import json
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from fivespot.core.names import CAPI_PAUSED_ANNOTATION, MACHINE_LABEL, UNPAUSED_ANNOTATION
from tests.live import managed, product
from tests.live.managed import CLUSTER, CLUSTERS, CREATED, HOSTS, MACHINES, USERS, machine
from tests.live.product import CONTROLLER, IN_CHILD, World
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.k0smotron.hosts import Ssh

BOUNDS = {"gracefulShutdownTimeout": "3m", "nodeDrainTimeout": "2m"}
NAMESPACES = (
    *("life", "killed", "doomed", "pause", "awake", "slow"),
    *("vanished", "again", "orphan", "rest"),
    *("noted-machines", "noted-sm", "held"),
    *("cascade-background", "cascade-orphan"),
)
"""One namespace for each test, because schedules and changes of a Cluster affect all its machines."""


@pytest.fixture(scope="module")
def world(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[World]:
    """The product with a real Cluster API.

    In the shared control plane, a stand-in would reconcile the same kinds.
    """
    with start_control_plane() as plane, make_cluster_api(plane) as api:
        api.install()
        api.start()
        managed.install(plane)
        with managed.world(plane, tmp_path_factory.mktemp("product")) as running:
            managed.namespaces_with_clusters(running, *NAMESPACES)
            yield running


# Joining and leaving


def test_machine_joins_is_drained_and_leaves(world: World) -> None:
    namespace = "life"
    begun = datetime.now(UTC)
    name = managed.active(world, namespace, **BOUNDS)
    found = world.get(namespace, MACHINES, name)
    assert found["status"]["phase"] == "Running"
    _it_refers_to_its_host_and_bounds_its_end(found)
    _cluster_api_has_adopted_what_it_must(world, namespace, name)
    of_machines = [
        e for e in world.writes(CONTROLLER, since=begun) if e["objectRef"]["resource"] == "machines"
    ]
    # The create request contained all fields that are checked above.
    # The controller could crash before a later patch.
    assert [(e["verb"], e["objectRef"]["apiVersion"]) for e in of_machines] == [("create", "v1beta2")]

    world.apply(managed.pod(namespace, "work", name))
    wait_until(
        lambda: world.get(namespace, "pod", "work")["status"].get("phase") == "Running",
        seconds=30,
        what="the pod runs",
    )
    managed.close_schedule(world, namespace, name)
    assert world.get(namespace, "pod", "work") is None
    _only_the_machine_was_deleted_after_the_drain(world, begun)
    assert "MachineMissing" not in managed.event_reasons(world, namespace, name)


def _it_refers_to_its_host_and_bounds_its_end(found: dict[str, Any]) -> None:
    name, spec = found["metadata"]["name"], found["spec"]
    assert spec["infrastructureRef"] == {
        "apiGroup": "infrastructure.cluster.x-k8s.io",
        "kind": "RemoteMachine",
        "name": name,
    }
    assert spec["bootstrap"]["configRef"] == {
        "apiGroup": "bootstrap.cluster.x-k8s.io",
        "kind": "K0sWorkerConfig",
        "name": name,
    }
    assert spec["deletion"] == {
        "nodeDrainTimeoutSeconds": 120,
        "nodeVolumeDetachTimeoutSeconds": 120,
        "nodeDeletionTimeoutSeconds": 180,
    }


def _cluster_api_has_adopted_what_it_must(world: World, namespace: str, name: str) -> None:
    uid = world.get(namespace, "sm", name)["metadata"]["uid"]
    machine_uid = world.get(namespace, MACHINES, name)["metadata"]["uid"]
    for kind in CREATED:
        owners = {o["kind"]: o for o in world.get(namespace, kind, name)["metadata"]["ownerReferences"]}
        assert owners["ScheduledMachine"]["uid"] == uid
        assert owners["ScheduledMachine"].get("controller", False) is (kind == MACHINES)
        if kind != MACHINES:
            assert (owners["Machine"]["uid"], owners["Machine"]["controller"]) == (machine_uid, True)


def _only_the_machine_was_deleted_after_the_drain(world: World, begun: datetime) -> None:
    writes = world.writes(CONTROLLER, IN_CHILD, since=begun)
    shown = [
        (event["verb"], event["objectRef"].get("subresource") or event["objectRef"]["resource"])
        for event in writes
    ]
    deleted = [what for verb, what in shown if verb == "delete"]
    assert deleted == ["machines"]
    assert shown.index(("create", "eviction")) < shown.index(("delete", "machines"))


def test_killed_machine_is_deleted_without_a_drain(world: World) -> None:
    namespace = "killed"
    name = managed.active(world, namespace)
    world.apply(managed.pod(namespace, "work", name))
    begun = datetime.now(UTC)
    world.patch(namespace, "sm", name, {"spec": {"killSwitch": True}})
    managed.wait_until_out(world, namespace, name)
    assert world.phases(namespace) == {name: "Terminated"}
    managed.require_nothing_left(world, namespace, name)
    writes = [(e["verb"], e["objectRef"]["resource"]) for e in world.writes(IN_CHILD, since=begun)]
    assert ("delete", "pods") in writes
    assert ("create", "pods") not in writes, "nothing is evicted"


# Deleted and paused Clusters


def test_deleted_cluster_deletes_its_machines(world: World) -> None:
    """Cluster API waits until Machines with another controller are gone. It does not delete their Nodes."""
    namespace = "doomed"
    name = managed.active(world, namespace)
    world.apply(managed.pod(namespace, "work", name))
    begun = datetime.now(UTC)
    world.plane.kubectl("delete", CLUSTERS, CLUSTER, "-n", namespace, "--timeout=300s")
    for kind in CREATED:
        assert world.get(namespace, kind) == []
    managed.wait_until_out(world, namespace, name)
    # No drain delays the Machine.
    # Afterwards, the controller removes the Node if the child cluster still answers.
    writes = [
        (e["verb"], e["objectRef"]["resource"]) for e in world.writes(CONTROLLER, IN_CHILD, since=begun)
    ]
    assert ("create", "pods") not in writes[: writes.index(("delete", "machines"))]
    message = f"Cluster {CLUSTER} does not exist: create it, or correct spec.clusterName"
    managed.wait_for_reason(world, namespace, name, "Provisioning", message)
    world.plane.kubectl("delete", "node", name, "--ignore-not-found")


def test_paused_cluster_keeps_its_machines_until_unpaused(world: World) -> None:
    """Cluster API does not requeue Machines when a Cluster is unpaused.

    Without our annotation, it needs minutes.
    """
    namespace = "pause"
    name = managed.active(world, namespace)
    before = managed.uids(world, namespace, name)
    begun = datetime.now(UTC)
    world.patch(namespace, CLUSTERS, CLUSTER, {"spec": {"paused": True}})
    _wait_until_pause_is_seen(world, namespace, name)
    world.apply(product.closed_now(namespace))
    message = managed.wait_for_reason(world, namespace, name, "Paused")
    assert message == f"paused by spec.paused of Cluster {CLUSTER}"
    assert managed.uids(world, namespace, name) == before
    changed = {e["objectRef"]["resource"] for e in world.writes(CONTROLLER, IN_CHILD, since=begun)}
    assert changed == {"scheduledmachines"}

    # With the kill switch, the controller deletes the Machine despite the pause.
    # Cluster API waits with the removal.
    world.patch(namespace, "sm", name, {"spec": {"killSwitch": True}})
    managed.wait_for_going(world, namespace, MACHINES, name)
    managed.wait_for_pause(world, namespace, name)
    assert managed.uids(world, namespace, name) == before
    world.patch(namespace, CLUSTERS, CLUSTER, {"spec": {"paused": False}})
    managed.wait_until_out(world, namespace, name)
    managed.require_nothing_left(world, namespace, name)


def _wait_until_pause_is_seen(world: World, namespace: str, name: str) -> None:
    """The controller has a watch for each kind, so it may see a later change of the schedule first."""
    wait_until(
        lambda: "paused by" in world.get(namespace, "sm", name)["status"]["message"],
        seconds=30,
        what="the status names the pause",
    )


def test_machine_is_requeued_after_a_pause_without_a_removal(world: World) -> None:
    namespace = "awake"
    name = managed.active(world, namespace)
    world.patch(namespace, CLUSTERS, CLUSTER, {"spec": {"paused": True}})
    managed.requeue_until_paused(world, namespace, name)
    world.patch(namespace, CLUSTERS, CLUSTER, {"spec": {"paused": False}})
    managed.wait_for_pause(world, namespace, name, paused=False)
    generation = world.get(namespace, CLUSTERS, CLUSTER)["metadata"]["generation"]
    wait_until(
        lambda: (
            world.get(namespace, MACHINES, name)["metadata"]["annotations"].get(UNPAUSED_ANNOTATION)
            == str(generation)
        ),
        seconds=30,
        what="the Machine has the generation of its Cluster",
    )


@pytest.mark.parametrize("kind", [MACHINES, "sm"])
def test_pause_annotation_delays_a_removal(world: World, kind: str) -> None:
    namespace = f"noted-{kind.partition('.')[0]}"
    name = managed.active(world, namespace)
    before = managed.uids(world, namespace, name)
    # The annotation pauses whatever its value is.
    managed.annotate(world, namespace, kind, name, CAPI_PAUSED_ANNOTATION, "false")
    _wait_until_pause_is_seen(world, namespace, name)
    world.apply(product.closed_now(namespace))
    assert CAPI_PAUSED_ANNOTATION in managed.wait_for_reason(world, namespace, name, "Paused")
    assert managed.uids(world, namespace, name) == before
    managed.annotate(world, namespace, kind, name, CAPI_PAUSED_ANNOTATION, None)
    managed.close_schedule(world, namespace, name)


# Failures


def test_node_that_is_slow_to_go_delays_a_new_machine(world: World) -> None:
    """Cluster API deletes the Node, but does not wait for that. A new Machine would find the old Node."""
    namespace = "slow"
    name = managed.active(world, namespace)
    stale = managed.uids(world, namespace, name)["node"]
    world.patch(namespace, "node", name, {"metadata": {"finalizers": ["example.com/inventory"]}})
    world.apply(product.closed_now(namespace))
    managed.wait_for_going(world, namespace, "node", name)
    wait_until(lambda: world.get(namespace, MACHINES) == [], seconds=30, what="the Machine is gone")
    world.apply(product.open_now(namespace))
    message = f"deleting Node {name}, whose Machine is gone"
    managed.wait_for_reason(world, namespace, name, "WaitingForPrevious", message)
    assert world.get(namespace, MACHINES) == []
    world.patch(namespace, "node", name, {"metadata": {"finalizers": None}})
    world.wait_for_phases(namespace, {name: "Active"})
    assert managed.uids(world, namespace, name)["node"] not in (None, stale)
    managed.close_schedule(world, namespace, name)


def test_machine_deleted_by_others_is_created_again(world: World) -> None:
    namespace = "vanished"
    name = managed.active(world, namespace)
    before = managed.uids(world, namespace, name)
    world.plane.kubectl("delete", MACHINES, name, "-n", namespace, "--timeout=300s")
    wait_until(
        lambda: not {*before.values(), None} & {*managed.uids(world, namespace, name).values()},
        seconds=60,
        what="all of it is there anew",
    )
    world.wait_for_phases(namespace, {name: "Active"})
    managed.wait_for_event(world, namespace, name, "MachineMissing")
    managed.close_schedule(world, namespace, name)


def test_new_machine_waits_for_the_deletion_of_the_old_one(world: World) -> None:
    namespace = "again"
    name = managed.active(world, namespace)
    before = managed.uids(world, namespace, name)
    managed.host(world, name).ssh = Ssh.HANGS
    world.apply(product.closed_now(namespace))
    managed.wait_for_going(world, namespace, HOSTS, name)
    world.apply(product.open_now(namespace))
    message = f"waiting for the previous Machine {name} to be deleted"
    managed.wait_for_reason(world, namespace, name, "WaitingForPrevious", message)
    assert managed.uids(world, namespace, name) == before
    managed.host(world, name).ssh = Ssh.WORKS
    world.wait_for_phases(namespace, {name: "Active"})
    assert not {*before.values(), None} & {*managed.uids(world, namespace, name).values()}
    assert "MachineMissing" not in managed.event_reasons(world, namespace, name)
    managed.close_schedule(world, namespace, name)


# Ownership


def test_unrecorded_machine_is_adopted_or_removed(world: World) -> None:
    namespace = "orphan"
    name = managed.active(world, namespace)
    before = managed.uids(world, namespace, name)
    world.controller.stop()
    _forget_status(world, namespace, name)
    world.controller.start()
    managed.wait_for_event(world, namespace, name, "OrphanAdopted")
    world.wait_for_phases(namespace, {name: "Active"})
    assert managed.uids(world, namespace, name) == before
    assert world.get(namespace, "sm", name)["status"]["machineRef"]["uid"] == before[MACHINES]

    world.controller.stop()
    _forget_status(world, namespace, name)
    world.apply(product.closed_now(namespace))
    world.controller.start()
    wait_until(lambda: world.get(namespace, MACHINES) == [], seconds=60, what="the orphan is out")
    managed.close_schedule(world, namespace, name)


def _forget_status(world: World, namespace: str, name: str) -> None:
    found = world.get(namespace, "sm", name)
    found["status"] = {}
    world.plane.kubectl("replace", "--subresource=status", "-f", "-", input=json.dumps(found))


def test_object_of_others_with_our_name_is_left_alone(world: World) -> None:
    namespace, kind = "held", MACHINES
    name = f"{namespace}-1"
    theirs = _theirs(namespace, name)
    world.apply(theirs)
    before = world.get(namespace, kind, name)["metadata"]["uid"]
    begun = datetime.now(UTC)
    world.apply(product.open_now(namespace), machine(namespace, name))
    message = managed.wait_for_reason(world, namespace, name, "NameConflict")
    assert f"{name} exists already" in message
    world.plane.kubectl("delete", "sm", name, "-n", namespace, "--timeout=300s")
    after = world.get(namespace, kind, name)["metadata"]
    assert after["uid"] == before
    assert "deletionTimestamp" not in after
    assert MACHINE_LABEL not in after.get("labels", {})
    touched = [
        e
        for e in world.writes(CONTROLLER, since=begun)
        if e["objectRef"]["resource"] == kind.partition(".")[0] and e["verb"] != "create"
    ]
    assert touched == []
    world.plane.kubectl("delete", kind, name, "-n", namespace, "--timeout=300s")


def _theirs(namespace: str, name: str) -> dict[str, Any]:
    meta = {"name": name, "namespace": namespace, "labels": {"example.com/owner": "another-team"}}
    reference = {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachine", "name": "theirs"}
    bootstrap = {"apiGroup": "bootstrap.cluster.x-k8s.io", "kind": "K0sWorkerConfig", "name": "theirs"}
    spec = {"clusterName": CLUSTER, "infrastructureRef": reference, "bootstrap": {"configRef": bootstrap}}
    return {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "metadata": meta, "spec": spec}


def test_deleted_machine_leaves(world: World) -> None:
    namespace = "cascade-background"
    name = managed.active(world, namespace)
    world.plane.kubectl("delete", "sm", name, "-n", namespace, "--timeout=300s")
    managed.require_nothing_left(world, namespace, name)


def test_idle_processes_send_no_requests(world: World) -> None:
    """After the tests above, with a running machine, our processes write nothing and only watch."""
    managed.active(world, "rest")

    def is_quiet() -> bool:
        since = datetime.now(UTC) - timedelta(seconds=20)
        return all(event["verb"] == "watch" for event in world.requests(*USERS, since=since))

    wait_until(is_quiet, seconds=60, what="twenty seconds without a request", every=0.5)
