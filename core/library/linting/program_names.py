"""Name the entries of `killIfCommands` that may not be the name of the running program.

`Firefox` is a product's name, and `Rscript` becomes `R` at once. No manifest shows the host's files, so these
are notes, and their advice only widens a list. They are no `Finding`s, because the piped output of `lint`
stays as released (ADR/0040).
"""

import posixpath
import shlex
from collections.abc import Iterable, Iterator
from typing import Final

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.mistakes import mistakes
from fivespot.core.agent.config.patterns import EXACT, NOCASE, Pattern, covers, read_entry
from fivespot.core.agent.matching.match import Matcher
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.texts.phrases import escape_controls

_FILES_WITH_CAPITALS: Final = ("MATLAB", "Rscript")
_R_IN_ITS_HOME: Final = "/bin/exec/R"
_R_OF_DEBIAN: Final = f"/usr/lib/R{_R_IN_ITS_HOME}".encode()
_R_SESSION: Final = ProcessFacts(pid=2, ppid=1, comm=b"R", exe=_R_OF_DEBIAN, argv=(_R_OF_DEBIAN,), cgroup=b"")
_RSCRIPT_NOTE: Final = (
    "Rscript becomes R at once, so it can miss a script that already runs when the host is lent. "
    f"To the same list, add {EXACT}R, which matches each R session."
)


def program_name_notes(lists: Iterable[Iterable[str] | None]) -> list[str]:
    """Return each note once for the lists of a fleet. A note may have several lines."""
    distinct = dict.fromkeys(tuple(entries or ()) for entries in lists)
    words = dict.fromkeys(word for entries in distinct for word in _words_in_doubtful_case(entries))
    notes = [_case_note([*map(escape_controls, words)])] if words else []
    if any(map(_has_rscript_without_r, distinct)):
        notes.append(_RSCRIPT_NOTE)
    return notes


def _case_note(words: list[str]) -> str:
    # With `exact:`, the entry would miss a file such as `firefox-esr`.
    remedies = [f"{NOCASE}{word}" for word in words]
    options = " ".join(f"--program {shlex.quote(remedy)}" for remedy in remedies)
    return (
        f"{', '.join(words)} may never match: the names of programs are case-sensitive. "
        f"Write {', '.join(remedies)} instead.\n"
        "  That also matches folders and services of such a name, so try it twice on a host:\n"
        f"    5spot-agent match {options}\n"
        "  While a program runs, its entry must fire. Once all are closed, nothing may fire; "
        "else see docs/agent.md."
    )


def _words_in_doubtful_case(entries: tuple[str, ...]) -> Iterator[str]:
    patterns = [*map(read_entry, entries)]
    for word in filter(_may_have_wrong_case, map(str.strip, entries)):
        if not any(covers(each, Pattern(word, ignore_case=True)) for each in patterns):
            yield word


def _may_have_wrong_case(entry: str) -> bool:
    is_plain_word = read_entry(entry) == Pattern(entry) and not mistakes((entry,))
    is_of_windows = entry.lower().endswith((".exe", ".bat", ".cmd")) or "\\" in entry
    is_probably_right = len(entry) == 1 or entry in _FILES_WITH_CAPITALS
    return is_plain_word and any(map(str.isupper, entry)) and not (is_of_windows or is_probably_right)


def _has_rscript_without_r(entries: Iterable[str]) -> bool:
    wanted = [each for each in map(read_entry, entries) if not (each.is_exception or each.remedy_if_invalid)]
    if not any(posixpath.basename(each.text.split()[0]).lower() == "rscript" for each in wanted):
        return False
    has_path_of_r = any(each.text.endswith(_R_IN_ITS_HOME) for each in wanted)
    matcher = Matcher(AgentConfig(programs=tuple(wanted)))
    return not has_path_of_r and matcher.match_without_exclusions(_R_SESSION) is None
