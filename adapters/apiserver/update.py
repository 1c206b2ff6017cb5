"""Update an object: keep read-only fields, count the generation, and refuse forbidden changes."""

from fivespot.adapters.apiserver import definitions, schemas, validation
from fivespot.adapters.apiserver.deleting import settle
from fivespot.adapters.apiserver.errors import Object, Refused, conflict, invalid
from fivespot.adapters.apiserver.kinds import CRD, NAMESPACE, POD
from fivespot.adapters.apiserver.managers import RECORDED, with_manager
from fivespot.adapters.apiserver.world import ApiTarget, ApiWorld

SYSTEM = (
    "uid", "creationTimestamp", "generation", "deletionTimestamp", "deletionGracePeriodSeconds",
    "managedFields",
)  # fmt: skip
"""Metadata that only the server sets."""
_MODIFIED = "the object has been modified; please apply your changes to the latest version and try again"


def change(world: ApiWorld, target: ApiTarget, old: Object, item: Object) -> Object:
    """Replace the stored object `old` by `item`, for a PUT or a PATCH, and return the result.

    Raise Refused for a stale resourceVersion or an invalid change. An equal state changes nothing. If a
    terminating object has no finalizer and no grace period left, it is removed. A changed CRD is served anew.
    """
    kind = target.kind
    was = old["metadata"]
    given = item["metadata"]
    version = given.get("resourceVersion") or ""
    if not version and not kind.unconditional:
        cause = validation.wrong("metadata.resourceVersion", 0, "must be specified for an update")
        raise invalid(kind.group, kind.plural, target.name, cause)
    if not version.isdecimal() and version:
        raise Refused(500, "", f'strconv.ParseUint: parsing "{version}": invalid syntax')
    if version and version != was["resourceVersion"]:
        raise conflict(kind.group, kind.plural, target.name, _MODIFIED)
    new = _prepared(target, old, item)
    _check_change(world, target, old, new, item["metadata"])
    if _same(old, new):
        return old
    if target.manager and not target.subresource and kind.plural in RECORDED:
        new = with_manager(old, new, target.manager, world.now())
    metadata = new["metadata"]
    ended = metadata.get("deletionTimestamp") and not metadata.get("finalizers")
    if ended and not metadata.get("deletionGracePeriodSeconds") and kind not in (NAMESPACE, CRD):
        world.store.remove(kind.label, target.key)
        stored = new
    else:
        stored = world.store.put(kind.label, target.key, new)
    if kind is CRD and new["spec"] != old["spec"]:
        definitions.redefined(world, stored)
    settle(world)
    return stored


def _prepared(target: ApiTarget, old: Object, item: Object) -> Object:
    """Return the object to store when a client replaces `old` by `item`, with its next generation.

    Fields that the request may not write keep their old values: the server's own metadata, status in a write
    of the main resource, and spec in a write of the subresource `status`.
    """
    kind = target.kind
    was = old["metadata"]
    if target.subresource == "status" and kind.custom:
        new = {key: value for key, value in old.items() if key != "status"}
        new |= {"status": item["status"]} if "status" in item else {}
        new["metadata"] = was
        return new
    kept = (
        ("spec",) if target.subresource == "status" else ("status",) if target.version in kind.status else ()
    )
    new = {key: value for key, value in item.items() if key not in kept}
    new |= {key: old[key] for key in kept if key in old}
    # Objects are stored in one version, whichever version the client used.
    new["apiVersion"] = old["apiVersion"]
    metadata = {key: value for key, value in item["metadata"].items() if key not in SYSTEM}
    metadata |= {key: was[key] for key in ("name", *SYSTEM) if key in was}
    counted = ("spec",) if not kind.custom else tuple({*old, *new} - {"metadata", "apiVersion", "kind"})
    if kind.generation and any(old.get(key) != new.get(key) for key in counted):
        metadata["generation"] = was["generation"] + 1
    return {**new, "metadata": metadata}


def _check_change(world: ApiWorld, target: ApiTarget, old: Object, new: Object, given: Object) -> None:
    """Raise Refused if an update changes an immutable field, or makes the object invalid.

    `new` is the object to store. `given` is the metadata as the client has sent it, because `new` already has
    the old values of the immutable fields.
    """
    was = old["metadata"]
    metadata = new["metadata"]
    fixed = ("uid", *(() if was.get("deletionTimestamp") else ("deletionTimestamp",)))
    # A status write to a custom kind ignores the rest of the body, so other metadata is no error.
    causes = [
        validation.wrong(f"metadata.{field}", given[field], "field is immutable")
        for field in fixed
        if given.get(field)
        and given[field] != was.get(field)
        and not (target.subresource and target.kind.custom)
    ]
    added = [f for f in metadata.get("finalizers") or [] if f not in (was.get("finalizers") or [])]
    if added and was.get("deletionTimestamp"):
        shown = ", ".join(f'"{finalizer}"' for finalizer in added)
        rule = (
            "no new finalizers can be added if the object is being deleted, "
            f"found new finalizers []string{{{shown}}}"
        )
        causes.append(validation.banned("metadata.finalizers", rule))
    if target.kind is POD and old.get("spec") != new.get("spec"):
        before, after = ({**spec, "tolerations": None} for spec in (old["spec"], new.get("spec") or {}))
        if before != after:
            causes.append(
                validation.banned("spec", "pod updates may not change fields other than tolerations")
            )
    if causes:
        raise invalid(target.kind.group, target.kind.kind, target.name, *causes)
    if target.kind.plural == "events":
        validation.check_event_change(target.kind, old, new)
    validation.check(target.kind, new)
    schemas.check(target.kind, target.version, new, world.validate, old)


def _same(old: Object, new: Object) -> bool:
    """Whether the states differ at most in resourceVersion."""
    metadata = {**new["metadata"], "resourceVersion": old["metadata"]["resourceVersion"]}
    return old == {**new, "metadata": metadata}
