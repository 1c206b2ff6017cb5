"""A Unix socket on which local programs ask the agent: one message each way. The kernel names the caller."""

import select
import socket
import stat
import struct
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from threading import Thread
from typing import Final, NoReturn

import attrs

from fivespot.adapters.node.files import file_mode

SOCKET: Final = Path("/run/5spot/agent.sock")
_SO_PEERGROUPS: Final = 59
"""From asm-generic/socket.h, since Linux 4.13."""
_MOST_OPTION_BYTES: Final = 1024
"""Python's limit for getsockopt: 256 groups."""
_MOST_BYTES: Final = 2**17
_MAX_WAITING_CONNECTIONS: Final = 32
_LISTEN_BACKLOG: Final = 64
"""Connections that the kernel holds for us. Each round can take all of them."""
_MAX_THREADS_PER_USER: Final = 2
_MAX_NON_ROOT_THREADS: Final = 8
"""The most threads for all users together, except root, who must not wait for other users."""
_ONE_SECOND: Final = struct.pack("l", 1).ljust(16, b"\0")
"""A timeval, also for a 32-bit system with a time of 64 bits."""
_PAUSE: Final = 0.1
"""Seconds after each round, to limit CPU time: every user may call, and the agent has real-time priority."""


@attrs.frozen(kw_only=True)
class Caller:
    """The process at the other end. `pid` is 0 if it is not in our pid namespace."""

    pid: int
    uid: int
    groups: frozenset[int]


def listen(path: Path) -> socket.socket:
    """Return a socket to which every user can connect. Remove a stale socket file at `path` first.

    Raises:
        OSError: the folder is read-only, or another agent listens there.
    """
    path.parent.mkdir(mode=0o755, exist_ok=True)
    with _socket() as probe:
        is_abandoned = stat.S_ISSOCK(file_mode(path)) and probe.connect_ex(str(path)) != 0
        if is_abandoned:
            path.unlink()
    with _socket() as server:
        server.bind(str(path))
        path.chmod(0o666)
        server.listen(_LISTEN_BACKLOG)
        return server.dup()  # `with` closes the original, also after an error


def serve(server: socket.socket, answer: Callable[[bytes, Caller], bytes]) -> NoReturn:
    """Serve the socket forever: pass each request to `answer` in a thread, and send back the result.

    Each round of the loop starts at most one such thread.
    """
    server.settimeout(0)
    callers: dict[socket.socket, Caller] = {}
    uid_by_thread: dict[Thread, int] = {}
    while True:
        select.select([server, *callers], [], [])
        _accept(server, callers)
        uid_by_thread = {thread: uid for thread, uid in uid_by_thread.items() if thread.is_alive()}
        connection = _next_to_answer(callers, threads_by_uid=Counter(uid_by_thread.values()))
        if connection is not None:
            caller = callers.pop(connection)
            thread = Thread(target=_answer, args=(connection, caller, answer), name="answer", daemon=True)
            uid_by_thread[thread] = caller.uid
            thread.start()
        time.sleep(_PAUSE)


def _next_to_answer(
    callers: dict[socket.socket, Caller], threads_by_uid: Counter[int]
) -> socket.socket | None:
    """Choose a connection with a request: root's first, then that of the user with the fewest connections."""
    connections_by_uid = Counter(caller.uid for caller in callers.values())

    def rank(connection: socket.socket) -> int:
        uid = callers[connection].uid
        return 0 if uid == 0 else connections_by_uid[uid]

    candidates = [
        connection
        for connection in _connections_with_request(callers)
        if _may_start_thread(callers[connection].uid, threads_by_uid)
    ]
    return min(candidates, key=rank, default=None)


def _may_start_thread(uid: int, threads_by_uid: Counter[int]) -> bool:
    if threads_by_uid[uid] >= _MAX_THREADS_PER_USER:
        return False
    non_root_threads = threads_by_uid.total() - threads_by_uid[0]
    return uid == 0 or non_root_threads < _MAX_NON_ROOT_THREADS


def _answer(connection: socket.socket, caller: Caller, answer: Callable[[bytes, Caller], bytes]) -> None:
    with suppress(OSError), connection:  # the caller may have left
        connection.send(answer(connection.recv(64), caller))


