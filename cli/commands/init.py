"""`5spot init`: the manifests of a fleet, from a spreadsheet or from the Nodes of a cluster."""

import os
import re
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from pathlib import Path
from typing import IO, Any, BinaryIO, Final

import attrs
import click
from click.core import ParameterSource

from fivespot.cli.commands.init_nodes import Wish, print_machines
from fivespot.cli.fleets import PATH, kustomize_option, load_documents, require_no_problems, require_sound
from fivespot.cli.options.cluster import ClusterAccess, cluster_and_user_options
from fivespot.cli.options.groups import group_options
from fivespot.cli.options.instants import SPAN, ZONE
from fivespot.cli.options.objects import NAMESPACE, OBJECT
from fivespot.cli.options.selection import checked_selector
from fivespot.cli.output import echo_manifests, output_option
from fivespot.cli.terminal import progress
from fivespot.core import zones
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.api.cores import cores_in
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.duties import AWAY_FOR, FLAG_TRIGGERS, KEEP_AWAKE, LOAD, TRIGGERS, WAKE_UP
from fivespot.core.text import counted, listed
from fivespot.core.tools.fleet import Fleet
from fivespot.core.tools.inventory.choice import names_in
from fivespot.core.tools.inventory.columns import COLUMNS
from fivespot.core.tools.inventory.labels import inherited_columns, without_own_labels
from fivespot.core.tools.inventory.manifests import manifests_of
from fivespot.core.tools.inventory.notes import cell_notes, line_notes
from fivespot.core.tools.inventory.pattern import (
    FleetPattern,
    default_pattern,
    for_cluster,
    pattern_in,
    with_value,
    without_state,
)
from fivespot.core.tools.inventory.reclaim import (
    agent_note,
    duration_text,
    rejoin_field,
    waits_for_owner,
    with_reclaim,
)
from fivespot.core.tools.inventory.reservation import DISK, MEMORY, SIZE, with_reservation
from fivespot.core.tools.inventory.sheet import MAX_BYTES, Sheet, column_name, filled_columns, read_sheet
from fivespot.core.tools.inventory.spelling import label_key
from fivespot.core.tools.inventory.taint import TAINT, taint_notes, with_taint
from fivespot.core.tools.linting.reservation import reserves_memory

_K0S_VERSION: Final = re.compile(r"v[0-9]+\.[0-9]+\.[0-9]+(-[a-z]+\.[0-9]+)?\+k0s\.[0-9]+")
_ONLY_WITH_SHEET: Final = {
    "cluster_name": "--context chooses the cluster of the Nodes",
    **dict.fromkeys(("label_columns", "mapped"), "Nodes have no columns"),
    **dict.fromkeys(
        ("k0s_version", "reserve_memory", "reserve_disk"),
        "5-Spot does not install the kubelet of such a Node",
    ),
}
_ONLY_WITH_NODES: Final = {
    "programs": "a sheet has the column programs",
    "away_for": "with Cluster API, no agent can report between two loans; use --nodes, or --rejoin instead",
    "on_load": "it needs --away-for, and so a plain Node; use --nodes",
    "wake_up": "with Cluster API, no agent can set a timer between two loans; use --nodes, or --keep-awake",
    **dict.fromkeys(
        ("overwrite", "kubeconfig", "context", "acting_as", "as_group"), "a sheet is read without a cluster"
    ),
}


