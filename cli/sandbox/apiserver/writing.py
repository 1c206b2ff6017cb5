"""Create, update and patch objects, with the real server's checks in the same order."""

import secrets
from collections.abc import Callable
from dataclasses import replace
from uuid import UUID

from fivespot.cli.sandbox.apiserver import definitions, schemas, validation
from fivespot.cli.sandbox.apiserver.errors import (
    Object,
    Refused,
    already_exists,
    bad_request,
    forbidden,
    not_found,
    patch_makes_no_object,
    precondition_failed,
    unrecognized,
)
from fivespot.cli.sandbox.apiserver.kinds import CRD
from fivespot.cli.sandbox.apiserver.update import SERVER_SET_METADATA, replace_object
from fivespot.cli.sandbox.apiserver.world import ApiTarget, ApiWorld

_ALPHABET = "bcdfghjklmnpqrstvwxz2456789"


def create(world: ApiWorld, target: ApiTarget, body: Object, *, dry_run: bool = False) -> Object:
    """POST: create an object, and return it as stored."""
    item = _decoded_for_path(target, body)
    metadata = item["metadata"]
    name = metadata.get("name") or ""
    if not name and (prefix := metadata.get("generateName")):
        name = prefix + "".join(secrets.choice(_ALPHABET) for _ in range(5))
    if metadata.get("resourceVersion"):
        raise Refused(500, "", "resourceVersion should not be set on objects to be created")
    item = {**item, "metadata": {**metadata, "name": name} if name else metadata}
    target = replace(target, name=name)
    return _create(world, target, item, dry_run=dry_run)


def put(world: ApiWorld, target: ApiTarget, body: Object) -> tuple[Object, bool]:
    """PUT: return the object, and whether it is new."""
    item = _decoded_for_path(target, body)
    metadata = item["metadata"]
    if not metadata.get("name"):
        raise bad_request("name must be provided")
    if metadata["name"] != target.name:
        raise _name_mismatch(target, metadata["name"])
    old = world.store.get(target.kind.label, target.key)
    if old is None and (target.subresource or not target.kind.created_on_update):
        raise not_found(target.kind.group, target.kind.plural, target.name)
    stored_uid = "" if old is None else old["metadata"]["uid"]
    wanted_uid = metadata.get("uid")
    if wanted_uid and wanted_uid != stored_uid:
        raise precondition_failed(
            target.kind.group, target.kind.plural, _storage_key(target), wanted_uid, stored_uid
        )
    if old is None:
        return _create(world, target, item), True
    return replace_object(world, target, old, item), False


def patch(
    world: ApiWorld, target: ApiTarget, apply_patch: Callable[[Object], Object], *, dry_run: bool = False
) -> Object:
    """PATCH: `apply_patch` turns the current object, in the target's version, into the new one."""
    old = world.current(target)
    patched = apply_patch({**old, "apiVersion": target.api_version, "kind": target.kind.kind})
    try:
        item = _decoded_for_path(target, patched)
    except Refused as refused:
        # For a built-in kind, report an undecodable result as a bad patch. A wrong namespace keeps its error.
        is_about_namespace = "namespace" in refused.status["message"]
        if target.kind.custom or is_about_namespace:
            raise
        raise patch_makes_no_object(refused.status["message"]) from refused
    if item["metadata"].get("name") != target.name:
        raise _name_mismatch(target, item["metadata"].get("name") or "")
    return replace_object(world, target, old, item, dry_run=dry_run)


def _decoded_for_path(target: ApiTarget, body: Object) -> Object:
    """Return the body with its path's apiVersion, kind and namespace. Raise Refused if it names others."""
    kind = target.kind
    item = _with_type_meta(target, body)
    validation.check_decodable(kind, item)
    if kind.label == "secrets":
        item = validation.stored_secret(item)
    return schemas.pruned_and_defaulted(kind, target.version, _with_namespace(target, item))


