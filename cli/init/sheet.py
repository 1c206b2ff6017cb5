"""`5spot init SHEET`: the machines for the rows of a spreadsheet.

`mapped` has the headings that `--column` gives to columns. `labels` are the columns that become labels.
"""

import shlex
from collections.abc import Mapping, Sequence
from typing import BinaryIO, Final

import attrs
import click

from fivespot.cli.init.cluster import ClusterReading, read_cluster
from fivespot.cli.init.options import require_agent, unusable_options
from fivespot.cli.init.pattern import InitOptions
from fivespot.cli.init.rules.columns import (
    ADDRESS_HEADINGS,
    CLUSTER_API_SHEET,
    COLUMNS,
    NODE_HEADINGS,
    PLAIN_NODE_SHEET,
    SheetKind,
)
from fivespot.cli.init.rules.existing import Manifest, Output, host_of
from fivespot.cli.init.rules.headings import column_notes
from fivespot.cli.init.rules.labels import inherited_columns, without_host_metadata
from fivespot.cli.init.rules.manifests import commented_machines, manifests_of, node_problems
from fivespot.cli.init.rules.node_notes import (
    consent_notes,
    drain_notes,
    foreign_taint_notes,
    unchecked_notes,
)
from fivespot.cli.init.rules.nodes import with_node_labels
from fivespot.cli.init.rules.notes import (
    cell_notes,
    line_notes,
    program_notes,
    replacement_notes,
    unprotected_notes,
)
from fivespot.cli.init.rules.pattern import FleetPattern, with_value
from fivespot.cli.init.rules.reclaim import agent_notes, has_owner_first
from fivespot.cli.init.rules.report import Step, note, report
from fivespot.cli.init.rules.retirement import machines_left_behind, retirement_notes
from fivespot.cli.init.rules.sheet import MAX_BYTES, Sheet, column_name, filled_columns, read_sheet
from fivespot.cli.init.rules.spelling import label_key
from fivespot.cli.init.rules.update import output_with_apply_notes
from fivespot.cli.shared.fleets.from_files import require_no_problems
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.printing.output import echo_in_order, echo_manifests, echo_remarks
from fivespot.cli.shared.printing.terminal import progress
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.linting.k0s_reset import k0s_reset_notes, k0s_reset_warnings
from fivespot.core.library.linting.reservation import reserves_memory
from fivespot.core.library.remarks import grouped
from fivespot.core.names import MACHINE_KIND
from fivespot.core.texts.phrases import count_with_noun, join_first_names, warning

_ROOM: Final = "room"
"""In a sheet of plain Nodes, this column is a label without `--label`."""


def print_rows(
    options: InitOptions, cluster: ClusterAccess, file: BinaryIO, mapped: Mapping[str, str]
) -> None:
    """Print the manifests for all rows of a CSV file, and on standard error what an apply of them does."""
    sheet, labels = _read_sheet_and_labels(options, file, mapped)
    manifests, notes = _manifests_and_notes(options, sheet, labels, file.name)
    reading = read_cluster(
        cluster, options, [manifest for manifest in manifests if manifest["kind"] == MACHINE_KIND]
    )
    if reading.nodes is not None:
        require_no_problems(
            [*node_problems(sheet.rows, reading.nodes, reading.hosts_with_machine, file.name)], done="printed"
        )
    if options.pattern.is_plain:
        node_label_keys = [key for key in options.labels if column_name(key) not in labels]
        manifests, node_label_notes = _with_node_labels(manifests, node_label_keys, reading)
        notes += node_label_notes
    output = output_with_apply_notes(manifests, reading.existing, reading.namespace, options.stock)
    left_behind = machines_left_behind(
        reading.machines, commented_machines(sheet, options.pattern), output.machines, reading.namespace
    )
    notes += retirement_notes(left_behind, cluster.kubectl_flags)
    if options.pattern.is_plain:
        output = _in_namespaces(output, reading.namespace)
        last_notes = _node_notes(output.machines, reading, options.pattern, cluster)
    else:
        machines = [*map(read_machine, output.machines)]
        last_notes = [*map(warning, k0s_reset_warnings(machines)), *map(note, k0s_reset_notes(machines))]
    heading = count_with_noun(len(output.machines), "machine")
    with progress(f"writing {heading}"):
        echo_manifests([*output.providers, *output.machines], options.output)
    # The summary describes the pattern's schedule, so omit it if the machines follow one from the cluster.
    if not output.follows_stored:
        heading += f" {options.pattern.summary}"
    remarks = [f"The output has {heading}.", *reading.notes, *program_notes(output.machines), *output.notes]
    echo_in_order(report([*remarks, *notes, *options.notes, *last_notes], source="the sheet was"))


def _read_sheet_and_labels(
    options: InitOptions, file: BinaryIO, mapped: Mapping[str, str]
) -> tuple[Sheet, list[str]]:
    if options.pattern.is_plain:
        return _read_plain_sheet(options, file, mapped)
    sheet, labels = _parse_sheet(options, file, mapped, CLUSTER_API_SHEET)
    return sheet, _checked_labels(options.pattern, sheet, labels, mapped)


