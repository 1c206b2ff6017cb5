"""The state of a reflector: a pure state machine over lists, watch events and our own writes.

The state is a cache and an opaque version. Without a version, the next step is a list, which replaces the
cache and returns the difference. With one, it is a watch from there. Events and bookmarks advance the
version. It is dropped when the server calls it too old (`drop_expired_version`) or does not serve the kind
(`mark_unserved`):

    no version --listed--> version --event, bookmark--> later version
        ^                     |
        +-- expired, unserved +

Our own writes enter the cache before the watch delivers them, so that the next reconcile sees them. Such a
key is *ahead* of the watch until an event has caught up with it. Until then, older events about it are
ignored. Versions of one resource can be compared as integers (KEP-5504, for Kubernetes 1.35 and later; true
of etcd before that). If they are not decimal, the last event wins.

After a restore of etcd, versions go back and deleted objects return. So a list overrules all that was known
when it was requested (`begin_list`), whatever the versions say. The server also gives a version out a second
time, to another content. So a list compares contents.

The cache keeps what `read` returns for an object, with its uid and version. Ten thousand objects as decoded
JSON would need 150 MB, and every user of the cache would have to parse them again and again.

The result is a `CacheChange` for each key. There is no I/O, no clock and no callback here.
"""

import marshal
import sys
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

import attrs

from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.runtime.index import ReverseIndex

type Key = tuple[str, str]
"""Namespace and name; the namespace of a cluster-wide object is empty."""

type Read[V] = Callable[[Object, V | None], V]
"""Returns what the cache keeps of an object, given its previous value, or None in a list. Must not raise."""


type IndexKeys[V] = Callable[[V], Iterable[str]]
"""Returns the index keys of an object: texts by which `by_index` finds it, such as a Node's provider id."""


_MAX_GONE_KEYS = 50_000


def whole(item: Object, _before: Object | None) -> Object:
    """Return the whole object, for a cache that keeps everything."""
    return item


def no_index_keys(_value: object) -> tuple[str, ...]:
    """Return no index keys: the default for a cache whose objects are found only by their names."""
    return ()


@attrs.frozen
class CacheChange[V]:
    """The cached value of a key before and after a change; None if there is no object."""

    key: Key
    old: V | None
    new: V | None


class _Stamp(NamedTuple):
    """Identifies one state of one object."""

    uid: str
    version: str
    content_hash: int = 0


class _Undelivered(NamedTuple):
    """Our own writes and the known deletions that the watch has not delivered yet."""

    writes: dict[Key, _Stamp]
    deletions: dict[Key, _Stamp]


