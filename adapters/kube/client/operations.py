"""The requests to an API server: get, list, watch, create, update, patch, delete and evict.

The exceptions are in `errors`. NotFound says whether the object or its kind is missing. Any other error says
nothing about the object.

A write that follows from a decision needs a precondition: a resourceVersion in the body, a uid, or a `test`
in a JSON patch. After Unavailable, a write may have been applied.
"""

import asyncio
from collections.abc import AsyncGenerator, Callable, Iterator, Mapping, Sequence
from contextlib import aclosing, contextmanager, suppress
from typing import Any, Literal, NamedTuple

import attrs

from fivespot.adapters.kube.client import frames
from fivespot.adapters.kube.client.discovery import Resolver
from fivespot.adapters.kube.client.errors import (
    ApiRequest,
    Conflict,
    Gone,
    Invalid,
    NotFound,
    Unavailable,
    error_of,
)
from fivespot.adapters.kube.client.frames import ListPage, WatchEvent
from fivespot.adapters.kube.client.http import Transport
from fivespot.adapters.kube.client.resources import PODS, Object, Resource
from fivespot.core.names import FIELD_MANAGER

type Propagation = Literal["Foreground", "Background", "Orphan"]

PAGE_SIZE = 500
_GRACE_SECONDS = 10.0
"""Added to a watch's timeout. A connection that is silent for longer than the sum counts as dead."""


@attrs.frozen
class ListResult:
    """All pages of a list, and the resourceVersion from which to watch.

    The objects are still encoded. Decoded ones are four times as large, and callers seldom need all at once.
    """

    request: ApiRequest
    pages: tuple[ListPage, ...]
    resource_version: str

    def each(self) -> Iterator[Object]:
        """Decode and yield the objects one by one. Raise Unavailable if an item is not a JSON object."""
        try:
            for page in self.pages:
                yield from page.each()
        except frames.BadAnswer as error:
            raise Unavailable(self.request, message=str(error)) from error

    @property
    def items(self) -> tuple[Object, ...]:
        """All objects, decoded."""
        return tuple(self.each())


class _PatchTarget(NamedTuple):
    resource: Resource
    namespace: str | None
    name: str
    subresource: str | None = None


