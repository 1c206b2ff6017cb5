"""The client for one API server: it connects, renews credentials, and refuses local child clusters.

aiohttp sends the requests (ADR/0029). Three of its defaults are turned off here: it would repeat a PUT or
DELETE when a reused connection drops, follow redirects, and end a watch after five minutes.
"""

import asyncio
import contextlib
import functools
import socket
import time
import weakref
from collections.abc import AsyncIterator, Mapping
from pathlib import Path
from typing import Any, Final, Self

import aiohttp

from fivespot._version import VERSION
from fivespot.adapters.kube.client.config.context import (
    Context,
    ContextChoice,
    find_context,
    pod_context,
    resolve,
)
from fivespot.adapters.kube.client.config.files import Entry, Merged
from fivespot.adapters.kube.client.config.tunnel import is_socks
from fivespot.adapters.kube.client.credentials import (
    Credentials,
    NewestCredentials,
    Token,
    log_in,
    log_in_with_restarts,
)
from fivespot.adapters.kube.client.errors import NoCluster
from fivespot.adapters.kube.client.http import (
    Answered,
    Fence,
    Params,
    Transport,
    UrgentGate,
    uncounted,
    unfenced,
)
from fivespot.adapters.kube.client.in_flight import InFlight
from fivespot.adapters.kube.client.kubeconfig import KubeconfigRejected, inline_kubeconfig
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.proxied import NameCheck, refuse_local
from fivespot.adapters.kube.client.service_account import SERVICE_ACCOUNT, in_cluster
from fivespot.adapters.kube.client.socks import SocksConnector
from fivespot.adapters.network.failures import failure_cause

MAX_IN_FLIGHT: Final = 8
"""The limit on requests in flight (`InFlight`). With 16, a real API server does no more work than with 8."""
MAX_URGENT_IN_FLIGHT: Final = 16
"""More requests in flight, only if urgent. 16 delete the 40 pods of a busy node in 1.2 s, 4 in 1.9 s."""
ANSWER_BYTES: Final = 512 * 1024 * 1024
CHILD_ANSWER_BYTES: Final = 64 * 1024 * 1024
"""A tenant chooses the server of a child cluster, so its answers are limited."""

_KEEP_ALIVE: Final = 45.0
"""Seconds for which an idle connection is kept; the API server closes it after 90."""
_TCP_PROBES: Final = {"TCP_KEEPIDLE": 2, "TCP_KEEPALIVE": 2, "TCP_KEEPINTVL": 1, "TCP_KEEPCNT": 4}
"""With these, the kernel notices a dead connection within 6 s. A quiet watch would wait for its time-out.

TCP_KEEPALIVE is the name of TCP_KEEPIDLE on macOS.
"""
_TURNS_TO_CLOSE: Final = 10
"""Loop turns that asyncio may need to close a TLS connection whose socket is shut down. It needs 3."""
_UNAUTHORIZED: Final = 401


