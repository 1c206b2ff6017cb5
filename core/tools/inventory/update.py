"""Prepare all manifests of a fleet, and warn of what their apply replaces or duplicates in the cluster."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import attrs

from fivespot.core.bodies import name_of
from fivespot.core.names import MACHINE_KIND
from fivespot.core.text import listed, warning
from fivespot.core.tools.inventory.existing import (
    NAMED,
    RENAME,
    Existing,
    Key,
    Manifest,
    Output,
    host_of,
    key_of,
    references_of,
    replaced_fields,
    stored_machines,
)
from fivespot.core.tools.inventory.pattern import with_value, without
from fivespot.core.tools.inventory.stock_schedule import (
    StockSchedule,
    namesake_warnings,
    with_stored_schedule,
)
from fivespot.core.tools.remarks import grouped

_PREVIEW: Final = "to preview an apply, write the output to a file, and run `5spot diff FILE`"


def update(
    manifests: Sequence[Manifest],
    existing: Mapping[str | None, Existing],
    default: str,
    stock: StockSchedule | None,
) -> Output:
    """Return all manifests to print, with notes on what their apply changes in the cluster.

    The machines keep their order, and each namespace gets its providers.

    Args:
        manifests: the providers and the machines.
        existing: the stored objects, by the namespace that the manifests name. A missing namespace counts as
            empty.
        default: the namespace of the manifests that name none. They are returned without it.
        stock: the options for the built-in schedule; None if the providers are the user's own, which do
            replace those of the cluster.
    """
    providers: list[Manifest] = []
    machines: list[Manifest] = []
    parts = []
    for namespace, bodies in grouped(manifests, lambda it: it["metadata"].get("namespace")).items():
        placed = [with_value(it, "metadata.namespace", namespace or default) for it in bodies]
        part = _in_namespace(placed, existing.get(namespace, Existing()), stock)
        parts.append(part)
        for printed, new in ((providers, part.providers), (machines, part.machines)):
            printed.extend(it if namespace else without(it, "metadata", "namespace") for it in new)
    order = {_place(it): index for index, it in enumerate(manifests)}
    return Output(
        providers=providers,
        machines=sorted(machines, key=lambda it: order[_place(it)]),
        follows_stored=any(part.follows_stored for part in parts),
        notes=[*dict.fromkeys(note for part in parts for note in part.notes)],
    )


def _in_namespace(manifests: Sequence[Manifest], existing: Existing, stock: StockSchedule | None) -> Output:
    """Return the output of `5spot init` for one namespace, with warnings of what its apply changes there.

    `stock` is set if the schedule is the built-in one. That never replaces a schedule of the cluster.
    """
    wanted = Output(
        providers=[it for it in manifests if it["kind"] != MACHINE_KIND],
        machines=[it for it in manifests if it["kind"] == MACHINE_KIND],
    )
    if stock is not None:
        wanted = with_stored_schedule(wanted, stock, existing.here, stored_machines(manifests, existing))
    warnings = [*namesake_warnings(wanted.machines, existing.here), *map(warning, _effects(wanted, existing))]
    return attrs.evolve(wanted, notes=[*wanted.notes, *warnings, *([_PREVIEW] if warnings else [])])


def _effects(wanted: Output, existing: Existing) -> Iterator[str]:
    """Yield a warning for each way in which an apply of the output would affect the cluster's objects.

    It may replace fields, change the schedule of stored machines, or give a host a second machine.
    """
    printed = {key_of(it): it for it in (*wanted.providers, *wanted.machines)}
    stored = {key_of(it): it for it in existing.here}
    both = [key for key in printed if key in stored]
    edits = {key: listed(replaced_fields(printed[key], stored[key]), 5) for key in both}
    for fields, keys in grouped(both, edits.__getitem__).items():
        if fields:
            yield f"an apply replaces {fields} of {_named([stored[key] for key in keys])}"
    yield from _moves(printed, [stored[key] for key in both if key[0] == MACHINE_KIND])
    if deleted := [stored[key] for key in both if stored[key]["metadata"].get("deletionTimestamp")]:
        yield f"the cluster is deleting {_named(deleted)}; apply again when that has ended"
    others = [it for key, it in stored.items() if key not in printed]
    for key in map(key_of, wanted.providers):
        users = [it for it in others if key in references_of(it)]
        if users and (key not in stored or edits[key]):
            yield f"the new {' '.join(key)} also decides for {_named(users)}; to avoid that, {RENAME}"
    hosts = set(map(host_of, wanted.machines))
    if rivals := [it for it in (*others, *(existing.elsewhere or ())) if host_of(it) in hosts]:
        yield f"these hosts have another machine already, and an apply adds a second one: {_named(rivals)}"
    if existing.elsewhere is None:
        yield "it is unknown whether another namespace lends these hosts: you may not list its machines"


def _moves(printed: Mapping[Key, Manifest], machines: Sequence[Manifest]) -> Iterator[str]:
    """Yield a warning for the stored machines that would follow another schedule after the apply."""
    for (kind, name), followers in grouped(machines, lambda it: next(references_of(it))).items():
        if moved := [it for it in followers if (kind, name) not in references_of(printed[key_of(it)])]:
            text = f"{_named(moved)} would no longer follow {kind} {name}"
            has_name = printed[key_of(moved[0])]["spec"]["schedule"]["name"] == name
            yield text if has_name else f"{text}; to keep it, add --schedule {name}"


def _named(objects: Sequence[Manifest]) -> str:
    """Name objects by kind, as in `ScheduledMachine a/desk-1, a/desk-2`."""
    by_kind = grouped(objects, lambda it: it["kind"])
    return " and ".join(f"{kind} {listed([*map(name_of, same)], NAMED)}" for kind, same in by_kind.items())


def _place(body: Manifest) -> tuple[str | None, Key]:
    """Return namespace, kind and name, which identify a manifest across namespaces."""
    return body["metadata"].get("namespace"), key_of(body)
