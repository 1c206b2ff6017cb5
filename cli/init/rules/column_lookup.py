"""Find the column that an option such as `--only` names by its heading.

Only the spelling may differ. A guess among similar headings could lend the wrong hosts.
"""

import unicodedata
from typing import Final

from fivespot.cli.init.rules.sheet import BadSheet, Sheet, column_name
from fivespot.core.public.remarks import located
from fivespot.core.texts.phrases import join_in_order, one_line

_MAX_HEADINGS: Final = 40


def caseless(text: str) -> str:
    """Return a text without the differences that a reader overlooks: of case, blanks and Unicode forms."""
    return " ".join(unicodedata.normalize("NFKC", text).casefold().split())


def has_column(heading: str, sheet: Sheet) -> bool:
    """Return whether the sheet has a column of this heading."""
    return bool(_indexes(heading, sheet))


def column_of(heading: str, sheet: Sheet, *, option: str) -> str:
    """Return the column of a heading that `option` names.

    Raises:
        BadSheet: the sheet has no such column, or several.
    """
    indexes = _indexes(heading, sheet)
    if len(indexes) == 1:
        return next(column for column, index in sheet.indexes.items() if index == indexes[0])
    headings = join_in_order([*map(one_line, filter(None, sheet.header))], _MAX_HEADINGS)
    fault = (
        f"two columns are called {heading!r}; rename one"
        if indexes
        else f"no column is called {heading!r}; the sheet has {headings}"
    )
    raise BadSheet(located(sheet.file, sheet.header_line, f"{option}: {fault}"))


def _indexes(heading: str, sheet: Sheet) -> list[int]:
    name = column_name(heading)
    wanted = caseless(name)
    found = [at for at, typed in enumerate(sheet.header) if typed and caseless(column_name(typed)) == wanted]
    # A column is also found by the name that `--column` or a note gives it, such as `column_4`.
    return found or ([sheet.indexes[name]] if name in sheet.indexes else [])
