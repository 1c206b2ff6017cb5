"""Clean texts from outside for messages, headers and URLs, and write counts and lists in words."""

import re
from collections.abc import Collection, Sequence
from typing import Final

_CONTROL: Final = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")
"""Matches control characters, except tab and line feed, and the Unicode marks that reverse text."""


def escape_controls(text: str) -> str:
    r"""Return the text with each control character replaced by an escape such as `\u001b`.

    A text from a cluster or a file then cannot send escape sequences to the user's terminal. Inside a quoted
    string of JSON or YAML, the escape means the same as the character.
    """
    return _CONTROL.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


def without_controls(text: str) -> str:
    """Return the text without control characters, so that it cannot send escape sequences to a terminal."""
    return _CONTROL.sub("", text)


def one_line(said: str, most: int | None = None) -> str:
    """Return a text on one line, without unprintable characters.

    Args:
        said: the text; line ends of every kind become blanks.
        most: maximum length in characters; a longer text is cut and ends in `...`. None for no limit.
    """
    # Clean only the beginning, since the text may be a megabyte. Twice `most` allows for blanks that merge.
    beginning = said if most is None else said[: 2 * most]
    line = " ".join("".join(letter if letter.isprintable() else " " for letter in beginning).split())
    return line if most is None or len(line) <= most else f"{line[: most - 3]}..."


def decoded_line(name: bytes) -> str:
    """Return `one_line` of a process's name or path. Bytes that are not UTF-8 become escapes."""
    return one_line(name.decode(errors="backslashreplace"))


def count_with_noun(count: int, one: str, many: str | None = None) -> str:
    """Return a count with its noun: `1 machine`, `2 machines`. `many` is an irregular plural."""
    if count == 1:
        return f"{count} {one}"
    plural = many or f"{one}s"
    return f"{count} {plural}"


def join_first_names(names: Collection[str], limit: int = 3) -> str:
    """Return a few names, sorted: `a, b, c and 4 more`."""
    return join_in_order(sorted(names), limit)


def join_in_order(names: Sequence[str], limit: int) -> str:
    """As `join_first_names`, but in the given order."""
    more = len(names) - limit
    return ", ".join(names[:limit]) + (f" and {more} more" if more > 0 else "")


def is_one_word(text: str) -> bool:
    """Whether a text is printable ASCII without blanks, as headers and URLs need it. True if empty."""
    return text.isascii() and text.isprintable() and " " not in text


def natural_order(name: str) -> str:
    """Return a key that sorts `desk-9` before `desk-10`."""
    return re.sub("[0-9]+", lambda digits: digits[0].zfill(20), name)
