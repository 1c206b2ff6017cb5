"""Reads the objects of a cluster that the manifests of `5spot init` could affect."""

import asyncio
import contextlib
from collections.abc import Sequence
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Forbidden, KindNotServed, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CRDS, NODES, PODS, Object, Resource
from fivespot.cli.init.rules.existing import Existing, Manifest, key_of
from fivespot.cli.shared.fleets.in_cluster import MACHINES, resource_of
from fivespot.core.api.kinds import COMPOSITE, KINDS, SCHEDULED_MACHINE, kind_of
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


async def read_existing(gateway: Gateway, namespace: str, providers: Sequence[Manifest]) -> Existing:
    """Return the cluster's objects that the manifests of `init`, with these `providers`, could affect.

    `here` has the machines and providers in `namespace` that `read_namespace` selects. `elsewhere` has the
    machines of all other namespaces, or is None if the user may not list them.

    Raises:
        Forbidden: the user may not list the machines of `namespace`, or a kind that `providers` use.
        FivespotError: another request failed, or a kind is defined but not served.
    """
    existing = await read_namespace(gateway, namespace, providers)
    elsewhere = await read_all_machines(gateway, f"metadata.namespace!={namespace}")
    return attrs.evolve(existing, elsewhere=elsewhere)


async def require_response(gateway: Gateway) -> None:
    """Send one small request. Raise FivespotError if the server is down, or does not know the user.

    A 403 or a 404 counts as a response.
    """
    with contextlib.suppress(NotFound, Forbidden):
        await gateway.get(CRDS, None, MACHINES.label)


async def read_all_machines(gateway: Gateway, fields: str | None = None) -> list[Object] | None:
    """Return the machines of all namespaces that match the field selector `fields`.

    Return None if the user may not list them.
    """
    try:
        return await _list_without_status(gateway, MACHINES, namespace=None, fields=fields)
    except Forbidden:
        return None


async def read_namespace(gateway: Gateway, namespace: str, providers: Sequence[Manifest]) -> Existing:
    """Return the objects in `namespace` that the manifests of `5spot init` could replace or affect.

    `providers` are the provider manifests that `init` prints. The result has all machines, all composite
    providers, and all providers of a kind that occurs in `providers`. It also has the providers of other
    kinds that have the same name as `providers[0]`. The errors are those of `read_existing`.
    """
    objects = await _list_without_status(gateway, MACHINES, namespace)
    kinds = {each["kind"]: kind_of(each["apiVersion"], each["kind"]) for each in providers}
    for kind_name, known_kind in kinds.items():
        with contextlib.suppress(KindNotServed):
            if known_kind:
                resource = resource_of(known_kind)
            else:  # 5-Spot does not define this kind, so ask the API server for its resource
                resource = await gateway.resolve(PROVIDER_GROUP, kind_name)
            objects += await _list_without_status(gateway, resource, namespace)
    if COMPOSITE.name not in kinds:
        # `init` prints no composite and so replaces none. The user therefore needs no right to list them.
        with contextlib.suppress(Forbidden):
            objects += await _list_without_status(gateway, resource_of(COMPOSITE), namespace)
    namesakes = await read_namesakes(gateway, namespace, providers)
    listed = set(map(key_of, objects))
    unlisted = [each for each in namesakes.here if key_of(each) not in listed]
    return attrs.evolve(namesakes, here=[*objects, *unlisted])


async def read_namesakes(gateway: Gateway, namespace: str, providers: Sequence[Manifest]) -> Existing:
    """Return the providers of any kind that have the same name as the first of `providers`; ours first.

    This needs only the right to `get`, which every user of `kubectl apply` has. A kind that cannot be read
    is no error, but the result names it.
    """
    if not providers:
        return Existing()
    name = providers[0]["metadata"]["name"]
    resources = [resource_of(kind) for kind in KINDS if kind is not SCHEDULED_MACHINE]
    reasons = []
    try:
        resources += await _third_party_resources(gateway)
    except ApiError as error:
        reasons.append(f"the kinds of {PROVIDER_GROUP} could not be read: {one_line(str(error))}")
    namesakes = []
    forbidden = []
    for resource in resources:
        try:
            namesakes.append(await gateway.get(resource, namespace, name))
        except NotFound:
            continue
        except Forbidden:
            forbidden.append(resource.kind)
        except ApiError as error:
            reasons.append(f"{resource.kind} could not be read: {one_line(str(error))}")
    if forbidden:
        reasons.append(f"you may not get {', '.join(forbidden)} in namespace {namespace}")
    return Existing(here=namesakes, why_unsearched="; ".join(reasons))


async def _third_party_resources(gateway: Gateway) -> list[Resource]:
    ours = {kind.name for kind in KINDS}
    served = await gateway.resolver.resources(PROVIDER_GROUP)
    # A machine can only follow a schedule of its own namespace.
    others = [each for each in served if each.namespaced and each.kind not in ours]
    return sorted(others, key=lambda each: each.kind)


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


async def _list_without_status(
    gateway: Gateway, resource: Resource, namespace: str | None, fields: str | None = None
) -> list[Object]:
    """List the objects of a resource, without their status. The list is empty if the CRD is not installed.

    If the CRD exists but is not served yet, wait until it is: the user's next `kubectl apply` would fail
    before then.
    """
    for _ in range(int(_SERVED_SECONDS / _POLL_SECONDS)):
        with contextlib.suppress(NotFound):
            listed = await gateway.list(resource, namespace, field_selector=fields)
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
