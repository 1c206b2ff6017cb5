"""Reads everything about one machine from the caches, as the `Observation` that a decision needs.

A part is Unknown until its cache has been filled. `confirm` reads parts live, but only those that a decision asks for.
"""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Any, TypeVar

import attrs

from fivespot.adapters.clock import STEERING
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, KindNotServed, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES as NODE_RESOURCE
from fivespot.adapters.kube.control.machine.children import Child, Children, child_key, unreachable
from fivespot.adapters.kube.control.machine.volumes import attached_volumes
from fivespot.adapters.kube.control.streams import (
    AGENT_CONFIGS,
    CAPI_MACHINES,
    CLUSTERS,
    NODES,
    dependent_stream,
    pods_stream,
    provider_stream,
    streams_of,
)
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.rewrites import Rewrites
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.core.agent.node import is_labelled
from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import Manner
from fivespot.core.decision import reclaim as reclaims
from fivespot.core.decision.actions import Part, Role
from fivespot.core.decision.drain import DrainHistory
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, value_of
from fivespot.core.decision.manifest import V1BETA2
from fivespot.core.decision.observation import (
    AgentConfigView,
    BlockedEviction,
    CapiMachineView,
    Failure,
    MachineView,
    NodeView,
    Observation,
    PodView,
    ProviderView,
    names_of,
)
from fivespot.core.decision.ownership import is_ours
from fivespot.core.decision.status.pruned import Pruned
from fivespot.core.errors import FivespotError
from fivespot.core.names import AGENT_CONFIG_PREFIX, SYSTEM_NAMESPACE
from fivespot.core.ports import Clock

T = TypeVar("T")


@attrs.define(kw_only=True)
class Memory:
    """What this process remembers of one machine between reconciles. A restart may lose it without harm."""

    failure: Failure | None = None
    blocked: tuple[BlockedEviction, ...] = ()
    evicted: frozenset[str] = frozenset()
    tries: int = 0
    status_written_at: datetime | None = None
    stale_since: datetime | None = None
    waiting_since: float | None = None
    pruned: Pruned | None = None
    provider_id: str = ""
    clock_origin: datetime | None = None
    drain: DrainHistory = DrainHistory()
    rewrites: Rewrites = attrs.field(factory=Rewrites)

    def waited(self, now: float) -> float:
        """Return for how many seconds this machine has waited for first answers; `now` is a monotonic reading."""
        if self.waiting_since is None:
            self.waiting_since = now
        return now - self.waiting_since

    def clock_set_by(self, clock: Clock, *, removing: bool) -> timedelta:
        """Return by how much the wall clock was set since this removal was first seen.

        Less than a second counts as 0: time servers steer the clock by that much.
        """
        if not removing:
            self.clock_origin = None
            return timedelta()
        # The instant at which the monotonic clock was 0 changes only when the wall clock is set.
        origin = clock.now() - timedelta(seconds=clock.monotonic())
        self.clock_origin = self.clock_origin or origin
        moved = origin - self.clock_origin
        return moved if abs(moved) >= STEERING else timedelta()


