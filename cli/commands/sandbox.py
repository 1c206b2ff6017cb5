"""`5spot sandbox`: the real controllers on a cluster in this process."""

import sys
from datetime import timedelta
from pathlib import Path

import attrs
import click

from fivespot.cli.shared.fleets.from_files import load_documents, path_arguments, require_valid_fleet
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import TIME, current_time, instant_of
from fivespot.cli.shared.printing.terminal import fold_lines
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.times.typed_time import TypedTime
lazy from fivespot.cli.sandbox import demo
lazy from fivespot.cli.sandbox.controllers import Manifests
lazy from fivespot.cli.sandbox.run import SandboxOptions, run
lazy from fivespot.core.api.allowed import AllowedGroups
lazy from fivespot.core.library.fleet import Fleet
lazy from fivespot.core.library.simulation.script.reading import read_script


@click.command("sandbox")
@path_arguments("[PATH]...", required=False)
@click.option(
    "--start",
    "--from",
    type=TIME,
    help="What time it is in the sandbox at the start.  [default: now; without PATH, a Monday evening]",
)
@click.option(
    "--for",
    "--to",
    "end",
    type=TIME,
    help="End after this duration, or at this time of the sandbox.  [default: until you quit; "
    "1d without a terminal]",
)
@click.option(
    "--speed",
    type=click.FloatRange(min=1, max=100_000),
    metavar="NUMBER",
    help="How much faster than real time the sandbox runs.  [default: 600; without a terminal, "
    "time jumps to the next event]",
)
@click.option(
    "--write-kubeconfig",
    "kubeconfig",
    type=click.Path(dir_okay=False, path_type=Path),
    metavar="FILE",
    help="Write the kubeconfig for kubectl and the agent to this new file. It is deleted at the end.  "
    "[default: a temporary file]",
)
@group_options
@click.pass_obj
def command(
    log: RemarkLog,
    paths: tuple[str, ...],
    kustomize: bool,
    start: TypedTime | None,
    end: TypedTime | None,
    speed: float | None,
    kubeconfig: Path | None,
    allowed: AllowedGroups,
) -> None:
    """Run 5-Spot on a cluster in this process, with your manifests.

    PATH is a file, a folder with everything below it, or - for standard input. The command applies the
    objects to an API server that it contains, and runs the same controllers as `5spot controller run` and
    `5spot provider run`. Cluster API and the hosts are simulated. kubectl works, and nothing leaves this
    machine.

    Without PATH, it runs the examples of the package: a day with a reclaim and the outage of a provider.

    On a terminal, the command shows a live table until you quit. Otherwise it runs one day in a few seconds,
    and tells what happened. With --speed 1, it prints the command that connects a real `5spot-agent run`.

    Exit status: 0 if the command succeeds, 1 if a cluster would refuse an object in PATH or if a machine did
    not do what its schedule says, 2 if the command line is wrong.
    """
    fold_lines(sys.stdout)
    contents = load_documents(paths or demo.examples(), kustomize=kustomize)
    log.echo(contents.remarks)
    # Applying a manifest does not set the status, so the machines begin without one.
    documents = [
        attrs.evolve(document, body={key: value for key, value in document.body.items() if key != "status"})
        for document in contents.documents
    ]
    fleet = Fleet.from_documents(documents, contents.problems, allowed, strict=False)
    require_valid_fleet(fleet, paths, "applied")
    now = current_time()
    plays_demo = not paths and not start
    if plays_demo:
        begin = demo.START
        script = [*demo.SCRIPT]  # the demo's events: a reclaim, and the outage of a provider
    else:
        begin = instant_of(start, "--start", fleet, now) if start else now
        script = []
    length = instant_of(end, "--to", fleet, now, after=begin) - begin if end else None
    if length is not None and length <= timedelta():
        raise click.UsageError("the end is not after the start; check --from and --to")
    options = SandboxOptions(
        start=begin,
        length=length,
        speed=speed,
        kubeconfig=kubeconfig,
        script=read_script(script, fleet, begin),
    )
    manifests = Manifests(fleet=fleet, documents=[document.body for document in documents], allowed=allowed)
    raise click.exceptions.Exit(run(options, manifests))