class Gateway(Operations):
    """A client for one cluster and one account. Create it with `connect` or `from_kubeconfig`, and close it.

    Attributes:
        server: the URL of the API server.
        namespace: the default namespace: the pod's, or that of the kubeconfig's context.
        label: the context and the server, for people.
        gate: makes the gateway's own requests wait during its `urgent` block.
        reserved: the same operations for urgent work. They have their own slots (`InFlight`), so a reclaim or
            a kill switch does not queue behind ordinary requests.
        aside: the same for the optional writes of urgent work. They take no slot from `reserved`.
        unfenced: the same without a slot and without the fence; for lease renewal.
        fence: called before every write (`http.Fence`). The election sets it, so that only the leader writes.
        answered: called with the verb and HTTP code of every request; for metrics.
    """

    def __init__(
        self,
        credentials: NewestCredentials,
        *,
        in_flight: int,
        bound: int,
        allow_local: bool = True,
        fence: Fence = unfenced,
        answered: Answered = uncounted,
        slow_after: float | None = None,
        patient: bool = False,
        owns_credentials: bool = True,
    ) -> None:
        """Set up the connection to one API server.

        `in_flight` limits the ordinary requests, and `bound` the bytes of one response. `allow_local` is
        False for a server that a tenant has chosen. `slow_after` applies to `reserved`; see `InFlight`.
        `patient` is for commands; see `Transport`. With `owns_credentials`, `close` ends a running login.
        """
        self.fence = fence
        self.answered = answered
        self._last_data_at = float("-inf")
        self._credentials = credentials
        self._owns_credentials = owns_credentials
        self._connection = _Connection(credentials.current, allow_local=allow_local)
        self._retired: weakref.WeakSet[_Connection] = weakref.WeakSet()
        self._closed = False
        context = credentials.current.context
        self.server = context.server
        self.namespace = context.namespace
        self.label = str(context)
        shared: dict[str, Any] = {
            "bound": bound,
            "server": self.server,
            "answered": self._on_response,
            "on_data": self._on_data,
            "patient": patient,
            "is_logging_in": self._credentials.is_renewing,
            "waits_for_login": patient and context.plugin is not None,
        }
        self.gate = UrgentGate()
        reserved = InFlight(MAX_URGENT_IN_FLIGHT, slow_after)
        self.reserved = Operations(
            Transport(self._send, slots=reserved, fence=self._fence, urgent=True, **shared)
        )
        ordinary = Transport(
            self._send,
            slots=InFlight(in_flight),
            wait_for_turn=self.gate.wait_for_turn,
            fence=self._fence,
            **shared,
        )
        # The resolver looks up the resource of a kind. Urgent work may need that, so use `reserved` for it.
        super().__init__(ordinary, self.reserved.resolver)
        aside = Transport(self._send, slots=None, fence=self._fence, **shared)
        self.aside = Operations(aside, self.resolver)
        self.unfenced = Operations(Transport(self._send, slots=None, **shared), self.resolver)

    @classmethod
    async def connect(
        cls,
        *,
        kubeconfig: str | Path | None = None,
        context: str | None = None,
        acting_as: str | None = None,
        groups: tuple[str, ...] = (),
        in_flight: int = MAX_IN_FLIGHT,
        service_account: Path = SERVICE_ACCOUNT,
        patient: bool = False,
        restarts_login: bool = False,
    ) -> Self:
        """Return a client for the cluster of a kubeconfig.

        The kubeconfig is found as by kubectl (`find_context`). `acting_as` and `groups` are impersonated.
        With `restarts_login`, an exec plugin that runs for minutes is ended and started again.

        This sends no request. If the server is down, the first request fails.

        Raises:
            NoCluster: there is no kubeconfig, or it cannot be used.
        """
        path = str(kubeconfig) if kubeconfig else None
        pod = in_cluster(service_account)
        initial_context = find_context(path, ContextChoice(context, acting_as, groups), pod)
        # A reload names this context, so that `kubectl config use-context` cannot lead a running command to
        # another cluster.
        pinned_choice = ContextChoice(initial_context.name, acting_as, groups)

        def read_context() -> Context:
            # The context of a pod's service account has no name.
            if pod and not initial_context.name:
                return pod_context(pod, pinned_choice)
            return find_context(path, pinned_choice, pod=None)

        login = functools.partial(log_in_with_restarts, read_context) if restarts_login else log_in
        first = await Credentials.load(initial_context, login)
        credentials = NewestCredentials(first, reload=lambda: Credentials.load(read_context(), login))
        return cls(credentials, in_flight=in_flight, bound=ANSWER_BYTES, patient=patient)

    @classmethod
    async def from_kubeconfig(
        cls,
        text: str,
        *,
        allow_local: bool,
        fence: Fence = unfenced,
        answered: Answered = uncounted,
        slow_after: float | None = None,
        patient: bool = False,
    ) -> Self:
        """Return a client for the child cluster of a kubeconfig from a Secret. This sends no request.

        Raises:
            KubeconfigRejected: the kubeconfig uses anything except inline credentials and https.
        """
        # In a thread: parsing the largest text that is allowed takes a second.
        config = await asyncio.to_thread(inline_kubeconfig, text, allow_local=allow_local)
        merged = Merged()
        merged.add(Entry(config, "the Secret"))
        try:
            credentials = await Credentials.load(resolve(merged, ContextChoice()))
        except NoCluster as error:
            remedy = "certificate, key and authority must be readable, and match"
            raise KubeconfigRejected("", remedy) from error
        return cls(
            NewestCredentials(credentials),
            allow_local=allow_local,
            in_flight=MAX_IN_FLIGHT,
            bound=CHILD_ANSWER_BYTES,
            fence=fence,
            answered=answered,
            slow_after=slow_after,
            patient=patient,
        )

    def second_client(self, *, slow_after: float | None = None) -> Self:
        """Return a client for the same cluster and account, with its own connections and slots.

        So slow requests of one client do not delay the other. It is never `patient`: controllers use it,
        and they requeue a failed write, to decide again.
        """
        return type(self)(
            self._credentials,
            allow_local=self._connection.allow_local,
            in_flight=MAX_IN_FLIGHT,
            bound=ANSWER_BYTES,
            fence=self._fence,
            answered=self.answered,
            slow_after=slow_after,
            owns_credentials=False,
        )

    @property
    def seconds_since_last_data(self) -> float:
        """Seconds since the last byte from the server; infinite before the first."""
        return time.monotonic() - self._last_data_at

    def operations(self, *, urgent: bool) -> Operations:
        """Return `reserved` for urgent work, else the gateway itself."""
        return self.reserved if urgent else self

    async def close(self) -> None:
        """End all requests and watches; those in flight fail with Unavailable. A second call does nothing."""
        self._closed = True
        for connection in (self._connection, *self._retired):
            await connection.close()
        if self._owns_credentials:
            await self._credentials.close()

    async def close_when_idle(self) -> None:
        """Let the requests and watches in flight finish, and then close."""
        self._closed = True
        await self._connection.close_when_idle()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def _fence(self) -> float:
        """Call the current `fence`: the election replaces it after the transports were created."""
        return self.fence()

    def _on_response(self, verb: str, code: int) -> None:
        if code == _UNAUTHORIZED:
            self._credentials.check_at_next_request()
        self.answered(verb, code)

    def _on_data(self) -> None:
        self._last_data_at = time.monotonic()

    @contextlib.asynccontextmanager
    async def _send(
        self,
        method: str,
        path: str,
        *,
        params: Params,
        content: bytes | None,
        headers: Mapping[str, str],
        timeout: aiohttp.ClientTimeout,  # noqa: ASYNC109 - aiohttp's limits on connecting and silence
        fence: Fence = unfenced,
    ) -> AsyncIterator[aiohttp.ClientResponse]:
        for is_first_try in (True, False):
            connection = await self._current_connection()
            fence()  # another process may have begun to lead during a login, or before a hedged request
            async with (
                connection.use() as session,
                session.request(
                    method,
                    connection.base + path,
                    params=params,
                    data=content,
                    headers=headers,
                    timeout=timeout,
                    allow_redirects=False,
                    proxy=connection.http_proxy,
                    server_hostname=connection.credentials.context.tls_server_name,
                ) as response,
            ):
                needs_login = is_first_try and response.status == _UNAUTHORIZED
                if needs_login and await self._credentials.log_in_again(connection.credentials):
                    continue
                yield response
                return

    async def _current_connection(self) -> _Connection:
        """Return a new connection if the credentials have changed. Requests in flight keep the old one."""
        credentials = await self._credentials.checked()
        previous = self._connection
        if credentials is not previous.credentials and not self._closed:
            self._connection = _Connection(credentials, allow_local=previous.allow_local)
            self._retired.add(previous)
            await previous.close_when_idle()
        return self._connection


