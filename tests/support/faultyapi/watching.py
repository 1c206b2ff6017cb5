"""A watch into which tests can inject faults."""

from collections.abc import Iterable
from typing import Any

from fivespot.cli.sandbox.apiserver.operations import Content
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.cli.sandbox.apiserver.watching import Over, Stream, frame_of
from fivespot.cli.sandbox.apiserver.world import ApiTarget, ApiWorld
from tests.support.faultyapi.faults import (
    CutStream,
    EndStream,
    ErrorEvent,
    MuteStream,
    Pieces,
    RawBytes,
    Split,
    StreamEffect,
)


class FaultyStream(Stream):
    """An open watch with faults. `effects` come before the first frame."""

    def __init__(
        self,
        world: ApiWorld,
        target: ApiTarget,
        asked: RequestInfo,
        content: Content,
        effects: Iterable[StreamEffect],
    ) -> None:
        super().__init__(world, target, asked, content)
        self._first = list(effects)
        self._cut: int | None = None
        self._frames: int | None = None
        self._piece: int | None = None
        self._split: int | None = None

    def apply(self, effect: StreamEffect) -> None:
        """Apply an effect, after the events that are already queued."""
        self._queue.put_nowait(effect)

    def bookmark(self) -> None:
        """Send a bookmark after the events that are already queued, if the client accepts bookmarks."""
        if self._bookmarks:
            self._queue.put_nowait(self._bookmark())

    async def _begin(self) -> None:
        for effect in self._first:
            await self._affect(effect)

    async def _take(self, news: Any) -> None:
        if isinstance(news, StreamEffect):
            await self._affect(news)
        else:
            await super()._take(news)

    async def _affect(self, effect: StreamEffect) -> None:
        match effect:
            case CutStream(after_bytes=count):
                self._cut = count
                await self._write(b"")
            case EndStream(after_frames=count):
                self._frames = count
                self._count(0)
            case MuteStream(until=event):
                await event.wait()
            case ErrorEvent(status=status):
                await self._send(frame_of("ERROR", dict(status)))
            case RawBytes(data=data):
                await self._send(data)
            case Pieces(size=size):
                self._piece = size
            case Split(offset=offset):
                self._split = offset

    async def _send(self, frame: bytes) -> None:
        if self._split is not None:
            await self._write(frame[: self._split])
            await self._write(frame[self._split :])
        elif self._piece is not None:
            for start in range(0, len(frame), self._piece):
                await self._write(frame[start : start + self._piece])
        else:
            await self._write(frame)
        self._count(1)

    def _count(self, frames: int) -> None:
        if self._frames is not None:
            self._frames -= frames
            if self._frames <= 0:
                raise Over

    async def _write(self, data: bytes) -> None:
        if self._cut is not None:
            data, self._cut = data[: self._cut], self._cut - len(data)
        if data:
            await self._response.write(self._encoded(data))
        if self._cut is not None and self._cut <= 0:
            if self._request.transport is not None:
                # The client receives what was written so far, but not the end of the body.
                self._request.transport.close()
            raise Over
