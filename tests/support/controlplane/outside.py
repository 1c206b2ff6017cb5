"""Make a control plane reachable for pods, which have their own network: at an address of the loopback."""

import asyncio
import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from threading import Thread

from pyroute2 import IPRoute

from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.relay import relay

_PORT = 443


@contextmanager
def reachable(plane: ControlPlane, address: str) -> Iterator[None]:
    """Forward connections to port 443 of `address` to the API server during the block, also after a restart.

    It needs root. `address` is one of `commands.OUTSIDE`, which are in the API server's certificate.
    """
    with _on_loopback(address), _forwarding(address, int(plane.url.rpartition(":")[2])):
        yield


@contextmanager
def _on_loopback(address: str) -> Iterator[None]:
    with IPRoute() as route:
        (loopback,) = route.link_lookup(ifname="lo")
        if route.get_addr(index=loopback, address=address):
            # A killed run has left the address.
            yield
            return
        route.addr("add", index=loopback, address=address, prefixlen=32)
        try:
            yield
        finally:
            route.addr("delete", index=loopback, address=address, prefixlen=32)


@contextmanager
def _forwarding(address: str, target: int) -> Iterator[None]:
    ended, end = socket.socketpair()
    started = Thread(target=lambda: asyncio.run(_forward(address, target, ended)), name="relay", daemon=True)
    started.start()
    try:
        end.recv(1)
        yield
    finally:
        end.close()
        started.join()
        ended.close()


async def _forward(address: str, target: int, ended: socket.socket) -> None:
    """Run a relay until the other end of the socket is closed. One byte says that it listens."""
    ended.setblocking(False)
    loop = asyncio.get_running_loop()
    async with relay(target, address, _PORT):
        await loop.sock_sendall(ended, b"1")
        with suppress(OSError):
            await loop.sock_recv(ended, 1)
