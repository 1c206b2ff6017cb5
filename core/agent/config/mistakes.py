"""Entries of a program list that do not match what their author means, such as `java*` and `java, excel`."""

import difflib
import functools
import re
import unicodedata
from typing import Final

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.patterns import ARGV_PREFIX, EXACT, EXCEPT, NOCASE, Pattern, read_entry
from fivespot.core.agent.config.toml_lines import quoted

_PREFIXES: Final = (EXACT, NOCASE, EXCEPT, ARGV_PREFIX)
_OTHER_PREFIX: Final = re.compile(r"[A-Za-z_-]{2,}:(?!/)|!")
_WILDCARD: Final = re.compile(r"\.[*+?]|[*?]|\[[^\]]*\]\+?|\\[bdsw]\+?(?![A-Za-z])|^\^|\$$")
_END_OF_NAME: Final = re.compile(r"[?\]][A-Za-z]|^\.?\*\\?\.")
_PUNCTUATION: Final = re.compile(r"\s*[,;|\n\t\u00b7\u2022\u3001\uff0c\uff0f\uff1b\uff5c]\s*")
_CONJUNCTION: Final = re.compile(r"(?:^|\s+)(?!\.\.?\s|--\s)(and/or|and|or|[^\w\s]+)\s+", re.IGNORECASE)
"""A word that stands between two programs, or a bullet. `.`, `..` and `--` are usual arguments."""
_OPTION: Final = re.compile(r"(?:^|\s)-(?:[\w-]|$)|=")
_AFTER_COMMAND: Final = re.compile(r"[|;]|\s[/+&]\s")
"""A separator that may begin another program after a command with options."""
_IN_TITLES: Final = ("-", "\u2013", "&")
"""Separators that also occur in the name of one program."""
_REST_OF_PATH: Final = re.compile(r"\w[^/\\]*(?<!\s)[/\\]")
_REMARK: Final = re.compile(r"\s+(?:#|//\s).*")
_PLAIN: Final = re.compile(r"[\w.@-]*\w\+*|(?:/|[A-Za-z]:\\)\S+")
"""A name or a whole path."""
_FULL_WIDTH: Final = re.compile(r"[\uff10-\uff19\uff21-\uff3a\uff41-\uff5a]")
_LONG_DASH: Final = re.compile(r"[\u2010\u2011]|(?<!\S)[\u2013\u2014\u2212](?=\w)")
_CURLY_QUOTE: Final = re.compile(r"(?<!\w)[\u2018-\u201f`]|[\u2018-\u201f`](?!\w)")
_VARIABLE: Final = re.compile(r"(?:^|(?<=\s))(?:~\w*(?=/)|\$\w+|\$\{\w+\})")
_QUOTE: Final = re.compile(r"""(?<!\w)["']|["'](?!\w)|\\(?=[ .])""")


@functools.lru_cache(maxsize=256)
def mistakes(entries: tuple[str, ...]) -> tuple[tuple[int, str], ...]:
    """Find the entries of a program list that will not match what their author means, such as `java*`.

    Return the index of each, and a warning with the mistake and its remedy. The text after `argv:` is never
    taken for a typing mistake.
    """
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


def config_mistakes(config: AgentConfig) -> list[str]:
    """Return each doubtful entry of an agent's configuration, with its mistake and remedy."""
    entries = (*config.match_commands, *(pattern.entry for pattern in config.programs))
    return [f"{entries[index]!r}: {text}" for index, text in mistakes(entries)] if config.armed else []


def may_be_list(entry: str) -> bool:
    """Whether an entry could be several programs written as one, which only its author can tell.

    For example, the list `java blender` looks like the single command `npm start`.
    """
    text = read_entry(entry).text
    is_command = _OPTION.search(text) and not _AFTER_COMMAND.search(text)
    return ARGV_PREFIX not in entry and not _PLAIN.fullmatch(text) and not is_command


def _listed(text: str) -> list[str]:
    """Split an entry that looks like several programs, such as `java, excel`, so that a warning names each.

    Return any other text as the only item. A conjunction splits the text only once, and not inside a path,
    the arguments of a command, or a title.
    """
    has_option = _OPTION.search(text) is not None
    if _PUNCTUATION.search(text) and (", " in text or "\n" in text or not has_option):
        return _PUNCTUATION.split(text)
    for found in _CONJUNCTION.finditer(text):
        before = text[: found.start()]
        word = found[1]
        after = text[found.end() :]
        # As in `/opt/Tom & Jerry/run`.
        in_path = word != "/" and re.search(r"[/\\]", before) and _REST_OF_PATH.match(after)
        # As in `find / -name`, `tar -f - home` and `sh -c make && run`.
        is_argument = has_option and before and (word == "-" or " -c " in before or not after[:1].isalpha())
        # As in `Mount & Blade` and `/games/Half-Life - Source.exe`.
        is_named = before[:1].isupper() and after[:1].isupper()
        is_file = before.startswith("/") and after[:1].isalnum()
        if not (in_path or is_argument or (word in _IN_TITLES and (is_named or is_file))):
            return [before, after]
    return [text]


def _as_typed(text: str) -> str:
    """Return a text without what word processors, web pages and East Asian keyboards put into it.

    Such characters come with pasted entries, and keep them from matching any program.
    """
    visible = "".join(letter for letter in text if unicodedata.category(letter) != "Cf")
    narrow = _FULL_WIDTH.sub(lambda found: unicodedata.normalize("NFKC", found[0]), visible)
    return _LONG_DASH.sub("-", _CURLY_QUOTE.sub("", narrow))


def _cancels(exception: Pattern, pattern: Pattern) -> bool:
    """Whether an exception has the same text as a pattern, and excludes all that the pattern matches.

    Such a pattern can never request the host, which deserves a warning.
    """
    as_wide = exception.exact <= pattern.exact and exception.ignore_case >= pattern.ignore_case
    return as_wide and (exception.text, exception.in_command_line) == (pattern.text, pattern.in_command_line)


def _corrected(pattern: Pattern) -> list[str]:
    """Return the entries that a warning suggests instead of a mistyped pattern; none without a good guess.

    Each suggestion is checked again, because an entry may have several mistakes.
    """
    why, texts = _mistake(pattern)
    if not why:
        return [] if pattern.fault else [pattern.entry]
    return [entry for text in texts for entry in _corrected(read_entry(pattern.qualifiers + text))]


def _mistake(pattern: Pattern) -> tuple[str, list[str]]:
    """Return the first typing mistake in a pattern of the program list, and the texts to write instead.

    Examples are a wildcard, an unknown prefix, and several programs in one entry. The mistake is empty if
    there is none.
    """
    text = pattern.text
    if _REMARK.search(text) and not _OPTION.search(text):
        return "the comment is a part of this entry", [_REMARK.split(text)[0]]
    if len(parts := _listed(text)) > 1:
        parts = [part.strip("^$()[]") for part in parts]
        return "this is one entry, not a list, and no program has this name", parts
    if (typed := _as_typed(text)) != text:
        return "it has an invisible or typographic character", [typed]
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
