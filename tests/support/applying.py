"""Server-side apply, for tests. The product itself never creates an object with it."""

from collections.abc import Mapping
from typing import Any

from fivespot.adapters.kube.client.operations import Operations, _typed
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.core.names import FIELD_MANAGER


async def apply(
    gateway: Operations,
    resource: Resource,
    namespace: str | None,
    name: str,
    body: Mapping[str, Any],
    field_manager: str = FIELD_MANAGER,
    *,
    force: bool = False,
    subresource: str | None = None,
) -> Object:
    """Apply an object, and create it if it is missing."""
    metadata = {**body.get("metadata", {}), "name": name}
    whole = _typed(resource, {**body, "metadata": metadata})
    query = {"fieldManager": field_manager, **({"force": "true"} if force else {})}
    target = (resource, namespace, name, subresource)
    return await gateway._patch(target, query, whole, "application/apply-patch+yaml")
