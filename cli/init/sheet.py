"""`5spot init SHEET`: the machines for the rows of a spreadsheet."""

import asyncio
import os
from collections.abc import Mapping, Sequence
from typing import BinaryIO, Final

import attrs
import click
from click.core import ParameterSource

from fivespot.adapters.streams import output_is_file
from fivespot.cli.fleets import require_no_problems
from fivespot.cli.init.options import require_agent
from fivespot.cli.init.pattern import Wish
from fivespot.cli.options.cluster import ClusterAccess
from fivespot.cli.output import echo_manifests, echo_remarks
from fivespot.cli.terminal import progress
from fivespot.core.errors import FivespotError
from fivespot.core.text import counted, listed, one_line, warning
from fivespot.core.tools.fleet import DEFAULT_NAMESPACE
from fivespot.core.tools.inventory.columns import COLUMNS
from fivespot.core.tools.inventory.existing import INCOMPLETE, UNCHECKED, Existing, Manifest
from fivespot.core.tools.inventory.headings import column_notes
from fivespot.core.tools.inventory.labels import inherited_columns, without_own_labels
from fivespot.core.tools.inventory.manifests import manifests_of
from fivespot.core.tools.inventory.namespaces import sheet_addition
from fivespot.core.tools.inventory.notes import cell_notes, line_notes, replacement_notes, unprotected_notes
from fivespot.core.tools.inventory.pattern import FleetPattern
from fivespot.core.tools.inventory.reclaim import agent_note, owner_first_notes
from fivespot.core.tools.inventory.sheet import MAX_BYTES, Sheet, column_name, filled_columns, read_sheet
from fivespot.core.tools.inventory.spelling import label_key
from fivespot.core.tools.linting.reservation import reserves_memory

_ANSWER_SECONDS: Final = 5
"""The wait for the first answer of a cluster that no option names. A sheet needs no cluster."""
_REPLACES: Final = (
    "an apply replaces schedules and machines of the same names; preview it with `5spot diff FILE`"
)
_IN_FILE: Final = (
    "# Incomplete: 5spot init has left out objects to keep those of the cluster. For Git, add --overwrite."
)


@attrs.define
class _Reading:
    """What could be read of a cluster: objects by the namespace of a manifest, and the default namespace."""

    existing: dict[str | None, Existing] = attrs.field(factory=dict)
    namespace: str = DEFAULT_NAMESPACE
    notes: list[str] = attrs.field(factory=list)


def print_rows(
    wish: Wish,
    cluster: ClusterAccess,
    sheet: BinaryIO,
    label_columns: Sequence[str],
    mapped: Mapping[str, str],
) -> None:
    """Print the manifests for the rows of a sheet, and on standard error what they lack."""
    manifests, notes = _manifests(wish, sheet, label_columns, mapped)
    namespaces = [*dict.fromkeys(it["metadata"].get("namespace") for it in manifests)]
    read = _Reading(notes=[_REPLACES]) if wish.overwrite else _read(cluster, namespaces, wish.pattern)
    found = sheet_addition(
        manifests, read.existing, read.namespace, may_rename=wish.may_rename, to_file=output_is_file()
    )
    heading, (schedule, *of_pattern) = counted(len(found.machines), "machine"), wish.notes
    with progress(f"writing {heading}"):
        # The reviewer of a generated file does not see standard error.
        if INCOMPLETE in found.notes and wish.output == "yaml":
            click.echo(_IN_FILE)
        echo_manifests([*found.providers, *found.machines], wish.output)
    if found.machines and not found.follows_stored:
        heading += f" {schedule}"
    echo_remarks([heading, *found.notes, *read.notes, *of_pattern, *notes])


