"""`5spot init SHEET`: the machines for the rows of a spreadsheet.

`sheet` has all rows of the file, and `selection` those that are lent. `labels` are the columns that become
labels.
"""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from typing import BinaryIO, NoReturn

import attrs
import click

from fivespot.cli.init.cluster import ClusterReading, read_cluster
from fivespot.cli.init.options import require_agent, unusable_options
from fivespot.cli.init.pattern import InitOptions
from fivespot.cli.init.rows import label_columns, read_rows
from fivespot.cli.init.rules.column_lookup import column_of
from fivespot.cli.init.rules.columns import COLUMNS, SheetKind
from fivespot.cli.init.rules.defaults import endless_hold_warnings, with_defaults
from fivespot.cli.init.rules.existing import UNLISTED_NAMESPACES, Manifest, Output, host_of
from fivespot.cli.init.rules.headings import column_notes
from fivespot.cli.init.rules.labels import without_host_metadata
from fivespot.cli.init.rules.manifests import (
    commented_machines,
    in_namespace,
    machines_of,
    node_problems,
    unchosen_machine,
)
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
from fivespot.cli.init.rules.programs import require_no_programs_on_windows
from fivespot.cli.init.rules.reclaim import agent_notes, puts_owner_first
from fivespot.cli.init.rules.report import report, step
from fivespot.cli.init.rules.retirement import (
    LeftOutMachine,
    dropped_schedule_warnings,
    machines_left_behind,
    retirement_notes,
)
from fivespot.cli.init.rules.row_selection import Selection, select_rows, selection_notes
from fivespot.cli.init.rules.schedule_column import Assignment, assign_schedules
from fivespot.cli.init.rules.sheet import Sheet, SheetRow, column_name
from fivespot.cli.init.rules.taint import taint_notes
from fivespot.cli.init.rules.update import output_with_apply_notes
from fivespot.cli.shared.fleets.from_files import require_no_problems
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.printing.output import echo_manifests
from fivespot.cli.shared.printing.remarks import echo_groups, echo_remarks, fail_with_remarks, take_deferred
from fivespot.cli.shared.printing.terminal import progress
from fivespot.core.decision.reading import read_machine
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.library.linting.k0s_reset import grouped_reset_remarks
from fivespot.core.library.linting.reservation import reserves_memory
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Level, Remark, info, note, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names


def print_rows(options: InitOptions, cluster: ClusterAccess, file: BinaryIO) -> None:
    """Print the manifests for the chosen rows of a CSV file, and on standard error what an apply does."""
    sheet = read_rows(options, file)
    selection = select_rows(sheet, options.only, file.name)
    if selection.why_empty:
        _refuse_empty_sheet(options, cluster, sheet, selection)
    require_agent(
        options.pattern, has_programs=_has_programs(selection.chosen), programs_hint="the column programs"
    )
    labels = label_columns(options, sheet)
    wanted = _manifests_of_rows(options, sheet, selection, labels, file.name)
    reading = read_cluster(cluster, options, wanted.machines, wanted.providers)
    if reading.nodes is not None:
        problems = node_problems(selection.chosen, reading.nodes, reading.hosts_with_machine, file.name)
        require_no_problems([*problems], done="printed")
        require_no_programs_on_windows(wanted.machines, reading.windows_nodes)
    machines: Sequence[Manifest] = with_defaults(wanted.machines, options.defaults, reading.existing)
    notes = [*wanted.notes, *agent_notes(machines), *_cluster_api_steps(machines)]
    if options.pattern.is_plain:
        node_label_keys = [key for key in options.labels if column_name(key) not in labels]
        machines, node_label_notes = _with_node_labels(machines, node_label_keys, reading)
        notes += node_label_notes
    output = output_with_apply_notes(
        [*wanted.providers, *machines],
        reading.existing,
        reading.namespace,
        options.stock,
        has_schedule_column=options.schedules is not None,
    )
    first_notes, retired = _retirement_notes(options, cluster, reading, sheet, selection, output.machines)
    notes += _dropped_schedule_warnings(options, reading, output, retired)
    notes += endless_hold_warnings(output, options.allowed, datetime.now(UTC))
    if options.pattern.is_plain:
        output = _in_namespaces(output, reading.namespace)
        last_notes = _node_notes(output.machines, reading, options.pattern, cluster)
    else:
        last_notes = grouped_reset_remarks(map(read_machine, output.machines))
    heading = count_with_noun(len(output.machines), "machine")
    with progress(f"writing {heading}"):
        echo_manifests([*output.providers, *output.machines], options.output)
    # The summary describes the pattern's schedule, so omit it if the machines follow one from the cluster.
    if not output.follows_stored:
        heading += f" {options.pattern.summary}"
    remarks = [info("OutputSummary", "", f"the output has {heading}"), *first_notes, *reading.notes]
    remarks += [*program_notes(output.machines), *output.notes, *notes, *take_deferred(Level.INFO)]
    echo_groups(report([*remarks, *taint_notes(output.machines), *last_notes], "How the sheet was read:"))