class Observer:
    """Observes one machine at a time. An urgent observer has reserved request slots."""

    def __init__(
        self, gateway: Gateway, watches: Watches, children: Children, clock: Clock, *, urgent: bool = False
    ) -> None:
        self._urgent = urgent
        self._gateway = gateway.operations(urgent=urgent)
        self._watches = watches
        self._children = children
        self._clock = clock

    def follow(self, machine: MachineView, memory: Memory) -> None:
        """Watch the node agent's ConfigMap, and the Node's pods while they matter."""
        child = self._children.get(child_key(machine))
        if isinstance(child, Child):
            node = self._node_with_pods(machine, memory)
            streams: list[WatchSpec[Any]] = []
            if node is not None and _needs_pods(machine, node):
                streams.append(pods_stream(node.name, brief=_is_reclaimed(machine, node)))
            if _has_agent(machine, child):
                streams.append(AGENT_CONFIGS)
            child.watches.want(_user(machine), streams)

    def _node_with_pods(self, machine: MachineView, memory: Memory) -> NodeView | None:
        capi = self._cached(CAPI_MACHINES, machine.metadata.namespace, machine.metadata.name)
        node, last_node, _ = self._in_child(machine, value_of(capi), memory)
        return value_of(node) or value_of(last_node)

    def pending(self, machine: MachineView) -> bool:
        """Return whether a first answer about this machine is still missing. Until then it is not worth a reconcile."""
        key = child_key(machine)
        child = self._children.get(key)
        pods = isinstance(child, Child) and child.watches.pending_for(_user(machine))
        return (
            pods or self._children.pending(key) or any(self._watches.pending(s) for s in streams_of(machine))
        )

    def observe(self, machine: MachineView, memory: Memory) -> Observation:
        """Return all parts as they are in the caches."""
        namespace = machine.metadata.namespace
        capi = self._cached(CAPI_MACHINES, namespace, machine.metadata.name)
        if isinstance(capi, Present) and is_ours(capi.value.metadata, machine.metadata, None):
            memory.provider_id = capi.value.provider_id or memory.provider_id
        node, last_node, pods = self._in_child(machine, value_of(capi), memory)
        set_by = memory.clock_set_by(self._clock, removing=machine.status.shutdown is not None)
        pods = _with_evictions(pods, memory, self._clock.now() - set_by)
        stray = value_of(last_node)
        return Observation(
            machine=machine,
            provider=self._provider(machine, memory),
            cluster=self._cached(CLUSTERS, namespace, machine.intent.cluster_name),
            capi_machine=capi,
            bootstrap=self._dependent(machine, Role.BOOTSTRAP),
            infrastructure=self._dependent(machine, Role.INFRASTRUCTURE),
            node=node,
            last_node=last_node,
            last_node_claimed=stray is not None and self._claimed(stray),
            former_provider_id=memory.provider_id,
            pods=pods,
            agent_config=self._agent_config(machine, value_of(node)),
            blocked=memory.blocked,
            returning=memory.drain.returning,
            had_volumes=memory.drain.volumes,
            failure=memory.failure,
            capi_version=self.capi_version(),
            status_written_at=memory.status_written_at,
            clock_set_by=set_by,
            pruned_fields=memory.pruned.fields if memory.pruned is not None else (),
        )

    def capi_version(self) -> str:
        """Return the API version in which Cluster API's Machines are read and written."""
        reflector = self._watches.reflector(CAPI_MACHINES)
        return reflector.resource.version if reflector is not None else V1BETA2

    async def confirm(self, obs: Observation, parts: Iterable[Part]) -> Observation:
        """Return the observation with these parts read live. A part that cannot be read becomes Unknown."""
        asked = tuple(parts)
        changes: dict[str, Any] = {part.value: await self._live(obs, part) for part in asked}
        return attrs.evolve(
            obs, last_node_confirmed=obs.last_node_confirmed or Part.LAST_NODE in asked, **changes
        )

    def _dependent(self, machine: MachineView, role: Role) -> Known[Any]:
        stream = dependent_stream(machine, role)
        if stream is None:
            return Absent()
        return self._cached(stream, machine.metadata.namespace, machine.metadata.name)

    def _cached(self, stream: WatchSpec[Known[T]], namespace: str | None, name: str) -> Known[T]:
        reflector = self._watches.reflector(stream)
        if reflector is None or not reflector.synced.is_set() or not reflector.served:
            return _unknown(self._watches.fault(stream), f"{stream.kind} objects have not been read yet")
        if (denied := self._watches.denied(stream)) is not None:
            return _unknown(denied, "")
        return _view(reflector, namespace, name)

    def _provider(self, machine: MachineView, memory: Memory) -> Known[ProviderView]:
        stream, schedule = provider_stream(machine), machine.intent.schedule
        if stream is None or schedule is None:
            return Unknown(reasons.PROVIDER_UNREADABLE, "spec.schedule cannot be read")
        found, memory.stale_since = seen_provider(
            self._watches,
            stream,
            machine.metadata.namespace,
            schedule.name,
            memory.stale_since,
            self._clock.now(),
        )
        return found

    # The child cluster

    def _in_child(
        self, machine: MachineView, capi: CapiMachineView | None, memory: Memory
    ) -> tuple[Known[NodeView], Known[NodeView], Known[tuple[PodView, ...]]]:
        child = self._children.get(child_key(machine))
        if isinstance(child, Unknown):
            return child, child, child
        nodes = child.nodes
        if nodes is None or not nodes.synced.is_set():
            why = unreachable(child.watches.fault(NODES), "its Nodes are being read")
            return why, why, why
        if (silence := child.silence) is not None:
            why = unreachable(silence, "")
            return why, why, why
        node = _node(machine, capi, nodes)
        last_node: Known[NodeView] = Absent(live=True)
        last = machine.status.last_node
        if last is not None and last.cluster != machine.intent.cluster_name:
            last_node = Unknown(
                reasons.CHILD_CLUSTER_UNREACHABLE, f"Node {last.name} was in Cluster {last.cluster}"
            )
        elif capi is None:
            last_node = _last_node(machine, nodes, memory.provider_id)
        return node, last_node, self._pods(machine, child, value_of(node) or value_of(last_node))

    def _claimed(self, node: NodeView) -> bool:
        """Return whether a CAPI Machine in the cache has the provider id of this Node, which seems to be left over."""
        machines = self._watches.reflector(CAPI_MACHINES)
        return bool(node.provider_id and machines is not None and machines.by_token(node.provider_id))

    def _pods(self, machine: MachineView, child: Child, node: NodeView | None) -> Known[tuple[PodView, ...]]:
        """Return the pods of a Node; Absent if the machine does not need them."""
        if node is None or not _needs_pods(machine, node):
            return Absent()
        stream = pods_stream(node.name)
        reflector = child.watches.reflector(stream)
        if reflector is None or not reflector.synced.is_set():
            return unreachable(child.watches.fault(stream), "its pods are being listed")
        if (denied := child.watches.denied(stream)) is not None:
            return unreachable(denied, "")
        pods = reflector.items()
        unknown = next((pod for pod in pods if isinstance(pod, Unknown)), None)
        return unknown or Present(tuple(pod.value for pod in pods if isinstance(pod, Present)))

    def _agent_config(self, machine: MachineView, node: NodeView | None) -> Known[AgentConfigView]:
        child = self._children.get(child_key(machine))
        if node is None or isinstance(child, Unknown) or not _has_agent(machine, child):
            return Absent()
        reflector = child.watches.reflector(AGENT_CONFIGS)
        fault = child.watches.denied(AGENT_CONFIGS)
        if reflector is None or not reflector.synced.is_set() or fault is not None:
            why = fault or child.watches.fault(AGENT_CONFIGS)
            return unreachable(why, "the ConfigMaps of node agents are being read")
        return _view(reflector, SYSTEM_NAMESPACE, f"{AGENT_CONFIG_PREFIX}{node.name}")

    # Live reads

    async def _live(self, obs: Observation, part: Part) -> Known[Any]:
        machine = obs.machine
        namespace, name = machine.metadata.namespace, machine.metadata.name
        if part is Part.NODE:
            return self._live_node(obs)
        if part is Part.VOLUMES:
            return await self._volumes(obs)
        if part is Part.LAST_NODE:
            seen = value_of(obs.last_node)
            return await self._live_last_node(machine, seen.name if seen is not None else "")
        target: dict[Part, tuple[WatchSpec[Any] | None, str]] = {
            Part.CLUSTER: (CLUSTERS, machine.intent.cluster_name),
            Part.MACHINE: (CAPI_MACHINES, name),
            Part.BOOTSTRAP: (dependent_stream(machine, Role.BOOTSTRAP), name),
            Part.INFRASTRUCTURE: (dependent_stream(machine, Role.INFRASTRUCTURE), name),
        }
        stream, wanted = target[part]
        if stream is None:
            # Neither the status nor a readable spec names an object of this role, so none was created.
            return Absent(live=True)
        return await self._get(stream, namespace, wanted)

    async def _get(self, stream: WatchSpec[Known[T]], namespace: str, name: str) -> Known[T]:
        reflector = self._watches.reflector(stream)
        before = reflector.get(namespace, name) if reflector is not None else None
        try:
            resource = await self._gateway.resolve(stream.group, stream.kind, stream.version)
            body = await self._gateway.get(resource, namespace, name)
        except NotFound as error:
            if error.kind_not_served:
                return _unknown(error, "")
            # The watch may have reported a new object of this name since the request was sent.
            if reflector is not None and reflector.get(namespace, name) is before:
                reflector.forget(namespace, name)
            return Absent(live=True)
        except (ApiError, KindNotServed) as error:
            return _unknown(error, "")
        self._watches.feed(stream, body)
        return stream.read(body, None)

    async def _volumes(self, obs: Observation) -> Known[tuple[str, ...]]:
        child, node = self._children.get(child_key(obs.machine)), value_of(obs.node)
        if isinstance(child, Unknown) or node is None:
            return child if isinstance(child, Unknown) else Absent()
        client, pods = child.gateway.operations(urgent=self._urgent), value_of(obs.pods)
        try:
            return Present(await attached_volumes(client, node, pods or ()))
        except ApiError as error:
            return unreachable(error, "")

    async def _live_last_node(self, machine: MachineView, seen: str) -> Known[NodeView]:
        child, name = self._children.get(child_key(machine)), seen or _last_node_name(machine)
        if isinstance(child, Unknown):
            return child
        try:
            body = await child.gateway.operations(urgent=self._urgent).get(NODE_RESOURCE, None, name)
        except NotFound:
            if child.nodes is not None:
                child.nodes.forget(None, name)
            return Absent(live=True)
        except ApiError as error:
            return unreachable(error, "")
        if child.nodes is not None:
            child.nodes.feed(body)
        return NODES.read(body, None)

    def _live_node(self, obs: Observation) -> Known[NodeView]:
        """Return the Node from the cache, and count its absence as live: the server cannot search by provider id."""
        return Absent(live=True) if isinstance(obs.node, Absent) else obs.node


