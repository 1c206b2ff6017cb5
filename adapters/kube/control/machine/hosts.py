"""Gives a shared host to one machine at a time. A namespace neither sees nor blocks another."""

from collections.abc import Callable, Iterable, Mapping

from fivespot.adapters.kube.runtime.index import Sharing
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.shared_host import use_of_host


class Hosts:
    """The hosts of all machines. No method awaits, so two workers cannot both get a host.

    Args:
        views: the machines by their keys.
        exists: returns whether the cache has the CAPI Machine of a machine.
        enqueue: requeues machines.
    """

    def __init__(
        self,
        views: Mapping[str, MachineView],
        exists: Callable[[MachineView], bool],
        enqueue: Callable[[Iterable[str]], None],
    ) -> None:
        self._views = views
        self._exists = exists
        self._enqueue = enqueue
        self._sharing: Sharing[tuple[str, str]] = Sharing()
        self._creating: set[str] = set()
        # For each machine that has a host: the machines that wait for it, and the message that each got.
        self._waiting: dict[str, dict[str, str]] = {}

    def changed(self, key: str) -> None:
        """Index a machine that was added, changed or deleted."""
        # A host that is in use stays the machine's, even if its address is edited.
        if not self._use(key):
            self._index(key)
        if key not in self._views:
            self._creating.discard(key)
        self._wake(key)

    def other(self, key: str) -> str:
        """Return the key of another machine with the same host; empty if there is none."""
        return self._sharing.other(key)

    def claim(self, key: str) -> str:
        """Reserve the host for a create. If another machine has it, return why, and requeue this one when that changes."""
        self._index(key)
        for other in self._sharing.others(key):
            if use := self._use(other):
                self._waiting.setdefault(other, {})[key] = use
                self.release(key)
                return use
        self._creating.add(key)
        return ""

    def release(self, key: str) -> None:
        """End the reservation of a machine that creates nothing now. Its CAPI Machine, if any, keeps the host."""
        self._creating.discard(key)
        self._wake(key)

    def _index(self, key: str) -> None:
        view = self._views.get(key)
        host = (view.metadata.namespace, view.host) if view is not None and view.host else None
        self._enqueue(self._sharing.put(key, host))

    def _use(self, key: str) -> str:
        if (view := self._views.get(key)) is None or (host := self._sharing.get(key)) is None:
            return ""
        return use_of_host(view, host[1], created=key in self._creating or self._exists(view))

    def _wake(self, key: str) -> None:
        if key in self._waiting and set(self._waiting[key].values()) != {self._use(key)}:
            self._enqueue(self._waiting.pop(key))
