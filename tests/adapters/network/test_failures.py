"""What each client says about a connection that fails."""

import asyncio
import socket

import pytest

from fivespot.adapters.kube.client.errors import Unavailable
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.adapters.prometheus.client import Prometheus
from fivespot.cli.sandbox.apiserver.certs import CertificateAuthority
from fivespot.core.provider.query import QueryError
from tests.adapters.kube.scripted import Reply, Request, Scripted, connected, scripted, server_tls


async def prometheus_message(server: Scripted) -> str:
    async with Prometheus(server.url) as prometheus:
        with pytest.raises(QueryError) as failed:
            await prometheus.query("up")
    return str(failed.value)


async def api_message(server: Scripted) -> str:
    async with connected(server) as gateway:
        with pytest.raises(Unavailable) as failed:
            await gateway.merge_patch(CONFIG_MAPS, "default", "a", {})
    return str(failed.value)


async def cut_in_headers(_: Request, reply: Reply) -> None:
    await reply.raw(b"HTTP/1.1 200 OK\r\nServer: x\r\nDate: ")
    reply.cut()


async def cut_in_body(_: Request, reply: Reply) -> None:
    await reply.begin()
    await reply.chunk(b"{")
    reply.cut()


@pytest.mark.parametrize("message_of", [prometheus_message, api_message])
@pytest.mark.parametrize(
    ("failure", "cause"),
    [
        ("refused", "Connect call failed"),
        ("untrusted", "certificate verify failed"),
        ("cut in headers", "Server disconnected"),
        ("cut in body", "the response is incomplete"),
    ],
)
def test_message_has_the_cause_and_no_python_object(message_of, failure, cause) -> None:
    async def scenario() -> str:
        authority = CertificateAuthority()
        tls = server_tls(authority.server(), authority.certificate) if failure == "untrusted" else None
        async with scripted(cut_in_body if failure == "cut in body" else cut_in_headers, tls) as server:
            with socket.socket() as reserved:
                reserved.bind(("127.0.0.1", 0))
                if failure == "refused":
                    server.url = f"http://127.0.0.1:{reserved.getsockname()[1]}"
                return await message_of(server)

    message = asyncio.run(scenario())
    assert cause in message
    assert "<" not in message
