"""One watch: send the changes since a version, then every new change, until the stream ends."""

import asyncio
import zlib
from typing import Any

import msgspec
from aiohttp import web

from fivespot.cli.sandbox.apiserver.errors import Object, Refused, bad_request
from fivespot.cli.sandbox.apiserver.operations import Content
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.cli.sandbox.apiserver.selectors import selector
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.cli.sandbox.apiserver.tables import table, wants_table
from fivespot.cli.sandbox.apiserver.world import ApiTarget, ApiWorld, as_client_reads

_INITIAL_END = "k8s.io/initial-events-end"
_BOOKMARK_SECONDS = 60.0
_GZIP = 31
"""zlib's number for gzip, with the largest window."""
_BEFORE_END = 2.0
"""Seconds before the end of a stream. The real server sends its last bookmark then."""


class Over(Exception):  # noqa: N818
    """The stream has ended."""


class Stream:
    """An open watch. An invalid query raises Refused; as on a real server, other errors are events."""

    def __init__(self, world: ApiWorld, target: ApiTarget, info: RequestInfo, content: Content) -> None:
        query = content.query
        self._wants_table = wants_table(content.accept)
        self._has_sent_columns = False
        self._include = query.get("includeObject", "")
        self.info = info
        self.target = target
        self._world = world
        self._is_selected = selector(
            target.kind, query.get("labelSelector", ""), query.get("fieldSelector", "")
        )
        self._bookmarks = query.get("allowWatchBookmarks") in ("true", "1")
        self._queue: asyncio.Queue[Any] = asyncio.Queue()
        version = query.get("resourceVersion") or "0"
        if not version.isdecimal():
            message = (
                f'resourceVersion: Invalid value: "{version}": '
                f'strconv.ParseUint: parsing "{version}": invalid syntax'
            )
            raise Refused(500, "", message)
        # With 0, the watch begins with all current objects.
        self._since = 0 if query.get("sendInitialEvents") == "true" else int(version)
        try:
            self._timeout_seconds = float(query.get("timeoutSeconds") or "inf")
        except ValueError as error:
            raise bad_request(f"timeoutSeconds: {error}") from error

    def end(self) -> None:
        """End the stream properly, after the events that are already queued."""
        self._queue.put_nowait(None)

    async def run(self, request: web.BaseRequest) -> web.StreamResponse:
        """Stream the watch events as the response to the request. Return when the stream has ended."""
        # Like the real server, compress only a stream that begins with all current objects and a bookmark.
        begins_with_list = self._bookmarks and not self._since
        self._is_gzipped = begins_with_list and "gzip" in request.headers.get("Accept-Encoding", "")
        self._compressor = zlib.compressobj(wbits=_GZIP)
        encoding_header = {"Content-Encoding": "gzip"} if self._is_gzipped else {}
        response = web.StreamResponse(headers={"Content-Type": "application/json", **encoding_header})
        response.enable_chunked_encoding()
        self._request = request
        self._response = response
        loop = asyncio.get_running_loop()
        # Listen before the first await, so that no change is missed.
        stop_listening = self._world.store.listen(self._queue_change)
        try:
            first_frames = self._first_frames()
            self._revision_at_start = max(self._world.store.revision, self._since)
            deadline = loop.time() + self._timeout_seconds
            await response.prepare(request)
            await self._begin()
            for frame in first_frames:
                await self._send(frame)
            await self._follow(deadline)
        except Over:
            pass  # the stream was ended before its deadline
        finally:
            stop_listening()
        if self._is_gzipped and request.transport is not None and not request.transport.is_closing():
            await response.write(self._compressor.flush())
        return response

    async def _begin(self) -> None:
        """Do nothing before the first frame. The tests override this to inject faults."""

    def _first_frames(self) -> list[bytes]:
        store = self._world.store
        label = self.target.kind.label
        if self._since:
            try:
                changes = store.since(label, self._since)
            except Refused as refused:
                self.end()
                return [frame_of("ERROR", refused.status)]
            return [frame for frame in map(self._frame_for_change, changes) if frame]
        frames = []
        for (namespace, _), item in store.items(label):
            if self._covers_namespace(namespace) and self._is_selected(item):
                frames.append(self._object_frame("ADDED", item))
        if self._bookmarks:
            frames.append(self._bookmark(**{_INITIAL_END: "true"}))
        return frames

    async def _follow(self, deadline: float) -> None:
        """Send each new change, and bookmarks if wanted, until the event loop's time is `deadline`."""
        loop = asyncio.get_running_loop()
        bookmark_at = self._next_bookmark_time(deadline)
        while True:
            wake_at = min(deadline, bookmark_at) if self._bookmarks else deadline
            wait_seconds = wake_at - loop.time()
            try:
                async with asyncio.timeout(None if wait_seconds == float("inf") else wait_seconds):
                    # `get` does not yield while the queue has items. Yield here, to let the time-out fire.
                    await asyncio.sleep(0)
                    queued = await self._queue.get()
            except TimeoutError:
                if loop.time() >= deadline:
                    return
                if loop.time() >= bookmark_at:
                    # Without a change since the stream began, a bookmark would tell the client nothing new.
                    if self._world.store.revision > self._revision_at_start:
                        await self._send(self._bookmark())
                    bookmark_at = self._next_bookmark_time(deadline)
                continue
            await self._take(queued)

    async def _take(self, news: Any) -> None:
        """Send one item of the queue: a change of the store, or an encoded event. None ends the stream."""
        if news is None:
            raise Over
        frame = self._frame_for_change(news) if isinstance(news, Revision) else news
        if frame:
            await self._send(frame)

    def _next_bookmark_time(self, end: float) -> float:
        now = asyncio.get_running_loop().time()
        last = end - _BEFORE_END
        return last if now < last < now + _BOOKMARK_SECONDS else now + _BOOKMARK_SECONDS

    def _queue_change(self, change: Revision) -> None:
        # Like the real server, accept a version in the future, and stay silent until it is reached.
        if change.resource == self.target.kind.label and change.revision > self._since:
            self._queue.put_nowait(change)

    def _covers_namespace(self, namespace: str) -> bool:
        return not self.target.namespace or namespace == self.target.namespace

    def _frame_for_change(self, change: Revision) -> bytes | None:
        """Return the encoded watch event for a change, or None if the change does not concern this watch.

        The stream reports an object that no longer matches the selector as deleted: its last matching state,
        with the version of the change.
        """
        if not self._covers_namespace(change.key[0]):
            return None
        old = change.old if change.old is not None and self._is_selected(change.old) else None
        new = change.new if change.new is not None and self._is_selected(change.new) else None
        if new is not None:
            return self._object_frame("ADDED" if old is None else "MODIFIED", new)
        if old is None:
            return None
        last = {**old, "metadata": {**old["metadata"], "resourceVersion": str(change.revision)}}
        return self._object_frame("DELETED", last)

    def _object_frame(self, kind: str, item: Object) -> bytes:
        item = as_client_reads(self.target, item)
        if self._wants_table:
            metadata = {"resourceVersion": item["metadata"]["resourceVersion"]}
            item = table(self.target, [item], metadata, self._world.time(), self._include)
            if self._has_sent_columns:
                item["columnDefinitions"] = None
            self._has_sent_columns = True
        return frame_of(kind, item)

    def _bookmark(self, **annotations: str) -> bytes:
        metadata: Object = {"annotations": annotations} if annotations else {}
        metadata["resourceVersion"] = str(self._world.store.revision)
        return frame_of("BOOKMARK", as_client_reads(self.target, {"metadata": metadata}))

    async def _send(self, frame: bytes) -> None:
        await self._response.write(self._encoded(frame))

    def _encoded(self, data: bytes) -> bytes:
        """Return the bytes to send for `data`, compressed if this response is gzipped.

        All events form one gzip stream. If each event were a gzip stream of its own, Go clients would not
        deliver an event before the next event begins.
        """
        if not self._is_gzipped:
            return data
        return self._compressor.compress(data) + self._compressor.flush(zlib.Z_SYNC_FLUSH)


def frame_of(kind: str, item: Object) -> bytes:
    """Return the line of a watch event."""
    return msgspec.json.encode({"type": kind, "object": item}) + b"\n"
