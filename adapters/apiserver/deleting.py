"""Delete objects: finalizers, grace periods, preconditions, and the contents of namespaces and definitions.

There is no garbage collector: dependents stay. The policy `Orphan` removes their owner reference at once.
"""

from typing import Any

from fivespot.adapters.apiserver import definitions
from fivespot.adapters.apiserver.definitions import CLEANUP
from fivespot.adapters.apiserver.errors import NotUnderstood, Object, bad_request, conflict, details, invalid
from fivespot.adapters.apiserver.kinds import CRD, NAMESPACE, POD
from fivespot.adapters.apiserver.world import ApiTarget, ApiWorld

_OPTIONS = {"apiVersion", "kind", "preconditions", "gracePeriodSeconds", "propagationPolicy"}
_POLICIES = {"Foreground": "foregroundDeletion", "Orphan": "orphan", "Background": ""}


def delete(world: ApiWorld, target: ApiTarget, options: Object) -> Object:
    """DELETE: return the marked object or the removed pod. For other removed objects, return a Status.

    This also removes each terminating namespace or CRD that is now empty.
    """
    response = _delete(world, target, options)
    settle(world)
    return response


def _delete(world: ApiWorld, target: ApiTarget, options: Object) -> Object:
    """Remove an object, or only mark it as deleted if it has finalizers or a grace period.

    A repeated deletion can only shorten the grace period. A namespace or CRD is marked, and its objects are
    deleted. The finalizer of a propagation policy is added and processed at once, because this server has no
    garbage collector.
    """
    transient = _finalizer(options)
    item = world.current(target)
    _preconditions(target, item, options.get("preconditions") or {})
    if target.kind in (NAMESPACE, CRD):
        return _empty(world, target, item)
    grace = _grace(target, item, options.get("gracePeriodSeconds"))
    metadata = item["metadata"]
    marked = "deletionTimestamp" in metadata
    finalizers = list(metadata.get("finalizers") or [])
    if marked:
        transient = ""
        before = metadata.get("deletionGracePeriodSeconds") or 0
        if grace >= before > 0 or (finalizers and not before):
            return item
    elif transient:
        finalizers.append(transient)
    ends = not finalizers and not grace
    if ends and target.kind is not POD:
        world.store.remove(target.kind.label, target.key)
        return _success(target, item)
    metadata = {**metadata, "deletionTimestamp": world.later(grace), "deletionGracePeriodSeconds": grace}
    metadata |= {"finalizers": finalizers} if finalizers else {}
    metadata |= {"generation": metadata["generation"] + 1} if "generation" in metadata and not marked else {}
    stored = world.store.put(target.kind.label, target.key, {**item, "metadata": metadata})
    if ends:
        # The real server marks a pod before its removal, even without a grace period. Watches see both steps.
        return world.store.remove(target.kind.label, target.key)
    if transient:
        _collected(world, target, stored, transient)
    return stored


def _finalizer(options: Object) -> str:
    """Return the finalizer that implements the propagation policy, or an empty text.

    Raise Refused for invalid DeleteOptions, and NotUnderstood for options that this server does not support.
    """
    if unknown := set(options) - _OPTIONS:
        raise NotUnderstood(f"deletion with {unknown}")
    if (named := options.get("kind") or "DeleteOptions") != "DeleteOptions":
        raise bad_request(f'no kind "{named}" is registered for version "{options.get("apiVersion")}"')
    policy = options.get("propagationPolicy") or "Background"
    if policy not in _POLICIES:
        rule = 'supported values: "Foreground", "Background", "Orphan", "nil"'
        cause = ("FieldValueNotSupported", "propagationPolicy", f'Unsupported value: "{policy}": {rule}')
        raise invalid("meta.k8s.io", "DeleteOptions", "", cause)
    return _POLICIES[policy]


def settle(world: ApiWorld) -> None:
    """Remove the terminating namespaces and CRDs that have no objects or other finalizers left.

    It runs after each deletion and update, in place of the real cluster's controllers. `world.ending` lists
    the terminating ones.
    """
    for label, key in list(world.ending):
        item = world.store.get(label, key)
        crd = label == CRD.label
        finalizers = [] if item is None else item["metadata"].get("finalizers") or []
        if set(finalizers) - {CLEANUP} or any(
            _belongs(target, key[1], crd=crd) for target in world.targets()
        ):
            continue
        world.ending.remove((label, key))
        world.store.remove(label, key)
        if crd:
            definitions.undefined(world, key[1])


