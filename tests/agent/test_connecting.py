"""A new connection, while earlier attempts get no answer."""

import socket
from contextlib import ExitStack

import pytest

from fivespot.agent.kube.connecting import first_connection


@pytest.mark.quick(0)
@pytest.mark.parametrize("answered", [0, 1], ids=["the slow first attempt", "the second attempt"])
def test_first_answer_wins(answered: int) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server, ExitStack() as stack:
        accepted = []

        def connect() -> socket.socket:
            client = stack.enter_context(socket.create_connection(server.getsockname()))
            accepted.append(stack.enter_context(server.accept()[0]))
            if len(accepted) == 2:
                accepted[answered].send(b"!")
            client.recv(1)
            return client

        assert first_connection(connect, 600).getsockname() == accepted[answered].getpeername()


def test_attempts_end_at_the_limit() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(5)
        with pytest.raises(TimeoutError):
            first_connection(lambda: server.accept()[0], 0.01)
