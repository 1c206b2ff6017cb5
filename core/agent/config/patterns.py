"""Read one entry of `spec.killIfCommands`, or of `programs` in `reclaim.toml`: its prefixes and its text.

A plain word names a program, and is not searched in arguments. Otherwise `java` would also match `grep java`.
"""

import re
from typing import Final

import attrs

MAX_PATTERN_BYTES: Final = 256
MIN_ARGV_BYTES: Final = 3
"""A shorter substring is found in nearly every command line."""

EXCEPT: Final = "except:"
EXACT: Final = "exact:"
NOCASE: Final = "nocase:"
ARGV_PREFIX: Final = "argv:"
"""The last prefix of an entry. The rest is text to search in the command line, whatever it looks like."""

_QUALIFIERS: Final = re.compile(rf"(?:(?:{EXCEPT}|{EXACT}|{NOCASE})\s*)*")
_BLANK: Final = re.compile(r"\s")


@attrs.frozen
class Pattern:
    """A text, and how the agent compares it with a process.

    Attributes:
        text: the name or text to look for, without prefixes.
        in_command_line: whether it is searched in the command line; otherwise it is the name of a program.
        exact: whether only whole names and whole arguments count.
        ignore_case: whether case is ignored everywhere. Without it, only file names match in any case.
        is_exception: whether a process that it matches never counts.
    """

    text: str
    in_command_line: bool = False
    exact: bool = False
    ignore_case: bool = False
    is_exception: bool = False

    @property
    def qualifiers(self) -> str:
        """Which of the prefixes `except:`, `exact:` and `nocase:` apply, joined as in an entry."""
        applies = {EXCEPT: self.is_exception, EXACT: self.exact, NOCASE: self.ignore_case}
        return "".join(prefix for prefix, is_set in applies.items() if is_set)

    @property
    def entry(self) -> str:
        """The shortest way to write this pattern in `killIfCommands`: with `argv:` only if that is needed."""
        short = f"{self.qualifiers}{self.text}"
        return short if read_entry(short) == self else f"{self.qualifiers}{ARGV_PREFIX}{self.text}"

    @property
    def remedy_if_invalid(self) -> str:
        """The remedy if the pattern is invalid; empty if it is valid."""
        try:
            size = len(self.text.encode())
        except UnicodeEncodeError:
            return "it is no Unicode text; remove it"
        if not self.text.strip():
            return "a blank pattern would match everything or nothing; remove it"
        if "\0" in self.text:
            return "no name and no argument holds a NUL; remove it"
        if size > MAX_PATTERN_BYTES:
            return f"it has {size} bytes; write at most {MAX_PATTERN_BYTES}"
        if self.in_command_line and size < MIN_ARGV_BYTES:
            return (
                f"it has {size} bytes and is found in nearly every command line; "
                f"write at least {MIN_ARGV_BYTES}"
            )
        return ""


def read_entry(entry: str) -> Pattern:
    """Parse one entry of `killIfCommands`, such as `exact:java`, into its prefixes and its text.

    A text that cannot be a program's name, such as a path, is searched in the command line. Blanks around the
    entry and after a prefix are cut. The caller has to check the pattern's `remedy_if_invalid`.
    """
    rest = _QUALIFIERS.sub("", entry.strip(), count=1)
    qualifiers = entry.strip().removesuffix(rest)
    text = rest.removeprefix(ARGV_PREFIX).strip()
    return Pattern(
        text,
        in_command_line=rest.startswith(ARGV_PREFIX) or bool(why_not_program_name(text)),
        exact=EXACT in qualifiers,
        ignore_case=NOCASE in qualifiers,
        is_exception=EXCEPT in qualifiers,
    )


def why_not_program_name(text: str) -> str:
    """Return why a text cannot be a program's name, such as `contains a slash`; empty if it can be one."""
    if "/" in text:
        return "contains a slash"
    if _BLANK.search(text):
        return "contains a blank"
    if "=" in text:
        return "contains ="
    return "begins with a dash" if text.startswith("-") else ""


def covers(wide: Pattern, narrow: Pattern) -> bool:
    """Whether `wide` certainly matches every process that `narrow` matches.

    Both must have the same effect: they are both exceptions, or neither is.
    """
    if wide.is_exception != narrow.is_exception or wide.in_command_line != narrow.in_command_line:
        return False
    if wide.exact and not narrow.exact:
        return False
    if wide.ignore_case:
        return wide.text.casefold() == narrow.text.casefold()
    return wide.text == narrow.text and not narrow.ignore_case
