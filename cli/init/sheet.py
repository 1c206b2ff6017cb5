"""`5spot init SHEET`: the machines for the rows of a spreadsheet.

One run reports the problems of all columns, cells and Nodes, so each step goes on with the valid rows.
If a guard refuses a run that switches a host off, the host is switched off all the same. The other machines
are then printed as they are stored.
"""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from typing import BinaryIO

import attrs

from fivespot.cli.init.cluster import ClusterReading, read_cluster
from fivespot.cli.init.fleet import fit_to_cluster, print_fleet
from fivespot.cli.init.options import InitOptions, require_agent
from fivespot.cli.init.pattern import pattern_for_hosts
from fivespot.cli.init.rows import Columns, read_rows, way_problems
from fivespot.cli.init.rules import manifests, notes, row_selection, switch_off
from fivespot.cli.init.rules.columns import HOURS, ZONE
from fivespot.cli.init.rules.doubtful_columns import column_problems
from fivespot.cli.init.rules.dropped_schedules import as_stored, dropped_schedule_notes, schedules_to_keep
from fivespot.cli.init.rules.existing import Output, key_of
from fivespot.cli.init.rules.labels import host_name_warnings, without_host_metadata
from fivespot.cli.init.rules.manifests import RowMachine
from fivespot.cli.init.rules.owners import owner_test
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.init.rules.programs import lost_program_warnings
from fivespot.cli.init.rules.row_selection import Selection
from fivespot.cli.init.rules.sheet import MAX_BYTES, Sheet, column_name, decoded_sheet
from fivespot.cli.init.rules.stock_schedule import has_stock_hours
from fivespot.cli.init.schedule import local_zone
from fivespot.cli.init.sheet_schedules import require_options_used, with_schedules
from fivespot.cli.shared.fleets.from_files import require_no_problems
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.errors import FivespotError
from fivespot.core.library.fleet import Problem
from fivespot.core.public.remarks import warning
from fivespot.core.texts.phrases import count_with_noun


def print_rows(log: RemarkLog, options: InitOptions, pattern: FleetPattern, file: BinaryIO) -> None:
    """Print the manifests for the rows of a CSV file, and on standard error how it was read."""
    text, code_page = decoded_sheet(file.read(MAX_BYTES + 1), file.name)
    log.add(notes.code_page_notes(file.name, code_page))  # now, so that it also follows each refusal
    sheet, selection, columns = read_rows(options, pattern, text, file.name)
    pattern, pattern_remarks = pattern_for_hosts(options, pattern, columns.known)
    log.add(pattern_remarks)
    if selection.chosen:
        require_agent(options, pattern, has_programs=any("programs" in row.cells for row in selection.chosen))
    pattern, label_notes = without_host_metadata(pattern, sheet.rows, columns.labels, options.labels)
    with progress(f"checking {count_with_noun(len(selection.chosen), 'row')}"):
        row_machines, problems = manifests.machines_of(
            sheet, selection, pattern, columns.labels, options.programs, options.allowed
        )
        wanted, schedule_problems = with_schedules(options, pattern, sheet, selection, columns, row_machines)
    problems += [*schedule_problems, *_header_problems(options, pattern, sheet, selection, columns)]
    left_out = [*switch_off.left_out_rows(sheet, selection, pattern)]
    namespaces = {row.machine["metadata"].get("namespace") for row in left_out}
    try:
        to_read = attrs.evolve(wanted, machines=[each.machine for each in row_machines])
        reading = read_cluster(options, pattern, to_read, also=namespaces)
    except FivespotError:
        _end_if_problems(problems)
        raise
    log.add_denials(reading.denials)
    _end_if_problems([*problems, *_cluster_problems(sheet, columns, row_machines, reading)])
    node_labels = [key for key in options.labels if column_name(key) not in columns.labels]
    chosen = [*map(reading.placed, wanted.machines)]
    rows = [row._replace(machine=reading.placed(row.machine)) for row in left_out]
    flags = options.cluster.kubectl_flags
    others = switch_off.switched_off(rows, chosen, reading.stored, selection.conditions, flags)
    try:
        lent = fit_to_cluster(
            options, pattern, wanted, reading, node_labels=node_labels, hour_columns=columns.hours
        )
        if lent.machines or others.machines:
            require_options_used(options, pattern, sheet, columns, reading.stored)
    except FivespotError as error:
        if not switch_off.gives_host_back(others.machines, reading.stored):
            raise
        text = f"the output only switches hosts off, and changes no other machine, because: {error}"
        lent = Output(notes=[warning("OnlySwitchedOff", "", text)])
        others += as_stored(chosen, reading.stored)
    others += _stored_schedules(options, pattern, lent + others, reading)
    if reading.why_unread and left_out:
        text = "without the cluster, hosts of left-out rows may stay lent"
        others += Output(notes=[warning("NothingSwitchedOff", "", text)])
    if not lent.machines and not others.machines:
        log.add(others.notes)
        raise row_selection.empty_selection_error(sheet, selection)
    lent += Output(
        notes=[
            *row_selection.selection_notes(sheet, selection),
            *notes.column_notes(sheet, columns.unused, columns.labels),
            *notes.line_notes(sheet),
            *notes.cell_notes(selection.chosen, columns.labels),
            *label_notes,
            *(host_name_warnings(pattern, selection.chosen) if options.like else ()),
            *lost_program_warnings(pattern.machine, filter(owner_test(lent.providers), lent.machines)),
        ]
    )
    lent, others = (switch_off.with_records(output, selection.conditions) for output in (lent, others))
    # The consent label of a plain Node names the namespace.
    named = {each.namespace for each in row_machines} | {pattern.machine["metadata"].get("namespace")}
    named |= {it["metadata"]["namespace"] for it in others.machines} - {reading.namespace}
    print_fleet(log, options, pattern, lent, others, reading, keeps_namespace=pattern.is_plain or any(named))