def _with_evictions(
    pods: Known[tuple[PodView, ...]], memory: Memory, now: datetime
) -> Known[tuple[PodView, ...]]:
    """Return the pods, and mark those that this process has evicted as being deleted.

    The response to an eviction contains no pod for the cache. The watch reports the deletion later, and much later if it
    has to be restarted.
    """
    if isinstance(pods, Absent):
        memory.drain = DrainHistory()
    if isinstance(pods, Present):
        memory.drain = memory.drain.seen(pods.value, memory.evicted, now)
    if not memory.evicted or not isinstance(pods, Present):
        return pods
    memory.evicted &= {pod.uid for pod in pods.value}
    return Present(
        tuple([attrs.evolve(pod, deleting=True) if pod.uid in memory.evicted else pod for pod in pods.value])
    )


def _unknown(fault: FivespotError | None, otherwise: str) -> Unknown:
    """Return Unknown, with the condition reason for an object of the management cluster that could not be read."""
    reason = reasons.PERMISSION_DENIED if isinstance(fault, Forbidden) else reasons.REFERENCES_INVALID
    unserved = isinstance(fault, KindNotServed) or (isinstance(fault, NotFound) and fault.kind_not_served)
    return Unknown(reason, str(fault or otherwise), served=not unserved)


def _node(
    machine: MachineView, capi: CapiMachineView | None, nodes: Reflector[Known[NodeView]]
) -> Known[NodeView]:
    """Return the machine's Node. Search by provider id first: the Node may have another name than its Machine says."""
    if capi is None:
        ref = machine.status.node_ref
        return _view(nodes, None, ref.name) if ref is not None and ref.name else Absent(live=True)
    found = [view.value for view in nodes.by_token(capi.provider_id) if isinstance(view, Present)]
    if found:
        # A renamed host leaves its earlier Node behind, which is not Ready.
        return Present(max(found, key=lambda node: (node.ready, node.name == capi.node_name)))
    if capi.node_name:
        return _view(nodes, None, capi.node_name)
    # k0smotron sets the provider id of a Node after it has joined.
    named = [view for token in names_of(machine.metadata) for view in nodes.by_token(token)]
    joined = [view for view in named if isinstance(view, Present) and not view.value.provider_id]
    return joined[0] if joined else Absent(live=not capi.provider_id)


