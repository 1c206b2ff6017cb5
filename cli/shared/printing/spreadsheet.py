"""Write lines of CSV, escaped so that a spreadsheet does not run a user's text as a formula."""

import functools
import re
from collections.abc import Iterable
from datetime import datetime
from typing import Final

from fivespot.core.times.instant import format_instant

_FORMULA: Final = re.compile(r"""^(?=\s|"*[-+=@＋－＝＠])|(?<=[;\t\r\n])(?=[ "]*[-+=@＋－＝＠])""")  # noqa: RUF001
"""Where a spreadsheet may begin a formula. In many languages, it also ends a cell at a semicolon."""
_NEEDS_QUOTES: Final = re.compile(r'[,"\r\n]')


def csv_line(values: Iterable[str | float | datetime | None]) -> str:
    """Return the values as one line of CSV. Times are RFC 3339 in UTC."""
    # `csv.writer` is too slow: it would scan repeated values each time, while `_cell` caches its results.
    return ",".join(map(_cell, values))


@functools.lru_cache(maxsize=8192, typed=True)
def _cell(value: str | float | datetime | None) -> str:
    """Return a CSV cell (RFC 4180), with an apostrophe wherever a formula could begin."""
    if isinstance(value, datetime):
        return format_instant(value)
    if isinstance(value, str):
        text = _FORMULA.sub("'", value)
        return '"' + text.replace('"', '""') + '"' if _NEEDS_QUOTES.search(text) else text
    return "" if value is None else repr(value)
