"""Find the lines of keys and list entries in a TOML file, for error messages. tomllib does not report them.

The text is split into tokens, but not checked. Only `line_beyond` takes a text that tomllib has not accepted.
"""

import re
import tomllib
from collections.abc import Mapping

# A string without its closing quote lasts to the end of its line or text, so no part is searched twice.
# No group repeats without `+` after it: `re` would take memory for each repetition.
_TOKEN = re.compile(
    r'(?P<string>""".*?(?:(?<!\\)(?:\\\\)*+"{3,5}|\Z)|"(?:[^"\\\n]|\\.)*+"?'
    r"|'''.*?(?:'{3,5}|\Z)|'[^'\n]*'?)"
    r"|(?P<comment>#[^\n]*)|(?P<blank>[ \t\r]+)|(?P<newline>\n)"
    r"|(?P<mark>[\[\]{},=])|(?P<bare>[^\s\[\]{},=#\"']+)",
    re.DOTALL,
)
_ESCAPE = re.compile(r"\\(.)")

Place = tuple[str, int | None]
"""A top-level key, and the index of an entry in its list; None for the key itself."""


def lines(text: str) -> Mapping[Place, int]:
    """Return the line numbers, from 1, of a TOML text's top-level keys and of the entries of their lists.

    A table (`[name]`) or a dotted key counts as its first name.
    """
    finder = _LineFinder()
    for token in _TOKEN.finditer(text):
        finder.read(token.lastgroup, token.group())
    return finder.line_numbers


def line_beyond(text: str, limit: int) -> int:
    """Return the line in which the text exceeds `limit` characters outside its strings, comments and blanks.

    Return 0 if it does not.
    """
    count = 0
    for token in _TOKEN.finditer(text):
        if token.lastgroup in {"mark", "bare"}:
            count += token.end() - token.start()
            if count > limit:
                return text.count("\n", 0, token.start()) + 1
    return 0


def line_with_newer_escape(text: str) -> int:
    r"""Return the first line with `\e` or `\xHH` in a string; 0 if there is none.

    tomllib accepts these from Python 3.15. `"Office16\excel.exe"` would then silently name no program.
    """
    for token in _TOKEN.finditer(text):
        if token.group().startswith('"'):
            for escape in _ESCAPE.finditer(text, *token.span()):
                if escape.group(1) in "ex":
                    return text.count("\n", 0, escape.start()) + 1
    return 0


class _LineFinder:
    """Follows the tokens of a TOML text, and records where each top-level key and each entry begins."""

    def __init__(self) -> None:
        self.line_numbers: dict[Place, int] = {}
        self._line = 1
        self._key: str | None = None
        self._entry_index = 0
        self._open_brackets = 0
        self._in_value = False
        self._in_table = False

    def read(self, kind: str | None, content: str) -> None:
        """Process the next token. `kind` is the name of its group in `_TOKEN`."""
        if kind == "newline" and self._open_brackets == 0:
            self._key = None
            self._in_value = False
        elif kind in {"string", "bare"}:
            self._read_word(content, is_quoted=kind == "string")
        elif kind == "mark" and self._in_value:
            self._read_mark_in_value(content)
        elif kind == "mark" and content == "=":
            self._in_value = True
            self._entry_index = 0
        elif kind == "mark" and content == "]":
            self._in_table = True  # the end of a header `[name]`: no later key is a top-level key
        self._line += content.count("\n")

    def _read_word(self, word: str, *, is_quoted: bool) -> None:
        if self._key is None and not self._in_table:
            self._key = _unquoted_key(word) if is_quoted else word.partition(".")[0]
            self.line_numbers.setdefault((self._key, None), self._line)
        if self._in_value:
            self._record_if_entry()

    def _read_mark_in_value(self, mark: str) -> None:
        if mark in "[{":
            self._record_if_entry()  # a nested list or table is an entry of the key's list
            self._open_brackets += 1
        elif mark in "]}":
            self._open_brackets -= 1
        if self._open_brackets == 0:  # the key's list has ended
            self._entry_index = 0
        elif mark == "," and self._open_brackets == 1:  # commas in nested lists do not count
            self._entry_index += 1

    def _record_if_entry(self) -> None:
        if self._key is not None and self._open_brackets == 1:
            self.line_numbers.setdefault((self._key, self._entry_index), self._line)


def quoted(text: str) -> str:
    """Return any text as a basic string of TOML, on one line."""
    return '"' + re.sub(r'[\x00-\x1f\x7f-\x9f"\\\u2028\u2029]', _escaped, text) + '"'


def _escaped(match: re.Match[str]) -> str:
    character = match.group()
    return f"\\{character}" if character in '"\\' else f"\\u{ord(character):04X}"


def _unquoted_key(string: str) -> str:
    (key,) = tomllib.loads(f"{string} = 0")
    return key
