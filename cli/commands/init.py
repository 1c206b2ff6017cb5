"""`5spot init`: the manifests of a fleet, from a spreadsheet."""

import os
import re
from collections.abc import Sequence
from typing import BinaryIO, Final

import attrs
import click

from fivespot.cli.fleets import PATH, kustomize_option, load_documents, require_no_problems, require_sound
from fivespot.cli.options.groups import group_options
from fivespot.cli.options.instants import ZONE
from fivespot.cli.options.objects import NAMESPACE, OBJECT
from fivespot.cli.output import echo_manifests, output_option
from fivespot.cli.terminal import progress
from fivespot.core import zones
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.fleet import Fleet
from fivespot.core.inventory.columns import COLUMNS, REQUIRED
from fivespot.core.inventory.manifests import manifests_of
from fivespot.core.inventory.pattern import Pattern, default_pattern, for_cluster, pattern_in, with_value
from fivespot.core.inventory.sheet import MAX_BYTES, Row, column_name, read_sheet
from fivespot.core.text import counted, listed

_K0S_VERSION: Final = re.compile(r"v[0-9]+\.[0-9]+\.[0-9]+(-[a-z]+\.[0-9]+)?\+k0s\.[0-9]+")


@click.command("init")
@click.argument("sheet", type=click.File("rb"), metavar="SHEET")
@click.option(
    "--cluster",
    type=OBJECT,
    help="The Cluster that the hosts join.  [default: that of --like; else required]",
)
@click.option(
    "--namespace",
    "-n",
    type=NAMESPACE,
    help="The namespace of that Cluster.  [default: that of --like; else none]",
)
@click.option(
    "--like",
    type=PATH,
    metavar="FILE",
    help="Copy the first machine of this file, and its schedules there.  [default: k0smotron over SSH, at night and at weekends]",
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
@group_options
@output_option("yaml", "json")
@kustomize_option
def command(
    sheet: BinaryIO,
    cluster: str | None,
    namespace: str | None,
    like: str | None,
    timezone: str | None,
    k0s_version: str | None,
    label_columns: tuple[str, ...],
    allowed: AllowedGroups,
    output: str,
) -> None:
    """Print a schedule, and a machine for each row of a sheet.

    SHEET is a CSV file, or - for standard input. It needs the columns name and address. These are optional:

    \b
      namespace   instead of --namespace
      labels      such as floor=2; team=rates
      programs    that give the host back, such as java; blender
      priority    machines with a higher one go first
      port        of SSH; 22
      ssh_user    root; another user needs sudo without a password
      ssh_secret  the Secret with the private key; CLUSTER-ssh

    Exit status: 1 if a row is wrong; then nothing is printed.
    """  # noqa: D301 - \b is click's mark for a block
    if like is not None and (timezone or k0s_version):
        raise click.UsageError(
            "--like takes the schedule and the version from its file; remove --timezone and --k0s-version"
        )
    pattern, notes = _default(cluster, timezone, k0s_version) if like is None else _like(like, allowed)
    if cluster is not None:
        pattern = for_cluster(pattern, cluster)
    if namespace is not None:
        pattern = attrs.evolve(pattern, machine=with_value(pattern.machine, "metadata.namespace", namespace))
    used = [*COLUMNS, *map(column_name, label_columns)]
    rows = read_sheet(sheet.read(MAX_BYTES + 1), sheet.name, REQUIRED, used)
    notes += _unused_columns(rows, used, label_columns)
    if like is None and any("programs" in row.cells for row in rows):
        notes.append("programs give a host back only if it runs the node agent; see docs/agent.md")
    with progress(f"writing {counted(len(rows), 'machine')}"):
        found, problems = manifests_of(
            rows, pattern, file=sheet.name, label_columns=label_columns, allowed=allowed
        )
        require_no_problems(problems, "printed")
        echo_manifests(found, output)
    click.echo(f"{counted(len(rows), 'machine')} " + "\n".join(notes), err=True)


def _default(cluster: str | None, timezone: str | None, version: str | None) -> tuple[Pattern, list[str]]:
    """Return the default pattern, and what the user must know about it."""
    if cluster is None:
        raise click.UsageError("--cluster is missing: 5spot init hosts.csv --cluster NAME")
    timezone = zones.canonical(timezone or _local_zone()).replace("Etc/UTC", "UTC")
    pattern = default_pattern(cluster, timezone)
    notes = [f"for nights and weekends in {timezone}; see their week with `5spot simulate FILE`"]
    if version is None:
        return pattern, [
            *notes,
            "each join installs the newest k0s; set --k0s-version to that of the cluster",
        ]
    if not _K0S_VERSION.fullmatch(version):
        raise click.BadParameter(
            f"{version!r}: write a version such as v1.37.2+k0s.0", param_hint="'--k0s-version'"
        )
    return attrs.evolve(
        pattern, machine=with_value(pattern.machine, "spec.bootstrapSpec.spec.version", version)
    ), notes


def _local_zone() -> str:
    named = os.environ.get("TZ", "").lstrip(":") or "/etc/localtime"
    name = os.path.realpath(named).rpartition("zoneinfo/")[2] if named.startswith("/") else named
    return name if name in zones.names() else zones.DEFAULT


def _like(path: str, allowed: AllowedGroups) -> tuple[Pattern, list[str]]:
    documents, problems = load_documents([path])
    fleet = Fleet.from_documents(documents, problems, allowed)
    require_sound(fleet, [path], "printed")
    pattern = pattern_in([one.body for one in documents], fleet, path)
    name, spec = pattern.machine["metadata"]["name"], pattern.machine["spec"]
    notes = [f"like {name}"]
    if not pattern.providers:
        notes.append(
            f"{path} lacks {spec['schedule']['kind']} {spec['schedule']['name']}, so the output does, too"
        )
    if re.search(
        rf"\b{re.escape(name)}\b", str(with_value(pattern.machine, COLUMNS["address"].field, "")["spec"])
    ):
        notes.append(
            f"its spec contains {name}, and so do the copies; for a key of each host, add the column ssh_secret"
        )
    return pattern, notes


def _unused_columns(rows: Sequence[Row], used: Sequence[str], label_columns: Sequence[str]) -> list[str]:
    filled = {name for row in rows for name in row.cells}
    for name in label_columns:
        if column_name(name) not in filled:
            message = f"{name!r}: no such column has a value; there are {listed(filled, 20)}"
            raise click.BadParameter(message, param_hint="'--label'")
    unused = filled.difference(used)
    return [f"ignored columns: {listed(unused, 20)}; --label COLUMN makes one a label"] if unused else []
