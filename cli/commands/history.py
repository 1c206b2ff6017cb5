"""`5spot history`: how the offered time of each host was used."""

import asyncio
from collections.abc import Iterator
from datetime import UTC, datetime

import click

from fivespot.cli.history import tables
from fivespot.cli.history.rules import HistoryReport
from fivespot.cli.shared.fleets.from_files import file_options, load_fleet, require_valid_fleet
from fivespot.cli.shared.health.rules.outages import Outages
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_and_user_options
from fivespot.cli.shared.options.election import leader_options
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import TIME, ZONE, current_time, instant_of
from fivespot.cli.shared.options.objects import MACHINE_AS_IN_SHEET
from fivespot.cli.shared.options.selection import selection_options
from fivespot.cli.shared.printing.output import echo_json, output_option
from fivespot.cli.shared.printing.remarks import on_one_line, remarks_as_json
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.printing.words import format_day_and_time
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.decision.record.sums import month_before, month_of
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.history import histories, last_write
from fivespot.core.library.selection import Selection, UnknownMachine, zones_of
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names
from fivespot.core.times.instant import format_instant
from fivespot.core.times.zones import zone
lazy from fivespot.cli.history.page import page_of_history
lazy from fivespot.cli.shared.fleets.in_cluster import read_fleet, read_machines
lazy from fivespot.cli.shared.health.outages import read_outages
lazy from fivespot.core.api.allowed import AllowedGroups
lazy from fivespot.core.times.typed_time import TypedTime

_NO_RECORD = (
    "A record begins when a controller sees that the host is offered. "
    "It needs the current CRD, which `5spot doctor` checks, and a controller without --no-history"
)


@click.command("history")
@click.argument("machines", nargs=-1, type=MACHINE_AS_IN_SHEET, metavar="[MACHINE]...")
@selection_options("the namespace of the context; in files, all")
@click.option(
    "--month",
    is_flag=False,
    flag_value="this",
    metavar="[this|last|YYYY-MM]",
    help="Show the sums of this month or the last, in UTC.  [default: the last windows]",
)
@click.option(
    "--by",
    "label",
    metavar="LABEL",
    help="Add up the month for the machines with the same value of this label.  [default: each machine]",
)
@file_options
@click.option(
    "--exported-at",
    type=TIME,
    help="With -f, count until this time, such as 2026-11-01T08:00Z.  "
    "[default: the last change in the files]",
)
@click.option("--display-tz", type=ZONE, help="Time zone of the times.  [default: that of the schedules]")
@output_option("table", "csv", "json", "html")
@cluster_and_user_options
@group_options
@leader_options
@click.pass_obj
def command(
    log: RemarkLog,
    selection: Selection,
    month: str | None,
    label: str | None,
    paths: tuple[str, ...],
    kustomize: bool,
    exported_at: TypedTime | None,
    display_tz: str | None,
    output: str,
    cluster: ClusterAccess,
    allowed: AllowedGroups,
) -> None:
    """Show how long each host was offered and lent, and where the rest went. Hosts with faults come first.

    \b
      5spot history -A                       # the last seven windows of each host
      5spot history desk-12                  # those of one host, with causes
      5spot history --month last --by room   # the hours of each room
      5spot history -A -o html > hours.html  # a page to mail

    A host is offered while its schedule is active, or an override says on. Each such stretch is a window.
    Lent means that the Node could take pods, and not that any ran. Core-hours and GPU-hours are the lent
    hours times the size of a host in its last loan.

    The record is in the status of each machine. With -f, the command reads an export, and says on standard
    error until when it counts. It only reads, and its exit status is 0 also if a host has lost a window.
    """  # noqa: D301 - click keeps the lines after a backspace
    if paths:
        whole = load_fleet(paths, allowed, selection.scope(), kustomize=kustomize)
        log.echo(whole.remarks)
        require_valid_fleet(whole, paths, "counted")
        fleet, at = _of_export(whole, selection, exported_at, display_tz)
        outages = Outages()
    elif exported_at is not None:
        raise click.UsageError("--exported-at needs -f: the record of a cluster is counted until now")
    else:
        # Only the page and the table of one machine show times of day, by default in the schedules' zone.
        needs_zone = not display_tz and (output == "html" or len(selection.names) == 1)
        fleet, outages, at = asyncio.run(_from_cluster(cluster, selection, allowed, needs_zone=needs_zone))
    if not fleet.machines:
        raise click.ClickException("no machine is selected; check -n and -l, or use -A")
    # If no controller is the leader, the time since the last leader stopped counts as unknown.
    machine_histories = histories(fleet, at, led_until=outages.led_until)
    zones = zones_of(fleet) if fleet.providers else set()
    report = HistoryReport(
        histories=machine_histories,
        at=at,
        month=_month_of(month or "this", at, is_export=bool(paths)),
        label=label,
        timezone=display_tz or (zones.pop() if len(zones) == 1 else "UTC"),
    )
    remarks = [
        *outages.warnings,
        *(warning("ObjectUnreadable", "", str(each), denial=each.denial) for each in fleet.problems),
    ]
    if without_record := [each.machine for each in machine_histories if not each.windows]:
        count = count_with_noun(len(without_record), "machine has", "machines have")
        text = f"{count} no record: {join_first_names(without_record)}. {_NO_RECORD}"
        remarks.append(warning("RecordMissing", "", text, machines=without_record))
    if label and not any(label in each.labels for each in machine_histories):
        text = f"no machine has the label {label!r}"
        remarks.append(warning("LabelNotFound", "", text, "see `kubectl get sm --show-labels`"))
    shows_month = output != "csv" or bool(month or label)
    if shows_month and month in (None, "this", "last"):
        remarks += _other_month_warnings(report, month or "this", current_time() if paths else at, display_tz)
    if paths and last_write(fleet) is not None:
        remarks.append(_counted_until(report, is_given=exported_at is not None))
    remarks += _size_notes(report, output)
    is_named = bool(selection.names) and len(machine_histories) == 1
    log.add(map(on_one_line, remarks))
    _print(report, log.remarks, output, by_month=bool(month or label), is_named=is_named)


