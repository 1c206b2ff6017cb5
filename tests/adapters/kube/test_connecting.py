"""Kubeconfigs with a proxy, or with another server name in the certificate."""

import asyncio
import ssl
from base64 import b64encode
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.adapters.apiserver.certs import CertificateAuthority
from fivespot.adapters.kube.client.errors import Unavailable
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from tests.adapters.kube.scripted import Reply, Request, scripted

CONFIG_MAP = {"metadata": {"name": "a"}}


def server_context(folder: Path, authority: CertificateAuthority) -> ssl.SSLContext:
    credential = authority.server()
    (folder / "server.pem").write_bytes(credential.certificate + credential.key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.pem")
    return context


async def answer(_: Request, reply: Reply) -> None:
    await reply.json(CONFIG_MAP)


def kubeconfig(folder: Path, authority: CertificateAuthority, **cluster: Any) -> Path:
    cluster["certificate-authority-data"] = b64encode(authority.certificate).decode()
    content = {
        "clusters": [{"name": "c", "cluster": cluster}],
        "users": [{"name": "u", "user": {"token": "t"}}],
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "c",
    }
    path = folder / "kubeconfig"
    path.write_text(yaml.safe_dump(content))
    return path


class Proxy:
    """An HTTP proxy whose tunnels all lead to one port."""

    def __init__(self, port: int) -> None:
        self.asked: list[str] = []
        self._port = port

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        head = await reader.readuntil(b"\r\n\r\n")
        self.asked.append(head.decode().partition(" HTTP/")[0])
        writer.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
        there, back = await asyncio.open_connection("127.0.0.1", self._port)
        await asyncio.gather(_copy(reader, back), _copy(there, writer), return_exceptions=True)


async def _copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    try:
        while data := await source.read(65536):
            target.write(data)
            await target.drain()
    finally:
        target.close()


@pytest.mark.parametrize("by", ["kubeconfig", "environment"])
def test_requests_go_through_the_proxy(tmp_path: Path, by: str, monkeypatch: pytest.MonkeyPatch) -> None:
    authority = CertificateAuthority()

    async def scenario() -> None:
        async with scripted(answer, server_context(tmp_path, authority)) as server:
            proxy = Proxy(int(server.url.rpartition(":")[2]))
            listener = await asyncio.start_server(proxy.serve, "127.0.0.1", 0)
            url = f"http://127.0.0.1:{listener.sockets[0].getsockname()[1]}"
            named = {"proxy-url": url} if by == "kubeconfig" else {}
            if by == "environment":
                monkeypatch.setenv("HTTPS_PROXY", url)
                monkeypatch.delenv("NO_PROXY", raising=False)
            # DNS does not know this name, so only the proxy can reach it.
            path = kubeconfig(
                tmp_path,
                authority,
                server="https://api.invalid:6443",
                **{"tls-server-name": "localhost"},
                **named,
            )
            async with listener, await Gateway.connect(kubeconfig=path) as gateway:
                assert await gateway.get(CONFIG_MAPS, "ns", "a") == CONFIG_MAP
            assert proxy.asked == ["CONNECT api.invalid:6443"]

    asyncio.run(asyncio.wait_for(scenario(), 240))


def test_network_in_no_proxy_is_reached_directly(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    authority = CertificateAuthority()
    monkeypatch.setenv("HTTPS_PROXY", "http://proxy.invalid:3128")
    monkeypatch.setenv("NO_PROXY", ".svc, 127.0.0.0/8")

    async def scenario() -> None:
        async with scripted(answer, server_context(tmp_path, authority)) as server:
            path = kubeconfig(tmp_path, authority, server=server.url)
            async with await Gateway.connect(kubeconfig=path) as gateway:
                assert await gateway.get(CONFIG_MAPS, "ns", "a") == CONFIG_MAP

    asyncio.run(asyncio.wait_for(scenario(), 240))


@pytest.mark.parametrize(("name", "accepted"), [("localhost", True), ("elsewhere.example.com", False)])
def test_certificate_must_have_the_tls_server_name(tmp_path: Path, name: str, accepted: bool) -> None:
    authority = CertificateAuthority()

    async def scenario() -> None:
        async with scripted(answer, server_context(tmp_path, authority)) as server:
            path = kubeconfig(tmp_path, authority, server=server.url, **{"tls-server-name": name})
            async with await Gateway.connect(kubeconfig=path) as gateway:
                if accepted:
                    assert await gateway.get(CONFIG_MAPS, "ns", "a") == CONFIG_MAP
                else:
                    with pytest.raises(Unavailable, match="certificate is not valid for"):
                        await gateway.merge_patch(CONFIG_MAPS, "ns", "a", {})

    asyncio.run(asyncio.wait_for(scenario(), 240))
