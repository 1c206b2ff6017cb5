"""Many machines with one provider, and the times at which their CAPI Machines are created and deleted."""

import asyncio
import time
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from functools import partial

import attrs

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import whole
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES as CAPI_MACHINES
from tests.bench import fleets
from tests.support.controlplane.controlplane import ControlPlane

PROVIDER = "nights"


@attrs.define
class Crowd:
    """A namespace of machines that all refer to its provider `nights`.

    Attributes:
        seen: when each existing CAPI Machine was first seen, in monotonic seconds.
        going: the same for those in deletion.
    """

    gateway: Gateway
    namespace: str
    count: int
    seen: dict[str, float] = attrs.field(factory=dict)
    going: dict[str, float] = attrs.field(factory=dict)
    _changed: asyncio.Event = attrs.field(factory=asyncio.Event)

    async def say(self, *, active: bool) -> float:
        """Change the provider's answer. Return when the write began."""
        begun = time.monotonic()
        await fleets.say(self.gateway, self.namespace, PROVIDER, active=active)
        return begun

    async def until(self, done: Callable[[], bool], seconds: float = 300) -> None:
        """Wait until Machines are created or deleted."""
        async with asyncio.timeout(seconds):
            while not done():
                self._changed.clear()
                await self._changed.wait()

    async def all_there(self) -> None:
        """Whether every machine has its CAPI Machine."""
        await self.until(lambda: len(self.seen) == self.count)

    async def none_left(self) -> None:
        """Whether no CAPI Machine exists."""
        await self.until(lambda: not self.seen)

    def change(self, key: tuple[str, str], _old: Object | None, new: Object | None) -> None:
        """Record an event of the watch."""
        now = time.monotonic()
        if new is None:
            self.seen.pop(key[1], None)
            self.going.setdefault(key[1], now)
        else:
            self.seen.setdefault(key[1], now)
            if new["metadata"].get("deletionTimestamp"):
                self.going.setdefault(key[1], now)
        self._changed.set()


def machines(namespace: str, count: int) -> list[Object]:
    """Return the machines that `init` writes for `box-0`, `box-1` and so on."""
    return fleets.machines_of_init([(namespace, f"box-{number}", PROVIDER) for number in range(count)])


async def prepare(gateway: Gateway, plane: ControlPlane, namespace: str) -> None:
    """Create the namespace, its Cluster and an inactive provider."""
    await fleets.add_namespace(gateway, namespace, fleets.kubeconfig_of(plane))
    await fleets.add_provider(gateway, namespace, PROVIDER)


async def populate(gateway: Gateway, plane: ControlPlane, namespace: str, count: int) -> None:
    """Prepare the namespace, and create its machines."""
    await prepare(gateway, plane, namespace)
    await fleets.in_parallel(partial(fleets.add_machine, gateway, it) for it in machines(namespace, count))


@asynccontextmanager
async def followed(gateway: Gateway, namespace: str, count: int) -> AsyncIterator[Crowd]:
    """Yield a crowd whose Machines are watched."""
    crowd = Crowd(gateway, namespace, count)
    watch = Reflector(
        gateway, CAPI_MACHINES, clock=SystemClock(), read=whole, namespace=namespace, on_change=crowd.change
    )
    following = asyncio.create_task(watch.run())
    await watch.synced.wait()
    try:
        yield crowd
    finally:
        following.cancel()
        await asyncio.wait([following])