def _size_notes(report: HistoryReport, output: str) -> Iterator[Remark]:
    if machines := report.lent_without_size():
        text = f"the core-hours and GPU-hours of {join_first_names(machines)} are unknown"
        yield note("SizeUnknown", "", text, "the next loan records the size", machines=machines)
    if output == "csv":  # the other formats have room to say this
        yield note(
            "SizeOfLastLoan", "", "core_hours and gpu_hours use the size of each host in its last loan"
        )


def _counted_until(report: HistoryReport, *, is_given: bool) -> Remark:
    text = f"counted until {format_day_and_time(report.at, report.timezone, year=True)} ({report.timezone})"
    if is_given:
        return note("CountedUntilExport", "", text)
    text += ", the last change in the export. Later hours and windows are missing"
    return note(
        "CountedUntilLastChange", "", text, "to count until the export was made, add --exported-at TIME"
    )


def _other_month_warnings(
    report: HistoryReport, word: str, now: datetime, display_tz: str | None
) -> list[Remark]:
    """Return a warning if `this` or `last` month is not the one that the user's calendar shows today."""
    today = now.astimezone(zone(display_tz) if display_tz else None)
    if (today.year, today.month) == (month_of(report.at).year, month_of(report.at).month):
        return []
    if month_of(now) == month_of(report.at):
        why = f"months are in UTC, where it is {now.astimezone(UTC):%d %B}"
    else:
        why = f"the export is counted until {format_instant(report.at)}"
    text = f"{word} month means {tables.month_name(report.month)} here, because {why}"
    return [warning("MonthDiffers", "", text)]


def _print(
    report: HistoryReport, remarks: list[Remark], output: str, *, by_month: bool, is_named: bool
) -> None:
    if output == "json":
        echo_json(tables.as_json(report) | remarks_as_json(remarks))
    elif output == "csv":
        click.echo("\n".join(tables.as_csv(report, by_month=by_month)))
    elif output == "html":
        click.echo(page_of_history(report, remarks))
    elif by_month:
        click.echo("\n".join(tables.month_table(report)))
    elif is_named:
        click.echo("\n".join(tables.windows_table(report)))
    else:
        click.echo("\n".join(tables.fleet_table(report)))


def _month_of(text: str, at: datetime, *, is_export: bool) -> datetime:
    """Return the beginning of the month that --month names.

    A machine's status records only the month of `at` and the one before, so any other month is a usage error.
    """
    this = month_of(at)
    last = month_before(this)
    recorded_months = {"this": this, "last": last, f"{this:%Y-%m}": this, f"{last:%Y-%m}": last}
    if text not in recorded_months:
        choices = ", ".join(recorded_months)
        message = f"{text!r}: a record has only two months; write {choices}, and put names before --month"
        if is_export:
            message += f". The export is counted until {format_instant(at)}; --exported-at sets a later time"
        raise click.BadParameter(message, param_hint="'--month'")
    return recorded_months[text]


def _of_export(
    whole: Fleet, selection: Selection, exported_at: TypedTime | None, display_tz: str | None
) -> tuple[Fleet, datetime]:
    """Return the selected machines of the files, and the time until which to count.

    An export does not say when it was made. So the default is the last change of any machine in it; without
    any, the present.
    """
    changed_at = last_write(whole)
    at = changed_at or current_time()
    if exported_at is not None:
        at = instant_of(exported_at, "--exported-at", whole, current_time(), display_tz=display_tz)
        _require_possible_export(at, changed_at)
    try:
        return selection.of(whole), at
    except UnknownMachine as error:
        raise click.BadParameter(str(error), param_hint="'MACHINE'") from error


def _require_possible_export(at: datetime, changed_at: datetime | None) -> None:
    if changed_at is not None and at < changed_at:
        fault = f"is before the last change in the export, {format_instant(changed_at)}"
    elif at > current_time():
        fault = "is in the future"
    else:
        return
    message = f"{format_instant(at)} {fault}; write the date and time at which the export was made"
    raise click.BadParameter(message, param_hint="'--exported-at'")


async def _from_cluster(
    cluster: ClusterAccess, selection: Selection, allowed: AllowedGroups, *, needs_zone: bool
) -> tuple[Fleet, Outages, datetime]:
    async with cluster.open() as connection:
        with progress("reading the cluster"):
            read = read_fleet if needs_zone else read_machines
            fleet = await read(connection.gateway, selection, allowed)
            outages = await read_outages(connection, [each.view for each in fleet.machines])
            return fleet, outages, await connection.now()
