"""The pods of some Nodes, from a list for each Node and one watch for all: a state machine without I/O.

The watch begins at the version of the first list. Each later list runs beside it, so either may be ahead:

* Events that arrive during a list are kept, and those later than the list are applied to its result.
* Events that the list already contains are ignored when they arrive.
* If the watch had passed the list's version before it was sent, the events in between are lost. That Node
  has to be listed again. So do all Nodes if the watch cannot resume.
* A Node that may have missed an event gets no other until it is listed. Else it could seem empty, because its
  known pods leave while an unknown one stays.
"""

from collections.abc import Iterable
from enum import Enum, auto

import attrs

from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.control.streams import known_pod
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
    """The list is older than the events that are kept for it."""
    VOID = auto()
    """The list was sent before `drop_version`, so it may be from before a restore of etcd."""


@attrs.define
class _Listing:
    """The watch's version when a list was first sent, and each pod's last state since: None if deleted."""

    watch_version: str | None
    events: dict[Key, tuple[str, Known[PodView] | None]] = attrs.field(factory=dict)


@attrs.define
class _Node:
    keeps_succeeded: bool
    pods: dict[Key, Known[PodView]] | None = None
    listed_version: str | None = None
    """None while the Node may have missed an event."""
    listing: _Listing | None = None

    def takes_event(self, version: str) -> bool:
        """Whether the Node is current, and its list lacks this event. Versions may not be comparable."""
        return self.listed_version is not None and older(self.listed_version, version, unknown=True)

    def replace(self, pods: Iterable[tuple[Key, Known[PodView]]]) -> None:
        self.pods = {}
        for key, pod in pods:
            self.put(key, pod)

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
        """Keep the pods of a Node from its next list on. To add Succeeded pods, it has to be listed again."""
        node = self._nodes.get(name)
        if node is None or (keeps_succeeded and not node.keeps_succeeded):
            self._nodes[name] = _Node(keeps_succeeded)
        elif node.keeps_succeeded and not keeps_succeeded:
            node.keeps_succeeded = False
            if node.pods is not None:
                node.replace(node.pods.items())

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
        """Keep the events about a Node until it is current. A second try keeps those of the first."""
        node = self._nodes[name]
        node.listing = node.listing or _Listing(self.version)

    def apply_list(
        self, name: str, items: Iterable[Object], version: str, *, cached: bool, may_be_behind: bool = False
    ) -> Listed:
        """Replace the pods of a Node by a list at `version`. If `items` raises, nothing changes.

        `cached` says that it is from the server's cache. A list that is behind only fills an unlisted Node,
        and only with `may_be_behind`.
        """
        node = self._nodes[name]
        if (listing := node.listing) is None:
            return Listed.VOID
        pods = [(key, known_pod(item)) for item in items if (key := key_of(item))]
        result = Listed.CURRENT
        if self.version is None:
            self.version = self._first_version = version
            result = Listed.STARTS_WATCH
        elif older(version, listing.watch_version or self._first_version, unknown=cached):
            if node.pods is None and may_be_behind:
                node.replace(pods)
            return Listed.BEHIND
        node.replace(pods)
        node.listed_version = version
        node.listing = None
        for key, (event_version, pod) in listing.events.items():
            if node.takes_event(event_version):
                node.put(key, pod)
        return result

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
        pod = None if event.type == "DELETED" else known_pod(event.object)
        if node.listing is not None:
            node.listing.events[key] = (version, pod)
        return name if node.takes_event(version) and node.put(key, pod) else None

    def drop_version(self) -> None:
        """Note that the watch cannot resume. Each Node keeps its pods until it has been listed again."""
        self.version = None
        for node in self._nodes.values():
            node.listed_version = None
            node.listing = None
