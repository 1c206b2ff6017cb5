"""The way to an API server: name, connection, TLS and identity. No check of the table runs without it."""

import asyncio
import socket
import ssl
import time
from typing import Final

from fivespot.adapters.kube.client.config.proxy import host_and_port
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, NotFound, Unauthorized, Unavailable
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.cli.shared.connection import Connection
from fivespot.core.errors import denial_of
from fivespot.core.public.remarks import Remark, failure, info

_SUBJECT: Final = "API server"
_CONNECT_SECONDS: Final = 5.0
_IDENTITY: Final = Resource(
    "authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview", namespaced=False
)


async def check_connection(connection: Connection) -> Remark:
    """Return the server's version and our identity there, or the step that failed."""
    gateway = connection.gateway
    begun = time.monotonic()
    try:
        version = (await connection.version()).get("gitVersion")
        seconds = time.monotonic() - begun
        user = await connection.once(identity, gateway)
    except Unauthorized as error:
        return failure(
            "CredentialsRefused",
            _SUBJECT,
            f"{gateway.server} refuses the credentials: {error.message}",
            error.advice(),
        )
    except Unavailable as error:
        return await _diagnose_unreachable(gateway.server, error)
    except ApiError as error:
        return failure(
            "ServerFailed",
            _SUBJECT,
            str(error),
            error.advice() or "does the kubeconfig have the right address?",
            denial=denial_of(error),
        )
    return info(
        "ServerReached",
        _SUBJECT,
        f"{gateway.server} is Kubernetes {version}, and answers {user} in {1000 * seconds:.0f} ms",
    )


async def identity(gateway: Gateway) -> str:
    """Return the user name under which the API server knows this client, or "an unknown user".

    Kubernetes before 1.28 does not serve this request, and a newer cluster may forbid it.
    """
    try:
        review = await gateway.create(_IDENTITY, None, {})
    except NotFound, Forbidden:
        return "an unknown user"
    return str(review.get("status", {}).get("userInfo", {}).get("username", "an unknown user"))


async def _diagnose_unreachable(server: str, error: Unavailable) -> Remark:
    """Find the step at which a server cannot be reached: DNS, TCP, TLS or HTTP."""
    host, port = host_and_port(server)
    try:
        await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM)
    except OSError, UnicodeError:  # UnicodeError: the name is invalid
        fix = "is the server's address in the kubeconfig right, and does DNS work here?"
        return failure("NameNotResolved", _SUBJECT, f"DNS: the name {host} does not resolve", fix)
    try:
        async with asyncio.timeout(_CONNECT_SECONDS):
            _, writer = await asyncio.open_connection(host, port)
        writer.close()
    except TimeoutError:
        fix = "is a firewall or a network policy in between, and is the network (a VPN) up?"
        return failure(
            "ConnectionTimedOut",
            _SUBJECT,
            f"TCP: no answer from {host} port {port} within {_CONNECT_SECONDS:.0f} s",
            fix,
        )
    except OSError as refused:
        fix = "is the server up, and is the port right?"
        return failure(
            "ConnectionFailed", _SUBJECT, f"TCP: {host} port {port}: {refused.strerror or refused}", fix
        )
    if _is_tls_error(error):
        fix = (
            "is certificate-authority-data in the kubeconfig that of this server, "
            "and is its certificate valid today?"
        )
        return failure("TLSFailed", _SUBJECT, f"TLS: {error.message}", fix)
    fix = "does an API server listen there, and does its etcd work?"
    return failure("HTTPFailed", _SUBJECT, f"HTTP: {error.message}", fix)


def _is_tls_error(error: BaseException | None) -> bool:
    while error is not None:
        if isinstance(error, ssl.SSLError):
            return True
        error = error.__cause__ or error.__context__
    return False
