"""`simulate -o csv`: the records of a run, for a spreadsheet."""

import functools
import re
from datetime import datetime
from itertools import islice
from typing import Final

import click

from fivespot.core.instant import format_instant
from fivespot.core.tools.simulation.records import columns_of, records_of
from fivespot.core.tools.simulation.results import Run

_FORMULA: Final = re.compile(r"""^(?=\s|"*[-+=@＋－＝＠])|(?<=[;\t\r\n])(?=[ "]*[-+=@＋－＝＠])""")  # noqa: RUF001
"""Where a spreadsheet may begin a formula. In many languages, it also ends a cell at a semicolon."""
_NEEDS_QUOTES: Final = re.compile(r'[,"\r\n]')
_BATCH: Final = 1000


def print_records(run: Run) -> None:
    """Print a header, and a line for each record. Times are RFC 3339 in UTC."""
    # csv.writer looks at each character again, which takes as long as the whole simulation.
    lines = (",".join(map(_cell, record.values())) for record in records_of(run))
    click.echo(",".join(map(_cell, columns_of(run))))
    while batch := list(islice(lines, _BATCH)):
        click.echo("\n".join(batch))


@functools.lru_cache(maxsize=8192)
def _cell(value: str | float | datetime | None) -> str:
    """Return a cell by RFC 4180. An apostrophe keeps a spreadsheet from running a user's text."""
    if isinstance(value, datetime):
        return format_instant(value)
    if isinstance(value, str):
        text = _FORMULA.sub("'", value)
        return '"' + text.replace('"', '""') + '"' if _NEEDS_QUOTES.search(text) else text
    return "" if value is None else repr(value)
