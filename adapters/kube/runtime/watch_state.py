"""The state of a reflector: a pure state machine over lists, watch events and our own writes.

The state is a cache and an opaque version. Without a version, the next step is a list, which replaces the
cache and returns the difference. With one, it is a watch from there. Events and bookmarks advance the
version. It is dropped when the server calls it too old (`expired`) or does not serve the kind (`unserved`):

    no version --listed--> version --event, bookmark--> later version
        ^                     |
        +-- expired, unserved +

Our own writes enter the cache before the watch delivers them, so that the next reconcile sees them. Such a
key is *ahead* of the watch until an event has caught up with it. Until then, older events about it are
ignored. Versions of one resource can be compared as integers (KEP-5504, for Kubernetes 1.35 and later; true
of etcd before that). If they are not decimal, the last event wins.

After a restore of etcd, versions go back and deleted objects return. So a list overrules all that was known
when it was requested (`listing`), whatever the versions say. The server also gives a version out a second
time, to another content. So a list compares contents.

The cache keeps what `read` returns for an object, with its uid and version. Ten thousand objects as decoded
JSON would need 150 MB, and every user of the cache would have to parse them again and again.

The result is a `CacheChange` for each key. There is no I/O, no clock and no callback here.
"""

import marshal
import sys
from collections.abc import Callable, Iterable
from typing import Any, Generic, NamedTuple, TypeAlias, TypeVar

import attrs

from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.runtime.index import ReverseIndex

Key: TypeAlias = tuple[str, str]
"""Namespace and name; the namespace of a cluster-wide object is empty."""

V = TypeVar("V")
Read: TypeAlias = Callable[[Object, V | None], V]
"""Returns what the cache keeps of an object, given its previous value, or None in a list. Must not raise."""


Tokens: TypeAlias = Callable[[V], Iterable[str]]
"""Returns the tokens by which an object can be found, besides its key, such as a Node's provider id."""


_MOST_GONE = 50_000


def whole(item: Object, _before: Object | None) -> Object:
    """Return the whole object, for a cache that keeps everything."""
    return item


def no_tokens(_value: object) -> tuple[str, ...]:
    """Return no index keys: the default for a cache whose objects are found only by their names."""
    return ()


@attrs.frozen
class CacheChange(Generic[V]):
    """The cached value of a key before and after a change; None if there is no object."""

    key: Key
    old: V | None
    new: V | None


class _Stamp(NamedTuple):
    uid: str
    version: str
    content: int = 0


