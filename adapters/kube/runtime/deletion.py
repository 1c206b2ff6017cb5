"""Apply the response to a deletion to a cache, and keep an object when its owner is deleted."""

from collections.abc import Awaitable
from typing import Any

from fivespot.adapters.kube.client.conflicts import despite_conflicts
from fivespot.adapters.kube.client.errors import unless_gone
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
        reflector.feed(body)  # the object still exists, as while it has a finalizer
    else:
        reflector.forget(namespace, name, uid)


async def disown(client: Operations, resource: Resource, namespace: str, name: str, owner_uid: str) -> Object:
    """Remove one owner reference of an object, so that it outlives this owner. Return the object."""

    async def without_owner(body: Object) -> Object:
        owners = body["metadata"].get("ownerReferences") or []
        others = [owner for owner in owners if owner["uid"] != owner_uid]
        if others == owners:
            return body
        meta = {"resourceVersion": body["metadata"]["resourceVersion"], "ownerReferences": others}
        return await client.merge_patch(resource, namespace, name, {"metadata": meta})

    body = await client.get(resource, namespace, name)
    return await despite_conflicts(client, resource, body, without_owner)


def is_deleting(body: Object) -> bool:
    """Whether an object has a deletion timestamp."""
    return bool((body.get("metadata") or {}).get("deletionTimestamp"))
