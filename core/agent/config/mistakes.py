"""Entries of a program list that do not match what their author means, such as `java*` and `java, excel`."""

import difflib
import functools
import re
import unicodedata
from typing import Final, NamedTuple

from fivespot.core.agent.config.dead_entries import never_matches
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.guessed_prefixes import meant_prefix
from fivespot.core.agent.config.patterns import ARGV_PREFIX, EXACT, EXCEPT, NOCASE, Pattern, read_entry
from fivespot.core.agent.config.titles import file_title, has_only_apostrophes, may_have_title
from fivespot.core.agent.config.toml_lines import quoted

_PREFIXES: Final = (EXACT, NOCASE, EXCEPT, ARGV_PREFIX)
_OTHER_PREFIX: Final = re.compile(r"[A-Za-z_-]{2,}:(?!/)|!")
_NEGATIONS: Final = ("!", "not:")
"""No title of a process begins so."""
_ANY_PREFIX: Final = re.compile(r"[A-Za-z_-]{2,}:(?!//|:)|!")
"""Also that of `path:/usr/bin/emacs`, but no drive, URL, or title such as `ray::IDLE`."""
_WILDCARD: Final = re.compile(r"\.[*+?]|[*?]|\[[^\]]*\]\+?|\\[bdsw]\+?(?![A-Za-z])|^\^|\$$")
_WINDOWS_PATH: Final = re.compile(r"[A-Za-z]:\\")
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
_DOUBLE_QUOTE: Final = re.compile(r"""(?<!\w)"|"(?!\w)|\\(?=[ .])""")
_MIN_PART_LENGTH: Final = 8
"""A shorter part of a name, such as `b.py`, is also found in other command lines."""
_TITLE_PLACEHOLDER: Final = "plainfilename"
_IF_ONE_NAME: Final = f"If that is exactly the program's name or path, put {ARGV_PREFIX} directly before it"
_ONE_PLAIN_NAME: Final = (
    f"this looks like a list, a pattern or quoted text; write one plain entry per program. {_IF_ONE_NAME}"
)


class _Typo(NamedTuple):
    why: str
    corrections: list[str]
    fits_title: bool = True
    """Whether a program's real name may look like this typo."""
    is_part: bool = False
    """Whether the correction is only a part of a name or path, which `exact:` would not match."""
    may_be_process_title: bool = False
    """Whether a process may call itself so, as in `worker:gpu0`. The correction would then miss it."""
    may_mean_exception: bool = False
    """Whether the author may want to spare the program instead."""


@functools.lru_cache(maxsize=256)
def mistakes(entries: tuple[str, ...]) -> tuple[tuple[int, str], ...]:
    """Find the entries of a program list that will not match what their author means, such as `java*`.

    Return the index of each, and a warning with the mistake and its remedy. The text after `argv:` is never
    taken for a typing mistake.
    """
    patterns = [read_entry(entry) for entry in entries]
    exceptions = [pattern for pattern in patterns if pattern.is_exception]
    warnings = []
    for index, (entry, pattern) in enumerate(zip(entries, patterns, strict=True)):
        warning = _warning_for(entry, pattern, exceptions)
        if warning:
            warnings.append((index, warning))
    has_only_exceptions = bool(entries) and exceptions == patterns
    if has_only_exceptions:
        warnings.append((0, "the list has only exceptions, so no program counts; add the owner's programs"))
    return tuple(warnings)


def why_refused(entry: str) -> str:
    """Return the mistake and its remedy if the cluster refuses this as a new entry; else empty."""
    return _warning_for(entry, read_entry(entry), []) if never_matches(entry) else ""


def _warning_for(entry: str, pattern: Pattern, exceptions: list[Pattern]) -> str:
    if pattern.remedy_if_invalid:
        return f"the node agent leaves this entry out: {pattern.remedy_if_invalid}"
    typo = None if ARGV_PREFIX in entry else _first_typo(pattern)
    if typo is not None:
        return _advice(typo, pattern)
    if never_matches(entry):
        prefix = _ANY_PREFIX.match(pattern.text)
        return _advice(_prefix_typo(prefix[0], pattern), pattern) if prefix else _ONE_PLAIN_NAME
    if not pattern.is_exception and any(_cancels(exception, pattern) for exception in exceptions):
        return "an exception has the same text, so this entry never counts; remove the exception"
    return ""


