"""Replace finos/5-spot on a real API server, as docs/migrating.md says."""

import json
from copy import deepcopy
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.core.names import FINALIZER, MACHINE_LABEL
from tests.cli.running import process, run
from tests.live import product
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.standins import crds

pytestmark = pytest.mark.ci(0)


NAMESPACE, NAME = "old", "desk-7"
CREATED = ("machines.cluster.x-k8s.io", "k0sworkerconfigs", "remotemachines")


def old_crd() -> dict[str, Any]:
    """Return a CRD that has only v1alpha1."""
    made = deepcopy(crds.finos_machines())
    anything = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    made["spec"]["versions"][0] |= {"name": "v1alpha1", "schema": {"openAPIV3Schema": anything}}
    return made


def test_new_kata_is_refused_and_an_old_one_does_not_block_an_emergency(control_plane: ControlPlane) -> None:
    product.install(control_plane)
    machine = product.machine("default", "with-kata", kata={"kind": "ConfigMap", "name": "drop-in"})
    with pytest.raises(KubectlFailed, match="remove `kata`, and write /etc/k0s"):
        control_plane.kubectl("create", "-f", "-", input=json.dumps(machine))
    lax = crds.finos_machines()
    schema = lax["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
    del schema["kata"]["x-kubernetes-validations"]
    control_plane.kubectl("replace", "-f", "-", input=json.dumps(lax))
    # The API server needs a moment until the new schema is in force.
    wait_until(lambda: _created(control_plane, machine), seconds=30, what="the old CRD accepts kata")
    product.install(control_plane)
    wait_until(
        lambda: not _created(control_plane, machine, "--dry-run=server"), seconds=30, what="the new CRD"
    )
    for subresource, patch in (
        ((), {"spec": {"killSwitch": True}}),
        (("--subresource=status",), {"status": {"phase": "Terminated"}}),
    ):
        control_plane.kubectl(
            "patch", "sm", "with-kata", "--type=merge", "-p", json.dumps(patch), *subresource
        )
    control_plane.kubectl("delete", "sm", "with-kata")


def _await_garbage_collector(plane: ControlPlane) -> None:
    """Wait until the garbage collector has noticed the new kinds. It looks for them every 30 seconds."""
    owner = {
        "apiVersion": "5spot.finos.org/v1alpha1",
        "kind": "ScheduledMachine",
        "name": "gone",
        "uid": "gone",
    }
    metadata = {"name": "probe", "namespace": NAMESPACE, "ownerReferences": [owner]}
    probe = {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "metadata": metadata, "spec": {}}
    plane.kubectl("create", "-f", "-", input=json.dumps(probe))
    plane.kubectl(
        "wait", "--for=delete", "machines.cluster.x-k8s.io/probe", "-n", NAMESPACE, "--timeout=300s"
    )


def _created(plane: ControlPlane, body: dict[str, Any], *options: str) -> bool:
    named = body if not options else {**body, "metadata": {**body["metadata"], "name": "another"}}
    try:
        plane.kubectl("create", "-f", "-", *options, input=json.dumps(named))
    except KubectlFailed:
        return False
    return True


def test_machine_of_v1alpha1_keeps_its_objects(
    start_control_plane: StartControlPlane, tmp_path: Path
) -> None:
    with start_control_plane() as plane:
        crds.install(plane)
        plane.kubectl("apply", "-f", "-", input=json.dumps(old_crd()))
        plane.wait_for_definitions("crd/scheduledmachines.5spot.finos.org")
        plane.kubectl("create", "namespace", NAMESPACE)
        machine = product.machine(NAMESPACE, NAME)
        machine["apiVersion"] = "5spot.finos.org/v1alpha1"
        machine["metadata"]["finalizers"] = [FINALIZER]
        machine["spec"]["schedule"] = {"daysOfWeek": ["mon-sun"], "hoursOfDay": ["0-23"]}
        plane.kubectl("apply", "-f", "-", input=json.dumps(machine))
        uid = plane.kubectl("get", "sm", NAME, "-n", NAMESPACE, "-o", "jsonpath={.metadata.uid}")
        owner = {"apiVersion": machine["apiVersion"], "kind": "ScheduledMachine", "name": NAME, "uid": uid}
        for kind, owners in zip(crds.KINDS[1:], ([{**owner, "controller": True}], [], []), strict=True):
            labels = {MACHINE_LABEL: NAME, "cluster.x-k8s.io/cluster-name": "grid"}
            metadata = {"name": NAME, "namespace": NAMESPACE, "labels": labels, "ownerReferences": owners}
            body = {"apiVersion": f"{kind[0]}/{kind[1]}", "kind": kind[2], "metadata": metadata, "spec": {}}
            plane.kubectl("create", "-f", "-", input=json.dumps(body))

        _await_garbage_collector(plane)
        exported = plane.kubectl("get", "sm", "-A", "-o", "yaml")
        migrated = process("migrate", "-", stdin=exported)
        assert migrated.status == 0, migrated.err
        assert (
            run("uninstall", "--yes", "--keep-machines", "--kubeconfig", plane.admin_kubeconfig).status == 0
        )
        plane.kubectl("delete", "crd", "scheduledmachines.5spot.finos.org")
        before = {
            kind: plane.kubectl("get", kind, NAME, "-n", NAMESPACE, "-o", "jsonpath={.metadata.uid}")
            for kind in CREATED
        }
        with product.world(plane, tmp_path) as world:
            product.namespace_with_cluster(world, NAMESPACE, "grid")
            world.apply(*yaml.safe_load_all(migrated.out))
            world.wait_for_phases(NAMESPACE, {NAME: "Active"})
            assert {kind: world.get(NAMESPACE, kind, NAME)["metadata"]["uid"] for kind in CREATED} == before
