"""Read the rows of `5spot init SHEET`, and decide the use of each column."""

import shlex
from collections.abc import Iterator, Mapping, Sequence

import attrs
import click

from fivespot.cli.init.options import InitOptions
from fivespot.cli.init.rules.column_lookup import column_of
from fivespot.cli.init.rules.columns import (
    ADDRESS_HEADINGS,
    CLUSTER_API_SHEET,
    HOUR_COLUMNS,
    HOURS,
    NODE_HEADINGS,
    PLAIN_NODE_SHEET,
    ROOM,
)
from fivespot.cli.init.rules.formula_errors import formula_problems
from fivespot.cli.init.rules.labels import inherited_columns
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.init.rules.row_selection import Selection, select_rows
from fivespot.cli.init.rules.sheet import Sheet, SheetRow, column_name, filled_columns, read_sheet
from fivespot.cli.init.rules.spelling import label_key
from fivespot.cli.shared.fleets.from_files import require_no_problems
from fivespot.core.library.fleet import Problem
from fivespot.core.texts.phrases import join_first_names


@attrs.frozen(kw_only=True)
class Columns:
    """The use of a sheet's columns.

    Attributes:
        known: the known ones that are read, and `hours` those of them that make a schedule.
        schedule: that of `--schedule-by`.
        unused: the filled ones that have no effect on lending, and that `--ignore` does not name.
    """

    known: Sequence[str]
    hours: Sequence[str]
    labels: Sequence[str]
    schedule: str | None
    unused: Sequence[str]


def read_rows(
    options: InitOptions, pattern: FleetPattern, text: str, file: str
) -> tuple[Sheet, Selection, Columns]:
    """Parse the CSV text for the pattern's way of lending. The rows lack the cells that `--ignore` names."""
    kind = PLAIN_NODE_SHEET if pattern.is_plain else CLUSTER_API_SHEET
    # The parser expects the Node in the column `name`, so `--column node=X` becomes `--column name=X`.
    aliases = NODE_HEADINGS if pattern.is_plain else ()
    mapped = {"name" if it in aliases else it: heading for it, heading in options.mapped.items()}
    known = [*kind.columns, *HOUR_COLUMNS]
    labels = [*map(column_name, options.labels), *(it for it in mapped if it not in known)]
    implied = [*map(column_name, pattern.machine["metadata"].get("labels", {}))]
    implied += [ROOM] if pattern.is_plain else []
    sheet = read_sheet(text, file, mapped, [*known, *labels, *implied], kind)
    by = column_of(options.schedule_by, sheet, option="--schedule-by") if options.schedule_by else None
    ignored = {sheet.indexes[column_of(heading, sheet, option="--ignore")] for heading in options.ignored}
    if needed := [it for it in (*kind.required, by) if it and sheet.indexes[it] in ignored]:
        raise click.BadParameter(f"the column {sheet.heading(needed[0])} is needed", param_hint="'--ignore'")
    selection = select_rows(sheet, options.only)
    kept = {*labels, *selection.columns.values()}
    if dropped := {name for name, index in sheet.indexes.items() if index in ignored} - kept:
        sheet = attrs.evolve(sheet, rows=[_without(row, dropped) for row in sheet.rows])
        selection = select_rows(sheet, options.only)
    filled = filled_columns(sheet.rows)
    if pattern.is_plain:  # any other `--label` is the key of a Node's label, which is copied later
        labels = [name for name in (*labels, ROOM) if name in filled or name in mapped]
    labels = [*dict.fromkeys([*labels, *inherited_columns(pattern, sheet.rows)])]
    _require_labels(labels, filled if sheet.rows else {*labels}, mapped)
    taken = ignored | ({sheet.indexes[by]} if by else set())
    # An empty cell of hours is refused, so the column counts even without a value.
    hours = [it for it in HOUR_COLUMNS if it in sheet.indexes and (it in filled or it == HOURS)]
    hours = [it for it in hours if sheet.indexes[it] not in taken]
    read = [*(it for it in kind.columns if it in filled), *hours]
    with_effect = [*read, *labels, *selection.columns.values(), *([by] if by else ())]
    require_no_problems([*formula_problems(sheet, selection, filled.intersection(with_effect))], "printed")
    used = taken | {sheet.indexes[it] for it in (*read, *selection.columns.values())}
    unused = {index: name for name, index in reversed([*sheet.indexes.items()]) if name in filled}
    names = [name for index, name in sorted(unused.items()) if index not in used]
    return sheet, selection, Columns(known=read, hours=hours, labels=labels, schedule=by, unused=names)


def _without(row: SheetRow, columns: set[str]) -> SheetRow:
    return attrs.evolve(row, cells={name: cell for name, cell in row.cells.items() if name not in columns})


def way_problems(options: InitOptions, pattern: FleetPattern, sheet: Sheet) -> Iterator[Problem]:
    """Yield a problem if the sheet has addresses, and no column `node`: `--cluster` may be forgotten."""
    heading = sheet.heading_by_column.get("name", "name")
    has_logins = any(it in ADDRESS_HEADINGS or it.startswith("ssh") for it in filled_columns(sheet.rows))
    names_way = options.like or {heading, *options.mapped}.intersection(NODE_HEADINGS)
    if pattern.is_plain and has_logins and not names_way:
        column = shlex.quote(f"node={sheet.heading('name')}")
        remedy = (
            "the sheet has addresses; for hosts that join through Cluster API, add --cluster NAME; "
            f"for Nodes of your cluster, add --column {column}"
        )
        yield sheet.cell_problem(SheetRow(sheet.header_line, {}), "", remedy)


def _require_labels(labels: Sequence[str], filled: set[str], mapped: Mapping[str, str]) -> None:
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
