"""Programs that polling announces."""

import os
import subprocess
import time
from pathlib import Path

from fivespot.adapters.node.polling import Polling
from fivespot.adapters.node.procfs import Procfs
from tests.adapters.node.started import program, running, unique


def announced(source: Polling, pid: int) -> None:
    """Wait until the source announces this process."""
    while source.wait(10) != pid:
        pass


def test_new_and_replaced_programs_are_announced(tmp_path: Path) -> None:
    source = Polling(Procfs(), 0.01)
    path = os.fsdecode(program(tmp_path, unique()))
    with running([path, "60"]) as pid:
        announced(source, pid)
    with subprocess.Popen(["sh", "-c", f"read line; exec '{path}' 60"], stdin=subprocess.PIPE) as shell:
        assert shell.stdin is not None
        announced(source, shell.pid)
        while source.wait(0.05) is not None:
            pass
        shell.stdin.write(b"\n")
        shell.stdin.flush()
        announced(source, shell.pid)
        shell.kill()


def test_unchanged_processes_are_announced_once(tmp_path: Path) -> None:
    for pid in ("1", "2"):
        (tmp_path / pid).mkdir()
        (tmp_path / pid / "cmdline").write_bytes(b"java\0")
    source = Polling(Procfs(str(tmp_path)), 0.001)
    assert {source.wait(60), source.wait(60)} == {1, 2}
    assert source.wait(0.02) is None


def test_idle_wait_sleeps_until_its_timeout(tmp_path: Path) -> None:
    polling = Polling(Procfs(str(tmp_path)), 3600)
    begun, used = time.monotonic(), time.thread_time()
    assert polling.wait(0.1) is None
    assert time.monotonic() - begun >= 0.1 > 2 * (time.thread_time() - used)
