"""Connections to child clusters: a client and a watch of Nodes for each kubeconfig in use.

If a Secret is missing or rejected, the child cluster is unreachable. No other cluster is asked instead.
A connection that exists by then stays for as long as a machine needs it to give its host back (ADR/0059).
"""

import asyncio
import functools
import logging
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Final

import attrs

from fivespot.adapters.clock import cancel_and_wait, wait_for_event_or_time
from fivespot.adapters.kube.client.backoff import URGENT_BACKOFF
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.http import no_wait
from fivespot.adapters.kube.control.machine.authors import Authors
from fivespot.adapters.kube.control.machine.child import Child, unreachable
from fivespot.adapters.kube.control.machine.cluster_probe import ClusterProbe
from fivespot.adapters.kube.control.machine.daemon_sets import DaemonSets
from fivespot.adapters.kube.control.machine.pacing import Pacing
from fivespot.adapters.kube.control.machine.pods.cache import PodCache
from fivespot.adapters.kube.control.machine.pool_config_map import PoolConfigMap
from fivespot.adapters.kube.control.machine.running_writes import RunningWrites
from fivespot.adapters.kube.control.machine.secrets import ChildKey, Secrets
from fivespot.adapters.kube.control.streams import NODES
from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.api import reasons
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.messages import PRINT_ROLES
from fivespot.core.decision.observation import MachineView
from fivespot.core.errors import FivespotError
from fivespot.core.ports import Clock
from fivespot.core.reconcile.access import CONNECTION_KEPT_TEXT
from fivespot.core.reconcile.urgency import URGENT_TIMEOUT

__all__ = ["OWN_CLUSTER", "Child", "ChildKey", "Children", "child_key", "unreachable"]

_LOG: Final = logging.getLogger(__name__)
_SWAP_TIMEOUT: Final = 5.0
"""Seconds that a new connection gets to read the Nodes before it replaces the old one."""
_SILENCE_CHECK_SECONDS: Final = 5.0
"""Seconds between checks whether a child cluster is silent. A check sends no request."""
_LINGER_SECONDS: Final = 30.0
"""Seconds for which an unneeded connection outlives its kubeconfig: a Machine may be in creation."""
_POOL_READ_SECONDS: Final = 5
OWN_CLUSTER: Final = ChildKey(namespace="", secret="", entry="")
"""The controller's own cluster, as the child cluster of `spec.node`. It needs no Secret."""


def child_key(machine: MachineView) -> ChildKey:
    """Return where the kubeconfig of a machine's cluster is."""
    if machine.intent.in_own_cluster:
        return OWN_CLUSTER
    return _shared_key(machine.metadata.namespace, *machine.intent.kubeconfig_secret)


@functools.lru_cache(maxsize=1024)
def _shared_key(namespace: str, secret: str, entry: str) -> ChildKey:
    """Return one key for all machines of a cluster. It saves memory: indexes hold several per machine."""
    return ChildKey(namespace=namespace, secret=secret, entry=entry)


@attrs.define(kw_only=True, eq=False)
class _Entry:
    """The connection for one kubeconfig Secret, and the machines that use it.

    `text` is the kubeconfig that is in use or was rejected. While `child` stays connected although its
    kubeconfig is lost, `kept_until` is the time of the close, and `why` says how the kubeconfig was lost.
    """

    users: set[str] = attrs.field(factory=set)
    task: asyncio.Task[None] = attrs.field(init=False)
    news: asyncio.Event = attrs.field(factory=asyncio.Event)
    child: Child | None = None
    text: str | None = None
    known_unreachable: bool = False
    kept_until: float | None = None
    why: Unknown = Unknown(reasons.CHILD_CLUSTER_UNREACHABLE, "it is being connected")


