"""Measure the agent's delays, memory and processor time."""

import os
import socket
import struct
import time
from collections.abc import Iterator, Sequence
from datetime import datetime
from pathlib import Path

import psutil
import pytest

from fivespot.adapters.node.proc_connector import ProcConnector
from fivespot.core.agent.matching.proc_events import Event, Exec, decode
from fivespot.core.agent.matching.process import UNIT

CGROUPS = Path("/sys/fs/cgroup")


class ExecTimes:
    """The kernel's time of each process's exec, in seconds since 1970."""

    def __init__(self) -> None:
        connection = socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, 11)
        connection.bind((0, 1))
        self._last = 0.0
        self._events = ProcConnector(connection, os.getpid(), self._decode)

    def of(self, pid: int) -> float:
        """Return the time of this process's exec."""
        while self._events.wait(5) != pid:
            pass
        return self._last

    def close(self) -> None:
        self._events.close()

    def _decode(self, message: bytes) -> Event | None:
        event = decode(message)
        if isinstance(event, Exec):
            since_boot = struct.unpack_from("=Q", message, 44)[0] / 1e9
            self._last = since_boot + time.time() - time.monotonic()
        return event


def shown(seconds: Sequence[float]) -> str:
    ordered = sorted(seconds)
    p50, p99 = (ordered[int(len(ordered) * share)] for share in (0.5, 0.99))
    return f"p50 {p50 * 1000:7.2f}  p99 {p99 * 1000:7.2f}  max {ordered[-1] * 1000:7.2f} ms"


def at(line: dict[str, str]) -> float:
    return datetime.fromisoformat(line["timestamp"]).timestamp()


@pytest.fixture
def service() -> Iterator[Sequence[str]]:
    """The start of a command that runs as the agent's unit does: in its own cgroup, first on a busy core."""
    hierarchy = CGROUPS / "pids" if (CGROUPS / "pids").exists() else CGROUPS
    group = hierarchy / UNIT.decode()
    group.mkdir()
    yield "sh", "-c", f'echo $$ >{group}/cgroup.procs && exec chrt --fifo 1 "$@"', "sh"
    group.rmdir()


def at_rest(pid: int) -> str:
    """Return the memory of a process, and the processor time that it uses in the next minute."""
    process = psutil.Process(pid)
    before = sum(process.cpu_times()[:2])
    time.sleep(60)
    busy, memory = sum(process.cpu_times()[:2]) - before, process.memory_info().rss / 1e6
    return f"{memory:.1f} MB resident, {busy / 60:.2%} of a core at rest (load {os.getloadavg()[0]:.1f})"
