"""The live reads that a decision asks for. Each response updates the cache."""

import asyncio
from typing import Any

import attrs

from fivespot.adapters.kube.client import resources
from fivespot.adapters.kube.client.errors import ApiError, KindNotServed, unless_gone
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.control.machine.children import Child, Children, child_key
from fivespot.adapters.kube.control.machine.dry_run import SpecChecks
from fivespot.adapters.kube.control.machine.pods.cache import pods_on
from fivespot.adapters.kube.control.streams import CLUSTERS, NODES, known_pod, role_stream, unreadable
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.core.decision.actions import Part, Role
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, all_of, value_of
from fivespot.core.decision.observation import Observation, last_node_name
from fivespot.core.decision.reading import read_pooled_host
from fivespot.core.decision.reading.volumes import attached_claims, attached_to, blocking_volumes
from fivespot.core.names import K0SMOTRON_POOLED_GROUP, K0SMOTRON_POOLED_KIND
from fivespot.core.ports import Clock
from fivespot.core.reconcile.urgency import URGENT_TIMEOUT


@attrs.define(eq=False, repr=False)
class LiveReads:
    """Reads for any machine. Urgent reads have reserved request slots."""

    _gateway: Gateway
    _watches: Watches
    _children: Children
    _clock: Clock
    _urgent: bool
    _checks: SpecChecks = attrs.field(init=False, factory=SpecChecks)

    async def read(self, obs: Observation, part: Part) -> Known[Any]:
        """Read one part of an observation from the API server; Unknown if it cannot be read."""
        if part is Part.NODE:
            # The API server cannot find a Node by its provider id, so the cached result has to do.
            # `live=True` tells the decision to accept the absence, instead of asking for this read again.
            return Absent(live=True) if isinstance(obs.node, Absent) else obs.node
        if part in (Part.PODS, Part.VOLUMES, Part.ATTACHED_CLAIMS, Part.LAST_NODE):
            return await self._in_child(obs, part)
        try:
            return await self._in_management(obs, part)
        except (ApiError, KindNotServed) as error:
            return unreadable(error, otherwise="")

    async def _in_management(self, obs: Observation, part: Part) -> Known[Any]:
        machine = obs.machine
        meta = obs.machine.metadata
        client = self._gateway.operations(urgent=self._urgent)
        if part is Part.SPEC_CHECK:
            return Present(await self._checks.check(client, obs, self._clock.now()))
        if part is Part.POOLED_HOST:
            pool = await client.resolve(K0SMOTRON_POOLED_GROUP, K0SMOTRON_POOLED_KIND)
            return read_pooled_host((await client.list(pool, meta.namespace)).each(), meta.name)
        if part is Part.CLUSTER:
            return await _get(client, self._watches, CLUSTERS, meta.namespace, machine.intent.cluster_name)
        role = Role[part.name]  # the Machine, the bootstrap object or the infrastructure object
        if (stream := role_stream(machine, role)) is None:
            # Neither the status nor a readable spec names an object of this role, so none was created.
            return Absent(live=True)
        return await _get(client, self._watches, stream, meta.namespace, meta.name)

    async def _in_child(self, obs: Observation, part: Part) -> Known[Any]:
        child = self._children.get(child_key(obs.machine))
        if isinstance(child, Unknown):
            return child
        try:
            return await self._read_from_child(child, obs, part)
        except (ApiError, KindNotServed) as error:
            return child.unreadable(error, otherwise="")
        except TimeoutError:
            # Only the list of pods has a timeout of its own.
            return child.pods_unlisted(f"its pods were not listed within {URGENT_TIMEOUT:g} s")

    async def _read_from_child(self, child: Child, obs: Observation, part: Part) -> Known[Any]:
        client = child.gateway.operations(urgent=self._urgent)
        if part is Part.LAST_NODE:
            cached_node = value_of(obs.last_node)
            node_name = cached_node.name if cached_node else last_node_name(obs.machine)
            return await _get(client, child.watches, NODES, namespace=None, name=node_name)
        if (node := value_of(obs.node) or value_of(obs.last_node)) is None:
            return Absent()
        if part is Part.PODS:
            return await _list_pods(client, child, node.name, machine_key=obs.machine.metadata.key)
        volume_names = attached_to(node, (await client.list(resources.VOLUME_ATTACHMENTS)).each())
        volumes = {
            name: await unless_gone(client.get(resources.PERSISTENT_VOLUMES, None, name))
            for name in volume_names
        }
        select = blocking_volumes if part is Part.VOLUMES else attached_claims
        pods = value_of(obs.pods)
        return Present(select(node, pods or (), volumes))


async def _list_pods(client: Operations, child: Child, node_name: str, *, machine_key: str) -> Known[Any]:
    async with asyncio.timeout(URGENT_TIMEOUT):
        listed = await client.list(resources.PODS, field_selector=pods_on(node_name))
    # This wait does not slow down a reclaim: the requests that delete the other pods have been sent by now.
    await child.daemon_sets.wait_for_checks(machine_key, seconds=0.5)
    pods = all_of([known_pod(item) for item in listed.each()])
    return child.daemon_sets.with_daemon_flag_verified(pods)


async def _get[T](
    client: Operations, watches: Watches, stream: WatchSpec[Known[T]], namespace: str | None, name: str
) -> Known[T]:
    reflector = watches.reflector(stream)
    before = reflector.get(namespace, name) if reflector is not None else None
    resource = await client.resolve(stream.group, stream.kind, stream.version)
    if (body := await unless_gone(client.get(resource, namespace, name))) is not None:
        watches.feed(stream, body)
        return stream.read(body, None)
    # The object is gone. Drop it from the cache, unless the watch has changed that entry during the request:
    # it may have reported a new object of this name.
    if reflector is not None and reflector.get(namespace, name) is before:
        reflector.forget(namespace, name)
    return Absent(live=True)
