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
from fivespot.cli.init.rules.spelling import is_placeholder, label_key
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plain_node.consent import why_never_lent
from fivespot.core.errors import short_repr_for_message
from fivespot.core.library.fleet import Document, Fleet, Origin, Problem
from fivespot.core.library.linting.findings import lint
from fivespot.core.public.remarks import Level, Remark
from fivespot.core.texts.object_names import as_label, as_name, has_other_alphabet

_MAX_WORDS_OF_NAME: Final = 8


class RowMachine(NamedTuple):
    """A row, and the manifest of its machine."""

    row: SheetRow
    machine: Manifest

    @property
    def namespace(self) -> str | None:
        """The namespace that the manifest names, if any."""
        return self.machine["metadata"].get("namespace") or None

    @property
    def name(self) -> str:
        """The name of the machine."""
        return str(self.machine["metadata"]["name"])


def machines_of(
    sheet: Sheet,
    selection: Selection,
    pattern: FleetPattern,
    label_columns: Sequence[str],
    programs: Sequence[str],
    allowed: AllowedGroups,
) -> tuple[list[RowMachine], list[Problem]]:
    """Return the machines of the chosen rows without their refused cells, and the problems of these rows.

    Each machine gets `programs`, followed by the programs of its row.
    """
    rows = selection.chosen
    row_machines = []
    problems = []
    has_default_namespace = "namespace" in pattern.machine["metadata"]
    if not has_default_namespace and any("namespace" in row.cells for row in rows):
        remedy = "it is empty, unlike in other rows; fill it in, or set --namespace"
        problems += [
            sheet.cell_problem(row, "namespace", remedy) for row in rows if "namespace" not in row.cells
        ]
    for row in rows:
        values, refused = _parse_row(row, sheet.kind)
        problems += [sheet.cell_problem(row, column, remedy) for column, remedy in refused.items()]
        own_programs = []
        for entry in values.get("programs", ()):
            if remedy := why_no_program(entry):
                problems.append(attrs.evolve(sheet.cell_problem(row, "programs", remedy), value=entry))
            else:
                own_programs.append(entry)
        values["programs"] = [*dict.fromkeys([*programs, *own_programs])]
        labels = labels_of(row, label_columns)
        problems += (
            sheet.cell_problem(row, "labels", f"the column {key} has another value; delete one")
            for key, text in label_cells(row, label_columns)
            if is_label(text) and labels[key] != as_label(text)
        )
        values["labels"] = {**pattern.machine["metadata"].get("labels", {}), **labels}
        if refused.keys().isdisjoint(sheet.kind.required):
            row_machines.append(RowMachine(row, _machine_of_row(pattern, values)))
    named = ((row, row.cells.get("name", "")) for row in selection.unchosen)
    unchosen = [RowMachine(row, unchosen_machine(row, name, sheet, pattern)) for row, name in named]
    duplicates = [*_duplicate_problems(row_machines, unchosen, sheet)]
    cells = [(row, *pair) for row in rows for pair in label_cells(row, label_columns) if is_label(pair[1])]
    problems += collision_problems(cells, as_label, sheet.file)
    cells = [(row, "metadata.namespace", row.cells["namespace"]) for row in rows if "namespace" in row.cells]
    problems += collision_problems(cells, as_name, sheet.file, folded=str.lower)
    # `lint` would report a second row of a host again.
    repeated = {problem.line for problem in duplicates}
    linted = [each for each in row_machines if each.row.line not in repeated]
    return row_machines, [*problems, *duplicates, *_lint_problems(linted, label_columns, sheet, allowed)]


def in_namespace(providers: Iterable[Manifest], namespace: str | None) -> list[Manifest]:
    """Return the providers for the machines of a namespace; None is that of the kubeconfig's context."""
    return [with_value(each, "metadata.namespace", namespace) if namespace else each for each in providers]


def commented_machines(sheet: Sheet, pattern: FleetPattern) -> Iterator[Manifest]:
    """Yield the machines that each commented-out line may give as a row."""
    for row in sheet.commented:
        words = row.cells.get("name", "").split()  # a reason may follow, as in `#Desk 2 opted out`
        for count in range(1, min(len(words), _MAX_WORDS_OF_NAME) + 1):
            yield unchosen_machine(row, " ".join(words[:count]), sheet, pattern)


