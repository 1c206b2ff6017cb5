"""Apply the answer to a deletion to a cache, so that the next reconcile sees it."""

from collections.abc import Awaitable
from typing import Any

from fivespot.adapters.kube.client.errors import unless_gone
from fivespot.adapters.kube.client.resources import Object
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


def is_deleting(body: Object) -> bool:
    """Whether an object has a deletion timestamp."""
    return bool((body.get("metadata") or {}).get("deletionTimestamp"))
