"""Guess whether a process runs a listed file in a folder that the agent may not enter.

The file may be a link to any executable there. A needless reclaim is better than a missed program, so an
executable of that name below the folder counts. The log, `match` and `check` call that a guess.
"""

from typing import NamedTuple

from fivespot.core.agent.config.patterns import EXACT, EXCEPT, read_entry
from fivespot.core.texts.phrases import decoded_line


class Guess(NamedTuple):
    """The closed folder of a listed file, and the executable that is taken for that file."""

    folder: bytes
    exe: bytes

    def reason(self, reader: str) -> str:
        """Return why `reader`, such as "the service", has to guess."""
        return (
            f"{reader} may not enter {decoded_line(self.folder)}, so it guesses from the name "
            f"that {decoded_line(self.exe)} is the listed file"
        )

    @property
    def remedy(self) -> str:
        """What to do about a wrong guess."""
        # Without `exact:`, an exception for `bin/solver` would also spare a listed `bin/solver-gui`.
        entry = f"{EXCEPT}{EXACT}{decoded_line(self.exe)}"
        exception = read_entry(entry)
        if exception.remedy_if_invalid or exception.text.encode() != self.exe:
            entry = f"{EXCEPT} with the name of a folder that only this program has"
        return f"if that is another program, add the entry {entry}"
