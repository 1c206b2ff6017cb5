"""Apply the answer to a deletion to a cache, and spare an object when its owner is deleted."""

from collections.abc import Awaitable
from contextlib import suppress
from typing import Any

from fivespot.adapters.kube.client.errors import Conflict, unless_gone
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.runtime.reflector import Reflector


async def await_deleted(
    deletion: Awaitable[Object | None],
    reflector: Reflector[Any] | None,
    namespace: str | None,
    name: str,
    uid: str | None,
) -> None:
    """Wait for the deletion and update the cache. An object that no longer exists counts as deleted."""
    body = await unless_gone(deletion)
    if reflector is None:
        return
    if body is not None and is_deleting(body):
        reflector.feed(body)
    else:
        reflector.forget(namespace, name, uid)


async def disown(client: Operations, resource: Resource, namespace: str, name: str, owner_uid: str) -> Object:
    """Remove one owner reference of an object, so that it outlives this owner. Return the object."""
    while True:
        found = await client.get(resource, namespace, name)
        owners = found["metadata"].get("ownerReferences") or []
        if (others := [owner for owner in owners if owner["uid"] != owner_uid]) == owners:
            return found
        meta = {"resourceVersion": found["metadata"]["resourceVersion"], "ownerReferences": others}
        with suppress(Conflict):
            return await client.merge_patch(resource, namespace, name, {"metadata": meta})


def is_deleting(body: Object) -> bool:
    """Whether an object has a deletion timestamp."""
    return bool((body.get("metadata") or {}).get("deletionTimestamp"))
