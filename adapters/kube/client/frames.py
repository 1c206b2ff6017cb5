"""Decodes the server's bytes: objects, pages of a list, and watch events.

Watch events are split only at the line feed byte. JSON escapes a line feed inside a string, but not U+0085 or
U+2028, at which `str.splitlines` would cut an event in two.
"""

from collections.abc import Iterator
from typing import Any

import attrs
import msgspec

from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.core.decision.reading.managed_fields import (
    bypassed_scheduler,
    edits,
    has_request,
    status_writes,
)
from fivespot.core.names import MACHINE_KIND

FRAME_BYTES = 64 * 1024 * 1024
"""The most bytes of a watch event. It has one object, and etcd's default limit for an object is 1.5 MB."""


class BadAnswer(Exception):  # noqa: N818
    """The response cannot be decoded, or is too large. An API server sends no such response."""


@attrs.frozen
class WatchEvent:
    """One change: `ADDED`, `MODIFIED` or `DELETED` with the object, or `BOOKMARK`, with only a version."""

    type: str
    object: Object

    @property
    def resource_version(self) -> str:
        """The version that a watch resumes from after this event; empty if the object names none."""
        metadata = self.object.get("metadata")
        return str(metadata.get("resourceVersion") or "") if isinstance(metadata, dict) else ""


@attrs.frozen
class ListPage:
    """One page of a list, not decoded yet. `continue_token` is empty on the last page."""

    items: list[msgspec.Raw]
    resource: Resource
    resource_version: str
    continue_token: str

    def each(self) -> Iterator[Object]:
        """Decode and yield the objects. Add apiVersion and kind, which lists of built-in kinds leave out.

        Raises:
            BadAnswer: an item is not a JSON object.
        """
        for raw in self.items:
            item = decode_object(raw)
            item.setdefault("apiVersion", self.resource.api_version)
            item.setdefault("kind", self.resource.kind)
            yield item


class Frames:
    """Splits a byte stream into lines, which may arrive in several chunks. `bound` limits a line's bytes."""

    def __init__(self, bound: int = FRAME_BYTES) -> None:
        self._max_line_bytes = bound
        self._pieces: list[bytes] = []
        self._buffered_bytes = 0

    def feed(self, chunk: bytes) -> list[bytes]:
        """Return the non-empty lines that `chunk` completes. Raise BadAnswer if a line is too long.

        The lines are returned without their line feeds.
        """
        *lines, unfinished = chunk.split(b"\n")
        if lines:
            lines[0] = b"".join((*self._pieces, lines[0]))
            self._pieces = []
            self._buffered_bytes = 0
        if unfinished:
            # Join the pieces only when the line is complete, because a large object arrives in many chunks.
            self._pieces.append(unfinished)
            self._buffered_bytes += len(unfinished)
        if self._buffered_bytes > self._max_line_bytes:
            raise BadAnswer(f"a watch event longer than {self._max_line_bytes} bytes")
        return [line for line in lines if line.strip()]


class _Frame(msgspec.Struct):
    type: str
    object: dict[str, Any]


class _ListMeta(msgspec.Struct):
    resource_version: str = msgspec.field(default="", name="resourceVersion")
    more: str = msgspec.field(default="", name="continue")


class _List(msgspec.Struct):
    metadata: _ListMeta
    items: list[msgspec.Raw] | None = None


_FRAME = msgspec.json.Decoder(_Frame)
_LIST = msgspec.json.Decoder(_List)
_OBJECT = msgspec.json.Decoder(dict[str, Any])


def encode(body: object) -> bytes:
    """Encode a body as JSON."""
    return msgspec.json.encode(body)


def decode_event(line: bytes) -> WatchEvent:
    """Decode one watch event. Raise BadAnswer if the line is not one."""
    try:
        frame = _FRAME.decode(line)
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as error:
        raise BadAnswer(f"a watch event that cannot be read: {error}") from error
    return WatchEvent(frame.type, _trim_managed_fields(frame.object))


def decode_object(body: bytes | msgspec.Raw) -> Object:
    """Decode a Kubernetes object, or any other JSON object. Raise BadAnswer if the body is not one."""
    try:
        return _trim_managed_fields(_OBJECT.decode(body))
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as error:
        raise BadAnswer(f"an answer that cannot be read: {error}") from error


def decode_error(body: bytes) -> Object | str:
    """Return the Status in an error response; its text if it has no Status, as from a proxy."""
    try:
        return _OBJECT.decode(body)
    except msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
        return body.decode(errors="replace")


def decode_page(body: bytes, resource: Resource) -> ListPage:
    """Decode one page of a list. Raise BadAnswer if the body is not a list."""
    try:
        page = _LIST.decode(body)
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as error:
        raise BadAnswer(f"a list that cannot be read: {error}") from error
    return ListPage(page.items or [], resource, page.metadata.resource_version, page.metadata.more)


def _trim_managed_fields(body: Object) -> Object:
    """Remove managedFields from an object in place, because they are half of its size. Return the object.

    Decisions and commands need some entries. So an object with a reclaim request keeps all entries. A
    ScheduledMachine keeps the entries that users wrote, and the time of its status. A pod whose creator set
    `nodeName`, bypassing the scheduler, keeps one entry that names this field.
    """
    metadata = body.get("metadata")
    if not isinstance(metadata, dict) or "managedFields" not in metadata or has_request(metadata):
        return body
    kind = body.get("kind", "Pod")  # in a list of a built-in kind, the items have no `kind` and may be pods
    if kind == MACHINE_KIND and (kept := edits(metadata) + status_writes(metadata)):
        metadata["managedFields"] = kept
    elif kind == "Pod" and bypassed_scheduler(metadata):
        metadata["managedFields"] = [{"fieldsV1": {"f:spec": {"f:nodeName": {}}}}]
    else:
        del metadata["managedFields"]
    return body
