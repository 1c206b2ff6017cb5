"""`5spot init SHEET`: the machines for the rows of a spreadsheet."""

from collections.abc import Mapping, Sequence
from typing import BinaryIO, Final

import attrs
import click

from fivespot.cli.fleets import require_no_problems
from fivespot.cli.init.cluster import ClusterReading, read_cluster
from fivespot.cli.init.options import require_agent
from fivespot.cli.init.pattern import InitOptions
from fivespot.cli.options.cluster import ClusterAccess
from fivespot.cli.output import echo_manifests, echo_remarks
from fivespot.cli.terminal import progress
from fivespot.core.names import MACHINE_KIND
from fivespot.core.text import counted, listed, warning
from fivespot.core.tools.inventory.columns import (
    ADDRESS_HEADINGS,
    CLUSTER_API_SHEET,
    NODE_HEADINGS,
    PLAIN_NODE_SHEET,
)
from fivespot.core.tools.inventory.existing import Manifest, Output, host_of
from fivespot.core.tools.inventory.headings import column_notes
from fivespot.core.tools.inventory.labels import inherited_columns, without_host_metadata
from fivespot.core.tools.inventory.manifests import manifests_of, node_problems
from fivespot.core.tools.inventory.node_notes import consent_notes, drain_notes, unchecked_notes
from fivespot.core.tools.inventory.nodes import with_node_labels
from fivespot.core.tools.inventory.notes import cell_notes, line_notes, replacement_notes, unprotected_notes
from fivespot.core.tools.inventory.pattern import FleetPattern, with_value
from fivespot.core.tools.inventory.reclaim import (
    agent_note,
    owner_first_notes,
    plain_node_notes,
    waits_for_owner,
)
from fivespot.core.tools.inventory.sheet import MAX_BYTES, Sheet, column_name, filled_columns, read_sheet
from fivespot.core.tools.inventory.spelling import label_key
from fivespot.core.tools.inventory.update import update
from fivespot.core.tools.linting.reservation import reserves_memory
from fivespot.core.tools.remarks import grouped

_ROOM: Final = "room"
"""In a sheet of plain Nodes, this column is a label without `--label`."""


def print_rows(
    options: InitOptions, cluster: ClusterAccess, file: BinaryIO, mapped: Mapping[str, str]
) -> None:
    """Print the manifests for all rows of a sheet, and on standard error what an apply of them does.

    Each row of the CSV `file` becomes a copy of the template machine, `options.pattern`. The cluster is read
    to check the Node names, and to find what an apply would replace. `mapped` has the headings that
    `--column` gives to columns.
    """
    sheet, labels = _read(options, file, mapped)
    manifests, notes = _manifests(options, sheet, labels, file.name)
    read = read_cluster(cluster, options, [it for it in manifests if it["kind"] == MACHINE_KIND])
    if read.nodes is not None:
        require_no_problems([*node_problems(sheet.rows, read.nodes, read.with_machine, file.name)], "printed")
    if options.pattern.is_plain:
        of_nodes = [key for key in options.labels if column_name(key) not in labels]
        manifests, of_labels = _with_node_labels(manifests, of_nodes, read)
        notes += of_labels
    found = update(manifests, read.existing, read.namespace, options.stock)
    if options.pattern.is_plain:
        found = _in_namespaces(found, read.namespace)
        notes += _node_notes(found.machines, read, options.pattern)
    heading = counted(len(found.machines), "machine")
    with progress(f"writing {heading}"):
        echo_manifests([*found.providers, *found.machines], options.output)
    if not found.follows_stored:
        heading += f" {options.pattern.summary}"
    echo_remarks([heading, *found.notes, *read.notes, *options.notes, *notes])


def _read(options: InitOptions, file: BinaryIO, mapped: Mapping[str, str]) -> tuple[Sheet, list[str]]:
    """Read the CSV file of `5spot init`; return the sheet, and its columns that become labels.

    `mapped` has the headings that `--column` gives to columns. Fail with a usage error if a label has no
    values, or an option needs an agent that the machines would lack. Also fail if a sheet for plain Nodes has
    addresses or SSH logins and no column for the Node: the user has probably forgotten `--cluster`.
    """
    pattern = options.pattern
    kind = PLAIN_NODE_SHEET if pattern.is_plain else CLUSTER_API_SHEET
    is_unclear = pattern.is_plain and options.stock is not None and not mapped.keys() & NODE_HEADINGS
    if pattern.is_plain:
        mapped = {
            "name" if column in NODE_HEADINGS else column: heading for column, heading in mapped.items()
        }
    labels = [*map(column_name, options.labels), *(it for it in mapped if it not in kind.columns)]
    optional = [column_name(key) for key in pattern.machine["metadata"].get("labels", {})]
    optional += [_ROOM] if pattern.is_plain else []
    sheet = read_sheet(file.read(MAX_BYTES + 1), file.name, mapped, [*kind.columns, *labels, *optional], kind)
    filled = filled_columns(sheet.rows)
    heading = sheet.sources.get("name", "name")
    has_logins = any(name in ADDRESS_HEADINGS or name.startswith("ssh") for name in filled)
    if is_unclear and heading not in NODE_HEADINGS and has_logins:
        raise click.UsageError(
            "--cluster is missing: 5spot init hosts.csv --cluster NAME\n"
            f"If the hosts are Nodes of your cluster already, add --column node={heading} instead."
        )
    if pattern.is_plain:
        # The Nodes have the labels that are no columns.
        labels = [name for name in (*labels, _ROOM) if name in filled or name in mapped]
    labels = [*dict.fromkeys([*labels, *inherited_columns(pattern, sheet.rows)])]
    has_programs = "programs" in filled
    require_agent(pattern, has_programs=has_programs, give="the column programs")
    _require_labels(sheet, labels, mapped)
    return sheet, labels


