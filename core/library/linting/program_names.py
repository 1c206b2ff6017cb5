"""Find the entries of `killIfCommands` that never match, can hardly match, or match too much.

No manifest shows the host's files. `Visual Studio Code` is evidently the name of a product, and `npm start` a
command. `google chrome` could be either, so it gets only a note, and `5spot-agent match` has the answer.
"""

import functools
import posixpath
import re
import shlex
from collections.abc import Iterable, Iterator
from typing import Final

import attrs

from fivespot.core.agent.config.dead_entries import never_matches
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.mistakes import may_be_list, mistakes, prefix_note, title_note
from fivespot.core.agent.config.patterns import ARGV_PREFIX, EXACT, read_entry
from fivespot.core.agent.config.titles import file_title
from fivespot.core.agent.matching.match import Matcher
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.library.linting.services import service_note
from fivespot.core.public.remarks import Remark, failure, note, warning

_PATH_OR_FILE: Final = re.compile(r"^(?:\.{0,2}/|[a-z]\S*/)|\w\.[A-Za-z]{1,3}$")
"""Begins like a path, as `bin/tool run` does, or ends like a file, as `python train.py` does."""
_HAS_FILE: Final = re.compile(r"^\S*[/\\]|\w\.[A-Za-z]{1,3}(\s|$)")
"""Begins with a path, or names a file, as `Rscript fit.R` does. Such an entry is a command."""
_WORD_AND_NUMBER: Final = re.compile(r"[^\W\d_]+ [0-9][0-9.]*")
_SUBCOMMAND: Final = re.compile(r"\S+ (?:start|serve|run|build|test|dev|exec|up|watch|train|launch)(?: |$)")
_R_IN_ITS_HOME: Final = "/bin/exec/R"
_R_OF_DEBIAN: Final = f"/usr/lib/R{_R_IN_ITS_HOME}".encode()
_R_SESSION: Final = ProcessFacts(pid=2, ppid=1, comm=b"R", exe=_R_OF_DEBIAN, argv=(_R_OF_DEBIAN,), cgroup=b"")
_RSCRIPT: Final = note(
    "RscriptWithoutR",
    "",
    "Rscript becomes R at once, so it can miss a script that already runs when the host is lent",
    f"to the same list, add {EXACT}R, which matches each R session",
)
_PYTHON: Final = warning(
    "PythonWithoutVersion",
    "",
    "it misses a start as python3, and the entry python3 also matches services of the system",
    f"list the owner's scripts, use onLoad, or else {EXACT}python",
)


@functools.lru_cache(maxsize=256)
def program_remarks(entries: tuple[str, ...], *, are_stored: bool = False) -> tuple[Remark, ...]:
    """Return the remarks on a list. Admission refuses only new entries, so a stored list gets no error."""
    found = []
    for index, text in mistakes(entries):
        if never_matches(entries[index]) and not are_stored:
            found.append((index, failure("Refused", "", f"a cluster refuses this as a new entry: {text}")))
        else:
            found.append((index, warning("EntryMistaken", "", text)))
    found += ((index, remark) for index, entry in enumerate(entries) for remark in _entry_remarks(entry))
    found += ((index, _RSCRIPT) for index in _rscripts_without_r(entries))
    return tuple(
        attrs.evolve(remark, field=f"spec.killIfCommands[{index}]", value=entries[index])
        for index, remark in found
    )


def doubtful_entries(lists: Iterable[Iterable[str] | None]) -> list[Remark]:
    """Return a remark for each distinct entry of a fleet's lists that may miss its program."""
    distinct = dict.fromkeys(tuple(entries or ()) for entries in lists)
    doubts = (
        attrs.evolve(each, field="", value=each.value.strip())
        for entries in distinct
        for each in program_remarks(entries)
        if each.code in ("ProductName", "PrefixDoubtful", _RSCRIPT.code)
    )
    return list(dict.fromkeys(doubts))


@functools.lru_cache(maxsize=4096)
def _entry_remarks(entry: str) -> tuple[Remark, ...]:
    title = title_note(entry)
    remarks = [
        service_note(entry),
        note("EntryReadAsFile", "", title) if title else wrong_name_remark(entry),
    ]
    if text := prefix_note(entry):
        remarks.append(warning("PrefixDoubtful", "", text.removesuffix(".")))
    return tuple(filter(None, remarks))


def wrong_name_remark(entry: str) -> Remark | None:
    """Return a warning if the program evidently runs under another name, a note if it may, or else None."""
    entry = entry.strip()
    return _PYTHON if entry.lower() in ("python", "nocase:python") else _product_name_remark(entry)


def _product_name_remark(entry: str) -> Remark | None:
    pattern = read_entry(entry)
    text = pattern.text
    if pattern.is_exception or not may_be_list(entry) or file_title(text) or mistakes((entry,)):
        return None
    first_word, blank, _ = text.partition(" ")
    looks_like_title = any(map(str.isupper, first_word)) or _WORD_AND_NUMBER.fullmatch(text)
    is_command = _PATH_OR_FILE.search(text) or _is_of_windows(text) or _SUBCOMMAND.match(text)
    if blank and looks_like_title and not _HAS_FILE.search(text):
        remark = warning
    elif pattern.in_command_line and not is_command:
        remark = note
    else:
        return None
    return remark(
        "ProductName",
        "",
        "an entry with a blank or slash is searched in the command line, which seldom has a product's name",
        f"while the program runs, `5spot-agent match --program {shlex.quote(entry)}` on its host shows what "
        f"to write. If it is a command, write {pattern.qualifiers}{ARGV_PREFIX}{text}",
    )


def _is_of_windows(text: str) -> bool:
    return text.lower().endswith((".exe", ".bat", ".cmd")) or "\\" in text


def _rscripts_without_r(entries: tuple[str, ...]) -> Iterator[int]:
    """Yield the index of each entry for Rscript, unless the list also matches R."""
    if not any("rscript" in entry.lower() for entry in entries):
        return
    patterns = enumerate(map(read_entry, entries))
    wanted = {index: each for index, each in patterns if not (each.is_exception or each.remedy_if_invalid)}
    has_path_of_r = any(each.text.endswith(_R_IN_ITS_HOME) for each in wanted.values())
    matcher = Matcher(AgentConfig(programs=tuple(wanted.values())))
    if not has_path_of_r and matcher.match_without_exclusions(_R_SESSION) is None:
        for index, each in wanted.items():
            if posixpath.basename(each.text.split()[0]).lower() == "rscript":
                yield index
