"""Tenants cannot use other namespaces, and the controller refuses invalid references that pass the schema.

`tests/live/test_parity.py` checks the released schema.
"""

import base64
import json
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from tests.live import product
from tests.live.product import ADMINS, CONTROLLER, IN_CHILD, ROOT, World, machine
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until

OWN, OTHER = "tenant", "neighbour"
CRD = ROOT / "deploy" / "crds" / "scheduledmachines.5spot.finos.org.yaml"
STATUS = "status"


def embedded(group: str, kind: str, **more: Any) -> dict[str, Any]:
    return {"apiVersion": f"{group}/v1beta1", "kind": kind, "spec": {}, **more}


CLAIMS = {
    "infrastructure-group": {"infrastructureSpec": embedded("apps.example.com", "RemoteMachine")},
    "infrastructure-core": {"infrastructureSpec": {"apiVersion": "v1", "kind": "Secret", "spec": {}}},
    "bootstrap-group": {
        "bootstrapSpec": embedded("infrastructure.cluster.x-k8s.io.example.com", "K0sWorkerConfig")
    },
    "provider-group": {
        "schedule": {
            "apiVersion": "schedules.example.com/v1",
            "kind": "TimeBasedSpotSchedule",
            "name": "nights",
        }
    },
    "other-namespace": {
        "infrastructureSpec": embedded(
            "infrastructure.cluster.x-k8s.io", "RemoteMachine", metadata={"namespace": OTHER}
        )
    },
    "another-name": {
        "bootstrapSpec": embedded(
            "bootstrap.cluster.x-k8s.io", "K0sWorkerConfig", metadata={"name": "theirs"}
        )
    },
    "path-in-name": {
        "schedule": {
            "apiVersion": "spotschedules.5spot.finos.org/v1alpha1",
            "kind": "TimeBasedSpotSchedule",
            "name": f"../../{OTHER}/timebasedspotschedules/nights",
        }
    },
    "our-label": {"machineTemplate": {"labels": {"5spot.finos.org/scheduled-machine": "another"}}},
    "sub-domain": {
        "machineTemplate": {"annotations": {"pre-drain.delete.hook.machine.cluster.x-k8s.io/wait": "x"}}
    },
    "node-role": {"machineTemplate": {"labels": {"node-role.kubernetes.io/control-plane": ""}}},
    "template-label": {
        "infrastructureSpec": embedded(
            "infrastructure.cluster.x-k8s.io",
            "RemoteMachine",
            metadata={"labels": {"cluster.x-k8s.io/cluster-name": "theirs"}},
        )
    },
    "taint": {"nodeTaints": [{"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}]},
}


@pytest.fixture(scope="module")
def world(
    start_control_plane: StartControlPlane, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[World]:
    """A control plane for this module only, because its CRD is replaced by one without validation."""
    plane = start_control_plane()
    with product.world(plane, tmp_path_factory.mktemp("product")) as running:
        product.namespace_with_cluster(running, OWN, "grid")
        product.namespace_with_cluster(running, OTHER, "grid")
        running.apply(product.open_now(OTHER))
        yield running
    plane.stop()


@pytest.fixture(scope="module")
def lax(world: World) -> World:
    """The same cluster with a CRD that accepts any spec, as a careless administrator could install it."""
    definition = yaml.safe_load(CRD.read_text())
    schema = definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    schema["properties"]["spec"] = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    del schema["x-kubernetes-validations"]
    world.plane.kubectl("replace", "-f", "-", input=json.dumps(definition))
    probe = machine(OWN, "probe", **CLAIMS["our-label"])

    def lets_in() -> bool:
        try:
            world.plane.kubectl("create", "--dry-run=server", "-f", "-", input=json.dumps(probe))
        except KubectlFailed:
            return False
        return True

    wait_until(lets_in, seconds=30, what="the lax CRD counts")
    return world


def test_objects_of_another_namespace_are_not_used(world: World) -> None:
    """The provider and the Secret exist, but only in the other namespace."""
    config = world.plane.kubeconfig_text(IN_CHILD, ADMINS)
    world.apply(
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": "elsewhere", "namespace": OTHER},
            "data": {"value": base64.b64encode(config.encode()).decode()},
        },
        machine(OWN, "no-provider"),
        machine(OTHER, "well"),
    )
    world.wait_for_phases(OTHER, {"well": "Active"})
    world.wait_for_phases(OWN, {"no-provider": "Inactive"})
    assert world.condition(OWN, "no-provider", "SpotScheduleResolved")["reason"] == "ProviderNotFound"
    world.apply(product.open_now(OWN), machine(OWN, "no-secret", kubeconfigSecretRef={"name": "elsewhere"}))
    wait_until(
        lambda: (
            world.condition(OWN, "no-secret", "ChildClusterReachable").get("reason") == "KubeconfigMissing"
        ),
        seconds=30,
        what="the Secret is missing",
    )
    world.wait_for_phases(OWN, {"no-provider": "Active"})
    assert world.get(OWN, "sm", "no-secret")[STATUS]["phase"] == "Pending"


def test_references_that_a_lax_schema_accepted_are_refused(lax: World) -> None:
    """The schedule is active: without the invalid reference, each machine would get a CAPI Machine."""
    lax.apply(product.open_now(OWN), *(machine(OWN, f"c-{claim}", **spec) for claim, spec in CLAIMS.items()))

    def accepted() -> set[str]:
        return {
            claim
            for claim in CLAIMS
            if "ReferencesInvalid"
            not in {
                lax.condition(OWN, f"c-{claim}", of_type).get("reason")
                for of_type in ("ReferencesValid", "SpotScheduleResolved")
            }
        }

    wait_until(lambda: not accepted(), seconds=60, what="every claim is refused")
    created = [event["objectRef"]["name"] for event in lax.writes(CONTROLLER) if event["verb"] == "create"]
    assert not [name for name in created if name.startswith("c-")]
