"""Name the entries of `killIfCommands` that may not be the name of the running program.

`Visual Studio Code` is the name of a product, and `Rscript` becomes `R` at once. No manifest shows the host's
files, so these are notes, and `5spot-agent match` has the answer.
"""

import posixpath
import re
import shlex
from collections.abc import Iterable
from typing import Final

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.mistakes import may_be_list, mistakes, prefix_note
from fivespot.core.agent.config.patterns import EXACT, read_entry
from fivespot.core.agent.config.titles import file_title
from fivespot.core.agent.matching.match import Matcher
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.texts.phrases import escape_controls

_PATH_OR_FILE: Final = re.compile(r"^(?:\.{0,2}/|[a-z]\S*/)|\w\.[A-Za-z]{1,3}$")
"""Begins like a path, as `bin/tool run` does, or ends like a file, as `python train.py` does."""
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
    all_entries = dict.fromkeys(entry.strip() for entries in distinct for entry in entries)
    products = [*filter(_may_be_product_name, all_entries)]
    notes = [_product_note(products)] if products else []
    notes += filter(None, map(prefix_note, all_entries))
    if any(map(_has_rscript_without_r, distinct)):
        notes.append(_RSCRIPT_NOTE)
    return [*map(escape_controls, notes)]


def _product_note(products: list[str]) -> str:
    options = " ".join(f"--program {shlex.quote(entry)}" for entry in products)
    lines = [
        (
            f"{', '.join(map(repr, products))} may never match: an entry with a space or slash is searched "
            "in the command line, which seldom has a product's name."
        ),
        "Run this on a host while the programs run. If an entry misses, it shows what to write:",
        f"  5spot-agent match {options}",
        "Keep what fires, with its prefix. Once all are closed, nothing may fire; else see docs/agent.md.",
    ]
    return "\n  ".join(lines)


def _may_be_product_name(entry: str) -> bool:
    pattern = read_entry(entry)
    text = pattern.text
    if pattern.is_exception or mistakes((entry,)) or not may_be_list(entry):
        return False
    names_file = _PATH_OR_FILE.search(text) or file_title(text) or _is_of_windows(text)
    return pattern.in_command_line and not names_file


def _is_of_windows(text: str) -> bool:
    return text.lower().endswith((".exe", ".bat", ".cmd")) or "\\" in text


def _has_rscript_without_r(entries: Iterable[str]) -> bool:
    wanted = [each for each in map(read_entry, entries) if not (each.is_exception or each.remedy_if_invalid)]
    if not any(posixpath.basename(each.text.split()[0]).lower() == "rscript" for each in wanted):
        return False
    has_path_of_r = any(each.text.endswith(_R_IN_ITS_HOME) for each in wanted)
    matcher = Matcher(AgentConfig(programs=tuple(wanted)))
    return not has_path_of_r and matcher.match_without_exclusions(_R_SESSION) is None
