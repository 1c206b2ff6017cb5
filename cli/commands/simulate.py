"""`5spot simulate`: what would happen to these machines between two instants."""

import sys
from collections.abc import Collection, Iterator, Sequence
from contextlib import nullcontext
from datetime import datetime, timedelta

import click

from fivespot.adapters.options import given_names
from fivespot.cli.shared.fleets.from_files import PATH, load_fleet, path_arguments, require_valid_fleet
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import SPAN, TIME, ZONE, current_time, instant_of
from fivespot.cli.shared.options.objects import MACHINE
from fivespot.cli.shared.options.selection import selection_options
from fivespot.cli.shared.options.time_range import range_options, time_range
from fivespot.cli.shared.printing.output import output_option
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.cli.simulate.spreadsheet import print_records
from fivespot.cli.simulate.timelines import print_run
from fivespot.cli.simulate.verdicts import print_verdicts, summary_lines
from fivespot.core.library.explanation import answers, verdicts
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.history import past_warnings
from fivespot.core.library.selection import Selection, UnknownMachine
from fivespot.core.library.simulation.announcements import exported_for, read_by
from fivespot.core.library.simulation.calendar_ends import calendar_warnings
from fivespot.core.library.simulation.delays import Delays
from fivespot.core.library.simulation.holidays import holiday_warnings
from fivespot.core.library.simulation.results import Run
from fivespot.core.library.simulation.run import simulate
from fivespot.core.library.simulation.run_remarks import input_remarks
from fivespot.core.library.simulation.script.events import ScriptEvent
from fivespot.core.library.simulation.script.reading import read_script
from fivespot.core.library.simulation.stored_verdicts import stored_verdict_warnings
from fivespot.core.library.simulation.unknown_answers import unknown_answers
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names
from fivespot.core.times.local_time import format_local_time
from fivespot.core.times.typed_time import TypedTime
from fivespot.core.times.zones import zone
lazy from fivespot.adapters.files.script import open_script
lazy from fivespot.cli.shared.views.page import page_of
lazy from fivespot.cli.shared.views.rules.overview import of_run
lazy from fivespot.cli.simulate.calendar import print_calendar
lazy from fivespot.core.api.allowed import AllowedGroups

_DEFAULT_DELAYS = Delays()
_GRAPHIC_FORMATS = ("calendar", "html")
_NOT_WITH_AT = {
    "start": "--from",
    "end": "--to",
    "provision_delay": "--provision-delay",
    "join_delay": "--join-delay",
    "remove_delay": "--remove-delay",
}
"""The options of a time range, which --at excludes, by the name of their parameter."""


@click.command("simulate")
@path_arguments("PATH...")
@range_options("Start of the simulation.", "End of the simulation, or its duration: at most ten years.")
@click.option(
    "--at",
    type=TIME,
    help="Show only this instant: each machine's decision, each provider's verdict, and until when they "
    "apply.  [default: simulate from --from to --to]",
)
@click.option(
    "--script",
    type=PATH,
    metavar="FILE",
    help="What if? A list of events: reclaims, releases, edits, outages and answers of providers.  "
    "[default: none]",
)
@click.option("--display-tz", type=ZONE, help="Time zone of the local times.  [default: each provider's]")
@output_option(
    "table",
    *_GRAPHIC_FORMATS,
    "json",
    "yaml",
    "csv",
    default_help="table; on a terminal, calendar, or a summary with --at",
)
@click.option(
    "--only",
    "machines",
    type=MACHINE,
    multiple=True,
    metavar="NAME",
    help="Simulate only this machine: NAME, sm/NAME or NAMESPACE/NAME. May be repeated.  "
    "[default: all machines]",
)
@selection_options("all namespaces")
@click.option(
    "--provision-delay",
    type=SPAN,
    default=_DEFAULT_DELAYS.provision,
    help="Time from the creation of a machine until its Node exists.  [default: 60s]",
)
@click.option(
    "--join-delay",
    type=SPAN,
    default=_DEFAULT_DELAYS.join,
    help="Time from the creation of the Node until it is Ready.  [default: 15s]",
)
@click.option(
    "--remove-delay",
    type=SPAN,
    default=_DEFAULT_DELAYS.remove,
    help="Time from the deletion of a machine until it is gone.  [default: 30s]",
)
@group_options
@click.pass_context
def command(
    ctx: click.Context,
    paths: tuple[str, ...],
    kustomize: bool,
    start: TypedTime,
    end: TypedTime,
    at: TypedTime | None,
    script: str | None,
    display_tz: str | None,
    output: str,
    selection: Selection,
    provision_delay: timedelta,
    join_delay: timedelta,
    remove_delay: timedelta,
    allowed: AllowedGroups,
) -> None:
    """Simulate machines and schedules, and show every phase change with its cause.

    PATH is a file, a folder with everything below it, or - for standard input. The command reads the same
    YAML and JSON as kubectl, and also the output of `kubectl get fivespot -A -o yaml`. If the objects have a
    status, the simulation starts from it. The controller decides with the same code.

    A TIME is now, 08:00, friday, 2026-03-02, 2026-03-04T19:00+01:00, or a DURATION such as 90s, 1h30m or 7d.
    Without a zone, that of the schedules counts. docs/simulate.schema.json describes the JSON output.
    CSV has a line for each phase of each machine, with its labels, and times in UTC.

    \b
    A script is a YAML list of events (docs/simulating.md):
      - {at: monday 22:00, reclaim: desk-7, reason: java}
      - {at: tuesday 20:00, release: desk-7}
      - {at: wednesday, edit: sm/desk-9, spec: {enabled: false}}
      - {at: thursday 05:00, unreadable: tbss/nights, for: 3h}
      - {at: friday 19:00, answer: pss/idle, active: true}
      - {at: saturday 19:00, present: desk-7, until: 23:00}

    Exit status: 0 if the command succeeds, 1 if a cluster would refuse an object in PATH or the script is
    refused, 2 if the command line is wrong. After an error, nothing is simulated.
    """  # noqa: D301 - click's mark for a paragraph that is not wrapped
    log = ctx.ensure_object(RemarkLog)
    given = given_names(ctx)
    now = current_time()
    if at is not None:
        _refuse_beside_at(output, given)
    if "output" not in given and sys.stdout is not None and sys.stdout.isatty():
        output = "calendar" if at is None else "summary"
    if script == "-" and "-" in paths:
        raise click.UsageError("--script and PATH cannot both be standard input; put one into a file")
    # Refuse a wrong range before a large fleet is read, unless the range depends on the fleet.
    range_needs_fleet = start.needs_zone or end.needs_zone
    known_range = None if range_needs_fleet else time_range(start, end, Fleet(), now, display_tz)
    whole = load_fleet(paths, allowed, selection.scope(), kustomize=kustomize)
    log.add(whole.remarks)
    require_valid_fleet(whole, paths, "simulated")
    fleet = _selected(whole, selection)
    if at is not None:
        instant = instant_of(at, "--at", fleet, now, display_tz=display_tz)
        fleet = exported_for(fleet, instant, now)
        log.add(_remarks_at(fleet, instant, now))
        _print_instant(fleet, instant, log.remarks, output, display_tz)
        return
    begin, until = known_range or time_range(start, end, fleet, now, display_tz)
    delays = Delays(provision=provision_delay, join=join_delay, remove=remove_delay)
    opened_script = nullcontext(()) if script is None else open_script(script)
    with opened_script as entries, progress("simulating"):
        events, remarks = _selected_events(read_script(entries, whole, begin), fleet)
        run = simulate(read_by(fleet, now), start=begin, end=until, delays=delays, script=events)
    if output == "csv" and not run.machines:
        text = "-o csv has the phases of machines, and PATH has no machine"
        remarks.append(warning("NoMachines", "-o csv", text, "-o json has the providers"))
    remarks += (*past_warnings(fleet, begin, now), *_applied_events(run, display_tz))
    log.echo([*run.remarks, *remarks])
    _print_in_format(run, log.remarks, output, display_tz)