class Watching[V]:
    """The cache of one resource, and the version that it has reached.

    `labelled` says that the watch has a label selector.

    Attributes:
        objects: the cache; callers must not modify it.
        version: where the next watch starts; None if the next step is a list.
        served: False after the server has said that it does not serve the kind, until a list succeeds.
    """

    def __init__(
        self, read: Read[V], index_keys: IndexKeys[V] = no_index_keys, *, labelled: bool = False
    ) -> None:
        self.objects: dict[Key, V] = {}
        self.version: str | None = None
        self.served = True
        self._read = read
        self._index_keys = index_keys
        self._has_label_selector = labelled
        self._index: ReverseIndex[Key, str] = ReverseIndex()
        self._stamps: dict[Key, _Stamp] = {}
        # Keys whose cached value is our own write, which the watch has not delivered yet.
        self._keys_ahead_of_watch: set[Key] = set()
        # Keys of objects that the server has reported as deleted. `is_gone` saves a live read for these keys.
        self._gone: set[Key] = set()
        # The last stamp of each deleted object whose DELETED event the watch has not delivered yet.
        self._undelivered_deletions: dict[Key, _Stamp] = {}
        # Like `version`, but not dropped when the server calls that version too old.
        self._reached_version = ""
        self._undelivered_before_list = _Undelivered(writes={}, deletions={})

    def _went_back(self, current: str) -> bool:
        """Whether the server's current version is older than one that a list or the watch has reached."""
        return older(current, self._reached_version)

    def begin_list(self) -> None:
        """Remember our own writes and deletions that the watch has not delivered, before a list is sent.

        A consistent list includes them all.
        """
        writes = {key: self._stamps[key] for key in self._keys_ahead_of_watch}
        self._undelivered_before_list = _Undelivered(
            writes=writes, deletions=dict(self._undelivered_deletions)
        )

    def apply_list(self, items: Iterable[Object], version: str) -> list[CacheChange[V]]:
        """Replace the cache by the items of a list at `version`, and return the difference.

        The list may lack our latest writes and deletions. Those changes stay in effect, unless
        `_overruled_by_list` returns them. If `items` raises, nothing changes.
        """
        overruled = self._overruled_by_list(version)
        valid_deletions = {
            key: stamp
            for key, stamp in self._undelivered_deletions.items()
            if overruled.deletions.get(key) != stamp
        }
        objects, stamps, listed_but_deleted = self._read_list(items, valid_deletions)
        # The next watch starts at the list's version, so it will deliver each deletion that came later.
        deletions_after_list = {
            key: stamp
            for key, stamp in valid_deletions.items()
            if key in listed_but_deleted or older(version, stamp.version)
        }
        keys_of_newer_writes = self._keys_ahead_of_list(version, overruled)
        for key in keys_of_newer_writes:
            objects[key] = self.objects[key]
            stamps[key] = self._stamps[key]
        self.version = version
        self._reached_version = version
        self.served = True
        self._keys_ahead_of_watch = keys_of_newer_writes
        self._undelivered_deletions = deletions_after_list
        self._undelivered_before_list = _Undelivered(writes={}, deletions={})
        return self._replace_cache(objects, stamps)

    def _read_list(
        self, items: Iterable[Object], deletions: dict[Key, _Stamp]
    ) -> tuple[dict[Key, V], dict[Key, _Stamp], set[Key]]:
        """Return the values and the stamps to cache for a list's items, and the keys of the skipped items.

        An item is skipped if it is an object whose deletion is in `deletions`. The cache is not changed.
        """
        objects: dict[Key, V] = {}
        stamps: dict[Key, _Stamp] = {}
        skipped_keys: set[Key] = set()
        for item in items:
            key = key_of(item)
            if key is None:
                continue
            stamp = _with_content_hash(_stamp_of(item), item)
            if key in deletions and self._is_known_deleted(key, stamp):
                skipped_keys.add(key)
                continue
            stamps[key] = stamp
            is_unchanged = key in self.objects and self._stamps[key] == stamp
            # `_read` gets None as the previous value, so that it reuses no part of that value:
            # after a restore of etcd, the same generation may have another content.
            objects[key] = self.objects[key] if is_unchanged else self._read(item, None)
        return objects, stamps, skipped_keys

    def _overruled_by_list(self, version: str) -> _Undelivered:
        """Return our writes and deletions that a list at `version` overrules, even if they look newer."""
        if self._went_back(version):
            # After a restore of etcd, the list overrules every cached object and every deletion.
            return _Undelivered(writes=self._stamps, deletions=self._undelivered_deletions)
        return self._undelivered_before_list

    def _keys_ahead_of_list(self, version: str, overruled: _Undelivered) -> set[Key]:
        ahead = set()
        for key in self._keys_ahead_of_watch:
            stamp = self._stamps[key]
            if older(version, stamp.version) and overruled.writes.get(key) != stamp:
                ahead.add(key)
        return ahead

    def _replace_cache(self, objects: dict[Key, V], stamps: dict[Key, _Stamp]) -> list[CacheChange[V]]:
        changes = [
            CacheChange(key, old, objects.get(key))
            for key, old in self.objects.items()
            if key not in objects or self._stamps[key] != stamps[key]
        ]
        changes += [CacheChange(key, None, new) for key, new in objects.items() if key not in self.objects]
        self.objects = objects
        self._stamps = stamps
        self._gone -= objects.keys()
        for change in changes:
            self._index.put(change.key, self._index_keys(change.new) if change.new is not None else ())
        return changes

    def by_index(self, index_key: str) -> list[V]:
        """Return the cached values of the objects with this index key."""
        return [self.objects[key] for key in self._index.keys_referring_to(index_key)]

    def is_gone(self, key: Key) -> bool:
        """Whether the object with this key was reported deleted, and the key has had no new object since."""
        return key in self._gone

    def expect_creation(self, key: Key) -> None:
        """Forget that this key was deleted. See `Reflector.expect_creation`."""
        self._gone.discard(key)

    def forget_deletions(self) -> None:
        """Forget all deletions that were reported so far."""
        self._gone.clear()

    def apply_event(self, event: WatchEvent) -> CacheChange[V] | None:
        """Apply a watch event. Return None if the cache does not change."""
        if version := event.resource_version:
            self.version = self._reached_version = version
        if event.type not in ("ADDED", "MODIFIED", "DELETED"):
            return None
        key = key_of(event.object)
        if key is None:
            return None
        if event.type == "DELETED":
            return self._apply_deleted(key, event.object)
        return self._apply_added_or_modified(key, event.object)

    def apply_own_write(self, item: Object) -> CacheChange[V] | None:
        """Put the response to our own write into the cache. Return None if the cache does not change."""
        if not self.served:
            return None
        key = key_of(item)
        if key is None:
            return None
        stamp = _stamp_of(item)
        cached_stamp = self._stamps.get(key)
        if cached_stamp is not None and (
            older(stamp.version, cached_stamp.version) or _is_same_version(cached_stamp, stamp)
        ):
            return None
        if self._is_known_deleted(key, stamp):
            return None
        # The watch has passed this version and the cache has no such object: it has been deleted since.
        if cached_stamp is None and self._has_reached(stamp.version):
            return None
        self._keys_ahead_of_watch.add(key)
        return self._put(key, stamp, item)

    def _has_reached(self, version: str) -> bool:
        """Whether a list or the watch has reached this version. False if the versions cannot be compared."""
        return not older(self._reached_version, version, unknown=True)

    def remove_gone(self, key: Key, uid: str | None) -> CacheChange[V] | None:
        """Remove an object that the server reported gone, and return the change; None if it is not cached.

        The caller knows of the deletion before the watch does, from a 404 or from its own request. `uid` is
        that of the deleted object; None matches any object with this key.
        """
        stamp = self._stamps.get(key)
        if stamp is not None and uid is not None and uid != stamp.uid:
            return None  # the cache has another object of the same name
        self._note_gone(key)  # for `is_gone`, which also answers for objects that were never cached
        if stamp is None:
            return None
        self._undelivered_deletions[key] = stamp  # so that no late event or response brings the object back
        return self._drop(key)

    def drop_expired_version(self) -> None:
        """Forget the watch's expired resourceVersion, so that a list follows. The cached objects stay."""
        self.version = None

    def mark_unserved(self) -> bool:
        """Empty the cache of an unserved kind. No `CacheChange` results: the objects may still exist.

        Returns:
            Whether the kind counted as served before.
        """
        was_served = self.served
        self.objects = {}
        self._stamps = {}
        self.version = None
        self.served = False
        self._index = ReverseIndex()
        self._keys_ahead_of_watch = set()
        self._undelivered_deletions = {}
        self._reached_version = ""
        self._gone.clear()
        return was_served

    def _apply_added_or_modified(self, key: Key, item: Object) -> CacheChange[V] | None:
        stamp = _stamp_of(item)
        cached_stamp = self._stamps.get(key)
        if self._is_known_deleted(key, stamp):
            return None
        if cached_stamp is not None:
            if key in self._keys_ahead_of_watch and older(stamp.version, cached_stamp.version):
                return None
            self._keys_ahead_of_watch.discard(key)
            if _is_same_version(cached_stamp, stamp):
                return None
        # The watch reports a new object of this name, so it has passed the deletion of the earlier object.
        self._undelivered_deletions.pop(key, None)
        return self._put(key, stamp, item)

    def _apply_deleted(self, key: Key, item: Object) -> CacheChange[V] | None:
        stamp = _stamp_of(item)
        cached_stamp = self._stamps.get(key)
        if self._is_known_deleted(key, stamp):
            if self._undelivered_deletions[key].uid == stamp.uid:
                del self._undelivered_deletions[key]  # the watch has now delivered this deletion
            return None
        if cached_stamp is None:
            return None
        if key in self._keys_ahead_of_watch and older(stamp.version, cached_stamp.version):
            return None  # the event is older than our own write in the cache
        # A watch with a label selector also sends DELETED for an object that has only lost its label.
        may_still_exist = self._has_label_selector and not (item.get("metadata") or {}).get(
            "deletionTimestamp"
        )
        if not may_still_exist:
            self._note_gone(key)
        return self._drop(key)

    def _note_gone(self, key: Key) -> None:
        if len(self._gone) >= _MAX_GONE_KEYS:
            self._gone.clear()
        self._gone.add(key)

    def _is_known_deleted(self, key: Key, stamp: _Stamp) -> bool:
        """Return whether `remove_gone` has removed this object, or a later object of the same name."""
        deleted = self._undelivered_deletions.get(key)
        return deleted is not None and (deleted.uid == stamp.uid or older(stamp.version, deleted.version))

    def _put(self, key: Key, stamp: _Stamp, item: Object) -> CacheChange[V]:
        old = self.objects.get(key)
        self._gone.discard(key)
        new = self._read(item, old)
        self._stamps[key] = _with_content_hash(stamp, item)
        self.objects[key] = new
        self._index.put(key, self._index_keys(new))
        return CacheChange(key, old, new)

    def _drop(self, key: Key) -> CacheChange[V]:
        self._keys_ahead_of_watch.discard(key)
        del self._stamps[key]
        self._index.put(key, ())
        return CacheChange(key, self.objects.pop(key), None)


