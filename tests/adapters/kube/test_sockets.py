"""Which addresses the gateway connects to, and that no socket stays open."""

import asyncio
import contextlib
import socket
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from pathlib import Path

import attrs
import pytest
import yaml

from fivespot.adapters.kube.client.errors import Unavailable
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.adapters.network.addresses import is_local
from fivespot.cli.sandbox.apiserver.connections import kubeconfig as trusting
from fivespot.cli.sandbox.apiserver.connections import tls_server


@attrs.define
class Mute:
    """A server that accepts connections and sends nothing, not even its part of a TLS handshake."""

    port: int
    connected: asyncio.Event = attrs.field(factory=asyncio.Event)
    greeted: asyncio.Event = attrs.field(factory=asyncio.Event)
    left: asyncio.Event = attrs.field(factory=asyncio.Event)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connected.set()
        if await reader.read(1):
            self.greeted.set()
            await reader.read()
        self.left.set()
        writer.close()
        await writer.wait_closed()


@asynccontextmanager
async def mute() -> AsyncIterator[Mute]:
    server = Mute(0)
    listener = await asyncio.start_server(server.serve, "127.0.0.1", 0)
    server.port = listener.sockets[0].getsockname()[1]
    async with listener:
        yield server


def kubeconfig(host: str, port: int) -> str:
    return yaml.safe_dump(
        {
            "clusters": [{"name": "c", "cluster": {"server": f"https://{host}:{port}"}}],
            "users": [{"name": "u", "user": {"token": "t"}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "current-context": "c",
        }
    )


@asynccontextmanager
async def asking(path: Path) -> AsyncIterator[tuple[Mute, Gateway, asyncio.Task[object]]]:
    """Yield a request in the middle of its TLS handshake."""
    async with mute() as server:
        file = path / "kubeconfig"
        file.write_text(kubeconfig("127.0.0.1", server.port))
        async with await Gateway.connect(kubeconfig=file) as gateway:
            request: asyncio.Task[object] = asyncio.create_task(
                gateway.merge_patch(CONFIG_MAPS, "ns", "a", {})
            )
            await server.greeted.wait()
            yield server, gateway, request


def run(scenario: Callable[[], Awaitable[None]]) -> None:
    async def bounded() -> None:
        await asyncio.wait_for(scenario(), 240)

    asyncio.run(bounded())


def test_request_cancelled_in_a_handshake_leaves_no_socket(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with asking(tmp_path) as (server, _, request):
            request.cancel()
            with pytest.raises(asyncio.CancelledError):
                await request
            await server.left.wait()

    run(scenario)


@pytest.mark.slow
def test_closed_gateway_leaves_no_socket_in_a_handshake(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with asking(tmp_path) as (server, gateway, request):
            await gateway.close()
            with pytest.raises(Unavailable):
                await request
            await server.left.wait()

    run(scenario)


def test_closed_gateway_leaves_no_socket_to_a_frozen_server(tmp_path: Path) -> None:
    """The server does not answer the close_notify of a cancelled request. asyncio alone would wait 30 s."""
    authority, tls = tls_server()

    async def scenario() -> None:
        asked, left = asyncio.Event(), asyncio.Event()

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await shake_hands(reader, writer, tls)
            asked.set()
            await reader.read()
            left.set()
            writer.close()

        async with await asyncio.start_server(serve, "127.0.0.1", 0) as listener:
            url = f"https://127.0.0.1:{listener.sockets[0].getsockname()[1]}"
            text = trusting(url, authority, "t")
            async with await Gateway.from_kubeconfig(text, allow_local=True) as gateway:
                request = asyncio.create_task(gateway.merge_patch(CONFIG_MAPS, "ns", "a", {}))
                await asked.wait()
                request.cancel()
                await asyncio.gather(request, return_exceptions=True)
            # Without the product's own limit, this takes 30 s.
            async with asyncio.timeout(25):
                await left.wait()

    run(scenario)


async def shake_hands(
    reader: asyncio.StreamReader, writer: asyncio.StreamWriter, tls: ssl.SSLContext
) -> None:
    """Do the server's part of a TLS handshake, and await a request, which may come in the same packet."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    session = tls.wrap_bio(incoming, outgoing, server_side=True)
    while True:
        try:
            session.do_handshake()
            session.read()
        except ssl.SSLWantReadError:
            writer.write(outgoing.read())
            incoming.write(await reader.read(65536))
        else:
            writer.write(outgoing.read())
            return


def name_of_loopback() -> str | None:
    """Return a host name other than localhost that resolves to this machine."""
    for name in (socket.gethostname(), "localhost4", "localhost.localdomain"):
        with contextlib.suppress(OSError):
            if is_local(socket.gethostbyname(name)) and not is_local(name):
                return name
    return None


def test_name_of_this_host_is_refused_for_a_child() -> None:
    if (name := name_of_loopback()) is None:
        pytest.skip("no name except localhost resolves to this machine")

    async def scenario() -> None:
        async with mute() as server:
            text = kubeconfig(name, server.port)
            async with await Gateway.from_kubeconfig(text, allow_local=False) as gateway:
                with pytest.raises(Unavailable, match="resolves to 127") as caught:
                    await gateway.merge_patch(CONFIG_MAPS, "ns", "a", {})
                assert not caught.value.sent
            assert not server.connected.is_set()

    run(scenario)


@pytest.mark.parametrize("scheme", ["http", "socks5"])
@pytest.mark.parametrize(
    ("resolves", "allow_local", "refused"), [(True, False, True), (True, True, False), (False, False, False)]
)
def test_name_is_checked_before_the_proxy_is_asked(
    monkeypatch: pytest.MonkeyPatch, scheme: str, resolves: bool, allow_local: bool, refused: bool
) -> None:
    lookup = socket.getaddrinfo

    def resolver(host: str, *more: int, **options: int) -> object:
        if host == "child.test" and not resolves:
            raise socket.gaierror(socket.EAI_NONAME, "unknown name")
        return lookup("127.0.0.1", *more, **options)

    monkeypatch.setattr(socket, "getaddrinfo", resolver)
    monkeypatch.setenv("NO_PROXY", "other.test")

    async def scenario() -> None:
        asked = asyncio.Event()

        def hang_up(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            asked.set()
            writer.close()

        async with await asyncio.start_server(hang_up, "127.0.0.1", 0) as proxy:
            port = proxy.sockets[0].getsockname()[1]
            monkeypatch.setenv("HTTPS_PROXY", f"{scheme}://127.0.0.1:{port}")
            text = kubeconfig("child.test", port)
            async with await Gateway.from_kubeconfig(text, allow_local=allow_local) as gateway:
                for _ in range(2):
                    with pytest.raises(Unavailable) as caught:
                        await gateway.merge_patch(CONFIG_MAPS, "ns", "a", {})
                    assert ("resolves to 127" in str(caught.value) and not caught.value.sent) == refused
        assert asked.is_set() != refused

    run(scenario)
