"""Guess which provider or kind a manifest means. Each hint is a remedy, and is empty without a guess."""

import bisect
import difflib
import re
from collections.abc import Callable, Iterable
from typing import Final

from fivespot.core.library.statements import grouped
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME

type _Key = tuple[str, str, str]
_NEIGHBOURS: Final = 3


def provider_hints(providers: Iterable[_Key]) -> Callable[[_Key], str]:
    """Return a function that names a provider whose key differs only in namespace, kind, or a few letters."""
    keys = sorted(providers)
    by_name = grouped(keys, lambda key: (key[0], key[2]))
    by_place = grouped(keys, lambda key: key[1:])
    backwards = sorted(map(_with_name_reversed, keys))

    def hint(key: _Key) -> str:
        kind, namespace, name = key
        if others := by_name.get((kind, name)):
            return (
                f"the one in namespace {others[0][1]} does not count, "
                "because a machine uses the schedules of its own namespace"
            )
        if others := by_place.get((namespace, name)):
            return f"there is a {others[0][0]} of this name, so correct one of the two kinds"
        # A typo leaves the beginning or the end of a name. To compare all names would take quadratic time.
        same_end = map(_with_name_reversed, _neighbours(backwards, _with_name_reversed(key)))
        candidates = {each[2] for each in (*_neighbours(keys, key), *same_end) if each[:2] == key[:2]}
        similar = difflib.get_close_matches(name, candidates, n=1)
        return f"did you mean {similar[0]}?" if similar else ""

    return hint


def _with_name_reversed(key: _Key) -> _Key:
    return key[0], key[1], key[2][::-1]


def _neighbours(keys: list[_Key], key: _Key) -> list[_Key]:
    index = bisect.bisect(keys, key)
    return keys[max(index - _NEIGHBOURS, 0) : index + _NEIGHBOURS]


def built_in_kind_hint(kind: str) -> str:
    """Name the built-in kind that a third party's kind resembles."""
    if kind in PROVIDER_KIND_BY_NAME:
        return ""
    by_stem = {_stem(each): each for each in PROVIDER_KIND_BY_NAME}
    similar = difflib.get_close_matches(_stem(kind), by_stem, n=1, cutoff=0.8)
    return f"did you mean {by_stem[similar[0]]}?" if similar else ""


def _stem(kind: str) -> str:
    # Most kinds end in `SpotSchedule` or `Schedule`, so the whole names would all be similar.
    return re.split("spot|sch", kind.lower())[0]
