"""The agent's socket, beside callers that flood it or whose answers take long."""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path
from socket import AF_UNIX, SOCK_NONBLOCK, SOCK_SEQPACKET, SocketType
from tempfile import TemporaryDirectory
from threading import Timer

import psutil
import pytest

from fivespot.adapters.node.local_socket import ask, listen
from tests.adapters.node.socket_client import CLIENT, as_root
from tests.support.controlplane.waiting import wait_until

pytestmark = pytest.mark.quick(0)

SERVER = """
import pathlib, sys, time
from fivespot.adapters.node.local_socket import listen, serve
def answer(question, caller):
    time.sleep(600 * (question == b"slow"))
    return f"{caller.uid} {5200 in caller.groups} {4999 in caller.groups}".encode()
server = listen(pathlib.Path(sys.argv[1]))
print(flush=True)
serve(server, answer)
"""
FLOOD = """
import contextlib, os, socket, sys
os.setuid(1002)
while True:
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection, contextlib.suppress(OSError):
        connection.connect(sys.argv[1])
        sys.argv[2] and connection.send(sys.argv[2].encode())
"""


@contextmanager
def script(code: str, *arguments: object) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen([sys.executable, "-c", code, *map(str, arguments)], stdout=subprocess.PIPE) as it:
        try:
            yield it
        finally:
            it.kill()


@pytest.fixture
def path() -> Iterator[Path]:
    with TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)
        yield Path(folder, "socket")


@pytest.fixture
def server(path: Path) -> Iterator[psutil.Process]:
    with script(SERVER, path) as started:
        started.stdout.readline()
        yield psutil.Process(started.pid)


def answer_to(uid: int, path: Path, groups: range = range(0)) -> bytes:
    command = [sys.executable, "-c", CLIENT, path, str(uid), "status"]
    return subprocess.check_output(command, extra_groups=groups).strip()


@as_root
@pytest.mark.parametrize("question", ["", "status", "slow"])
def test_flood_of_another_user_holds_up_nobody(path: Path, server: psutil.Process, question: str) -> None:
    with script(FLOOD, path, question), script(FLOOD, path, question):
        began, used = os.times().elapsed, sum(server.cpu_times()[:2])
        assert answer_to(1000, path).startswith(b"1000 ")
        assert {ask(path, b"request", 120)[:2] for _ in range(10)} == {b"0 "}
        assert sum(server.cpu_times()[:2]) - used < 0.2 * (os.times().elapsed - began)
        assert server.num_threads() <= 1 + 2 + 2


@as_root
def test_slow_answers_of_many_users_leave_root_a_thread(path: Path, server: psutil.Process) -> None:
    with ExitStack() as callers:
        for uid in range(2000, 2010):
            callers.enter_context(script(CLIENT, path, uid, "slow"))
        wait_until(lambda: len(server.net_connections("unix")) > 10, seconds=120, what="all have asked")
        wait_until(lambda: server.num_threads() >= 9, seconds=120, what="all threads are busy")
        assert ask(path, b"request", 120).startswith(b"0 ")
        wait_until(lambda: server.num_threads() == 9, seconds=120, what="root's thread ends")


def test_client_waits_for_a_place_in_a_full_queue(path: Path, server: psutil.Process) -> None:
    server.suspend()
    with ExitStack() as queue:
        with suppress(BlockingIOError):
            while True:
                connection = SocketType(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK)
                queue.enter_context(closing(connection)).connect(str(path))
        with pytest.raises(TimeoutError):
            ask(path, b"status", 0.1)
        Timer(0.2, server.resume).start()
        assert ask(path, b"status", 120)


def test_socket_of_a_dead_agent_is_not_busy(path: Path) -> None:
    listen(path).close()
    with pytest.raises(ConnectionRefusedError):
        ask(path, b"status")


@as_root
@pytest.mark.usefixtures("server")
def test_member_of_many_groups_is_recognized(path: Path) -> None:
    assert {answer_to(0, path, range(5000, 5000 + it)) for it in (256, 257, 5000)} == {b"0 True False"}
