"""The programs that `5spot init` refuses, because they would leave the owner without protection.

`lint` accepts them, since a process may have any command line. But in a sheet or an option, people write the
name of a product, or a word that refers to the row above.
"""

import re
import shlex
from collections.abc import Collection, Iterable
from typing import Final

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest, host_of
from fivespot.core.agent.config.mistakes import may_be_list, mistakes
from fivespot.core.agent.config.patterns import ARGV_PREFIX, EXACT, read_entry
from fivespot.core.agent.config.titles import file_title
from fivespot.core.errors import FivespotError
from fivespot.core.texts.phrases import join_first_names

_SAME_AS_ABOVE: Final = re.compile(r"(same|ditto)( .*)?", re.IGNORECASE)
_WORD_AND_NUMBER: Final = re.compile(r"[^\W\d_]+ [0-9][0-9.]*")
_HAS_FILE: Final = re.compile(r"^\S*[/\\]|\w\.[A-Za-z]{1,3}(\s|$)")
"""Begins with a path, or names a file, as `Rscript fit.R` does. Such an entry is a command."""


def why_no_program(entry: str) -> str:
    """Return why an entry names no program, and what to write; empty if it may match or `lint` warns."""
    pattern = read_entry(entry)
    if pattern.is_exception or mistakes((entry,)):
        return ""
    if _SAME_AS_ABOVE.fullmatch(entry):
        literal = ARGV_PREFIX if " " in entry else EXACT
        return f"it would be read as a program; write the programs themselves, or else {literal}{entry}"
    if not (may_be_list(entry) and _is_product_name(pattern.text)):
        return ""
    return (
        "an entry with a blank is searched in the command line, which seldom has a product's name; "
        f"while the program runs, `5spot-agent match --program {shlex.quote(entry)}` on its host shows what "
        f"to write. If it is a command, write {pattern.qualifiers}{ARGV_PREFIX}{pattern.text}"
    )


def _is_product_name(text: str) -> bool:
    first_word, blank, _ = text.partition(" ")
    if not blank or _HAS_FILE.search(text) or file_title(text):
        return False
    return any(map(str.isupper, first_word)) or bool(_WORD_AND_NUMBER.fullmatch(text))


def require_no_programs_on_windows(machines: Iterable[Manifest], windows_nodes: Collection[str]) -> None:
    """Raise FivespotError if a machine lists a program for one of these Nodes."""
    listing = [host_of(machine) for machine in machines if machine["spec"].get("killIfCommands")]
    if refused := [name for name in listing if name in windows_nodes]:
        raise FivespotError(
            f"spec.killIfCommands is refused for {join_first_names(refused, MAX_NAMES_PER_NOTE)}: "
            "the node agent does not run on Windows, so no program gives such a Node back; "
            "leave these Nodes out, or give them no programs. Nothing was printed"
        )