def unchosen_machine(row: SheetRow, name: str, sheet: Sheet, pattern: FleetPattern) -> Manifest:
    """Return the machine that a row would give with this name, without its refused cells."""
    no_host = {} if pattern.is_plain else {"address": ""}  # the pattern's address is that of another host
    return _machine_of_row(pattern, no_host | _parse_row(row, sheet.kind)[0] | {"name": as_name(name)})


def _parse_row(row: SheetRow, kind: SheetKind) -> tuple[dict[str, Any], dict[str, str]]:
    """Parse a row; return the value of each known column, and the remedy for each refused one."""
    values = {}
    refused = {
        name: "it is empty; fill it in, or delete the row" for name in kind.required if name not in row.cells
    }
    if any(row.surplus_cells):
        refused[""] = "the row has more cells than the header; put quotes around a cell with a list"
    for name, column in kind.columns.items():
        if name not in row.cells:
            continue
        if is_placeholder(row.cells[name]):
            otherwise = "delete the row" if name in kind.required else "empty the cell"
            refused[name] = f"it is a placeholder; write the value, or {otherwise}"
            continue
        try:
            values[name] = column.read(row.cells[name])
        except ValueError as error:
            refused[name] = str(error)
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
    chosen: Iterable[RowMachine], unchosen: Iterable[RowMachine], sheet: Sheet
) -> Iterator[Problem]:
    """Yield a problem for each further row of a chosen host. Duplicates among the other rows do no harm."""
    remedy = "correct or delete one of the rows"
    seen: dict[tuple[str, str], int] = {}
    for row, body in chosen:
        for column, value in _unique_values(body):
            if (line := seen.setdefault((column, value), row.line)) != row.line:
                yield sheet.cell_problem(row, column, f"line {line} has the same {column}; {remedy}")
    for row, body in unchosen:
        for column, value in _unique_values(body):
            if line := seen.get((column, value), 0):
                fault = f"--only leaves this row out, but chooses line {line}, which has the same {column}"
                yield sheet.cell_problem(row, column, f"{fault}; {remedy}")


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
    row_machines: Sequence[RowMachine], label_columns: Sequence[str], sheet: Sheet, allowed: AllowedGroups
) -> Iterator[Problem]:
    """Lint the rows' machines, and yield the errors, and the warnings about cell values, as problems.

    A row's line number serves as its machine's file name, so that each finding can be traced back to its row.
    """
    rows = {str(row.line): row for row, _ in row_machines}
    documents = [Document(body, Origin(file=str(row.line))) for row, body in row_machines]
    for finding in lint(Fleet.from_documents(documents, allowed=allowed, strict=False)):
        row = rows[finding.file]
        field = finding.field.partition("[")[0]  # cut off a list index
        column = _column_of_field(field)
        if finding.level is Level.ERROR or (finding.level is Level.WARNING and column in row.cells):
            remedy = finding.words
            if column in ("name", "namespace", "labels") and has_other_alphabet(str(finding.value)):
                remedy += "; Kubernetes accepts only a-z here"
            column = _label_column(row, label_columns, finding) or column
            yield attrs.evolve(sheet.cell_problem(row, column, remedy), value=finding.value)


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
    row_machines: Iterable[RowMachine],
    views: Mapping[str, NodeView],
    nodes: Collection[str],
    with_machine: Collection[str],
    sheet: Sheet,
) -> Iterator[Problem]:
    """Yield a problem for each row whose Node does not exist, or must not be lent.

    `with_machine` names the Nodes that already have a stored machine. It is no problem if such a Node does
    not exist: its host may be being reinstalled.
    """
    for row, machine in row_machines:
        name = host_of(machine)
        if name in nodes:
            if why := why_never_lent(views[name]):
                yield sheet.cell_problem(row, "name", f"{why}; write # before the name to leave the row out")
        elif name not in with_machine:
            remedy = "no Node has this name, so correct it, or write # before the name to leave the row out"
            yield sheet.cell_problem(row, "name", f"{remedy}; {similar_node(name, nodes)}")