class Operations:
    """The requests to one API server. Pass a `resolver` to share another client's discovery cache."""

    def __init__(self, transport: Transport, resolver: Resolver | None = None) -> None:
        self._transport = transport
        self.resolver = resolver or Resolver(self.document, _monotonic)

    async def get(self, resource: Resource, namespace: str | None, name: str) -> Object:
        """Return the current state of an object.

        Raises:
            NotFound: the object does not exist, or (`kind_not_served`) the server does not serve its kind.
            ApiError: the request failed. The object may or may not exist.
        """
        request = ApiRequest("get", resource.label, namespace, name)
        with self._forgetting_unserved(resource):
            return _decode_object(
                request, await self._transport.read(request, resource.path(namespace, name))
            )

    async def list(
        self,
        resource: Resource,
        namespace: str | None = None,
        label_selector: str | None = None,
        field_selector: str | None = None,
        *,
        cached: bool = False,
    ) -> ListResult:
        """Return all objects of a namespace, or of all namespaces, read page by page at one resourceVersion.

        If the continue token expires before the last page is read, the list starts again. The third try asks
        for all objects in one response.

        With `cached`, the server answers from its cache, which may lag behind. Otherwise a busy server first
        waits about 50 ms until its cache is current.
        """
        request = ApiRequest("list", resource.label, namespace)
        path = resource.path(namespace)
        query = _selectors(label_selector, field_selector)
        if cached:
            query["resourceVersion"] = "0"
        with self._forgetting_unserved(resource):
            for _ in range(2):
                with suppress(Gone):
                    return await self._read_pages(request, resource, path, query, page_size=PAGE_SIZE)
            return await self._read_pages(request, resource, path, query, page_size=0)

    async def current_version(
        self, resource: Resource, namespace: str | None, field_selector: str | None
    ) -> str:
        """Return a list's present resourceVersion. It reads one object at most, and does not retry.

        A reflector compares it with its own version, to notice a restore of etcd.
        """
        request = ApiRequest("list", resource.label, namespace)
        params: dict[str, str | int] = {**_selectors(label=None, field=field_selector), "limit": 1}
        response = await self._transport.send_once(request, "GET", resource.path(namespace), params=params)
        return _decode_page(request, resource, response).resource_version

    async def watch(
        self,
        resource: Resource,
        namespace: str | None = None,
        label_selector: str | None = None,
        field_selector: str | None = None,
        *,
        resource_version: str,
        timeout_seconds: float,
        opened: Callable[[], None] = lambda: None,
    ) -> AsyncGenerator[WatchEvent]:
        """Yield the changes after `resource_version`, and bookmarks, until the server ends the watch.

        `opened` is called when the server accepts the watch, which may be a minute before the first event.

        Close the iterator (`contextlib.aclosing`) when leaving it early. A watch does not count towards the
        limit on requests in flight.

        Raises:
            Gone: the version is too old; list again.
            ApiError: the server refused the watch, or it broke; resume from the last version seen.
        """
        request = ApiRequest("watch", resource.label, namespace)
        params: dict[str, str | int] = {
            "watch": "true",
            "allowWatchBookmarks": "true",
            "resourceVersion": resource_version,
            "timeoutSeconds": max(1, int(timeout_seconds)),
            **_selectors(label_selector, field_selector),
        }
        path = resource.path(namespace)
        async with aclosing(
            self._transport.lines(request, path, params, timeout_seconds + _GRACE_SECONDS, opened)
        ) as batches:
            async for lines in batches:
                for line in lines:
                    yield _decode_event(request, line)

    async def resolve(self, group: str, kind: str, version: str | None = None) -> Resource:
        """Return the resource of a kind, in `version` if that is served, else in the group's preferred one.

        Raises:
            KindNotServed: no version of the group has the kind.
            ApiError: the request failed. The kind may or may not exist.
        """
        return await self.resolver.resolve(group, kind, version, urgent=self._transport.urgent)

    async def version(self) -> Object:
        """Return the server's version information: `gitVersion` and more."""
        return await self.document("/version")

    async def create(
        self,
        resource: Resource,
        namespace: str | None,
        body: Mapping[str, Any],
        field_manager: str = FIELD_MANAGER,
        *,
        strict: bool = False,
        dry_run: bool = False,
    ) -> Object:
        """POST a new object; apiVersion and kind may be left out.

        With `strict`, unknown fields are invalid. With `dry_run`, the server checks all, and stores nothing.

        Raises:
            AlreadyExists: an object has that name, perhaps another client's.
            Invalid: the object is invalid.
        """
        metadata = body.get("metadata")
        name = metadata.get("name") if isinstance(metadata, Mapping) else None
        request = ApiRequest("create", resource.label, namespace, name)
        query = {"fieldManager": field_manager}
        if strict:
            query["fieldValidation"] = "Strict"
        if dry_run:
            query["dryRun"] = "All"
        with self._forgetting_unserved(resource):
            return await self._write(request, "POST", resource.path(namespace), _typed(resource, body), query)

    async def update(self, resource: Resource, namespace: str | None, body: Mapping[str, Any]) -> Object:
        """PUT a whole object. The body needs the `metadata.resourceVersion` of the object that it replaces.

        Raises:
            ValueError: the body has no name or no resourceVersion. Such a PUT could overwrite changes that
                the caller has not read.
            Conflict: the object has another resourceVersion, or another uid.
            NotFound: the object does not exist.
        """
        name = body["metadata"].get("name")
        version = body["metadata"].get("resourceVersion")
        if not name or not version:
            message = f"an update of {resource.label} {name!r} needs the resourceVersion that it replaces"
            raise ValueError(message)
        request = ApiRequest("update", resource.label, namespace, name)
        query = {"fieldManager": FIELD_MANAGER}
        path = resource.path(namespace, name)
        with self._forgetting_unserved(resource):
            return await self._write(request, "PUT", path, _typed(resource, body), query)

    async def merge_patch(
        self,
        resource: Resource,
        namespace: str | None,
        name: str,
        body: Mapping[str, Any],
        subresource: str | None = None,
        *,
        field_manager: str = FIELD_MANAGER,
    ) -> Object:
        """Send a JSON merge patch (RFC 7386): None removes a field, a list replaces the whole list.

        With a `metadata.resourceVersion` in the body, the patch applies to that version only.

        Raises:
            Conflict: the object has another resourceVersion.
        """
        target = _PatchTarget(resource, namespace, name, subresource)
        query = {"fieldManager": field_manager}
        return await self._patch(target, query, body, "application/merge-patch+json")

    async def own_fields(self, resource: Resource, body: Mapping[str, Any], field_manager: str) -> Object:
        """Make `field_manager` an owner of all fields in `body`, by a server-side apply with force.

        A patch would take only the fields whose values it changes. The body names the object. If the body
        has the object's uid, the apply does not create a deleted object again.
        """
        target = _PatchTarget(resource, body["metadata"]["namespace"], body["metadata"]["name"])
        query = {"fieldManager": field_manager, "force": "true"}
        return await self._patch(target, query, _typed(resource, body), "application/apply-patch+yaml")

    async def dry_run_patch(
        self,
        resource: Resource,
        body: Mapping[str, Any],
        field_manager: str,
        *,
        server_side: bool = False,
        force: bool = False,
    ) -> Object:
        """Return the object after a merge patch or a server-side apply. The server stores nothing.

        The body names the object. `force` takes fields from other managers; else they cause a Conflict.
        """
        target = _PatchTarget(resource, body["metadata"]["namespace"], body["metadata"]["name"])
        query = {"fieldManager": field_manager, "dryRun": "All"}
        if force:
            query["force"] = "true"
        form = "apply-patch+yaml" if server_side else "merge-patch+json"
        return await self._patch(target, query, body, f"application/{form}")

    async def merge_status(
        self, resource: Resource, namespace: str | None, name: str, uid: str, status: Mapping[str, Any]
    ) -> None:
        """Patch the status of a built-in kind, and keep its other conditions. Another uid is refused."""
        body = {"metadata": {"uid": uid}, "status": status}
        target = _PatchTarget(resource, namespace, name, "status")
        query = {"fieldManager": FIELD_MANAGER}
        await self._patch(target, query, body, "application/strategic-merge-patch+json")

    async def json_patch(
        self,
        resource: Resource,
        namespace: str | None,
        name: str,
        operations: Sequence[Mapping[str, Any]],
        subresource: str | None = None,
    ) -> Object:
        """Send a JSON patch (RFC 6902).

        Raises:
            Conflict: a `test` fails, or another operation does not apply to the object as it is.
            Invalid: the patched object would be invalid.
        """
        target = _PatchTarget(resource, namespace, name, subresource)
        query = {"fieldManager": FIELD_MANAGER}
        try:
            return await self._patch(target, query, operations, "application/json-patch+json")
        except Invalid as error:
            # The server answers Invalid in both cases. Only for an invalid object do details say why.
            if error.details:
                raise
            raise Conflict(
                error.request, status=error.status, reason=error.reason, message=error.message
            ) from error

    async def delete(
        self,
        resource: Resource,
        namespace: str | None,
        name: str,
        uid: str | None = None,
        *,
        propagation: Propagation | None = None,
        grace_seconds: int | None = None,
    ) -> Object | None:
        """Delete an object. Finalizers and the grace period may keep it for a while.

        Returns:
            The object if the server returns it, terminating or in its last state; None for a mere Status.

        Raises:
            NotFound: the object does not exist.
            Conflict: the object of that name has another uid.
        """
        request = ApiRequest("delete", resource.label, namespace, name)
        options = _delete_options(uid, grace_seconds)
        if propagation is not None:
            options["propagationPolicy"] = propagation
        with self._forgetting_unserved(resource):
            response = await self._write(request, "DELETE", resource.path(namespace, name), options)
        return None if response.get("kind") == "Status" else response

    async def evict(
        self, namespace: str, name: str, uid: str | None = None, grace_seconds: int | None = None
    ) -> None:
        """Evict a pod, if its disruption budgets allow that.

        Raises:
            Throttled: a budget forbids it for now (`cause` is DisruptionBudget), or the server is overloaded.
            NotFound: the pod does not exist.
            Conflict: the pod of that name has another uid.
        """
        request = ApiRequest("create", f"{PODS.label}/eviction", namespace, name)
        body = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": name, "namespace": namespace},
            "deleteOptions": _delete_options(uid, grace_seconds),
        }
        await self._write(request, "POST", PODS.path(namespace, name, "eviction"), body)

    async def _patch(
        self,
        target: _PatchTarget,
        query: Mapping[str, str],
        body: object,
        content_type: str,
    ) -> Object:
        resource, namespace, name, subresource = target
        label = f"{resource.label}/{subresource}" if subresource else resource.label
        request = ApiRequest("patch", label, namespace, name)
        path = resource.path(namespace, name, subresource)
        with self._forgetting_unserved(resource):
            response = await self._transport.send(
                request, "PATCH", path, params=query, body=body, content_type=content_type
            )
        return _decode_object(request, response)

    async def _write(
        self,
        request: ApiRequest,
        method: str,
        path: str,
        body: object,
        query: Mapping[str, str] | None = None,
    ) -> Object:
        return _decode_object(
            request, await self._transport.send(request, method, path, params=query, body=body)
        )

    async def document(self, path: str) -> Object:
        """Return what the server has at a path that names no object, such as `/apis`."""
        request = ApiRequest("get", path)
        return _decode_object(request, await self._transport.read(request, path))

    async def _read_pages(
        self, request: ApiRequest, resource: Resource, path: str, query: Mapping[str, str], page_size: int
    ) -> ListResult:
        """A `page_size` of 0 asks for all objects at once."""
        pages: list[ListPage] = []
        params: dict[str, str | int] = {**query}
        if page_size:
            params["limit"] = page_size
        while True:
            page = _decode_page(request, resource, await self._transport.read(request, path, params))
            pages.append(page)
            if not page.continue_token:
                return ListResult(request, tuple(pages), page.resource_version)
            params["continue"] = page.continue_token

    @contextmanager
    def _forgetting_unserved(self, resource: Resource) -> Iterator[None]:
        try:
            yield
        except NotFound as error:
            if error.kind_not_served:
                self.resolver.forget(resource)
            raise


