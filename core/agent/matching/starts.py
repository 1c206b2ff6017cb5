"""Decide which of the kernel's events announce a program.

Each exec does. Wine loads its program only after the exec, and then takes that program's name. So the first
renames of a new process count, too. Later ones wait for a scan: a server may rename itself for each task.
"""

from typing import Final

from fivespot.core.agent.matching.proc_events import Exec, Renamed

_RENAMES_OF_A_START: Final = 3
_REMEMBERED_EXECS: Final = 2048


class Starts:
    """The processes of the latest execs."""

    def __init__(self) -> None:
        self._renames_left: dict[int, int] = {}

    def is_start(self, event: Exec | Renamed) -> bool:
        """Take the next event, and return whether its process has to be matched now."""
        if isinstance(event, Renamed):
            left = self._renames_left.get(event.pid, 0)
            if left:
                self._renames_left[event.pid] = left - 1
            return left > 0
        self._renames_left.pop(event.pid, None)
        self._renames_left[event.pid] = _RENAMES_OF_A_START
        if len(self._renames_left) > _REMEMBERED_EXECS:
            del self._renames_left[next(iter(self._renames_left))]
        return True
