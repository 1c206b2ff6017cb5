"""An index of the keys that refer to a thing."""

from collections.abc import Hashable, Iterable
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
