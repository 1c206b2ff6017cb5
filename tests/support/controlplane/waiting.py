"""Poll for a condition, with a deadline."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")

SLOWER = 3.0
"""The factor for all deadlines, because tests run in parallel. A wait still ends when its condition holds."""

AT_LEAST = 240.0
"""The shortest deadline in seconds. On a slow machine, a process may get no processor time for minutes."""
_LONGEST_PAUSE = 2.0


def wait_until(check: Callable[[], T], *, seconds: float, what: str, every: float = 0.05) -> T:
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
