"""Perform every request but watches, which are long-lived, and return the response."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace

import msgspec

from fivespot.cli.sandbox.apiserver import (
    deleting,
    discovery,
    evicting,
    listing,
    patches,
    protobuf,
    schemas,
    writing,
)
from fivespot.cli.sandbox.apiserver.errors import (
    NotUnderstood,
    Object,
    Refused,
    bad_request,
    method_not_allowed,
    no_such_path,
    not_found,
    unrecognized,
    unsupported_media_type,
)
from fivespot.cli.sandbox.apiserver.kinds import POD, ApiKind
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.cli.sandbox.apiserver.strategic import strategically_merged
from fivespot.cli.sandbox.apiserver.tables import table, wants_table
from fivespot.cli.sandbox.apiserver.world import ApiTarget, ApiWorld, as_client_reads
from fivespot.core.api.merge_patch import merged

_JSON_PATCH = "application/json-patch+json"
_MERGE_PATCH = "application/merge-patch+json"
_STRATEGIC = "application/strategic-merge-patch+json"
_APPLY = "application/apply-patch+yaml"
_PATCHES = (_JSON_PATCH, _MERGE_PATCH, _APPLY)
_BODIES = ("application/json", "application/yaml", "application/vnd.kubernetes.protobuf")
_MAX_BODY_BYTES = 3 * 1024 * 1024


@dataclass(frozen=True, slots=True, kw_only=True)
class Content:
    """The parts of a request beside its method and path: query, body, content type and accepted types."""

    query: Mapping[str, str]
    body: bytes
    type: str
    accept: str


def target_of(world: ApiWorld, info: RequestInfo) -> ApiTarget:
    """Return the object or collection that a request is about.

    Raises:
        Refused, NotServed: the server has no such path, or does not allow the verb there.
    """
    kind = world.kinds.find(info.group, info.version, info.resource)
    if kind is None or (info.namespace and not kind.namespaced):
        raise world.kinds.unknown_path(info.group)
    # Only a collection can span all namespaces. The path of a single object needs its namespace.
    if kind.namespaced and not info.namespace and not info.collection:
        raise world.kinds.unknown_path(info.group)
    needs_collection = info.verb in ("list", "watch", "create") and not info.subresource
    if info.collection != needs_collection:
        raise method_not_allowed()
    if info.verb == "create" and kind.namespaced and not info.namespace:
        raise method_not_allowed()
    if info.subresource and not _has_subresource(kind, info.version, info.subresource):
        raise not_found(kind.group, kind.plural, info.name) if kind.custom else no_such_path()
    return ApiTarget(
        kind=kind,
        version=info.version,
        namespace=info.namespace,
        # When an object is created, its name comes from the body.
        name="" if info.collection else info.name,
        subresource=info.subresource,
    )


def _has_subresource(kind: ApiKind, version: str, subresource: str) -> bool:
    if subresource == "status":
        return version in kind.status
    return subresource == "eviction" and kind is POD


def perform(world: ApiWorld, info: RequestInfo, content: Content) -> tuple[int, Object]:
    """Perform a request, and return the HTTP status and the body of the response.

    Raises:
        Refused, NotServed: the request fails.
        NotUnderstood: the server does not support the request.
    """
    if info.is_document:  # a document about the server, such as /version
        if info.verb != "get":
            raise NotUnderstood(f"{info.verb} of {info.resource}")
        return 200, discovery.document(world.kinds, info.resource)
    target = replace(target_of(world, info), manager=content.query.get("fieldManager", "unknown"))
    if len(content.body) > _MAX_BODY_BYTES:
        raise Refused(
            413, "RequestEntityTooLarge", f"Request entity too large: limit is {_MAX_BODY_BYTES}", {}
        )
    # No subresource can be deleted. Only an eviction can be created, and an eviction allows no other verb.
    if info.subresource and info.verb in ("create", "delete"):
        creates_eviction = info.subresource == "eviction" and info.verb == "create"
        if not creates_eviction:
            raise method_not_allowed()
        return 201, evicting.evict(world, target, _decode_body(target, content))
    if info.subresource == "eviction":
        raise method_not_allowed()
    return _OPERATIONS[info.verb](world, target, content)


def _get(world: ApiWorld, target: ApiTarget, content: Content) -> tuple[int, Object]:
    item = as_client_reads(target, world.current(target))
    if wants_table(content.accept):
        metadata = {"resourceVersion": item["metadata"]["resourceVersion"]}
        return 200, table(target, [item], metadata, world.time(), content.query.get("includeObject", ""))
    return 200, item


def _list(world: ApiWorld, target: ApiTarget, content: Content) -> tuple[int, Object]:
    page = listing.page(world, target, content.query)
    if wants_table(content.accept):
        include = content.query.get("includeObject", "")
        return 200, table(target, page["items"], page["metadata"], world.time(), include)
    return 200, page


def _create(world: ApiWorld, target: ApiTarget, content: Content) -> tuple[int, Object]:
    body = _decode_body(target, content)
    _refuse_unknown_fields(target, content, body)
    return 201, as_client_reads(
        target, writing.create(world, target, body, dry_run="dryRun" in content.query)
    )


def _update(world: ApiWorld, target: ApiTarget, content: Content) -> tuple[int, Object]:
    body = _decode_body(target, content)
    _refuse_unknown_fields(target, content, body)
    item, is_new = writing.put(world, target, body)
    code = 201 if is_new else 200
    return code, as_client_reads(target, item)


def _delete(world: ApiWorld, target: ApiTarget, content: Content) -> tuple[int, Object]:
    options = _decode_body(target, content) if content.body else {}
    response = deleting.delete(world, target, options)
    if response.get("kind") == "Status":
        return 200, response
    return 200, as_client_reads(target, response)


def _patch(world: ApiWorld, target: ApiTarget, content: Content) -> tuple[int, Object]:
    item = writing.patch(world, target, _patch_function(target, content), dry_run="dryRun" in content.query)
    return 200, as_client_reads(target, item)


_OPERATIONS: dict[str, Callable[[ApiWorld, ApiTarget, Content], tuple[int, Object]]] = {
    "get": _get,
    "list": _list,
    "create": _create,
    "update": _update,
    "patch": _patch,
    "delete": _delete,
}


def _patch_function(target: ApiTarget, content: Content) -> Callable[[Object], Object]:
    is_strategic = content.type == _STRATEGIC and not target.kind.custom
    if content.type not in _PATCHES and not is_strategic:
        # A real server words this error differently for custom and for built-in kinds.
        if target.kind.custom:
            raise unsupported_media_type(_PATCHES)
        raise Refused(415, "UnsupportedMediaType", "415: Unsupported Media Type", {})
    if content.type == _APPLY or "force" in content.query:
        raise NotUnderstood("server-side apply; use kubectl apply without --server-side")
    try:
        patch = msgspec.json.decode(content.body)
    except msgspec.DecodeError as error:
        raise bad_request("invalid JSON patch") from error
    if content.type == _JSON_PATCH:
        return lambda item: patches.apply_json_patch(item, patch)
    if not isinstance(patch, dict):
        shape = "array" if isinstance(patch, list) else "value"
        why = f"json: cannot unmarshal {shape} into Go value of type map[string]interface {{}}"
        raise bad_request(f"error decoding patch: {why}")
    _refuse_unknown_fields(target, content, patch)
    if is_strategic:
        return lambda item: strategically_merged(item, patch, target.kind.merging)
    return lambda item: merged(item, patch)


def _refuse_unknown_fields(target: ApiTarget, content: Content, body: Object) -> None:
    if content.query.get("fieldValidation") != "Strict":
        return
    if fields := schemas.unknown_fields(target.kind, target.version, body):
        kind = target.kind.kind
        problems = ", ".join(f'unknown field "{field}"' for field in fields)
        raise bad_request(
            f'{kind} in version "{target.version}" cannot be handled as a {kind}: '
            f"strict decoding error: {problems}"
        )


def _decode_body(target: ApiTarget, content: Content) -> Object:
    if content.type == protobuf.MEDIA_TYPE:
        return protobuf.decode(content.body)
    if content.type != "application/json":
        raise unsupported_media_type(_BODIES)
    try:
        decoded = msgspec.json.decode(content.body)
    except msgspec.DecodeError as error:
        raise unrecognized(
            target.kind.kind, f"couldn't get version/kind; json parse error: {error}"
        ) from error
    if not isinstance(decoded, dict):
        raise unrecognized(
            target.kind.kind, "couldn't get version/kind; json parse error: json: cannot unmarshal"
        )
    return decoded
