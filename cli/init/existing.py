"""The requests by which `5spot init` reads a cluster."""

import asyncio
import contextlib
from collections.abc import Sequence
from typing import Final

from fivespot.adapters.kube.client.errors import ApiError, Forbidden, KindNotServed, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CRDS, NODES, PODS, Object, Resource
from fivespot.cli.init.rules.existing import Manifest
from fivespot.cli.shared.fleets.in_cluster import MACHINES, resource_of
from fivespot.core.api.kinds import COMPOSITE, KINDS, SCHEDULED_MACHINE, TIME_BASED, kind_of
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.plain_node.steps import is_closed
from fivespot.core.decision.reading.child_cluster import read_pod
from fivespot.core.errors import FivespotError
from fivespot.core.names import PROVIDER_GROUP
from fivespot.core.texts.phrases import one_line

_SERVED_SECONDS: Final = 30
"""The time that a server gets to serve a new CRD. One of several API servers waits five seconds."""
_POLL_SECONDS: Final = 0.2
_NODES_WITH_PODS: Final = 100


async def require_response(gateway: Gateway) -> None:
    """Send one small request. Raise FivespotError if the server is down, or does not know the user."""
    with contextlib.suppress(NotFound, Forbidden):
        await gateway.get(CRDS, None, MACHINES.label)


async def read_all_machines(gateway: Gateway) -> list[Object] | None:
    """Return the machines of all namespaces; None if the user may not list them."""
    try:
        return await _list_without_status(gateway, MACHINES, namespace=None)
    except Forbidden:
        return None


async def read_namespace(gateway: Gateway, namespace: str, printed: Sequence[Manifest]) -> list[Object]:
    """Return the machines of a namespace, and its schedules of the `printed` kinds and of those with hours.

    Raises:
        Forbidden: the user may not list the machines, or a printed kind.
    """
    objects = await _list_without_status(gateway, MACHINES, namespace)
    kinds = {each["kind"]: kind_of(each["apiVersion"], each["kind"]) for each in printed}
    for name, kind in kinds.items():
        with contextlib.suppress(KindNotServed):
            resource = resource_of(kind) if kind else await gateway.resolve(PROVIDER_GROUP, name)
            objects += await _list_without_status(gateway, resource, namespace)
    for kind in (TIME_BASED, COMPOSITE):
        if kind.name not in kinds:
            with contextlib.suppress(Forbidden):  # an apply replaces none of them
                objects += await _list_without_status(gateway, resource_of(kind), namespace)
    return objects


async def read_namesakes(gateway: Gateway, namespace: str, name: str) -> tuple[list[Object], list[str]]:
    """Return the schedules of any kind that have this name, and why others may exist.

    This needs only the right to `get`, which every user of `kubectl apply` has.
    """
    resources = [resource_of(kind) for kind in KINDS if kind is not SCHEDULED_MACHINE]
    reasons = []
    try:
        served = await gateway.resolver.resources(PROVIDER_GROUP)
        # A machine can only follow a schedule of its own namespace.
        resources += (it for it in served if it.namespaced and it.kind not in (kind.name for kind in KINDS))
    except ApiError as error:
        reasons.append(f"the kinds of {PROVIDER_GROUP} could not be read: {one_line(str(error))}")
    namesakes = []
    for resource in resources:
        try:
            namesakes.append(await gateway.get(resource, namespace, name))
        except NotFound:
            continue
        except ApiError as error:
            why = "you may not get it" if isinstance(error, Forbidden) else one_line(str(error))
            reasons.append(f"it may be a {resource.kind}: {why}")
    return namesakes, reasons


async def read_nodes(gateway: Gateway) -> dict[str, Object]:
    """Return all Nodes by name."""
    return {each["metadata"]["name"]: each for each in (await gateway.list(NODES)).each()}


async def read_pods(gateway: Gateway, nodes: Sequence[NodeView]) -> dict[str, list[PodView] | None]:
    """Return the pods on the first `_NODES_WITH_PODS` open Nodes, by Node name; None where a list fails."""
    pods: dict[str, list[PodView] | None] = {}
    open_nodes = [node for node in nodes if not is_closed(node)]
    for node in open_nodes[:_NODES_WITH_PODS]:
        try:
            listed = await gateway.list(PODS, field_selector=f"spec.nodeName={node.name}")
        except ApiError:
            pods[node.name] = None
        else:
            pods[node.name] = [read_pod(each) for each in listed.each()]
    return pods


async def _list_without_status(gateway: Gateway, resource: Resource, namespace: str | None) -> list[Object]:
    """List the objects of a resource, without their status. The list is empty if the CRD is not installed.

    If the CRD exists but is not served yet, wait until it is: the user's next `kubectl apply` would fail
    before then.
    """
    for _ in range(int(_SERVED_SECONDS / _POLL_SECONDS)):
        with contextlib.suppress(NotFound):
            listed = await gateway.list(resource, namespace)
            return [_without_status(body) for body in listed.each()]
        try:
            await gateway.get(CRDS, None, resource.label)
        except NotFound, Forbidden:
            return []
        await asyncio.sleep(_POLL_SECONDS)
    raise FivespotError(
        f"the cluster has the CRD {resource.label}, but does not serve its version {resource.version} after "
        f"{_SERVED_SECONDS} s; see `kubectl describe crd {resource.label}`"
    )


def _without_status(body: Object) -> Object:
    return {key: value for key, value in body.items() if key != "status"}
