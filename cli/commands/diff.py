"""`5spot diff`: what a change of manifests would do to the fleet."""

import asyncio
import contextlib
import gc
import sys
import traceback
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Final

import attrs
import click

from fivespot.adapters.files.collector import without_garbage_collection
from fivespot.adapters.streams import drop_output
from fivespot.cli.fleets import (
    advice_last,
    load_documents,
    path_arguments,
    require_no_problems,
    require_sound,
)
from fivespot.cli.options.cluster import ClusterAccess, cluster_and_user_options
from fivespot.cli.options.election import lease_options
from fivespot.cli.options.groups import group_options
from fivespot.cli.options.instants import ZONE, follow_clock
from fivespot.cli.options.objects import MACHINE
from fivespot.cli.options.selection import selection_options
from fivespot.cli.options.time_range import range_options, time_range
from fivespot.cli.output import echo_json, echo_remarks, output_option
from fivespot.cli.terminal import console, folded_text, progress, terminal_width
from fivespot.cli.views.difference import as_json, as_markdown, as_text
from fivespot.cli.views.words import warn_unchecked
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.observation import NodeView
from fivespot.core.errors import FivespotError
from fivespot.core.names import LEADER_LEASE
from fivespot.core.text import listed
from fivespot.core.tools.doctor.checks import warning
from fivespot.core.tools.fleet import DEFAULT_NAMESPACE, Document, Fleet
from fivespot.core.tools.selection import Selection
from fivespot.core.tools.views.applying import applied, applied_pauses, in_namespace, namespaces_of
from fivespot.core.tools.views.difference import Difference, compare, shared_hosts
from fivespot.core.tools.views.edits import edited_fields, edited_specs
from fivespot.core.tools.views.first_drain import new_nodes, with_first_drains
from fivespot.core.tools.views.obstacles import Obstacles
from fivespot.core.typed_time import TypedTime

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.apply_preview import ApplyFlags, Preview

_DIFFERS: Final = 1
_FAILED: Final = 2


@attrs.frozen
class _Change:
    """The fleet before and after. `others` has the machines of the namespaces that are not compared.

    `nodes` has the plain Nodes of new machines; it is None if they were not read.
    """

    old: Fleet
    new: Fleet
    obstacles: Obstacles = attrs.field(factory=Obstacles)
    others: Fleet = attrs.field(factory=Fleet)
    guesses: tuple[str, ...] = ()
    nodes: Mapping[str, NodeView] | None = None


@click.command("diff")
@path_arguments("[OLD] NEW")
@range_options("When the change is applied.", "End of the comparison, or its duration.")
@click.option(
    "--display-tz", type=ZONE, help="Time zone of the days.  [default: that of most machines that change]"
)
@output_option("text", "markdown", "json")
@click.option(
    "--only",
    "machines",
    multiple=True,
    type=MACHINE,
    help="Compare only this machine. May be repeated.  [default: all machines]",
)
@selection_options("those in the manifests")
@click.option("--server-side", is_flag=True, help="Preview a server-side apply.  [default: client-side]")
@click.option(
    "--field-manager",
    metavar="NAME",
    help="The manager that applies, such as kustomize-controller.  [default: kubectl's]",
)
@click.option(
    "--force-conflicts",
    is_flag=True,
    help="With --server-side, take fields from other managers.  [default: fail]",
)
@cluster_and_user_options
@group_options
@lease_options(LEADER_LEASE)
def command(
    paths: tuple[str, ...],
    start: TypedTime,
    end: TypedTime,
    display_tz: str | None,
    output: str,
    selection: Selection,
    server_side: bool,
    field_manager: str | None,
    force_conflicts: bool,
    cluster: ClusterAccess,
    allowed: AllowedGroups,
    lease_name: str | None,
    lease_namespace: str,
) -> None:
    """Show what a change would do: the machines that would leave or join now, and the hours gained and lost.

    OLD and NEW are each a file, a folder, or - for standard input. Without OLD, the command reads the
    cluster, and compares it with the result of `kubectl apply` of NEW, as a dry run gives it. It changes
    nothing.

    The report names each edited field, and each protection that an owner loses. It hides values that may be
    secrets, such as the files and arguments of a bootstrap spec.

    Exit status, as for `kubectl diff`: 0 if the same machines are lent at the same times, 1 if they may not
    be, as after an edit of killIfCommands, and 2 after an error or if the selection matches no machine.
    """
    *old_paths, new_path = paths
    if len(old_paths) > 1 or paths == ("-", "-"):
        raise click.UsageError("write NEW, or OLD NEW; each is one file or folder, and only one may be -")
    if old_paths and (server_side or field_manager):
        raise click.UsageError("--server-side and --field-manager need a cluster; leave out OLD")
    if force_conflicts and not server_side:
        raise click.UsageError("--force-conflicts only works with --server-side")
    with _errors_above_one(), advice_last():
        with progress("comparing"):
            if old_paths:
                change = _from_files(old_paths[0], new_path, selection, allowed)
            else:
                from fivespot.adapters.kube.client.apply_preview import ApplyFlags  # noqa: PLC0415 - not for two paths

                lease = (lease_namespace, lease_name)
                flags = ApplyFlags(
                    server_side=server_side, field_manager=field_manager, force_conflicts=force_conflicts
                )
                change = asyncio.run(
                    _from_cluster(cluster, new_path, selection, allowed, lease=lease, flags=flags)
                )
            old, new = _selected(change.old, change.new, selection)
            begin, until = time_range(start, end, new if new.machines else old, display_tz)
            found = with_first_drains(compare(old, new, begin, until, display_tz), old, new, change.nodes)
        no_leader = (f"{each.subject}: {each.message}" for each in change.obstacles.no_leader)
        everywhere = (*change.others.machines, *change.new.machines)
        hosts = shared_hosts(everywhere, {each.key for each in new.machines})
        found = attrs.evolve(found, warnings=(*no_leader, *hosts, *found.warnings), guesses=change.guesses)
        warn_unchecked(change.obstacles.unchecked)
        if kinds := sorted({*change.old.skipped, *change.new.skipped}):
            echo_remarks([f"edits of these kinds are not listed: {', '.join(kinds)}"])
        try:
            _print(found, output)
        except BrokenPipeError:
            # `5spot diff | head` keeps its exit status.
            drop_output()
    if found.differs:
        raise click.exceptions.Exit(_DIFFERS)


