"""`5spot simulate`: what would happen to these machines between two instants."""

import sys
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING

import click
from click.core import ParameterSource

from fivespot.cli.fleets import load_fleet, paths_argument, require_sound
from fivespot.cli.options.groups import group_options
from fivespot.cli.options.instants import INSTANT, INSTANT_OR_SPAN, SPAN, ZONE
from fivespot.cli.output import (
    output_option,
    span,
)
from fivespot.cli.simulation.timelines import print_run
from fivespot.cli.simulation.verdicts import print_verdicts
from fivespot.cli.views.pictures import PICTURES, print_picture
from fivespot.core.errors import InvalidSpec
from fivespot.core.explanation import answers, verdicts
from fivespot.core.instant import format_instant
from fivespot.core.simulation.delays import Delays
from fivespot.core.simulation.run import simulate

if TYPE_CHECKING:
    from fivespot.core.api.allowed import AllowedGroups
    from fivespot.core.fleet import Fleet

_DEFAULT = Delays()
_OF_A_RUN = {
    "start": "--from",
    "end": "--to",
    "provision_delay": "--provision-delay",
    "join_delay": "--join-delay",
    "remove_delay": "--remove-delay",
}
"""Options that mean nothing beside --at."""


@click.command("simulate")
@paths_argument
@click.option("--from", "start", type=INSTANT, help="Start of the simulation.  [default: now]")
@click.option(
    "--to",
    "end",
    type=INSTANT_OR_SPAN,
    default="7d",
    show_default=True,
    help="End of the simulation, or its duration.",
)
@click.option(
    "--at",
    type=INSTANT,
    help="Show only this instant: whether each machine should be up, what each provider answers, and until when.  "
    "[default: simulate from --from to --to]",
)
@click.option("--display-tz", type=ZONE, help="Time zone of the local times.  [default: each provider's]")
@output_option("table", *PICTURES, "json", "yaml", default_help="calendar on a terminal, else table")
@click.option(
    "--only",
    multiple=True,
    metavar="NAME",
    help="Simulate only this machine: NAME or NAMESPACE/NAME. May be repeated.  [default: all machines]",
)
@click.option(
    "--provision-delay",
    type=SPAN,
    default=_DEFAULT.provision,
    help="Time from the creation of a machine until its Node exists.  [default: 60s]",
)
@click.option(
    "--join-delay",
    type=SPAN,
    default=_DEFAULT.join,
    help="Time from the creation of the Node until it is Ready.  [default: 15s]",
)
@click.option(
    "--remove-delay",
    type=SPAN,
    default=_DEFAULT.remove,
    help="Time from the deletion of a machine until it is gone.  [default: 30s]",
)
@group_options
@click.pass_context
def command(
    ctx: click.Context,
    paths: tuple[str, ...],
    start: datetime | None,
    end: datetime | timedelta,
    at: datetime | None,
    display_tz: str | None,
    output: str,
    only: tuple[str, ...],
    provision_delay: timedelta,
    join_delay: timedelta,
    remove_delay: timedelta,
    allowed: "AllowedGroups",
) -> None:
    """Simulate machines and schedules, and show every phase change with its cause.

    PATH is a file, a folder with everything below it, or - for standard input. The command reads the same YAML and JSON as kubectl,
    and also the output of `kubectl get fivespot -A -o yaml`. If the objects have a status, the simulation starts from it. The
    controller decides with the same code.

    An INSTANT is an RFC 3339 time with an offset, such as 2026-03-02T09:00:00Z. A DURATION is a number and one of s, m, h, d, w,
    such as 90s or 7d. docs/simulate.schema.json describes the JSON output.

    Exit status: 0 if the command succeeds, 1 if a cluster would refuse an object in PATH, 2 if the command line is wrong. After an
    error, nothing is simulated.
    """
    _refuse_beside_at(ctx, at)
    begin = start or datetime.now(UTC).replace(microsecond=0)
    until = _end(begin, end)
    fleet = load_fleet(paths, allowed)
    require_sound(fleet, paths, "simulated")
    if only:
        fleet = _only(fleet, only)
    if at is not None:
        print_verdicts(verdicts(fleet, at), answers(fleet, at), output, display_tz)
        return
    delays = Delays(provision=provision_delay, join=join_delay, remove=remove_delay)
    run = simulate(fleet, start=begin, end=until, delays=delays)
    if ctx.get_parameter_source("output") is ParameterSource.DEFAULT and sys.stdout and sys.stdout.isatty():
        output = "calendar"
    if output in PICTURES:
        print_picture(fleet, run, output, display_tz)
    else:
        print_run(run, output, display_tz)


def _refuse_beside_at(ctx: click.Context, at: datetime | None) -> None:
    if at is not None and ctx.params["output"] in PICTURES:
        message = f"-o {ctx.params['output']} and --at exclude each other; use --from"
        raise click.UsageError(message)
    for name, option in _OF_A_RUN.items():
        if at is not None and ctx.get_parameter_source(name) is not ParameterSource.DEFAULT:
            message = f"{option} and --at exclude each other; remove one of them"
            raise click.UsageError(message)


def _end(begin: datetime, end: datetime | timedelta) -> datetime:
    try:
        until = begin + end if isinstance(end, timedelta) else end
    except OverflowError:
        message = f"--to: {span(end) if isinstance(end, timedelta) else end} after --from is later than the year 9999"
        raise click.UsageError(message) from None
    if until <= begin:
        message = f"--to {format_instant(until)} must be after --from {format_instant(begin)}"
        raise click.UsageError(message)
    return until


def _only(fleet: "Fleet", names: tuple[str, ...]) -> "Fleet":
    try:
        return fleet.only(names)
    except InvalidSpec as error:
        raise click.BadParameter(f"{error.value!r}: {error.remedy}", param_hint="'--only'") from error