def _refuse_empty_sheet(
    options: InitOptions, cluster: ClusterAccess, sheet: Sheet, selection: Selection
) -> NoReturn:
    """Fail, and say how to retire the hosts of the rows that are left out: they may be the last ones."""
    notes = []
    if sheet.commented or selection.unchosen:
        # With `overwrite`, a cluster that cannot be read does not hide the sheet's error.
        reading = read_cluster(cluster, attrs.evolve(options, overwrite=True), [options.pattern.machine], ())
        notes = _retirement_notes(options, cluster, reading, sheet, selection, printed=())[0]
        if any(existing.elsewhere is None for existing in reading.existing.values()):
            notes.append(UNLISTED_NAMESPACES)
    # The error comes first, because a misspelt VALUE also leaves every row out.
    advice = "\nIf no row is to be lent any more, read on." if notes else ""
    fail_with_remarks(selection.why_empty + advice, notes)


def _retirement_notes(
    options: InitOptions,
    cluster: ClusterAccess,
    reading: ClusterReading,
    sheet: Sheet,
    selection: Selection,
    printed: Sequence[Manifest],
) -> tuple[list[Remark], set[str]]:
    """Return notes on the stored machines of the rows that are left out, and the names of these machines."""
    pattern = options.pattern
    left_out = [LeftOutMachine(machine, {}) for machine in commented_machines(sheet, pattern)]
    left_out += (
        LeftOutMachine(unchosen_machine(it.row, sheet, pattern), it.cells) for it in selection.unchosen
    )
    left_behind = machines_left_behind(reading.machines, left_out, printed, reading.namespace)
    notes = retirement_notes(left_behind, cluster.kubectl_flags)
    if not reading.is_complete and (selection.unchosen or not printed):
        unknown = "it is unknown whether a host that is left out is still lent"
        text = f"the cluster's machines were not read, so {unknown}"
        notes.append(note("MachinesUnread", "", text, "see `5spot status`"))
    return notes, {name_of(each.machine) for each in left_behind}


def _dropped_schedule_warnings(
    options: InitOptions, reading: ClusterReading, output: Output, retired: set[str]
) -> Iterator[Remark]:
    offered = {(each.kind, each.name) for each in options.schedules.providers} if options.schedules else ()
    by_namespace = grouped([*output.providers, *output.machines], lambda it: it["metadata"].get("namespace"))
    for namespace, printed in by_namespace.items():
        if existing := reading.existing.get(namespace):
            yield from dropped_schedule_warnings(printed, existing.here, offered, retired)


def _has_programs(rows: Sequence[SheetRow]) -> bool:
    return any("programs" in row.cells for row in rows)


def _manifests_of_rows(
    options: InitOptions, sheet: Sheet, selection: Selection, labels: Sequence[str], file: str
) -> Output:
    """Return the manifests of the chosen rows, with notes. End the command if a row is wrong."""
    rows = selection.chosen
    schedules = options.schedules
    column = column_of(schedules.heading, sheet, file=file, option="--schedule-by") if schedules else None
    pattern, pattern_notes = _pattern_for_sheet(options, sheet, rows, labels)
    with progress(f"checking {count_with_noun(len(rows), 'row')}"):
        row_machines, problems = machines_of(
            sheet,
            selection,
            pattern,
            file=file,
            label_columns=labels,
            programs=options.programs,
            allowed=options.allowed,
        )
        if schedules and column:
            assigned = assign_schedules(row_machines, column, schedules, file, datetime.now(UTC))
        else:
            namespaces = dict.fromkeys(each.namespace for each in row_machines)
            providers = [copy for name in namespaces for copy in in_namespace(pattern.providers, name)]
            assigned = Assignment(machines=[each.machine for each in row_machines], providers=providers)
    require_no_problems(sorted([*problems, *assigned.problems], key=lambda it: it.line), done="printed")
    notes = [*assigned.notes, *selection_notes(selection)]
    notes += column_notes(
        sheet, labels, unusable_options(pattern), only_columns=selection.columns, schedule_column=column
    )
    notes += pattern_notes + unprotected_notes(rows, pattern.machine)
    notes += replacement_notes(rows, pattern.machine, _option_by_column(options, sheet.kind))
    notes += line_notes(sheet) + cell_notes(rows, labels)
    return Output(providers=assigned.providers, machines=assigned.machines, notes=notes)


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
    options: InitOptions, sheet: Sheet, chosen: Sequence[SheetRow], labels: Sequence[str]
) -> tuple[FleetPattern, list[Remark]]:
    has_like = click.get_current_context().params["like"] is not None
    pattern = options.pattern
    notes: list[Remark] = []
    if has_like:
        pattern, notes = without_host_metadata(pattern, sheet.rows, labels, options.labels)
    if has_like and not pattern.is_plain:
        notes += _copy_notes(pattern, chosen)
    return pattern, notes


