"""The common part of all stand-ins: watch objects, and reconcile those that change, one after the other."""

import asyncio
from abc import ABC, abstractmethod
from functools import partial

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import whole
from fivespot.adapters.kube.runtime.workqueue import WorkQueue
from fivespot.core.ports import Clock

type Item = tuple[Resource, str, str]
"""Kind, namespace and name of an object."""


class Worker(ABC):
    """Reconciles objects of some kinds: after each change, and again after an error."""

    def __init__(self, clock: Clock, *watched: tuple[Gateway, Resource]) -> None:
        self._clock = clock
        self._watched = watched
        self._seen: dict[Item, Object] = {}
        self._queue: WorkQueue[Item] = WorkQueue(clock)

    @abstractmethod
    async def reconcile(self, resource: Resource, body: Object) -> None:
        """Reconcile one object. `body` is the state that the watch has last reported."""

    async def run(self) -> None:
        """Watch the kinds of this controller, and reconcile each object that changes, until cancelled."""
        async with asyncio.TaskGroup() as group:
            for gateway, resource in self._watched:
                callback = partial(self._on_change, resource)
                reflector = Reflector(gateway, resource, clock=self._clock, read=whole, on_change=callback)
                group.create_task(reflector.run())
            group.create_task(self._work())

    def reconcile_again(self, resource: Resource, namespace: str, name: str, after: float) -> None:
        """Reconcile an object again after some seconds."""
        self._queue.add_at((resource, namespace, name), self._clock.monotonic() + after)

    def _on_change(
        self, resource: Resource, key: tuple[str, str], _old: Object | None, new: Object | None
    ) -> None:
        item = (resource, *key)
        if new is None:
            self._seen.pop(item, None)
        else:
            self._seen[item] = new
            self._queue.add(item)

    async def _work(self) -> None:
        while (item := await self._queue.get()) is not None:
            try:
                if (body := self._seen.get(item)) is not None:
                    await self.reconcile(item[0], body)
            except ApiError:
                # The object has changed, another one is missing, or the server is busy.
                self._queue.retry(item)
            else:
                self._queue.forget(item)
            finally:
                self._queue.done(item)
