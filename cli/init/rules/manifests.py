"""Make a machine of each row of a sheet, and find the rows that a cluster or `lint` would object to."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple

import attrs

from fivespot.cli.init.rules.choice import similar_node
from fivespot.cli.init.rules.columns import COLUMNS, HOST_SPEC_PATH, SheetKind
from fivespot.cli.init.rules.existing import Manifest, host_of
from fivespot.cli.init.rules.labels import is_label, label_cells, labels_of
from fivespot.cli.init.rules.nodes import for_node
from fivespot.cli.init.rules.pattern import FleetPattern, with_value
from fivespot.cli.init.rules.programs import why_no_program
from fivespot.cli.init.rules.row_selection import Selection
from fivespot.cli.init.rules.sheet import Sheet, SheetRow
from fivespot.cli.init.rules.spelling import as_label, as_name, has_other_alphabet, is_placeholder, label_key
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plain_node.consent import why_never_lent
from fivespot.core.errors import short_repr_for_message
from fivespot.core.library.fleet import Document, Fleet, Origin, Problem
from fivespot.core.library.linting.findings import lint
from fivespot.core.public.remarks import Level, Remark

_MAX_WORDS_OF_NAME: Final = 8


class RowMachine(NamedTuple):
    """A row, and the manifest of its machine."""

    row: SheetRow
    machine: Manifest

    @property
    def namespace(self) -> str | None:
        """The namespace that the manifest names, if any."""
        return self.machine["metadata"].get("namespace") or None


def machines_of(
    sheet: Sheet,
    selection: Selection,
    pattern: FleetPattern,
    *,
    file: str,
    label_columns: Sequence[str],
    programs: Sequence[str],
    allowed: AllowedGroups,
) -> tuple[list[RowMachine], list[Problem]]:
    """Return the machines of the chosen rows, and the problems of these rows.

    Each machine gets `programs`, followed by the programs of its row. `file` names the sheet in problems.
    """
    rows = selection.chosen
    row_machines = []
    problems = []
    has_default_namespace = "namespace" in pattern.machine["metadata"]
    if not has_default_namespace and any("namespace" in row.cells for row in rows):
        remedy = "it is empty, unlike in other rows; fill it in, or set --namespace"
        problems += [_problem(file, row, "namespace", remedy) for row in rows if "namespace" not in row.cells]
    for row in rows:
        values, refused = _parse_row(row, sheet.kind)
        for entry in values.get("programs", ()):
            if remedy := why_no_program(entry):
                problems.append(attrs.evolve(_problem(file, row, "programs", remedy), value=entry))
        values["programs"] = [*dict.fromkeys([*programs, *values.get("programs", ())])]
        values["labels"] = {**pattern.machine["metadata"].get("labels", {}), **labels_of(row, label_columns)}
        problems += [_problem(file, row, column, remedy) for column, remedy in refused]
        if not refused:
            row_machines.append(RowMachine(row, _machine_of_row(pattern, values)))
    unchosen = [
        RowMachine(each.row, unchosen_machine(each.row, sheet, pattern)) for each in selection.unchosen
    ]
    problems += _duplicate_problems(row_machines, unchosen, file)
    labels = [(row, *pair) for row in rows for pair in label_cells(row, label_columns) if is_label(pair[1])]
    problems += collision_problems(labels, as_label, file)
    namespaces = [
        (row, "metadata.namespace", row.cells["namespace"]) for row in rows if "namespace" in row.cells
    ]
    problems += collision_problems(namespaces, as_name, file, folded=str.lower)
    refused_lines = {problem.line for problem in problems}
    problems += _lint_problems(
        [each for each in row_machines if each.row.line not in refused_lines], label_columns, file, allowed
    )
    return row_machines, problems


def in_namespace(providers: Iterable[Manifest], namespace: str | None) -> list[Manifest]:
    """Return the providers for the machines of a namespace; None is that of the kubeconfig's context."""
    return [with_value(each, "metadata.namespace", namespace) if namespace else each for each in providers]


def commented_machines(sheet: Sheet, pattern: FleetPattern) -> Iterator[Manifest]:
    """Yield the machines that each commented-out line may give as a row, without its refused cells."""
    for row in sheet.commented:
        values = _valid_values(row, sheet.kind)
        # A reason may follow the name, as in `#Desk 2 (opted out)`.
        words = row.cells.get("name", "").split()
        for count in range(1, min(len(words), _MAX_WORDS_OF_NAME) + 1):
            yield _machine_of_row(pattern, values | {"name": as_name(" ".join(words[:count]))})


def unchosen_machine(row: SheetRow, sheet: Sheet, pattern: FleetPattern) -> Manifest:
    """Return the machine that a row would give if `--only` chose it, without its refused cells."""
    name = as_name(row.cells.get("name", ""))
    return _machine_of_row(pattern, _valid_values(row, sheet.kind) | {"name": name})


def _valid_values(row: SheetRow, kind: SheetKind) -> dict[str, Any]:
    values, _ = _parse_row(row, kind)
    if "address" in kind.required:
        values.setdefault("address", "")  # the pattern's address is that of another host
    return values


def _parse_row(row: SheetRow, kind: SheetKind) -> tuple[dict[str, Any], list[tuple[str, str]]]:
    """Parse a row; return the value of each known column, and column and remedy for each refused cell."""
    values = {}
    refused = [
        (name, "it is empty; fill it in, or delete the row")
        for name in kind.required
        if name not in row.cells
    ]
    if any(row.surplus_cells):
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


