"""Change an object that other programs may change between our read and our patch."""

from collections.abc import Awaitable, Callable
from typing import Final

from fivespot.adapters.kube.client.errors import Conflict
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import Object, Resource

TRIES: Final = 10


async def despite_conflicts[T](
    client: Operations, resource: Resource, body: Object, change: Callable[[Object], Awaitable[T]]
) -> T:
    """Return the result of `change(body)`. After a Conflict, read the object again, and retry.

    If all `TRIES` attempts end in a Conflict, the last Conflict is raised.
    """
    for _ in range(TRIES - 1):
        try:
            return await change(body)
        except Conflict:
            body = await client.get(resource, body["metadata"].get("namespace"), body["metadata"]["name"])
    return await change(body)
