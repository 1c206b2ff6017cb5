"""Wrap long lines at word boundaries. A terminal would break them in the middle of words."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from fivespot.core.texts.commands import COMMAND

_WORD: Final = re.compile(r"\S+")
_SHELL_WORD: Final = re.compile(r"""(?:'[^']*'|"[^"]*"|\S)+""")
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
    """Split a line of output into rows of at most `width` characters.

    A word longer than `width` gets a longer row. The rows after the first are indented. A shell command stays
    in one row if it fits. Otherwise its rows end with a backslash, so that a shell joins them.
    """
    if len(line.rstrip()) <= width:
        return [FoldedRow("", 0, len(line))]
    # In a line of a table, wide gaps separate the cells. Any other line gets None here.
    last_cell_start = max((gap.end() for gap in _COLUMN.finditer(line)), default=None)
    if last_cell_start is not None and last_cell_start <= width // 2:
        # The last cell has at least half the width, so wrap its text within its own column.
        return _fill_rows(line, width, indent=last_cell_start, break_at=None)
    # The line has no cells, or its last cell is so narrow that the whole cell moves to a new row.
    line_indent = len(line) - len(line.lstrip())
    indent = min(line_indent + _EXTRA_INDENT, width // 2)
    return _fill_rows(line, width, indent=indent, break_at=last_cell_start)


def _fill_rows(line: str, width: int, *, indent: int, break_at: int | None) -> list[FoldedRow]:
    """Fill each row with the words that fit. The word at `break_at` begins a new row even if it fits."""
    rows = list[FoldedRow]()
    row = FoldedRow(before="", start=0, end=0)  # the row that is being filled
    for part in _unbreakable_parts(line, room=width - indent):
        backslash = _CONTINUED if part.command_continues else ""
        width_with_part = len(row.before) + (part.end - row.start) + len(backslash)
        row_has_text = row.end > row.start
        if row_has_text and (width_with_part > width or part.start == break_at):
            rows.append(row)
            # Indent the new row less if the part would not fit otherwise.
            spare_width = width - (part.end - part.start) - len(backslash)
            padding = " " * max(0, min(indent, spare_width))
            row = FoldedRow(padding, part.start, part.end, backslash)
        else:
            row = FoldedRow(row.before, row.start, part.end, backslash)
    return [*rows, row]


def wrapped_to_width(text: str, width: int) -> str:
    """Return the text with each line wrapped to `width` characters."""
    return "\n".join(
        f"{row.before}{line[row.start : row.end]}{row.after}"
        for line in text.split("\n")
        for row in wrap_into_rows(line, width)
    )


def folded_comments(text: str, width: int) -> str:
    """Return YAML in which each line that begins with `# ` is wrapped to `width` characters.

    All other lines are unchanged, including indented comments.
    """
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
    for command in COMMAND.finditer(line):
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
