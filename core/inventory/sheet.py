"""Read a sheet as spreadsheet programs save it."""

import contextlib
import csv
import io
import re
from collections.abc import Collection, Iterator, Mapping
from itertools import islice
from typing import Final

import attrs

from fivespot.core.encodings import office_text
from fivespot.core.errors import FivespotError
from fivespot.core.fleet import located

MAX_BYTES: Final = 8 * 2**20
MAX_ROWS: Final = 10_000
_HEADER_WITHIN: Final = 100
_DELIMITERS: Final = ",;\t|"
_WORKBOOKS: Final = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")
_INVISIBLE: Final = re.compile("[\u200b\ufeff\x1a]")


class BadSheet(FivespotError):  # noqa: N818 - a fact about the file
    """A sheet cannot be read at all."""


@attrs.frozen
class Row:
    """One row that is not blank.

    Attributes:
        line: where it begins in the file, from 1.
        cells: those with a value, by `column_name`.
        surplus: values to the right of the header's last cell.
    """

    line: int
    cells: Mapping[str, str]
    surplus: tuple[str, ...] = ()


def column_name(heading: str) -> str:
    """Return one spelling for `SSH user`, `ssh-user` and `ssh_user`."""
    return re.sub(r"[\s_-]+", "_", heading.strip(" #*:").lower())


def read_sheet(data: bytes, file: str, required: Collection[str], used: Collection[str]) -> list[Row]:
    """Return the rows below the header, which is the first row with all `required` columns.

    Raises:
        BadSheet: there is no such header, it has a `used` column twice, or there is no row.
    """
    if data.startswith(_WORKBOOKS):
        raise BadSheet(located(file, 0, "this is a workbook; save the sheet as CSV"))
    if len(data) > MAX_BYTES:
        raise BadSheet(located(file, 0, f"it holds more than {MAX_BYTES // 2**20} MiB; split it"))
    lines = io.StringIO(_INVISIBLE.sub("", office_text(data)), newline=None).readlines()
    skipped, delimiter = _find_header(lines, file, required)
    records = _records(lines, skipped, delimiter, file)
    header = [column_name(cell) for cell in next(records)[1]]
    if twice := [name for name in used if header.count(name) > 1]:
        raise BadSheet(located(file, skipped + 1, f"two columns are called {twice[0]}; rename one"))
    names = [name or f"column_{number}" for number, name in enumerate(header, 1)]
    rows = [
        Row(
            line,
            {name: cell for name, cell in zip(names, cells, strict=False) if cell},
            tuple(filter(None, cells[len(header) :])),
        )
        for line, cells in islice(records, MAX_ROWS + 1)
        if list(map(column_name, cells)) != header
    ]
    if not rows:
        raise BadSheet(located(file, skipped + 1, "there is no row below the header; add one for each host"))
    if len(rows) > MAX_ROWS or next(records, None):
        raise BadSheet(located(file, 0, f"it has more than {MAX_ROWS:,} rows; split it"))
    return rows


def _find_header(lines: list[str], file: str, required: Collection[str]) -> tuple[int, str]:
    """Return the number of lines above the header, and its delimiter."""
    top = lines[:_HEADER_WITHIN]
    for number in range(len(top)):
        for delimiter in _DELIMITERS:
            # A title may have a quote that is not closed.
            with contextlib.suppress(BadSheet):
                line, cells = next(_records(top, number, delimiter, file), (0, []))
                if set(map(column_name, cells)) >= set(required):
                    return line - 1, delimiter
    remedy = f"no row has the headings {' and '.join(required)}; begin the sheet with the line {','.join(required)}"
    raise BadSheet(located(file, 0, remedy))


def _records(lines: list[str], skipped: int, delimiter: str, file: str) -> Iterator[tuple[int, list[str]]]:
    """Yield the first line and the cells of each row with a value."""
    padding = re.compile(f'" ++(?=[{delimiter}]|$)')
    unpadded = (padding.sub('"', text) for text in lines[skipped:])
    # Without `strict`, a quote that is not closed would swallow all later rows.
    reader = csv.reader(unpadded, delimiter=delimiter, skipinitialspace=True, strict=True)
    line = skipped + 1
    try:
        for record in reader:
            if any(cells := [cell.strip() for cell in record]):
                yield line, cells
            line = skipped + reader.line_num + 1
    except csv.Error as error:
        raise BadSheet(located(file, line, f"{error}; check the quotes in this row")) from error
