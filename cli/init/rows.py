"""Read the file of `5spot init SHEET`: its rows, and the columns that become labels."""

import shlex
from collections.abc import Mapping, Sequence
from typing import BinaryIO, Final

import click

from fivespot.cli.init.pattern import InitOptions
from fivespot.cli.init.rules.columns import (
    ADDRESS_HEADINGS,
    CLUSTER_API_SHEET,
    NODE_HEADINGS,
    PLAIN_NODE_SHEET,
    SheetKind,
)
from fivespot.cli.init.rules.labels import inherited_columns
from fivespot.cli.init.rules.sheet import MAX_BYTES, Sheet, column_name, filled_columns, read_sheet
from fivespot.cli.init.rules.spelling import label_key
from fivespot.core.texts.phrases import join_first_names

_ROOM: Final = "room"
"""In a sheet of plain Nodes, this column is a label without `--label`."""


def read_rows(options: InitOptions, file: BinaryIO) -> Sheet:
    """Parse the CSV file for the pattern's way of lending."""
    pattern = options.pattern
    pattern_labels = map(column_name, pattern.machine["metadata"].get("labels", {}))
    kind = PLAIN_NODE_SHEET if pattern.is_plain else CLUSTER_API_SHEET
    used = [*kind.columns, *_wanted_labels(options, kind), *pattern_labels]
    if pattern.is_plain:
        used.append(_ROOM)
    sheet = read_sheet(file.read(MAX_BYTES + 1), file.name, _mapped(options), used, kind)
    has_like = click.get_current_context().params["like"] is not None
    if pattern.is_plain and not has_like and not options.mapped.keys() & NODE_HEADINGS:
        _refuse_sheet_for_cluster_api(sheet)
    return sheet


def label_columns(options: InitOptions, sheet: Sheet) -> list[str]:
    """Return the columns that become labels. Fail if one is empty, or if two give the same key."""
    mapped = _mapped(options)
    labels = _wanted_labels(options, sheet.kind)
    if options.pattern.is_plain:
        # Any other `--label` is the key of a Node's label, which is copied later.
        filled = filled_columns(sheet.rows)
        labels = [name for name in (*labels, _ROOM) if name in filled or name in mapped]
    labels = [*dict.fromkeys([*labels, *inherited_columns(options.pattern, sheet.rows)])]
    _require_labels(sheet, labels, mapped)
    return labels


def _mapped(options: InitOptions) -> Mapping[str, str]:
    if not options.pattern.is_plain:
        return options.mapped
    # The parser expects the Node in the column `name`, so `--column node=X` becomes `--column name=X`.
    return {"name" if it in NODE_HEADINGS else it: heading for it, heading in options.mapped.items()}


def _wanted_labels(options: InitOptions, kind: SheetKind) -> list[str]:
    return [*map(column_name, options.labels), *(it for it in _mapped(options) if it not in kind.columns)]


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
