"""Recognises placeholders such as `TBD`, and turns the text of a cell into a name or a label."""

import hashlib
import re
import unicodedata
from typing import Final

_PLACEHOLDER: Final = re.compile(
    r"[\W_]+|#[\w/]+[!?]|#n/?[av]|<[^<>]*>|(system|microsoft)\..*(\[\]|collection)"
    r"|\W*(tb[acd]|to ?do|n[/.]a|none|null|nil|unknown|unassigned"
    r"|not (set|assigned|available)|x{3,}|(?-i:NaN))\W*",
    re.IGNORECASE,
)
"""Marks, errors of formulas, lists that PowerShell did not expand, and the usual words."""
_FORMULA_ERROR: Final = re.compile(r"#(?:[^a-z#\s]+[!?]|N[AV]|[^\W\da-z]/[^\W\da-z])|Err:[0-9]{3}")
"""Such as `#REF!`, `#NAME?` and `#N/A`, which a spreadsheet translates: `#BEZUG!`, `#NV`, `#N/D`."""
_MAX_NAME_LENGTH: Final = 63
"""The CRD refuses longer machine names."""


def is_placeholder(cell: str) -> bool:
    """Return whether a cell only says that its value is missing."""
    return _PLACEHOLDER.fullmatch(cell) is not None


def is_formula_error(cell: str) -> bool:
    """Return whether a cell is what a spreadsheet shows for a formula that has failed."""
    return _FORMULA_ERROR.fullmatch(cell) is not None


def _without_accents(text: str) -> str:
    letters = unicodedata.normalize("NFKD", text.replace("ß", "ss"))
    return "".join(letter for letter in letters if not unicodedata.combining(letter))


def has_other_alphabet(text: str) -> bool:
    """Return whether a text has a letter or digit outside ASCII, even without its accents."""
    return re.search(r"(?![a-zA-Z0-9_])\w", _without_accents(text)) is not None


def as_label(text: str, marks: str = "._-") -> str:
    """Turn a text into a label value, such as `Büro 2` into `Buro-2`.

    `marks` is the punctuation that may stay inside a word. Other punctuation and blanks become `-`.

    A text that has markup, or would lose a letter or its minus sign, is returned unchanged, so that the later
    validation refuses it.
    """
    plain = _without_accents(text)
    # A leading negative number, an HTML end tag, or a terminal's escape sequence.
    if has_other_alphabet(text) or re.search(r"^[-\u2212\u2013][0-9]|</|\x1b", plain):
        return text
    words = re.split(f"[^a-zA-Z0-9{marks}]+", plain)
    return "-".join(filter(None, (word.strip(marks) for word in words))) or text


def as_name(text: str) -> str:
    """Turn a text into an object name, such as `Desk 9` or `DESK_9` into `desk-9`."""
    return as_label(text, ".-").lower()


def shortened_name(name: str) -> str:
    """Return a name that fits a machine. A shortened one ends with a digest, to stay unique."""
    if len(name) <= _MAX_NAME_LENGTH:
        return name
    digest = hashlib.sha256(name.encode()).hexdigest()[:8]
    return f"{name[: _MAX_NAME_LENGTH - len(digest) - 1].rstrip('.-')}-{digest}"


def with_plain_separators(text: str) -> str:
    """Return a text in lower case, without accents, and with `-` between its words. Other marks stay."""
    return re.sub(r"(?<=[^\W_])[\s_\u2010-\u2015-]+(?=[^\W_])", "-", _without_accents(text).lower())


def label_key(column: str) -> str:
    """Return the key of the label that a column becomes. A prefix such as `example.com/` stays."""
    return "/".join(map(as_label, column.replace("_", "-").split("/")))
