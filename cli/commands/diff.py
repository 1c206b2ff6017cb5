"""`5spot diff`: what a change of manifests would do to the fleet."""

import asyncio
import contextlib
import traceback
from collections.abc import Iterator
from typing import Final

import click

from fivespot.cli.fleets import load_documents, path_arguments, require_no_problems, require_sound
from fivespot.cli.options.cluster import ClusterAccess, acting_as_option, cluster_options
from fivespot.cli.options.groups import group_options
from fivespot.cli.options.instants import ZONE, follow_clock
from fivespot.cli.options.objects import MACHINE
from fivespot.cli.options.selection import selection_options
from fivespot.cli.options.time_range import range_options, time_range
from fivespot.cli.output import echo_json, output_option
from fivespot.cli.terminal import console, drop_output, progress
from fivespot.cli.views.difference import as_json, as_markdown, as_text
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.errors import FivespotError
from fivespot.core.fleet import DEFAULT_NAMESPACE, Document, Fleet
from fivespot.core.selection import Selection
from fivespot.core.typed_time import TypedTime
from fivespot.core.views.applying import applied, in_namespace, namespaces_of
from fivespot.core.views.difference import Difference, compare

_DIFFERS: Final = 1
_FAILED: Final = 2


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
@cluster_options
@acting_as_option
@group_options
def command(
    paths: tuple[str, ...],
    start: TypedTime,
    end: TypedTime,
    display_tz: str | None,
    output: str,
    selection: Selection,
    cluster: ClusterAccess,
    allowed: AllowedGroups,
) -> None:
    """Show what a change would do: the machines that would leave or join right now, and the hours gained and lost.

    OLD and NEW are each a file, a folder, or - for standard input. Without OLD, the command reads the cluster, and compares it
    with the result of `kubectl apply` of NEW. It changes nothing.

    Exit status, as for `kubectl diff`: 0 if the same machines are lent at the same times, 1 if not, 2 after an error.
    """
    *old_paths, new_path = paths
    if len(old_paths) > 1 or paths == ("-", "-"):
        message = "write NEW, or OLD NEW; each is one file or folder, and only one may be -"
        raise click.UsageError(message)
    with _errors_above_one():
        with progress("comparing"):
            if old_paths:
                old, new = _from_files(old_paths[0], new_path, selection, allowed)
            else:
                old, new = asyncio.run(_from_cluster(cluster, new_path, selection, allowed))
            old, new = _selected(old, new, selection)
            begin, until = time_range(start, end, new if new.machines else old, display_tz)
            found = compare(old, new, begin, until, display_tz)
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
    """Yield the documents with a namespace. Empty the list on the way, because documents take more memory than a fleet."""
    documents.reverse()
    while documents:
        yield in_namespace(documents.pop(), namespace)


def _sound(fleet: Fleet) -> Fleet:
    """Refuse a fleet with problems. It may be empty: a change may add the first machine, or remove the last one."""
    require_no_problems(fleet.problems, "compared")
    return fleet


def _from_files(
    old_path: str, new_path: str, selection: Selection, allowed: AllowedGroups
) -> tuple[Fleet, Fleet]:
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
    return old, new


async def _from_cluster(
    cluster: ClusterAccess, path: str, selection: Selection, allowed: AllowedGroups
) -> tuple[Fleet, Fleet]:
    """Read the namespaces that the manifests have, so that the user needs no permission in others."""
    from fivespot.adapters.kube.client.fleet import read_fleet, with_providers  # noqa: PLC0415 - not for two paths

    documents = _documents(path)
    async with await cluster.connect() as gateway:
        default = selection.namespace or gateway.namespace
        named = namespaces_of((in_namespace(each, default) for each in documents), allowed)
        if not named:
            require_sound(Fleet.from_documents(documents, allowed=allowed), [path], "compared")
        scopes = [selection.scope()] if selection.namespace or selection.all_namespaces else [*named]
        whole = [Selection(namespace=each, all_namespaces=each is None) for each in scopes]
        old = _sound(_joined(*[await read_fleet(gateway, each, allowed) for each in whole]))
        new = _sound(applied(_placed(documents, default), old, prune=False, allowed=allowed))
        known = {each.key for each in new.providers}
        if any(each.provider_key not in known for each in new.machines):
            # It may be of a third-party kind that no stored machine uses.
            listed = _sound(await with_providers(gateway, new, scopes)).providers
            new = _joined(new, Fleet(providers=tuple(each for each in listed if each.key not in known)))
        await follow_clock(gateway)
    return old, new


def _joined(*fleets: Fleet) -> Fleet:
    return Fleet(
        machines=tuple(each for fleet in fleets for each in fleet.machines),
        providers=tuple(each for fleet in fleets for each in fleet.providers),
        problems=tuple(each for fleet in fleets for each in fleet.problems),
    )


def _selected(old: Fleet, new: Fleet, selection: Selection) -> tuple[Fleet, Fleet]:
    """Keep what the selection finds in either fleet. Otherwise, a changed label would look like a removed machine."""
    found = selection.of(_joined(old, new))
    if not found.machines:
        click.echo("warning: no ScheduledMachine was compared; check -n and -l", err=True)
    machines, providers = {each.key for each in found.machines}, {each.key for each in found.providers}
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
        console().print(*as_text(found), sep="\n", soft_wrap=True)
