"""Entries of a program list that do not match what their author means, such as `java*` and `java, excel`."""

import difflib
import functools
import re
from typing import Final

from fivespot.core.agent.patterns import ARGV_PREFIX, EXACT, EXCEPT, NOCASE, Pattern, read_entry
from fivespot.core.agent.toml_lines import quoted

_PREFIXES: Final = (EXACT, NOCASE, EXCEPT, ARGV_PREFIX)
_OTHER_PREFIX: Final = re.compile(r"[A-Za-z_-]{2,}:(?!/)|!")
_WILDCARD: Final = re.compile(r"\.[*+?]|[*?]|\[[^\]]*\]\+?|\\[bdsw]\+?(?![A-Za-z])|^\^|\$$")
_END_OF_NAME: Final = re.compile(r"[?\]][A-Za-z]|^\.?\*\\?\.")
_SEPARATOR: Final = re.compile(r"\s*[,;|\n]\s*| (?:or|and) ")
_OPTION: Final = re.compile(r"(?:^|\s)-|=")
_VARIABLE: Final = re.compile(r"(?:^|(?<=\s))(?:~\w*(?=/)|\$\w+|\$\{\w+\})")
_QUOTE: Final = re.compile(r"""(?<!\w)["']|["'](?!\w)|\\(?=[ .])""")


@functools.lru_cache(maxsize=256)
def mistakes(entries: tuple[str, ...]) -> tuple[tuple[int, str], ...]:
    """Return each doubtful entry's index, mistake and remedy. Any text is valid after `argv:`."""
    patterns = [read_entry(entry) for entry in entries]
    exceptions = [pattern for pattern in patterns if pattern.exception]
    doubtful = []
    for index, (entry, pattern) in enumerate(zip(entries, patterns, strict=True)):
        if pattern.fault:
            doubtful.append((index, f"the node agent leaves this entry out: {pattern.fault}"))
        elif ARGV_PREFIX not in entry and (why := _mistake(pattern)[0]):
            better = " and ".join(map(quoted, _corrected(pattern))) or "the name of each program"
            doubtful.append((index, f"{why}; write {better}"))
        elif not pattern.exception and any(_cancels(exception, pattern) for exception in exceptions):
            doubtful.append(
                (index, "an exception has the same text, so this entry never counts; remove the exception")
            )
    if entries and exceptions == patterns:
        doubtful.append((0, "the list has only exceptions, so no program counts; add the owner's programs"))
    return tuple(doubtful)


def _cancels(exception: Pattern, pattern: Pattern) -> bool:
    as_wide = exception.exact <= pattern.exact and exception.ignore_case >= pattern.ignore_case
    return as_wide and (exception.text, exception.in_command_line) == (pattern.text, pattern.in_command_line)


def _corrected(pattern: Pattern) -> list[str]:
    """Return entries without any mistake that mean what the pattern seems to mean."""
    why, texts = _mistake(pattern)
    if not why:
        return [] if pattern.fault else [pattern.entry]
    return [entry for text in texts for entry in _corrected(read_entry(pattern.qualifiers + text))]


def _mistake(pattern: Pattern) -> tuple[str, list[str]]:
    """Return the first mistake, and the texts to write instead. The mistake is empty if there is none."""
    text = pattern.text
    if _SEPARATOR.search(text) and (", " in text or "\n" in text or not _OPTION.search(text)):
        parts = [part.strip("^$()[]") for part in _SEPARATOR.split(text)]
        return "this is one entry, not a list, and no program has this name", parts
    if prefix := _OTHER_PREFIX.match(text):
        near = (
            [EXCEPT]
            if prefix[0] in ("!", "not:")
            else difflib.get_close_matches(prefix[0].lower(), _PREFIXES, 1, 0.5)
        )
        # Servers have titles such as `postgres: writer`.
        if near or not pattern.in_command_line:
            why = f"{prefix[0]} is none of the prefixes {' '.join(_PREFIXES)}"
            return why, ["".join(near) + text[prefix.end() :]]
    if _VARIABLE.search(text):
        return "the node agent does not expand ~ or variables", [_VARIABLE.split(text)[-1]]
    if _WILDCARD.search(text):
        longest = max(_WILDCARD.split(text), key=len).rstrip("-_.")
        # The rest of `[Jj]ava` or `*.exe` would pass this check, but match nothing.
        texts = [] if _END_OF_NAME.search(text) else [longest]
        return "the node agent knows no wildcards or regular expressions", texts
    if (plain := " ".join(_QUOTE.sub("", text).split())) != text:
        return "a command line has no quotes or escapes, and one blank between its arguments", [plain]
    return "", []