def _last_node(machine: MachineView, nodes: Reflector[Known[NodeView]], provider_id: str) -> Known[NodeView]:
    """Return the Node that names the machine or has this provider id, else the last Node in its status."""
    remembered = _last_node_name(machine)
    tokens = (*names_of(machine.metadata), *((provider_id,) if provider_id else ()))
    found = [view.value for token in tokens for view in nodes.by_token(token) if isinstance(view, Present)]
    if found:
        return Present(max(found, key=lambda node: node.name == remembered))
    return _view(nodes, None, remembered) if remembered else Absent(live=True)


def _last_node_name(machine: MachineView) -> str:
    """Return the name of the Node that may be left over, else of the Node with the reclaim request."""
    last, reclaim = machine.status.last_node, machine.status.reclaim
    if last is not None:
        return last.name
    return reclaim.node.name if reclaim is not None and reclaim.node is not None else ""


def _user(machine: MachineView) -> str:
    return f"{machine.metadata.namespace}/{machine.metadata.name}"


def _is_reclaimed(machine: MachineView, node: NodeView) -> bool:
    """Return whether a reclaim is in progress or requested. Its first status records whether the Node has pods."""
    exists = machine.status.machine_ref is not None
    return reclaims.in_progress(machine.status.reclaim) or (exists and reclaims.is_requested(machine, node))


