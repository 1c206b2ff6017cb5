"""Strategic merge patches, which kubectl sends for built-in kinds. Lists with keys are merged by item."""

from collections.abc import Mapping
from typing import Any, Final

from fivespot.adapters.apiserver.errors import NotUnderstood
from fivespot.adapters.apiserver.kinds import Merging, Path

_HOW: Final = "$patch"
_ORDER: Final = "$setElementOrder/"
_DELETED: Final = "$deleteFromPrimitiveList/"


def strategically_merged(document: Any, patch: Any, merging: Mapping[Path, Merging], at: Path = ()) -> Any:
    """Apply a patch: null removes a key. Merge mappings, and lists as `merging` says; replace others.

    `merging` has the merge keys of each list by its path, and `at` is the path of `document` in the object.

    Raises:
        NotUnderstood: the patch has a directive that the server does not support.
    """
    if not isinstance(patch, Mapping):
        return patch
    if patch.get(_HOW) == "replace":
        return {key: value for key, value in patch.items() if key != _HOW}
    result = dict(document) if isinstance(document, Mapping) else {}
    for key, value in patch.items():
        if key.startswith(_ORDER):
            continue
        if key.startswith(_DELETED):
            name = key.removeprefix(_DELETED)
            result[name] = [item for item in result.get(name) or [] if item not in value]
        elif key.startswith("$"):
            raise NotUnderstood(f"the directive {key} in a strategic merge patch")
        elif value is None:
            result.pop(key, None)
        elif isinstance(value, list):
            result[key] = _list(result.get(key) or [], value, merging, (*at, key))
        else:
            result[key] = strategically_merged(result.get(key), value, merging, (*at, key))
    return result


def _list(items: list[Any], patch: list[Any], merging: Mapping[Path, Merging], at: Path) -> list[Any]:
    """Merge a patch into a list as `merging` says for its path: as a set, by key, or by replacing it."""
    if (how := merging.get(at)) is None:
        return patch
    if how == "set":
        return [*items, *(item for item in patch if item not in items)]
    found = {tuple(item.get(key) for key in how): item for item in items}
    for change in patch:
        named = tuple(change.get(key) for key in how)
        if change.get(_HOW) == "delete":
            found.pop(named, None)
        else:
            found[named] = strategically_merged(found.get(named), change, merging, at)
    return list(found.values())
