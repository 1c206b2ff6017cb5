"""JSON merge patch (RFC 7386). It returns a new document, and changes no argument."""

from collections.abc import Mapping
from typing import Any


def merged(document: Any, patch: Any) -> Any:
    """Apply a merge patch: null removes a key, mappings are merged, other values replace the old ones."""
    if not isinstance(patch, Mapping):
        return patch
    target = dict(document) if isinstance(document, Mapping) else {}
    for key, value in patch.items():
        if value is None:
            target.pop(key, None)
        else:
            target[key] = merged(target.get(key), value)
    return target