def _connections_with_request(callers: dict[socket.socket, Caller]) -> list[socket.socket]:
    """Return the connections on which a request has arrived. Close those whose caller has left."""
    with_request = []
    readable, _, _ = select.select(callers, [], [], 0)
    for connection in readable:
        with suppress(OSError):
            if connection.recv(1, socket.MSG_PEEK):
                with_request.append(connection)
                continue
        del callers[connection]
        connection.close()
    return with_request


def _accept(server: socket.socket, callers: dict[socket.socket, Caller]) -> None:
    new_uids = _accept_queued(server)
    old_uids = {connection: caller.uid for connection, caller in callers.items()}
    for connection in _surplus_connections(old_uids | new_uids):
        callers.pop(connection, None)
        new_uids.pop(connection, None)
        connection.close()
    for connection in new_uids:
        connection.settimeout(0)
        callers[connection] = _caller(connection)


def _accept_queued(server: socket.socket) -> dict[socket.socket, int]:
    uids: dict[socket.socket, int] = {}
    with suppress(OSError):
        # The kernel's queue holds one connection more than the backlog that `listen` sets.
        for _ in range(_LISTEN_BACKLOG + 1):
            connection, _address = server.accept()
            _pid, uid, _gid = _credentials(connection)
            uids[connection] = uid
    return uids


def _surplus_connections(uids: dict[socket.socket, int]) -> Iterator[socket.socket]:
    """Yield the connections to close, so that at most `_MAX_WAITING_CONNECTIONS` remain.

    `uids` maps each connection to its user id, oldest first. Each step yields the oldest connection of the
    uid with the most connections. If root and another uid have equally many, root keeps its connections.
    """
    connections_by_uid: dict[int, list[socket.socket]] = {}
    for connection, uid in uids.items():
        connections_by_uid.setdefault(uid, []).append(connection)
    for _ in range(len(uids) - _MAX_WAITING_CONNECTIONS):
        busiest_uid = max(connections_by_uid, key=lambda uid: (len(connections_by_uid[uid]), uid != 0))
        yield connections_by_uid[busiest_uid].pop(0)


def ask(path: Path, question: bytes, seconds: float = 20) -> bytes:
    """Send a request to the agent, and return its response. If the agent drops the connection, try again.

    Raises:
        TimeoutError: an agent listens, but has not answered in time.
        OSError: no agent listens.
    """
    deadline = time.monotonic() + seconds
    while (left := deadline - time.monotonic()) > 0:
        with _socket() as connection, suppress(BlockingIOError, BrokenPipeError, ConnectionResetError):
            # Limit `connect` by the kernel's timeout, which waits for a place in the agent's queue of
            # connections. With `settimeout`, it would fail at once if that queue is full.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, _ONE_SECOND)
            connection.connect(str(path))
            connection.settimeout(left)
            connection.send(question)
            if answer := connection.recv(_MOST_BYTES):
                return answer
        time.sleep(_PAUSE / 10)
    raise TimeoutError


def _socket() -> socket.socket:
    return socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def _credentials(connection: socket.socket) -> tuple[int, ...]:
    """Return the caller's pid, uid and gid."""
    size = 12  # of the kernel's `struct ucred`: three integers of 4 bytes
    return struct.unpack("iII", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, size))


def _caller(connection: socket.socket) -> Caller:
    pid, uid, gid = _credentials(connection)
    try:
        packed = connection.getsockopt(socket.SOL_SOCKET, _SO_PEERGROUPS, _MOST_OPTION_BYTES)
        others = list(memoryview(packed).cast("I"))
    except OSError:  # the caller has too many groups for the buffer, or the kernel lacks the option
        others = _groups_in_proc(pid, uid)
    return Caller(pid=pid, uid=uid, groups=frozenset({gid, *others}))


def _groups_in_proc(pid: int, uid: int) -> list[int]:
    """Return the groups of a process; none if it has ended, or its pid now belongs to another user."""
    try:
        lines = Path(f"/proc/{pid}/status").read_bytes().split(b"\n")
    except OSError:
        return []
    fields = {}
    for line in lines:
        name, _, values = line.partition(b":")
        fields[name] = values.split()
    is_same_user = set(fields.get(b"Uid", ())) == {b"%d" % uid}
    return list(map(int, fields.get(b"Groups", ()))) if is_same_user else []
