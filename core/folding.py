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
_DEEPER: Final = 4


class FoldedRow(NamedTuple):
    """One row of a folded line: `before`, then the line from `start` up to `end`, then `after`."""

    before: str
    start: int
    end: int
    after: str = ""


def rows_of(line: str, width: int) -> list[FoldedRow]:
    """Split a line of output into rows of at most `width` characters, so that a terminal breaks no word.

    A longer word gets a longer row. Further rows are indented, in a table to its last column. A shell command
    stays in one row if it fits. Otherwise its rows end with a backslash, so that a shell joins them.
    """
    if len(line.rstrip()) <= width:
        return [FoldedRow("", 0, len(line))]
    column = max((found.end() for found in _COLUMN.finditer(line)), default=0)
    # Further rows begin below the last column of a table. If that is too narrow, the cell begins a row.
    is_wide = 0 < column <= width // 2
    indent = column if is_wide else min(len(line) - len(line.lstrip()) + _DEEPER, width // 2)
    rows = list[FoldedRow]()
    before = ""
    start = 0
    end = 0
    in_command = False
    for first, last, continues in _words(line, width - indent):
        mark = len(_CONTINUED) if continues else 0
        if end > start and (len(before) + last - start + mark > width or (first == column and not is_wide)):
            rows.append(FoldedRow(before, start, end, _CONTINUED if in_command else ""))
            before = " " * max(0, min(indent, width - (last - first) - mark))
            start = first
        end = last
        in_command = continues
    return [*rows, FoldedRow(before, start, end)]


def folded(text: str, width: int) -> str:
    """Return the text with each line wrapped to `width` characters."""
    return "\n".join(
        f"{row.before}{line[row.start : row.end]}{row.after}"
        for line in text.split("\n")
        for row in rows_of(line, width)
    )


def folded_comments(text: str, width: int) -> str:
    """Return YAML with its comment lines wrapped to `width` characters. Other lines are unchanged."""
    return "\n".join(
        "\n".join(f"# {row}" for row in folded(line[2:], width - 2).split("\n")) if line[:2] == "# " else line
        for line in text.split("\n")
    )


def _words(line: str, room: int) -> Iterator[tuple[int, int, bool]]:
    """Yield `(start, end, continues)` for each part of the line that must not be split.

    A part is a word, or a whole shell command that fits into `room` characters. `continues` is true if the
    next part belongs to the same command.
    """
    at = 0
    for found in _COMMAND.finditer(line):
        start, end = found.span("command")
        # Punctuation stays with the command.
        start = max(at, line.rfind(" ", 0, start) + 1)
        end = at_blank if (at_blank := line.find(" ", end)) >= 0 else len(line)
        if end <= at:
            continue
        yield from ((*word.span(), False) for word in _WORD.finditer(line, at, start))
        words = [word.span() for word in _SHELL_WORD.finditer(line, start, end)]
        if end - start <= room:
            words = [(words[0][0], words[-1][1])]
        yield from ((*word, word is not words[-1]) for word in words)
        at = end
    yield from ((*word.span(), False) for word in _WORD.finditer(line, at))
