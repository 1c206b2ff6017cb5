"""`5spot init`: the manifests of a fleet, from a spreadsheet or from the Nodes of a cluster."""

from collections.abc import Mapping, Sequence
from typing import Any, BinaryIO

import attrs
import click

from fivespot.cli.init import options
from fivespot.cli.init.nodes import print_machines
from fivespot.cli.init.pattern import InitOptions, built_in_pattern, file_pattern, with_programs
from fivespot.cli.init.rules.defaults import Defaults
from fivespot.cli.init.rules.pattern import FleetPattern, for_cluster, with_value
from fivespot.cli.init.rules.reclaim import needs_agent, with_reclaim, without_rejoin
from fivespot.cli.init.rules.reservation import DISK, MEMORY, with_reservation
from fivespot.cli.init.rules.stock_schedule import StockSchedule
from fivespot.cli.init.rules.taint import TAINT, with_taint, without_taint
from fivespot.cli.init.schedule import (
    NameOrFile,
    ScheduleFile,
    require_fitting_options,
    schedule_column,
    with_schedule,
)
from fivespot.cli.init.sheet import print_rows
from fivespot.cli.shared.fleets.from_files import PATH, kustomize_option
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_and_user_options
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import SPAN, ZONE
from fivespot.cli.shared.options.objects import NAMESPACE, OBJECT
from fivespot.cli.shared.printing.output import output_option
from fivespot.cli.shared.printing.remarks import deferred_remarks, echo_remarks
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.api.machine_spec import IMPLIED_AWAY_FOR
from fivespot.core.protocol.features import AWAY_FOR, KEEP_AWAKE, LOAD, TRIGGERS, WAKE_UP
from fivespot.core.public.remarks import note, warning
from fivespot.core.times.zones import DEFAULT_ZONE


