"""Read the verb and the resource of a request from its method, path and query."""

from collections.abc import Mapping
from dataclasses import dataclass
from urllib.parse import unquote

from fivespot.cli.sandbox.apiserver.errors import NotUnderstood

_SELECTORS = {"labelSelector", "fieldSelector"}
_WRITING = {"fieldManager", "fieldValidation"}
_QUERY = {
    "get": {"includeObject"},
    "list": {*_SELECTORS, "limit", "continue", "resourceVersion", "includeObject"},
    "watch": {
        *_SELECTORS,
        "watch",
        "allowWatchBookmarks",
        "resourceVersion",
        "timeoutSeconds",
        "includeObject",
        "limit",
        "sendInitialEvents",
        "resourceVersionMatch",
    },
    "create": {*_WRITING, "dryRun"},
    "update": _WRITING,
    "patch": {*_WRITING, "force", "dryRun"},
    "delete": set[str](),
}
_VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch", "DELETE": "delete"}


@dataclass(frozen=True, slots=True, kw_only=True)
class RequestInfo:
    """A request in the terms of an RBAC rule, and the API version.

    Attributes:
        verb: get, list, watch, create, update, patch, delete.
        resource: the plural; the whole path if it names no resource.
        namespace: the namespace in the path; empty for the whole cluster.
        name: the name of the object; empty for collections.
        collection: whether the path ends without an object's name.
    """

    verb: str
    group: str = ""
    version: str = ""
    resource: str
    namespace: str = ""
    name: str = ""
    subresource: str = ""
    collection: bool = False

    @property
    def is_document(self) -> bool:
        """Whether the request reads a document about the server, such as /version, and no resource."""
        return self.resource.startswith("/")


def parse_request(method: str, raw_path: str, query: Mapping[str, str]) -> RequestInfo:
    """Return the operation that a request asks for, by its method, path and query.

    Raises:
        NotUnderstood: this server does not support the request; a real one might.
    """
    if method not in ("GET", *_VERBS):
        raise NotUnderstood(method)
    parts = [unquote(part) for part in raw_path.strip("/").split("/")]
    match parts:
        case ["api", version, *rest] if rest:
            group = ""
        case ["apis", group, version, *rest] if rest:
            pass
        case _:
            return RequestInfo(verb=_VERBS.get(method, "get"), resource=raw_path.rstrip("/") or "/")
    namespace, rest = _split_off_namespace(rest)
    padding = [""] * (3 - len(rest))
    plural, name, subresource, *surplus = rest + padding
    if surplus:
        raise NotUnderstood(raw_path)
    verb = _verb(method, name, query)
    if unknown := set(query) - _QUERY[verb]:
        raise NotUnderstood(f"{verb} with {', '.join(sorted(unknown))} in the query")
    if "dryRun" in query and (subresource or query["dryRun"] != "All"):
        raise NotUnderstood("this dry run")
    return RequestInfo(
        verb=verb,
        group=group,
        version=version,
        resource=plural,
        namespace=namespace,
        name=name,
        subresource=subresource,
        collection=not name,
    )


def _split_off_namespace(parts: list[str]) -> tuple[str, list[str]]:
    match parts:
        # `status` and `finalize` are subresources of the Namespace itself.
        case ["namespaces", namespace, plural, *rest] if plural not in ("status", "finalize"):
            return namespace, [plural, *rest]
    return "", parts


def _verb(method: str, name: str, query: Mapping[str, str]) -> str:
    if method != "GET":
        if method == "DELETE" and not name:
            raise NotUnderstood("deletion of a collection")
        return _VERBS[method]
    if query.get("watch", "false") in ("true", "1"):
        if name:
            raise NotUnderstood("a watch on a path with a name")
        return "watch"
    return "get" if name else "list"