class Watching(Generic[V]):
    """The cache of one resource, and the version that it has reached.

    `labelled` says that the watch has a label selector.

    Attributes:
        objects: the cache; callers must not modify it.
        version: where the next watch starts; None if the next step is a list.
        served: False after the server has said that it does not serve the kind, until a list succeeds.
    """

    def __init__(self, read: Read[V], tokens: Tokens[V] = no_tokens, *, labelled: bool = False) -> None:
        """Start with an empty cache and no resourceVersion, so that the first step is a list.

        `read` returns what the cache keeps of an object, and `tokens` its index keys. `labelled` says that
        the watch has a label selector, so that a DELETED event may only mean a removed label.
        """
        self.objects: dict[Key, V] = {}
        self.version: str | None = None
        self.served = True
        self._read = read
        self._tokens = tokens
        self._labelled = labelled
        self._by_token: ReverseIndex[Key, str] = ReverseIndex()
        self._stamps: dict[Key, _Stamp] = {}
        self._ahead: set[Key] = set()
        # Names of objects that the server has reported as deleted. A lost entry costs a live read.
        self._gone: set[Key] = set()
        # Deleted objects whose deletion the watch has not delivered yet. A uid is never used again.
        self._buried: dict[Key, _Stamp] = {}
        # The last version that the watch has reached. It stays when `version` expires.
        self._reached = ""
        self._overruled: tuple[dict[Key, _Stamp], dict[Key, _Stamp]] = ({}, {})

    def went_back(self, current: str) -> bool:
        """Whether the server's current version is older than one that a list or the watch has reached.

        That happens after a restore of etcd. The cache then has to be listed again.
        """
        return older(current, self._reached)

    def listing(self) -> None:
        """Remember our own writes and deletions that the watch has not delivered, before a list is sent.

        A consistent list includes them all. So `listed` lets the list overrule them, even if a restore of
        etcd has set the versions back.
        """
        self._overruled = ({key: self._stamps[key] for key in self._ahead}, dict(self._buried))

    def listed(self, items: Iterable[Object], version: str) -> list[CacheChange[V]]:
        """Replace the cache by the items of a list at `version`, and return the difference.

        Our own writes (`ahead`) and deletions (`buried`) that are newer than the list stay in effect. The
        list overrules those from before its request, and all of them if versions went back after a restore of
        etcd. A stamp is an object's uid, version and content hash. If `items` raises, nothing changes.
        """
        before = self.objects
        stamps = self._stamps
        after: dict[Key, V] = {}
        stamped: dict[Key, _Stamp] = {}
        written, deleted = (stamps, self._buried) if self.went_back(version) else self._overruled
        graves = {key: stamp for key, stamp in self._buried.items() if deleted.get(key) != stamp}
        buried = {key: stamp for key, stamp in graves.items() if older(version, stamp.version)}
        for item in items:
            if (key := key_of(item)) is None:
                continue
            stamp = _with_content(_stamp(item), item)
            if key in graves and self._is_buried(key, stamp):
                buried[key] = self._buried[key]
                continue
            stamped[key] = stamp
            # Nothing of a changed object is used again: a restored server also repeats generations.
            after[key] = before[key] if key in before and stamps[key] == stamp else self._read(item, None)
        ahead = {
            key
            for key in self._ahead
            if older(version, stamps[key].version) and written.get(key) != stamps[key]
        }
        after.update({key: before[key] for key in ahead})
        stamped.update({key: stamps[key] for key in ahead})
        self.objects = after
        self._stamps = stamped
        self.version = version
        self.served = True
        self._ahead = ahead
        self._buried = buried
        self._reached = version
        self._overruled = ({}, {})
        self._gone -= after.keys()
        changes = [
            CacheChange(key, old, after.get(key))
            for key, old in before.items()
            if key not in after or stamps[key] != stamped[key]
        ]
        changes += [CacheChange(key, None, new) for key, new in after.items() if key not in before]
        for change in changes:
            self._by_token.put(change.key, self._tokens(change.new) if change.new is not None else ())
        return changes

    def by_index(self, token: str) -> list[V]:
        """Return the cached values of the objects with this index key, such as a Node's provider id."""
        return [self.objects[key] for key in self._by_token.of(token)]

    def is_gone(self, key: Key) -> bool:
        """Whether the server reported this name's object deleted, and no other of that name since."""
        return key in self._gone

    def expect(self, key: Key) -> None:
        """Forget that this key was deleted, because the object is about to be created.

        It may then exist even if the response to the creation is lost.
        """
        self._gone.discard(key)

    def forget_deletions(self) -> None:
        """Discard all deletions that were reported so far: another process may have created objects since."""
        self._gone.clear()

    def event(self, event: WatchEvent) -> CacheChange[V] | None:
        """Apply a watch event. Return None if the cache does not change."""
        if version := event.resource_version:
            self.version = self._reached = version
        if event.type not in ("ADDED", "MODIFIED", "DELETED") or (key := key_of(event.object)) is None:
            return None
        if event.type == "DELETED":
            return self._deleted(key, event.object)
        return self._seen(key, event.object)

    def fed(self, item: Object) -> CacheChange[V] | None:
        """Put the response to our own write into the cache, so that the next reconcile sees it.

        Ignore it, and return None, if the cache has this or a later version, or the object was deleted since.
        Otherwise the key is ahead of the watch, whose older events about it are then ignored.
        """
        if not self.served or (key := key_of(item)) is None:
            return None
        stamp = _stamp(item)
        old = self._stamps.get(key)
        if old is not None and (older(stamp.version, old.version) or _same(old, stamp)):
            return None
        if self._is_buried(key, stamp):
            return None
        # The watch has passed this version and the cache has no such object: it has been deleted since.
        if old is None and self._reached and not older(self._reached, stamp.version, unknown=True):
            return None
        self._ahead.add(key)
        return self._put(key, stamp, item)

    def remove_gone(self, key: Key, uid: str | None) -> CacheChange[V] | None:
        """Remove an object that the server reported gone. Return None if that name and uid are not cached.

        The caller knows this from a 404 or its own deletion, before the watch does. The object is remembered
        as buried, so that a late watch event cannot bring it back.
        """
        stamp = self._stamps.get(key)
        if stamp is not None and uid is not None and uid != stamp.uid:
            return None
        self._note_gone(key)
        if stamp is None:
            return None
        self._buried[key] = stamp
        return self._drop(key)

    def expired(self) -> None:
        """Drop a version that is too old: the next step is a list. The cache stays until then."""
        self.version = None

    def unserved(self) -> bool:
        """Empty the cache of an unserved kind. No `CacheChange` results: the objects may still exist.

        Returns:
            Whether the kind counted as served before.
        """
        news = self.served
        self.objects = {}
        self._stamps = {}
        self.version = None
        self.served = False
        self._by_token = ReverseIndex()
        self._ahead = set()
        self._buried = {}
        self._reached = ""
        self._gone.clear()
        return news

    def _seen(self, key: Key, item: Object) -> CacheChange[V] | None:
        """Apply an ADDED or MODIFIED event, unless it is stale or changes nothing.

        An event is stale if it is about an object known to be deleted (buried), or is older than our own
        write in the cache (ahead).
        """
        stamp = _stamp(item)
        old = self._stamps.get(key)
        if self._is_buried(key, stamp):
            return None
        if old is not None:
            if key in self._ahead and older(stamp.version, old.version):
                return None
            self._ahead.discard(key)
            if _same(old, stamp):
                return None
        self._buried.pop(key, None)
        return self._put(key, stamp, item)

    def _deleted(self, key: Key, item: Object) -> CacheChange[V] | None:
        """Apply a DELETED event, unless it is stale or the object is not cached.

        An event is stale if the object was removed already (buried), or if our own write in the cache is
        newer (ahead).
        """
        stamp = _stamp(item)
        old = self._stamps.get(key)
        if self._is_buried(key, stamp):
            if self._buried[key].uid == stamp.uid:
                del self._buried[key]
            return None
        if old is None or (key in self._ahead and older(stamp.version, old.version)):
            return None
        if not self._labelled or (item.get("metadata") or {}).get("deletionTimestamp"):
            # The server also reports an object as deleted when it loses the label that the watch selects.
            self._note_gone(key)
        return self._drop(key)

    def _note_gone(self, key: Key) -> None:
        """Remember that an object was deleted, which saves a live read. Forget all if there are too many."""
        if len(self._gone) >= _MOST_GONE:
            self._gone.clear()
        self._gone.add(key)

    def _is_buried(self, key: Key, stamp: _Stamp) -> bool:
        """Return whether an object is one that was removed as deleted, or an earlier one of that name.

        `stamp` has its uid and resourceVersion. A late event or response must not put it back into the cache.
        """
        buried = self._buried.get(key)
        return buried is not None and (buried.uid == stamp.uid or older(stamp.version, buried.version))

    def _put(self, key: Key, stamp: _Stamp, item: Object) -> CacheChange[V]:
        """Store an object in the cache and its index, and return the change.

        `stamp` has its uid and resourceVersion.
        """
        old = self.objects.get(key)
        self._gone.discard(key)
        new = self._read(item, old)
        self.objects[key], self._stamps[key] = new, _with_content(stamp, item)
        self._by_token.put(key, self._tokens(new))
        return CacheChange(key, old, new)

    def _drop(self, key: Key) -> CacheChange[V]:
        """Remove an object from the cache and its index, and return the change."""
        self._ahead.discard(key)
        del self._stamps[key]
        self._by_token.put(key, ())
        return CacheChange(key, self.objects.pop(key), None)


