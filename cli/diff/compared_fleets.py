"""The two fleets that `5spot diff` compares: from two paths, or from a cluster and a path."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime

import attrs
import click

from fivespot.adapters.files.collector import without_garbage_collection
from fivespot.adapters.files.fleet import Contents
from fivespot.cli.diff.rules.applying import (
    applied,
    applied_pauses,
    in_namespace,
    machine_keys,
    namespaces_of,
)
from fivespot.cli.diff.rules.edits import edited_fields, edited_specs
from fivespot.cli.diff.rules.first_drain import new_nodes
from fivespot.cli.shared.fleets.from_files import (
    explained_by,
    load_documents,
    require_no_fleet_problems,
    require_no_problems,
    require_valid_fleet,
)
from fivespot.cli.shared.health.rules.obstacles import Obstacles
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.options.instants import current_time
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.observation import NodeView
from fivespot.core.errors import denial_of
from fivespot.core.library.fleet import DEFAULT_NAMESPACE, Document, Fleet
from fivespot.core.library.selection import Selection
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names
lazy from fivespot.adapters.kube.client.errors import ApiError
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.cli.diff.apply_preview import ApplyFlags, Preview, preview_apply
lazy from fivespot.cli.shared.fleets.in_cluster import read_fleet, read_other_machines, with_providers
lazy from fivespot.cli.shared.health.obstacles import read_nodes, read_obstacles


@attrs.frozen
class FleetChange:
    """The fleet before and after a change of manifests.

    Attributes:
        now: the present; with a cluster, by its clock.
        remarks: on the files that were left out, or on the results that are only a guess.
        unselected_machines: the machines of the namespaces that are not compared.
        written: `namespace/name` of the machines in the manifests, if a cluster keeps the others.
        nodes: the plain Nodes of new machines, by name; None if they were not read.
    """

    old: Fleet
    new: Fleet
    now: datetime
    remarks: tuple[Remark, ...] = ()
    obstacles: Obstacles = attrs.field(factory=Obstacles)
    unselected_machines: Fleet = attrs.field(factory=Fleet)
    written: frozenset[str] = frozenset()
    nodes: Mapping[str, NodeView] | None = None


def _documents_of(contents: Contents) -> list[Document]:
    require_no_problems(contents.problems, "compared")
    return contents.documents


def _consume_into_namespace(documents: list[Document], namespace: str) -> Iterator[Document]:
    """Yield each document, with `namespace` filled in if it has none. This empties the list `documents`.

    That frees memory early: the documents take more of it than the fleet that is made from them.
    """
    documents.reverse()
    while documents:
        yield in_namespace(documents.pop(), namespace)


def _checked_fleet(fleet: Fleet) -> Fleet:
    """Return the fleet, or end the command if it has problems.

    An empty fleet is accepted: a change may add the first machine or drop the last.
    """
    require_no_fleet_problems(fleet, "compared")
    return fleet


@without_garbage_collection()
def from_files(
    old_path: str, new_path: str, selection: Selection, allowed: AllowedGroups, *, kustomize: bool
) -> FleetChange:
    """Return the change from the manifests at `old_path` to those at `new_path`.

    An object that `new_path` lacks counts as deleted.
    """
    namespace = selection.namespace or DEFAULT_NAMESPACE
    remarks: list[Remark] = []

    def documents_in(path: str) -> Iterator[Document]:
        contents = load_documents([path], kustomize=kustomize)
        remarks.extend(contents.remarks)
        return _consume_into_namespace(_documents_of(contents), namespace)

    with explained_by(remarks):
        old = _checked_fleet(Fleet.from_documents(documents_in(old_path), allowed=allowed, strict=False))
        new = _checked_fleet(applied(documents_in(new_path), old, prune=True, allowed=allowed))
        if not old.machines and not new.machines:
            # Without machines, the report would show no changed hours, even after an edit of a schedule.
            message = (
                f"no ScheduledMachine in {old_path} or {new_path}; name folders that also have the machines, "
                "or leave out OLD to compare with the cluster"
            )
            raise click.ClickException(message)
    return FleetChange(old, new, current_time(), tuple(remarks))


async def from_cluster(
    cluster: ClusterAccess,
    path: str,
    contents: Contents,
    selection: Selection,
    allowed: AllowedGroups,
    *,
    flags: ApplyFlags,
) -> FleetChange:
    """Return the change that applying the `contents` of `path` would make, by dry runs in the cluster."""
    documents = _documents_of(contents)
    async with cluster.open() as connection:
        gateway = connection.gateway
        default_namespace = selection.namespace or gateway.namespace
        scopes = _namespaces_to_compare(documents, path, selection, default_namespace, allowed)
        selections = [Selection(namespace=each, all_namespaces=each is None) for each in scopes]
        old = _checked_fleet(_joined(*[await read_fleet(gateway, each, allowed) for each in selections]))
        pauses_in_manifests = applied_pauses(in_namespace(each, default_namespace) for each in documents)
        written = machine_keys(in_namespace(each, default_namespace) for each in documents)
        namespaced_documents = (in_namespace(each, default_namespace) for each in documents)
        preview = await preview_apply(connection, namespaced_documents, old, flags, scopes)
        new = applied(
            _consume_into_namespace(documents, default_namespace),
            old,
            prune=False,
            allowed=allowed,
            answers=preview.answers,
            client_side=not flags.server_side,
        )
        require_no_fleet_problems(new, "compared")
        require_no_problems(preview.refused, "compared")
        old, new = await _with_missing_providers(gateway, old, new, scopes)
        obstacles = await read_obstacles(connection, new.machines)
        nodes, node_warnings = await read_nodes(connection, new_nodes(old, new))
        others, host_warnings = await _read_unselected_machines(gateway, old, new, scopes, allowed)
        obstacles = attrs.evolve(obstacles, unread=(*obstacles.unread, *node_warnings, *host_warnings))
        now = await connection.now()
    guesses = tuple(_guess_warnings(preview, old, new, allowed))
    new = new.with_pauses(obstacles.pauses).with_pauses(pauses_in_manifests)
    return FleetChange(
        old.with_pauses(obstacles.pauses), new, now, guesses, obstacles, others, written, nodes
    )


def _namespaces_to_compare(
    documents: list[Document], path: str, selection: Selection, default_namespace: str, allowed: AllowedGroups
) -> list[str | None]:
    """Return the namespace that the user has selected, or `[None]` for all namespaces.

    Without such a selection, return the namespaces of the `documents`, so that the user needs no permission
    in other namespaces.
    """
    named_namespaces = namespaces_of((in_namespace(each, default_namespace) for each in documents), allowed)
    if not named_namespaces:
        # The documents have no valid machine or provider. This call ends the command, and says why.
        require_valid_fleet(
            Fleet.from_documents(documents, allowed=allowed, strict=False), [path], "compared"
        )
    if selection.namespace or selection.all_namespaces:
        return [selection.scope()]
    return [*named_namespaces]


async def _read_unselected_machines(
    gateway: Gateway, old: Fleet, new: Fleet, scopes: Sequence[str | None], allowed: AllowedGroups
) -> tuple[Fleet, tuple[Remark, ...]]:
    """Return the machines outside the compared namespaces `scopes`, and warnings about a failed read.

    Such a machine may have the same host as a machine that the change from `old` to `new` adds. So a failed
    read causes a warning only if the change adds a host.
    """
    compares_all_namespaces = None in scopes
    if compares_all_namespaces:
        return Fleet(), ()
    try:
        return await read_other_machines(gateway, map(str, scopes), allowed), ()
    except ApiError as error:
        old_hosts = {each.view.host for each in old.machines}
        adds_host = any(each.view.host not in old_hosts for each in new.machines)
        if not adds_host:
            return Fleet(), ()
        text = f"could not be checked: {error}"
        return Fleet(), (
            warning("CouldNotCheck", "hosts of other namespaces", text, denial=denial_of(error)),
        )


async def _with_missing_providers(
    gateway: Gateway, old: Fleet, new: Fleet, scopes: Sequence[str | None]
) -> tuple[Fleet, Fleet]:
    """If a machine of `new` names a provider that `new` lacks, read the missing ones into both fleets.

    The first read of the cluster skips each third-party kind of provider that no stored machine uses.
    """
    known = {provider.key for provider in new.providers}
    if all(machine.provider_key in known for machine in new.machines):
        return old, new
    stored = _checked_fleet(await with_providers(gateway, new, scopes)).providers
    missing = [provider for provider in stored if provider.key not in known]
    return (
        attrs.evolve(old, providers=(*old.providers, *missing)),
        attrs.evolve(new, providers=(*new.providers, *missing)),
    )


def _guess_warnings(preview: Preview, old: Fleet, new: Fleet, allowed: AllowedGroups) -> Iterator[Remark]:
    """Yield warnings about the objects whose result is a guess, and about the fields that kubectl keeps."""
    for why, labels in sorted(preview.guessed.items()):
        names = join_first_names(labels)
        yield warning(
            "ResultGuessed",
            names,
            f"the result for {names} is a guess: {why}",
            denial=preview.denial_by_reason.get(why),
        )
    if preview.unrecorded:
        # `new` is kubectl's result. In `replaced`, the manifests replace the stored specs instead. So the two
        # differ in the fields that kubectl keeps.
        replaced = applied(preview.unrecorded, old, prune=True, allowed=allowed)
        if kept := edited_specs(edited_fields(new, replaced)):
            names = join_first_names(kept)
            text = (
                f"kubectl apply keeps the fields that NEW leaves out of {names}, because kubectl has "
                "recorded no earlier apply"
            )
            remedy = "for Flux or another server-side apply, add --server-side"
            yield warning("FieldsKept", names, text, remedy)


def _joined(*fleets: Fleet) -> Fleet:
    return Fleet(
        machines=tuple(each for fleet in fleets for each in fleet.machines),
        providers=tuple(each for fleet in fleets for each in fleet.providers),
        problems=tuple(each for fleet in fleets for each in fleet.problems),
    )


def selected(old: Fleet, new: Fleet, selection: Selection) -> tuple[Fleet, Fleet]:
    """Return both fleets, reduced to the objects that the selection matches in either of them.

    If each fleet were filtered alone, a changed label would look like a removed machine.
    """
    matching = selection.of(_joined(old, new))
    if not matching.machines and (selection.selector or selection.namespace):
        raise click.ClickException("no ScheduledMachine matches, so nothing was compared; check -n and -l")
    # Also keep each machine that shares its host with a matching machine: only one of the two can join.
    hosts = {machine.host_key for machine in matching.machines if machine.view.host}
    sharing_host = (machine for machine in _joined(old, new).machines if machine.host_key in hosts)
    machine_keys = {machine.key for machine in (*matching.machines, *sharing_host)}
    provider_keys = {provider.key for provider in matching.providers}

    def reduced(fleet: Fleet) -> Fleet:
        return Fleet(
            machines=tuple(each for each in fleet.machines if each.key in machine_keys),
            providers=tuple(each for each in fleet.providers if each.key in provider_keys),
        )

    return reduced(old), reduced(new)
