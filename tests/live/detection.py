"""Start programs on a busy computer, and read the agent's matches."""

import os
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from tests.adapters.node.started import running
from tests.agent.running import RunningAgent

CPUS = os.cpu_count() or 1


def reported(agent: RunningAgent, last: str) -> list[dict[str, object]]:
    """Return the reported matches before that of `last`, the program that started last."""
    found = []
    for line in agent.lines():
        if line["message"] == f"{last} runs":
            return found
        if line["message"].endswith(" runs"):
            found.append(line)
    raise AssertionError("the agent has ended")


def run(path: bytes, *arguments: bytes) -> int:
    """Run a program until it ends, and return its process id."""
    pid = os.posix_spawn(path, [path, *arguments], {})
    os.waitpid(pid, 0)
    return pid


@contextmanager
def busy_machine(other: bytes) -> Iterator[None]:
    """During the block, keep all cores busy, and start another program again and again."""
    done = threading.Event()

    def storm() -> None:
        while not done.is_set():
            run(other, b"0")

    thread = threading.Thread(target=storm)
    with ExitStack() as burning:
        for _ in range(CPUS):
            burning.enter_context(running(["sh", "-c", "while :; do :; done"]))
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
