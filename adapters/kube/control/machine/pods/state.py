"""The pods of some Nodes, from a list for each Node and one watch for all: a state machine without I/O.

The watch begins at the version of the first list. Each later list runs beside it, so either may be ahead:

* Events that arrive during a list are kept, and those later than the list are applied to its result.
* Events that the list already contains are ignored when they arrive.
* If the watch had passed the list's version before it was sent, the events in between are lost. That Node
  has to be listed again. So do all Nodes if the watch cannot resume.
"""

from collections.abc import Iterable
from enum import Enum, auto

import attrs

from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.control.streams import read_pod
from fivespot.adapters.kube.runtime.watch_state import Key, key_of, older
from fivespot.core.decision.knowledge import Known, Present
from fivespot.core.decision.observation import PodView
from fivespot.core.decision.reading.fields import mapping_field, text_of


class Listed(Enum):
    """What follows from a list."""

    CURRENT = auto()
    STARTS_WATCH = auto()
    """The Node is current, and the watch has to begin at the list's version."""
    BEHIND = auto()
    """The Node may have missed events."""
    RESTORED = auto()
    """The server's versions have gone back, as after a restore of etcd, so the watch cannot go on."""


@attrs.define
class _Listing:
    """A list in flight, and the last event about each pod since it was sent. A deleted pod is None."""

    watch_version: str | None
    events: dict[Key, tuple[str, Known[PodView] | None]] = attrs.field(factory=dict)


@attrs.define
class _Node:
    keeps_succeeded: bool
    pods: dict[Key, Known[PodView]] | None = None
    listed_version: str = ""
    listing: _Listing | None = None

    def has_seen(self, version: str) -> bool:
        """Whether the last list contains the event of this version. False if they cannot be compared."""
        return not older(self.listed_version, version, unknown=True)

    def put(self, key: Key, pod: Known[PodView] | None) -> bool:
        """Store a pod, or remove it if it is None. Return whether that is a change."""
        if self.pods is None:
            return False
        if pod is None or (not self.keeps_succeeded and isinstance(pod, Present) and pod.value.succeeded):
            return self.pods.pop(key, None) is not None
        is_new = self.pods.get(key) != pod
        self.pods[key] = pod
        return is_new


@attrs.define(eq=False, repr=False)
class PodsByNode:
    """The pods of the followed Nodes. The watch has reached `version`; None until a list starts it."""

    version: str | None = attrs.field(init=False, default=None)
    _first_version: str = attrs.field(init=False, default="")
    _nodes: dict[str, _Node] = attrs.field(init=False, factory=dict)

    def follow(self, name: str, *, keeps_succeeded: bool) -> None:
        """Keep the pods of a Node from its next list on. Pods that are now needed too make it unlisted."""
        node = self._nodes.get(name)
        if node is None or (keeps_succeeded and not node.keeps_succeeded):
            self._nodes[name] = _Node(keeps_succeeded)
        elif node.keeps_succeeded and not keeps_succeeded:
            node.keeps_succeeded = False
            for key, pod in list((node.pods or {}).items()):
                node.put(key, pod)

    def forget(self, name: str) -> None:
        """Keep nothing of this Node. Without Nodes, the watch ends."""
        del self._nodes[name]
        if not self._nodes:
            self.version = None

    def pods(self, name: str) -> Iterable[Known[PodView]] | None:
        """Return the pods of a Node; None until it has been listed."""
        node = self._nodes.get(name)
        return None if node is None or node.pods is None else node.pods.values()

    def begin_list(self, name: str) -> None:
        """Keep the events about a Node from now on, because its list is about to be sent."""
        self._nodes[name].listing = _Listing(self.version)

    def apply_list(self, name: str, items: Iterable[Object], version: str, *, cached: bool) -> Listed:
        """Replace the pods of a Node by a list at `version`. If `items` raises, nothing changes.

        `cached` says that the list is from the server's cache, which may lag behind.
        """
        node = self._nodes[name]
        listing = node.listing
        if listing is None:  # `drop_version` has voided it: it may be from before a restore
            return Listed.BEHIND
        pods = [(key, read_pod(item, None)) for item in items if (key := key_of(item))]
        node.pods = {}
        node.listed_version = version
        node.listing = None
        for key, listed_pod in pods:
            node.put(key, listed_pod)
        for key, (event_version, pod) in listing.events.items():
            if not node.has_seen(event_version):
                node.put(key, pod)
        if self.version is None:
            self.version = self._first_version = version
            return Listed.STARTS_WATCH
        if listing.watch_version is not None and not cached:
            return Listed.RESTORED if older(version, listing.watch_version) else Listed.CURRENT
        is_behind = older(version, listing.watch_version or self._first_version, unknown=True)
        return Listed.BEHIND if is_behind else Listed.CURRENT

    def apply_event(self, event: WatchEvent) -> str | None:
        """Apply a watch event. Return the name of the Node whose pods it has changed, if any."""
        version = event.resource_version
        self.version = version or self.version
        name = text_of(mapping_field(event.object, "spec"), "nodeName")
        node = self._nodes.get(name)
        if node is None or event.type not in ("ADDED", "MODIFIED", "DELETED"):
            return None
        if (key := key_of(event.object)) is None:
            return None
        pod = None if event.type == "DELETED" else read_pod(event.object, None)
        if node.listing is not None:
            node.listing.events[key] = (version, pod)
        return name if not node.has_seen(version) and node.put(key, pod) else None

    def drop_version(self) -> None:
        """Note that the watch cannot resume. Each Node keeps its pods until it has been listed again."""
        self.version = None
        for node in self._nodes.values():
            node.listed_version = ""
            node.listing = None
