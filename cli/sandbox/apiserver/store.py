"""The storage, as etcd and the real server's watch cache: objects, one growing version, and the history."""

from collections.abc import Callable
from dataclasses import dataclass

from fivespot.cli.sandbox.apiserver.errors import Object, expired, too_old

type Key = tuple[str, str]
"""Namespace and name. The namespace is empty for cluster-scoped objects."""

_MIN_HISTORY_LENGTH = 10_000
"""The fewest changes kept for watches from an old version. A real server keeps those of five minutes."""
_FIRST_REVISION = 100
"""The version of an empty store. A real server creates objects itself, so version 1 is always too old."""


@dataclass(frozen=True, slots=True)
class Revision:
    """One object before and after a change. `old` is None for a creation, `new` for a deletion."""

    resource: str
    key: Key
    old: Object | None
    new: Object | None
    revision: int


class ObjectStore:
    """The objects of each resource. Resources are named `plural.group`.

    Attributes:
        revision: the version of the last change.
        oldest_revision: the oldest version from which a watch can start.
    """

    def __init__(self) -> None:
        self.revision = _FIRST_REVISION
        self.oldest_revision = _FIRST_REVISION
        self._objects: dict[str, dict[Key, Object]] = {}
        self._history: list[Revision] = []
        # The objects of each paginated list, by its resource and the version of its first page.
        self._pages: dict[tuple[str, int], list[tuple[Key, Object]]] = {}
        self._listeners: list[Callable[[Revision], None]] = []

    def get(self, resource: str, key: Key) -> Object | None:
        """Return the current object, or None."""
        return self._objects.get(resource, {}).get(key)

    def items(self, resource: str) -> list[tuple[Key, Object]]:
        """Return all current objects of a resource, sorted by namespace and name."""
        return sorted(self._objects.get(resource, {}).items(), key=lambda item: item[0])

    def put(self, resource: str, key: Key, new: Object) -> Object:
        """Store an object under the next version, and return it with this version."""
        self.revision += 1
        stored = {**new, "metadata": {**new["metadata"], "resourceVersion": str(self.revision)}}
        objects = self._objects.setdefault(resource, {})
        old = objects.get(key)
        objects[key] = stored
        self._changed(Revision(resource, key, old, stored, self.revision))
        return stored

    def remove(self, resource: str, key: Key) -> Object:
        """Remove an object, and return its last state with the version of the removal."""
        self.revision += 1
        old = self._objects[resource].pop(key)
        self._changed(Revision(resource, key, old, None, self.revision))
        return {**old, "metadata": {**old["metadata"], "resourceVersion": str(self.revision)}}

    def everything(self) -> list[tuple[str, Key]]:
        """Return the resource and key of every object."""
        return [(resource, key) for resource, objects in self._objects.items() for key in objects]

    def page(self, resource: str, revision: int) -> list[tuple[Key, Object]]:
        """Return the objects that `keep_page` saved for a paginated list; KeyError if they have expired."""
        return self._pages[resource, revision]

    def keep_page(self, resource: str, items: list[tuple[Key, Object]], revision: int) -> None:
        """Remember the objects of a list for its next pages."""
        self._pages[resource, revision] = items

    def since(self, resource: str, revision: int) -> list[Revision]:
        """Return a resource's changes after a version. Raise Refused if they were forgotten."""
        if revision < self.oldest_revision:
            raise too_old(revision, self.oldest_revision)
        return [
            change for change in self._history if change.revision > revision and change.resource == resource
        ]

    def listen(self, listener: Callable[[Revision], None]) -> Callable[[], None]:
        """Call `listener` with every future change, until the returned function is called."""
        self._listeners.append(listener)
        return lambda: self._listeners.remove(listener)

    def _changed(self, change: Revision) -> None:
        self._history.append(change)
        if len(self._history) > 2 * _MIN_HISTORY_LENGTH:
            # A watch needs only the changes after its version, so it can start at the last dropped change.
            last_dropped = self._history[-_MIN_HISTORY_LENGTH - 1]
            self.oldest_revision = last_dropped.revision
            del self._history[:-_MIN_HISTORY_LENGTH]
            self._pages.clear()  # the continue tokens of paginated lists expire, too
        for listener in list(self._listeners):
            listener(change)


def list_expired(token: str) -> Exception:
    """Return the error of an expired continue token. With `token`, a client goes on at the latest version."""
    return expired(
        "The provided continue parameter is too old to display a consistent list result. You can start a new "
        "list without the continue parameter, or use the continue token in this response to retrieve the "
        "remainder of the results. Continuing with the provided token results in an inconsistent list - "
        "objects that were created, modified, "
        "or deleted between the time the first chunk was returned and now may show up in the list.",
        token,
    )
