"""Make a machine of each row of a sheet, and find the rows that a cluster or `lint` would object to."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plain_node.consent import why_never_lent
from fivespot.core.errors import shown
from fivespot.core.tools.fleet import Document, Fleet, Origin, Problem
from fivespot.core.tools.inventory.choice import similar_node
from fivespot.core.tools.inventory.columns import COLUMNS, HOST, SheetKind
from fivespot.core.tools.inventory.existing import host_of
from fivespot.core.tools.inventory.labels import is_label, label_cells, labels_of
from fivespot.core.tools.inventory.nodes import for_node
from fivespot.core.tools.inventory.pattern import FleetPattern, with_value
from fivespot.core.tools.inventory.sheet import Sheet, SheetRow
from fivespot.core.tools.inventory.spelling import as_label, as_name, is_placeholder
from fivespot.core.tools.linting.findings import Level, lint


def manifests_of(
    sheet: Sheet,
    pattern: FleetPattern,
    *,
    file: str,
    label_columns: Sequence[str],
    programs: Sequence[str],
    allowed: AllowedGroups,
) -> tuple[list[Mapping[str, Any]], list[Problem]]:
    """Return the manifests for a sheet, and the problems of its rows, sorted by line.

    The manifests are the providers of each namespace, followed by the machines. Each machine gets `programs`,
    followed by the programs of its row. `pattern` is the template that `5spot init` copies for each row, and
    `file` names the sheet in problems.
    """
    rows = sheet.rows
    made = []
    problems = []
    if "namespace" not in pattern.machine["metadata"] and any("namespace" in row.cells for row in rows):
        remedy = "it is empty, unlike in other rows; fill it in, or set --namespace"
        problems += [_problem(file, row, "namespace", remedy) for row in rows if "namespace" not in row.cells]
    for row in rows:
        values, refused = _values(row, sheet.kind)
        values["programs"] = [*dict.fromkeys([*programs, *values.get("programs", ())])]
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


def _values(row: SheetRow, kind: SheetKind) -> tuple[dict[str, Any], list[tuple[str, str]]]:
    """Parse a row; return the value of each known column, and column and remedy for each refused cell."""
    values = {}
    refused = [
        (name, "it is empty; fill it in, or delete the row")
        for name in kind.required
        if name not in row.cells
    ]
    if row.surplus:
        refused.append(("", "the row has more cells than the header; put quotes around a cell with a list"))
    for name, column in kind.columns.items():
        if name not in row.cells:
            continue
        if is_placeholder(row.cells[name]):
            otherwise = "delete the row" if name in kind.required else "empty the cell"
            refused.append((name, f"it is a placeholder; write the value, or {otherwise}"))
            continue
        try:
            values[name] = column.read(row.cells[name])
        except ValueError as error:
            refused.append((name, str(error)))
    return values, refused


def _machine(pattern: FleetPattern, values: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a spreadsheet row's manifest: the template machine with the row's `values`, by column."""
    body = pattern.machine
    for name, value in values.items():
        if value not in ({}, []):
            body = with_value(body, COLUMNS[name].field, value)
    if pattern.is_plain:
        return for_node(body, values["name"])
    # Without sudo, only root can install the Node.
    return (
        with_value(body, f"{HOST}.useSudo", value=True) if values.get("ssh_user", "root") != "root" else body
    )


def _duplicates(made: Sequence[tuple[SheetRow, Mapping[str, Any]]], file: str) -> Iterator[Problem]:
    """Yield a problem for each row that repeats the Node, the name or the address of an earlier row.

    `made` has each spreadsheet row with the machine that was made from it.
    """
    seen: dict[tuple[object, ...], int] = {}
    for row, body in made:
        metadata = body["metadata"]
        if "node" in body["spec"]:
            keys = [("name", host_of(body))]
        else:
            keys = [("name", f"{metadata.get('namespace')}/{metadata['name']}"), ("address", host_of(body))]
        for key in keys:
            if (first := seen.setdefault(key, row.line)) != row.line:
                remedy = f"line {first} has the same {key[0]}; correct or delete one of the rows"
                yield _problem(file, row, key[0], remedy)


def _merged(rows: Sequence[SheetRow], label_columns: Sequence[str], file: str) -> Iterator[Problem]:
    """Yield a problem for each cell that differs from an earlier one, but gives the same label or namespace.

    For example, `Büro 2` and `Buro-2` would silently become one value.
    """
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
    """Lint the rows' machines, and yield the errors, and the warnings about cell values, as problems.

    `made` has each spreadsheet row with its machine. The row's line serves as the machine's file name, so
    that each finding can be traced back to its row.
    """
    rows = {str(row.line): row for row, _ in made}
    documents = [Document(body, Origin(file=str(row.line))) for row, body in made]
    for finding in lint(Fleet.from_documents(documents, allowed=allowed)):
        row = rows[finding.file]
        field = finding.field.partition("[")[0]
        name = next(
            (name for name, column in COLUMNS.items() if f"{field}.".startswith(f"{column.field}.")),
            "name" if field == "spec.node.name" else field,
        )
        if finding.level is Level.ERROR or (finding.level is Level.WARNING and name in row.cells):
            yield Problem(
                file=file, line=row.line, object="", field=name, value=finding.value, remedy=finding.text
            )


def node_problems(
    rows: Sequence[SheetRow], nodes: Mapping[str, NodeView], with_machine: Collection[str], file: str
) -> Iterator[Problem]:
    """Yield a problem for each valid row whose Node does not exist, or must not be lent.

    `with_machine` names the Nodes that have a machine. One may be missing while its host is installed again.
    """
    for row in rows:
        name = as_name(row.cells["name"])
        if name in nodes:
            if why := why_never_lent(nodes[name]):
                yield _problem(file, row, "name", f"{why}; begin the row with # to leave it out")
        elif name not in with_machine:
            remedy = "no Node has this name, so correct it, or begin the row with # to leave it out"
            yield _problem(file, row, "name", f"{remedy}; {similar_node(name, nodes)}")


def _problem(file: str, row: SheetRow, column: str, remedy: str) -> Problem:
    """Return the problem of one cell of the spreadsheet `file`, with its line and value."""
    return Problem(
        file=file, line=row.line, object="", field=column, value=row.cells.get(column), remedy=remedy
    )
