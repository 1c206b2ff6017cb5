"""What `5spot init` changed in the cells of a sheet, and the cells that may not mean what they say.

`pattern` is the pattern's machine. A note on cells has a *topic*, such as "hosts are renamed", and its first
cases. Each generator `_*_cases` yields pairs of a topic, which is a remark, and one case.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain
from typing import Any, Final

import attrs

from fivespot.cli.init.rules.columns import COLUMNS, REQUIRED, program_entries
from fivespot.cli.init.rules.labels import is_label, label_cells
from fivespot.cli.init.rules.reclaim import needs_agent
from fivespot.cli.init.rules.sheet import LeftOut, Sheet, SheetRow
from fivespot.cli.init.rules.spelling import as_label, as_name, is_placeholder, label_key
from fivespot.core.agent.config.mistakes import may_be_list
from fivespot.core.errors import short_repr_for_message
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.linting.program_names import doubtful_entries
from fivespot.core.public.remarks import Remark, info, note, warning
from fivespot.core.texts.phrases import count_with_noun

_MAX_EXAMPLES: Final = 10
_NAMING_COLUMNS: Final = {"name": "hosts", "namespace": "namespaces", "ssh_secret": "Secrets"}
_LOWERED: Final = "NamesLowered"
_CODE_OF_LINES: Final = {
    LeftOut.TITLE: "LinesAboveHeader",
    LeftOut.COMMENT: "LinesCommentedOut",
    LeftOut.CONTINUED: "LinesInsideQuotes",
}
_DOUBTFUL_HOST: Final = re.compile("[a-z]+|[0-9a-f]{12}|[0-9a-f]{6}-[0-9a-f]{6}", re.IGNORECASE)
"""A word, since no list of placeholders is complete; or what may be a MAC address."""
_ANSWERS: Final = ("yes", "no", "true", "false", "all", "any", "default", "etc", "etc.")
_USUAL_USER: Final = re.compile(r"[a-z_][a-z0-9_.@-]*(?<!\.)")


def line_notes(sheet: Sheet) -> list[Remark]:
    """Return notes that list the lines of the sheet which gave no machine, one note for each reason."""
    notes = []
    for why, lines in sheet.left_out.items():
        text = f"{line_ranges(lines)} {'is' if len(lines) == 1 else 'are'} {why.value}"
        if why is LeftOut.HEADER:  # a repeated header cannot be a lost host
            notes.append(info("HeaderRepeated", "", text))
        else:
            text += f", and so {'gives' if len(lines) == 1 else 'give'} no machine"
            notes.append(warning(_CODE_OF_LINES[why], "", text))
    return notes


def unprotected_notes(rows: Sequence[SheetRow], pattern: Mapping[str, Any]) -> list[Remark]:
    """Return a warning for the valid rows whose machines have no program or trigger to give the host back."""
    lines = [row.line for row in rows if not program_entries(row.cells.get("programs", ""))]
    if not lines or needs_agent(pattern):
        return []
    is_all = len(lines) == len(rows)
    which = "no machine has a program" if is_all else f"there is no program in {line_ranges(lines)}"
    text = f"{which}, so these hosts stay lent while their owners work"
    return [warning("OwnerUnprotected", "", text, "fill in the column programs, or add --on-unlock")]


def program_notes(machines: Iterable[Mapping[str, Any]]) -> list[Remark]:
    """Return the notes on programs that may never match."""
    return doubtful_entries(machine["spec"].get("killIfCommands") for machine in machines)


def replacement_notes(
    rows: Sequence[SheetRow], pattern: Mapping[str, Any], options: Mapping[str, str]
) -> list[Remark]:
    """Return a warning for each column whose valid cells replace a value that the user has asked for.

    `options` maps a column's name to the option that has set its field in `pattern`, such as `--like`.
    """
    notes = []
    for name, option in options.items():
        column = COLUMNS[name]
        if name in (*REQUIRED, "labels"):
            continue
        pattern_value = value_at(pattern, *column.field.split("."))
        if pattern_value is None:
            continue
        value_by_line = {row.line: column.read(row.cells[name]) for row in rows if name in row.cells}
        lines = [line for line, value in value_by_line.items() if _replaces(value, pattern_value)]
        shown = "; ".join(pattern_value) if isinstance(pattern_value, list) else pattern_value
        if lines:
            replaced = f"{short_repr_for_message(shown)} of {option}"
            text = f"the column {name} replaces {replaced} in {line_ranges(lines)}"
            notes.append(warning("CellReplacesOption", name, text))
    return notes


def _replaces(cell_value: Any, pattern_value: object) -> bool:
    if isinstance(pattern_value, list):
        return bool(cell_value) and not set(pattern_value) <= set(cell_value)
    return bool(cell_value != pattern_value)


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
    findings = (
        _renamed_cases(rows),
        _label_cases(rows, label_columns),
        _doubtful_cases(rows, label_columns),
        _program_cases(rows),
    )
    for topic, case in chain(*findings):
        cases[topic][case] = None
    return [_with_cases(topic, list(topic_cases)) for topic, topic_cases in cases.items()]


def _with_cases(topic: Remark, cases: Sequence[str]) -> Remark:
    limit = 1 if topic.code == _LOWERED else _MAX_EXAMPLES  # one example shows a change of case
    text = f"{topic.text}: {', '.join(cases[:limit])}"
    if len(cases) > limit:
        text += f" and {count_with_noun(len(cases) - limit, 'other')}"
    return attrs.evolve(topic, text=text)


def _cell_in_line(cell: str, row: SheetRow) -> str:
    return f"{short_repr_for_message(cell)} in line {row.line}"


def _renamed_cases(rows: Sequence[SheetRow]) -> Iterator[tuple[Remark, str]]:
    for column, noun in _NAMING_COLUMNS.items():
        for row in rows:
            cell = row.cells.get(column, "")
            if (name := as_name(cell)) != cell:
                # Changes of case are many, and must not hide the others.
                code, how = (
                    (_LOWERED, "put in lower case") if name == cell.lower() else ("NamesChanged", "renamed")
                )
                yield info(code, "", f"{noun} are {how}"), f"{short_repr_for_message(cell)} to {name}"


def _label_cases(rows: Sequence[SheetRow], label_columns: Sequence[str]) -> Iterator[tuple[Remark, str]]:
    for name in label_columns:
        if label_key(name) != name:
            topic = info("LabelKeysChanged", "", "label keys are renamed")
            yield topic, f"{short_repr_for_message(name)} to {label_key(name)}"
    first_spellings: dict[tuple[str, str], str] = {}
    for row in rows:
        pairs = label_cells(row, label_columns)
        for key in map(label_key, label_columns):
            if key not in dict(pairs):
                topic = note(
                    "RowsLackLabel", key, f"these rows have no label {key}, so -l misses their machines"
                )
                yield topic, f"line {row.line}"
        # A key occurs twice if both its own column and the column `labels` set it. The last text wins.
        final_texts = {key: text for key, text in pairs if is_label(text)}
        for key, text in pairs:
            if doubt := _doubt_about_label(key, text, final_text=final_texts.get(key)):
                yield doubt, _cell_in_line(text, row)
            else:
                yield from _spelling_cases(key, text, first_spellings)


def _doubt_about_label(key: str, text: str, *, final_text: str | None) -> Remark | None:
    if not is_label(text):  # a placeholder such as `#N/A`
        return note("PlaceholderSetsNoLabel", key, f"these placeholders set no label {key}")
    if final_text != text:
        return warning("LabelSetTwice", key, f"the column labels replaces {key}")
    if is_placeholder(text):  # a placeholder of letters only, such as `TBD`, does set the label
        return note("PlaceholderAsLabel", key, f"the label {key} looks like a placeholder")
    return None


def _spelling_cases(
    key: str, text: str, first_spellings: dict[tuple[str, str], str]
) -> Iterator[tuple[Remark, str]]:
    """Yield a case if a label value is renamed, or differs from another only in case.

    `first_spellings` maps a key and a value in lower case to the first spelling of that value, such as
    `("site", "london")` to `London`. This function adds the value if it is new.
    """
    value = as_label(text)
    if value != text:
        topic = info("LabelValuesChanged", key, f"values of {key} are renamed")
        yield topic, f"{short_repr_for_message(text)} to {value}"
    first_spelling = first_spellings.setdefault((key, value.lower()), value)
    if first_spelling != value:
        topic = note("LabelsDifferInCase", key, f"-l tells these values of {key} apart")
        yield topic, f"{first_spelling} and {value}"


def _doubtful_cases(rows: Sequence[SheetRow], label_columns: Sequence[str]) -> Iterator[tuple[Remark, str]]:
    for row in rows:
        for key, text in label_cells(row, label_columns):
            # A spreadsheet may export 8 as `8.0`. The label selector `-l key=8` does not match that.
            if re.fullmatch("[0-9]+[.,]0+", text):
                effect = f"the label {key} keeps its decimal places, so -l with a whole number misses it"
                yield note("LabelHasDecimals", key, effect), _cell_in_line(text, row)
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
            if is_placeholder(entry) or entry.lower() in _ANSWERS:
                topic = warning("AnswerAsProgram", "", "these are read as names of programs", "check them")
                yield topic, _cell_in_line(entry, row)
            elif may_be_list(entry):
                remedy = "try it on a host with `5spot-agent match`; if it is a list, put commas in it"
                topic = warning("ProgramMayBeList", "", "each of these is read as one program", remedy)
                yield topic, short_repr_for_message(entry)
