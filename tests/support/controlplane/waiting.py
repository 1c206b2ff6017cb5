"""Wait for a condition, or for the end of processes, with a deadline."""

import asyncio
import contextlib
import ctypes
import os
import select
import time
from collections.abc import Callable, Iterable

SLOWER = 3.0
"""The factor for all deadlines, because tests run in parallel. A wait still ends when its condition holds."""

AT_LEAST = 240.0
"""The shortest deadline in seconds. On a slow machine, a process may get no processor time for minutes."""
_LONGEST_PAUSE = 2.0
_SYS_PIDFD_OPEN = 434


def wait_until[T](check: Callable[[], T], *, seconds: float, what: str, every: float = 0.05) -> T:
    """Poll `check`, and return its first truthy result. `seconds` is the limit for idle machines.

    Raises:
        TimeoutError: there was none within the limit; the message names `what`. Exceptions of `check` are
            passed on.
    """
    limit = max(seconds * SLOWER, AT_LEAST)
    begun = asked = time.monotonic()
    while not (answer := check()):
        now = time.monotonic()
        if now - begun >= limit:
            raise TimeoutError(f"not within {limit:g} s: {what}")
        # A costly check, such as kubectl, takes the processor from what it waits for: repeat it less often.
        time.sleep(max(every, min(4 * (now - asked), (now - begun) / 5, _LONGEST_PAUSE)))
        asked = time.monotonic()
    return answer


def until[T](what: str, done: Callable[[], T]) -> T:
    """Call `wait_until` with a limit and a pace that suit a real cluster or host."""
    return wait_until(done, seconds=240, what=what, every=0.2)


async def eventually(
    check: Callable[[], object], what: str = "the condition", seconds: float = AT_LEAST
) -> float:
    """Poll `check` in the event loop until it is true, and return the seconds that this took."""
    begun = time.monotonic()
    while not check():
        assert time.monotonic() - begun < seconds, f"not within {seconds:g} s: {what}"
        await asyncio.sleep(0.01)
    return time.monotonic() - begun


def wait_for_exits(pids: Iterable[int]) -> None:
    """Wait until these processes have ended. Polling would take the processor from them."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError), os.fdopen(_pidfd_open(pid)) as process:
            assert select.select([process], [], [], AT_LEAST)[0], f"process {pid} still runs"


def _pidfd_open(pid: int) -> int:
    """Return a file descriptor of the process. Pythons built with old kernel headers lack `os.pidfd_open`."""
    descriptor = ctypes.CDLL(None, use_errno=True).syscall(_SYS_PIDFD_OPEN, pid, 0)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return descriptor
