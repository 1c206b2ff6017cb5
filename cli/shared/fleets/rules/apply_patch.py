"""What `kubectl apply` sends for a custom resource: a JSON merge patch from a three-way comparison."""

import json
from collections.abc import Mapping
from typing import Any, Final

from fivespot.core.api.merge_patch import merged
from fivespot.core.names import LAST_APPLIED

_SERVER_METADATA_KEYS: Final = ("uid", "resourceVersion", "generation", "creationTimestamp", "managedFields")
_ESCAPED_BY_GO: Final = {ord(character): f"\\u{ord(character):04x}" for character in "<>&\u2028\u2029"}


def as_manifest(body: Mapping[str, Any]) -> dict[str, Any]:
    """Return an object without its status, and without the metadata that the API server sets."""
    meta = {key: value for key, value in body["metadata"].items() if key not in _SERVER_METADATA_KEYS}
    return {key: value for key, value in body.items() if key != "status"} | {"metadata": meta}


def last_applied(stored: Mapping[str, Any]) -> Any:
    """Return the manifest of the last client-side apply; None after `kubectl create`, Flux or Helm."""
    try:
        return json.loads(stored["metadata"]["annotations"][LAST_APPLIED])
    except KeyError, TypeError, ValueError, RecursionError:
        return None


def with_last_applied(manifest: Mapping[str, Any]) -> Any:
    """Return the manifest with the annotation in which kubectl records it, as long as kubectl writes it."""
    compact = json.dumps(manifest, separators=(",", ":"), ensure_ascii=False, default=str)
    text = f"{compact.translate(_ESCAPED_BY_GO)}\n"
    return merged(manifest, {"metadata": {"annotations": {LAST_APPLIED: text}}})


def apply_patch(last: Any, manifest: Mapping[str, Any]) -> Any:
    """Return the merge patch that `kubectl apply` sends, given the last applied manifest `last`.

    It is the new manifest, with null for each field that only `last` has.
    """
    # kubectl always adds its last-applied annotation, so its patch never has `annotations: null`. An empty
    # mapping in place of missing annotations has the same effect here.
    meta = manifest["metadata"]
    return _with_removals(
        last, {**manifest, "metadata": {**meta, "annotations": meta.get("annotations") or {}}}
    )


def _with_removals(last: Any, new: Any) -> Any:
    """Return `new` as a merge patch, with null at any depth for each key that only the last manifest has."""
    if not isinstance(last, Mapping) or not isinstance(new, Mapping):
        return new
    patch = dict.fromkeys(last.keys() - new.keys())
    for key, value in new.items():
        # kubectl does not send a null that the last manifest already had.
        is_repeated_null = value is None and key in last and last[key] is None
        if not is_repeated_null:
            patch[key] = _with_removals(last.get(key), value)
    return patch


def changes(stored: Mapping[str, Any], patch: Mapping[str, Any]) -> bool:
    """Return whether a patch changes the spec, the labels or the annotations.

    If it does not, a preview needs no dry run for the object.
    """

    def parts(body: Mapping[str, Any]) -> tuple[object, ...]:
        return body.get("spec"), *(body["metadata"].get(key) or {} for key in ("labels", "annotations"))

    return parts(stored) != parts(merged(stored, patch))


def after_takeover(answer: Mapping[str, Any], last: Any, manifest: Mapping[str, Any]) -> Any:
    """Return the object as it will be after a server-side apply that follows a client-side apply.

    `answer` is the server's response to a dry run of `manifest`, and `last` is the manifest of the last
    client-side apply. A real apply has a second step: kubectl takes ownership of the fields of `last` and
    applies again, which removes the fields that `manifest` lacks. A dry run omits that step, so this function
    removes those fields.
    """
    return merged(answer, _only_removals(apply_patch(last, manifest)))


def _only_removals(patch: Mapping[str, Any]) -> dict[str, Any]:
    """Return the part of a merge patch that removes fields: its nulls, at any depth."""
    nulls = {key: None for key, value in patch.items() if value is None}
    nested = {key: _only_removals(value) for key, value in patch.items() if isinstance(value, Mapping)}
    return nulls | {key: removals for key, removals in nested.items() if removals}
