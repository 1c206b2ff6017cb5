"""Guess which provider or kind a manifest means. Each hint ends a message, and is empty without a guess."""

import difflib
import re
from collections.abc import Collection

from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME


def missing_provider_hint(key: tuple[str, str, str], providers: Collection[tuple[str, str, str]]) -> str:
    """Name a provider that differs from `key` only in its namespace, its kind, or a part of its name."""
    kind, namespace, name = key
    same_name = [
        (its_kind, its_namespace) for its_kind, its_namespace, its_name in providers if its_name == name
    ]
    other_namespaces = sorted(its_namespace for its_kind, its_namespace in same_name if its_kind == kind)
    if other_namespaces:
        return (
            f"; the one in namespace {other_namespaces[0]} does not count, "
            "because a machine uses the schedules of its own namespace"
        )
    other_kinds = [its_kind for its_kind, its_namespace in same_name if its_namespace == namespace]
    if other_kinds:
        return f"; there is a {min(other_kinds)} of this name, so correct one of the two kinds"
    candidates = [
        its_name
        for its_kind, its_namespace, its_name in providers
        if its_kind == kind and its_namespace == namespace
    ]
    similar_names = difflib.get_close_matches(name, candidates, n=1)
    return f"; did you mean {similar_names[0]}?" if similar_names else ""


def built_in_kind_hint(kind: str) -> str:
    """Name the built-in kind that a third party's kind resembles."""
    if kind in PROVIDER_KIND_BY_NAME:
        return ""
    by_stem = {_stem(each): each for each in PROVIDER_KIND_BY_NAME}
    similar = difflib.get_close_matches(_stem(kind), by_stem, n=1, cutoff=0.8)
    return f"; did you mean {by_stem[similar[0]]}?" if similar else ""


def _stem(kind: str) -> str:
    # Most kinds end in `SpotSchedule` or `Schedule`, so the whole names would all be similar.
    return re.split("spot|sch", kind.lower())[0]
