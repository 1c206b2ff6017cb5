"""Opens a TCP connection to a server through a proxy: SOCKS5 (RFC 1928 and 1929), or HTTP with CONNECT."""

import base64
import socket
from http import HTTPStatus
from http.client import HTTPResponse
from typing import Final
from urllib.parse import unquote_to_bytes, urlsplit

from fivespot.adapters.kube.client.config.proxy import host_and_port

_ANONYMOUS: Final = b"\x05\x00"
_PASSWORD: Final = b"\x05\x02"
_ADDRESS_BYTES: Final = {1: 4, 4: 16}
"""The size of an IPv4 and an IPv6 address, by its SOCKS5 type. A host name begins with its length."""
_LONGEST: Final = 255


def is_socks(proxy: str) -> bool:
    """Return whether a URL names a SOCKS5 proxy."""
    return urlsplit(proxy).scheme.startswith("socks5")


def open_tunnel(proxy: str, server: str, seconds: float) -> socket.socket:
    """Return a socket that leads to the server. The proxy resolves its name. Each step may take `seconds`.

    Raises:
        OSError: the proxy cannot be reached, or refuses.
    """
    parts = urlsplit(proxy)
    host, port = host_and_port(server)
    login = (
        [unquote_to_bytes(text or "") for text in (parts.username, parts.password)] if parts.username else []
    )
    opened = socket.create_connection(host_and_port(proxy), seconds)
    try:
        (_ask_socks if is_socks(proxy) else _ask_http)(opened, host.encode("idna"), port, login)
    except BaseException:
        opened.close()
        raise
    return opened


def _ask_http(proxy: socket.socket, host: bytes, port: int, login: list[bytes]) -> None:
    """Make an HTTP proxy connect to the server, with CONNECT."""
    target = (b"[%b]:%d" if b":" in host else b"%b:%d") % (host, port)
    header = b"Proxy-Authorization: Basic %b\r\n" % base64.b64encode(b":".join(login)) if login else b""
    proxy.sendall(b"CONNECT %b HTTP/1.1\r\nHost: %b\r\n%b\r\n" % (target, target, header))
    with HTTPResponse(proxy) as response:
        response.begin()
    _require(response.status == HTTPStatus.OK, f"answers {response.status} {response.reason}")


def _ask_socks(proxy: socket.socket, host: bytes, port: int, login: list[bytes]) -> None:
    """Make a SOCKS5 proxy connect to the server, after a login if it asks for one."""
    proxy.sendall(b"\x05\x02\x00\x02" if login else b"\x05\x01\x00")
    method = _receive(proxy, 2)
    if method == _PASSWORD and login:
        proxy.sendall(b"\x01" + b"".join(map(_counted, login)))
        _require(_receive(proxy, 2)[1] == 0, "refuses the user or the password")
    else:
        _require(method == _ANONYMOUS, "needs a login, or does not speak SOCKS5")
    proxy.sendall(b"\x05\x01\x00\x03" + _counted(host) + port.to_bytes(2))
    _, code, _, kind = _receive(proxy, 4)
    _require(code == 0, f"does not reach the server (SOCKS5 reply {code})")
    _receive(proxy, (_ADDRESS_BYTES.get(kind) or _receive(proxy, 1)[0]) + 2)


def _counted(text: bytes) -> bytes:
    """Return the bytes with a length byte in front, as SOCKS5 encodes names and passwords."""
    _require(len(text) <= _LONGEST, f"takes names and passwords of at most {_LONGEST} bytes")
    return bytes([len(text)]) + text


def _receive(proxy: socket.socket, count: int) -> bytes:
    """Read exactly `count` bytes from the proxy. Raise ConnectionError if it closes the connection."""
    received = b""
    while len(received) < count:
        piece = proxy.recv(count - len(received))
        _require(piece, "closed the connection")
        received += piece
    return received


def _require(holds: object, otherwise: str) -> None:
    """Raise ConnectionError unless `holds` is true. `otherwise` says what the proxy did wrong."""
    if not holds:
        raise ConnectionError(f"the proxy {otherwise}")
