"""A command's connection to a cluster: the client, its clock, and the name of the controller's Lease.

A connection serves one report, so it remembers the reads that go through `once`. Code that has to see a
change, as after a write, uses `gateway` itself.
"""

import contextlib
import time
from collections.abc import Awaitable, Callable, Hashable
from datetime import UTC, datetime
from typing import Any, Final, NamedTuple, Self
from urllib.parse import urlsplit
lazy import asyncio

from fivespot.core.errors import FivespotError
from fivespot.core.names import LEADER_LEASE, SYSTEM_NAMESPACE
from fivespot.core.times.instant import parse_instant
lazy from fivespot.adapters.kube.client.discovery import Resolver
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.adapters.kube.client.operations import ListResult
lazy from fivespot.adapters.kube.client.resources import SECRETS, Object, Resource
lazy from fivespot.adapters.kube.control.machine.children import ChildKey
lazy from fivespot.adapters.kube.control.machine.secrets import SecretMissing, text_in
lazy from fivespot.adapters.kube.control.streams import secret_stream

SANDBOX_TIME_FIELD: Final = "sandboxTime"
"""The field with the virtual time in the response of `5spot sandbox` to /version."""


class LeaseName(NamedTuple):
    """The namespace and the name of the controller's Lease. 5-Spot is installed in that namespace."""

    namespace: str = SYSTEM_NAMESPACE
    name: str = LEADER_LEASE

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}"


class Connection:
    """The connection to one cluster. Leaving its block drops what it has read, and closes its children.

    `allow_local` accepts child clusters on loopback and link-local addresses. This is no attrs class, because
    its annotations would import the client, which commands do not need for files.
    """

    def __init__(
        self, gateway: Gateway, lease: LeaseName | None = None, *, allow_local: bool = False
    ) -> None:
        self.gateway = gateway
        self.lease = lease or LeaseName()
        self._allow_local = allow_local
        self._results: dict[Hashable, Any] = {}
        self._locks: dict[Hashable, asyncio.Lock] = {}
        self._children = contextlib.AsyncExitStack()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self._results.clear()
        await self._children.aclose()

    def renewed(self) -> Connection:
        """Return a connection for the next report: it has the same client, and remembers nothing."""
        return Connection(self.gateway, self.lease, allow_local=self._allow_local)

    async def once[*Arguments, T](
        self, read: Callable[[*Arguments], Awaitable[T]], *arguments: *Arguments
    ) -> T:
        """Return the result of `read(*arguments)`, or raise its error. Only the first call reads."""
        key = (read, *arguments)
        async with self._locks.setdefault(key, asyncio.Lock()):
            if key not in self._results:
                try:
                    self._results[key] = await read(*arguments)
                except FivespotError as error:
                    self._results[key] = error
        result: T = self._results[key]
        if isinstance(result, FivespotError):
            raise result
        return result

    def discover_once(self) -> None:
        """Make `gateway` read each document of discovery once, however many kinds are looked up in it."""
        gateway = self.gateway
        gateway.resolver = Resolver(lambda path: self.once(gateway.document, path), time.monotonic)

    async def listed(
        self,
        resource: Resource,
        namespace: str | None = None,
        labels: str | None = None,
        fields: str | None = None,
    ) -> ListResult:
        """List once, with these selectors."""
        return await self.once(self.gateway.list, resource, namespace, labels, fields)

    async def version(self) -> Object:
        """Read the server's version information once."""
        return await self.once(self.gateway.version)

    async def now(self) -> datetime:
        """Return the cluster's time in whole seconds. That of a sandbox is read only once."""
        return (await self._sandbox_time() or datetime.now(UTC)).replace(microsecond=0)

    async def is_sandbox(self) -> bool:
        """Whether this is `5spot sandbox`, which has its own clock, and no Leases, RBAC or policies."""
        return await self._sandbox_time() is not None

    async def _sandbox_time(self) -> datetime | None:
        # A server on another machine must not be able to claim that it is a sandbox.
        if urlsplit(self.gateway.server).hostname != "127.0.0.1":
            return None
        try:
            return parse_instant(str((await self.version()).get(SANDBOX_TIME_FIELD)))
        except FivespotError, ValueError:
            return None

    async def child(self, key: ChildKey) -> Connection:
        """Return the connection to a child cluster, from the kubeconfig in its Secret.

        Like the controller, list only this Secret, because the account may have no right on others. Any
        error is possible, because a tenant may have written anything into the Secret.
        """
        return await self.once(self._connect_to_child, key)

    async def _connect_to_child(self, key: ChildKey) -> Connection:
        fields = secret_stream(key.namespace, key.secret).fields
        for secret in (await self.listed(SECRETS, key.namespace, fields=fields)).each():
            allow_local = self._allow_local or await self.is_sandbox()
            text = text_in(secret, key.entry)
            gateway = await Gateway.from_kubeconfig(text, allow_local=allow_local, patient=True)
            return Connection(await self._children.enter_async_context(gateway))
        raise SecretMissing("it does not exist")