def _empty(world: ApiWorld, target: ApiTarget, item: Object) -> Object:
    """Mark a namespace or a CRD as terminating, delete all objects in it, and return the marked object."""
    if item["metadata"].get("deletionTimestamp"):
        return item
    crd = target.kind is CRD
    metadata = {**item["metadata"], "deletionTimestamp": world.now()}
    status: dict[str, Any] = {**item["status"], **({} if crd else {"phase": "Terminating"})}
    if crd:
        metadata["finalizers"] = [*(metadata.get("finalizers") or []), CLEANUP]
        said = "CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon"
        ending = world.condition("Terminating", "InstanceDeletionPending", said)
        status["conditions"] = [*(status.get("conditions") or []), ending]
    marked = world.store.put(target.kind.label, target.key, {**item, "metadata": metadata, "status": status})
    world.ending.append((target.kind.label, target.key))
    for content in list(world.targets()):
        if _belongs(content, target.name, crd=crd):
            _delete(world, content, {})
    return marked


def _belongs(content: ApiTarget, name: str, *, crd: bool) -> bool:
    """Whether an object is in the namespace `name`; with `crd`, whether the CRD `name` defines its kind."""
    return content.kind.label == name if crd else content.kind.namespaced and content.namespace == name


def _grace(target: ApiTarget, item: Object, info: int | None) -> int:
    """Return the grace period of a deletion in seconds; 0 for everything but pods.

    `info` is the request's `gracePeriodSeconds`; None takes the pod's own. A pod that has ended or has no
    Node gets 0, because no kubelet has to stop it.
    """
    if target.kind is not POD:
        return 0
    spec = item["spec"]
    metadata = item["metadata"]
    if info is None:
        info = metadata.get("deletionGracePeriodSeconds", spec.get("terminationGracePeriodSeconds", 30))
    ended = item["status"].get("phase") in ("Succeeded", "Failed")
    return 0 if ended or not spec.get("nodeName") else 1 if info < 0 else info


def _preconditions(target: ApiTarget, item: Object, wanted: Object) -> None:
    """Raise a Conflict if the object's uid or resourceVersion is not the `wanted` one."""
    if unknown := set(wanted) - {"uid", "resourceVersion"}:
        raise NotUnderstood(f"preconditions on {unknown}")
    kind = target.kind
    metadata = item["metadata"]
    for field, shown, happened in (
        ("uid", "UID", "deleted and then recreated"),
        ("resourceVersion", "ResourceVersion", "modified"),
    ):
        info = wanted.get(field)
        stored = metadata[field]
        if not info or info == stored:
            continue
        if kind in (NAMESPACE, CRD):
            first = "P" if kind is NAMESPACE else "p"
            why = (
                f"{first}recondition failed: {shown} in precondition: {info}, {shown} in object meta: "
                f"{stored}"
            )
            raise conflict(kind.group, kind.plural, target.name, why)
        why = (
            f"the {shown} in the precondition ({info}) does not match the {shown} in record ({stored}). "
            f"The object might have been {happened}"
        )
        raise conflict(kind.group, kind.kind, target.name, why)


def _collected(world: ApiWorld, target: ApiTarget, stored: Object, finalizer: str) -> None:
    """Do the garbage collector's work: remove owner references to `stored`, and then its `finalizer`.

    Only the policy `Orphan` is supported. Foreground deletion with dependents raises NotUnderstood.
    """
    uid = stored["metadata"]["uid"]
    for other in list(world.targets()):
        item = world.current(other)
        owners = item["metadata"].get("ownerReferences") or []
        others = [owner for owner in owners if owner.get("uid") != uid]
        if others == owners:
            continue
        if finalizer != _POLICIES["Orphan"]:
            raise NotUnderstood(f"deletion of an object with dependents by {finalizer}")
        metadata = {**item["metadata"], "ownerReferences": others}
        world.store.put(other.kind.label, other.key, {**item, "metadata": metadata})
    left = [name for name in stored["metadata"]["finalizers"] if name != finalizer]
    if left or stored["metadata"]["deletionGracePeriodSeconds"]:
        metadata = {**stored["metadata"], "finalizers": left}
        world.store.put(target.kind.label, target.key, {**stored, "metadata": metadata})
    else:
        world.store.remove(target.kind.label, target.key)


def _success(target: ApiTarget, item: Object) -> Object:
    """Return the Status with which the server confirms that it has removed `item`."""
    kind = target.kind
    about = details(target.name, kind.group, kind.plural, uid=item["metadata"]["uid"])
    return {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "details": about}


def remove_pod(world: ApiWorld, target: ApiTarget, options: Object) -> None:
    """Delete an evicted pod, after setting its condition DisruptionTarget."""
    item = world.current(target)
    _preconditions(target, item, options.get("preconditions") or {})
    reason = world.condition("DisruptionTarget", "EvictionByEvictionAPI", "Eviction API: evicting")
    others = [c for c in item["status"].get("conditions") or [] if c["type"] != reason["type"]]
    status = {**item["status"], "conditions": [*others, reason]}
    world.store.put(target.kind.label, target.key, {**item, "status": status})
    wanted = {key: value for key, value in (options.get("preconditions") or {}).items() if key == "uid"}
    delete(world, target, {**options, "preconditions": wanted})
