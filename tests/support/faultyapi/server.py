"""The API server of the product, with an audit log and with faults."""

import asyncio
import copy
import json
import re
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from aiohttp import web

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.cli.sandbox.apiserver.connections import reset
from fivespot.cli.sandbox.apiserver.errors import Refused, forbidden
from fivespot.cli.sandbox.apiserver.handler import status_response
from fivespot.cli.sandbox.apiserver.operations import Content, perform
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.cli.sandbox.apiserver.server import ApiServer
from fivespot.cli.sandbox.apiserver.store import ObjectStore
from fivespot.cli.sandbox.apiserver.world import ApiTarget
from tests.support.controlplane.ports import free_ports
from tests.support.faultyapi.faults import (
    Answer,
    Cut,
    Delay,
    Faults,
    Hold,
    RequestEffect,
    Silence,
    StreamEffect,
)
from tests.support.faultyapi.watching import FaultyStream

TOKEN = "a-token"
_REFUSED = 400
DRY_RUN = "dry-run"
"""The verb of a dry run, in the audit log and for faults: it stores nothing."""
WRITES = frozenset({"create", "update", "patch", "delete"})
_EFFECTS = web.RequestKey("effects", list[StreamEffect])


class _CutOff(Exception):  # noqa: N818
    """A fault cuts the connection instead of answering."""


@dataclass(slots=True, kw_only=True)
class Entry:
    """A request, from the moment it arrives. For a create request, `asked` has the name in the body.

    Attributes:
        user: empty if the server does not know the token.
        code: the HTTP status; 0 before the answer, and if the connection was cut.
        done: whether the server carried out the request, whatever it answered.
        probe: whether it is a list of one object, with which a reflector asks for the current version.
        body_hash: tells a repeated request from a new one.
    """

    asked: RequestInfo
    user: str
    agent: str
    instant: datetime
    code: int = 0
    done: bool = False
    probe: bool = False
    body_hash: int = 0


_ENTRY = web.RequestKey("entry", Entry)


