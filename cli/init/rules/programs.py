"""The programs that `5spot init` refuses, because they would leave the owner without protection.

A cluster accepts them, since a process may have any command line. But in a sheet or an option, people
write the name of a product, or a word that refers to the row above.
"""

import re
from collections.abc import Collection, Iterable
from typing import Final

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest, host_of
from fivespot.core.agent.config.mistakes import mistakes
from fivespot.core.agent.config.patterns import ARGV_PREFIX, EXACT, read_entry
from fivespot.core.errors import FivespotError
from fivespot.core.library.linting.program_names import product_name_remark
from fivespot.core.public.remarks import Level
from fivespot.core.texts.phrases import join_first_names

_SAME_AS_ABOVE: Final = re.compile(r"(same|ditto)( .*)?", re.IGNORECASE)


def why_no_program(entry: str) -> str:
    """Return why an entry names no program, and what to write; empty if it may match or `lint` warns."""
    pattern = read_entry(entry)
    if pattern.is_exception or mistakes((entry,)):
        return ""
    if _SAME_AS_ABOVE.fullmatch(entry):
        literal = ARGV_PREFIX if " " in entry else EXACT
        return f"it would be read as a program; write the programs themselves, or else {literal}{entry}"
    remark = product_name_remark(entry)
    return remark.message if remark is not None and remark.level is Level.WARNING else ""


def require_no_programs_on_windows(machines: Iterable[Manifest], windows_nodes: Collection[str]) -> None:
    """Raise FivespotError if a machine lists a program for one of these Nodes."""
    listing = [host_of(machine) for machine in machines if machine["spec"].get("killIfCommands")]
    if refused := [name for name in listing if name in windows_nodes]:
        raise FivespotError(
            f"spec.killIfCommands is refused for {join_first_names(refused, MAX_NAMES_PER_NOTE)}: "
            "the node agent does not run on Windows, so no program gives such a Node back; "
            "leave these Nodes out, or give them no programs. Nothing was printed"
        )
