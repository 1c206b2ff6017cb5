"""`simulate -o csv`: the records of a run, for a spreadsheet."""

import csv
import functools
import io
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
_BATCH: Final = 1000


def print_records(run: Run) -> None:
    """Print a header, and a line for each record. Times are RFC 3339 in UTC."""
    rows = (map(_cell, record.values()) for record in records_of(run))
    batch = [map(_cell, columns_of(run))]
    while batch:
        csv.writer(text := io.StringIO(), lineterminator="\n").writerows(batch)
        click.echo(text.getvalue(), nl=False)
        batch = list(islice(rows, _BATCH))


@functools.lru_cache(maxsize=8192)
def _cell(value: str | float | datetime | None) -> str:
    """Return the text of a cell. An apostrophe keeps a spreadsheet from running a user's text."""
    if isinstance(value, datetime):
        return format_instant(value)
    if isinstance(value, str):
        return _FORMULA.sub("'", value)
    return "" if value is None else repr(value)
