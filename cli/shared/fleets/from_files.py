"""For commands that read manifests: PATH, `-f` and `-k`, loading, and refusing a fleet with problems."""

import contextlib
import functools
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, Final, cast

import attrs
import click

from fivespot.adapters.options import F
from fivespot.cli.shared.printing.terminal import progress
from fivespot.core.errors import Denial, FivespotError
from fivespot.core.public.remarks import Remark, attach_remarks, info
from fivespot.core.texts.phrases import count_with_noun
lazy from fivespot.adapters.files.collector import without_garbage_collection
lazy from fivespot.adapters.files.fleet import Contents, read_contents
lazy from fivespot.adapters.files.paths import Text
lazy from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
lazy from fivespot.core.library.fleet import Fleet, Problem
lazy from fivespot.core.library.provider_copies import differing_copy_notes
lazy from fivespot.core.library.selection import missing_namespace_warnings

PATH: Final = click.Path(allow_dash=True, readable=False)
"""The click type of a path, for shell completion. `load_documents` reports a path that cannot be read."""


def kustomize_option(command: F) -> F:
    """Add the flag `-k` to a command whose paths are arguments. The command gets it as `kustomize`."""
    return click.option(
        "--kustomize",
        "-k",
        is_flag=True,
        help="Build each folder that has a kustomization.yaml, with kustomize or kubectl.  "
        "[default: read the files as they are]",
    )(command)


def path_arguments(metavar: str, *, required: bool = True) -> Callable[[F], F]:
    """Add `-k`, and `paths` as arguments or with `-f`: files, folders, or `-` for standard input."""

    def decorate(command: F) -> F:
        @click.argument("paths", nargs=-1, type=PATH, metavar=metavar)
        @click.option(
            "--file",
            "-f",
            "files",
            multiple=True,
            type=PATH,
            help="A path, as for kubectl. May be repeated.  [default: the arguments]",
        )
        @kustomize_option
        @functools.wraps(command)
        def gathered(*args: Any, paths: tuple[str, ...], files: tuple[str, ...], **others: Any) -> Any:
            # Click does not keep the order between options and arguments, and it matters for `diff`.
            if paths and files:
                raise click.UsageError("write -f before every path, or before none")
            if required and not (paths or files):
                raise click.MissingParameter(param_hint=repr(metavar), param_type="argument")
            return command(*args, paths=paths or files, **others)

        return cast("F", gathered)

    return decorate


def file_options(command: F) -> F:
    """Add `-f PATH` and `-k DIR` to a command whose arguments are not paths.

    The command gets the values of both options as `paths`, which may be empty, and the flag `kustomize`.
    """

    @click.option(
        "--file",
        "-f",
        "paths",
        multiple=True,
        type=PATH,
        metavar="PATH",
        help="Manifests, or the output of `kubectl get fivespot -A -o yaml`. - is standard input. "
        "May be repeated.  [default: none]",
    )
    @click.option(
        "--kustomize",
        "-k",
        multiple=True,
        type=PATH,
        metavar="DIR",
        help="Build this folder with kustomize or kubectl, and read the result. May be repeated.  "
        "[default: none]",
    )
    @functools.wraps(command)
    def gathered(*args: Any, paths: tuple[str, ...], kustomize: tuple[str, ...], **others: Any) -> Any:
        return command(*args, paths=(*kustomize, *paths), kustomize=bool(kustomize), **others)

    return cast("F", gathered)


def load_documents(
    paths: Sequence[str],
    on_text: Callable[[Text], None] | None = None,
    *,
    kustomize: bool,
    as_deployed: bool = True,
) -> Contents:
    """Read manifests of all kinds, as `read_contents` does. `on_text` gets the text of each file."""
    with progress("reading manifests"):
        return read_contents(paths, kustomize=kustomize, as_deployed=as_deployed, seen=on_text)


def load_fleet(
    paths: Sequence[str],
    allowed: AllowedGroups | None = None,
    scope: str | None = None,
    *,
    kustomize: bool,
    as_deployed: bool = True,
) -> Fleet:
    """Read manifests. The fleet's `remarks` name the files and the kinds that were left out.

    Args:
        paths: files, folders, or `-` for standard input.
        allowed: the API groups whose kinds machines may use; None for the defaults.
        scope: the value of the command's `-n`, if any. It only serves to warn that `-n` does not select the
            objects that have no namespace.
        kustomize: as for `read_contents`.
        as_deployed: as for `read_contents`.
    """
    with progress("reading manifests"), without_garbage_collection():
        contents = load_documents(paths, kustomize=kustomize, as_deployed=as_deployed)
        fleet = Fleet.from_documents(
            contents.documents, contents.problems, allowed or DEFAULT_GROUPS, strict=False
        )
        remarks = [*contents.remarks, *missing_namespace_warnings(contents.documents, scope)]
        del contents  # free the documents now, so that the next garbage collection need not scan them
    if fleet.skipped:
        counts = ", ".join(f"{count} {kind}" for kind, count in fleet.skipped.items())
        remarks.append(info("KindsSkipped", "", f"skipped objects of other kinds: {counts}"))
    return attrs.evolve(fleet, remarks=tuple(remarks))


@contextlib.contextmanager
def explained_by(remarks: Iterable[Remark]) -> Iterator[None]:
    """Attach the remarks of a reader to a refusal in the block: a file that was left out may be its cause."""
    try:
        yield
    except (FivespotError, click.ClickException) as error:
        attach_remarks(error, remarks)
        raise


class ProblemsFound(click.ClickException):
    """Ends a command whose input has problems. `denial` is that of the first problem that has one."""

    def __init__(self, problems: Sequence[Problem], done: str) -> None:
        super().__init__(f"{count_with_noun(len(problems), 'problem')}; nothing was {done}")
        self.denial: Denial | None = next(filter(None, (each.denial for each in problems)), None)


def require_valid_fleet(fleet: Fleet, paths: Sequence[str], done: str) -> None:
    """Refuse a fleet that has a problem or is empty: a preview of a part of the fleet would mislead.

    `done` is as for `require_no_problems`.

    Raises:
        click.ClickException: exit status 1, after all problems were printed.
    """
    require_no_fleet_problems(fleet, done)
    require_nonempty_fleet(fleet, paths)


def require_no_fleet_problems(fleet: Fleet, done: str) -> None:
    """As `require_no_problems`, with the notes that need the rest of the fleet."""
    require_no_problems(fleet.problems, done, differing_copy_notes(fleet))


def require_no_problems(problems: Sequence[Problem], done: str, notes: Sequence[Remark] = ()) -> None:
    """Print the problems with the input, and end the command if there is one. The error carries the `notes`.

    `done` is a past participle such as `simulated`, for the message `nothing was simulated`.
    """
    for problem in problems:
        click.echo(str(problem), err=True)
    if problems:
        error = ProblemsFound(problems, done)
        attach_remarks(error, notes)
        raise error


def require_nonempty_fleet(fleet: Fleet, paths: Sequence[str]) -> None:
    """Refuse an empty fleet. Otherwise, a wrong path would look like a fleet without problems.

    Raises:
        click.ClickException: neither a machine nor a provider was read.
    """
    if not fleet.machines and not fleet.providers and not fleet.problems:
        where = ", ".join("standard input" if path == "-" else path for path in paths)
        raise click.ClickException(f"no ScheduledMachine and no provider in {where}; check the path")