def _with_node_labels(
    machines: Sequence[Manifest], keys: Sequence[str], reading: ClusterReading
) -> tuple[Sequence[Manifest], Sequence[Remark]]:
    if keys and reading.nodes is None:
        echo_remarks(reading.notes)
        message = f"{keys[0]!r}: no such column has a value, and the Nodes could not be read"
        raise click.BadParameter(message, param_hint="'--label'")
    return with_node_labels(machines, keys, reading.node_labels)


def _in_namespaces(output: Output, default: str) -> Output:
    """Set the namespace `default` where a manifest has none, because the consent label of a Node names it."""

    def placed(body: Manifest) -> Manifest:
        return with_value(body, "metadata.namespace", body["metadata"].get("namespace", default))

    return attrs.evolve(
        output, providers=[*map(placed, output.providers)], machines=[*map(placed, output.machines)]
    )


def _node_notes(
    machines: Sequence[Manifest], reading: ClusterReading, pattern: FleetPattern, cluster: ClusterAccess
) -> list[Remark]:
    has_remote_nodes = "kubeconfigSecretRef" in pattern.machine["spec"]
    kubectl_flags = [] if has_remote_nodes else cluster.kubectl_flags
    nodes = reading.nodes
    if nodes is None:  # the Nodes could not be read
        return unchecked_notes(machines, kubectl_flags)
    hosts = [*map(host_of, machines)]
    hosts_with_machine = reading.hosts_with_machine
    new_nodes = [nodes[name] for name in hosts if name not in hosts_with_machine]
    notes = drain_notes(new_nodes, reading.pods)
    if unregistered := [name for name in hosts if name not in nodes]:
        text = f"these Nodes have a machine, but are not registered: {join_first_names(unregistered, 20)}"
        notes.append(warning("NodesUnregistered", "", text))
    notes += foreign_taint_notes((nodes[name] for name in hosts if name in nodes), pattern.machine)
    return notes + consent_notes(nodes, machines, kubectl_flags, hosts_with_machine)


def _copy_notes(pattern: FleetPattern, rows: Sequence[SheetRow]) -> list[Remark]:
    if all("ssh_secret" in row.cells for row in rows):  # no copy keeps the pattern's Secret
        pattern = attrs.evolve(pattern, machine=with_value(pattern.machine, COLUMNS["ssh_secret"].field, ""))
    remedy = "for a key of each host, add the column ssh_secret"
    return [
        warning("HostNameInSpec", word, f"the pattern's spec contains {word}, and so do the copies", remedy)
        for word in pattern.repeated_identity_values
    ]


def _cluster_api_steps(machines: Sequence[Manifest]) -> Iterator[Remark]:
    bootstrap = machines[0]["spec"].get("bootstrapSpec")  # all machines have that of the pattern
    if bootstrap is None:
        return
    if not reserves_memory(bootstrap) and not all(map(puts_owner_first, machines)):
        page = "docs/owner-first.md#reserve-memory-and-disk"
        yield step(
            "ReserveMemory", f"add --reserve-memory, or pods may take all memory of a host; see {page}"
        )
    given = click.get_current_context().params
    if given["like"] is None and given["k0s_version"] is None:
        yield step(
            "SetK0sVersion", "set --k0s-version to that of the cluster, or each join installs the newest k0s"
        )