def _applied_events(run: Run, display_tz: str | None) -> Iterator[Remark]:
    """Yield a line for each scripted event that had an effect, so that the user can check its time."""
    for event in run.script:
        if not event.ignored:
            at = format_local_time(event.at, zone(display_tz or event.timezone))
            yield info("EventApplied", str(event), f"script:  {at}  {event}")


def _remarks_at(fleet: Fleet, instant: datetime, now: datetime) -> list[Remark]:
    return [
        *input_remarks(fleet),
        *unknown_answers(fleet, through=instant),
        *past_warnings(fleet, instant, now),
        *calendar_warnings(fleet, instant, instant),
        *holiday_warnings(fleet, instant, instant),
        *stored_verdict_warnings(fleet, instant, now),
    ]


def _print_instant(
    fleet: Fleet, instant: datetime, remarks: list[Remark], output: str, display_tz: str | None
) -> None:
    with progress("simulating"):
        machines = verdicts(fleet, instant)
        providers = answers(fleet, instant)
        if output == "summary":
            click.echo("\n".join(summary_lines(machines, providers, display_tz)))
        else:
            print_verdicts(machines, providers, remarks, output, display_tz)


def _print_in_format(run: Run, remarks: list[Remark], output: str, display_tz: str | None) -> None:
    if output == "calendar":
        print_calendar(run, display_tz)
    elif output == "html":
        click.echo(page_of(of_run(run.fleet, run, remarks), display_tz))
    elif output == "csv":
        print_records(run)
    else:
        print_run(run, remarks, output, display_tz)


def _refuse_beside_at(output: str, given: Collection[str]) -> None:
    if output in (*_GRAPHIC_FORMATS, "csv"):
        raise click.UsageError(f"-o {output} and --at exclude each other; use --from")
    if "script" in given:
        raise click.UsageError(
            "--script and --at exclude each other; replace `--at TIME` with "
            "`--from START --to TIME -o table`: the last row of each machine is its state just before TIME"
        )
    for name, option in _NOT_WITH_AT.items():
        if name in given:
            raise click.UsageError(f"{option} and --at exclude each other; remove one of them")


def _selected(whole: Fleet, selection: Selection) -> Fleet:
    try:
        fleet = selection.of(whole)
    except UnknownMachine as error:
        raise click.BadParameter(str(error), param_hint="'--only'") from error
    if not fleet.machines and (selection.selector or not fleet.providers):
        raise click.ClickException("no machine is selected; check -n and -l")
    return fleet


def _selected_events(events: Sequence[ScriptEvent], fleet: Fleet) -> tuple[list[ScriptEvent], list[Remark]]:
    """Return the script's events that concern objects of `fleet`, and a remark if others were left out.

    The script is read against all manifests, but `fleet` has only the objects that the user has selected.
    """
    selected = {machine.key for machine in fleet.machines} | {provider.key for provider in fleet.providers}
    kept = []
    unselected = set()
    for event in events:
        # `event.machine` is a machine's key. For an event of a provider it is None, and `target` is the key.
        if (event.machine or event.target) in selected:
            kept.append(event)
        else:
            _kind, namespace, name = event.target
            unselected.add(f"{namespace}/{name}")
    if not unselected:
        return kept, []
    objects = count_with_noun(len(unselected), "unselected object")
    text = f"script:  left out the events of {objects}: {join_first_names(unselected)}"
    return kept, [info("EventsLeftOut", "", text)]