def _end_if_problems(problems: Sequence[Problem]) -> None:
    require_no_problems(sorted(problems, key=lambda problem: problem.line), done="printed")


def _header_problems(
    options: InitOptions, pattern: FleetPattern, sheet: Sheet, selection: Selection, columns: Columns
) -> Iterator[Problem]:
    yield from way_problems(options, pattern, sheet)
    yield from row_selection.selection_problems(sheet, selection)
    # The schedules of `--schedule-by` have their own zones.
    in_use = [*columns.known, *([ZONE] if columns.schedule else [])]
    zone = options.timezone or (local_zone() if options.uses_stock_hours and not columns.hours else None)
    yield from column_problems(sheet, selection.chosen, columns.unused, in_use, zone, datetime.now(UTC))
    has_other_hours = options.schedule_files or not all(map(has_stock_hours, pattern.providers))
    if columns.hours and options.schedule_name:
        remedy = "--schedule NAME may be other hours, or a freeze; give a freeze as --schedule FILE"
        yield sheet.column_problem(columns.hours[0], remedy)
    elif ZONE in columns.hours and HOURS not in columns.hours and has_other_hours:
        remedy = "the file may have the hours, or a freeze; for a freeze, add a column working-hours"
        yield sheet.column_problem(ZONE, remedy)


def _cluster_problems(
    sheet: Sheet, columns: Columns, row_machines: Sequence[RowMachine], reading: ClusterReading
) -> Iterator[Problem]:
    rows = [RowMachine(row, reading.placed(machine)) for row, machine in row_machines]
    yield from switch_off.forgotten_conditions(sheet, rows, columns.unused, reading.stored)
    if reading.nodes is not None:
        yield from manifests.node_problems(rows, reading.views, reading.nodes, reading.stored.hosts, sheet)


def _stored_schedules(
    options: InitOptions, pattern: FleetPattern, printed: Output, reading: ClusterReading
) -> Output:
    """Return the schedules that only switched-off machines follow, and remarks on those that are dropped."""
    flags = options.cluster.kubectl_flags
    offered = {*map(key_of, pattern.schedules_of_files)}
    output = Output()
    for part in printed.by_namespace():
        stored = reading.stored.beside(part.machines[0])
        kept = schedules_to_keep([*part.providers, *part.machines], stored, offered)
        remarks = dropped_schedule_notes([*part.providers, *kept, *part.machines], stored, offered, flags)
        output += Output(providers=kept, notes=[*remarks])
    return output
