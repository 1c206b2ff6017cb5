"""What `5spot init` changed in the cells of a sheet, and the cells that may not mean what they say."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Final

from fivespot.core.agent.config.mistakes import may_be_list
from fivespot.core.errors import shown
from fivespot.core.text import counted
from fivespot.core.tools.inventory.columns import program_entries
from fivespot.core.tools.inventory.labels import is_label, label_cells
from fivespot.core.tools.inventory.sheet import Sheet, SheetRow
from fivespot.core.tools.inventory.spelling import as_label, as_name, is_placeholder, label_key

_EXAMPLES: Final = 10
_DOUBTFUL_HOST: Final = re.compile("[a-z]+|[0-9a-f]{12}|[0-9a-f]{6}-[0-9a-f]{6}", re.IGNORECASE)
"""A word, since no list of placeholders is complete; or what may be a MAC address."""
_USUAL_USER: Final = re.compile(r"[a-z_][a-z0-9_.@-]*(?<!\.)")


def line_notes(sheet: Sheet) -> list[str]:
    """Return a note for each reason why lines are no machines. It names all of these lines."""
    return [
        f"no machine from line{'s' * (len(lines) > 1)} {_ranges(lines)}: {reason.value}"
        for reason, lines in sheet.left_out.items()
    ]


def _ranges(numbers: Sequence[int]) -> str:
    """Return `2, 5-7` for 2, 5, 6 and 7."""
    known = set(numbers)
    firsts = (number for number in numbers if number - 1 not in known)
    lasts = (number for number in numbers if number + 1 not in known)
    return ", ".join(f"{a}-{b}" if a < b else str(a) for a, b in zip(firsts, lasts, strict=True))


def cell_notes(rows: Sequence[SheetRow], label_columns: Sequence[str]) -> list[str]:
    """Return one note for each kind of finding, with its first cases. The rows are valid."""
    cases: dict[str, dict[str, None]] = defaultdict(dict)
    findings = _renamed(rows), _labels(rows, label_columns), _doubtful(rows, label_columns), _programs(rows)
    for topic, case in chain(*findings):
        cases[topic][case] = None
    return [
        f"{topic}: {', '.join(list(found)[:_EXAMPLES])}"
        + (f" and {counted(len(found) - _EXAMPLES, 'other')}" if len(found) > _EXAMPLES else "")
        for topic, found in cases.items()
    ]


def _renamed(rows: Sequence[SheetRow]) -> Iterator[tuple[str, str]]:
    for column in ("name", "namespace", "ssh_secret"):
        for row in rows:
            if (cell := row.cells.get(column)) and (name := as_name(cell)) != cell:
                # Changes of case are many, and must not hide the others.
                topic = "in lower case" if name == cell.lower() else "renamed"
                yield f"{column} {topic}", f"{shown(cell)} to {name}"


def _labels(rows: Sequence[SheetRow], label_columns: Sequence[str]) -> Iterator[tuple[str, str]]:
    for name in label_columns:
        if label_key(name) != name:
            yield "label keys renamed", f"{shown(name)} to {label_key(name)}"
    spellings: dict[tuple[str, str], str] = {}
    for row in rows:
        pairs = label_cells(row, label_columns)
        last = {key: text for key, text in pairs if is_label(text)}
        for key in map(label_key, label_columns):
            if key not in dict(pairs):
                yield f"no label {key}, so -l misses these machines; empty cells", f"line {row.line}"
        for key, text in pairs:
            case, value = f"{shown(text)} in line {row.line}", as_label(text)
            if not is_label(text):
                yield f"placeholders that set no label {key}", case
            elif last[key] != text:
                yield f"the column labels replaces {key}", case
            elif is_placeholder(text):
                yield f"label {key} looks like a placeholder", case
            else:
                if value != text:
                    yield f"label {key} renamed", f"{shown(text)} to {value}"
                if (first := spellings.setdefault((key, value.lower()), value)) != value:
                    yield f"values of {key} that -l tells apart", f"{first} and {value}"


def _doubtful(rows: Sequence[SheetRow], label_columns: Sequence[str]) -> Iterator[tuple[str, str]]:
    for row in rows:
        for key, text in label_cells(row, label_columns):
            if re.fullmatch("[0-9]+[.,]0+", text):
                topic = f"label {key} keeps its decimal places, so -l with a whole number misses it"
                yield topic, f"{shown(text)} in line {row.line}"
        if not _USUAL_USER.fullmatch(cell := row.cells.get("ssh_user", "root")):
            yield "user names that are unusual on Linux; check them", f"{shown(cell)} in line {row.line}"
        cell = row.cells["address"]
        if _DOUBTFUL_HOST.fullmatch(cell) and cell.lower() != row.cells["name"].lower():
            yield "addresses read as host names; check them", f"{shown(cell)} in line {row.line}"


def _programs(rows: Sequence[SheetRow]) -> Iterator[tuple[str, str]]:
    for row in rows:
        for entry in filter(may_be_list, program_entries(row.cells.get("programs", ""))):
            yield "each read as one program; if it is a list, put commas in it", shown(entry)
