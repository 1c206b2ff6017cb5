"""What `5spot init` says about the columns of a sheet: which it has renamed, and which it ignores."""

import difflib
import re
import shlex
from collections.abc import Mapping, Sequence
from typing import Final

from fivespot.cli.init.rules.columns import COLUMNS, REQUIRED
from fivespot.cli.init.rules.participation import may_say_who_takes_part
from fivespot.cli.init.rules.sheet import Sheet, filled_columns
from fivespot.core.texts.phrases import warning

_SIMILAR: Final = {
    "programs": r"prog(ram[a-z]*|s)?|app(lication)?s?|software|process(es)?|commands?|executables?|kill\w*",
    "namespace": "namespaces?|ns",
    "labels": "labels?",
    "priority": "prio(rity)?",
    "port": "(ssh)?port",
    "ssh_user": "ssh_?(user[a-z]*|login)|^(login|user_?name|user)$",
    "ssh_secret": "(ssh)?secret|ssh_?key",
}
"""Words in a heading whose author may have meant an optional column."""
_FOR_ALL_ROWS: Final = {
    "--timezone": "time_?zone|tz",
    "--like": "schedule|hours|windows?",
    "--cluster": "cluster(_?name)?",
    "--taint": "taints?",
    "--k0s-version": "k0s(_?version)?",
    "--on-unlock": "on_?unlock",
    "--keep-awake": "keep_?awake",
    "--away-for": "away_?for",
    "--wake-up": "wake_?up",
    "--on-load": "on_?load",
    "--owner-first": "owner_?first",
    "--rejoin": "rejoin(_?after)?",
    "--reserve-memory": "reserved?_memory",
    "--reserve-disk": "reserved?_disk",
}
"""Headings of settings that only an option makes."""
_EVERY_ROW_IS_LENT: Final = "every row is lent. To leave a row out, write # before its name"
_LABEL_ADVICE: Final = "--label COLUMN makes a label"


def column_notes(sheet: Sheet, labels: Sequence[str], unusable: Mapping[str, str]) -> list[str]:
    """Return notes that name each renamed and each ignored column of the sheet.

    An ignored column gets a warning if its heading suggests that it was meant to have an effect. `labels` are
    the columns that become labels, and so are not ignored. `unusable` has other advice for each option that
    does not fit the given ones.
    """
    notes = _renaming_notes(sheet)
    used = {*sheet.kind.columns, *labels, *sheet.heading_by_column.values()}
    ignored = sorted(filled_columns(sheet.rows) - used)
    for name in ignored:
        if remedy := _remedy(name, sheet, unusable):
            notes.append(warning(f"the column {name} is ignored; {remedy}"))
    if ignored:
        notes.append(f"{_subject(ignored)} ignored, so every row is lent; {_LABEL_ADVICE}.")
    return notes


def _subject(headings: Sequence[str]) -> str:
    names = ", ".join(headings)
    return f"The columns {names} are" if len(headings) > 1 else f"The column {names} is"


def _renaming_notes(sheet: Sheet) -> list[str]:
    # An unknown column becomes a label. The words "the label" let the user notice a misspelt name.
    return [
        f"The column {heading} is read as {column if column in COLUMNS else f'the label {column}'}."
        for column, heading in sheet.heading_by_column.items()
    ]


def _remedy(heading: str, sheet: Sheet, unusable: Mapping[str, str]) -> str:
    """Return advice for an ignored column whose heading suggests that it should have an effect; else "".

    For example, `timezone` needs an option of `5spot init`, and `software` may mean the column `programs`.
    """
    has_generated_heading = re.fullmatch("column_[0-9]+", heading)
    if has_generated_heading:
        return "it has values, but no heading. If they belong to a list, put the whole list into one cell"
    column = _similar_column(heading, sheet)
    # `Lending priority` means a column, but `Kill switch` only resembles one.
    if may_say_who_takes_part(heading, has_other_meaning=column is not None):
        return _EVERY_ROW_IS_LENT
    for option, words in _FOR_ALL_ROWS.items():
        if re.fullmatch(words, heading):
            return unusable.get(option, f"{option} sets this for all rows, so make one sheet for each value")
    if column is None:
        return ""
    # If two columns have the same heading, one of the two gets a name like "programs (column 7)".
    is_second_of_its_name = " (column " in heading
    if column in filled_columns(sheet.rows) or is_second_of_its_name:
        return (
            f"if it means {column}, "
            f"move its values into the column {sheet.heading_by_column.get(column, column)}"
        )
    return f"if it means {column}, add --column {shlex.quote(f'{column}={heading}')}"


def _similar_column(heading: str, sheet: Sheet) -> str | None:
    similar = [
        name for name, words in _SIMILAR.items() if re.search(f"(?<![a-z])({words})(?![a-z])", heading)
    ]
    similar += difflib.get_close_matches(heading, COLUMNS.keys() - REQUIRED, n=1, cutoff=0.8)
    return next((name for name in similar if name in sheet.kind.columns), None)
