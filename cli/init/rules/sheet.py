"""Read a sheet as spreadsheet programs save it.

The header is the first row with the required columns of the sheet's `kind`. Titles above it, repeated headers
and rows that are commented out give no host.

A *heading* is the text in the header, and a *column* is our name for it: `hostname` is a heading of the
column `name`. `mapped` has the heading that the user chose with `--column`, by column; both are normalised by
`column_name`. `indexes` has the index of each column, and `width` is the number of the header's cells.

Two stray quotes are valid CSV: the parser silently makes one cell of the text between them. They are often
*ditto marks*, a lone `"` for "the same as above". `_stray_quote_error` refuses such a sheet.
"""

import contextlib
import csv
import enum
import io
import re
import shlex
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import islice, zip_longest
from typing import Final, NamedTuple, Protocol

import attrs

from fivespot.cli.init.rules.columns import CLUSTER_API_SHEET, COLUMNS, HOUR_COLUMNS, SPELLINGS, SheetKind
from fivespot.cli.init.rules.spelling import is_formula_error
from fivespot.cli.shared.office_text import OfficeText, decoded_office_text
from fivespot.core.errors import FivespotError
from fivespot.core.library.fleet import Problem
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import located
from fivespot.core.texts.phrases import join_first_names, one_line

MAX_BYTES: Final = 8 * 2**20
MAX_ROWS: Final = 10_000
MAX_COLUMNS: Final = 16_384
"""Those of an Excel sheet. Its export may fill each row up with empty cells."""
_HEADER_WITHIN: Final = 100
_DELIMITERS: Final = ",;\t|"
_WORKBOOKS: Final = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")
_HEX: Final = re.compile("X'((?:[0-9a-fA-F]{2})+)'")
_INVISIBLE: Final = re.compile("[\u200b\ufeff\x1a]")
_COMMENT: Final = re.compile(r"#|//|(?:;|--|/\*|<!--)\W*\w")
_NODE_NAME: Final = re.compile(r"[A-Za-z0-9][\w.-]*")


class _RowTest(Protocol):
    """Tests whether the cells of a line look like a host. With `is_ditto`, weaker evidence is enough."""

    def __call__(self, cells: Sequence[str], *, is_ditto: bool) -> bool: ...


class BadSheet(FivespotError):  # noqa: N818 - a fact about the file
    """A sheet cannot be read at all."""


class LeftOut(enum.Enum):
    """The reason why a line that has text is not read as the row of a host."""

    TITLE = "above the header"
    HEADER = "the header again"
    COMMENT = "commented out"
    CONTINUED = "inside the quotes of a cell with several lines"


@attrs.frozen
class SheetRow:
    """One row that is not blank.

    Attributes:
        line: the number of the row's first line in the file, from 1.
        cells: the cells that have a value, by the `column_name` of their column.
        surplus_cells: those to the right of the header's last cell, also if they are empty.
        is_short: whether it has fewer cells than the header.
    """

    line: int
    cells: Mapping[str, str]
    surplus_cells: tuple[str, ...] = ()
    is_short: bool = False


@attrs.frozen
class Sheet:
    """A sheet. Each line with text is the header, begins a row, or is left out.

    Attributes:
        file: its name in messages.
        header: the headings as they are typed.
        indexes: the index of each column in the header.
        heading_by_column: the heading of each column that was found under another name.
        left_out: the numbers of the lines that are left out, in order, by the reason.
        commented: the lines that are commented out, read as rows without their marks. Some may be prose.
    """

    file: str
    rows: list[SheetRow]
    heading_by_column: Mapping[str, str]
    left_out: Mapping[LeftOut, Sequence[int]]
    kind: SheetKind
    commented: Sequence[SheetRow]
    header: Sequence[str]
    header_line: int
    indexes: Mapping[str, int]

    def heading(self, column: str) -> str:
        """Return a column's heading as it is typed, on one line. If it has no heading, return `column`."""
        return one_line(self.header[self.indexes[column]]) or column

    def cell_problem(self, row: SheetRow, column: str, remedy: str) -> Problem:
        """Return the problem of a cell; of the whole row if `column` is empty."""
        field = self.heading(column) if column in self.indexes else column
        value = row.cells.get(column)
        return Problem(file=self.file, line=row.line, object="", field=field, value=value, remedy=remedy)

    def column_problem(self, column: str, remedy: str) -> Problem:
        """Return the problem of a column that the user may also ignore."""
        remedy += f". Or else add --ignore {shlex.quote(self.heading(column))}"
        return self.cell_problem(SheetRow(self.header_line, {}), column, remedy)


