"""Lets aiohttp connect through a SOCKS5 proxy, such as `ssh -D`. By itself it knows only HTTP proxies."""

import asyncio
import ssl
from typing import Any

import aiohttp
from aiohttp.client_proto import ResponseHandler

from fivespot.adapters.kube.client.config.tunnel import open_tunnel
from fivespot.adapters.kube.client.http import CONNECT_TIMEOUT


class SocksConnector(aiohttp.BaseConnector):
    """Opens every connection through one proxy. `tls` is for the server; `options` are BaseConnector's."""

    # ruff: noqa: ARG002, ASYNC109 - the signature is aiohttp's

    allowed_protocol_schema_set = frozenset({"http", "https"})

    def __init__(self, proxy: str, *, tls: ssl.SSLContext, **options: Any) -> None:
        super().__init__(**options)
        self._proxy = proxy
        self._tls = tls

    async def _create_connection(
        self, req: aiohttp.ClientRequest, traces: object, timeout: aiohttp.ClientTimeout
    ) -> ResponseHandler:
        loop = asyncio.get_running_loop()
        try:
            _, protocol = await loop.create_connection(
                lambda: ResponseHandler(loop),
                sock=await asyncio.to_thread(open_tunnel, self._proxy, str(req.url), CONNECT_TIMEOUT),
                ssl=self._tls if req.is_ssl() else None,
                server_hostname=(req.server_hostname or req.host) if req.is_ssl() else None,
            )
        except OSError as error:
            raise aiohttp.ClientConnectorError(req.connection_key, error) from error
        return protocol
