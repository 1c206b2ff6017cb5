"""An event loop in which all time is virtual. When all tasks wait, its clock jumps to the next deadline.

In the sandbox, only the clock is virtual. Here, every sleep and timeout uses it: those of the product, of
asyncio, and of the servers in this process. So hours pass in the time that their work takes, and each run of
a story is the same.
"""

import asyncio
import selectors
from collections.abc import Callable, Coroutine
from typing import Any

from fivespot.cli.sandbox.local_cluster.virtual_time import IdleSelector, VirtualLoop, run
from tests.support.site.scenario import HandClock

_GRAIN = 1e-5
_TURN = 2e-9
_TIMEOUT = 60.0
_JUMPS = 60_000
_BUSY_TURNS = 100_000


class Stuck(AssertionError):  # noqa: N818 - describes the state of a story
    """The story waits for something that cannot happen, or never ends."""


class VirtualClock(HandClock):
    """A clock that the event loop advances."""


class _Selector(IdleSelector):
    def __init__(self, clock: VirtualClock) -> None:
        super().__init__(clock, None)
        self._jumps = 0
        self.turns = self._idle_at = 0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        self.turns += 1
        if self.turns - self._idle_at == _BUSY_TURNS:
            raise Stuck("a loop never waits, so the clock stands still")
        return super().select(timeout)

    def idle(self, timeout: float | None) -> list[tuple[selectors.SelectorKey, int]]:
        """Advance the clock to the next deadline, or to the end of the next timeout."""
        due = [left for left in (timeout, self._clock.until_next()) if left is not None]
        if not due:
            # Data may still be on its way, which takes real time.
            if found := selectors.DefaultSelector.select(self, _TIMEOUT):
                return found
            raise Stuck("nothing is left to wait for")
        self._jumps += 1
        self._idle_at = self.turns
        if self._jumps > _JUMPS:
            raise Stuck("it goes on for ever")
        self._clock.advance(max(_GRAIN, min(due)))
        return []


class _Loop(VirtualLoop):
    def __init__(self, selector: _Selector, clock: VirtualClock) -> None:
        self._turning, self._virtual = selector, clock
        super().__init__(selector)

    def time(self) -> float:
        """Return the monotonic time. Each turn adds a little, so that rounding keeps no deadline away."""
        return self._virtual.monotonic() + self._turning.turns * _TURN

    async def shutdown_default_executor(self, *_: float | None) -> None:
        """The executor has no threads. asyncio would start one, and the clock would jump to its timeout."""


def run_virtually[T](story: Callable[[VirtualClock], Coroutine[Any, Any, T]]) -> T:
    """Run a story on its own virtual clock. Fail if it leaves a task running, or an exception unretrieved.

    Raises:
        AssertionError: there is such a task or exception.
        Stuck: the story waits for something that cannot happen.
    """
    clock, problems = VirtualClock(), list[str]()
    selector = _Selector(clock)

    def note(_: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        if not isinstance(context.get("exception"), asyncio.CancelledError):
            problems.append(f"{context}")

    async def guarded() -> T:
        asyncio.get_running_loop().set_exception_handler(note)
        answer = await story(clock)
        for _ in range(100):
            # Closed connections finish in the next turns of the event loop.
            if not (left := asyncio.all_tasks() - {asyncio.current_task()}):
                return answer
            await asyncio.sleep(0.01)
        problems.extend(f"left behind: {task}" for task in left)
        return answer

    answer = run(guarded, selector, lambda: _Loop(selector, clock))
    assert not problems, "\n".join(problems)
    return answer