def _advice(typo: _Typo, pattern: Pattern) -> str:
    entries = _corrected_entries(typo, pattern)
    advice = f"{typo.why}; write {' and '.join(map(quoted, entries)) or 'the name of each program'}"
    if typo.may_mean_exception and entries and not any(read_entry(it).is_exception for it in entries):
        exceptions = " and ".join(quoted(EXCEPT + each) for each in entries)
        advice += f" to reclaim the host for this program, or {exceptions} to spare it"
    if typo.may_be_process_title:
        as_title = quoted(pattern.qualifiers + ARGV_PREFIX + pattern.text)
        return f"{advice}. If it begins the title of a process, write {as_title}"
    may_be_right = typo.fits_title and may_have_title(pattern.text)
    return f"{advice}. {_IF_ONE_NAME}" if may_be_right else advice


def title_note(entry: str) -> str:
    """Return a note if an entry passes only as a file's title, as `Java, Excel.exe` does; else empty."""
    pattern = read_entry(entry)
    typo = None if ARGV_PREFIX in entry or _first_typo(pattern) else _typo_in(pattern, with_titles=False)
    if typo is None or never_matches(entry):
        return ""
    return "this is read as the name of one file, letter for letter: not as a list, a pattern or quoted text"


def prefix_note(entry: str) -> str:
    """Return a note if a prefix follows `argv:`, or an unknown one has a blank after it; else empty.

    These are no `mistakes`, because such an entry may be right.
    """
    pattern = read_entry(entry)
    known_prefixes = entry.strip().removesuffix(pattern.text)
    if ARGV_PREFIX in known_prefixes:
        return _prefix_order_note(entry)
    found = _ANY_PREFIX.match(pattern.text)
    if found is None or _warning_for(entry, pattern, []):
        return ""
    is_title = re.match(r"\s+[^\s/]", pattern.text[found.end() :])  # as in `nginx: master`
    if is_title and not meant_prefix(found[0]):
        return ""
    return f"{entry.strip()!r} may never match: {_advice(_prefix_typo(found[0], pattern), pattern)}."


def _prefix_order_note(entry: str) -> str:
    pattern = read_entry(entry)
    qualifiers = pattern.qualifiers
    text = pattern.text
    while text.startswith(_PREFIXES):
        inner = read_entry(text)
        qualifiers += inner.qualifiers
        text = inner.text
    reordered = (read_entry(qualifiers + prefix + text) for prefix in (ARGV_PREFIX, ""))
    better = next((each for each in reordered if not each.remedy_if_invalid), None)
    if text == pattern.text or better is None:
        return ""
    return (
        f"{entry.strip()!r} searches for the text {pattern.text!r}, because {ARGV_PREFIX} has to be the last "
        f"prefix. Write {better.entry!r} instead."
    )


def config_mistakes(config: AgentConfig) -> list[str]:
    """Return each doubtful entry of an agent's configuration, with its mistake and remedy.

    Return an empty list if the configuration makes the agent watch for nothing.
    """
    if not config.has_program_or_trigger:
        return []
    texts = (f"{ARGV_PREFIX}{text}" for text in config.match_argv_substrings)
    entries = (*config.match_commands, *texts, *(pattern.entry for pattern in config.programs))
    doubts = (*mistakes(entries), *enumerate(map(title_note, entries)))
    return [f"{entries[index]!r}: {text}" for index, text in doubts if text]


def may_be_list(entry: str) -> bool:
    """Whether an entry could be several programs written as one, which only its author can tell.

    For example, the list `java blender` looks like the single command `npm start`.
    """
    text = read_entry(entry).text
    is_name_or_path = _PLAIN.fullmatch(text)
    is_one_command_with_options = _OPTION.search(text) and not _AFTER_COMMAND.search(text)
    return ARGV_PREFIX not in entry and not is_name_or_path and not is_one_command_with_options


