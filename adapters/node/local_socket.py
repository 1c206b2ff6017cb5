"""A Unix socket on which local programs ask the agent: one message each way. The kernel names the caller."""

import grp
import select
import socket
import struct
import time
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final, NoReturn

import attrs

_SO_PEERGROUPS: Final = 59
"""From asm-generic/socket.h, since Linux 4.13."""
_MOST_OPTION_BYTES: Final = 1024
"""Python's limit for getsockopt: 256 groups."""
_MOST_BYTES: Final = 2**17
_MOST_WAITING: Final = 32
_PAUSE: Final = 0.1
"""Seconds after each caller. The agent has a real-time priority, and every user may call."""


@attrs.frozen(kw_only=True)
class Caller:
    """The process at the other end. `pid` is 0 if it is not in our pid namespace."""

    pid: int
    uid: int
    groups: frozenset[int]

    def is_in(self, group: str) -> bool:
        """Whether it is a member of the group with this name or number."""
        try:
            return (int(group) if group.isdecimal() else grp.getgrnam(group).gr_gid) in self.groups
        except (KeyError, ValueError):
            return False


def listen(path: Path) -> socket.socket:
    """Return a socket to which every user can connect. It replaces the file of an agent that was killed.

    Raises:
        OSError: the folder is read-only, or another agent listens there.
    """
    path.parent.mkdir(mode=0o755, exist_ok=True)
    with _socket() as probe:
        if path.is_socket() and probe.connect_ex(str(path)) != 0:
            path.unlink()
    with _socket() as server:
        server.bind(str(path))
        path.chmod(0o666)
        server.listen()
        return server.dup()


def serve(server: socket.socket, answer: Callable[[bytes, Caller], bytes]) -> NoReturn:
    """Answer the callers that have sent their question. The user with the fewest connections goes first."""
    server.settimeout(0)
    waiting: dict[socket.socket, Caller] = {}
    while True:
        select.select([server, *waiting], [], [])
        _accept(server, waiting)
        if asking := select.select(waiting, [], [], 0)[0]:
            with suppress(OSError), min(asking, key=_connections_of_user(waiting)) as connection:
                caller = waiting.pop(connection)
                connection.send(answer(connection.recv(64), caller))
        time.sleep(_PAUSE)


def _accept(server: socket.socket, waiting: dict[socket.socket, Caller]) -> None:
    """Add new connections to `waiting`. If it is full, close the oldest one of the user who has the most."""
    with suppress(OSError):
        for _ in range(_MOST_WAITING):
            connection = server.accept()[0]
            connection.settimeout(0)
            waiting[connection] = _caller(connection)
            if len(waiting) > _MOST_WAITING:
                with max(waiting, key=_connections_of_user(waiting)) as oldest:
                    del waiting[oldest]


def _connections_of_user(waiting: dict[socket.socket, Caller]) -> Callable[[socket.socket], int]:
    counts = Counter(caller.uid for caller in waiting.values())
    return lambda connection: counts[waiting[connection].uid]


def ask(path: Path, question: bytes) -> bytes:
    """Return the agent's answer. Raise OSError if no agent answers."""
    with _socket() as connection:
        connection.settimeout(20)
        connection.connect(str(path))
        connection.send(question)
        return connection.recv(_MOST_BYTES)


def _socket() -> socket.socket:
    return socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def _caller(connection: socket.socket) -> Caller:
    pid, uid, gid = struct.unpack("iII", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
    try:
        packed = connection.getsockopt(socket.SOL_SOCKET, _SO_PEERGROUPS, _MOST_OPTION_BYTES)
        others = list(memoryview(packed).cast("I"))
    except OSError:  # more groups, or an older kernel
        others = _groups_in_proc(pid, uid)
    return Caller(pid=pid, uid=uid, groups=frozenset({gid, *others}))


def _groups_in_proc(pid: int, uid: int) -> list[int]:
    """Return the groups of a process; none if it has ended, or its pid now belongs to another user."""
    try:
        lines = Path(f"/proc/{pid}/status").read_bytes().split(b"\n")
    except OSError:
        return []
    fields = {name: values.split() for name, _, values in (line.partition(b":") for line in lines)}
    is_same_user = set(fields.get(b"Uid", ())) == {b"%d" % uid}
    return list(map(int, fields.get(b"Groups", ()))) if is_same_user else []