def _read_plain_sheet(
    options: InitOptions, file: BinaryIO, mapped: Mapping[str, str]
) -> tuple[Sheet, list[str]]:
    has_like = click.get_current_context().params["like"] is not None
    has_mapped_node_column = bool(mapped.keys() & NODE_HEADINGS)
    # The parser expects the Node in the column `name`, so `--column node=X` becomes `--column name=X`.
    mapped = {"name" if column in NODE_HEADINGS else column: heading for column, heading in mapped.items()}
    sheet, wanted_labels = _parse_sheet(options, file, mapped, PLAIN_NODE_SHEET, optional_labels=[_ROOM])
    may_have_forgotten_cluster = not has_like and not has_mapped_node_column
    if may_have_forgotten_cluster:
        _refuse_sheet_for_cluster_api(sheet)
    labels = _plain_label_columns(sheet, wanted_labels, mapped)
    return sheet, _checked_labels(options.pattern, sheet, labels, mapped)


def _plain_label_columns(sheet: Sheet, wanted_labels: Sequence[str], mapped: Mapping[str, str]) -> list[str]:
    """Return the names among `wanted_labels` and `room` that are columns of a sheet of plain Nodes.

    Any other `--label` is the key of a Node's label, which `_with_node_labels` copies later.
    """
    filled = filled_columns(sheet.rows)
    return [name for name in (*wanted_labels, _ROOM) if name in filled or name in mapped]


def _parse_sheet(
    options: InitOptions,
    file: BinaryIO,
    mapped: Mapping[str, str],
    kind: SheetKind,
    optional_labels: Sequence[str] = (),
) -> tuple[Sheet, list[str]]:
    """Parse the CSV file; return the sheet, and the columns that `--label` and `--column` ask for as labels.

    The columns `optional_labels` are read too, but are not among the returned labels.
    """
    labels = [*map(column_name, options.labels), *(name for name in mapped if name not in kind.columns)]
    pattern_labels = map(column_name, options.pattern.machine["metadata"].get("labels", {}))
    used_columns = [*kind.columns, *labels, *pattern_labels, *optional_labels]
    return read_sheet(file.read(MAX_BYTES + 1), file.name, mapped, used_columns, kind), labels


def _refuse_sheet_for_cluster_api(sheet: Sheet) -> None:
    """Fail if the sheet has addresses or SSH logins, and no column for the Node: `--cluster` is forgotten."""
    name_heading = sheet.heading_by_column.get("name", "name")
    filled = filled_columns(sheet.rows)
    has_logins = any(name in ADDRESS_HEADINGS or name.startswith("ssh") for name in filled)
    if has_logins and name_heading not in NODE_HEADINGS:
        column = shlex.quote(f"node={name_heading}")
        raise click.UsageError(
            "--cluster is missing: 5spot init hosts.csv --cluster NAME\n"
            f"If the hosts are Nodes of your cluster already, add --column {column} instead."
        )


def _checked_labels(
    pattern: FleetPattern, sheet: Sheet, labels: Sequence[str], mapped: Mapping[str, str]
) -> list[str]:
    """Return `labels` and the inherited columns. Fail if a column is empty, or an option lacks its agent."""
    labels = [*dict.fromkeys([*labels, *inherited_columns(pattern, sheet.rows)])]
    require_agent(pattern, has_programs=_has_programs(sheet), programs_hint="the column programs")
    _require_labels(sheet, labels, mapped)
    return labels


def _has_programs(sheet: Sheet) -> bool:
    return "programs" in filled_columns(sheet.rows)


def _manifests_and_notes(
    options: InitOptions, sheet: Sheet, labels: Sequence[str], file: str
) -> tuple[list[Manifest], list[str]]:
    """Return the manifests of all rows, and notes. End the command if a row is wrong."""
    has_like = click.get_current_context().params["like"] is not None
    rows = sheet.rows
    pattern, notes = _pattern_for_sheet(options, sheet, labels, has_like=has_like)
    with progress(f"checking {count_with_noun(len(rows), 'row')}"):
        manifests, problems = manifests_of(
            sheet,
            pattern,
            file=file,
            label_columns=labels,
            programs=options.programs,
            allowed=options.allowed,
        )
    require_no_problems(problems, done="printed")
    option_by_column = _option_by_column(options, sheet.kind)
    notes += unprotected_notes(rows, pattern.machine) + replacement_notes(
        rows, pattern.machine, option_by_column
    )
    return manifests, notes + line_notes(sheet) + cell_notes(rows, labels)


def _option_by_column(options: InitOptions, kind: SheetKind) -> dict[str, str]:
    """Return the option whose value a cell replaces, for each column that has such an option."""
    given = click.get_current_context().params
    option_by_column: dict[str, str] = {}
    if given["like"]:  # the machine of `--like` gives every column a value
        option_by_column = dict.fromkeys(kind.columns, "--like")
    if given["namespace"]:
        option_by_column["namespace"] = "--namespace"
    if options.programs:  # with `--program`, a cell adds programs and replaces none
        option_by_column.pop("programs", None)
    return option_by_column


