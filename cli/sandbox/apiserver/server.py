"""The socket of the server: start and stop it, install kinds, create objects, and connect to it."""

import asyncio
import contextlib
import ssl
from collections.abc import Callable, Iterable
from datetime import datetime
from typing import Final

from aiohttp import web

from fivespot.cli.sandbox.apiserver.certs import CertificateAuthority
from fivespot.cli.sandbox.apiserver.connections import kubeconfig, reset, tls_server
from fivespot.cli.sandbox.apiserver.errors import Object
from fivespot.cli.sandbox.apiserver.handler import RequestHandler
from fivespot.cli.sandbox.apiserver.kinds import CRD
from fivespot.cli.sandbox.apiserver.world import ApiTarget
from fivespot.cli.sandbox.apiserver.writing import create

_BACKLOG: Final = 4096
"""Connections that may wait to be accepted. The kernel drops further ones, and their clients try again a real
second later. A virtual clock does not wait for that."""


class _Web(web.Server):
    """An aiohttp server that resets a connection whose handshake ends after the server has stopped."""

    stopped = False

    def connection_made(self, handler: web.RequestHandler, transport: asyncio.Transport) -> None:
        super().connection_made(handler, transport)
        if self.stopped:
            reset(transport)


class ApiServer(RequestHandler):
    """An API server with the standard namespaces. After `start`, it listens on a free port of 127.0.0.1.

    Args:
        tls: whether it serves https. Kubeconfigs of child clusters must use https.
        now: the clock for timestamps.

    Attributes:
        url: its address, which stays the same while the server is stopped.
    """

    def __init__(self, *, tls: bool, now: Callable[[], datetime]) -> None:
        super().__init__(now)
        self.url = ""
        self._authority: CertificateAuthority | None = None
        self._tls: ssl.SSLContext | None = None
        if tls:
            self._authority, self._tls = tls_server()
        self._listener: asyncio.Server | None = None
        self._web: _Web
        self._port = 0
        for name in ("default", "kube-system", "kube-public", "kube-node-lease"):
            self.create("v1", "namespaces", {"metadata": {"name": name}})

    def create(self, api_version: str, plural: str, body: Object, namespace: str = "") -> Object:
        """Create an object directly, without a request."""
        group, _, version = api_version.rpartition("/")
        kind = self.world.kinds.find(group, version, plural)
        if kind is None:
            raise LookupError(f"no {plural} in {api_version}")
        target = ApiTarget(kind=kind, version=version, namespace=namespace)
        return create(self.world, target, {"apiVersion": api_version, "kind": kind.kind, **body})

    def install(self, crds: Iterable[Object]) -> None:
        """Create CustomResourceDefinitions and serve their kinds."""
        for crd in crds:
            self.create("apiextensions.k8s.io/v1", CRD.plural, crd)

    async def start(self) -> None:
        """Start listening. After a stop, use the same port again."""
        self._web = _Web(self._handle, access_log=None, handler_cancellation=True)
        loop = asyncio.get_running_loop()
        self._listener = await loop.create_server(
            self._web, "127.0.0.1", self._port, ssl=self._tls, backlog=_BACKLOG
        )
        self._port = self._listener.sockets[0].getsockname()[1]
        self.url = f"{'https' if self._tls else 'http'}://127.0.0.1:{self._port}"

    async def stop(self) -> None:
        """Refuse new connections and reset the open ones, as if the process had died. The data stays."""
        if self._listener is None:
            return
        self._web.stopped = True
        web_server = self._web
        listener = self._listener
        self._listener = None
        for connection in list(web_server.connections):
            reset(connection.transport)
        # If the listener closes between accepting a connection and setting it up, asyncio leaks the
        # connection. So stop accepting, give asyncio one turn to finish the setup, and only then close.
        with contextlib.closing(listener):
            asyncio.get_running_loop().remove_reader(listener.sockets[0].fileno())
            await asyncio.sleep(0)
        await web_server.shutdown(timeout=0.1)

    def kubeconfig(self, token: str) -> str:
        """Return a kubeconfig with the token and the CA certificate inline."""
        return kubeconfig(self.url, self._authority, token)
