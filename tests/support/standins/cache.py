"""Objects of a real cluster, kept up to date by watches. Any thread can read them without a request."""

import asyncio
from collections.abc import Callable
from functools import partial

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import whole


class Cache:
    """All objects of some kinds. `changed` is called with each new state of an object."""

    def __init__(self, changed: Callable[[Resource, Object], None]) -> None:
        self._changed = changed
        self._objects: dict[Resource, dict[tuple[str, str], Object]] = {}

    def get(self, resource: Resource, namespace: str, name: str) -> Object:
        """Return an object; an empty one if it does not exist."""
        return self._objects.get(resource, {}).get((namespace if resource.namespaced else "", name), {})

    def all(self, resource: Resource) -> list[Object]:
        """Return all objects of a kind."""
        return list(self._objects.get(resource, {}).values())

    async def watch(self, gateway: Gateway, *resources: Resource) -> None:
        """Watch these kinds until cancelled."""
        async with asyncio.TaskGroup() as group:
            for resource in resources:
                self._objects[resource] = {}
                store = partial(self._store, resource)
                reflector = Reflector(gateway, resource, clock=SystemClock(), read=whole, on_change=store)
                group.create_task(reflector.run())

    def _store(
        self, resource: Resource, key: tuple[str, str], _old: Object | None, new: Object | None
    ) -> None:
        if new is None:
            self._objects[resource].pop(key, None)
        else:
            self._objects[resource][key] = new
            self._changed(resource, new)


def condition_of(body: Object, of_type: str) -> Object:
    """Return a condition of an object; an empty one if it has none of this type."""
    entries = body.get("status", {}).get("conditions", [])
    return next((entry for entry in entries if entry["type"] == of_type), {})
