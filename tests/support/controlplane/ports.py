"""Find free loopback ports."""

import random
import socket

# Stay below the range that Linux uses for outgoing connections (32768 and up). A client that retries a closed
# port in that range may get this port as its own,
# connect to itself, and block the port for a restarted server.
RANGE = range(20_000, 30_000)


def free_ports(count: int) -> list[int]:
    """Return `count` different TCP ports of 127.0.0.1 that are free now. Another program may take them.

    Raises:
        OSError: there are not enough free ports among 1,000.
    """
    found: list[int] = []
    for port in random.sample(RANGE, k=1_000):
        with socket.socket() as candidate:
            try:
                candidate.bind(("127.0.0.1", port))
            except OSError:
                continue
        found.append(port)
        if len(found) == count:
            return found
    raise OSError(f"no {count} free ports between {RANGE.start} and {RANGE.stop}")
