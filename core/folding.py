"""Wrap long lines at word boundaries. A terminal would break them in the middle of words."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

_WORD: Final = re.compile(r"\S+")
_SHELL_WORD: Final = re.compile(r"""(?:'[^']*'|"[^"]*"|\S)+""")
_COMMAND: Final = re.compile(
    r"(?:^ *|(?<=`)|(?<=[:;] )|(?<=  )|(?<=\brun ))"
    r"(?P<command>(?:sudo|kubectl|5spot|5spot-agent|systemctl|clusterctl|helm) "
    r"""(?:'[^']*'|"[^"]*"|(?!\. | \(|, )[^`;])+)"""
)
"""A command that the user may copy. It ends with its line, its clause or its backticks."""
_COLUMN: Final = re.compile(r"\S  +(?=\S)")
_CONTINUED: Final = " \\"
_EXTRA_INDENT: Final = 4


class FoldedRow(NamedTuple):
    """One row of a folded line: `before`, then the line from `start` up to `end`, then `after`."""

    before: str
    start: int
    end: int
    after: str = ""


class _Part(NamedTuple):
    """A range of a line that must not be split. If `command_continues`, the next part is of its command."""

    start: int
    end: int
    command_continues: bool = False


def wrap_into_rows(line: str, width: int) -> list[FoldedRow]:
    """Split a line of output into rows of at most `width` characters, so that a terminal breaks no word.

    A word longer than `width` gets a longer row. The rows after the first are indented. A shell command stays
    in one row if it fits. Otherwise its rows end with a backslash, so that a shell joins them.
    """
    if len(line.rstrip()) <= width:
        return [FoldedRow("", 0, len(line))]
    # In a line of a table, wide gaps separate the columns. Any other line gets 0 here.
    last_column = max((gap.end() for gap in _COLUMN.finditer(line)), default=0)
    # Indent the later rows to the last column if it has at least half the width. Otherwise the whole last
    # cell moves to a new row (`begins_narrow_cell`).
    column_has_room = 0 < last_column <= width // 2
    line_indent = len(line) - len(line.lstrip())
    indent = last_column if column_has_room else min(line_indent + _EXTRA_INDENT, width // 2)
    rows = list[FoldedRow]()
    padding = ""
    row_start = 0
    row_end = 0
    in_command = False
    for part in _unbreakable_parts(line, width - indent):
        backslash_width = len(_CONTINUED) if part.command_continues else 0
        overflows = len(padding) + part.end - row_start + backslash_width > width
        begins_narrow_cell = part.start == last_column and not column_has_room
        row_has_text = row_end > row_start
        if row_has_text and (overflows or begins_narrow_cell):
            rows.append(FoldedRow(padding, row_start, row_end, _CONTINUED if in_command else ""))
            # Indent the new row less if its first part would not fit otherwise.
            spare_width = width - (part.end - part.start) - backslash_width
            padding = " " * max(0, min(indent, spare_width))
            row_start = part.start
        row_end = part.end
        in_command = part.command_continues
    return [*rows, FoldedRow(padding, row_start, row_end)]


def wrapped_to_width(text: str, width: int) -> str:
    """Return the text with each line wrapped to `width` characters."""
    return "\n".join(
        f"{row.before}{line[row.start : row.end]}{row.after}"
        for line in text.split("\n")
        for row in wrap_into_rows(line, width)
    )


def folded_comments(text: str, width: int) -> str:
    """Return YAML with its comment lines wrapped to `width` characters. Other lines are unchanged."""
    lines = list[str]()
    for line in text.split("\n"):
        if line.startswith("# "):
            lines += [f"# {row}" for row in wrapped_to_width(line[2:], width - 2).split("\n")]
        else:
            lines.append(line)
    return "\n".join(lines)


def _unbreakable_parts(line: str, room: int) -> Iterator[_Part]:
    """Yield the words of a line. A shell command that fits into `room` characters is one part.

    A longer command is split into its shell words, so that a quoted argument stays whole.
    """
    position = 0  # the line has been yielded up to here
    for command in _COMMAND.finditer(line):
        # Extend the command to the nearest blanks, so that backticks and punctuation stay with it.
        blank_before = line.rfind(" ", 0, command.start("command"))
        blank_after = line.find(" ", command.end("command"))
        start = max(position, blank_before + 1)
        end = blank_after if blank_after >= 0 else len(line)
        if end <= position:  # the extended previous command has covered this command
            continue
        for word in _WORD.finditer(line, position, start):
            yield _Part(word.start(), word.end())
        words = list(_SHELL_WORD.finditer(line, start, end))
        if end - start <= room:
            yield _Part(words[0].start(), words[-1].end())
        else:
            for word in words:
                yield _Part(word.start(), word.end(), command_continues=word is not words[-1])
        position = end
    for word in _WORD.finditer(line, position):
        yield _Part(word.start(), word.end())