def _manifests(
    wish: Wish, sheet: BinaryIO, label_columns: Sequence[str], mapped: Mapping[str, str]
) -> tuple[list[Manifest], list[str]]:
    """Return the manifests of all rows, and notes. End the command if a row is wrong."""
    given = click.get_current_context().params
    like, pattern, notes = given["like"], wish.pattern, _memory_notes(wish.pattern)
    labels = [*dict.fromkeys([*map(column_name, label_columns), *(it for it in mapped if it not in COLUMNS)])]
    inherited = [column_name(key) for key in pattern.machine["metadata"].get("labels", {})]
    read = read_sheet(sheet.read(MAX_BYTES + 1), sheet.name, mapped, [*COLUMNS, *labels, *inherited])
    rows = read.rows
    has_programs = any("programs" in row.cells for row in rows)
    require_agent(pattern, has_programs=has_programs, give="the column programs")
    labels += [name for name in inherited_columns(pattern, rows) if name not in labels]
    _require_labels(read, labels, mapped)
    if like is not None:
        pattern, label_notes = without_own_labels(pattern, rows, labels)
        notes += label_notes + _copy_notes(pattern)
    notes += column_notes(read, labels)
    if like is None and (note := agent_note(pattern.machine, has_programs=has_programs)):
        notes.append(f"{note}; see docs/agent.md")
    with progress(f"checking {counted(len(rows), 'row')}"):
        manifests, problems = manifests_of(
            rows, pattern, file=sheet.name, label_columns=labels, allowed=wish.allowed
        )
    require_no_problems(problems, "printed")
    options = dict.fromkeys(COLUMNS if like else (), "--like")
    options |= {"namespace": "--namespace"} if given["namespace"] else {}
    notes += unprotected_notes(rows, pattern.machine) + replacement_notes(rows, pattern.machine, options)
    return manifests, notes + line_notes(read) + cell_notes(rows, labels)


def _read(cluster: ClusterAccess, namespaces: Sequence[str | None], pattern: FleetPattern) -> _Reading:
    """Read the cluster. A failure is an error if an option names the cluster, and otherwise a note."""
    from fivespot.adapters.kube.client import errors, existing  # noqa: PLC0415 - not for --help

    source = click.get_current_context().get_parameter_source
    is_named = ParameterSource.COMMANDLINE in map(source, ("kubeconfig", "context", "acting_as", "as_group"))
    read, limit = _Reading(), None if is_named else _ANSWER_SECONDS

    def failed(what: str, why: str) -> None:
        if why.startswith("no kubeconfig found"):
            read.notes.append(f"there is no kubeconfig, so no cluster was read: {_REPLACES}")
        else:
            read.notes.append(warning(f"{what} could not be read, so {_REPLACES}\n  {one_line(why)}"))

    async def ask() -> None:
        # At a terminal, a person may be logging in through an exec plugin.
        async with await asyncio.wait_for(cluster.connect(), None if os.isatty(0) else limit) as gateway:
            with progress("reading the cluster"):
                await asyncio.wait_for(existing.require_answer(gateway), limit)
                read.namespace, machines = gateway.namespace, await existing.read_all_machines(gateway)
                for named in namespaces:
                    namespace = named or gateway.namespace
                    try:
                        here = await existing.read_namespace(gateway, namespace, pattern.providers)
                    except errors.Forbidden as error:
                        if is_named:
                            raise
                        failed(f"the namespace {namespace}", str(error))
                        continue
                    others = machines and [it for it in machines if it["metadata"]["namespace"] != namespace]
                    read.existing[named] = Existing(here=here, elsewhere=others)
            read.notes += [f"compared with {gateway.label}"] if read.existing else []

    try:
        asyncio.run(ask())
    except (FivespotError, TimeoutError) as error:
        if is_named:
            raise FivespotError(f"{error}\n{UNCHECKED}") from error
        failed("the cluster", str(error) or f"no answer within {limit} s; --overwrite reads no cluster")
    return read


def _copy_notes(pattern: FleetPattern) -> list[str]:
    return [
        warning(
            f"the pattern's spec contains {word}, and so do the copies; "
            "for a key of each host, add the column ssh_secret"
        )
        for word in pattern.repeated
    ]


def _memory_notes(pattern: FleetPattern) -> list[str]:
    spec = pattern.machine["spec"]
    if (notes := owner_first_notes(pattern.machine)) or reserves_memory(spec["bootstrapSpec"]):
        return notes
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