@attrs.frozen
class _Record:
    """The cells of a row or a header, its first line from 1, and the text of all its lines."""

    line: int
    cells: Sequence[str]
    texts: Sequence[str]

    def cell(self, index: int) -> str:
        return self.cells[index] if index < len(self.cells) else ""

    @property
    def later_lines(self) -> range:
        """The numbers of the row's further lines, which it has if a quoted cell has line breaks."""
        return range(self.line + 1, self.line + len(self.texts))


class _HeaderCandidate(NamedTuple):
    """A line that is split at one delimiter, and the columns that it lacks to be the header."""

    record: _Record
    delimiter: str
    missing: list[str]


def filled_columns(rows: Iterable[SheetRow]) -> set[str]:
    """Return the columns that have a value in at least one row."""
    return {name for row in rows for name in row.cells}


def column_name(heading: str) -> str:
    """Normalise a heading, so that `SSH user`, `ssh-user` and `ssh_user` all become `ssh_user`."""
    return re.sub(r"[\s_-]+", "_", heading.strip(" #*:").lower())


def decoded_sheet(data: bytes, file: str) -> OfficeText:
    """Return the text of a sheet, or raise BadSheet for a workbook or a file that is too large."""
    if data.startswith(_WORKBOOKS):
        raise BadSheet(located(file, 0, "this is a workbook; save the sheet as CSV"))
    if len(data) > MAX_BYTES:
        raise BadSheet(located(file, 0, f"it holds more than {MAX_BYTES // 2**20} MiB; split it"))
    return decoded_office_text(data)


def read_sheet(
    text: str,
    file: str,
    mapped: Mapping[str, str],
    used: Collection[str],
    kind: SheetKind = CLUSTER_API_SHEET,
) -> Sheet:
    """Parse a CSV file of hosts: return its rows, and the lines that were left out.

    `file` is its name for error messages. `used` are the columns that the caller will read.

    Raises:
        BadSheet: the sheet is too large, there is no header or a different second one, it has a `used`
            column twice, or a quote joins rows or cells.
    """
    lines = io.StringIO(_INVISIBLE.sub("", text), newline=None).readlines()
    skipped, delimiter = _find_header(lines, file, mapped, kind)
    # Read the header, and one row more than allowed, to notice a sheet that is too long.
    header_record, *records = islice(_records(lines, skipped, delimiter, file), MAX_ROWS + 2)
    if len(records) > MAX_ROWS:
        raise BadSheet(located(file, 0, f"it has more than {MAX_ROWS:,} rows; split it"))
    for record in records:
        _refuse_wide_row(record, file)
    header = _headings(header_record)
    sources = _other_spellings(header, mapped, used, kind) | _source_headings(header, mapped, kind)
    used_headings = (sources.get(column, column) for column in used)
    if twice := [heading for heading in used_headings if header.count(heading) > 1]:
        raise BadSheet(located(file, header_record.line, f"two columns are called {twice[0]}; rename one"))
    indexes = _column_indexes(header, sources)
    columns = grouped(indexes, indexes.__getitem__)
    comment_columns = _comment_columns(records, indexes)
    is_host = _row_test(indexes, len(header), kind)
    rows: list[SheetRow] = []
    commented: list[SheetRow] = []
    left_out: dict[LeftOut, list[int]] = {reason: [] for reason in LeftOut}
    left_out[LeftOut.TITLE] += (n for n, line in enumerate(lines[:skipped], 1) if re.search(r"\w", line))
    for record in (header_record, *records):
        is_comment = record is not header_record and any(
            _is_comment(record.cell(index)) for index in comment_columns
        )
        is_header_or_comment = is_comment or record is header_record
        if fault := _stray_quote_error(
            record, delimiter, len(header), is_host, is_header_or_comment=is_header_or_comment
        ):
            raise BadSheet(located(file, record.line, fault))
        left_out[LeftOut.CONTINUED] += record.later_lines
        if is_comment:
            left_out[LeftOut.COMMENT].append(record.line)
            commented.append(
                _sheet_row(_uncommented(record, delimiter, indexes, header), columns, len(header))
            )
            continue
        if not _is_header(_headings(record), header, indexes, mapped, kind):
            rows.append(_sheet_row(record, columns, len(header)))
        elif record is not header_record:
            _refuse_different_header(record, header_record, file)
            left_out[LeftOut.HEADER].append(record.line)
    renamed = {column: heading for column, heading in sources.items() if column != heading}
    lines_by_reason = {reason: numbers for reason, numbers in left_out.items() if numbers}
    return Sheet(
        file,
        rows,
        renamed,
        lines_by_reason,
        kind,
        commented,
        header_record.cells,
        header_record.line,
        indexes,
    )


