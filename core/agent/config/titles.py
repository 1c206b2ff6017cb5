"""Programs that are named after a title, as games are.

A title may have an "and", a comma, an apostrophe or brackets. Elsewhere in an entry of a program list,
`mistakes.py` takes these for a list, a quotation or a pattern.
"""

import re
import unicodedata
from typing import Final

_ENDING: Final = r"\.(?i:exe|x86|x86_64|x64|appimage|jar|sh)\b"
_FILE_TITLE: Final = re.compile(
    rf"""
    (?<![^/\\:])                    # the start of a file's name,
    (?=[^\W_a-z]|and\ )             # which is no command in lower case
    (?:
        (?!{_ENDING}|\s[#]|\s--?\w) # no second file, comment or option begins
        [^][/\\:*?"<>|;=$\t\n]      # at this character of the name;
      | \[[^]*?-]{{3,}}\]           # or a word in brackets: [Demo], but not [Jj] or [a-z]
    )+
    {_ENDING}$
    """,
    re.VERBOSE,
)
_MAY_HAVE_TITLE: Final = re.compile(
    rf"""
    (?!.*[*|;\t\n])                 # no sure sign of a list or pattern
    (?=.*\s)                        # several words
    .*(?:[A-Z][a-z]|{_ENDING})      # one of them has a capital, or a program's ending
    """,
    re.VERBOSE,
)
_QUOTED: Final = re.compile(r"^'|(?<!\w)'(?![Nn]').*'(?!\w)")


def file_title(text: str) -> re.Match[str] | None:
    """Find a file's name such as `Salt and Stone.exe` at the end. A title has no invisible character."""
    title = _FILE_TITLE.search(text)
    if title is None or any(unicodedata.category(letter) == "Cf" for letter in title[0]):
        return None
    return title


def may_have_title(text: str) -> bool:
    """Whether a text could contain a title, also one without a file's ending."""
    return _MAY_HAVE_TITLE.match(text) is not None


def has_only_apostrophes(text: str) -> bool:
    """Whether a text is a title such as `Rockin' Racers` or `Rock 'n' Roll`, in which nothing is quoted."""
    return may_have_title(text) and not _QUOTED.search(text)