@contextlib.contextmanager
def _errors_above_one() -> Iterator[None]:
    """End with status 2 after any error, even a bug: a pipeline takes status 1 for a difference."""
    try:
        yield
    except Exception as error:
        if isinstance(error, click.ClickException):
            error.show()
        elif isinstance(error, FivespotError | OSError):
            click.echo(f"Error: {error}", err=True)
        else:
            traceback.print_exc()
        raise click.exceptions.Exit(_FAILED) from error


def _documents(path: str) -> list[Document]:
    documents, problems = load_documents([path])
    require_no_problems(problems, "compared")
    return documents


def _placed(documents: list[Document], namespace: str) -> Iterator[Document]:
    """Yield the documents with a namespace. Empty the list meanwhile: they take more memory than a fleet."""
    documents.reverse()
    while documents:
        yield in_namespace(documents.pop(), namespace)


def _sound(fleet: Fleet) -> Fleet:
    """Refuse a fleet with problems. It may be empty: a change may add the first machine or drop the last."""
    require_no_problems(fleet.problems, "compared")
    return fleet


@without_garbage_collection()
def _from_files(old_path: str, new_path: str, selection: Selection, allowed: AllowedGroups) -> _Change:
    namespace = selection.namespace or DEFAULT_NAMESPACE
    old = _sound(Fleet.from_documents(_placed(_documents(old_path), namespace), allowed=allowed))
    new = _sound(applied(_placed(_documents(new_path), namespace), old, prune=True, allowed=allowed))
    if not old.machines and not new.machines:
        # "No difference" would mislead a user who has edited a schedule.
        message = (
            f"no ScheduledMachine in {old_path} or {new_path}; name folders that also have the machines, "
            "or leave out OLD to compare with the cluster"
        )
        raise click.ClickException(message)
    # Both fleets live to the end. Searching them for garbage would take a tenth of the command's time.
    gc.freeze()
    click.get_current_context().call_on_close(gc.unfreeze)
    return _Change(old, new)