def _refuse_wide_row(record: _Record, file: str) -> None:
    if len(record.cells) > MAX_COLUMNS:
        fault = f"this row has {len(record.cells):,} cells, and a sheet may have {MAX_COLUMNS:,} columns"
        raise BadSheet(located(file, record.line, f"{fault}; export fewer, with one line for each host"))


def _refuse_different_header(later: _Record, first: _Record, file: str) -> None:
    if any(one != other for one, other in zip_longest(_headings(later), _headings(first), fillvalue="")):
        message = f"this header differs from that of line {first.line}; keep one table in each file"
        raise BadSheet(located(file, later.line, message))


def _other_spellings(
    header: Sequence[str], mapped: Mapping[str, str], used: Collection[str], kind: SheetKind
) -> dict[str, str]:
    """Return the heading of each optional column that the header has only in another spelling."""
    unused_headings = set(header).difference(used, mapped.values())
    headings = {}
    for column, spellings in SPELLINGS.items():
        if column not in (*kind.columns, *HOUR_COLUMNS) or column in header:
            continue
        for spelling in spellings:
            if spelling in unused_headings:
                headings[column] = spelling
    return headings


def _sheet_row(record: _Record, columns: Mapping[int, Sequence[str]], width: int) -> SheetRow:
    """Return the row. `columns` has the names at each index, so that a short row of a wide sheet is cheap."""
    cells = {
        name: _decoded(cell) for at, cell in enumerate(record.cells[:width]) if cell for name in columns[at]
    }
    return SheetRow(record.line, cells, tuple(record.cells[width:]), is_short=len(record.cells) < width)


def _column_indexes(header: Sequence[str], sources: Mapping[str, str]) -> dict[str, int]:
    """Return the index of each column by its name. `sources` has the heading of each known column.

    A column without a heading gets a name like `column_4`. If two columns would have the same name, one keeps
    it, and the other gets a name like `owner (column 4)`.
    """
    indexes = {name or f"column_{index + 1}": index for index, name in enumerate(header)}
    indexes |= {column: header.index(heading) for column, heading in sources.items()}
    named = set(indexes.values())
    return indexes | {f"{name} (column {at + 1})": at for at, name in enumerate(header) if at not in named}


def _is_comment(cell: str) -> bool:
    return _COMMENT.match(cell) is not None and not is_formula_error(cell)


def _uncommented(
    record: _Record, delimiter: str, indexes: Mapping[str, int], header: Sequence[str]
) -> _Record:
    """Return the record without its comment mark."""
    cells = list(record.cells)
    if before_quote := re.match(r'[#/;-]+ *(?=")', cells[0]):
        # In `#"Lee, Ada",desk-2`, the mark has hidden the quote from the parser.
        text = record.texts[0].lstrip().removeprefix(before_quote[0])
        reader = csv.reader([text], delimiter=delimiter, skipinitialspace=True)
        with contextlib.suppress(csv.Error):  # a comment need not be valid CSV
            cells = [cell.strip() for cell in next(reader)]
    is_mark_in_extra_cell = not cells[0].strip("#/") and (indexes["name"] == 0 or len(cells) > len(header))
    if is_mark_in_extra_cell:
        del cells[0]
    return attrs.evolve(
        record, cells=[re.sub(r"^\W+", "", cell) if _is_comment(cell) else cell for cell in cells]
    )


def _comment_columns(records: Sequence[_Record], indexes: Mapping[str, int]) -> set[int]:
    """Return the indexes of the columns in which a comment mark, such as `#`, comments a row out.

    These are the column `name` and column 0. Column 0 does not count if it is no known column and the mark is
    a part of its values: all rows have the mark there, or each filled cell is a number such as `#1042`.
    """
    is_first_unknown = all(indexes.get(column) != 0 for column in COLUMNS)
    cells = [record.cell(0) for record in records]
    are_all_numbers = all(re.match("#[0-9]", cell) for cell in cells if cell)
    is_mark_in_values = all(map(_is_comment, cells)) or are_all_numbers
    return {indexes["name"]} if is_first_unknown and is_mark_in_values else {indexes["name"], 0}


