"""Create plain Nodes with their machines, and count the closed ones."""

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, Object
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL
from tests.bench import fleets
from tests.live import product
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane


def plain_machine(namespace: str, name: str, **spec: object) -> Object:
    """Return a machine for the Node of its name, on the schedule `nights`."""
    return product.machine(namespace, name) | {
        "spec": {"node": {"name": name}, "schedule": builders.reference(), **spec}
    }


async def add_desk(gateway: Gateway, name: str) -> None:
    """Create a Ready Node that has consented, and its machine."""
    ready = {"type": "Ready", "status": "True", "reason": "KubeletReady"}
    status = {"conditions": [ready], "nodeInfo": fleets.node_info(name), "allocatable": fleets.ALLOCATABLE}
    metadata = {"name": name, "labels": {CONSENT_LABEL: "default"}}
    await gateway.create(NODES, None, {"metadata": metadata, "status": status})
    # This replaces the taint `not-ready`, which each new Node gets.
    closed = {"key": CLOSED_TAINT, "effect": "NoSchedule"}
    await gateway.merge_patch(NODES, None, name, {"spec": {"taints": [closed]}})
    await gateway.create(fleets.SM, "default", plain_machine("default", name))


def count_closed(plane: ControlPlane) -> int:
    return plane.kubectl("get", "nodes", "-o=jsonpath={..spec.taints}").count(CLOSED_TAINT)
