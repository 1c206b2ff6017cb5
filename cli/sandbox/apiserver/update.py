"""Update an object: keep read-only fields, count the generation, and refuse forbidden changes."""

from fivespot.cli.sandbox.apiserver import definitions, schemas, validation
from fivespot.cli.sandbox.apiserver.deleting import finish_terminations
from fivespot.cli.sandbox.apiserver.errors import Cause, Object, Refused, conflict, invalid
from fivespot.cli.sandbox.apiserver.kinds import CRD, NAMESPACE, POD, ApiKind
from fivespot.cli.sandbox.apiserver.managers import PLURALS_WITH_MANAGED_FIELDS, with_manager
from fivespot.cli.sandbox.apiserver.world import ApiTarget, ApiWorld

SERVER_SET_METADATA = (
    "uid", "creationTimestamp", "generation", "deletionTimestamp", "deletionGracePeriodSeconds",
    "managedFields",
)  # fmt: skip
"""Metadata that only the server sets."""
_MODIFIED = "the object has been modified; please apply your changes to the latest version and try again"


def replace_object(
    world: ApiWorld, target: ApiTarget, old: Object, item: Object, *, dry_run: bool = False
) -> Object:
    """Replace the stored object `old` by `item`, for a PUT or a PATCH, and return the result.

    Raise Refused for a stale resourceVersion or an invalid change. An equal state changes nothing. If a
    terminating object has no finalizer and no grace period left, it is removed. A changed CRD is served anew.
    """
    kind = target.kind
    _check_resource_version(target, old, item)
    new = _object_to_store(target, old, item)
    _check_change(world, target, old, new, item["metadata"])
    if _is_unchanged(old, new):
        return old
    tracks_managed_fields = not target.subresource and kind.plural in PLURALS_WITH_MANAGED_FIELDS
    if target.manager and tracks_managed_fields:
        new = with_manager(old, new, target.manager, world.now())
    if dry_run:
        return new
    # A namespace or CRD stays until its objects are gone; `finish_terminations` removes it then.
    if _is_deletion_complete(new["metadata"]) and kind not in (NAMESPACE, CRD):
        world.store.remove(kind.label, target.key)
        stored = new
    else:
        stored = world.store.put(kind.label, target.key, new)
    if kind is CRD and new["spec"] != old["spec"]:
        definitions.serve_changed_crd(world, stored)
    finish_terminations(world)
    return stored


def _check_resource_version(target: ApiTarget, old: Object, item: Object) -> None:
    kind = target.kind
    version = item["metadata"].get("resourceVersion")
    if not version:
        may_omit_version = kind.unconditional
        if may_omit_version:
            return
        cause = validation.invalid_value_cause(
            "metadata.resourceVersion", 0, "must be specified for an update"
        )
        raise invalid(kind.group, kind.plural, target.name, cause)
    if not version.isdecimal():
        raise Refused(500, "", f'strconv.ParseUint: parsing "{version}": invalid syntax')
    if version != old["metadata"]["resourceVersion"]:
        raise conflict(kind.group, kind.plural, target.name, _MODIFIED)


def _is_deletion_complete(metadata: Object) -> bool:
    if not metadata.get("deletionTimestamp"):
        return False
    return not metadata.get("finalizers") and not metadata.get("deletionGracePeriodSeconds")


def _object_to_store(target: ApiTarget, old: Object, item: Object) -> Object:
    """Return the object to store when a client replaces `old` by `item`, with its next generation."""
    kind = target.kind
    old_metadata = old["metadata"]
    if target.subresource == "status" and kind.custom:
        new = {key: value for key, value in old.items() if key != "status"}
        if "status" in item:
            new["status"] = item["status"]
        return new
    read_only = _read_only_fields(target)
    new = {key: value for key, value in item.items() if key not in read_only}
    new |= {key: old[key] for key in read_only if key in old}
    # Objects are stored in one version, whichever version the client used.
    new["apiVersion"] = old["apiVersion"]
    metadata = {key: value for key, value in item["metadata"].items() if key not in SERVER_SET_METADATA}
    metadata |= {key: old_metadata[key] for key in ("name", *SERVER_SET_METADATA) if key in old_metadata}
    if kind.generation and _is_new_generation(kind, old, new):
        metadata["generation"] = old_metadata["generation"] + 1
    return {**new, "metadata": metadata}


def _read_only_fields(target: ApiTarget) -> tuple[str, ...]:
    if target.subresource == "status":
        return ("spec",)
    has_status_subresource = target.version in target.kind.status
    if has_status_subresource:
        return ("status",)
    return ()


def _is_new_generation(kind: ApiKind, old: Object, new: Object) -> bool:
    counted_fields = {*old, *new} - {"metadata", "apiVersion", "kind"} if kind.custom else {"spec"}
    return any(old.get(field) != new.get(field) for field in counted_fields)


def _check_change(
    world: ApiWorld, target: ApiTarget, old: Object, new: Object, sent_metadata: Object
) -> None:
    """Raise Refused if an update changes an immutable field, or makes the object invalid.

    `sent_metadata` is the metadata as the client has sent it. `new`, the object to store, cannot show a
    forbidden change, because its immutable metadata has already been reset to that of `old`.
    """
    causes: list[Cause] = []
    # A status write to a custom kind ignores the rest of the body, so other metadata is no error.
    if not (target.subresource and target.kind.custom):
        causes += _immutable_metadata_causes(old["metadata"], sent_metadata)
    causes += _late_finalizer_causes(old["metadata"], new["metadata"])
    if target.kind is POD:
        causes += _pod_spec_causes(old, new)
    if causes:
        raise invalid(target.kind.group, target.kind.kind, target.name, *causes)
    if target.kind.plural == "events":
        validation.check_event_change(target.kind, old, new)
    validation.check(target.kind, new)
    schemas.check(target.kind, target.version, new, world.validate, old)


def _immutable_metadata_causes(old_metadata: Object, sent_metadata: Object) -> list[Cause]:
    is_terminating = old_metadata.get("deletionTimestamp")
    immutable = ("uid",) if is_terminating else ("uid", "deletionTimestamp")
    causes = []
    for field in immutable:
        sent = sent_metadata.get(field)
        if sent and sent != old_metadata.get(field):
            causes.append(validation.invalid_value_cause(f"metadata.{field}", sent, "field is immutable"))
    return causes


def _late_finalizer_causes(old_metadata: Object, new_metadata: Object) -> list[Cause]:
    old_finalizers = old_metadata.get("finalizers") or []
    added = [name for name in new_metadata.get("finalizers") or [] if name not in old_finalizers]
    if not added or not old_metadata.get("deletionTimestamp"):
        return []
    quoted = ", ".join(f'"{finalizer}"' for finalizer in added)
    rule = (
        "no new finalizers can be added if the object is being deleted, "
        f"found new finalizers []string{{{quoted}}}"
    )
    return [validation.forbidden_field_cause("metadata.finalizers", rule)]


def _pod_spec_causes(old: Object, new: Object) -> list[Cause]:
    if old.get("spec") == new.get("spec"):
        return []
    old_spec = {**old["spec"], "tolerations": None}
    new_spec = {**(new.get("spec") or {}), "tolerations": None}
    if old_spec == new_spec:
        return []
    return [
        validation.forbidden_field_cause("spec", "pod updates may not change fields other than tolerations")
    ]


def _is_unchanged(old: Object, new: Object) -> bool:
    metadata = {**new["metadata"], "resourceVersion": old["metadata"]["resourceVersion"]}
    return old == {**new, "metadata": metadata}
