"""From watch events to keys: which machines a changed object affects, and how urgent they are."""

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Callable
from typing import Any

import attrs

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.control.machine.children import Child, ChildKey, Children, child_key
from fivespot.adapters.kube.control.machine.slots import Slots
from fivespot.adapters.kube.control.streams import (
    AGENT_CONFIGS,
    CAPI_MACHINES,
    CLUSTERS,
    MACHINES,
    dependent_stream,
    provider_stream,
    streams_of,
)
from fivespot.adapters.kube.runtime.controller import WorkerLoop
from fivespot.adapters.kube.runtime.index import ReverseIndex
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.rewrites import Rewrites
from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.decision.actions import Role
from fivespot.core.decision.knowledge import Known, Present, value_of
from fivespot.core.decision.observation import (
    CapiMachineView,
    DependentView,
    MachineView,
    NodeView,
    ProviderView,
    lookup_keys_of,
)
from fivespot.core.decision.ways import way_of
from fivespot.core.names import AGENT_CONFIG_PREFIX
from fivespot.core.ports import Clock
from fivespot.core.reconcile.access import needs_access
from fivespot.core.reconcile.hosts import Hosts
from fivespot.core.reconcile.memory import Memory
from fivespot.core.reconcile.urgency import Urgency, leaves_without_drain, urgency_of