@click.command("init")
@click.argument("sheet", type=options.SheetFile("rb"), metavar="[SHEET]", required=False)
@click.option(
    "--nodes",
    multiple=True,
    metavar="NAMES|SELECTOR",
    help="Instead of SHEET: these Nodes, such as desk-7,desk-8, or those with these labels, such as "
    "role=desk. May be repeated for more names.  [default: none]",
)
@click.option(
    "--program",
    "programs",
    multiple=True,
    metavar="NAME",
    help="For plain Nodes: a program that gives the host back. May be repeated. The column programs adds "
    "to these.  "
    "[default: those of --like; else none]",
)
@options.trigger_options
@click.option(
    "--on-load",
    metavar="CORES",
    callback=options.cores,
    help="For plain Nodes: give the host back when its users' programs use more than this many cores, "
    "such as 500m. Needs --away-for, and sets ownerFirst.  [default: that of --like; else no]",
)
@click.option(
    "--away-for",
    type=SPAN,
    metavar="DURATION",
    callback=options.away_for,
    help="For plain Nodes: lend a host only when its owner has been away for this long, such as 10m, "
    "also after a reclaim. Needs --program, --on-unlock or --on-load.  "
    f"[default: that of --like; else {IMPLIED_AWAY_FOR.text} with --on-unlock; else do not wait]",
)
@click.option(
    "--keep-awake",
    is_flag=True,
    help="Do not let a lent host sleep. Needs a program, --on-unlock or --on-load.  "
    "[default: that of --like; else no]",
)
@click.option(
    "--wake-up",
    is_flag=True,
    help="For plain Nodes: let a sleeping host wake itself for each window of its schedule. "
    "Includes --keep-awake.  [default: that of --like; else no]",
)
@click.option(
    "--owner-first",
    is_flag=True,
    help="Give the owner's programs processor and memory before the pods, also without a controller. Needs a "
    "program, --on-unlock or --on-load.  [default: that of --like; else yes with one of these]",
)
@click.option(
    "--rejoin",
    metavar="WHEN",
    callback=options.rejoin,
    help="When a reclaimed machine is lent again: next-window, after a time such as 2h, or never: "
    "only a release or --away-for ends its hold.  [default: that of --like; else next-window for a machine "
    "with a program or trigger, unless it waits until its owner is away]",
)
@click.option(
    "--overwrite",
    is_flag=True,
    help="With --nodes: also print the machines that would change those of the cluster, as a sheet does. "
    "Print also if the cluster cannot be read.  [default: only add machines]",
)
@click.option(
    "--cluster",
    "cluster_name",
    type=OBJECT,
    help="The Cluster that the hosts of SHEET join through Cluster API.  "
    "[default: that of --like; else the hosts are plain Nodes]",
)
@click.option(
    "--namespace",
    "-n",
    type=NAMESPACE,
    help="The namespace of the machines, and of that Cluster.  "
    "[default: that of --like; else none, or for plain Nodes that of the context]",
)
@click.option(
    "--like",
    type=PATH,
    metavar="FILE",
    help="Copy the first machine of this file, and its schedules there.  "
    "[default: lend at night and at weekends; with --cluster, through k0smotron over SSH]",
)
@click.option(
    "--timezone",
    type=ZONE,
    help="Time zone of the schedule; not with --like or --schedule FILE.  [default: this computer's]",
)
@click.option(
    "--schedule",
    type=NameOrFile(),
    metavar="NAME|FILE",
    help="The schedule that the machines follow. NAME is one of any kind in the cluster; if there is none, "
    "the stock hours get this name, or the schedule of --like. FILE, such as xnys.yaml, ./freeze or -, has a "
    "schedule with its members, or several for --schedule-by, and the output gets a copy.  "
    "[default: that of --like; else out-of-hours]",
)
@click.option(
    "--schedule-by",
    metavar="COLUMN",
    help="Each row's cell in this column names its schedule: Lab C6 is lab-c6. Needs --schedule with a file "
    "or a folder of the schedules.  [default: one schedule for all rows]",
)
@click.option(
    "--only",
    multiple=True,
    metavar="COLUMN=VALUE",
    callback=options.conditions,
    help="Lend only the rows with this value, such as 'Lend?=yes', in upper or lower case; without VALUE, "
    "those with an empty cell. Repeated, it means any value of one column, and all of several columns.  "
    "[default: all rows]",
)
@click.option(
    "--k0s-version",
    metavar="VERSION",
    help="Such as v1.37.2+k0s.0; not with --like.  [default: the newest at each join]",
)
@click.option(
    "--label",
    "label_columns",
    multiple=True,
    metavar="COLUMN",
    help="Make this column a label of the machines, for `-l floor=2`. Without such a column, copy this label "
    "from plain Nodes. May be repeated.  [default: the column room of plain Nodes]",
)
@click.option(
    "--column",
    "mapped",
    multiple=True,
    metavar="COLUMN=HEADING",
    callback=options.mapping,
    help="Read a column from another heading, such as 'name=Asset Tag'. An unknown column becomes a label. "
    "May be repeated.  [default: none]",
)
@click.option(
    "--taint/--no-taint",
    default=None,
    help=f"Give the Nodes the taint {TAINT}, so that only pods that tolerate it run there.  "
    "[default: that of --like; else yes for a plain Node, unless the cluster has its machine without it]",
)
@click.option(
    "--reserve-memory",
    metavar="SIZE",
    callback=options.size,
    help="Memory that the kubelet keeps for the owner, such as 8Gi; less than the smallest host has.  "
    "[default: that of --like; else none]",
)
@click.option(
    "--reserve-disk",
    metavar="SIZE",
    callback=options.size,
    help="The same for the kubelet's disk, such as 50Gi.  [default: that of --like; else none]",
)
@group_options
@output_option("yaml", "json")
@kustomize_option
@cluster_and_user_options
@deferred_remarks()
def command(
    sheet: BinaryIO | None,
    nodes: tuple[str, ...],
    programs: tuple[str, ...],
    away_for: str | None,
    keep_awake: bool,
    wake_up: bool,
    owner_first: bool,
    rejoin: Mapping[str, str] | None,
    overwrite: bool,
    cluster_name: str | None,
    namespace: str | None,
    like: str | None,
    timezone: str | None,
    schedule: str | ScheduleFile | None,
    schedule_by: str | None,
    only: Sequence[str],
    k0s_version: str | None,
    label_columns: tuple[str, ...],
    mapped: Mapping[str, str],
    taint: bool | None,
    reserve_memory: str | None,
    reserve_disk: str | None,
    allowed: AllowedGroups,
    output: str,
    cluster: ClusterAccess,
    **triggers: bool | str | None,
) -> None:
    """Print schedules, and a machine for each row of a sheet, or for each Node of --nodes.

    SHEET is a CSV file, or - for standard input. It lists Nodes of your cluster in the column
    node, or name. With --cluster, it lists hosts that join through Cluster API, and needs the
    columns name and address. Exports of NetBox, Active Directory and Snipe-IT need no editing.
    A row that begins with # is left out. These columns are optional:

    \b
      programs    that give the host back, such as java; blender
      room        of a plain Node; it becomes a label
      labels      such as floor=2; team=rates
      namespace   instead of --namespace
      priority    machines with a higher one go first
      port        with --cluster: of SSH; 22
      ssh_user    with --cluster: root, or a user with sudo without a password
      ssh_secret  with --cluster: the Secret with the private key; CLUSTER-ssh

    The command prints the rows that --only chooses, or else all, even if they have machines
    already. It only reads the cluster. Warnings name what an apply would replace or duplicate
    there. If the cluster has a schedule of that name, the machines follow it, and an apply keeps
    it. Only a schedule from a file replaces one. To keep a fleet:

    \b
      5spot init desks.csv --on-unlock \\
        --only 'Lend?=yes' --schedule hours.yaml --schedule-by Hours > fleet.yaml
      5spot diff fleet.yaml
      kubectl apply -f fleet.yaml

    --nodes only adds machines, unless you give --overwrite. For plain Nodes, standard error names
    the pods that 5-Spot will evict, and the command by which the Nodes consent to be lent.

    \b
      5spot init --nodes desk-7 --program blender --on-unlock | kubectl apply -f -

    Exit status: 1 if a row or a name is wrong, or if there is nothing to print.
    """  # noqa: D301 - \b is click's mark for a block
    options.require_one_source(sheet, nodes)
    if like is not None and (timezone or k0s_version):
        raise click.UsageError(
            "--like takes the schedule and the version from its file; remove --timezone and --k0s-version"
        )
    has_schedule_file = isinstance(schedule, ScheduleFile)
    require_fitting_options(schedule, timezone=timezone, like=like, sheet=sheet)
    if like is not None:
        for_nodes = _needs_plain_nodes(has_nodes_option=sheet is None, cluster_name=cluster_name)
        pattern = file_pattern(like, allowed, for_nodes=for_nodes, has_schedule_file=has_schedule_file)
    else:
        # A file replaces the built-in schedule, so this computer's zone does not matter then.
        zone = DEFAULT_ZONE if has_schedule_file else timezone
        pattern = built_in_pattern(cluster_name, zone, k0s_version)
    options.require_one_way_of_lending(pattern)
    if cluster_name is not None:
        pattern = _moved_to_cluster(pattern, cluster_name)
    if namespace is not None:
        pattern = attrs.evolve(pattern, machine=with_value(pattern.machine, "metadata.namespace", namespace))
    schedules = None if schedule_by is None else schedule_column(schedule_by, schedule)
    if schedule is not None:
        pattern = with_schedule(pattern, schedules or schedule)
    # A machine of --like without a program or trigger says nothing of the end of a hold.
    defaults = Defaults(
        taint=taint is None and like is None, rejoin=rejoin is None and not needs_agent(pattern.machine)
    )
    pattern = _with_taint_and_rejoin(pattern, taint=taint, rejoin=rejoin)
    # The fields of `spec.reclaim`. `triggers` has the values of options such as --on-unlock and --on-load.
    reclaim_options = {trigger.field: triggers[trigger.key] for trigger in TRIGGERS} | {
        AWAY_FOR.field: away_for,
        KEEP_AWAKE.field: keep_awake or wake_up,
        WAKE_UP.field: wake_up,
        # --on-load implies ownerFirst: busy pods could keep the owner's programs from reaching that load.
        "ownerFirst": owner_first or bool(triggers[LOAD.key]),
    }
    if reclaim := _without_unset(reclaim_options):
        pattern = attrs.evolve(pattern, machine=with_reclaim(pattern.machine, reclaim))
    if sizes := _without_unset({MEMORY: reserve_memory, DISK: reserve_disk}):
        pattern = attrs.evolve(pattern, machine=with_reservation(pattern.machine, sizes))
    secret = pattern.machine["spec"].get("kubeconfigSecretRef")
    if pattern.is_plain and secret:
        text = f"the Nodes must be those of the cluster in Secret {secret['name']}"
        echo_remarks([note("NodesOfOtherCluster", "", text)])
    built_in_schedule = StockSchedule(has_name=schedule is not None, has_zone=timezone is not None)
    init_options = InitOptions(
        pattern=pattern,
        defaults=defaults,
        stock=None if like is not None or has_schedule_file else built_in_schedule,
        programs=[*dict.fromkeys(programs)],
        labels=label_columns,
        overwrite=overwrite,
        allowed=allowed,
        output=output,
        mapped=mapped,
        only=only,
        schedules=schedules,
    )
    if sheet is None:
        print_machines(with_programs(init_options), cluster, nodes)
    else:
        print_rows(with_programs(init_options), cluster, sheet)


def _needs_plain_nodes(*, has_nodes_option: bool, cluster_name: str | None) -> bool | None:
    """Return True if the options need plain Nodes, False if they need Cluster API, None if either fits."""
    if has_nodes_option:
        return True
    return False if cluster_name is not None else None


def _with_taint_and_rejoin(
    pattern: FleetPattern, *, taint: bool | None, rejoin: Mapping[str, str] | None
) -> FleetPattern:
    """Replace the pattern's values by those of the options. None keeps a value."""
    machine = pattern.machine
    if taint is not None:
        machine = with_taint(machine) if taint else without_taint(machine)
    if rejoin is not None:
        machine = without_rejoin(machine)
    return attrs.evolve(pattern, machine=with_reclaim(machine, rejoin) if rejoin else machine)


def _without_unset(values: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value}


def _moved_to_cluster(pattern: FleetPattern, cluster_name: str) -> FleetPattern:
    moved = for_cluster(pattern, cluster_name)
    for key in pattern.machine["spec"].keys() - moved.machine["spec"].keys():
        text = f"spec.{key} is not copied, because --cluster names another cluster"
        echo_remarks([warning("FieldOfOtherCluster", f"spec.{key}", text)])
    return moved
