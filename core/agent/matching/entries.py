"""The entry that `match` shows for a process.

A hit or a near miss names only a pattern's text. A user who copies `fit.m` for `argv:fit.m` gets an entry
that never fires.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import TypeAlias

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.patterns import Pattern, read_entry

Entries: TypeAlias = Mapping[Pattern, str]
"""The patterns of a list, each with its entry."""


def entries_of_config(config: AgentConfig, typed: Iterable[str] = ()) -> Entries:
    """Return the entries of a configuration. They keep their spelling if it was made from `typed` ones."""
    spellings = {read_entry(entry): entry.strip() for entry in typed}
    patterns = (*config.wanted_entries, *(each for each in config.programs if each.is_exception))
    return {pattern: spellings.get(pattern, pattern.entry) for pattern in patterns}


def entry_with_text(text: str, entries: Entries, firing: Collection[Pattern]) -> str:
    """Return the entry for the text of a hit or a near miss. `firing` are the patterns that match."""
    wanted = [pattern for pattern in entries if not pattern.is_exception]
    ranked = sorted(wanted, key=lambda pattern: (pattern not in firing, pattern.text != text))
    return entries[ranked[0]] if ranked else text
