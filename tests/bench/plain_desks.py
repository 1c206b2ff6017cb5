"""Create plain Nodes with their machines, and count the closed ones."""

from collections.abc import Mapping, Sequence
from functools import partial

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, Object
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL
from tests.bench import fleets, sheets
from tests.live import product
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane

LENT = frozenset({sheets.TAINT})
CLOSED = LENT | {CLOSED_TAINT}
"""The states of a Node of the fleet during a loan, and after it."""
_IMAGES = [
    {
        "names": [f"registry.example.com/image-{n}@sha256:{n:064}", f"registry.example.com/image-{n}:1"],
        "sizeBytes": 2**28,
    }
    for n in range(15)
]


def plain_machine(namespace: str, name: str, **spec: object) -> Object:
    """Return a machine for the Node of its name, on the schedule `nights`."""
    return product.machine(namespace, name) | {
        "spec": {"node": {"name": name}, "schedule": builders.reference(), **spec}
    }


async def add_fleet(gateway: Gateway, rows: Sequence[Mapping[str, str]]) -> None:
    """Create the Nodes of a sheet, and what `init` prints for it, as `kubectl apply` stores that."""
    schedules, machines = sheets.objects(rows)
    await fleets.in_parallel(partial(add_closed_node, gateway, row["node"]) for row in rows)
    for resource, manifests in ((fleets.PROVIDERS, schedules), (fleets.SM, machines)):
        await fleets.in_parallel(
            partial(gateway.create, resource, "default", sheets.applied(it)) for it in manifests
        )


async def add_desk(gateway: Gateway, name: str) -> None:
    """Create a closed Node, and a machine without an agent."""
    await add_closed_node(gateway, name)
    await gateway.create(fleets.SM, "default", plain_machine("default", name))


async def add_node(gateway: Gateway, name: str, labels: Mapping[str, str] = {}) -> None:
    """Create a Ready Node."""
    ready = {"type": "Ready", "status": "True", "reason": "KubeletReady"}
    status = {"conditions": [ready], "nodeInfo": fleets.node_info(name), "allocatable": fleets.ALLOCATABLE}
    metadata = {"name": name, "labels": {"kubernetes.io/hostname": name, **labels}}
    await gateway.create(NODES, None, {"metadata": metadata, "status": status | {"images": _IMAGES}})


async def add_closed_node(gateway: Gateway, name: str) -> None:
    """Create a Ready Node that has consented."""
    await add_node(gateway, name, {CONSENT_LABEL: "default"})
    # This replaces the taint `not-ready`, which each new Node gets.
    closed = {"key": CLOSED_TAINT, "effect": "NoSchedule"}
    await gateway.merge_patch(NODES, None, name, {"spec": {"taints": [closed]}})


def state_of(node: Object) -> frozenset[str]:
    """Return the keys of a Node's taints, and `cordoned` if it is."""
    spec = node["spec"]
    keys = [taint["key"] for taint in spec.get("taints", ())]
    return frozenset([*keys, "cordoned"] if spec.get("unschedulable") else keys)


def count_closed(plane: ControlPlane) -> int:
    return plane.kubectl("get", "nodes", "-o=jsonpath={..spec.taints}").count(CLOSED_TAINT)
