"""Refuse a sheet whose formulas have failed, as after a column or a linked workbook was removed.

Such a cell does not say what the formula would have given. Under `--only`, it would count as a no.
"""

from collections.abc import Collection, Iterator

from fivespot.cli.init.rules.notes import line_ranges
from fivespot.cli.init.rules.row_selection import Selection
from fivespot.cli.init.rules.sheet import Sheet
from fivespot.cli.init.rules.spelling import is_formula_error
from fivespot.core.library.fleet import Problem


def formula_problems(sheet: Sheet, selection: Selection, used: Collection[str]) -> Iterator[Problem]:
    """Yield one problem for each of the `used` columns that has errors.

    In a row that `--only` leaves out, only the cells count that say which machine is switched off: other
    errors must not hold its no back.
    """
    deciding = {sheet.indexes.get(column) for column in ("name", "namespace", *selection.columns.values())}
    # A column may have two names, such as its heading and that of `--column`.
    for index, column in sorted({sheet.indexes[column]: column for column in used}.items()):
        rows = sheet.rows if index in deciding else selection.chosen
        if broken := [row for row in rows if is_formula_error(row.cells.get(column, ""))]:
            lines = line_ranges([row.line for row in broken])
            remedy = f"it is a spreadsheet's error; correct the formula in {lines}, or write the value"
            yield sheet.cell_problem(broken[0], column, remedy)
