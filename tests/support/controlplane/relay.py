"""A TCP relay to a loopback port. Tests can cut its connections, or hold a request back."""

import asyncio
import contextlib
from collections.abc import AsyncIterator

from tests.support.controlplane.ports import free_ports

_CHUNK = 64 * 1024


class Relay:
    """Forwards bytes without reading them, so TLS works. Create it with `relay`.

    Attributes:
        held: set while the relay holds a request back.
    """

    def __init__(self, target: int, host: str = "127.0.0.1", port: int | None = None) -> None:
        self.host = host
        self.port = port or free_ports(1)[0]
        self.held = asyncio.Event()
        self._target = target
        self._server: asyncio.Server | None = None
        self._writers: set[asyncio.StreamWriter] = set()
        self._tasks: set[asyncio.Task[None]] = set()
        self._answers_left: int | None = None
        self._answering = False
        self._released = asyncio.Event()

    async def mend(self) -> None:
        """Accept and forward connections from now on."""
        self._server = await asyncio.start_server(self._accept, self.host, self.port)

    async def cut(self) -> None:
        """Abort the open connections, and refuse new ones."""
        if self._server is not None:
            self._server.close()
            self._server = None
        for writer in tuple(self._writers):
            writer.transport.abort()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def hold(self, *, after: int) -> None:
        """Forward `after` requests, and hold the next one back until `release`.

        This works for a single open connection that sends its requests one after the other.
        """
        self._answers_left, self._answering = after, False

    def release(self) -> None:
        """Forward the held request."""
        self.held.clear()
        self._released.set()

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.current_task()
        assert task is not None
        self._tasks.add(task)
        ends = [writer]
        self._writers.add(writer)
        try:
            # If the target refuses the connection, close the client's, too.
            with contextlib.suppress(OSError):
                target_reader, target_writer = await asyncio.open_connection("127.0.0.1", self._target)
                ends.append(target_writer)
                self._writers.add(target_writer)
                await asyncio.gather(
                    self._pump(reader, target_writer, from_client=True),
                    self._pump(target_reader, writer, from_client=False),
                )
        finally:
            for end in ends:
                end.close()
                self._writers.discard(end)
            self._tasks.discard(task)

    async def _pump(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, *, from_client: bool
    ) -> None:
        with contextlib.suppress(OSError):
            while data := await reader.read(_CHUNK):
                if from_client:
                    await self._gate()
                else:
                    self._answering = True
                writer.write(data)
                await writer.drain()
        # When one direction ends, close the other one as well, as if a machine between both had failed.
        writer.close()

    async def _gate(self) -> None:
        """Count the requests. A new one begins when the client sends data after the server has."""
        if self._answers_left is None:
            return
        if self._answering:
            self._answering = False
            self._answers_left -= 1
        if self._answers_left == 0:
            self._answers_left = None
            self._released.clear()
            self.held.set()
            await self._released.wait()


@contextlib.asynccontextmanager
async def relay(target: int, host: str = "127.0.0.1", port: int | None = None) -> AsyncIterator[Relay]:
    """Run a relay to a loopback port during the block. It starts open, and is cut at the end.

    Without a `port`, it listens on a free one.
    """
    made = Relay(target, host, port)
    await made.mend()
    try:
        yield made
    finally:
        made.release()
        await made.cut()