class FakeApi(ApiServer):
    """A running API server.

    Attributes:
        authorizer: whether a user may make a request. None allows everything.
        faults: the faults to inject.
        stale: a snapshot that answers the lists which accept any version, as a lagging watch cache does.
        lags: whether consistent lists get `stale`, too, as from a server of k3s that lags behind another.
        audit: all requests so far, oldest first.
        problems: unsupported requests and exceptions in the server itself; `fake_api` raises them at its end.
    """

    _streams: set[FaultyStream]  # type: ignore[assignment]

    def __init__(self, *, tls: bool, now: Callable[[], datetime]) -> None:
        super().__init__(tls=tls, now=now)
        self.faults = Faults(lambda: self.streams, self._on_streams)
        self.audit: list[Entry] = []
        self.problems: list[Exception] = []
        self.authorizer: Callable[[str, RequestInfo], bool] | None = None
        self.stale: ObjectStore | None = None
        self.lags = False
        self._now = now

    async def start(self) -> None:
        """Start listening on a port that no client can get as its own while the server is stopped."""
        if self._port:
            await super().start()
            return
        for self._port in free_ports(5):
            try:
                await super().start()
            except OSError:
                continue
            return
        raise OSError("no free port")

    @property
    def writes(self) -> list[Entry]:
        """The create, update, patch and delete requests so far, whatever their outcome."""
        return [entry for entry in self.audit if entry.asked.verb in WRITES]

    @property
    def streams(self) -> list[RequestInfo]:
        """The requests of the watches that are open now."""
        return [stream.info for stream in self._streams]

    def compact(self) -> None:
        """Forget the history: all versions but the current one are now too old."""
        store = self.world.store
        store._history.clear()
        store._pages.clear()
        store.oldest_revision = store.revision

    def snapshot(self) -> ObjectStore:
        """Return a copy of all objects and their version."""
        made = ObjectStore()
        _copy(self.world.store, made)
        return made

    def restore(self, snapshot: ObjectStore) -> None:
        """Go back to a snapshot, as a restore of etcd does. Stop the server first."""
        _copy(snapshot, self.world.store)
        self.compact()

    def bookmark(self) -> None:
        """Send a bookmark on every stream whose client accepts bookmarks."""
        for stream in self._streams:
            stream.bookmark()

    def kubeconfig(self, token: str = TOKEN) -> str:
        """Return a kubeconfig with the token and the CA certificate inline."""
        return super().kubeconfig(token)

    @asynccontextmanager
    async def gateway(self, token: str = TOKEN, **options: Any) -> AsyncIterator[Gateway]:
        """Connect the product's gateway to this server."""
        with TemporaryDirectory() as folder:
            path = Path(folder) / "kubeconfig"
            path.write_text(self.kubeconfig(token))
            async with await Gateway.connect(kubeconfig=path, **options) as gateway:
                yield gateway

    def _failed(self, problem: Exception) -> None:
        self.problems.append(problem)

    def _on_streams(self, match: Callable[[RequestInfo], bool], effect: StreamEffect) -> int:
        found = [stream for stream in self._streams if match(stream.info)]
        for stream in sorted(found, key=lambda stream: str(stream.info)):
            stream.apply(effect)
        return len(found)

    async def _respond(
        self, request: web.BaseRequest, user: str | None, what: RequestInfo, content: Content
    ) -> web.StreamResponse:
        """Return the answer to a request, or the one that a fault puts in its place."""
        agent, named = request.headers.get("User-Agent", ""), _with_name(what, content.body)
        named = replace(named, verb=DRY_RUN) if "dryRun" in content.query else named
        entry = Entry(asked=named, user=user or "", agent=agent, instant=self._now())
        entry.probe = content.query.get("limit") == "1"
        entry.body_hash = hash(content.body)
        request[_ENTRY] = entry
        self.audit.append(entry)
        effects = await self.faults.take(entry.asked)
        request[_EFFECTS] = [effect for effect in effects if isinstance(effect, StreamEffect)]
        early = [effect for effect in effects if isinstance(effect, RequestEffect) and not effect.after]
        late = [effect for effect in effects if isinstance(effect, RequestEffect) and effect.after]
        try:
            response: web.StreamResponse | None = await _instead(early)
            if response is None:
                response = self._refusal(entry, what.verb, content) or self._stale_list(what, content)
                if response is None:
                    response = await super()._respond(request, user, what, content)
                    entry.done = response.status < _REFUSED
                response = await _instead(late) or response
        except _CutOff:
            reset(request.transport)
            return web.Response(status=500)
        entry.code = response.status
        return response

    def _stale_list(self, what: RequestInfo, content: Content) -> web.Response | None:
        may_be_stale = self.lags or content.query.get("resourceVersion") == "0"
        if self.stale is None or what.verb != "list" or not may_be_stale:
            return None
        world = copy.copy(self.world)
        world.store = self.stale
        return status_response(*perform(world, what, content))

    def _stream(
        self, request: web.BaseRequest, target: ApiTarget, what: RequestInfo, content: Content
    ) -> FaultyStream:
        return FaultyStream(self.world, target, what, content, request[_EFFECTS])

    def _refusal(self, entry: Entry, verb: str, content: Content) -> web.Response | None:
        """Return the answer to a request that the user may not make. A dry run needs its real `verb`."""
        what, user = replace(entry.asked, verb=verb), entry.user
        # A real server authorizes a list or a watch of one object by that object's name.
        selected = re.fullmatch(r"metadata\.name=([^,]+)", content.query.get("fieldSelector", ""))
        named = replace(what, name=selected[1]) if selected else what
        if not user or self.authorizer is None or self.authorizer(user, named):
            return None
        if what.is_document:
            message = f'forbidden: User "{user}" cannot {what.verb} path "{what.resource}"'
            return status_response(403, Refused(403, "Forbidden", message, {}).status)
        resource = f"{what.resource}/{what.subresource}" if what.subresource else what.resource
        where = f'in the namespace "{what.namespace}"' if what.namespace else "at the cluster scope"
        why = f'User "{user}" cannot {what.verb} resource "{resource}" in API group "{what.group}" {where}'
        # The path of a create request has a name only for a subresource.
        name = "" if what.verb == "create" and not what.subresource else what.name
        return status_response(403, forbidden(what.group, what.resource, name, why).status)

    async def _follow(self, request: web.BaseRequest, stream: FaultyStream) -> web.StreamResponse:
        request[_ENTRY].code, request[_ENTRY].done = 200, True
        self._streams.add(stream)
        await self.faults.opened()
        return await super()._follow(request, stream)


@asynccontextmanager
async def fake_api(
    *, tls: bool = False, now: Callable[[], datetime] = lambda: datetime.now(UTC)
) -> AsyncIterator[FakeApi]:
    """Run a server during the block. `tls` is needed for child clusters: their kubeconfigs must use https.

    Raises:
        ExceptionGroup: the server received requests that it does not support, or failed itself.
    """
    server = FakeApi(tls=tls, now=now)
    await server.start()
    try:
        yield server
    finally:
        await server.stop()
    if server.problems:
        raise ExceptionGroup("the fake API server did not know what to do", server.problems)


def _copy(source: ObjectStore, target: ObjectStore) -> None:
    target._objects = {resource: dict(objects) for resource, objects in source._objects.items()}
    target.revision = source.revision


def _with_name(what: RequestInfo, body: bytes) -> RequestInfo:
    if what.verb != "create" or what.name:
        return what
    try:
        return replace(what, name=str(json.loads(body)["metadata"]["name"]))
    except ValueError, LookupError, TypeError:
        return what


async def _instead(effects: list[RequestEffect]) -> web.Response | None:
    for effect in effects:
        match effect:
            case Hold(until=event):
                await event.wait()
            case Delay(seconds=seconds):
                await asyncio.sleep(seconds)
            case Silence():
                await asyncio.Event().wait()
            case Cut():
                raise _CutOff
            case Answer(body=None):
                found = None if effect.details is None else dict(effect.details)
                refused = Refused(effect.code, effect.reason, effect.message, found)
                return status_response(effect.code, refused.status, effect.headers)
            case Answer():
                return web.Response(status=effect.code, body=effect.body, headers=effect.headers)
    return None
