"""Lets an agent outside a container take a lock from the container's logind.

logind gives no lock to a process that it cannot see. Inside, the kernel would announce no programs to the
agent. So this script connects in its place, and passes bytes and descriptors on.
"""

import os
import select
import socket
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from subprocess import PIPE, Popen
from threading import Thread


@contextmanager
def relayed(beside: tuple[str, ...], root: Path, path: Path) -> Iterator[tuple[str, ...]]:
    """Yield a prefix that lets a command use the bus of a `SystemdHost` through the socket `path`."""
    command = [*beside, sys.executable, "-I", __file__, path, root / "run/dbus/system_bus_socket"]
    with Popen(command, stdin=PIPE, stdout=PIPE) as relay:
        assert relay.stdout is not None
        assert relay.stdout.readline()
        yield "env", f"DBUS_SYSTEM_BUS_ADDRESS=unix:path={path}"


def _relay(client: socket.socket) -> None:
    with client, socket.socket(socket.AF_UNIX) as bus, suppress(OSError):
        bus.connect(sys.argv[2])
        while True:
            source = select.select([client, bus], [], [])[0][0]
            data, descriptors, *_ = socket.recv_fds(source, 2**16, 4)
            if not data:
                return
            socket.send_fds(bus if source is client else client, [data], descriptors)
            for descriptor in descriptors:
                os.close(descriptor)


if __name__ == "__main__":
    with socket.create_server(sys.argv[1], family=socket.AF_UNIX) as server:
        print("listening", flush=True)
        while sys.stdin not in select.select([server, sys.stdin], [], [])[0]:
            Thread(target=_relay, args=(server.accept()[0],), daemon=True).start()