def _stray_quote_error(
    record: _Record, delimiter: str, width: int, is_host: _RowTest, *, is_header_or_comment: bool
) -> str:
    """Return an error message if two stray quotes have joined rows or cells; else "".

    Rows count as joined if several lines of the record look like rows without the quotes.
    """
    if record.later_lines:
        is_ditto = re.search(f'(^|[{delimiter}]) *" *([{delimiter}]|$)', record.texts[0]) is not None
        is_row = [is_host(text.split(delimiter), is_ditto=is_ditto) for text in record.texts]
        if is_header_or_comment:
            is_row[0] = True
        if sum(is_row) > 1:
            return (
                f"a quote makes one cell of the rows up to line {record.later_lines[-1]}; "
                "remove the quotes, or the line breaks in that cell"
            )
    # Two ditto marks in one row, as in `a,",",b`, leave a cell that begins and ends with the delimiter.
    if len(record.cells) < width and any(cell[:1] == cell[-1:] == delimiter for cell in record.cells):
        return "two quotes make one cell of several; remove the quotes"
    return ""


def _row_test(indexes: Mapping[str, int], width: int, kind: SheetKind) -> _RowTest:
    def has_address(cells: Sequence[str], *, is_ditto: bool) -> bool:
        try:
            host = COLUMNS["address"].read(cells[indexes["address"]].strip(' "\n'))
        except IndexError, ValueError:
            return False
        if host.count(".") > 1 or ":" in host:  # an IP address, or a full domain name
            return True
        # A word such as `excel` or `node.js` is a valid host name, but may be text in a multi-line cell.
        # So require a ditto mark, and also either a dot in the word or a line with all columns.
        has_all_columns = len(cells) >= width
        return is_ditto and ("." in host or has_all_columns)

    def has_name(cells: Sequence[str], *, is_ditto: bool) -> bool:
        if indexes["name"] >= len(cells):
            return False
        name = cells[indexes["name"]].strip(' "\n')
        return _NODE_NAME.fullmatch(name) is not None and (is_ditto or len(cells) >= width)

    return has_address if "address" in kind.required else has_name


def _is_header(
    headings: Sequence[str],
    first_header: Sequence[str],
    indexes: Mapping[str, int],
    mapped: Mapping[str, str],
    kind: SheetKind,
) -> bool:
    """Whether a row, whose normalised cells are `headings`, is a header and not a host."""
    if _missing_columns(headings, mapped, kind):
        return False
    known_indexes = {headings.index(heading) for heading in _source_headings(headings, mapped, kind).values()}
    # A host's row may have one value that looks like a heading, such as `Node`. So a header needs more:
    # two known headings, or a known heading in the column of the name, or two headings of the first header.
    return (
        len(known_indexes) > 1
        or indexes["name"] in known_indexes
        or len(set(filter(None, headings)) & set(first_header)) > 1
    )


def _headings(record: _Record) -> list[str]:
    return [column_name(cell) for cell in record.cells]


def _missing_columns(header: Collection[str], mapped: Mapping[str, str], kind: SheetKind) -> list[str]:
    return [column for column, name in _source_headings(header, mapped, kind).items() if name not in header]


def _decoded(cell: str) -> str:
    """Return the text of a cell. csvde writes a text that is not ASCII as hexadecimal UTF-8."""
    if match := _HEX.fullmatch(cell):
        with contextlib.suppress(UnicodeDecodeError):
            return bytes.fromhex(match[1]).decode()
    return cell


def _source_headings(header: Collection[str], mapped: Mapping[str, str], kind: SheetKind) -> dict[str, str]:
    """Return, by column, the heading to read: for the required columns, and for those in `mapped`.

    If the header has no known heading for a required column, the column's own name is returned.
    """
    sources = {}
    for column, known in kind.required.items():
        # In a report of the asset manager Snipe-IT, the heading Address means a street. So try it last.
        is_street = column == "address" and "asset_name" in header and "name" not in header
        headings = [*(other for other in known if other != column), column] if is_street else known
        sources[column] = next((heading for heading in headings if heading in header), column)
    return {**sources, **mapped}