def key_of(item: Object) -> Key | None:
    """Return an object's namespace and name; None if it has no name, which only a faulty server causes."""
    metadata = item.get("metadata")
    if not isinstance(metadata, dict):
        return None
    name = metadata.get("name")
    if not isinstance(name, str) or not name:
        return None
    namespace = metadata.get("namespace")
    return (sys.intern(namespace) if isinstance(namespace, str) else "", sys.intern(name))


def version_of(item: Object) -> str:
    """Return the resourceVersion; empty if there is none."""
    return _stamp_of(item).version


def _stamp_of(item: Object) -> _Stamp:
    metadata = item.get("metadata")
    fields: dict[str, Any] = metadata if isinstance(metadata, dict) else {}
    uid = fields.get("uid")
    version = fields.get("resourceVersion")
    # Intern the uid to save memory: other cached objects refer to this object by the same string.
    return _Stamp(
        sys.intern(uid) if isinstance(uid, str) else "", version if isinstance(version, str) else ""
    )


def _with_content_hash(stamp: _Stamp, item: Object) -> _Stamp:
    """The hash leaves out apiVersion and kind, because the items of a list may lack them."""
    parts = [value for name, value in item.items() if name not in {"apiVersion", "kind"}]
    # Use version 2 of marshal's format: in later versions, equal values may give different bytes.
    return _Stamp(stamp.uid, stamp.version, hash(marshal.dumps(parts, 2)))


def older(one: str, other: str, *, unknown: bool = False) -> bool:
    """Whether version `one` is older than `other`; `unknown` if they cannot be compared."""
    if not (_is_decimal(one) and _is_decimal(other)):
        return unknown
    return int(one) < int(other)


def _is_decimal(version: str) -> bool:
    return version.isascii() and version.isdigit()


def _is_same_version(old: _Stamp, new: _Stamp) -> bool:
    return bool(old.version) and (old.uid, old.version) == (new.uid, new.version)