def entry_for_name(name: str) -> str:
    """Return an entry that names this file, and that a sheet can hold without a warning; empty without one.

    A name that looks like a list or a pattern needs `argv:`. A sheet would split a name with a comma, so only
    its longest part is left.
    """
    if not name.isprintable():
        return ""
    if read_entry(name) == Pattern(name) and not (mistakes((name,)) or may_be_list(name)):
        return name
    part = max(_PUNCTUATION.split(name), key=len).strip()
    is_too_short = part != name and len(part) < _MIN_PART_LENGTH
    return "" if is_too_short or mistakes((ARGV_PREFIX + part,)) else ARGV_PREFIX + part


def _split_into_programs(text: str) -> list[str]:
    """Split an entry such as `java, excel` into its programs. A conjunction splits it only once."""
    has_option = _OPTION.search(text) is not None
    # In a command with options, punctuation may belong to an argument, as in `--cpus=1,2`.
    punctuation_separates = not has_option or ", " in text or "\n" in text
    if punctuation_separates and _PUNCTUATION.search(text):
        return _PUNCTUATION.split(text)
    for conjunction in _CONJUNCTION.finditer(text):
        before = text[: conjunction.start()]
        after = text[conjunction.end() :]
        if _separates_programs(before, conjunction[1], after, has_option=has_option):
            return [before, after]
    return [text]


def _separates_programs(before: str, word: str, after: str, *, has_option: bool) -> bool:
    """Whether the conjunction `word` is between two programs, and not in a path, arguments or a title."""
    # A path has begun before the word and goes on after it, as in `/opt/Tom & Jerry/run`. A slash between
    # blanks, as in `/bin/a / bin/b`, does not count as part of a path.
    is_inside_path = word != "/" and re.search(r"[/\\]", before) and _REST_OF_PATH.match(after)
    if is_inside_path:
        return False
    looks_like_argument = (
        word == "-"  # as in `tar -f - home`
        or " -c " in before  # as in `sh -c make && run`
        or not after[:1].isalpha()  # as in `find / -name`
    )
    is_bullet = not before  # the word begins the entry
    if has_option and looks_like_argument and not is_bullet:
        return False
    is_title = before[:1].isupper() and after[:1].isupper()  # as in `Mount & Blade`
    is_file = before.startswith("/") and after[:1].isalnum()  # as in `/games/Half-Life - Source.exe`
    is_inside_name = word in _IN_TITLES and (is_title or is_file)
    return not is_inside_name


def _without_typography(text: str) -> str:
    """Remove what word processors, web pages and East Asian keyboards put into a pasted entry."""
    visible = "".join(letter for letter in text if unicodedata.category(letter) != "Cf")
    narrow = _FULL_WIDTH.sub(lambda found: unicodedata.normalize("NFKC", found[0]), visible)
    return _LONG_DASH.sub("-", _CURLY_QUOTE.sub("", narrow))


def _cancels(exception: Pattern, pattern: Pattern) -> bool:
    if exception.exact and not pattern.exact:
        return False
    if pattern.ignore_case and not exception.ignore_case:
        return False
    return exception.text == pattern.text and exception.in_command_line == pattern.in_command_line


def _suggested_entries(pattern: Pattern) -> list[str]:
    """Return the entries to write instead; none without a good guess. A correction may have further typos."""
    typo = _first_typo(pattern)
    if typo is None:
        return [] if pattern.remedy_if_invalid else [pattern.entry]
    return _corrected_entries(typo, pattern)


def _corrected_entries(typo: _Typo, pattern: Pattern) -> list[str]:
    qualifiers = pattern.qualifiers.replace(EXACT, "") if typo.is_part else pattern.qualifiers
    entries = []
    for text in typo.corrections:
        corrected = read_entry(qualifiers + text)
        # Before a text with a blank, `argv:` changes no pattern, but shows that the text is meant.
        entries += [qualifiers + text] if corrected == pattern else _suggested_entries(corrected)
    return [entry for entry in entries if not never_matches(entry)]


