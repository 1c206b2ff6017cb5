"""Find the lines of keys and list entries in a TOML file, since tomllib does not report them.

tomllib must have accepted the text before: it is split into tokens, but not checked.
"""

import re
import tomllib
from collections.abc import Mapping

_TOKEN = re.compile(
    r'(?P<string>"""(?:[^\\]|\\.)*?""""{0,2}|\'\'\'.*?\'\'\'\'{0,2}|"(?:[^"\\\n]|\\.)*"|\'[^\'\n]*\')'
    r"|(?P<comment>#[^\n]*)|(?P<blank>[ \t\r]+)|(?P<newline>\n)"
    r"|(?P<mark>[\[\]{},=])|(?P<bare>[^\s\[\]{},=#\"']+)",
    re.DOTALL,
)

Place = tuple[str, int | None]
"""A top-level key, and the index of an entry in its list; None for the key itself."""


def lines(text: str) -> Mapping[Place, int]:
    """Return the line numbers, from 1, of a TOML text's top-level keys and of the entries of their lists.

    A table (`[name]`) or a dotted key counts as its first name.
    Error messages need them, and tomllib does not report them. The result is indexed by `(key, index)`, and
    by `(key, None)` for the key itself. The text must be valid TOML.
    """
    numbers: dict[Place, int] = {}
    line = 1
    depth = 0
    entry = 0
    key: str | None = None
    in_value = in_table = False
    for token in _TOKEN.finditer(text):
        kind = token.lastgroup
        content = token.group()
        if kind == "newline" and depth == 0:
            key = None
            in_value = False
        elif kind in {"string", "bare"}:
            if key is None and not in_table:
                key = _plain(content) if kind == "string" else content.partition(".")[0]
                numbers.setdefault((key, None), line)
            if key is not None and in_value and depth == 1:
                numbers.setdefault((key, entry), line)
        elif kind == "mark" and in_value:
            depth += (content in "[{") - (content in "]}")
            if key is not None and content in "[{" and depth == 2:  # noqa: PLR2004 - a list in the list is an entry
                numbers.setdefault((key, entry), line)
            entry = 0 if depth == 0 else entry + (content == "," and depth == 1)
        elif kind == "mark" and content == "=":
            in_value = True
            entry = 0
        elif kind == "mark" and content == "]":
            in_table = True  # what follows a table's header is below it
        line += content.count("\n")
    return numbers


def quoted(text: str) -> str:
    """Return any text as a basic string of TOML, on one line."""
    return '"' + re.sub(r'[\x00-\x1f\x7f-\x9f"\\\u2028\u2029]', _escaped, text) + '"'


def _escaped(match: re.Match[str]) -> str:
    """Return the TOML escape sequence for the matched character."""
    character = match.group()
    return f"\\{character}" if character in '"\\' else f"\\u{ord(character):04X}"


def _plain(string: str) -> str:
    """Return the text of a quoted key."""
    (key,) = tomllib.loads(f"{string} = 0")
    return key