def _with_type_meta(target: ApiTarget, body: Object) -> Object:
    """A custom resource must have both fields, and only its `apiVersion` is compared with the path here."""
    kind = target.kind
    if kind.custom:
        for field in ("kind", "apiVersion"):
            if not body.get(field):
                raise unrecognized(kind.kind, f"Object '{field.capitalize()}' is missing")
    version = body.get("apiVersion") or target.api_version
    kind_name = body.get("kind") or kind.kind
    if not kind.custom and (version, kind_name) != (target.api_version, kind.kind):
        raise bad_request(
            f'{kind_name} in version "{version.rpartition("/")[2]}" cannot be handled as a {kind.kind}'
        )
    if version != target.api_version:
        expected = target.api_version
        raise bad_request(
            f"the API version in the data ({version}) does not match the expected API version ({expected})"
        )
    return {**body, "apiVersion": version, "kind": kind_name}


def _with_namespace(target: ApiTarget, item: Object) -> Object:
    metadata = dict(item.get("metadata") or {})
    if target.kind.namespaced:
        if (metadata.get("namespace") or target.namespace) != target.namespace:
            raise bad_request(
                "the namespace of the provided object does not match the namespace sent on the request"
            )
        metadata["namespace"] = target.namespace
    else:
        metadata.pop("namespace", None)
    return {**item, "metadata": metadata}


def _create(world: ApiWorld, target: ApiTarget, item: Object, *, dry_run: bool = False) -> Object:
    kind = target.kind
    _check_namespace_and_crd(world, target)
    metadata = {key: value for key, value in item["metadata"].items() if key not in SERVER_SET_METADATA}
    metadata.pop("resourceVersion", None)
    if kind.generation:
        metadata["generation"] = 1
    metadata |= {"uid": str(UUID(secrets.token_hex(16))), "creationTimestamp": world.now()}
    item = {**item, "metadata": metadata}
    has_status_subresource = target.version in kind.status
    if has_status_subresource and not kind.created_with_status:
        item.pop("status", None)
    if metadata.get("name"):  # the defaults need a name; `validation.check` refuses an object without a name
        item = validation.with_defaults(kind, item)
    validation.check(kind, item)
    schemas.check(kind, target.version, item, world.validate)
    if (existing := world.store.get(kind.label, target.key)) is not None:
        is_terminating = bool(existing["metadata"].get("deletionTimestamp"))
        raise already_exists(kind.group, kind.plural, target.name, is_terminating=is_terminating)
    if dry_run:
        return item
    stored = world.store.put(kind.label, target.key, item)
    if kind is CRD:
        definitions.serve_new_crd(world, target, stored)
    return stored


def _check_namespace_and_crd(world: ApiWorld, target: ApiTarget) -> None:
    kind = target.kind
    if kind.namespaced:
        if (namespace := world.namespace(target.namespace)) is None:
            raise not_found("", "namespaces", target.namespace)
        if namespace["metadata"].get("deletionTimestamp"):
            why = (
                f"unable to create new content in namespace {target.namespace} because it is being terminated"
            )
            message = f"namespace {target.namespace} is being terminated"
            causes = [("NamespaceTerminating", "metadata.namespace", message)]
            raise forbidden(kind.group, kind.plural, target.name, why, causes)
    crd = world.definition(kind) if kind.custom else None
    if crd and crd["metadata"].get("deletionTimestamp"):
        why = "create not allowed while custom resource definition is terminating"
        raise forbidden(kind.group, kind.plural, target.name, why)


def _name_mismatch(target: ApiTarget, name: str) -> Refused:
    return bad_request(f"the name of the object ({name}) does not match the name on the URL ({target.name})")


def _storage_key(target: ApiTarget) -> str:
    """Return the object's key in a real server's etcd, which an error message quotes."""
    kind = target.kind
    parts = ["/registry", kind.group if kind.custom else "", kind.plural, target.namespace, target.name]
    return "/".join(part for part in parts if part)
