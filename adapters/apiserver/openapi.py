"""The OpenAPI documents that kubectl reads: for `kubectl explain`, and to see that the server validates fields itself."""

from __future__ import annotations

from typing import Final

from fivespot.adapters.apiserver.errors import NotServed, Object
from fivespot.adapters.apiserver.kinds import Kind, Kinds

_JSON: Final = "application/json"


def index(kinds: Kinds) -> Object:
    """Return the list of documents: one for each version of each group."""
    versions = {("", "v1")} | {(group, name) for group, names in kinds.groups().items() for name in names}
    paths = (_path(group, version) for group, version in sorted(versions))
    return {"paths": {path: {"serverRelativeURL": f"/openapi/v3/{path}"} for path in paths}}


def document(kinds: Kinds, group: str, version: str) -> Object:
    """Return the document of one version of a group.

    Raises:
        NotServed: the server does not serve this version.
    """
    found = kinds.in_version(group, version)
    if not found:
        raise NotServed
    return {
        "openapi": "3.0.0",
        "info": {"title": "Kubernetes", "version": "v1.37.2"},
        "paths": {path: item for kind in found for path, item in _paths(kind, version).items()},
        "components": {"schemas": {_name(kind, version): _schema(kind, version) for kind in found}},
    }


def _path(group: str, version: str) -> str:
    return f"apis/{group}/{version}" if group else f"api/{version}"


def _name(kind: Kind, version: str) -> str:
    return f"{'.'.join(reversed(kind.group.split('.')))}.{version}.{kind.kind}".lstrip(".")


def _paths(kind: Kind, version: str) -> Object:
    home = "/namespaces/{namespace}" if kind.namespaced else ""
    collection = f"/{_path(kind.group, version)}{home}/{kind.plural}"
    content = {_JSON: {"schema": {"$ref": f"#/components/schemas/{_name(kind, version)}"}}}
    named = {"group": kind.group, "version": version, "kind": kind.kind}
    operation = {
        "x-kubernetes-group-version-kind": named,
        "responses": {"200": {"description": "OK", "content": content}},
    }
    validation = {"name": "fieldValidation", "in": "query", "schema": {"type": "string"}}
    writing = {**operation, "parameters": [validation]}
    return {
        collection: {"get": operation, "post": writing},
        f"{collection}/{{name}}": {"get": operation, "put": writing, "patch": writing},
    }


def _schema(kind: Kind, version: str) -> Object:
    schema = kind.schemas.get(version) or {"type": "object"}
    return {
        **schema,
        "x-kubernetes-group-version-kind": [{"group": kind.group, "version": version, "kind": kind.kind}],
    }