def _needs_pods(machine: MachineView, node: NodeView) -> bool:
    """Return whether the Node's pods matter: the machine is being removed or reclaimed, or its Node is left over."""
    status, shutdown = machine.status, machine.status.shutdown
    reclaimed = _is_reclaimed(machine, node)
    if reclaimed or (shutdown is not None and shutdown.manner is Manner.NOW):
        # The kill switch does not stop pods, so it must not wait for their list.
        return reclaimed and not machine.intent.kill_switch
    return shutdown is not None or (status.last_node is not None and not status.machine_ref)


def _has_agent(machine: MachineView, child: Child) -> bool:
    """Whether the machine asks for the node agent, or its Node still has the label of one."""
    if machine.spec is not None and machine.spec.kill_if_commands:
        return True
    node = child.node_of(machine)
    return node is not None and is_labelled(node.labels)


def _view(reflector: Reflector[Known[T]], namespace: str | None, name: str) -> Known[T]:
    found = reflector.get(namespace, name)
    return Absent(live=reflector.is_gone(namespace, name)) if found is None else found


def seen_provider(
    watches: Watches,
    stream: WatchSpec[Known[ProviderView]],
    namespace: str,
    name: str,
    stale_since: datetime | None,
    now: datetime,
) -> tuple[Known[ProviderView], datetime | None]:
    """Return what a provider publishes, and since when its answer has been stale, which the provider does not say."""
    if not watches.served(stream):
        return Absent(why=reasons.PROVIDER_CRD_NOT_INSTALLED), None
    reflector = watches.reflector(stream)
    if reflector is None or not reflector.synced.is_set():
        why = str(watches.fault(stream) or "it has not been read yet")
        return Unknown(reasons.PROVIDER_UNREADABLE, why), stale_since
    if (denied := watches.denied(stream)) is not None:
        return Unknown(reasons.PROVIDER_UNREADABLE, str(denied)), stale_since
    found = _view(reflector, namespace, name)
    if isinstance(found, Absent):
        return Absent(why=reasons.PROVIDER_NOT_FOUND), None
    if not isinstance(found, Present):
        return found, stale_since
    since = (stale_since or now) if found.value.stale else None
    return Present(attrs.evolve(found.value, stale_since=since)), since