class _Connection:
    """The HTTP session for one set of credentials."""

    def __init__(self, credentials: Credentials, *, allow_local: bool = True) -> None:
        self.credentials = credentials
        self.allow_local = allow_local
        context = credentials.context
        self.base = context.server.rstrip("/")  # the server's own URL may have a path, too
        # Without a proxy, `_create_socket` checks the server's address. With a proxy, the sockets go to the
        # proxy, which may be local. So `NameCheck` then resolves the server's name, and checks that address.
        self._refuses_local = not allow_local and context.proxy is None
        name_checks = [NameCheck()] if context.proxy and not allow_local else []
        self._sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()
        socks = context.proxy if context.proxy and is_socks(context.proxy) else None
        self.http_proxy = None if socks else context.proxy
        # A `limit` of 0 allows any number of connections, because each watch occupies a connection.
        # `Transport` limits the requests instead.
        pool: dict[str, Any] = {"limit": 0, "keepalive_timeout": _KEEP_ALIVE}
        connector: aiohttp.BaseConnector
        if socks:
            connector = SocksConnector(socks, tls=credentials.tls, **pool)
        else:
            connector = aiohttp.TCPConnector(ssl=credentials.tls, socket_factory=self._create_socket, **pool)
        self._session = aiohttp.ClientSession(
            connector=connector,
            headers=[("User-Agent", f"5spot/{VERSION}"), *context.headers],
            cookie_jar=aiohttp.DummyCookieJar(),
            middlewares=(*name_checks, _Authorized(context.scheme, credentials.token)),
        )
        self._requests_in_flight = 0
        self._retired = False

    @contextlib.asynccontextmanager
    async def use(self) -> AsyncIterator[aiohttp.ClientSession]:
        """Yield the session. `close_when_idle` does not close it before the block ends."""
        if self._session.closed:
            raise aiohttp.ClientConnectionError("the gateway is closed")
        self._requests_in_flight += 1
        try:
            yield self._session
        finally:
            self._requests_in_flight -= 1
            if self._retired and not self._requests_in_flight:
                await self.close()

    async def close_when_idle(self) -> None:
        self._retired = True
        if not self._requests_in_flight:
            await self.close()

    async def close(self) -> None:
        """Close now, without waiting for the server to end its TLS sessions."""
        await self._session.close()
        # After a cancelled request, asyncio waits up to 30 s for the TLS message close_notify, which a frozen
        # server never sends. Shutting the sockets down ends that wait.
        lingering = [sock for sock in self._sockets if sock.fileno() >= 0]
        for sock in lingering:
            with contextlib.suppress(OSError):
                sock.shutdown(socket.SHUT_RDWR)
        # A closed socket has the `fileno` -1.
        for _ in range(_TURNS_TO_CLOSE):
            if all(sock.fileno() < 0 for sock in lingering):
                return
            await asyncio.sleep(0)

    def _create_socket(self, address: tuple[Any, ...]) -> socket.socket:
        family, kind, protocol, _, host_and_port = address
        # The kubeconfig's check sees only the host name. Its addresses are known only after the DNS lookup.
        if self._refuses_local:
            refuse_local(str(host_and_port[0]))
        sock = socket.socket(family, kind, protocol)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for name, value in _TCP_PROBES.items():
            if hasattr(socket, name):
                sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
        self._sockets.add(sock)
        return sock