def _machine_of_row(pattern: FleetPattern, values: Mapping[str, Any]) -> Mapping[str, Any]:
    body = pattern.machine
    for name, value in values.items():
        if value not in ({}, []):
            body = with_value(body, COLUMNS[name].field, value)
    if pattern.is_plain:
        return for_node(body, values["name"])
    # Installing the Node needs root's rights, so any other SSH user needs sudo.
    if values.get("ssh_user", "root") != "root":
        return with_value(body, f"{HOST_SPEC_PATH}.useSudo", value=True)
    return body


def _duplicate_problems(
    chosen: Iterable[RowMachine], unchosen: Iterable[RowMachine], file: str
) -> Iterator[Problem]:
    """Yield a problem for each further row of a chosen host. Duplicates among the other rows do no harm."""
    remedy = "correct or delete one of the rows"
    seen: dict[tuple[str, str], int] = {}
    for row, body in chosen:
        for column, value in _unique_values(body):
            if (line := seen.setdefault((column, value), row.line)) != row.line:
                yield _problem(file, row, column, f"line {line} has the same {column}; {remedy}")
    for row, body in unchosen:
        for column, value in _unique_values(body):
            if line := seen.get((column, value), 0):
                fault = f"--only leaves this row out, but chooses line {line}, which has the same {column}"
                yield _problem(file, row, column, f"{fault}; {remedy}")


def _unique_values(machine: Manifest) -> list[tuple[str, str]]:
    if "node" in machine["spec"]:  # a plain Node: the column `name` is the Node, and there is no address
        return [("name", host_of(machine))]
    metadata = machine["metadata"]
    return [("name", f"{metadata.get('namespace')}/{metadata['name']}"), ("address", host_of(machine))]


def collision_problems(
    cells: Iterable[tuple[SheetRow, str, str]],
    value_of: Callable[[str], str],
    file: str,
    folded: Callable[[str], str] = str,
) -> Iterator[Problem]:
    """Yield a problem for each cell that differs from an earlier one, but gives the same value.

    For example, `Büro 2` and `Buro-2` would silently become one label. `cells` has the row, the field and the
    text of each. Two texts do not differ if `folded` makes them equal.
    """
    first_cells: dict[tuple[str, str], tuple[str, int]] = {}
    for row, field, text in cells:
        value = value_of(text)
        first, line = first_cells.setdefault((field, value), (text, row.line))
        if first != text and folded(first) != folded(text):
            remedy = (
                f"it becomes {value}, like {short_repr_for_message(first)} in line {line}; "
                "write both alike, or rename one"
            )
            yield Problem(file=file, line=row.line, object="", field=field, value=text, remedy=remedy)


def _lint_problems(
    row_machines: Sequence[RowMachine],
    label_columns: Sequence[str],
    file: str,
    allowed: AllowedGroups,
) -> Iterator[Problem]:
    """Lint the rows' machines, and yield the errors, and the warnings about cell values, as problems.

    A row's line number serves as its machine's file name, so that each finding can be traced back to its row.
    """
    rows = {str(row.line): row for row, _ in row_machines}
    documents = [Document(body, Origin(file=str(row.line))) for row, body in row_machines]
    for finding in lint(Fleet.from_documents(documents, allowed=allowed)):
        row = rows[finding.file]
        field = finding.field.partition("[")[0]  # cut off a list index
        column = _column_of_field(field)
        if finding.level is Level.ERROR or (finding.level is Level.WARNING and column in row.cells):
            remedy = finding.words
            if column in ("name", "namespace", "labels") and has_other_alphabet(str(finding.value)):
                remedy += "; Kubernetes accepts only the Latin letters a-z here"
            column = _label_column(row, label_columns, finding) or column
            yield Problem(
                file=file, line=row.line, object="", field=column, value=finding.value, remedy=remedy
            )


def _label_column(row: SheetRow, label_columns: Sequence[str], finding: Remark) -> str | None:
    """Return the column whose cell became the refused label; None for other findings."""
    for name in row.cells.keys() & label_columns:
        key = label_key(name)
        if finding.field == f"metadata.labels.{key}" and finding.value == as_label(row.cells[name]):
            return name
    return None


def _column_of_field(field: str) -> str:
    """Return the column that sets this field of a machine; without one, the field itself."""
    for name, column in COLUMNS.items():
        if f"{field}.".startswith(f"{column.field}."):
            return name
    return "name" if field == "spec.node.name" else field


def node_problems(
    rows: Sequence[SheetRow], nodes: Mapping[str, NodeView], with_machine: Collection[str], file: str
) -> Iterator[Problem]:
    """Yield a problem for each valid row whose Node does not exist, or must not be lent.

    `with_machine` names the Nodes that already have a stored machine. It is no problem if such a Node does
    not exist: its host may be being reinstalled.
    """
    for row in rows:
        name = as_name(row.cells["name"])
        if name in nodes:
            if why := why_never_lent(nodes[name]):
                yield _problem(file, row, "name", f"{why}; write # before the name to leave the row out")
        elif name not in with_machine:
            remedy = "no Node has this name, so correct it, or write # before the name to leave the row out"
            yield _problem(file, row, "name", f"{remedy}; {similar_node(name, nodes)}")


def _problem(file: str, row: SheetRow, column: str, remedy: str) -> Problem:
    return Problem(
        file=file, line=row.line, object="", field=column, value=row.cells.get(column), remedy=remedy
    )
