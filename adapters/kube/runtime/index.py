"""An index of the keys that refer to a thing."""

from collections.abc import Hashable, Iterable


class ReverseIndex[K: Hashable, T: Hashable]:
    """Finds the keys that refer to a thing.

    Most things have one key, in a tuple: a dict needs five times the memory. Others have thousands, in a
    dict: to copy a tuple for each change would take quadratic time.
    """

    def __init__(self) -> None:
        self._things_by_key: dict[K, tuple[T, ...]] = {}
        self._keys_by_thing: dict[T, tuple[K] | dict[K, None]] = {}

    def put(self, key: K, things: Iterable[T]) -> None:
        """Replace the things that a key refers to. Without things, remove the key."""
        wanted = tuple(dict.fromkeys(things))
        before = self._things_by_key.get(key, ())
        for thing in before:
            if thing not in wanted:
                self._remove(thing, key)
        for thing in wanted:
            if thing not in before:
                self._add(thing, key)
        if wanted:
            self._things_by_key[key] = wanted
        else:
            self._things_by_key.pop(key, None)

    def things_of(self, key: K) -> tuple[T, ...]:
        """Return the things that a key refers to."""
        return self._things_by_key.get(key, ())

    def keys_referring_to(self, thing: T) -> tuple[K, ...]:
        """Return the keys that refer to a thing."""
        return tuple(self._keys_by_thing.get(thing, ()))

    def __len__(self) -> int:
        """The number of things to which at least one key refers."""
        return len(self._keys_by_thing)

    def _add(self, thing: T, key: K) -> None:
        keys = self._keys_by_thing.get(thing)
        if isinstance(keys, dict):
            keys[key] = None
        elif keys is None:
            self._keys_by_thing[thing] = (key,)
        else:
            self._keys_by_thing[thing] = dict.fromkeys((*keys, key))

    def _remove(self, thing: T, key: K) -> None:
        keys = self._keys_by_thing[thing]
        if isinstance(keys, dict) and len(keys) > 1:
            del keys[key]
        else:
            del self._keys_by_thing[thing]
