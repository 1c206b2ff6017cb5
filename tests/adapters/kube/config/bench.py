"""Servers, a proxy and the files that the shapes name. The servers note how each client arrives."""

import asyncio
import json
import re
from base64 import b64decode, b64encode
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from pathlib import Path
from string import Template

import yaml

from tests.adapters.kube.config.shapes import V1, Shape
from tests.adapters.kube.scripted import Reply, Request, scripted, server_tls
from tests.support.certs import CertificateAuthority

_LOGIN = f"""#!/bin/sh
printf %s "$KUBERNETES_EXEC_INFO" >told
printf '{{"apiVersion":"{V1}%s","kind":"ExecCredential","status":%s}}' "$LEVEL" "${{1:-$STATUS}}"
"""
_DISCOVERY = {
    "/api": {"kind": "APIVersions", "versions": ["v1"]},
    "/api/v1": {
        "groupVersion": "v1",
        "resources": [{"name": "pods", "kind": "Pod", "namespaced": True, "verbs": ["get"]}],
    },
}


class Bench:
    """The working folder of the clients. `values` has the addresses and certificates for the shapes."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.values: dict[str, str] = {}
        self._request = self._way = ""

    def prepare(self, shape: Shape) -> dict[str, str]:
        """Write the files of a shape, and return its environment."""
        for name, text in (("one/config", shape.first), ("two/config", shape.second)):
            (self.folder / name).unlink(missing_ok=True)
            if text is not None:
                (self.folder / name).write_bytes(
                    Template(text).substitute(self.values).encode(shape.encoding)
                )
        # Without KUBERNETES_MASTER, kubectl falls back on localhost:8080.
        env = {"KUBECONFIG": "one/config:two/config", "KUBERNETES_MASTER": "$open/fallback", **shape.env}
        return {"HOME": str(self.folder)} | {
            name: Template(text).substitute(self.values) for name, text in env.items()
        }

    def take(self) -> tuple[str, object]:
        """Return and forget the last request, and what the plugin got in $KUBERNETES_EXEC_INFO."""
        told = self.folder / "told"
        found = (
            " ".join(f"{self._request} {self._way}".split()),
            told.exists() and json.loads(told.read_text()),
        )
        told.unlink(missing_ok=True)
        self._request = self._way = ""
        return found

    async def answer(self, server: str, request: Request, reply: Reply) -> None:
        prefix = request.path.partition("/api")[0]
        if prefix == "/fallback":
            await reply.status(403, "Forbidden")
        elif pod := re.search("/namespaces/(.*)/pods/", request.path):
            headers = (
                request.headers.get(name, "")
                for name in ("authorization", "impersonate-user", "impersonate-group")
            )
            self._request = " ".join([server + prefix, pod[1], reply.client_name, *headers])
            await reply.json(
                {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}},
                Content_Type="application/json",
            )
        else:
            await reply.json(
                _DISCOVERY.get(request.path.removeprefix(prefix), {}), Content_Type="application/json"
            )

    async def proxy(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Serve SOCKS5 and CONNECT, for server a only."""
        self._way, port = await (_socks if await reader.readexactly(1) == b"\5" else _http)(reader, writer)
        assert port == int(self.values["port"])
        there, back = await asyncio.open_connection("127.0.0.1", port)
        await asyncio.gather(_copy(reader, back), _copy(there, writer), return_exceptions=True)


async def _http(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> tuple[str, int]:
    head = (await reader.readuntil(b"\r\n\r\n")).decode()
    writer.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
    login = b64decode("".join(re.findall(r"Proxy-Authorization: Basic (\S+)", head))).decode()
    return f"http {login}", int(head.split()[1].rpartition(":")[2])


async def _socks(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> tuple[str, int]:
    async def counted() -> bytes:
        return await reader.readexactly((await reader.readexactly(1))[0])

    login, method = b"", max(await counted())
    writer.write(bytes([5, method]))
    if method:
        await reader.readexactly(1)
        login = await counted() + b":" + await counted()
        writer.write(b"\1\0")
    await (counted() if (await reader.readexactly(4))[3] == 3 else reader.readexactly(4))
    writer.write(b"\5\0\0\1" + bytes(6))
    return f"socks {login.decode()}", int.from_bytes(await reader.readexactly(2))


async def _copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    try:
        while data := await source.read(65536):
            target.write(data)
            await target.drain()
    finally:
        target.close()


def _write_files(bench: Bench, authority: CertificateAuthority, server: bytes) -> None:
    ann = authority.client("ann")
    status = {
        "token": "issued",
        "clientCertificateData": ann.certificate.decode(),
        "clientKeyData": ann.key.decode(),
    }
    files = {
        "pki/ca.crt": b"a file of the same name in the working folder",
        "one/pki/ca.crt": "# Zürich\n".encode() + authority.certificate,
        "one/pki/server.crt": server,
        "one/pki/ann.crt": ann.certificate,
        "one/pki/ann.key": ann.key,
        "one/token": b"filed\n",
        "one/login": _LOGIN.encode(),
        "one/issued": json.dumps({"apiVersion": V1, "kind": "ExecCredential", "status": status}).encode(),
        "one/issued.yaml": f"# signed in\napiVersion: {V1}\nkind: ExecCredential\n".encode()
        + yaml.safe_dump({"status": status}).encode()
        + b"  expirationTimestamp: 2999-01-01T00:00:00Z\n",
        "two/root.crt": authority.certificate,
    }
    for name, content in files.items():
        (bench.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (bench.folder / name).write_bytes(content)
    (bench.folder / "one/login").chmod(0o700)
    (bench.folder / "two/li:nk").symlink_to("../one/config")
    (bench.folder / ".kube").symlink_to("one")
    inline = {"ca": authority.certificate, "crt": ann.certificate, "key": ann.key}
    bench.values |= {name: b64encode(pem).decode() for name, pem in inline.items()}


@asynccontextmanager
async def running_bench(folder: Path) -> AsyncIterator[Bench]:
    """Run the servers a and b with TLS, the server `open` without it, and the proxy."""
    bench, authority = Bench(folder), CertificateAuthority()
    credential = authority.server()
    _write_files(bench, authority, credential.certificate)
    tls = server_tls(credential, authority.certificate)
    async with AsyncExitStack() as stack:
        for name, context in (("a", tls), ("b", tls), ("open", None)):
            bench.values[name] = (
                await stack.enter_async_context(scripted(partial(bench.answer, name), context))
            ).url
        proxy = await asyncio.start_server(bench.proxy, "127.0.0.1", 0)
        stack.callback(proxy.close)
        bench.values |= {
            "port": bench.values["a"].rpartition(":")[2],
            "far_open": bench.values["open"].replace("http://127.0.0.1", "0.0.0.0"),
            "proxy": f"127.0.0.1:{proxy.sockets[0].getsockname()[1]}",
        }
        yield bench