def key_of(item: Object) -> Key | None:
    """Return the key of an object; None if it has no name. No API server sends such an object."""
    metadata = item.get("metadata")
    name = metadata.get("name") if isinstance(metadata, dict) else None
    if not isinstance(metadata, dict) or not isinstance(name, str) or not name:
        return None
    namespace = metadata.get("namespace")
    return (sys.intern(namespace) if isinstance(namespace, str) else "", sys.intern(name))


def version_of(item: Object) -> str:
    """Return the resourceVersion; empty if there is none."""
    return _stamp(item).version


def _stamp(item: Object) -> _Stamp:
    """Return an object's uid and resourceVersion, by which the cache detects stale events."""
    metadata = item.get("metadata")
    found: dict[str, Any] = metadata if isinstance(metadata, dict) else {}
    uid = found.get("uid")
    version = found.get("resourceVersion")
    # Save memory: other objects refer to this one by the same uid.
    return _Stamp(
        sys.intern(uid) if isinstance(uid, str) else "", version if isinstance(version, str) else ""
    )


def _with_content(stamp: _Stamp, item: Object) -> _Stamp:
    """Return an object's stamp (uid and resourceVersion) with a hash of its content added.

    After a restore of etcd, the server may give out the same version for other content. The hash leaves out
    apiVersion and kind, because the items of a list may lack them.
    """
    parts = [value for name, value in item.items() if name not in {"apiVersion", "kind"}]
    # Format 2 is the last one in which equal values have equal bytes.
    return _Stamp(stamp.uid, stamp.version, hash(marshal.dumps(parts, 2)))


def older(one: str, other: str, *, unknown: bool = False) -> bool:
    """Whether version `one` is older than `other`; `unknown` if they cannot be compared."""
    if not (_decimal(one) and _decimal(other)):
        return unknown
    return int(one) < int(other)


def _decimal(version: str) -> bool:
    return version.isascii() and version.isdigit()


def _same(old: _Stamp, new: _Stamp) -> bool:
    """Whether two stamps are the same version of the same object."""
    return bool(old.version) and (old.uid, old.version) == (new.uid, new.version)
