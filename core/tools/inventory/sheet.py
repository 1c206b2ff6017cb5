"""Read a sheet as spreadsheet programs save it."""

import contextlib
import csv
import io
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import islice
from typing import Final

import attrs

from fivespot.core.encodings import office_text
from fivespot.core.errors import FivespotError
from fivespot.core.text import listed, one_line
from fivespot.core.tools.fleet import located
from fivespot.core.tools.inventory.columns import EXPORTED, REQUIRED

MAX_BYTES: Final = 8 * 2**20
MAX_ROWS: Final = 10_000
_HEADER_WITHIN: Final = 100
_DELIMITERS: Final = ",;\t|"
_WORKBOOKS: Final = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")
_HEX: Final = re.compile("X'((?:[0-9a-fA-F]{2})+)'")
_INVISIBLE: Final = re.compile("[\u200b\ufeff\x1a]")


class BadSheet(FivespotError):  # noqa: N818 - a fact about the file
    """A sheet cannot be read at all."""


@attrs.frozen
class SheetRow:
    """One row that is not blank.

    Attributes:
        line: where it begins in the file, from 1.
        cells: those with a value, by `column_name`.
        surplus: values to the right of the header's last cell.
    """

    line: int
    cells: Mapping[str, str]
    surplus: tuple[str, ...] = ()


@attrs.frozen
class Sheet:
    """The rows of a sheet, and the heading of each column that was found under another name."""

    rows: list[SheetRow]
    sources: Mapping[str, str]


def filled_columns(rows: Iterable[SheetRow]) -> set[str]:
    """Return the columns that have a value in at least one row."""
    return {name for row in rows for name in row.cells}


def column_name(heading: str) -> str:
    """Return one spelling for `SSH user`, `ssh-user` and `ssh_user`."""
    return re.sub(r"[\s_-]+", "_", heading.strip(" #*:").lower())


def read_sheet(data: bytes, file: str, mapped: Mapping[str, str], used: Collection[str]) -> Sheet:
    """Return the rows below the header, which is the first row with a name and an address.

    `mapped` has the heading that the user chose for a column. Both are spelt as by `column_name`.

    Raises:
        BadSheet: there is no such header, it has a `used` column twice, or there is no row.
    """
    if data.startswith(_WORKBOOKS):
        raise BadSheet(located(file, 0, "this is a workbook; save the sheet as CSV"))
    if len(data) > MAX_BYTES:
        raise BadSheet(located(file, 0, f"it holds more than {MAX_BYTES // 2**20} MiB; split it"))
    lines = io.StringIO(_INVISIBLE.sub("", office_text(data)), newline=None).readlines()
    skipped, delimiter = _find_header(lines, file, mapped)
    records = _records(lines, skipped, delimiter, file)
    header = [column_name(cell) for cell in next(records)[1]]
    sources = _sources(header, mapped)
    if twice := [name for name in (sources.get(one, one) for one in used) if header.count(name) > 1]:
        raise BadSheet(located(file, skipped + 1, f"two columns are called {twice[0]}; rename one"))
    names = [name or f"column_{number}" for number, name in enumerate(header, 1)]
    places = {name: index for index, name in enumerate(names)}
    places |= {column: header.index(heading) for column, heading in sources.items()}
    rows = [
        SheetRow(
            line,
            {name: _decoded(cells[at]) for name, at in places.items() if at < len(cells) and cells[at]},
            tuple(filter(None, cells[len(header) :])),
        )
        for line, cells in islice(records, MAX_ROWS + 1)
        if list(map(column_name, cells)) != header
    ]
    if not rows:
        raise BadSheet(located(file, skipped + 1, "there is no row below the header; add one for each host"))
    if len(rows) > MAX_ROWS or next(records, None):
        raise BadSheet(located(file, 0, f"it has more than {MAX_ROWS:,} rows; split it"))
    return Sheet(rows, {column: heading for column, heading in sources.items() if column != heading})


def _decoded(cell: str) -> str:
    """Return the text of a cell. csvde writes a text that is not ASCII as hexadecimal UTF-8."""
    if found := _HEX.fullmatch(cell):
        with contextlib.suppress(UnicodeDecodeError):
            return bytes.fromhex(found[1]).decode()
    return cell


def _sources(header: Collection[str], mapped: Mapping[str, str]) -> dict[str, str]:
    """Return the heading of each required and each mapped column. The header may lack it."""
    sources = {}
    for column in REQUIRED:
        headings = (column, *EXPORTED[column])
        # In a report of Snipe-IT, Address is a street.
        if column == "address" and "asset_name" in header and "name" not in header:
            headings = (*EXPORTED[column], column)
        sources[column] = next((heading for heading in headings if heading in header), column)
    return {**sources, **mapped}


def _find_header(lines: list[str], file: str, mapped: Mapping[str, str]) -> tuple[int, str]:
    """Return the number of lines above the header, and its delimiter."""
    top = lines[:_HEADER_WITHIN]
    candidates: list[tuple[list[str], list[str]]] = []
    for number in range(len(top)):
        for delimiter in _DELIMITERS:
            # A title may have a quote that is not closed.
            with contextlib.suppress(BadSheet):
                line, cells = next(_records(top, number, delimiter, file), (0, []))
                header = set(map(column_name, cells))
                missing = [column for column, name in _sources(header, mapped).items() if name not in header]
                if not missing:
                    return line - 1, delimiter
                candidates.append((missing, list(filter(None, cells))))
    missing, cells = min(candidates, key=lambda one: (len(one[0]), -len(one[1])), default=([*REQUIRED], []))
    wanted = " and ".join(mapped.get(column, column) for column in dict.fromkeys([*REQUIRED, *missing]))
    found = f"; found {listed([one_line(cell, 40) for cell in cells], 40)}" if cells else ""
    remedy = (
        f"no row has the headings {wanted}{found}; name the right one with --column {missing[0]}=HEADING, "
        f"or begin the sheet with the line {','.join(REQUIRED)}"
    )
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
