"""Turn a text of a sheet into the name of an object, or into a label. A valid name is not changed."""

import hashlib
import re
import unicodedata
from typing import Final

_MAX_NAME_LENGTH: Final = 63
"""The CRD refuses longer machine names."""


def without_accents(text: str) -> str:
    """Return a text with plain letters, such as `Buro` for `Büro`."""
    letters = unicodedata.normalize("NFKD", text.replace("ß", "ss"))
    return "".join(letter for letter in letters if not unicodedata.combining(letter))


def has_other_alphabet(text: str) -> bool:
    """Return whether a text has a letter or digit outside ASCII, even without its accents."""
    return re.search(r"(?![a-zA-Z0-9_])\w", without_accents(text)) is not None


def as_label(text: str, marks: str = "._-") -> str:
    """Turn a text into a label value, such as `Büro 2` into `Buro-2`.

    `marks` is the punctuation that may stay inside a word. Other punctuation and blanks become `-`.

    A text that has markup, or would lose a letter or its minus sign, is returned unchanged, so that the later
    validation refuses it.
    """
    plain = without_accents(text)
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