class WatchRouter:
    """Watches what the machines need, and enqueues those that a change affects.

    Args:
        views: the machines by their keys. This class keeps them up to date.
        memory: what the process remembers of each. This class drops the entry of a deleted machine.
        wait_for_deletions: see `Authors`.

    Attributes:
        watches: the caches of the management cluster.
        children: the child clusters, with their caches.
        hosts: which machine has each shared host.
        rewrites: how often another program has replaced the status of each machine.
        pool_news: set after each change that may alter a pool.
    """

    def __init__(
        self,
        gateway: Gateway,
        clock: Clock,
        metrics: Metrics,
        *,
        loop: WorkerLoop,
        slots: Slots,
        views: dict[str, MachineView],
        memory: dict[str, Memory],
        allow_local_child: bool,
        wait_for_deletions: Callable[[], Awaitable[None]],
    ) -> None:
        self._metrics = metrics
        self._loop = loop
        self._slots = slots
        self._views = views
        self._memory = memory
        self.pool_news = asyncio.Event()
        self.rewrites: defaultdict[str, Rewrites] = defaultdict(Rewrites)
        self._by_provider: ReverseIndex[str, tuple[WatchSpec[Any], str, str]] = ReverseIndex()
        self._by_cluster: ReverseIndex[str, tuple[str, str]] = ReverseIndex()
        self.hosts = Hosts(views, self._has_capi_machine, loop.enqueue, self._installed_host)
        self._by_node: ReverseIndex[str, tuple[ChildKey, str]] = ReverseIndex()
        self.watches = Watches(
            gateway,
            clock,
            on_change=self._changed,
            on_state=lambda _stream, users: loop.enqueue(users),
            metrics=metrics,
        )
        self.children = Children(
            gateway,
            clock,
            allow_local=allow_local_child,
            on_change=self._child_changed,
            on_state=self._child_state_changed,
            metrics=metrics,
            needs_access=self._needs_access,
            on_pool_change=self.pool_news.set,
            wait_for_deletions=wait_for_deletions,
        )

    def reread(self, namespace: str, name: str) -> None:
        """Take a machine from the cache again, as if it had changed.

        If the server has dropped status fields, this restores them in the view, from the machine's `Memory`.
        """
        if (machines := self.watches.reflector(MACHINES)) is not None:
            self._machine_changed(f"{namespace}/{name}", machines.get(namespace, name))

    def urgency(self, key: str, *, changed: bool = True) -> Urgency:
        """Return a machine's priority in the work queue, from the caches. Reclaims and kill switches lead.

        `changed` is False if no change is known, as after a start.
        """
        if (view := self._views.get(key)) is None:
            return Urgency.ROUTINE
        node = self.node_of(view)
        is_capi_in_use, is_capi_released = self._capi_machine_state(view)
        return urgency_of(
            self.hosts.with_kill_switch(view),
            node,
            changed=changed,
            created=is_capi_in_use,
            released=is_capi_released,
            provider=self._provider(view),
        )

    def _provider(self, view: MachineView) -> ProviderView | None:
        stream = provider_stream(view)
        schedule = view.intent.schedule
        if stream is None or schedule is None or (providers := self.watches.reflector(stream)) is None:
            return None
        return value_of(providers.get(view.metadata.namespace, schedule.name))

    def node_of(self, view: MachineView) -> NodeView | None:
        """Return the machine's Node from the cache of its cluster; None if it is not known."""
        child = self.children.get(child_key(view))
        machines = self._capi_machines(view)
        if not isinstance(child, Child):
            return None
        way = way_of(view)
        if (node := way.recorded_node(view, child)) is not None or machines is None:
            return node
        # Status may lack the Node because it could not be written. The CAPI Machine still names the Node.
        capi = value_of(machines.get(view.metadata.namespace, view.metadata.name))
        former_provider_id = ""  # needed only to find the left-over Node
        present_node, _left_over_node = way.find_nodes(view, capi, child, former_provider_id)
        return value_of(present_node)

    def _needs_access(self, key: str) -> bool:
        if (view := self._views.get(key)) is None:
            # The machine cannot be decoded for now, so its host may still be lent.
            return True
        return needs_access(view, self.node_of(view), created=self._has_capi_machine(view))

    def _capi_machines(self, view: MachineView) -> Reflector[Known[CapiMachineView]] | None:
        """A plain machine gets no cache: a CAPI Machine with its name belongs to an earlier machine."""
        return self.watches.reflector(CAPI_MACHINES) if way_of(view).has_objects else None

    def _has_capi_machine(self, view: MachineView) -> bool:
        machines = self.watches.reflector(CAPI_MACHINES)
        meta = view.metadata
        return machines is not None and machines.get(meta.namespace, meta.name) is not None

    def _installed_host(self, view: MachineView) -> str:
        """Return the host in the machine's cached infrastructure object; empty without one.

        After an edit of the spec, that host may differ from the one that the spec names.
        """
        stream = dependent_stream(view, Role.INFRASTRUCTURE)
        meta = view.metadata
        cache = self.watches.reflector(stream) if stream is not None else None
        found = value_of(cache.get(meta.namespace, meta.name)) if cache is not None else None
        return found.host if found is not None else ""

    def _capi_machine_state(self, view: MachineView) -> tuple[bool, bool]:
        """Return two flags: whether the CAPI Machine is in use, and whether it is released.

        Released means that Cluster API frees the host: the Machine was seen to vanish, or leaves without a
        drain. Any other existing Machine is in use. Both flags are False if no Machine is known.
        """
        machines = self._capi_machines(view)
        meta = view.metadata
        if machines is None:
            return False, False
        capi = value_of(machines.get(meta.namespace, meta.name))
        if capi is None:
            return False, machines.is_gone(meta.namespace, meta.name)
        released = leaves_without_drain(capi)
        return not released, released

    def _changed(
        self, stream: WatchSpec[Any], of: Key, old: Known[Any] | None, new: Known[Any] | None
    ) -> None:
        namespace, name = of
        if stream == MACHINES:
            self._machine_changed(f"{namespace}/{name}", new)
        elif stream.label is not None:
            self._labelled_object_changed(stream, stream.label, of, old, new)
        elif stream == CLUSTERS:
            self._loop.enqueue(self._by_cluster.keys_referring_to((namespace, name)))
        else:
            self._loop.enqueue(self._by_provider.keys_referring_to((stream, namespace, name)))

    def _labelled_object_changed(
        self, stream: WatchSpec[Any], label: str, of: Key, old: Known[Any] | None, new: Known[Any] | None
    ) -> None:
        """`label` names the object's ScheduledMachine. If it has changed, both machines are affected."""
        namespace, object_name = of
        views = [found.value for found in (old, new) if isinstance(found, Present)]
        # An unreadable object shows no labels, so also try the machine that has the object's name.
        machine_names = {view.metadata.labels.get(label) for view in views} | {object_name}
        keys = {f"{namespace}/{name}" for name in machine_names if name}
        for key in keys & self._views.keys():
            if stream == CAPI_MACHINES:
                self._index_node(key, self._views[key])
            self.hosts.changed(key)
        # Also requeue the other machines that name the host of a changed infrastructure object.
        for host in {view.host for view in views if isinstance(view, DependentView)}:
            keys.update(self.hosts.keys_with(namespace, host))
        self._loop.enqueue(keys)

    def _machine_changed(self, key: str, new: Known[MachineView] | None) -> None:
        self.pool_news.set()
        if new is None:
            self._forget(key)
            return
        view = value_of(new)
        before = self._views.get(key)
        if view is None:  # the object exists, but cannot be decoded
            self._views.pop(key, None)
            return
        if before is not None and before.metadata.uid != view.metadata.uid:
            # Deleted and created again: the memory is about the previous object of this name.
            self._memory.pop(key, None)
            self.rewrites.pop(key, None)
        memory = self._memory.get(key)
        if memory is not None and memory.pruned is not None:
            # Put back the status fields that the API server has dropped because its CRD is too old.
            view = attrs.evolve(view, status=memory.pruned.restore(view.status))
        self._views[key] = view
        self._metrics.expect_machine(view)
        self._slots.seen(view)
        self._index(key, view)
        # After a start, every machine arrives here for the first time. Those that have a phase already count
        # as unchanged, and get a low priority, so that they do not delay real changes.
        changed = before is not None or view.status.phase is None
        self._loop.enqueue([key], self.urgency(key, changed=changed))

    def _index(self, key: str, view: MachineView) -> None:
        stream = provider_stream(view)
        schedule = view.intent.schedule
        namespace = view.metadata.namespace
        provider = [(stream, namespace, schedule.name)] if stream is not None and schedule is not None else []
        self._by_provider.put(key, provider)
        self._by_cluster.put(key, [(namespace, view.intent.cluster_name)])
        self._index_node(key, view)
        self.hosts.changed(key)
        self.watches.want(key, streams_of(view))
        self.children.want(key, child_key(view) if view.intent.names_cluster else None)

    def _index_node(self, key: str, view: MachineView) -> None:
        """Index the machine by the Nodes that it has, had, or will have: by their names and provider ids."""
        reflector = self.watches.reflector(CAPI_MACHINES)
        found = reflector.get(view.metadata.namespace, view.metadata.name) if reflector is not None else None
        capi = value_of(found)
        memory = self._memory.get(key)
        former_provider_id = memory.provider_id if memory is not None else ""
        lookup_keys = way_of(view).node_lookup_keys(view, capi, former_provider_id)
        child = child_key(view)
        self._by_node.put(key, [(child, lookup_key) for lookup_key in lookup_keys])

    def _forget(self, key: str) -> None:
        self._views.pop(key, None)
        self._memory.pop(key, None)
        self.rewrites.pop(key, None)
        self._slots.cancel_request(key, status=None)
        for index in (self._by_provider, self._by_cluster, self._by_node):
            index.put(key, ())
        self.hosts.changed(key)
        self.watches.want(key, streams=())
        self.children.want(key, None)
        self._loop.reset_backoff(key)

    def _child_state_changed(self, _child: ChildKey, users: frozenset[str]) -> None:
        self.pool_news.set()
        self._loop.enqueue(users)

    def _child_changed(
        self, child: ChildKey, stream: WatchSpec[Any], of: Key, old: Known[Any] | None, new: Known[Any] | None
    ) -> None:
        _namespace, object_name = of
        if stream == AGENT_CONFIGS:
            names = {object_name.removeprefix(AGENT_CONFIG_PREFIX)}
        else:
            self.pool_news.set()
            views = [found.value for found in (old, new) if isinstance(found, Present)]
            names = {object_name}.union(*(lookup_keys_of(view) for view in views))
        for name in names - {""}:
            self._loop.enqueue(self._by_node.keys_referring_to((child, name)))
