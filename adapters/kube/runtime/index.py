"""Indexes over keys: which keys refer to a thing, and which keys share one."""

from bisect import insort
from collections.abc import Hashable, Iterable, Iterator
from typing import Generic, TypeVar

K = TypeVar("K", bound=Hashable)
T = TypeVar("T", bound=Hashable)


class ReverseIndex(Generic[K, T]):
    """Finds the keys that refer to a thing.

    The values are tuples, because most have one entry, and sets need five times the memory.
    """

    def __init__(self) -> None:
        self._things: dict[K, tuple[T, ...]] = {}
        self._keys: dict[T, tuple[K, ...]] = {}

    def put(self, key: K, things: Iterable[T]) -> None:
        """Replace the things that a key refers to. Without things, remove the key."""
        wanted = tuple(dict.fromkeys(things))
        before = self._things.get(key, ())
        for thing in before:
            if thing not in wanted:
                self._remove(thing, key)
        for thing in wanted:
            if thing not in before:
                self._keys[thing] = (*self._keys.get(thing, ()), key)
        if wanted:
            self._things[key] = wanted
        else:
            self._things.pop(key, None)

    def of(self, thing: T) -> tuple[K, ...]:
        """Return the keys that refer to a thing."""
        return self._keys.get(thing, ())

    def __len__(self) -> int:
        """The number of things that a key refers to."""
        return len(self._keys)

    def _remove(self, thing: T, key: K) -> None:
        keys = self._keys.pop(thing)
        at = keys.index(key)
        if left := keys[:at] + keys[at + 1 :]:
            self._keys[thing] = left


class Sharing(Generic[T]):
    """Finds keys that share a thing although each should have its own."""

    def __init__(self) -> None:
        self._thing: dict[str, T] = {}
        self._keys: dict[T, list[str]] = {}

    def get(self, key: str) -> T | None:
        """Return the thing of a key."""
        return self._thing.get(key)

    def put(self, key: str, thing: T | None) -> tuple[str, ...]:
        """Set the thing of a key; None removes it. Return the keys for which `other` may have changed."""
        before = self._thing.pop(key, None)
        if thing is not None:
            self._thing[key] = thing
        changed: list[str] = []
        for of, add in ((before, False), (thing, True)) if before != thing else ():
            if of is None:
                continue
            keys = self._keys.setdefault(of, [])
            first = keys[:2]
            if add:
                insort(keys, key)
            else:
                keys.remove(key)
            changed += keys if keys[:2] != first else ()
            if not keys:
                del self._keys[of]
        return tuple(changed)

    def other(self, key: str) -> str:
        """Return the first other key with the same thing; empty if there is none."""
        return next(self.others(key), "")

    def others(self, key: str) -> Iterator[str]:
        """Yield the other keys with the same thing, in order."""
        if (thing := self._thing.get(key)) is not None:
            yield from (other for other in self._keys[thing] if other != key)