def _first_typo(pattern: Pattern) -> _Typo | None:
    """Return the first typo outside a file's title."""
    title = file_title(pattern.text)
    if title is None:
        return _typo_in(pattern)
    typo = _typo_in(read_entry(pattern.qualifiers + pattern.text[: title.start()] + _TITLE_PLACEHOLDER))
    if typo is None:
        return None
    return typo._replace(
        corrections=[text.replace(_TITLE_PLACEHOLDER, title[0]) for text in typo.corrections]
    )


def _typo_in(pattern: Pattern, *, with_titles: bool = True) -> _Typo | None:
    text = pattern.text
    if _REMARK.search(text) and not _OPTION.search(text):
        return _Typo("the comment is a part of this entry", [_REMARK.split(text)[0]])
    programs = _split_into_programs(text)
    if len(programs) > 1:
        if prefix := _ANY_PREFIX.match(text):  # its author means it for the whole list
            return _prefix_typo(prefix[0], pattern)
        names = [program.strip("^$()[]") for program in programs]
        return _Typo("this is one entry, not a list, and no program has this name", names)
    cleaned = _without_typography(text)
    if cleaned != text:
        return _Typo("it has an invisible or typographic character", [cleaned])
    prefix_typo = _unknown_prefix(pattern)
    if prefix_typo is not None:
        return prefix_typo
    if _VARIABLE.search(text):
        corrections = [_VARIABLE.split(text)[-1]]
        return _Typo(
            "the node agent does not expand ~ or variables", corrections, fits_title=False, is_part=True
        )
    if _WILDCARD.search(text.replace("\\", "/") if _WINDOWS_PATH.match(text) else text):
        longest_literal = max(_WILDCARD.split(text), key=len).rstrip("-_.")
        # Without its wildcard, `[Jj]ava` or `*.exe` is only the end of a name, which matches no program.
        corrections = [] if _END_OF_NAME.search(text) else [longest_literal]
        return _Typo("the node agent knows no wildcards or regular expressions", corrections, is_part=True)
    keeps_apostrophes = with_titles and has_only_apostrophes(text) and not _OPTION.search(text)
    quotes = _DOUBLE_QUOTE if keeps_apostrophes else _QUOTE
    unquoted = " ".join(quotes.sub("", text).split())
    if unquoted != text:
        why = "a command line has no quotes or escapes, and one blank between its arguments"
        return _Typo(why, [unquoted])
    return None


def _unknown_prefix(pattern: Pattern) -> _Typo | None:
    match = _OTHER_PREFIX.match(pattern.text)
    if match is None:
        return None
    prefix = match.group()
    if pattern.in_command_line and prefix not in _NEGATIONS:
        # A server may set its command line to a title such as `postgres: writer`. So only a likeness to a
        # known prefix is a mistake, and `never_matches` or `prefix_note` has the others.
        is_alike = difflib.get_close_matches(prefix.lower(), _PREFIXES, 1, cutoff=0.5)
        if not is_alike or pattern.text.startswith(f"{prefix}:"):
            return None
    return _prefix_typo(prefix, pattern)


def _prefix_typo(prefix: str, pattern: Pattern) -> _Typo:
    rest = pattern.text.removeprefix(prefix)
    why = f"{prefix} is none of the prefixes {' '.join(_PREFIXES)}"
    if rest.startswith(":") and prefix not in _NEGATIONS:  # the title of a process, as `ray::IDLE`
        return _Typo(why, [ARGV_PREFIX + pattern.text], fits_title=False)
    if meant := meant_prefix(prefix):
        may_be_title = rest.startswith(" ") and prefix.lower() not in (*_PREFIXES, *_NEGATIONS)
        return _Typo(why, [meant + rest], fits_title=False, may_be_process_title=may_be_title)
    return _Typo(why, [rest], fits_title=False, may_be_process_title=True, may_mean_exception=True)
