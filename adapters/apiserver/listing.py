"""Lists in pages. All pages of a list show the objects at the same version."""

import base64
import json
from collections.abc import Mapping
from typing import Any

from fivespot.adapters.apiserver.errors import NotUnderstood, Object, bad_request
from fivespot.adapters.apiserver.selectors import selector
from fivespot.adapters.apiserver.store import Key, list_expired
from fivespot.adapters.apiserver.world import ApiTarget, ApiWorld, shown


def page(world: ApiWorld, target: ApiTarget, query: Mapping[str, str]) -> Object:
    """Return one page of a list, or the whole list if the query has no limit.

    The store keeps the objects as they were at the first page, so that all pages show the same
    resourceVersion. If it has dropped them, the continue token is refused as expired.
    """
    if query.get("resourceVersion", "0") != "0":
        raise NotUnderstood("a list at a version")
    kind = target.kind
    store = world.store
    wanted = selector(kind, query.get("labelSelector", ""), query.get("fieldSelector", ""))
    try:
        limit = int(query.get("limit", "0"))
    except ValueError as error:
        raise bad_request(f'strconv.ParseInt: parsing "{query["limit"]}": invalid syntax') from error
    items = store.items(kind.label)
    revision = store.revision
    start = None
    if token := query.get("continue"):
        start, version = _read(token)
        if version > 0:
            try:
                items = store.page(kind.label, version)
                revision = version
            except KeyError as error:
                raise list_expired(_write(start, -1)) from error
    here = [
        (key, item)
        for key, item in items
        if (not target.namespace or key[0] == target.namespace) and (start is None or key >= start)
    ]
    found: list[Object] = []
    metadata: Object = {"resourceVersion": str(revision)}
    if kind.custom:
        metadata["continue"] = ""
    for place, (key, item) in enumerate(here, 1):
        if wanted(item):
            found.append(item)
        # The real server sends a continue token even if no later object matches the selector.
        if len(found) == limit > 0 and place < len(here):
            store.keep_page(kind.label, items, revision)
            metadata["continue"] = _write((key[0], f"{key[1]}\0"), revision)
            if not query.get("labelSelector") and not query.get("fieldSelector"):
                metadata["remainingItemCount"] = len(here) - place
            break
    return {
        "kind": f"{kind.kind}List",
        "apiVersion": target.api_version,
        "metadata": metadata,
        "items": [_listed(target, item) for item in found],
    }


def _listed(target: ApiTarget, item: Object) -> Object:
    """Return a stored object as an item of a list response."""
    item = shown(target, item)
    if target.kind.custom:
        return item
    # Items of built-in kinds have no apiVersion and kind of their own; the list has them.
    return {key: value for key, value in item.items() if key not in ("apiVersion", "kind")}


def _write(start: Key, version: int) -> str:
    """Encode a continue token: the key at which the list goes on, and its resourceVersion (-1: latest)."""
    token = {"v": "meta.k8s.io/v1", "rv": version, "start": "/".join(start)}
    return base64.urlsafe_b64encode(json.dumps(token).encode()).decode().rstrip("=")


def _read(token: str) -> tuple[Key, int]:
    """Decode a continue token into the key at which the list goes on, and the list's resourceVersion."""
    try:
        fields: Any = json.loads(base64.urlsafe_b64decode(token + "=" * (-len(token) % 4)))
        namespace, _, name = fields["start"].rpartition("/")
        return (namespace, name), int(fields["rv"])
    except (ValueError, KeyError, TypeError) as error:
        raise bad_request(f"invalid continue token: continue key is not valid: {error}") from error