def _monotonic() -> float:
    """Return the event loop's time. Sleeps between retries use the same clock."""
    return asyncio.get_running_loop().time()


def _decode_object(request: ApiRequest, response: bytes) -> Object:
    try:
        return frames.decode_object(response)
    except frames.BadAnswer as error:
        raise Unavailable(request, message=str(error)) from error


def _decode_page(request: ApiRequest, resource: Resource, response: bytes) -> ListPage:
    try:
        return frames.decode_page(response, resource)
    except frames.BadAnswer as error:
        raise Unavailable(request, message=str(error)) from error


def _decode_event(request: ApiRequest, line: bytes) -> WatchEvent:
    try:
        event = frames.decode_event(line)
    except frames.BadAnswer as error:
        raise Unavailable(request, message=str(error)) from error
    if event.type == "ERROR":
        code = event.object.get("code")
        raise error_of(request, code if isinstance(code, int) else 0, event.object)
    return event


def _selectors(label: str | None, field: str | None) -> dict[str, str]:
    named = {"labelSelector": label, "fieldSelector": field}
    return {key: value for key, value in named.items() if value}


def _typed(resource: Resource, body: Mapping[str, Any]) -> Object:
    return {"apiVersion": resource.api_version, "kind": resource.kind, **body}


def _delete_options(uid: str | None, grace_seconds: int | None) -> Object:
    options: Object = {"apiVersion": "v1", "kind": "DeleteOptions"}
    if uid is not None:
        options["preconditions"] = {"uid": uid}
    if grace_seconds is not None:
        options["gracePeriodSeconds"] = grace_seconds
    return options