@attrs.define(eq=False, repr=False)
class Children:
    """The child clusters in use, by their kubeconfig Secret. A changed Secret replaces the connection.

    `needs_access` returns whether a machine needs its connection even without a kubeconfig.
    """

    _gateway: Gateway
    _clock: Clock
    _allow_local: bool
    _on_change: Callable[[ChildKey, WatchSpec[Any], Key, Any, Any], None]
    _on_state: Callable[[ChildKey, frozenset[str]], None]
    _metrics: Metrics = attrs.field(factory=Metrics)
    _needs_access: Callable[[str], bool] = lambda _: False
    _on_pool_change: Callable[[], None] = lambda: None
    _wait_for_deletions: Callable[[], Awaitable[None]] = no_wait
    _entries: dict[ChildKey, _Entry] = attrs.field(init=False, factory=dict)
    _by_user: dict[str, ChildKey] = attrs.field(init=False, factory=dict)
    _ending: set[asyncio.Task[None]] = attrs.field(init=False, factory=set)
    _watches_pools: bool = attrs.field(init=False, default=False)
    _closed: bool = attrs.field(init=False, default=False)
    _secrets: Secrets = attrs.field(init=False)
    writes: RunningWrites = attrs.field(init=False, factory=RunningWrites)
    pacing: Pacing = attrs.field(init=False)

    def __attrs_post_init__(self) -> None:
        self._secrets = Secrets(self._gateway, self._clock, on_news=self._secret_news, metrics=self._metrics)
        self.pacing = Pacing(self._clock, self._enqueue)

    def want(self, user: str, key: ChildKey | None) -> None:
        """Set the child cluster that the machine with the key `user` needs; None releases it.

        The first machine of a cluster starts the watch of its kubeconfig Secret and the connection. The last
        one that leaves ends both.
        """
        before = self._by_user.get(user)
        if before == key or self._closed:
            return
        if before is not None:
            self._remove_user(user, before)
        if key is None:
            self._by_user.pop(user, None)
            return
        self._by_user[user] = key
        entry = self._entries.get(key)
        if entry is None:
            entry = self._entries[key] = _Entry()
            if key.secret:  # the controller's own cluster has no Secret
                self._secrets.want(key)
            entry.task = asyncio.create_task(
                self._maintain_connection(key, entry), name=f"child {key.namespace}/{key.secret}"
            )
        entry.users.add(user)

    def get(self, key: ChildKey) -> Child | Unknown:
        """Return the child cluster, or why it is unreachable."""
        entry = self._entries.get(key)
        if entry is None:
            return Unknown(reasons.CHILD_CLUSTER_UNREACHABLE, "it is not connected")
        return entry.child if entry.child is not None else entry.why

    def probe(self, user: str, node: str) -> None:
        """Probe the cluster of the machine with the key `user` by reading this Node; empty to stop that."""
        key = self._by_user.get(user)
        if key is not None and isinstance(child := self.get(key), Child):
            child.probe.want(user, node)

    def connected(self) -> dict[Child, set[str]]:
        """Return each connection, and the keys of the machines that use it. Do not modify them."""
        return {entry.child: entry.users for entry in self._entries.values() if entry.child is not None}

    def watch_pools(self) -> None:
        """Let each connection watch its cluster's pool from now on."""
        self._watches_pools = True
        for child in self.connected():
            child.pool.watch()

    def is_any_pending(self) -> bool:
        """Return whether a child cluster is still `pending`, or its pool is still being read."""
        return any(map(self.pending, self._entries)) or any(each.pool.is_pending for each in self.connected())

    def why_kubeconfig_lost(self, key: ChildKey) -> Unknown | None:
        """Return why a cluster's kubeconfig is missing or unusable if its connection is kept; else None."""
        entry = self._entries.get(key)
        if entry is None or entry.kept_until is None:
            return None
        return attrs.evolve(entry.why, why=f"{entry.why.why}; {CONNECTION_KEPT_TEXT}")

    def pending(self, key: ChildKey) -> bool:
        """Return whether a child cluster is still being connected, or its Nodes are still being read."""
        entry = self._entries.get(key)
        if entry is None or entry.known_unreachable:
            return False
        return entry.child is None or entry.child.watches.pending(NODES)

    async def close(self) -> None:
        """Disconnect from every child cluster. Afterwards `want` has no effect."""
        self._closed = True
        entries = list(self._entries.items())
        self._entries.clear()
        self._by_user.clear()
        await self.writes.cancel()
        await self.pacing.close()
        await self._secrets.close()
        stopping = (self._stop(key, entry) for key, entry in entries)
        await asyncio.gather(*stopping, *self._ending, return_exceptions=True)

    def _enqueue(self, user: str) -> None:
        if (key := self._by_user.get(user)) is not None:
            self._on_state(key, frozenset({user}))

    def _remove_user(self, user: str, key: ChildKey) -> None:
        entry = self._entries[key]
        entry.users.discard(user)
        self.pacing.forget(user)
        if entry.child is not None:
            entry.child.watches.want(user, streams=())
            entry.child.pods.release(user)
            entry.child.daemon_sets.want(user, ())
            entry.child.probe.want(user, node="")
        if not entry.users:
            del self._entries[key]
            if key.secret:
                self._secrets.release(key)
            self._close_in_background(self._leave(key, entry))

    async def _leave(self, key: ChildKey, entry: _Entry) -> None:
        await cancel_and_wait(entry.task)
        if entry.child is not None:
            await self._retire_for_good(key, entry.child)

    async def _retire_for_good(self, key: ChildKey, child: Child) -> None:
        """Close a connection without a successor. Delete its pool, unless another connection shares that."""
        others = list(self._entries.values())
        try:
            await child.watches.close()
            # Only the first list of a new connection shows which pool it has.
            for _ in range(_POOL_READ_SECONDS):
                if child.pool.is_pending or (child.pool.uid and self.is_any_pending()):
                    await asyncio.sleep(1)
            uids_in_use = {each.child.pool.uid for each in others if each.child and each.users}
            if child.pool.uid and child.pool.uid not in uids_in_use:
                await child.pool.delete()
        finally:
            await child.retire(lambda: self.writes.finished(key))

    async def _stop(self, key: ChildKey, entry: _Entry) -> None:
        await cancel_and_wait(entry.task)
        if entry.child is not None:
            await self.writes.finished(key)
            await entry.child.close()

    def _close_in_background(self, ending: Coroutine[Any, Any, None]) -> None:
        task = asyncio.create_task(ending)
        self._ending.add(task)
        task.add_done_callback(self._ending.discard)

    def _secret_news(self, key: ChildKey) -> None:
        if (entry := self._entries.get(key)) is not None:
            entry.news.set()

    async def _maintain_connection(self, key: ChildKey, entry: _Entry) -> None:
        was_silent = False
        while True:
            entry.news.clear()
            if key == OWN_CLUSTER:
                await self._connect_to_own_cluster(entry)
            else:
                await self._connect_from_secret(key, entry)
            self._drop_if_unneeded(key, entry)
            if entry.child is not None:
                is_silent = entry.child.lasting_watch_error is not None
                if is_silent != was_silent:
                    # No watch event reports that a cluster has stopped responding, or responds again.
                    was_silent = is_silent
                    self._on_state(key, frozenset(entry.users))
            # Check a silent cluster more often, so that its machines go on soon after it responds again.
            pause = URGENT_BACKOFF.first if was_silent else _SILENCE_CHECK_SECONDS
            await wait_for_event_or_time(entry.news, self._clock, self._clock.monotonic() + pause)

    async def _connect_to_own_cluster(self, entry: _Entry) -> None:
        if entry.child is not None:
            return
        # A client limits its requests in flight. With only one client, slow deletions of pods would delay
        # status writes and other reclaims.
        gateway = self._gateway.second_client(slow_after=URGENT_TIMEOUT)
        child = self._start_child(OWN_CLUSTER, entry, gateway)
        await self._swap(OWN_CLUSTER, entry, child, text="")  # this cluster needs no kubeconfig

    async def _connect_from_secret(self, key: ChildKey, entry: _Entry) -> None:
        """Record a failure in `entry`: an exception would end the task that maintains the connection."""
        try:
            text = self._secrets.text(key)
        except FivespotError as error:
            self._record_bad_kubeconfig(key, entry, text=None, cause=unreachable(error, otherwise=""))
            return
        if text is None:
            return  # the Secret is still being read
        if text == entry.text:
            return
        try:
            gateway = await Gateway.from_kubeconfig(
                text,
                allow_local=self._allow_local,
                fence=self._gateway.fence,
                answered=self._gateway.answered,
                slow_after=URGENT_TIMEOUT,
            )
        except FivespotError as error:
            self._record_bad_kubeconfig(key, entry, text, unreachable(error, otherwise=""))
        except Exception as error:  # noqa: BLE001 - anything may be in a Secret
            _LOG.exception(
                "unexpected error while connecting to the child cluster",
                extra={"secret": f"{key.namespace}/{key.secret}"},
            )
            why = str(error) or type(error).__name__
            self._record_bad_kubeconfig(key, entry, text, Unknown(reasons.CHILD_CLUSTER_UNREACHABLE, why))
        else:
            self._metrics.count_child_kubeconfig_use(None)  # None counts a success
            await self._swap(key, entry, self._start_child(key, entry, gateway), text)

    def _record_bad_kubeconfig(self, key: ChildKey, entry: _Entry, text: str | None, cause: Unknown) -> None:
        """`text` is the rejected kubeconfig, which is not tried again; None if the Secret is unreadable."""
        remedy = f"; run: {PRINT_ROLES}" if cause.reason == reasons.PERMISSION_DENIED else ""
        why = Unknown(cause.reason, f"Secret {key.namespace}/{key.secret}: {cause.why}{remedy}")
        entry.text = text
        is_connected = entry.child is not None
        is_close_scheduled = entry.kept_until is not None
        if is_connected and not is_close_scheduled:
            entry.kept_until = self._clock.monotonic() + _LINGER_SECONDS
        elif why == entry.why:
            return  # the machines have already been requeued for this failure
        self._metrics.count_child_kubeconfig_use(why.reason)
        entry.why = why
        entry.known_unreachable = not is_connected  # a kept connection may still work
        self._on_state(key, frozenset(entry.users))

    def _drop_if_unneeded(self, key: ChildKey, entry: _Entry) -> None:
        if entry.child is None or entry.kept_until is None:
            return
        if any(map(self._needs_access, entry.users)):
            entry.kept_until = self._clock.monotonic() + _LINGER_SECONDS
        elif self._clock.monotonic() >= entry.kept_until:
            self._close_in_background(self._retire_for_good(key, entry.child))
            entry.child = None
            entry.kept_until = None
            entry.known_unreachable = True
            self._on_state(key, frozenset(entry.users))

    async def _swap(self, key: ChildKey, entry: _Entry, child: Child, text: str) -> None:
        """Replace the previous connection once the new one has read the Nodes, or has had time to do so.

        The wait keeps the cluster reachable while a token or certificate is renewed. After the wait, the new
        connection is used even if it does not work, because the controller must follow the Secret.
        """
        previous = entry.child
        if previous is not None:
            try:
                await wait_for_event_or_time(
                    child.nodes_synced, self._clock, self._clock.monotonic() + _SWAP_TIMEOUT
                )
            except asyncio.CancelledError:
                await child.close()
                raise
            _LOG.info(
                "the kubeconfig has changed; using the new one",
                extra={"secret": f"{key.namespace}/{key.secret}"},
            )
        if self._watches_pools:
            child.pool.watch()
        entry.child = child
        entry.text = text
        entry.known_unreachable = False
        entry.kept_until = None
        if previous is not None:
            self._close_in_background(previous.retire(lambda: self.writes.finished(key)))
        self._on_state(key, frozenset(entry.users))

    def _start_child(self, key: ChildKey, entry: _Entry, gateway: Gateway) -> Child:
        nodes_synced = asyncio.Event()

        def on_watch_state(stream: WatchSpec[Any], users: frozenset[str]) -> None:
            # The Nodes concern all machines of the child; other streams concern only their users.
            if stream == NODES:
                nodes_synced.set()
                users = frozenset(entry.users)
            self._on_state(key, users)

        watches = Watches(
            gateway,
            self._clock,
            on_change=lambda stream, object_key, old, new: self._on_change(key, stream, object_key, old, new),
            on_state=on_watch_state,
            metrics=self._metrics,
        )
        watches.want(user="nodes", streams=[NODES])
        enqueue = functools.partial(self._on_state, key)
        pods = PodCache(gateway, self._clock, self._metrics, enqueue)
        authors = Authors(gateway, self._clock, self._metrics, self._wait_for_deletions)
        # `unfenced` bypasses the limit on requests in flight, so a hanging read delays no deletion of a pod.
        daemon_sets = DaemonSets(gateway.unfenced, self._clock, enqueue)
        pool = PoolConfigMap(gateway, self._clock, self._on_pool_change)
        probe = ClusterProbe(gateway.unfenced, self._clock, watches)
        is_own_cluster = key == OWN_CLUSTER
        return Child(gateway, watches, nodes_synced, pods, authors, daemon_sets, pool, probe, is_own_cluster)
