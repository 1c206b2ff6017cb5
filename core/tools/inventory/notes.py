"""What `5spot init` changed in the cells of a sheet, and the cells that may not mean what they say."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from fivespot.core.errors import shown
from fivespot.core.text import counted
from fivespot.core.tools.inventory.labels import is_label, label_cells
from fivespot.core.tools.inventory.sheet import SheetRow
from fivespot.core.tools.inventory.spelling import as_label, as_name, is_placeholder, label_key

_EXAMPLES: Final = 10


def cell_notes(rows: Sequence[SheetRow], label_columns: Sequence[str]) -> list[str]:
    """Return one note for each kind of finding, with its first cases. The rows are valid."""
    cases: dict[str, dict[str, None]] = defaultdict(dict)
    for topic, case in (*_renamed(rows), *_labels(rows, label_columns), *_words(rows)):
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


def _words(rows: Sequence[SheetRow]) -> Iterator[tuple[str, str]]:
    """Yield the addresses that are one word. No list of placeholders is complete."""
    for row in rows:
        if (cell := row.cells["address"]).isalpha() and cell.lower() != row.cells["name"].lower():
            yield "addresses read as host names; check them", f"{shown(cell)} in line {row.line}"
