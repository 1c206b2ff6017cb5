"""Run a program in its own network namespace, which is connected only by the given loopback ports.

    loopback.py --inward PORT... --outward PORT... -- PROGRAM ARGUMENT...

Cluster API's manager always listens on every interface. In a network namespace, no other machine reaches it.
Each `--inward` port makes the program's 127.0.0.1:PORT reachable from outside; each `--outward` port makes
the machine's 127.0.0.1:PORT reachable for the program. The machine's own network does not change. The kernel
removes the namespace when the program ends, even after SIGKILL.

It needs only the standard library. The program replaces this process, so it receives the signals.
"""

import argparse
import asyncio
import contextlib
import ctypes
import fcntl
import os
import signal
import socket
import struct
import sys
from collections.abc import Callable

_CLONE_NEWUSER, _CLONE_NEWNET = 0x1000_0000, 0x4000_0000
_PR_SET_PDEATHSIG = 1
_SIOCSIFFLAGS, _IFF_UP = 0x8914, 1
_CHUNK = 64 * 1024
_MANY = 16
"""The maximum number of outward ports."""
_LIBC = ctypes.CDLL(None, use_errno=True)

Listeners = dict[int, socket.socket]
"""Listening sockets by the port to which their connections are forwarded."""


def main() -> None:
    """Create the namespace and a relay on each side, and execute the program."""
    options = _options()
    inward = {port: _listener(port) for port in options.inward}
    here, there = socket.socketpair()
    # A relay can connect only inside its own namespace.
    # But a socket keeps listening in the namespace that created it.
    _fork(lambda: _relay(_received(there)), here, *inward.values())
    _enter_new_network()
    outward = {port: _listener(port) for port in options.outward}
    _send(here, outward)
    _fork(lambda: _relay(inward), here, there, *outward.values())
    for one in (here, there, *inward.values(), *outward.values()):
        one.close()
    os.execvp(options.program[0], options.program)


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser()
    for direction in ("--inward", "--outward"):
        parser.add_argument(direction, type=int, nargs="*", default=[])
    parser.add_argument("program", nargs="+")
    return parser.parse_args()


def _listener(port: int) -> socket.socket:
    return socket.create_server(("127.0.0.1", port), backlog=128)


def _enter_new_network() -> None:
    """Enter a new network namespace, and bring its loopback up. Without root, add a user namespace."""
    if _LIBC.unshare(_CLONE_NEWNET) != 0 and _LIBC.unshare(_CLONE_NEWUSER | _CLONE_NEWNET) != 0:
        sys.exit(f"no network namespace: {os.strerror(ctypes.get_errno())}")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))


def _send(to: socket.socket, listeners: Listeners) -> None:
    # Descriptors can only be sent together with data, so send one byte.
    socket.send_fds(to, [b"."], [listener.fileno() for listener in listeners.values()])


def _received(source: socket.socket) -> Listeners:
    _, descriptors, _, _ = socket.recv_fds(source, 1, _MANY)
    listeners = [socket.socket(fileno=descriptor) for descriptor in descriptors]
    return {listener.getsockname()[1]: listener for listener in listeners}


def _fork(work: Callable[[], None], *not_mine: socket.socket) -> None:
    """Run `work` in a child process until this process ends, also if `exec` has replaced its program."""
    parent = os.getpid()
    if os.fork():
        return
    _LIBC.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != parent:
        os._exit(1)
    for one in not_mine:
        one.close()
    try:
        work()
    finally:
        os._exit(1)


def _relay(listeners: Listeners) -> None:
    asyncio.run(_serve(listeners))


async def _serve(listeners: Listeners) -> None:
    servers = [
        await asyncio.start_server(_passing_on_to(port), sock=listener)
        for port, listener in listeners.items()
    ]
    await asyncio.gather(*(server.serve_forever() for server in servers))


def _passing_on_to(port: int) -> Callable[..., object]:
    async def accepted(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # If nothing listens on the port, close the connection.
        with contextlib.suppress(OSError), contextlib.closing(writer):
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port)
            with contextlib.closing(far_writer):
                await asyncio.gather(_pump(reader, far_writer), _pump(far_reader, writer))

    return accepted


async def _pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError):
        while data := await reader.read(_CHUNK):
            writer.write(data)
            await writer.drain()
        writer.write_eof()


if __name__ == "__main__":
    main()
