"""Prepare all manifests of a fleet, and warn of what their apply replaces or duplicates in the cluster."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

import attrs

from fivespot.cli.init.rules.existing import (
    MAX_NAMES_PER_NOTE,
    SEVERAL_SCHEDULES_REMEDY,
    UNLISTED_NAMESPACES,
    Existing,
    Key,
    Manifest,
    Output,
    export_remedy,
    host_of,
    key_of,
    references_of,
    renaming_remedy,
    replaced_fields,
    stored_machines,
)
from fivespot.cli.init.rules.pattern import with_value, without
from fivespot.cli.init.rules.report import step
from fivespot.cli.init.rules.stock_schedule import StockSchedule, namesake_warnings, with_stored_schedule
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.library.statements import grouped
from fivespot.core.names import MACHINE_KIND
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names

_PREVIEW: Final = step(
    "Preview", "to preview an apply, write the output to a file, and run `5spot diff FILE`"
)
_UNREAD: Final = Existing(why_unsearched="the cluster was not read")


def output_with_apply_notes(
    manifests: Sequence[Manifest],
    existing: Mapping[str | None, Existing],
    default: str,
    stock: StockSchedule | None,
    *,
    has_schedule_column: bool = False,
) -> Output:
    """Return all manifests to print, with notes on what their apply changes in the cluster.

    The machines keep their order, and each namespace gets its providers.

    Args:
        manifests: the providers and the machines.
        existing: the stored objects, by the namespace that the manifests name. A missing namespace counts as
            empty.
        default: the namespace for manifests without `metadata.namespace`. It is not added to the output.
        stock: the options for the built-in schedule; None if the user has supplied the providers. Only the
            user's providers replace those of the cluster.
        has_schedule_column: whether each row has named its schedule.
    """
    providers: list[Manifest] = []
    machines: list[Manifest] = []
    parts = []
    for namespace, bodies in grouped(
        manifests, lambda manifest: manifest["metadata"].get("namespace")
    ).items():
        placed = [with_value(manifest, "metadata.namespace", namespace or default) for manifest in bodies]
        part = _output_of_namespace(
            placed, existing.get(namespace, _UNREAD), stock, has_schedule_column=has_schedule_column
        )
        parts.append(part)
        providers += _as_printed(part.providers, namespace)
        machines += _as_printed(part.machines, namespace)
    order = {_identity(manifest): index for index, manifest in enumerate(manifests)}
    return Output(
        providers=providers,
        machines=sorted(machines, key=lambda manifest: order[_identity(manifest)]),
        follows_stored=any(part.follows_stored for part in parts),
        notes=[each for part in parts for each in part.notes],
    )


def _as_printed(bodies: Sequence[Manifest], namespace: str | None) -> Sequence[Manifest]:
    """Remove the default namespace again, which was filled in only to compare with the stored objects."""
    if namespace:
        return bodies
    return [without(body, "metadata", "namespace") for body in bodies]


def _output_of_namespace(
    manifests: Sequence[Manifest],
    existing: Existing,
    stock: StockSchedule | None,
    *,
    has_schedule_column: bool,
) -> Output:
    wanted = Output(
        providers=[manifest for manifest in manifests if manifest["kind"] != MACHINE_KIND],
        machines=[manifest for manifest in manifests if manifest["kind"] == MACHINE_KIND],
    )
    if stock is not None:
        updated_machines = stored_machines(manifests, existing)
        wanted = with_stored_schedule(wanted, stock, stored=existing.here, updated=updated_machines)
    is_stock = stock is not None
    warnings = [
        *_apply_warnings(wanted, existing, is_stock=is_stock, has_schedule_column=has_schedule_column)
    ]
    # With a column, the file is the only source of schedules, so a stored namesake cannot be meant.
    on_namesakes = [] if has_schedule_column else namesake_warnings(wanted, existing)
    notes = [*wanted.notes, *on_namesakes, *warnings]
    if warnings:
        notes.append(_PREVIEW)
    return attrs.evolve(wanted, notes=notes)


def _apply_warnings(
    wanted: Output, existing: Existing, *, is_stock: bool, has_schedule_column: bool
) -> Iterator[Remark]:
    printed = {key_of(manifest): manifest for manifest in (*wanted.providers, *wanted.machines)}
    stored = {key_of(manifest): manifest for manifest in existing.here}
    overwritten = [key for key in printed if key in stored]
    edits = {key: _edited_fields(printed[key], stored[key]) for key in overwritten}
    for fields, keys in grouped(overwritten, edits.__getitem__).items():
        if fields:
            names = _names_by_kind([stored[key] for key in keys])
            yield warning("ApplyReplacesFields", names, f"an apply replaces {fields} of {names}")
    overwritten_machines = [stored[kind, name] for kind, name in overwritten if kind == MACHINE_KIND]
    yield from _schedule_change_warnings(
        printed, overwritten_machines, is_stock=is_stock, has_schedule_column=has_schedule_column
    )
    if deleted := [stored[key] for key in overwritten if stored[key]["metadata"].get("deletionTimestamp")]:
        text = f"the cluster is deleting {_names_by_kind(deleted)}"
        yield warning("BeingDeleted", "", text, "apply again when that has ended")
    untouched = [manifest for key, manifest in stored.items() if key not in printed]
    references = [(manifest, set(references_of(manifest))) for manifest in untouched]
    for key in map(key_of, wanted.providers):
        is_new_or_changed = key not in stored or bool(edits[key])
        followers = [manifest for manifest, keys in references if key in keys]
        if followers and is_new_or_changed:
            provider = " ".join(key)  # its kind and its name
            text = f"the new {provider} also decides for {_names_by_kind(followers)}"
            remedy = f"to avoid that, {renaming_remedy(is_stock=is_stock)}"
            yield warning("ScheduleDecidesForOthers", provider, text, remedy)
    yield from _second_machine_warnings(wanted.machines, untouched, other_namespaces=existing.elsewhere)


def _edited_fields(manifest: Manifest, stored: Manifest) -> str:
    """Name the first five fields that an apply changes. A move to another schedule has its own warning."""
    is_moved = manifest["kind"] == MACHINE_KIND and _schedule_of(manifest) != _schedule_of(stored)
    fields = replaced_fields(manifest, stored)
    return join_first_names([field for field in fields if not is_moved or field != "spec.schedule"], 5)


def _schedule_of(machine: Manifest) -> Key:
    return next(references_of(machine))


def _second_machine_warnings(
    machines: Iterable[Manifest], untouched: Iterable[Manifest], other_namespaces: Iterable[Manifest] | None
) -> Iterator[Remark]:
    """Yield a warning if an apply of `machines` gives a host a second machine, or if that is unknown.

    `untouched` are the stored objects of this namespace that the apply does not overwrite.
    """
    hosts = set(map(host_of, machines))
    others = (*untouched, *(other_namespaces or ()))
    if rivals := [manifest for manifest in others if host_of(manifest) in hosts]:
        text = "these hosts have another machine already, and an apply adds a second one"
        yield warning("ApplyAddsSecondMachine", "", f"{text}: {_names_by_kind(rivals)}")
    if other_namespaces is None:
        yield UNLISTED_NAMESPACES


def _schedule_change_warnings(
    printed: Mapping[Key, Manifest],
    machines: Sequence[Manifest],
    *,
    is_stock: bool,
    has_schedule_column: bool,
) -> Iterator[Remark]:
    """Yield a warning for the stored `machines` that would follow another schedule after the apply."""
    moves = grouped(machines, lambda each: (_schedule_of(each), _schedule_of(printed[key_of(each)])))
    for (old, new), moved in moves.items():
        if old == new:
            continue
        text = f"an apply moves {_names_by_kind(moved)} from {' '.join(old)} to {' '.join(new)}"
        kind, name = old
        # `--schedule NAME` is no remedy if the new schedule has that name already.
        if has_schedule_column or name == new[1]:
            remedy = ""
        elif len(moves) > 1:
            remedy = SEVERAL_SCHEDULES_REMEDY
        elif is_stock:
            remedy = f"to keep the old one, add --schedule {name}"
        else:  # with --like, `--schedule NAME` would give the stored schedule the hours of that file
            remedy = f"to keep the old one, {export_remedy(kind, name, moved[0]['metadata']['namespace'])}"
        yield warning("ApplyMovesMachines", "", text, remedy)


def _names_by_kind(objects: Sequence[Manifest]) -> str:
    """Name objects by kind, as in `ScheduledMachine a/desk-1, a/desk-2`."""
    by_kind = grouped(objects, lambda manifest: manifest["kind"])
    return " and ".join(
        f"{kind} {join_first_names([*map(name_of, same)], MAX_NAMES_PER_NOTE)}"
        for kind, same in by_kind.items()
    )


def _identity(body: Manifest) -> tuple[str | None, Key]:
    return body["metadata"].get("namespace"), key_of(body)