def _manifests(
    options: InitOptions, sheet: Sheet, labels: Sequence[str], file: str
) -> tuple[list[Manifest], list[str]]:
    """Return the manifests of all rows, and notes. End the command if a row is wrong.

    Each row becomes a copy of the template machine, `options.pattern`. `labels` are the columns that become
    labels, and `file` is the sheet's name for messages. The notes say, for example, which hosts do not
    protect their owners, and where a cell replaces the value of an option.
    """
    given = click.get_current_context().params
    like = given["like"]
    pattern = options.pattern
    rows = sheet.rows
    notes = [] if pattern.is_plain else _memory_notes(pattern)
    if like is not None:
        pattern, label_notes = without_host_metadata(pattern, rows, labels, options.labels)
        notes += label_notes if pattern.is_plain else label_notes + _copy_notes(pattern)
    notes += column_notes(sheet, labels)
    has_programs = "programs" in filled_columns(rows)
    if pattern.is_plain:
        notes += plain_node_notes(pattern.machine, has_programs=has_programs)
    elif like is None and (note := agent_note(pattern.machine, has_programs=has_programs)):
        notes.append(f"{note}; see docs/agent.md")
    with progress(f"checking {counted(len(rows), 'row')}"):
        manifests, problems = manifests_of(
            sheet,
            pattern,
            file=file,
            label_columns=labels,
            programs=options.programs,
            allowed=options.allowed,
        )
    require_no_problems(problems, "printed")
    sources = dict.fromkeys(sheet.kind.columns if like else (), "--like")
    sources |= {"namespace": "--namespace"} if given["namespace"] else {}
    if options.programs:  # the cells add to them
        sources.pop("programs", None)
    notes += unprotected_notes(rows, pattern.machine) + replacement_notes(rows, pattern.machine, sources)
    return manifests, notes + line_notes(sheet) + cell_notes(rows, labels)


def _with_node_labels(
    manifests: Sequence[Manifest], keys: Sequence[str], read: ClusterReading
) -> tuple[list[Manifest], Sequence[str]]:
    """Copy the labels `keys` from each Node to its machine; return all manifests, and notes.

    `keys` are the values of `--label` that are no column of the sheet. If there are some and the Nodes could
    not be read, fail with a usage error.
    """
    if keys and read.nodes is None:
        echo_remarks(read.notes)
        message = f"{keys[0]!r}: no such column has a value, and the Nodes could not be read"
        raise click.BadParameter(message, param_hint="'--label'")
    machines, notes = with_node_labels(
        [it for it in manifests if it["kind"] == MACHINE_KIND], keys, read.node_labels
    )
    return [*(it for it in manifests if it["kind"] != MACHINE_KIND), *machines], notes


def _in_namespaces(found: Output, default: str) -> Output:
    """Return the manifests, with the namespace `default` on each that has none.

    The namespace must be explicit, because the consent label of a Node names it.
    """

    def placed(body: Manifest) -> Manifest:
        """Return the manifest with an explicit namespace: its own, or else `default`."""
        return with_value(body, "metadata.namespace", body["metadata"].get("namespace", default))

    return attrs.evolve(
        found, providers=[*map(placed, found.providers)], machines=[*map(placed, found.machines)]
    )


def _node_notes(machines: Sequence[Manifest], read: ClusterReading, pattern: FleetPattern) -> list[str]:
    """Return notes on the pods that the first drain evicts, and the commands that set the consent label.

    A Node is lent only with that label. Also warn of Nodes that are not registered. `read` is what could be
    read from the cluster, and `pattern` has the machine that all `machines` are copies of.
    """
    by_namespace = grouped(machines, lambda it: it["metadata"]["namespace"])
    names = {namespace: [*map(host_of, same)] for namespace, same in by_namespace.items()}
    if (nodes := read.nodes) is None:
        return unchecked_notes(names)
    with_machine = read.with_machine
    new = [nodes[name] for name in map(host_of, machines) if name not in with_machine]
    notes = drain_notes(new, read.pods, at_once=waits_for_owner(pattern.machine))
    if gone := [name for name in map(host_of, machines) if name not in nodes]:
        notes.append(warning(f"these Nodes have a machine, but are not registered: {listed(gone, 20)}"))
    for namespace, same in names.items():
        notes += consent_notes(
            [nodes[name] for name in same if name in nodes], namespace, with_machine=with_machine
        )
    return notes


def _copy_notes(pattern: FleetPattern) -> list[str]:
    """Return a warning if the machine of `--like` has its own name or address in other fields of its spec.

    `5spot init` copies those fields to every host unchanged, although they belong to one host.
    """
    return [
        warning(
            f"the pattern's spec contains {word}, and so do the copies; "
            "for a key of each host, add the column ssh_secret"
        )
        for word in pattern.repeated
    ]


def _memory_notes(pattern: FleetPattern) -> list[str]:
    """Return notes on the owner's memory, such as that pods may take all of it if none is reserved.

    `pattern` has the machine of Cluster API that `5spot init` copies for each host.
    """
    spec = pattern.machine["spec"]
    if (notes := owner_first_notes(pattern.machine)) or reserves_memory(spec["bootstrapSpec"]):
        return notes
    return ["pods may take all memory of a host; --reserve-memory keeps some for its owner"]


def _require_labels(sheet: Sheet, labels: Sequence[str], mapped: Mapping[str, str]) -> None:
    """Fail with a usage error if a column for a label is empty, or two columns give the same label key.

    `labels` are the columns of the sheet that become labels of the machines. `mapped` has those that
    `--column` names, so that the error can name the right option.
    """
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
