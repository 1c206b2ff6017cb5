"""Compare the manifests of a sheet with a cluster, one namespace at a time."""

from collections.abc import Mapping, Sequence

from fivespot.core.bodies import value_at
from fivespot.core.names import MACHINE_KIND
from fivespot.core.tools.inventory.existing import (
    Addition,
    Existing,
    Manifest,
    addition,
    replacement,
    require_manifests,
    stored_machines,
)
from fivespot.core.tools.inventory.pattern import FleetPattern, beside_other_zone, with_value, without
from fivespot.core.tools.remarks import grouped


def sheet_addition(
    manifests: Sequence[Manifest],
    existing: Mapping[str | None, Existing],
    default: str,
    *,
    may_rename: bool,
    to_file: bool = False,
) -> Addition:
    """Return the manifests that change nothing in the cluster, in their order.

    A file gets all manifests if the cluster has one of its machines. It is then likely the next version of a
    file in Git, and Flux would delete what it lacks.

    Args:
        manifests: the providers and the machines.
        existing: by the namespace that the manifests name. One that is missing counts as empty.
        default: the namespace of the manifests that name none. They are returned without it.
        may_rename: whether the default schedule gets another name beside one of another time zone.
        to_file: whether the output goes to a file.

    Raises:
        FivespotError: no manifest is left, or a new provider would give other machines a schedule.
    """
    providers, machines, notes, follows_stored = list[Manifest](), list[Manifest](), list[str](), False
    parts = grouped(manifests, lambda it: it["metadata"].get("namespace"))
    own = {key: stored_machines(bodies, existing.get(key, Existing())) for key, bodies in parts.items()}
    is_update = to_file and any(own.values())
    for namespace, bodies in parts.items():
        stored = existing.get(namespace, Existing())
        placed = [with_value(it, "metadata.namespace", namespace or default) for it in bodies]
        wanted = [it for it in placed if it["kind"] == MACHINE_KIND]
        pattern = FleetPattern(wanted[0], tuple(it for it in placed if it["kind"] != MACHINE_KIND))
        keeps_name = not may_rename or (is_update and _schedule(wanted[0]) in map(_schedule, own[namespace]))
        pattern, renamed = (pattern, []) if keeps_name else beside_other_zone(pattern, stored.here)
        wanted = [with_value(it, "spec.schedule", pattern.machine["spec"]["schedule"]) for it in wanted]
        part = Addition(providers=pattern.providers, machines=wanted)
        found = replacement(part, stored) if is_update else addition(part, (), stored)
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


def _schedule(machine: Manifest) -> object:
    return value_at(machine, "spec", "schedule", "name")


def _key(body: Manifest) -> tuple[str, str | None, str]:
    return body["kind"], body["metadata"].get("namespace"), body["metadata"]["name"]
