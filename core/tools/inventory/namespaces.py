"""Compare the manifests of a sheet with a cluster, one namespace at a time."""

from collections.abc import Mapping, Sequence

from fivespot.core.names import MACHINE_KIND
from fivespot.core.tools.inventory.existing import Addition, Existing, Manifest, addition, require_manifests
from fivespot.core.tools.inventory.pattern import FleetPattern, beside_other_zone, with_value, without
from fivespot.core.tools.remarks import grouped


def sheet_addition(
    manifests: Sequence[Manifest], existing: Mapping[str | None, Existing], default: str, *, may_rename: bool
) -> Addition:
    """Return the manifests that change nothing in the cluster, in their order.

    Args:
        manifests: the providers and the machines.
        existing: by the namespace that the manifests name. One that is missing counts as empty.
        default: the namespace of the manifests that name none. They are returned without it.
        may_rename: whether the default schedule gets another name beside one of another time zone.

    Raises:
        FivespotError: no manifest is left, or a new provider would give other machines a schedule.
    """
    providers, machines, notes, follows_stored = list[Manifest](), list[Manifest](), list[str](), False
    for namespace, bodies in grouped(manifests, lambda it: it["metadata"].get("namespace")).items():
        stored = existing.get(namespace, Existing())
        placed = [with_value(it, "metadata.namespace", namespace or default) for it in bodies]
        wanted = [it for it in placed if it["kind"] == MACHINE_KIND]
        pattern = FleetPattern(wanted[0], tuple(it for it in placed if it["kind"] != MACHINE_KIND))
        pattern, renamed = beside_other_zone(pattern, stored.here) if may_rename else (pattern, [])
        wanted = [with_value(it, "spec.schedule", pattern.machine["spec"]["schedule"]) for it in wanted]
        found = addition(Addition(providers=pattern.providers, machines=wanted), (), stored)
        for printed, new in ((providers, found.providers), (machines, found.machines)):
            printed.extend(it if namespace else without(it, "metadata", "namespace") for it in new)
        notes += [*renamed, *found.notes]
        follows_stored |= found.follows_stored
    order = {_key(it): index for index, it in enumerate(manifests)}
    machines.sort(key=lambda it: order[_key(it)])
    whole = Addition(
        providers=providers, machines=machines, follows_stored=follows_stored, notes=[*dict.fromkeys(notes)]
    )
    require_manifests(whole)
    return whole


def _key(body: Manifest) -> tuple[str, str | None, str]:
    return body["kind"], body["metadata"].get("namespace"), body["metadata"]["name"]
