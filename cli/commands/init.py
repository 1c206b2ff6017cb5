"""`5spot init`: the manifests of a fleet, from a spreadsheet or from the Nodes of a cluster."""

from typing import Any, BinaryIO

import click

from fivespot.cli.init import options
from fivespot.cli.init.nodes import print_machines
from fivespot.cli.init.pattern import fleet_pattern
from fivespot.cli.init.rules.taint import TAINT
from fivespot.cli.init.schedule import NameOrFile
from fivespot.cli.init.sheet import print_rows
from fivespot.cli.shared.fleets.from_files import PATH, kustomize_option
from fivespot.cli.shared.options.cluster import cluster_and_user_options
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import SPAN
from fivespot.cli.shared.options.objects import NAMESPACE, OBJECT
from fivespot.cli.shared.printing.output import output_option
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.api.machine_spec import IMPLIED_AWAY_FOR
from fivespot.core.protocol.features import TRIGGERS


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
    help="Print also what would drop a machine's hours, freeze, trigger or programs, lend it all day under "
    "a freeze alone, or with --nodes change a stored object. Print also if the cluster cannot be read.  "
    "[default: no]",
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
    metavar="ZONE",
    callback=options.timezone,
    help="The hosts' time zone, such as Europe/Berlin, unless a cell names it.  "
    "[default: for the stock hours, this computer's, unless that is UTC]",
)
@click.option(
    "--schedule",
    "schedules",
    multiple=True,
    type=NameOrFile(),
    metavar="NAME|FILE",
    callback=options.schedules,
    help="A schedule that all machines follow, besides their rows' working hours. FILE, such as xnys.yaml, "
    "./freeze or -, has one with its members, and may be repeated; the output gets a copy. With "
    "--schedule-by, the files and folders only offer their schedules. NAME is one that the cluster has.  "
    "[default: that of --like; else the stock hours, as out-of-hours]",
)
@click.option(
    "--schedule-by",
    metavar="COLUMN",
    help="Each row follows the schedules that its cell in this column names, such as 'Lab C6; no-exam' for "
    "lab-c6 and no-exam. Needs --schedule with a file or a folder of the schedules.  "
    "[default: all rows follow each --schedule]",
)
@click.option(
    "--days-off",
    multiple=True,
    metavar="DATES",
    callback=options.days_off,
    help="The owners' working hours do not apply on these days, such as 2027-03-26,2027-12-24/2027-12-31. "
    "Schedules still do. May be repeated.  [default: none]",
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
    "--ignore",
    "ignored",
    multiple=True,
    metavar="COLUMN",
    help="This column does not affect which hosts are lent, their hours, zones or programs. "
    "May be repeated.  [default: refuse an unused column that may affect them]",
)
@click.option(
    "--k0s-version",
    metavar="VERSION",
    callback=options.k0s_version,
    help="Such as v1.37.2+k0s.0; not with --like.  [default: the newest at each join]",
)
@click.option(
    "--label",
    "labels",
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
@click.pass_obj
def command(log: RemarkLog, /, sheet: BinaryIO | None, **values: Any) -> None:
    """Print schedules, and a machine for each row of a sheet, or for each Node of --nodes.

    SHEET is a CSV file, or - for standard input. It lists Nodes of your cluster in the column
    node, or name. With --cluster, it lists hosts that join through Cluster API, and needs the
    columns name and address. These columns are optional:

    \b
      working-hours  of the owner, such as 9:00-17:30 or 9am-6pm; or: no owner
      working-days   such as Mon-Thu; Mon-Fri
      timezone       such as Europe/Warsaw
      programs       that give the host back, such as java; blender
      room           of a plain Node; it becomes a label
      labels         such as floor=2; team=rates
      namespace      instead of --namespace
      priority       machines with a higher one go first
      port           with --cluster: of SSH; 22
      ssh_user       with --cluster: root, or a user with sudo without a password
      ssh_secret     with --cluster: the Secret with the private key; CLUSTER-ssh

    A host is lent when everything that its row follows allows it: outside its owner's hours, and
    while each of its schedules is active. If the sheet and the options give neither, it gets the
    stock hours: 19:00 to 07:00, and weekends. If --only or a # before its name leaves a row out,
    its stored machine is switched off. The command only reads the cluster. To keep a fleet:

    \b
      5spot init lab.csv --timezone Europe/London --on-unlock \\
        --schedule ./schedules --schedule-by Timetable > fleet.yaml
      5spot diff fleet.yaml
      kubectl apply -f fleet.yaml

    --nodes only adds machines, unless you give --overwrite. For plain Nodes, standard error names
    the pods that 5-Spot will evict, and the command by which the Nodes consent to be lent.

    \b
      5spot init --nodes desk-7 --program blender --on-unlock | kubectl apply -f -

    Exit status: 1 if a column, a cell or a name is refused, or if there is nothing to print.
    """  # noqa: D301 - \b is click's mark for a block
    triggers = {trigger.field: values.pop(trigger.key) for trigger in TRIGGERS}
    given = options.InitOptions(triggers=triggers, **values)
    options.require_fitting_options(given, sheet)
    pattern, remarks = fleet_pattern(given)
    log.add(remarks)
    if sheet is None:
        print_machines(log, given, pattern)
    else:
        print_rows(log, given, pattern, sheet)