class _Authorized:
    """A middleware that adds the token. After a 401, it repeats the request once if there is a new token."""

    def __init__(self, scheme: str, token: Token) -> None:
        self._scheme = scheme
        self._token = token

    async def __call__(
        self, request: aiohttp.ClientRequest, handler: aiohttp.ClientHandlerType
    ) -> aiohttp.ClientResponse:
        token = self._token.current()
        response = await _send_without_retry(request, handler, self._scheme, token)
        if response.status != _UNAUTHORIZED:
            return response
        renewed = self._token.renewed()
        if renewed == token:
            return response
        response.close()
        return await _send_without_retry(request, handler, self._scheme, renewed)


async def _send_without_retry(
    request: aiohttp.ClientRequest, handler: aiohttp.ClientHandlerType, scheme: str, token: str | None
) -> aiohttp.ClientResponse:
    """Send a request with this token, and keep aiohttp from repeating it if the connection drops.

    A repeated write could arrive after this process has lost leadership.
    """
    if token:
        request.headers["Authorization"] = f"{scheme} {token}"
    try:
        return await handler(request)
    except aiohttp.ClientConnectorError:
        # This subclass of ClientOSError means that no connection was made. aiohttp does not retry it.
        raise
    except (aiohttp.ClientOSError, aiohttp.ServerDisconnectedError) as error:
        # aiohttp repeats PUT and DELETE after exactly these two errors, so raise another type.
        raise aiohttp.ClientConnectionError(failure_cause(error)) from error