class _SheetFile(click.File):
    """The file of a sheet. After --nodes, the argument is more likely a second name."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> IO[Any]:
        """Open the file."""
        if (
            ctx is not None
            and (nodes := ctx.params.get("nodes"))
            and value != "-"
            and not Path(value).exists()
        ):
            raise click.UsageError(f"put commas between the names: --nodes {nodes[-1]},{value}", ctx)
        return super().convert(value, param, ctx)


def _size(_context: click.Context, _option: click.Parameter, text: str | None) -> str | None:
    if text is not None and not SIZE.fullmatch(text):
        raise click.BadParameter(f"{text!r}: write a size above 0 with Mi, Gi or Ti, such as 8Gi")
    return text


def _rejoin(_context: click.Context, _option: click.Parameter, text: str | None) -> dict[str, str]:
    try:
        return {} if text is None else rejoin_field(text)
    except InvalidSpec as error:
        raise click.BadParameter(f"{text!r}: {error.remedy}") from error


def _away_for(_context: click.Context, _option: click.Parameter, span: timedelta | None) -> str | None:
    try:
        return None if span is None else duration_text(span)
    except InvalidSpec as error:
        raise click.BadParameter(error.remedy) from error


def _cores(_context: click.Context, _option: click.Parameter, text: str | None) -> str | None:
    if text is not None and cores_in(text) is None:
        raise click.BadParameter(f"{text!r}: write a number of cores above 0, such as 500m, 2 or 1.5")
    return text


def _trigger_options(function: Callable[..., None]) -> Callable[..., None]:
    for it in reversed(FLAG_TRIGGERS):
        text = f"Give the host back at {it.event}.  [default: that of --like; else no]"
        function = click.option(it.option, it.key, is_flag=True, help=text)(function)
    return function


def _mapping(_context: click.Context, _option: click.Parameter, texts: Sequence[str]) -> dict[str, str]:
    mapped: dict[str, str] = {}
    for text in texts:
        column, _, heading = map(column_name, text.partition("="))
        if not column or not heading:
            raise click.BadParameter(f"{text!r}: write COLUMN=HEADING, such as address=DNSHostName")
        if mapped.setdefault(column, heading) != heading:
            raise click.BadParameter(f"{text!r}: {column} is {mapped[column]} already; remove one")
    return mapped


@click.command("init")
@click.argument("sheet", type=_SheetFile("rb"), metavar="[SHEET]", required=False)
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
    help="With --nodes: a program that gives the host back. May be repeated.  "
    "[default: those of --like; else none]",
)
@_trigger_options
@click.option(
    "--on-load",
    metavar="CORES",
    callback=_cores,
    help="With --nodes: give the host back when its users' programs use more than this many cores, such as "
    "500m. Needs --away-for, and sets ownerFirst.  [default: that of --like; else no]",
)
@click.option(
    "--away-for",
    type=SPAN,
    metavar="DURATION",
    callback=_away_for,
    help="With --nodes: lend a host only when its owner has been away for this long, such as 10m, also after "
    "a reclaim. Needs --program, --on-unlock or --on-load.  "
    "[default: that of --like; else do not wait]",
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
    help="With --nodes: let a sleeping host wake itself for each window of its schedule. "
    "Includes --keep-awake.  [default: that of --like; else no]",
)
@click.option(
    "--rejoin",
    metavar="WHEN",
    callback=_rejoin,
    help="When a reclaimed machine is lent again: next-window, or after a time such as 2h.  "
    "[default: that of --like; else when a person releases it, or by --away-for]",
)
@click.option(
    "--overwrite",
    is_flag=True,
    help="With --nodes: also print the schedules and machines that would replace those of the cluster.  "
    "[default: leave them out]",
)
@click.option(
    "--cluster",
    "cluster_name",
    type=OBJECT,
    help="The Cluster that the hosts join.  [default: that of --like; else required with SHEET]",
)
@click.option(
    "--namespace",
    "-n",
    type=NAMESPACE,
    help="The namespace of the machines, and of that Cluster.  "
    "[default: that of --like; else none, or with --nodes that of the context]",
)
@click.option(
    "--like",
    type=PATH,
    metavar="FILE",
    help="Copy the first machine of this file, and its schedules there.  [default: k0smotron over SSH, "
    "at night and at weekends]",
)
@click.option(
    "--timezone", type=ZONE, help="Time zone of the schedule; not with --like.  [default: this computer's]"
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
    help="Make this column a label of the machines, for `-l floor=2`. May be repeated.  [default: none]",
)
@click.option(
    "--column",
    "mapped",
    multiple=True,
    metavar="COLUMN=HEADING",
    callback=_mapping,
    help="Read a column from another heading, such as 'name=Asset Tag'. An unknown column becomes a label. "
    "May be repeated.  [default: none]",
)
@click.option(
    "--taint",
    is_flag=True,
    help=f"Give the Nodes the taint {TAINT}, so that only pods that tolerate it run there.  [default: no]",
)
@click.option(
    "--reserve-memory",
    metavar="SIZE",
    callback=_size,
    help="Memory that the kubelet keeps for the owner, such as 8Gi; less than the smallest host has.  "
    "[default: that of --like; else none]",
)
@click.option(
    "--reserve-disk",
    metavar="SIZE",
    callback=_size,
    help="The same for the kubelet's disk, such as 50Gi.  [default: that of --like; else none]",
)
@group_options
@output_option("yaml", "json")
@kustomize_option
@cluster_and_user_options
def command(
    sheet: BinaryIO | None,
    nodes: tuple[str, ...],
    programs: tuple[str, ...],
    away_for: str | None,
    keep_awake: bool,
    wake_up: bool,
    rejoin: Mapping[str, str],
    overwrite: bool,
    cluster_name: str | None,
    namespace: str | None,
    like: str | None,
    timezone: str | None,
    k0s_version: str | None,
    label_columns: tuple[str, ...],
    mapped: Mapping[str, str],
    taint: bool,
    reserve_memory: str | None,
    reserve_disk: str | None,
    allowed: AllowedGroups,
    output: str,
    cluster: ClusterAccess,
    **triggers: bool | str | None,
) -> None:
    """Print a schedule, and a machine for each row of a sheet, or for each Node of --nodes.

    SHEET is a CSV file, or - for standard input. It needs the columns name and address, or their
    headings in an export of NetBox, Active Directory or Snipe-IT. These are optional:

    \b
      namespace   instead of --namespace
      labels      such as floor=2; team=rates
      programs    that give the host back, such as java; blender
      priority    machines with a higher one go first
      port        of SSH; 22
      ssh_user    root; another user needs sudo without a password
      ssh_secret  the Secret with the private key; CLUSTER-ssh

    A row that begins with # is left out.

    With --nodes, the hosts are plain Nodes, and need no Cluster API. The command only
    reads the cluster, and leaves out what would replace a schedule or a machine there. On
    standard error, it prints the command by which the Nodes consent to be lent.

    \b
      5spot init --nodes desk-7 --program blender --on-unlock \\
        --away-for 5m --wake-up --taint | kubectl apply -f -

    Exit status: 1 if a row or a name is wrong, or if there is nothing to print.
    """  # noqa: D301 - \b is click's mark for a block
    _require_one_source(sheet, nodes)
    if like is not None and (timezone or k0s_version):
        raise click.UsageError(
            "--like takes the schedule and the version from its file; remove --timezone and --k0s-version"
        )
    if like is not None:
        pattern, notes = _like(like, allowed, for_nodes=sheet is None)
    elif sheet is not None and cluster_name is None:
        raise click.UsageError("--cluster is missing: 5spot init hosts.csv --cluster NAME")
    else:
        pattern, notes = _default(cluster_name, timezone, k0s_version)
    if cluster_name is not None:
        pattern = for_cluster(pattern, cluster_name)
    if namespace is not None:
        pattern = attrs.evolve(pattern, machine=with_value(pattern.machine, "metadata.namespace", namespace))
    if taint:
        pattern = attrs.evolve(pattern, machine=with_taint(pattern.machine))
    asked = {it.field: triggers[it.key] for it in TRIGGERS} | {
        AWAY_FOR.field: away_for,
        KEEP_AWAKE.field: keep_awake or wake_up,
        WAKE_UP.field: wake_up,
        # Beside busy pods, the owner would not get the load that counts.
        "ownerFirst": bool(triggers[LOAD.key]),
    }
    if fields := {name: value for name, value in {**rejoin, **asked}.items() if value}:
        pattern = attrs.evolve(pattern, machine=with_reclaim(pattern.machine, fields))
    if sizes := {name: size for name, size in ((MEMORY, reserve_memory), (DISK, reserve_disk)) if size}:
        pattern = attrs.evolve(pattern, machine=with_reservation(pattern.machine, sizes))
    notes += taint_notes(pattern.machine)
    if sheet is None:
        _require_agent(pattern, has_programs=bool(programs), give="--program NAME")
        pattern, label_notes = without_own_labels(pattern, (), ())
        notes += label_notes
        wish = Wish(nodes=nodes, pattern=pattern, notes=notes, own_zone=bool(timezone), overwrite=overwrite)
        print_machines(wish, cluster, programs=programs, allowed=allowed, output=output)
        return
    notes += _memory_notes(pattern)
    labels = [*dict.fromkeys([*map(column_name, label_columns), *(it for it in mapped if it not in COLUMNS)])]
    inherited = [column_name(key) for key in pattern.machine["metadata"].get("labels", {})]
    read = read_sheet(sheet.read(MAX_BYTES + 1), sheet.name, mapped, [*COLUMNS, *labels, *inherited])
    rows = read.rows
    has_programs = any("programs" in row.cells for row in rows)
    _require_agent(pattern, has_programs=has_programs, give="the column programs")
    labels += [name for name in inherited_columns(pattern, rows) if name not in labels]
    _require_labels(read, labels, mapped)
    if like is not None:
        pattern, label_notes = without_own_labels(pattern, rows, labels)
        notes += label_notes + _copy_notes(pattern)
    notes += _column_notes(read, labels)
    if like is None and (note := agent_note(pattern.machine, has_programs=has_programs)):
        notes.append(f"{note}; see docs/agent.md")
    with progress(f"writing {counted(len(rows), 'machine')}"):
        manifests, problems = manifests_of(
            rows, pattern, file=sheet.name, label_columns=labels, allowed=allowed
        )
        require_no_problems(problems, "printed")
        echo_manifests(manifests, output)
    notes += line_notes(read) + cell_notes(rows, labels)
    notes.append(
        "an apply replaces schedules and machines of the same names; preview it with `5spot diff FILE`"
    )
    click.echo(f"{counted(len(rows), 'machine')} " + "\n".join(notes), err=True)


def _require_one_source(sheet: BinaryIO | None, nodes: Sequence[str]) -> None:
    """Refuse SHEET with --nodes, neither of them, and the options of the one that is not given."""
    if (sheet is None) == (not nodes):
        raise click.UsageError(f"give SHEET or --nodes NAME{'' if sheet is None else ', but not both'}")
    for text in nodes:
        if not names_in(text):
            checked_selector(text, "--nodes")
    refused, source = (_ONLY_WITH_SHEET, "--nodes") if nodes else (_ONLY_WITH_NODES, "SHEET")
    context = click.get_current_context()
    for option in context.command.params:
        name = option.name or ""
        if name in refused and context.get_parameter_source(name) is ParameterSource.COMMANDLINE:
            raise click.UsageError(f"{option.opts[0]} does not work with {source}: {refused[name]}")


def _require_agent(pattern: FleetPattern, *, has_programs: bool, give: str) -> None:
    """Refuse the options that need the node agent, if the machines get none."""
    given = click.get_current_context().params
    if given[LOAD.key] and not waits_for_owner(pattern.machine):
        raise click.UsageError("--on-load needs --away-for: for how long the load has to be low, such as 10m")
    for option in ("--away-for", "--keep-awake", "--wake-up"):
        if given[option[2:].replace("-", "_")] and not agent_note(pattern.machine, has_programs=has_programs):
            others = " or ".join(it.option for it in FLAG_TRIGGERS)
            raise click.UsageError(
                f"{option} needs the node agent, which watches for the owner: add {give} or {others}"
            )


def _default(
    cluster: str | None, timezone: str | None, version: str | None
) -> tuple[FleetPattern, list[str]]:
    """Return the default pattern, and what the user must know about it."""
    timezone = zones.canonical(timezone or _local_zone()).replace("Etc/UTC", "UTC")
    pattern = default_pattern(cluster, timezone)
    notes = [f"for nights and weekends in {timezone}; see their week with `5spot simulate FILE`"]
    if cluster is None:
        return pattern, notes
    if version is None:
        notes.append("each join installs the newest k0s; set --k0s-version to that of the cluster")
        return pattern, notes
    if not _K0S_VERSION.fullmatch(version):
        raise click.BadParameter(
            f"{version!r}: write a version such as v1.37.2+k0s.0", param_hint="'--k0s-version'"
        )
    machine = with_value(pattern.machine, "spec.bootstrapSpec.spec.version", version)
    return attrs.evolve(pattern, machine=machine), notes


def _local_zone() -> str:
    named = os.environ.get("TZ", "").lstrip(":") or "/etc/localtime"
    name = os.path.realpath(named).rpartition("zoneinfo/")[2] if named.startswith("/") else named
    return name if name in zones.names() else zones.DEFAULT


def _like(path: str, allowed: AllowedGroups, *, for_nodes: bool) -> tuple[FleetPattern, list[str]]:
    documents, problems = load_documents([path])
    fleet = Fleet.from_documents(documents, problems, allowed)
    require_sound(fleet, [path], "printed")
    bodies = [one.body for one in documents]
    pattern, state = without_state(pattern_in(bodies, fleet, path, for_nodes=for_nodes))
    name, spec = pattern.machine["metadata"]["name"], pattern.machine["spec"]
    notes = [f"like {name}"]
    if not pattern.providers:
        notes.append(
            f"{path} lacks {spec['schedule']['kind']} {spec['schedule']['name']}, so the output does, too"
        )
    if state:
        notes.append(f"not copied, also not to {name} itself: {', '.join(state)}")
    if unshared := pattern.unshared:
        notes.append(f"the machines of {path} differ in {listed(unshared, 20)}; the copies follow {name}")
    return pattern, notes


def _copy_notes(pattern: FleetPattern) -> list[str]:
    return [
        f"its spec contains {word}, and so do the copies; for a key of each host, add the column ssh_secret"
        for word in pattern.repeated
    ]


def _memory_notes(pattern: FleetPattern) -> list[str]:
    spec = pattern.machine["spec"]
    if (spec.get("reclaim") or {}).get("ownerFirst") or reserves_memory(spec["bootstrapSpec"]):
        return []
    return ["pods may take all memory of a host; --reserve-memory keeps some for its owner"]


def _require_labels(sheet: Sheet, labels: Sequence[str], mapped: Mapping[str, str]) -> None:
    filled = filled_columns(sheet.rows)
    keys: dict[str, str] = {}
    for name in labels:
        option = "'--column'" if name in mapped else "'--label'"
        if name not in filled:
            message = (
                f"{mapped.get(name, name)!r}: no such column has a value; there are {listed(filled, 20)}"
            )
            raise click.BadParameter(message, param_hint=option)
        if (first := keys.setdefault(label_key(name), name)) != name:
            message = f"{first!r} and {name!r} become one label; rename one with --column KEY=HEADING"
            raise click.BadParameter(message, param_hint=option)


def _column_notes(sheet: Sheet, labels: Sequence[str]) -> list[str]:
    # A misspelt column becomes a label, so the note says which it is.
    notes = [
        f"{'' if column in COLUMNS else 'the label '}{column} is read from the column {heading}"
        for column, heading in sheet.sources.items()
    ]
    filled = filled_columns(sheet.rows)
    if unused := filled.difference(COLUMNS, labels, sheet.sources.values()):
        notes.append(f"ignored columns: {listed(unused, 20)}; --label COLUMN makes one a label")
    return notes
