"""`5spot lint`: what admission would refuse, and what a person should know."""

import sys
from collections import Counter

import click

from fivespot.cli.shared.fleets.from_files import load_fleet, path_arguments, require_nonempty_fleet
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import TIME, current_time, instant_of
from fivespot.cli.shared.options.selection import selection_options
from fivespot.cli.shared.printing.output import echo_json, output_option
from fivespot.cli.shared.printing.remarks import remark_as_json
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.agent.config.dead_entries import never_matches
from fivespot.core.library.linting import lint
from fivespot.core.library.linting.repeats import as_lines
from fivespot.core.library.selection import Selection
from fivespot.core.public.remarks import Level
from fivespot.core.texts.phrases import count_with_noun
from fivespot.core.times.typed_time import TypedTime
lazy from fivespot.core.api.allowed import AllowedGroups


@click.command("lint")
@path_arguments("PATH...")
@click.option(
    "--strict",
    is_flag=True,
    help="Exit with status 1 also if there are only warnings.  [default: only if there are errors]",
)
@click.option(
    "--at", type=TIME, default="now", show_default=True, help="Check the dates of schedules as of this time."
)
@selection_options("all namespaces", labels=False)
@output_option("text", "json")
@group_options
@click.pass_obj
def command(
    log: RemarkLog,
    paths: tuple[str, ...],
    kustomize: bool,
    strict: bool,
    at: TypedTime,
    selection: Selection,
    output: str,
    allowed: AllowedGroups,
) -> None:
    """Find what a cluster would refuse, and what may surprise you.

    PATH is a file, a folder with everything below it, or - for standard input.

    Each finding names the file, line, object and field. An error means that a cluster refuses the object. A
    warning means that the cluster accepts it, but the effect may surprise you, or that a file was not read. A
    note explains how 5-Spot reads a value, or names a doubt that only you can settle. It changes no exit
    status.

    A finding that more than three objects have is printed once, with a count and some of their places.
    In a pipe, each error and warning has its own line. -o json lists each finding, with its code.

    Exit status: 0 without errors, 1 with errors or if PATH has no object of 5-Spot.
    """
    whole = load_fleet(paths, allowed, selection.scope(), kustomize=kustomize, as_deployed=False)
    log.add(whole.remarks)
    fleet = selection.of(whole)
    namespace = selection.scope()
    require_nonempty_fleet(
        fleet, [f"namespace {namespace} of {path}" for path in paths] if namespace else paths
    )
    instant = instant_of(at, "--at", fleet, current_time())
    with progress("checking manifests"):
        # Check all namespaces: machines in two of them may have the same host.
        findings = [finding for finding in lint(whole, at=instant) if finding.concerns(namespace)]
    log.record(findings)
    if output == "json":
        echo_json([remark_as_json(it, subject="object") | {"text": it.words} for it in findings])
    else:
        for line in as_lines(findings, piped=not sys.stdout.isatty()):
            click.echo(line)
    log.echo()
    counts = Counter(finding.level for finding in findings)
    lists = [each.view.spec.kill_if_commands if each.view.spec else None for each in fleet.machines]
    finding_counts = ", ".join(
        count_with_noun(counts[level], level.value) for level in Level if level > Level.INFO
    )
    # A machine with an entry that never matches is in the fleet, because it stays valid once it is stored.
    machines = sum(not any(map(never_matches, entries or ())) for entries in lists)
    accepted = (
        f"{count_with_noun(machines, 'machine')} and {count_with_noun(len(fleet.providers), 'provider')}"
    )
    click.echo(f"{finding_counts}; a cluster accepts {accepted}", err=True)
    if counts[Level.ERROR] or (strict and counts[Level.WARNING]):
        raise click.exceptions.Exit(1)
