"""Run stand-ins in a thread of the test process."""

import asyncio
import contextlib
from collections.abc import Coroutine, Iterable
from concurrent.futures import Future
from pathlib import Path
from threading import Event, Thread
from typing import Any, Self

from fivespot.adapters.kube.client.gateway import Gateway
from tests.support.standins.working import Job, Makes, work


class InThread:
    """Stand-ins in a thread, with the same `start` and `stop` as a process.

    If they crash, pytest reports the exception.
    """

    def __init__(self, management: Path, child: Path, make: Makes) -> None:
        self._clusters = (management, child)
        self._make = make
        self._thread: Thread | None = None
        self._started = Event()

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> None:
        """Start the thread, and return when its jobs exist."""
        self._started.clear()
        self._thread = Thread(target=lambda: asyncio.run(self._run()), name="stand-in", daemon=True)
        self._thread.start()
        self._started.wait()

    def stop(self) -> int:
        """Stop the thread and return 0, the exit code of a normal end. Hosts that have joined stay."""
        if self._thread is not None and self._thread.is_alive():
            self._working.get_loop().call_soon_threadsafe(self._working.cancel)
            self._thread.join()
        return 0

    def call[T](self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine in the thread, and return its result."""
        return self.submit(coroutine).result()

    def submit[T](self, coroutine: Coroutine[Any, Any, T]) -> Future[T]:
        """Start a coroutine in the thread."""
        return asyncio.run_coroutine_threadsafe(coroutine, self._working.get_loop())

    async def _run(self) -> None:
        self._working = asyncio.create_task(work(*self._clusters, self._made))
        self._working.add_done_callback(lambda _: self._started.set())
        with contextlib.suppress(asyncio.CancelledError):
            await self._working

    def _made(self, gateway: Gateway, child: Gateway) -> Iterable[Job]:
        yield from self._make(gateway, child)
        self._started.set()
