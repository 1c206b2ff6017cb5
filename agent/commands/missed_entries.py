"""The notes of `match` on entries that match no running program, and on the programs that run instead."""

import functools
import os
from collections.abc import Iterable, Iterator, Sequence

from fivespot.adapters.node.proc_files import ProcessFiles
from fivespot.adapters.node.procfs import Procfs
from fivespot.agent.commands.survey import Survey, printable, results_of_jobs
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.mistakes import prefix_note
from fivespot.core.agent.matching.entries import Entries
from fivespot.core.agent.matching.match import Matcher
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.agent.matching.suggestion import Suggestion, largest, names_program, suggestion_for
from fivespot.core.agent.resources.memory import MIB
from fivespot.core.texts.tables import aligned_lines


def missed_entry_notes(
    entries: Entries, config: AgentConfig, surveyed: Survey, procfs: Procfs
) -> Iterator[str]:
    """Yield notes on the entries that do not fire. A note may have several lines."""
    firing = {pattern for process in surveyed.found for pattern in process.firing_entries}
    not_firing = {pattern: entry for pattern, entry in entries.items() if pattern not in firing}
    yield from (printable(note) for note in map(prefix_note, not_firing.values()) if note)
    missed = [entry for pattern, entry in not_firing.items() if not pattern.is_exception]
    if not missed:
        return
    lines = [
        f"no running program matches {', '.join(map(repr, missed))}.",
        "That is normal while a program is closed. A launcher such as Rscript never shows; keep its entry.",
    ]
    if suggestions := _suggestions(config, surveyed, procfs):
        lines.append(
            "If the program runs, find it among the largest other programs, and write that entry instead:"
        )
        lines += _table(suggestions)
    if surveyed.unreadable and os.geteuid() != 0:
        lines.append("To see the programs of other users, too, run this command as root.")
    yield "\n  ".join(lines)


def _suggestions(config: AgentConfig, surveyed: Survey, procfs: Procfs) -> list[Suggestion]:
    matcher = Matcher(config)

    def suggest(facts: ProcessFacts) -> Suggestion | None:
        files = ProcessFiles(procfs.root, facts.pid)
        return suggestion_for(facts, files.usage(), matcher, surveyed.itself, procfs.lookups(files, matcher))

    listed = {each.facts.pid for each in surveyed.found if names_program(each.firing_entries)}
    unlisted = (facts for facts in surveyed.examined if facts.pid not in listed)
    return largest(results_of_jobs(functools.partial(suggest, facts) for facts in unlisted))


def _table(suggestions: Sequence[Suggestion]) -> Iterable[str]:
    rows = [("ENTRY", "MEMORY", "EXECUTABLE", "REMARK")]
    for each in suggestions:
        remarks = []
        if each.is_too_wide:
            remarks.append("too wide: an interpreter, so write your script's name")
        if each.is_of_system_account:
            remarks.append("system account")
        memory = f"{each.usage.resident_bytes // MIB} MiB" if each.usage.resident_bytes else "unknown"
        rows.append((each.entry, memory, printable(each.executable), "; ".join(remarks)))
    return aligned_lines(rows, indent="  ")
