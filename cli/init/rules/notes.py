"""What `5spot init` changed in the cells of a sheet, and the cells that may not mean what they say.

A note on cells has a *topic*, such as "hosts are renamed", and its first cases.
Each generator `_*_cases` yields pairs of a topic, which is a remark, and one case.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Final

import attrs

from fivespot.cli.init.rules.columns import COLUMNS, HOUR_COLUMNS, NODE_HEADINGS, SPELLINGS, program_entries
from fivespot.cli.init.rules.labels import is_label, label_cells
from fivespot.cli.init.rules.sheet import LeftOut, Sheet, SheetRow
from fivespot.cli.init.rules.spelling import is_placeholder, label_key
from fivespot.core.agent.config.mistakes import may_be_list
from fivespot.core.errors import short_repr_for_message
from fivespot.core.public.remarks import Remark, info, note, warning
from fivespot.core.texts.object_names import as_label, as_name
from fivespot.core.texts.phrases import join_in_order

_MAX_EXAMPLES: Final = 10
_NAMING_COLUMNS: Final = {"name": "hosts", "namespace": "namespaces", "ssh_secret": "Secrets"}
_CODE_OF_LINES: Final = {
    LeftOut.TITLE: "LinesAboveHeader",
    LeftOut.HEADER: "HeaderRepeated",
    LeftOut.COMMENT: "LinesCommentedOut",
    LeftOut.CONTINUED: "LinesInsideQuotes",
}
_DOUBTFUL_HOST: Final = re.compile("[a-z]+|[0-9a-f]{12}|[0-9a-f]{6}-[0-9a-f]{6}", re.IGNORECASE)
"""A word, since no list of placeholders is complete; or what may be a MAC address."""
_USUAL_USER: Final = re.compile(r"[a-z_][a-z0-9_.@-]*(?<!\.)")


def code_page_notes(file: str, code_page: str) -> Iterator[Remark]:
    """Yield a note if a sheet is not Unicode: its code page is a guess, which a few letters can mislead."""
    if code_page:
        text = f"{file} is not Unicode, and is read as {code_page}"
        yield note("CodePageAssumed", file, text, 'if letters come out wrong, save it as "CSV UTF-8"')


def line_notes(sheet: Sheet) -> list[Remark]:
    """Return notes that list the lines of the sheet which gave no machine, one note for each reason."""
    notes = []
    for why, lines in sheet.left_out.items():
        text = f"{line_ranges(lines)} {'is' if len(lines) == 1 else 'are'} {why.value}"
        notes.append((note if why is LeftOut.CONTINUED else info)(_CODE_OF_LINES[why], "", text))
    return notes


def column_notes(sheet: Sheet, unused: Sequence[str], labels: Sequence[str]) -> Iterator[Remark]:
    """Yield notes that name each renamed column, and the `unused` ones that are no `labels`."""
    for column, heading in sheet.heading_by_column.items():
        if heading not in (*NODE_HEADINGS, *SPELLINGS.get(column, ())):
            # An unknown column becomes a label. The words "the label" let the user notice a misspelt name.
            meaning = column if column in (*COLUMNS, *HOUR_COLUMNS) else f"the label {column}"
            yield info("ColumnRenamed", "", f"the column {sheet.heading(column)} is read as {meaning}")
    labelled = {sheet.indexes[label] for label in labels if label in sheet.indexes}
    if ignored := [column for column in unused if sheet.indexes[column] not in labelled]:
        yield info("ColumnsIgnored", "", f"unused columns: {', '.join(map(sheet.heading, ignored))}")


def line_ranges(numbers: Sequence[int]) -> str:
    """Format sorted line numbers with ranges: `lines 2, 5-7` for 2, 5, 6 and 7."""
    known = set(numbers)
    firsts = (number for number in numbers if number - 1 not in known)
    lasts = (number for number in numbers if number + 1 not in known)
    ranges = ", ".join(f"{a}-{b}" if a < b else str(a) for a, b in zip(firsts, lasts, strict=True))
    return f"lines {ranges}" if len(numbers) > 1 else f"line {ranges}"


def cell_notes(rows: Sequence[SheetRow], label_columns: Sequence[str]) -> list[Remark]:
    """Return notes on cells that were renamed or look wrong. The rows must be valid."""
    cases: dict[Remark, dict[str, None]] = defaultdict(dict)  # each inner dict serves as an ordered set
    on_labels = _label_cases(rows, label_columns)
    for topic, case in chain(_renamed_cases(rows), on_labels, _doubtful_cases(rows), _program_cases(rows)):
        cases[topic][case] = None
    return [
        attrs.evolve(topic, text=f"{topic.text}: {join_in_order([*same], _MAX_EXAMPLES)}")
        for topic, same in cases.items()
    ]


def _cell_in_line(cell: str, row: SheetRow) -> str:
    return f"{short_repr_for_message(cell)} in line {row.line}"


def _renamed_cases(rows: Sequence[SheetRow]) -> Iterator[tuple[Remark, str]]:
    for column, noun in _NAMING_COLUMNS.items():
        for cell in (row.cells.get(column, "") for row in rows):
            if (name := as_name(cell)) != cell.lower():  # a change of case alone surprises no user
                topic = info("NamesChanged", "", f"{noun} are renamed")
                yield topic, f"{short_repr_for_message(cell)} to {name}"


def _label_cases(rows: Sequence[SheetRow], label_columns: Sequence[str]) -> Iterator[tuple[Remark, str]]:
    for name in label_columns:
        if label_key(name) != name:
            topic = info("LabelKeysChanged", "", "label keys are renamed")
            yield topic, f"{short_repr_for_message(name)} to {label_key(name)}"
    first_spellings: dict[tuple[str, str], str] = {}
    for row in rows:
        pairs = label_cells(row, label_columns)
        for key in sorted({*map(label_key, label_columns)} - dict(pairs).keys()):
            effect = f"these rows have no label {key}, so -l misses their machines"
            yield note("RowsLackLabel", key, effect), f"line {row.line}"
        for key, text in pairs:
            value = as_label(text)
            if doubt := _doubt_about_label(key, text):
                yield doubt, _cell_in_line(text, row)
            elif value != text:
                topic = info("LabelValuesChanged", key, f"values of {key} are renamed")
                yield topic, f"{short_repr_for_message(text)} to {value}"
            if (first := first_spellings.setdefault((key, value.lower()), value)) != value:
                topic = note("LabelsDifferInCase", key, f"-l tells these values of {key} apart")
                yield topic, f"{first} and {value}"


def _doubt_about_label(key: str, text: str) -> Remark | None:
    if not is_label(text):
        return note("PlaceholderSetsNoLabel", key, f"these placeholders set no label {key}")
    if is_placeholder(text):  # letters only, such as `TBD`
        return note("PlaceholderAsLabel", key, f"the label {key} looks like a placeholder")
    if re.fullmatch("[0-9]+[.,]0+", text):  # a spreadsheet may export 8 as `8.0`
        effect = f"the label {key} keeps its decimal places, so -l with a whole number misses it"
        return note("LabelHasDecimals", key, effect)
    return None


def _doubtful_cases(rows: Sequence[SheetRow]) -> Iterator[tuple[Remark, str]]:
    for row in rows:
        cell = row.cells.get("ssh_user", "root")
        if not _USUAL_USER.fullmatch(cell):
            topic = warning("UnusualUserName", "", "these user names are unusual on Linux", "check them")
            yield topic, _cell_in_line(cell, row)
        cell = row.cells.get("address", "")
        # A single word or a MAC address is probably no host name, unless it is the machine's own name.
        if _DOUBTFUL_HOST.fullmatch(cell) and cell.lower() != row.cells["name"].lower():
            topic = warning("DoubtfulAddress", "", "these addresses are read as host names", "check them")
            yield topic, _cell_in_line(cell, row)


def _program_cases(rows: Sequence[SheetRow]) -> Iterator[tuple[Remark, str]]:
    """Yield each entry that may be no program: the owner's real programs would not take the host back."""
    for row in rows:
        for entry in program_entries(row.cells.get("programs", "")):
            if may_be_list(entry):
                remedy = "try it on a host with `5spot-agent match`; if it is a list, put commas in it"
                topic = warning("ProgramMayBeList", "", "each of these is read as one program", remedy)
                yield topic, short_repr_for_message(entry)
