"""Why a text is not YAML: the line to look at, and what to do there."""

import re
from itertools import islice
from typing import Any, Final

import yaml

from fivespot.adapters.files.encoding import PIECE, decoded_pieces
from fivespot.core.errors import InvalidSpec

MAX_DEPTH: Final = 200
"""Levels of nesting. Kubernetes objects stay below 50, and code that uses the values may recurse."""
TOO_DEEP: Final = f"nest at most {MAX_DEPTH} levels"
# What YAML forbids, byte order marks inside the text, and line ends that editors do not count.
_INVISIBLE: Final = re.compile(
    "[^\t\n -~\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd\U00010000-\U0010ffff]"
)


class Unreadable(InvalidSpec):
    """A text that is refused. `line` is the line at fault, from 1."""

    def __init__(self, line: int, field: str, value: Any, remedy: str) -> None:
        """Describe a refused `value` at the path `field`. `line` is its line in the file, from 1."""
        super().__init__(field, value, remedy)
        self.line = line


def require_visible(text: bytes, line: int) -> None:
    """Raise Unreadable if the text, which begins on `line`, has an invisible character."""
    for piece in decoded_pieces(text):
        if match := _INVISIBLE.search(piece):
            remedy = "remove this invisible character, or write its escape in double quotes"
            raise Unreadable(line + piece.count("\n", 0, match.start()), "", match[0], remedy)
        line += piece.count("\n")


def not_yaml(error: yaml.MarkedYAMLError, text: bytes, line: int) -> Unreadable:
    """Return PyYAML's error with the line where the author has to look, and what to do there.

    `text` is the document, which begins on `line` of the file. The remedy is guessed from PyYAML's message
    and from the text at the fault.
    """
    context = error.context or ""
    problem = error.problem or ""
    opened = error.context_mark.line if error.context_mark is not None else 0
    unclosed_quote = "quoted scalar" in context and "end of stream" in problem
    at = error.problem_mark.line if error.problem_mark is not None else opened
    if unclosed_quote or "simple key" in context:
        at = opened
    top, excerpt = _up_to(text, at)
    # A missing bracket is noticed at the end of the text, behind empty lines.
    before = excerpt.rstrip()
    row = before.count("\n")
    written = before.rpartition("\n")[2].strip(" ")
    if "{{" in written:
        remedy = "this is a template; render it first, for example with helm template"
    elif written.startswith("\t"):
        remedy = "indent with spaces; YAML does not allow tabs there"
    elif space := re.search("(?m)(?:^ *-?|:)\xa0", before):
        row = before.count("\n", 0, space.start())
        written = space[0]
        remedy = "replace this no-break space with a plain space"
    elif unclosed_quote:
        remedy = "close the quote that opens here"
    elif "nesting depth" in problem:
        remedy = TOO_DEEP
    elif "flow node" in context:
        remedy = "add the missing value, and close the bracket"
    elif "flow" in context:
        remedy = f"close the bracket of line {line + opened}, or add the missing comma or colon"
    elif "document start" in problem:
        remedy = "write --- on a line between two documents, and no directives (%)"
    else:
        fault = f"{context} {problem}".strip()
        remedy = f"this is not YAML: {fault}; check the indentation, or quote the text"
    return Unreadable(line + top + row, "", written, remedy)


def _up_to(text: bytes, row: int) -> tuple[int, str]:
    """Return an excerpt that ends with line `row`: the number of its first line, and its text.

    Only an excerpt is decoded, because the whole text may be megabytes.
    """
    start = next((match.start() for match in islice(re.finditer(b"(?m)^", text), row, None)), len(text))
    first = max(0, start - PIECE)
    excerpt = text[first:start] + text[start : start + PIECE].partition(b"\n")[0]
    return text.count(b"\n", 0, first), excerpt.decode(errors="ignore")
