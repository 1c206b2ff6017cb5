"""Recognise placeholders such as `TBD` and a spreadsheet's errors, and compare the spellings of cells."""

import re
from typing import Final

from fivespot.core.texts.object_names import as_label, without_accents

_PLACEHOLDER: Final = re.compile(
    r"[\W_]+|#[\w/]+[!?]|#n/?[av]|<[^<>]*>|(system|microsoft)\..*(\[\]|collection)"
    r"|\W*(tb[acd]|to ?do|n[/.]a|none|null|nil|unknown|unassigned"
    r"|not (set|assigned|available)|x{3,}|(?-i:NaN))\W*",
    re.IGNORECASE,
)
"""Marks, errors of formulas, lists that PowerShell did not expand, and the usual words."""
_FORMULA_ERROR: Final = re.compile(r"#(?:[^a-z#\s]+[!?]|N[AV]|[^\W\da-z]/[^\W\da-z])|Err:[0-9]{3}")
"""Such as `#REF!`, `#NAME?` and `#N/A`, which a spreadsheet translates: `#BEZUG!`, `#NV`, `#N/D`."""


def is_placeholder(cell: str) -> bool:
    """Return whether a cell only says that its value is missing."""
    return _PLACEHOLDER.fullmatch(cell) is not None


def is_formula_error(cell: str) -> bool:
    """Return whether a cell is what a spreadsheet shows for a formula that has failed."""
    return _FORMULA_ERROR.fullmatch(cell) is not None


def with_plain_separators(text: str) -> str:
    """Return a text in lower case, without accents, and with `-` between its words. Other marks stay."""
    return re.sub(r"(?<=[^\W_])[\s_\u2010-\u2015-]+(?=[^\W_])", "-", without_accents(text).lower())


def label_key(column: str) -> str:
    """Return the key of the label that a column becomes. A prefix such as `example.com/` stays."""
    return "/".join(map(as_label, column.replace("_", "-").split("/")))
