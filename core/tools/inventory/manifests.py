"""Make a machine of each row of a sheet, and find the rows that a cluster or `lint` would object to."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.errors import shown
from fivespot.core.tools.fleet import Document, Fleet, Origin, Problem
from fivespot.core.tools.inventory.columns import COLUMNS, HOST, REQUIRED
from fivespot.core.tools.inventory.labels import is_label, label_cells, labels_of
from fivespot.core.tools.inventory.pattern import FleetPattern, with_value
from fivespot.core.tools.inventory.sheet import SheetRow
from fivespot.core.tools.inventory.spelling import as_label, as_name, is_placeholder
from fivespot.core.tools.linting.findings import Level, lint


def manifests_of(
    rows: Sequence[SheetRow],
    pattern: FleetPattern,
    *,
    file: str,
    label_columns: Sequence[str],
    allowed: AllowedGroups,
) -> tuple[list[Mapping[str, Any]], list[Problem]]:
    """Return the providers of each namespace and then the machines; and the problems of the rows, by line."""
    made, problems = [], []
    if "namespace" not in pattern.machine["metadata"] and any("namespace" in row.cells for row in rows):
        remedy = "it is empty, unlike in other rows; fill it in, or set --namespace"
        problems += [_problem(file, row, "namespace", remedy) for row in rows if "namespace" not in row.cells]
    for row in rows:
        values, refused = _values(row)
        values["labels"] = {**pattern.machine["metadata"].get("labels", {}), **labels_of(row, label_columns)}
        problems += [_problem(file, row, column, remedy) for column, remedy in refused]
        if not refused:
            made.append((row, _machine(pattern, values)))
    problems += _duplicates(made, file)
    problems += _merged(rows, label_columns, file)
    bad = {problem.line for problem in problems}
    problems += _objections([(row, body) for row, body in made if row.line not in bad], file, allowed)
    providers = [
        with_value(provider, "metadata.namespace", namespace) if namespace else provider
        for namespace in dict.fromkeys(body["metadata"].get("namespace") for _, body in made)
        for provider in pattern.providers
    ]
    return [*providers, *(body for _, body in made)], sorted(problems, key=lambda problem: problem.line)


def _values(row: SheetRow) -> tuple[dict[str, Any], list[tuple[str, str]]]:
    """Return the value of each known column, and the remedies for refused ones."""
    values = {}
    refused = [
        (name, "it is empty; fill it in, or delete the row") for name in REQUIRED if name not in row.cells
    ]
    if row.surplus:
        refused.append(("", "the row has more cells than the header; put quotes around a cell with a list"))
    for name, column in COLUMNS.items():
        if name not in row.cells:
            continue
        if is_placeholder(row.cells[name]):
            otherwise = "delete the row" if name in REQUIRED else "empty the cell"
            refused.append((name, f"it is a placeholder; write the value, or {otherwise}"))
            continue
        try:
            values[name] = column.read(row.cells[name])
        except ValueError as error:
            refused.append((name, str(error)))
    return values, refused


def _machine(pattern: FleetPattern, values: Mapping[str, Any]) -> Mapping[str, Any]:
    body = pattern.machine
    for name, value in values.items():
        if value not in ({}, []):
            body = with_value(body, COLUMNS[name].field, value)
    # Without sudo, only root can install the Node.
    return (
        with_value(body, f"{HOST}.useSudo", value=True) if values.get("ssh_user", "root") != "root" else body
    )


def _duplicates(made: Sequence[tuple[SheetRow, Mapping[str, Any]]], file: str) -> Iterator[Problem]:
    seen: dict[tuple[object, ...], int] = {}
    for row, body in made:
        metadata, host = body["metadata"], body["spec"]["infrastructureSpec"]["spec"]
        for key in (
            ("name", metadata.get("namespace"), metadata["name"]),
            ("address", host["address"], host.get("port", 22)),
        ):
            if (first := seen.setdefault(key, row.line)) != row.line:
                remedy = f"line {first} has the same {key[0]}; correct or delete one of the rows"
                yield _problem(file, row, key[0], remedy)


def _merged(rows: Sequence[SheetRow], label_columns: Sequence[str], file: str) -> Iterator[Problem]:
    """Yield the cells that differ from an earlier one, but would become the same label or namespace."""
    seen: dict[tuple[str, str], tuple[str, int]] = {}
    for row in rows:
        cells = [
            (key, text, as_label(text)) for key, text in label_cells(row, label_columns) if is_label(text)
        ]
        if namespace := row.cells.get("namespace"):
            cells.append(("metadata.namespace", namespace.lower(), as_name(namespace)))
        for key, text, value in cells:
            first, line = seen.setdefault((key, value), (text, row.line))
            if first != text:
                remedy = (
                    f"it becomes {value}, like {shown(first)} in line {line}; write both alike, or rename one"
                )
                yield Problem(file=file, line=row.line, object="", field=key, value=text, remedy=remedy)


def _objections(
    made: Sequence[tuple[SheetRow, Mapping[str, Any]]], file: str, allowed: AllowedGroups
) -> Iterator[Problem]:
    """Return lint's errors, and its warnings about the values of cells."""
    rows = {str(row.line): row for row, _ in made}
    documents = [Document(body, Origin(file=str(row.line))) for row, body in made]
    for finding in lint(Fleet.from_documents(documents, allowed=allowed)):
        row = rows[finding.file]
        field = finding.field.partition("[")[0]
        name = next(
            (name for name, column in COLUMNS.items() if f"{field}.".startswith(f"{column.field}.")), field
        )
        if finding.level is Level.ERROR or (finding.level is Level.WARNING and name in row.cells):
            yield Problem(
                file=file, line=row.line, object="", field=name, value=finding.value, remedy=finding.text
            )


def _problem(file: str, row: SheetRow, column: str, remedy: str) -> Problem:
    return Problem(
        file=file, line=row.line, object="", field=column, value=row.cells.get(column), remedy=remedy
    )
