"""Name the entries of `killIfCommands` that may be a product's name, such as `Blender`, and not its file's.

Some files do have capitals, so this is a note. It is no `Finding`, because the piped output of `lint` stays
as released (ADR/0040).
"""

import shlex
from collections.abc import Iterable

from fivespot.core.agent.config.mistakes import mistakes
from fivespot.core.agent.config.patterns import EXACT, NOCASE, Pattern, read_entry
from fivespot.core.texts.phrases import escape_controls


def program_case_notes(lists: Iterable[Iterable[str] | None]) -> list[str]:
    """Return one note with all such words in the lists of a fleet; none if there is no such word."""
    entries = dict.fromkeys(entry.strip() for entries in lists for entry in entries or ())
    words = [escape_controls(entry) for entry in entries if _may_have_wrong_case(entry)]
    if not words:
        return []
    # Without `exact:`, the entry would also match each program in a folder of that name.
    remedies = [f"{EXACT}{NOCASE}{word}" for word in words]
    options = " ".join(f"--program {shlex.quote(remedy)}" for remedy in remedies)
    note = (
        f"{', '.join(words)}: the names of programs are case-sensitive. If a program's file has another "
        f"case, write its entry like {remedies[0]}, and try that while the program runs: "
        f"`5spot-agent match {options}`"
    )
    return [note]


def _may_have_wrong_case(entry: str) -> bool:
    is_plain_word = read_entry(entry) == Pattern(entry) and not mistakes((entry,))
    is_of_windows = entry.lower().endswith((".exe", ".bat", ".cmd")) or "\\" in entry
    is_mixed = any(map(str.isupper, entry)) and any(map(str.islower, entry))
    return is_plain_word and is_mixed and not is_of_windows