async def _from_cluster(
    cluster: ClusterAccess,
    path: str,
    selection: Selection,
    allowed: AllowedGroups,
    *,
    lease: tuple[str, str | None],
    flags: "ApplyFlags",
) -> _Change:
    """Read the namespaces that the manifests have, so that the user needs no permission in others."""
    from fivespot.adapters.kube.client.apply_preview import preview_apply  # noqa: PLC0415 - not for two paths
    from fivespot.adapters.kube.client.errors import ApiError  # noqa: PLC0415
    from fivespot.adapters.kube.client.fleet import read_fleet, read_other_machines, with_providers  # noqa: PLC0415
    from fivespot.adapters.kube.doctor.obstacles import read_nodes, read_obstacles  # noqa: PLC0415

    documents = _documents(path)
    async with await cluster.connect() as gateway:
        default = selection.namespace or gateway.namespace
        named = namespaces_of((in_namespace(each, default) for each in documents), allowed)
        if not named:
            require_sound(Fleet.from_documents(documents, allowed=allowed), [path], "compared")
        scopes = [selection.scope()] if selection.namespace or selection.all_namespaces else [*named]
        whole = [Selection(namespace=each, all_namespaces=each is None) for each in scopes]
        old = _sound(_joined(*[await read_fleet(gateway, each, allowed) for each in whole]))
        edited = applied_pauses(in_namespace(each, default) for each in documents)
        placed = (in_namespace(each, default) for each in documents)
        preview = await preview_apply(gateway, placed, old, flags, scopes)
        new = applied(
            _placed(documents, default),
            old,
            prune=False,
            allowed=allowed,
            answers=preview.answers,
            client_side=not flags.server_side,
        )
        require_no_problems(new.problems or preview.refused, "compared")
        known = {each.key for each in new.providers}
        if any(each.provider_key not in known for each in new.machines):
            # It may be of a third-party kind that no stored machine uses.
            read = _sound(await with_providers(gateway, new, scopes)).providers
            unchanged = [each for each in read if each.key not in known]
            old, new = (attrs.evolve(it, providers=(*it.providers, *unchanged)) for it in (old, new))
        obstacles = await read_obstacles(gateway, new.machines, *lease)
        nodes, unread = await read_nodes(gateway, new_nodes(old, new))
        obstacles = attrs.evolve(obstacles, unchecked=(*obstacles.unchecked, *unread))
        others = Fleet()
        try:
            if None not in scopes:
                others = await read_other_machines(gateway, map(str, scopes), allowed)
        except ApiError as error:
            if {each.view.host for each in new.machines} - {each.view.host for each in old.machines}:
                unknown = warning("hosts of other namespaces", f"could not be checked: {error}", "")
                obstacles = attrs.evolve(obstacles, unchecked=(*obstacles.unchecked, unknown))
        await follow_clock(gateway)
    guesses = tuple(_guesses(preview, old, new, allowed))
    new = new.with_pauses(obstacles.pauses).with_pauses(edited)
    return _Change(old.with_pauses(obstacles.pauses), new, obstacles, others, guesses, nodes)


def _guesses(preview: "Preview", old: Fleet, new: Fleet, allowed: AllowedGroups) -> Iterator[str]:
    for why, labels in sorted(preview.guessed.items()):
        yield f"the result for {listed(sorted(labels))} is a guess: {why}"
    if preview.unrecorded:
        replaced = applied(preview.unrecorded, old, prune=True, allowed=allowed)
        if kept := edited_specs(edited_fields(new, replaced)):
            yield (
                f"kubectl apply keeps the fields that NEW leaves out of {listed(kept)}, because kubectl has "
                "recorded no earlier apply; for Flux or another server-side apply, add --server-side"
            )


def _joined(*fleets: Fleet) -> Fleet:
    return Fleet(
        machines=tuple(each for fleet in fleets for each in fleet.machines),
        providers=tuple(each for fleet in fleets for each in fleet.providers),
        problems=tuple(each for fleet in fleets for each in fleet.problems),
    )


def _selected(old: Fleet, new: Fleet, selection: Selection) -> tuple[Fleet, Fleet]:
    """Keep what the selection finds in either fleet, or a changed label would look like a removed machine."""
    found = selection.of(_joined(old, new))
    if not found.machines:
        if selection.selector or selection.namespace:
            raise click.ClickException(
                "no ScheduledMachine matches, so nothing was compared; check -n and -l"
            )
        echo_remarks(warnings=["no ScheduledMachine was compared; check -n and -l"])
    # A machine cannot join while another one has the host.
    hosts = {it.host_key for it in found.machines if it.view.host}
    sharing = (it for it in _joined(old, new).machines if it.host_key in hosts)
    machines, providers = {it.key for it in (*found.machines, *sharing)}, {it.key for it in found.providers}
    old, new = (
        Fleet(
            machines=tuple(each for each in fleet.machines if each.key in machines),
            providers=tuple(each for each in fleet.providers if each.key in providers),
        )
        for fleet in (old, new)
    )
    return old, new


def _print(found: Difference, output: str) -> None:
    if output == "json":
        echo_json(as_json(found))
    elif output == "markdown":
        click.echo("\n".join(as_markdown(found)))
    else:
        width = terminal_width(sys.stdout)
        console().print(*(folded_text(line, width) for line in as_text(found)), sep="\n", soft_wrap=True)
