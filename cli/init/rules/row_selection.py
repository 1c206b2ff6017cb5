"""`5spot init --only COLUMN=VALUE`: the rows of a sheet that are lent.

A row is *chosen* if each named column has one of its values. The other rows need not be valid hosts.

No message proposes a value. It cannot know whether `Opt out=x` means the hosts to lend, or the others.
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

import attrs

from fivespot.cli.init.rules.column_lookup import caseless, column_of, has_column
from fivespot.cli.init.rules.notes import line_ranges
from fivespot.cli.init.rules.sheet import BadSheet, Sheet, SheetRow
from fivespot.core.errors import short_repr_for_message
from fivespot.core.public.remarks import Remark, info, located
from fivespot.core.texts.phrases import count_with_noun, join_in_order, one_line

_MAX_LISTED: Final = 10
_MAX_OFFERED: Final = 20


@attrs.frozen
class UnchosenRow:
    """A row that `--only` leaves out. `cells` has each cell that is the reason, by its heading."""

    row: SheetRow
    cells: Mapping[str, str]


@attrs.frozen(kw_only=True)
class Selection:
    """The rows of a sheet, divided by `--only`. Without that option, all are chosen.

    Attributes:
        columns: the columns that `--only` names.
        why_empty: the error for a sheet without a chosen row; else empty.
    """

    chosen: list[SheetRow]
    unchosen: Sequence[UnchosenRow]
    columns: Sequence[str]
    why_empty: str


def select_rows(sheet: Sheet, conditions: Iterable[str], file: str) -> Selection:
    """Divide the rows by `conditions`, the values of `--only`. `file` names the sheet in errors.

    Raises:
        BadSheet: the sheet does not have a named column exactly once, or a row is wider than the header.
    """
    values_by_column: dict[str, dict[str, str]] = {}
    for condition in conditions:
        heading, value = _split(condition, sheet)
        column = column_of(heading, sheet, file=file, option="--only")
        values_by_column.setdefault(column, {})[caseless(value)] = value
    # Even an empty surplus cell shows that a stray comma may have shifted the deciding one.
    if values_by_column and (shifted := [row.line for row in sheet.rows if row.surplus_cells]):
        fault = f"--only may read the wrong cell in {line_ranges(shifted)}, with more cells than the header"
        remedy = "put quotes around a cell with a list, or remove the last separator"
        raise BadSheet(located(file, shifted[0], f"{fault}; {remedy}"))
    headings = {column: sheet.heading(column) for column in values_by_column}
    chosen = []
    unchosen = []
    for row in sheet.rows:
        cells = {
            headings[column]: row.cells.get(column, "")
            for column, values in values_by_column.items()
            if caseless(row.cells.get(column, "")) not in values
        }
        if cells:
            unchosen.append(UnchosenRow(row, cells))
        else:
            chosen.append(row)
    why_empty = "" if chosen else located(file, sheet.header_line, _why_empty(sheet, values_by_column))
    return Selection(chosen=chosen, unchosen=unchosen, columns=[*values_by_column], why_empty=why_empty)


def _split(condition: str, sheet: Sheet) -> tuple[str, str]:
    # A heading may have the sign, too: `Lend (1=yes)`.
    splits = [(condition[: sign.start()], condition[sign.end() :]) for sign in re.finditer("=", condition)]
    return next((split for split in splits if has_column(split[0], sheet)), splits[0])


def _why_empty(sheet: Sheet, values_by_column: Mapping[str, Mapping[str, str]]) -> str:
    if not sheet.rows:
        qualifier = " that is not commented out" if sheet.commented else ""
        return f"there is no row below the header{qualifier}; add one for each host"
    for column, values in values_by_column.items():
        cells = [row.cells.get(column, "") for row in sheet.rows]
        if values.keys().isdisjoint(map(caseless, cells)):
            wanted = " or ".join(map(repr, values.values()))
            found = _distinct_values(cells, _MAX_OFFERED)
            return f"--only: no row has {wanted} in the column {sheet.heading(column)}; it has {found}"
    headings = " and ".join(map(sheet.heading, values_by_column))
    return f"--only: no row has the values of {headings} together; correct the sheet, or the option"


def selection_notes(selection: Selection) -> list[Remark]:
    """Return a sentence that names the first rows that are left out, and the values that are the reason."""
    if not (unchosen := selection.unchosen):
        return []
    names = [one_line(each.row.cells.get("name", ""), 80) or f"line {each.row.line}" for each in unchosen]
    cells_by_heading: dict[str, list[str]] = {}
    for each in unchosen:
        for heading, cell in each.cells.items():
            cells_by_heading.setdefault(heading, []).append(cell)
    reasons = "; ".join(
        f"{heading} has {_distinct_values(cells, _MAX_LISTED)}" for heading, cells in cells_by_heading.items()
    )
    count = count_with_noun(len(unchosen), "row")
    text = f"--only leaves out {count}: {join_in_order(names, _MAX_LISTED)}. In the rows left out, {reasons}"
    return [info("RowsNotChosen", "--only", text)]


def quoted_cells(cells: Mapping[str, str]) -> str:
    """Return the cells of an `UnchosenRow` in words: `Lend? is 'no'`."""
    return " and ".join(
        f"{heading} is {short_repr_for_message(cell) if cell else 'empty'}" for heading, cell in cells.items()
    )


def _distinct_values(cells: Sequence[str], limit: int) -> str:
    """List the values, the commonest first. None is shortened, because the user may have to type it."""
    spellings = {caseless(cell): cell for cell in reversed(cells)}
    values = [spellings[key] for key, _ in Counter(map(caseless, cells)).most_common()]
    return join_in_order([repr(value) if value else "empty cells" for value in values], limit)
