"""Hedged requests: send a request again while its response is late, and take the first response.

A short time-out would also replace a lost request, but on a slow server no request would ever succeed.
"""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any, Final

from fivespot.adapters.clock import cancel_and_wait

HEDGE_AFTER: Final = 2.5
"""Seconds without an answer after which an urgent request is sent again."""


async def hedged[T](attempt: Callable[[], Coroutine[Any, Any, T]]) -> T:
    """Run a request, start it again every `HEDGE_AFTER` seconds, and return or raise the first result.

    Only the first and the latest attempt stay in flight. `attempt` must be safe to repeat.
    """
    tasks = [asyncio.create_task(attempt())]
    try:
        while True:
            first = tasks[0]
            latest = tasks[-1]
            await asyncio.wait({first, latest}, timeout=HEDGE_AFTER, return_when=asyncio.FIRST_COMPLETED)
            if first.done():
                return tasks.pop(0).result()
            if latest.done():
                return tasks.pop().result()
            if latest is not first:
                latest.cancel()
            tasks.append(asyncio.create_task(attempt()))
    finally:
        await cancel_and_wait(*tasks)
