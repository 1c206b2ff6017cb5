"""What `5spot init` says about the columns of a sheet: which it has renamed, and which it ignores."""

import difflib
import re
import shlex
from collections.abc import Collection, Mapping, Sequence
from typing import Final

from fivespot.cli.init.rules.columns import COLUMNS, NODE_HEADINGS, REQUIRED
from fivespot.cli.init.rules.existing import SEVERAL_SCHEDULES_REMEDY
from fivespot.cli.init.rules.participation import may_say_who_takes_part
from fivespot.cli.init.rules.sheet import Sheet, filled_columns
from fivespot.core.public.remarks import Remark, info, warning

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
ONE_SHEET_EACH: Final = "make one sheet for each value"
_SCHEDULE: Final = "schedules?|hours|windows?|timetable"


def column_notes(
    sheet: Sheet,
    labels: Sequence[str],
    unusable: Mapping[str, str],
    *,
    only_columns: Collection[str],
    schedule_column: str | None,
) -> list[Remark]:
    """Return notes that name each renamed and each ignored column of the sheet.

    An ignored column gets a warning if its heading suggests that it was meant to have an effect.

    Args:
        sheet: with all rows, chosen or not.
        labels: the columns that become labels.
        unusable: other advice for each option that does not fit the given ones.
        only_columns: the columns of `--only`.
        schedule_column: that of `--schedule-by`.
    """
    notes = _renaming_notes(sheet)
    used = {*sheet.kind.columns, *labels, *sheet.heading_by_column.values(), *only_columns, schedule_column}
    every_row = "every row is lent if --only chooses it" if only_columns else "every row is lent"
    filled = filled_columns(sheet.rows)
    ignored = filled - used
    deciding = {sheet.indexes[name] for name in only_columns}
    on_lending = [
        name
        for name in (*sorted(ignored), *labels)
        # `Lending priority` means a column, but `Kill switch` only resembles one.
        if may_say_who_takes_part(name, has_other_meaning=_similar_column(name, sheet) is not None)
        and sheet.indexes[name] not in deciding
    ]
    for name in on_lending:
        effect = "is ignored" if name in ignored else "is only a label"
        remedy = f"to choose rows by it, add --only {shlex.quote(f'{sheet.heading(name)}=VALUE')}"
        notes.append(
            warning("ColumnChoosesNoRows", name, f"the column {name} {effect}, so {every_row}", remedy)
        )
    listed = sorted(ignored.difference(on_lending))
    for name in listed:
        if remedy := _remedy(name, sheet, filled, unusable, has_schedule_column=schedule_column is not None):
            notes.append(warning("ColumnHasNoEffect", name, f"the column {name} is ignored", remedy))
    if listed:
        names = ", ".join(listed)
        s, are, leave = ("s", "are", "leave") if len(listed) > 1 else ("", "is", "leaves")
        effect = f"and {leave} no row out: {every_row}" if only_columns else f"so {every_row}"
        remedy = "" if only_columns else "--only COLUMN=VALUE chooses rows, and --label COLUMN makes a label"
        notes.append(info("ColumnsIgnored", names, f"the column{s} {names} {are} ignored, {effect}", remedy))
    return notes


def _renaming_notes(sheet: Sheet) -> list[Remark]:
    # An unknown column becomes a label. The words "the label" let the user notice a misspelt name.
    return [
        info(
            "ColumnRenamed", old, f"the column {old} is read as {'' if new in COLUMNS else 'the label '}{new}"
        )
        for new, old in sheet.heading_by_column.items()
        if new != "name" or old not in NODE_HEADINGS
    ]


def _remedy(
    heading: str,
    sheet: Sheet,
    filled: Collection[str],
    unusable: Mapping[str, str],
    *,
    has_schedule_column: bool,
) -> str:
    """Return advice for an ignored column whose heading suggests that it should have an effect; else "".

    For example, `timezone` needs an option of `5spot init`, and `software` may mean the column `programs`.
    """
    has_generated_heading = re.fullmatch("column_[0-9]+", heading)
    if has_generated_heading:
        return "it has values, but no heading. If they belong to a list, put the whole list into one cell"
    if re.fullmatch(_SCHEDULE, heading) and not has_schedule_column:
        options = f"--schedule FILE --schedule-by {shlex.quote(sheet.heading(heading))}"
        return f"if its cells are the names of schedules, use {options}"
    for option, words in _FOR_ALL_ROWS.items():
        if re.fullmatch(words, heading):
            several = SEVERAL_SCHEDULES_REMEDY if option == "--timezone" else ONE_SHEET_EACH
            return unusable.get(option, f"{option} sets this for all rows; {several}")
    column = _similar_column(heading, sheet)
    if column is None:
        return ""
    # If two columns have the same heading, one of the two gets a name like "programs (column 7)".
    is_second_of_its_name = " (column " in heading
    if column in filled or is_second_of_its_name:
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
