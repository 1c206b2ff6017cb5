"""`5spot init --only COLUMN=VALUE`: the rows of a sheet that are lent.

A row is *chosen* if each named column has one of its values. The other rows need not be valid hosts.

No message proposes a value. It cannot know whether `Opt out=x` means the hosts to lend, or the others.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

import attrs

from fivespot.cli.init.rules.answers import are_same_answer
from fivespot.cli.init.rules.column_lookup import caseless, column_of, has_column
from fivespot.cli.init.rules.notes import line_ranges
from fivespot.cli.init.rules.sheet import BadSheet, Sheet, SheetRow, column_name
from fivespot.core.library.fleet import Problem
from fivespot.core.public.remarks import Remark, info, located
from fivespot.core.texts.phrases import join_in_order, one_line

type Conditions = Mapping[str, Sequence[str]]
"""The sorted values to lend, by heading. Both are normalised, so that equal options give equal conditions."""

_MAX_LISTED: Final = 10
_MAX_OFFERED: Final = 20


@attrs.frozen(kw_only=True)
class Selection:
    """The rows of a sheet, divided by `--only`. Without that option, all are chosen.

    Attributes:
        columns: the column of each heading of `conditions`.
    """

    chosen: Sequence[SheetRow]
    unchosen: Sequence[SheetRow]
    conditions: Conditions
    columns: Mapping[str, str]

    def failed(self, row: SheetRow) -> dict[str, str]:
        """Return the normalised cells that leave a row out, by the heading of their condition."""
        cells = {heading: caseless(row.cells.get(column, "")) for heading, column in self.columns.items()}
        return {heading: cell for heading, cell in cells.items() if cell not in self.conditions[heading]}


def condition_key(sheet: Sheet, column: str) -> str:
    """Return the key of a column in `Conditions`."""
    return caseless(column_name(sheet.heading(column)))


def select_rows(sheet: Sheet, options: Iterable[str]) -> Selection:
    """Divide the rows by the values of `--only`.

    Raises:
        BadSheet: the sheet does not have a named column exactly once.
    """
    values: dict[str, set[str]] = {}
    columns = {}
    for option in options:
        # A heading may have the sign, too: `Lend (1=yes)`.
        splits = [(option[: sign.start()], option[sign.end() :]) for sign in re.finditer("=", option)]
        heading, value = next((split for split in splits if has_column(split[0], sheet)), splits[0])
        column = column_of(heading, sheet, option="--only")
        columns[condition_key(sheet, column)] = column
        values.setdefault(condition_key(sheet, column), set()).add(caseless(value))
    conditions = {heading: sorted(wanted) for heading, wanted in sorted(values.items())}
    rules = Selection(chosen=(), unchosen=(), conditions=conditions, columns=columns)
    chosen = [row for row in sheet.rows if not rules.failed(row)]
    return attrs.evolve(rules, chosen=chosen, unchosen=[*filter(rules.failed, sheet.rows)])


def selection_problems(sheet: Sheet, selection: Selection) -> Iterator[Problem]:
    """Yield a problem for each row that `--only` may have put on the wrong side."""
    if not selection.conditions:
        return
    # Even an empty surplus cell shows that a stray comma may have shifted the deciding one.
    if wide := [row for row in sheet.rows if row.surplus_cells]:
        yield _shift_problem(sheet, wide, "more", "put quotes around a list, or remove the last separator")
    columns = selection.columns.values()
    if short := [it for it in selection.chosen if it.is_short and not it.cells.keys() >= {*columns}]:
        yield _shift_problem(sheet, short, "fewer", "write a separator for each empty cell")
    for row in selection.unchosen:
        for heading, cell in selection.failed(row).items():
            if same := [it for it in selection.conditions[heading] if are_same_answer(it, cell)]:
                remedy = f"it means {same[0]!r}, but --only leaves it out; write both alike, or repeat --only"
                yield sheet.cell_problem(row, selection.columns[heading], remedy)


def _shift_problem(sheet: Sheet, rows: Sequence[SheetRow], how_many: str, remedy: str) -> Problem:
    lines = line_ranges([row.line for row in rows])
    fault = f"--only may read the wrong cell in {lines}, with {how_many} cells than the header"
    return sheet.cell_problem(rows[0], "", f"{fault}; {remedy}")


def empty_selection_error(sheet: Sheet, selection: Selection) -> BadSheet:
    """Return the error for a sheet without a chosen row."""
    headings = " and ".join(map(sheet.heading, selection.columns.values()))
    why = f"--only: no row has the values of {headings} together; correct the sheet, or the option"
    for heading, column in reversed([*selection.columns.items()]):
        cells = [row.cells.get(column, "") for row in sheet.rows]
        if {*map(caseless, cells)}.isdisjoint(selection.conditions[heading]):
            wanted = " or ".join(map(repr, selection.conditions[heading]))
            found = _distinct_values(cells, _MAX_OFFERED)
            why = f"--only: no row has {wanted} in the column {sheet.heading(column)}; it has {found}"
    if not sheet.rows:
        qualifier = " that is not commented out" if sheet.commented else ""
        why = f"there is no row below the header{qualifier}; add one for each host"
    return BadSheet(located(sheet.file, sheet.header_line, why))


def selection_notes(sheet: Sheet, selection: Selection) -> Iterator[Remark]:
    """Yield for each condition the first rows that it leaves out, and their values."""
    for heading, column in selection.columns.items():
        if rows := [row for row in selection.unchosen if heading in selection.failed(row)]:
            names = [one_line(row.cells.get("name", ""), 80) or f"line {row.line}" for row in rows]
            values = _distinct_values([row.cells.get(column, "") for row in rows], _MAX_LISTED)
            text = f"left out ({sheet.heading(column)} has {values}): {join_in_order(names, _MAX_LISTED)}"
            yield info("RowsNotChosen", "", text)


def _distinct_values(cells: Sequence[str], limit: int) -> str:
    """List the values, the commonest first. None is shortened, because the user may have to type it."""
    spellings = {caseless(cell): cell for cell in reversed(cells)}
    values = [spellings[key] for key, _ in Counter(map(caseless, cells)).most_common()]
    return join_in_order([repr(value) if value else "empty cells" for value in values], limit)
