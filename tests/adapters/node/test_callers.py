"""Who the kernel says is asking on the agent's socket."""

import grp
import os
import queue
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Thread

from fivespot.adapters.node.local_socket import Caller, ask, listen, serve
from fivespot.agent.daemon.caller_lookups import CallerLookups


def test_group_is_found_by_name_or_number() -> None:
    caller = Caller(pid=1, uid=1, groups=frozenset({0}))
    groups = (grp.getgrgid(0).gr_name, "0", "1", "no such group", "\0")
    assert [CallerLookups(60).is_in_group(caller, it) for it in groups] == [True, True, False, False, False]


def test_every_user_may_ask_and_is_named() -> None:
    def answer(question: bytes, caller: Caller) -> bytes:
        callers.put(caller)
        return question.upper()

    def serve_until_closed() -> None:
        with suppress(OSError, ValueError):
            serve(server, answer)

    callers = queue.SimpleQueue()
    with TemporaryDirectory() as folder, listen(path := Path(folder, "new/socket")) as server:
        Thread(target=serve_until_closed, daemon=True).start()
        assert (ask(path, b"status"), path.stat().st_mode & 0o777) == (b"STATUS", 0o666)
    groups = frozenset({os.getgid(), *os.getgroups()})
    assert callers.get() == Caller(pid=os.getpid(), uid=os.getuid(), groups=groups)