def _find_header(lines: list[str], file: str, mapped: Mapping[str, str], kind: SheetKind) -> tuple[int, str]:
    """Return the number of lines above the header, and its delimiter."""
    top = lines[:_HEADER_WITHIN]
    incomplete: list[_HeaderCandidate] = []
    for skipped in range(len(top)):
        candidates = list(_header_candidates(top, skipped, file, mapped, kind))
        if complete := [candidate for candidate in candidates if not candidate.missing]:
            # Several delimiters may fit: `Name, first;Node;Room` has the heading `Name` if split at commas.
            # Take the delimiter that gives the most cells.
            header = max(complete, key=lambda candidate: len(candidate.record.cells))
            return header.record.line - 1, header.delimiter
        incomplete += candidates
    raise BadSheet(located(file, 0, _no_header_message(_closest_to_header(incomplete), file, mapped, kind)))


def _header_candidates(
    lines: list[str], skipped: int, file: str, mapped: Mapping[str, str], kind: SheetKind
) -> Iterator[_HeaderCandidate]:
    """Yield the first row after `skipped` lines once for each delimiter."""
    blank = _Record(line=0, cells=(), texts=())
    for delimiter in _DELIMITERS:
        try:
            record = next(_records(lines, skipped, delimiter, file), blank)
        except BadSheet:
            continue  # a title above the header need not be valid CSV: it may have a quote that is not closed
        _refuse_wide_row(record, file)
        yield _HeaderCandidate(record, delimiter, _missing_columns(_headings(record), mapped, kind))


def _closest_to_header(candidates: Sequence[_HeaderCandidate]) -> list[str]:
    """Return the filled cells of the line that is most like a header."""
    if not candidates:
        return []

    def filled_cells(candidate: _HeaderCandidate) -> list[str]:
        return [cell for cell in candidate.record.cells if cell]

    return filled_cells(min(candidates, key=lambda each: (len(each.missing), -len(filled_cells(each)))))


def _no_header_message(cells: Sequence[str], file: str, mapped: Mapping[str, str], kind: SheetKind) -> str:
    headings = [*map(column_name, cells)]
    missing = _missing_columns(headings, mapped, kind)
    needed = [mapped.get(column, column) for column in dict.fromkeys([*kind.required, *missing])]
    wanted = f"the heading{'s' if len(needed) > 1 else ''} {' and '.join(needed)}"
    found = f"; found {join_first_names([one_line(cell, 40) for cell in cells], 40)}" if cells else ""
    if all(column in mapped for column in missing):
        return f"no row has {wanted}{found}; correct the HEADING of --column"
    # The options do not show which way of lending is meant: `--cluster` may be forgotten, or needless.
    command = f"5spot init {'-' if file == '<stdin>' else shlex.quote(file)}"
    for_cluster_api = "".join(
        f" --column {column}=HEADING" for column in _missing_columns(headings, {}, CLUSTER_API_SHEET)
    )
    return (
        f"no row has {wanted}{found}; name the right one with --column, "
        f"or begin the sheet with the line `{','.join(kind.required)}`\n"
        f"For Nodes of your cluster, run: {command} --column node=HEADING\n"
        f"For hosts that join through Cluster API, run: {command} --cluster NAME{for_cluster_api}"
    )


def _records(lines: list[str], skipped: int, delimiter: str, file: str) -> Iterator[_Record]:
    """Parse the CSV after the first `skipped` lines, and yield each row that is not blank, with its line.

    Raise BadSheet if the CSV is malformed, as with a quote that is not closed.
    """
    # A strict reader refuses spaces between a closing quote and the end of its cell, so remove them.
    padding = re.compile(f'" ++(?=[{delimiter}]|$)')
    unpadded = (padding.sub('"', text) for text in lines[skipped:])
    # Without `strict`, a quote that is not closed would swallow all later rows.
    reader = csv.reader(unpadded, delimiter=delimiter, skipinitialspace=True, strict=True)
    line = skipped + 1  # the number of the next row's first line, from 1
    try:
        for record in reader:
            last_line = skipped + reader.line_num  # a row has several lines if a quoted cell has line breaks
            cells = [cell.strip() for cell in record]
            if any(cells):
                yield _Record(line=line, cells=cells, texts=lines[line - 1 : last_line])
            line = last_line + 1
    except csv.Error as error:
        raise BadSheet(located(file, line, f"{error}; check the quotes in this row")) from error