def _pattern_for_sheet(
    options: InitOptions, sheet: Sheet, labels: Sequence[str], *, has_like: bool
) -> tuple[FleetPattern, list[str]]:
    pattern = options.pattern
    notes: list[str] = []
    if has_like:
        pattern, notes = without_host_metadata(pattern, sheet.rows, labels, options.labels)
    notes += column_notes(sheet, labels, unusable_options(pattern))
    notes += agent_notes(pattern.machine, has_programs=_has_programs(sheet))
    if not pattern.is_plain:
        notes += _memory_notes(pattern)
        notes += _copy_notes(pattern, sheet) if has_like else []
    return pattern, notes


def _with_node_labels(
    manifests: Sequence[Manifest], keys: Sequence[str], reading: ClusterReading
) -> tuple[list[Manifest], Sequence[str]]:
    if keys and reading.nodes is None:
        echo_remarks(reading.notes)
        message = f"{keys[0]!r}: no such column has a value, and the Nodes could not be read"
        raise click.BadParameter(message, param_hint="'--label'")
    machines, notes = with_node_labels(
        [manifest for manifest in manifests if manifest["kind"] == MACHINE_KIND], keys, reading.node_labels
    )
    return [*(manifest for manifest in manifests if manifest["kind"] != MACHINE_KIND), *machines], notes


def _in_namespaces(output: Output, default: str) -> Output:
    """Set the namespace `default` where a manifest has none, because the consent label of a Node names it."""

    def placed(body: Manifest) -> Manifest:
        return with_value(body, "metadata.namespace", body["metadata"].get("namespace", default))

    return attrs.evolve(
        output, providers=[*map(placed, output.providers)], machines=[*map(placed, output.machines)]
    )


def _node_notes(
    machines: Sequence[Manifest], reading: ClusterReading, pattern: FleetPattern, cluster: ClusterAccess
) -> list[str]:
    has_remote_nodes = "kubeconfigSecretRef" in pattern.machine["spec"]
    kubectl_flags = [] if has_remote_nodes else cluster.kubectl_flags
    by_namespace = grouped(machines, lambda manifest: manifest["metadata"]["namespace"])
    hosts_by_namespace = {namespace: [*map(host_of, members)] for namespace, members in by_namespace.items()}
    nodes = reading.nodes
    if nodes is None:  # the Nodes could not be read
        return unchecked_notes(hosts_by_namespace, kubectl_flags, pattern.machine)
    hosts = [*map(host_of, machines)]
    hosts_with_machine = reading.hosts_with_machine
    new_nodes = [nodes[name] for name in hosts if name not in hosts_with_machine]
    notes = drain_notes(new_nodes, reading.pods)
    if unregistered := [name for name in hosts if name not in nodes]:
        notes.append(
            warning(
                f"these Nodes have a machine, but are not registered: {join_first_names(unregistered, 20)}"
            )
        )
    notes += foreign_taint_notes((nodes[name] for name in hosts if name in nodes), pattern.machine)
    for namespace, names in hosts_by_namespace.items():
        registered = [nodes[name] for name in names if name in nodes]
        notes += consent_notes(
            registered, namespace, kubectl_flags, machine=pattern.machine, with_machine=hosts_with_machine
        )
    return notes


def _copy_notes(pattern: FleetPattern, sheet: Sheet) -> list[str]:
    if all("ssh_secret" in row.cells for row in sheet.rows):  # no copy keeps the pattern's Secret
        pattern = attrs.evolve(pattern, machine=with_value(pattern.machine, COLUMNS["ssh_secret"].field, ""))
    return [
        warning(
            f"the pattern's spec contains {word}, and so do the copies; "
            "for a key of each host, add the column ssh_secret"
        )
        for word in pattern.repeated_identity_values
    ]


def _memory_notes(pattern: FleetPattern) -> list[str]:
    if has_owner_first(pattern.machine) or reserves_memory(pattern.machine["spec"]["bootstrapSpec"]):
        return []
    page = "docs/owner-first.md#reserve-memory-and-disk"
    return [Step(f"Add --reserve-memory, or pods may take all memory of a host; see {page}.")]


def _require_labels(sheet: Sheet, labels: Sequence[str], mapped: Mapping[str, str]) -> None:
    filled = filled_columns(sheet.rows)
    column_by_key: dict[str, str] = {}
    for name in labels:
        option = "'--column'" if name in mapped else "'--label'"
        if name not in filled:
            message = (
                f"{mapped.get(name, name)!r}: no such column has a value; "
                f"there are {join_first_names(filled, limit=20)}"
            )
            raise click.BadParameter(message, param_hint=option)
        first = column_by_key.setdefault(label_key(name), name)
        if first != name:
            message = (
                f"{first!r} and {name!r} become one label; "
                "rename one with --column KEY=HEADING instead of its --label"
            )
            raise click.BadParameter(message, param_hint=option)
