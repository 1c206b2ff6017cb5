"""The programs that `5spot init` refuses, because they would leave the owner without protection.

A cluster accepts them, since a process may have any command line. But in a sheet or an option, people
write the name of a product, an answer, or a word that refers to the row above. For an empty cell, a
spreadsheet's lookup writes `0`, and pandas `nan`.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from fivespot.cli.init.rules.columns import program_entries
from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest, host_of
from fivespot.cli.init.rules.node_notes import runs_windows
from fivespot.cli.init.rules.pattern import with_value, without
from fivespot.cli.init.rules.spelling import is_placeholder
from fivespot.core.agent.config.mistakes import mistakes
from fivespot.core.agent.config.patterns import ARGV_PREFIX, EXACT, read_entry
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.errors import FivespotError
from fivespot.core.library.fleet import Document, Fleet, Origin
from fivespot.core.library.linting.findings import lint
from fivespot.core.library.linting.program_names import wrong_name_remark
from fivespot.core.public.remarks import Level, Remark, warning
from fivespot.core.texts.phrases import join_first_names

_NO_PROGRAM: Final = re.compile(
    r"(?i)(same|ditto)( .*)?|(as|see) above|yes|no|true|false|all|any|various|default|etc\.?|nan"
)


def why_no_program(entry: str) -> str:
    """Return why an entry names no program, and what to write; empty if it may match or `lint` warns."""
    pattern = read_entry(entry)
    if pattern.is_exception or mistakes((entry,)):
        return ""
    if _NO_PROGRAM.fullmatch(entry) or is_placeholder(entry) or not any(map(str.isalpha, entry)):
        literal = ARGV_PREFIX if " " in entry else EXACT
        return f"it would be read as a program; write the programs themselves, or else {literal}{entry}"
    remark = wrong_name_remark(entry)
    return remark.message if remark is not None and remark.level is Level.WARNING else ""


def require_programs(cell: str) -> None:
    """Raise ValueError if a cell has an entry that can hardly match."""
    if any(why_no_program(entry) or mistakes((entry,)) for entry in program_entries(cell)):
        raise ValueError("write each program as its file is named, such as code; or leave the cell empty")


def program_mistake(machine: Manifest, allowed: AllowedGroups) -> Remark | None:
    """Return the first error or warning of `lint` about a machine's `killIfCommands`; None without one."""
    findings = lint(Fleet.from_documents([Document(machine, Origin(file=""))], allowed=allowed, strict=False))
    about_programs = (finding for finding in findings if finding.field.startswith("spec.killIfCommands"))
    return next((finding for finding in about_programs if finding.level is not Level.NOTE), None)


def with_shared_programs(machine: Manifest, others: Sequence[Manifest]) -> Manifest:
    """Return the machine of `--like` without the programs that another machine of its file lacks."""
    if shared := [entry for entry in _programs(machine) if all(entry in _programs(it) for it in others)]:
        return with_value(machine, "spec.killIfCommands", shared)
    return without(machine, "spec", "killIfCommands")


def lost_program_warnings(pattern: Manifest, copies: Iterable[Manifest]) -> list[Remark]:
    """Return a warning if a cell or an option replaces programs of `--like` for one of the `copies`."""
    lost = {entry for it in copies for entry in _programs(pattern) if entry not in _programs(it)}
    text = f"the column programs or --program replaces these programs of --like: {join_first_names(lost, 20)}"
    return [warning("ProgramsReplaced", "", text)] if lost else []


def _programs(machine: Manifest) -> Sequence[str]:
    return machine["spec"].get("killIfCommands") or ()


def require_no_programs_on_windows(machines: Iterable[Manifest], nodes: Mapping[str, Manifest]) -> None:
    """Raise FivespotError if a machine lists a program for a Node that runs Windows."""
    listing = [host_of(machine) for machine in machines if _programs(machine)]
    if refused := [name for name in listing if name in nodes and runs_windows(nodes[name])]:
        raise FivespotError(
            f"spec.killIfCommands is refused for {join_first_names(refused, MAX_NAMES_PER_NOTE)}: "
            "the node agent does not run on Windows, so no program gives such a Node back; "
            "leave these Nodes out, or give them no programs. Nothing was printed"
        )
